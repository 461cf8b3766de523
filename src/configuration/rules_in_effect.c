/*
 * rules_in_effect.c - compares the rules that this node's PostgreSQL uses with
 * the cluster's, and puts those of a primary into a new configuration document.
 *
 * Rules that PostgreSQL rejects are never shared.  Nor are those of a node that
 * has yet to load the cluster's list, because they would undo a newer change.
 */
#include "configuration/rules_in_effect.h"

#include <stdlib.h>
#include <string.h>

#include "configuration/configuration_store.h"
#include "configuration/rule_list.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "postgres/postgres_access.h"
#include "postgres/postgres_cluster_files.h"
#include "rule_file.h"

/*
 * Returns the rules in effect, with included files expanded and without the
 * node's own rules, or NULL.  The agent loads pg_ident.conf as it is, but
 * pg_hba.conf only if it is valid.
 */
static char *
read_in_effect(const struct rule_file *file,
    char digest[CONFIGURATION_HEX_SIZE])
{
	char errmsg[ERRMSG_MAX], none[CONFIGURATION_HEX_SIZE];
	char *whole = NULL, *text;

	if (file->ident)
		whole = postgres_access_text(file->path, file->pg->major,
		    file->text != NULL ? file->text : "");
	else
		(void)file_load(PATH_FORMAT("%s.kept", file->pg->hba_file),
		    &whole, errmsg);
	text = whole != NULL ? rule_list_shared(whole, errmsg) : NULL;
	free(whole);
	/* An emptied pg_hba.conf would shut all clients out of all nodes. */
	if (text != NULL &&
	    rule_list_digest(text, file->ident, digest, errmsg) == 0 &&
	    (file->ident ||
		strcmp(digest, configuration_digest("", none)) != 0))
		return text;
	free(text);
	return NULL;
}

/* A cluster without a document may have the values of a restored backup. */
static json_t *
first_document(const struct rules_look *look)
{
	return json_pack("{s:i,s:b,s:{s:o,s:o}}", "format",
	    CONFIGURATION_FORMAT, "only_for_rules", true, "settings",
	    CONFIGURATION_ALL,
	    cluster_files_read(&look->pg, POSTGRES_CLUSTER_CONF), look->node,
	    cluster_files_read(&look->pg, POSTGRES_NODE_CONF));
}

static void
put_list(struct rules_look *look, json_t *document,
    const struct rule_file *file, const char *text, const char *before)
{
	const json_int_t version = (json_int_t)look->id.version + 1;
	const char *digest = look->rules[file->ident].digest;
	json_t *list = json_child(document, RULES_FILE(file->ident));
	char errmsg[ERRMSG_MAX], *typed = NULL;

	if (file->text != NULL && strcmp(file->digest, digest) == 0)
		typed = rule_list_shared(file->text, errmsg);
	json_object_update_new(list,
	    json_pack("{s:I,s:I,s:o,s:{s:I,s:I,s:s,s:o*}}", "version", version,
		"next_member", (json_int_t)look->next_member, "text",
		json_from_bytes(text), "primary", "version", version, "member",
		(json_int_t)look->member_id, "digest", digest, "text",
		typed != NULL && strcmp(typed, text) != 0 ?
		    json_from_bytes(typed) :
		    NULL));
	free(typed);
	if (before[0] != '\0')
		json_object_set_new(json_child(list, "replaces"), before,
		    json_integer(version));
	if (look->next == NULL) {
		look->next = json_incref(document);
		json_object_update_new(document,
		    json_pack("{s:I,s:[]}", "version", version, "changes"));
	}
	json_array_append_new(json_object_get(document, "changes"),
	    json_sprintf("the rules of %s that are in effect on the primary %s "
			 "now apply to all nodes",
		RULES_FILE(file->ident), look->node));
}

static void
look_at_file(struct rules_look *look, json_t *document, const json_t *record,
    bool ident)
{
	const json_t *list = json_object_get(document, RULES_FILE(ident));
	const json_t *done = json_object_get(record, RULES_FILE(ident));
	const char *installed = json_text(done, "digest");
	struct rules_in_effect *rules = &look->rules[ident];
	const struct rules_in_effect before = *rules;
	char errmsg[ERRMSG_MAX], *text = NULL;
	struct rule_file file;
	bool has_changed;

	if (rule_file_read(&file, &look->pg, ident, errmsg) == 0 &&
	    json_number_of(list, "version") <= json_number_of(done, "version"))
		text = read_in_effect(&file, rules->digest);
	rules->differ_on_standby = false;
	rules->are_installed = list != NULL &&
	    strcmp(rules->digest, installed) == 0;
	has_changed = list != NULL ? !rules->are_installed :
				     before.digest[0] != '\0' &&
		strcmp(before.digest, rules->digest) != 0;
	if (text == NULL ||
	    (list != NULL && has_changed &&
		strcmp(file.digest, installed) == 0))
		rules->digest[0] = '\0';
	else if (look->shares && (has_changed || before.differ_on_standby) &&
	    (!ident || rule_file_prepare(&file, NULL, errmsg) == 0))
		put_list(look, document, &file, text,
		    list == NULL ? before.digest : "");
	free(text);
	rule_file_close(&file);
}

int
rules_in_effect_look(struct rules_look *look, char *errmsg)
{
	json_t *document = look->id.version == 0 ?
	    first_document(look) :
	    configuration_store_load(look->pg.state_dir, &look->id, errmsg);
	json_t *record;

	if (document == NULL)
		return -1;
	record = json_load_file(PATH_JOIN(look->pg.state_dir,
				    CONFIGURATION_INSTALLED),
	    0, NULL);
	look_at_file(look, document, record, false);
	look_at_file(look, document, record, true);
	json_decref(record);
	json_decref(document);
	return 0;
}
