/*
 * configuration_install.c - writes the cluster-wide configuration into this
 * node's files.
 *
 * The two files written for `config set` belong to failoverd and always match
 * the document.  The user's files are changed only once per version, so that a
 * later edit or ALTER SYSTEM is not undone here, except for the rules of a standby
 * that is promoted.  The file "installed" records which changes have been made.
 */
#include "configuration/configuration_node.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "configuration/configuration_store.h"
#include "configuration/rule_list.h"
#include "core/shorten.h"
#include "lib/file.h"
#include "lib/file_shared.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "postgres/postgres_cluster_files.h"
#include "postgres/postgres_fallback.h"
#include "rule_file.h"

struct installer {
	const struct postgres *pg;
	struct configuration_install *install;
	json_t *document;
	json_t *record;
	char *errmsg;
};

/*
 * Serializes installations, which both a start of PostgreSQL and a
 * configuration command can trigger.
 */
static pthread_mutex_t install_lock = PTHREAD_MUTEX_INITIALIZER;

/*
 * Returns true if this node joined after the change was made.  Such a node
 * copied its files from a node that already had the change.
 */
static bool
joined_after(const struct installer *in, const json_t *change)
{
	return in->install->member_id >= json_number_of(change, "next_member");
}

/* ---- settings ---- */

static int
write_values(struct installer *in)
{
	const int result = cluster_files_write(in->pg,
	    configuration_scope(in->document, "settings", CONFIGURATION_ALL),
	    configuration_scope(in->document, "settings", in->install->node),
	    in->errmsg);

	if (result <= 0)
		return result;
	in->install->changed = true;
	return postgres_renew_includes(in->pg, in->errmsg) == 0 ? 0 : -1;
}

static bool
hides_new_value(const struct installer *in, const char *name)
{
	const char *scope = in->install->node;
	const json_t *reset;

	if (configuration_value(in->document, scope, name) == NULL)
		scope = CONFIGURATION_ALL;
	reset = json_object_get(configuration_scope(in->document, "resets",
				    scope),
	    name);
	if (joined_after(in, reset) ||
	    json_number_of(reset, "version") <=
		json_number_of(in->record, "version"))
		return false;
	log_info("conf",
	    "removing the ALTER SYSTEM value of %s, which would override the "
	    "value set with \"failoverctl config\"",
	    name);
	return true;
}

static int
reset_altered(void *in, const char *text, struct text_buffer *out)
{
	CONFIG_EACH_LINE(line, text)
		if (!hides_new_value(in, line.name))
			postgres_put_line(out, &line);
	return 0;
}

static int
install_settings(struct installer *in)
{
	const json_int_t version = (json_int_t)in->install->id.version;
	const json_t *changes = json_object_get(in->document, "changes");
	const struct config_edit edit = { reset_altered, in,
		.patience_ms = FILE_PATIENTLY_MS };
	int result = write_values(in);
	size_t i;

	if (result != 0 || json_number_of(in->record, "version") == version)
		return result;
	result = postgres_edit(PATH_JOIN(in->pg->data_dir, POSTGRES_AUTO_CONF),
	    edit, in->errmsg);
	if (result < 0)
		return -1;
	in->install->changed |= result > 0;
	for (i = 0; json_is_string(json_array_get(changes, i)); i++)
		log_info("conf", "%s",
		    json_string_value(json_array_get(changes, i)));
	json_object_set_new(in->record, "version", json_integer(version));
	return 0;
}

/*
 * Returns true if a setting that needs a restart differs from its value in
 * kept.conf, which holds the values that PostgreSQL last ran with.
 */
static bool
has_untried(const struct installer *in, const char *scope)
{
	const char *kept = PATH_JOIN(in->pg->state_dir, POSTGRES_KEPT_CONF);
	char ran[CONFIGURATION_VALUE_MAX + 1];
	char wanted[CONFIGURATION_VALUE_MAX + 1];
	const char *name, *value;
	json_t *former;

	json_object_foreach(configuration_scope(in->document, "before_restart",
				scope),
	    name, former) {
		(void)postgres_find_setting(kept, name, NULL, ran, sizeof(ran));
		(void)postgres_find_setting(in->pg->config_file, name,
		    in->pg->owned_file, wanted, sizeof(wanted));
		value = configuration_value_for(in->document, in->install->node,
		    name);
		if (strcmp(ran, value != NULL ? value : wanted) != 0)
			return true;
	}
	return false;
}

/* ---- rules ---- */

/*
 * Returns true if the file has other rules than those that this agent last wrote,
 * and than those on which a change not yet installed was based.
 */
static bool
was_edited(const struct rule_file *file, const json_t *list, const json_t *done)
{
	return strcmp(file->digest, json_text(done, "digest")) != 0 &&
	    json_number_of(json_object_get(list, "replaces"), file->digest) <=
	    json_number_of(done, "version");
}

/*
 * The next change overwrites the usual backup copy, so this one is named after
 * its rules.  The record holds the name until the agent has made an event of it.
 */
static int
replace_with_copy(struct installer *in, const struct rule_file *file)
{
	const char *copy = PATH_FORMAT("%s.replaced-%.8s", file->path,
	    file->digest);

	if (file_replace(copy, file->text, 0600, in->errmsg) != 0 ||
	    rule_file_replace(file, in->errmsg) != 0)
		return -1;
	json_object_set_new(json_child(in->record, "copies"),
	    RULES_FILE(file->ident), control_text(strrchr(copy, '/') + 1));
	return 0;
}

static void
make_event(struct installer *in)
{
	const json_t *copies = json_object_get(in->record, "copies");

	if (copies == NULL || in->install->starting)
		return;
	shorten_format(in->install->event, sizeof(in->install->event),
	    "has replaced its rules with the cluster's, and kept the former "
	    "ones in %s%s%s",
	    json_text(copies, RULES_FILE(false)),
	    json_object_size(copies) > 1 ? " and " : "",
	    json_text(copies, RULES_FILE(true)));
	json_object_del(in->record, "copies");
}

static int
replace_rules(struct installer *in, struct rule_file *file, const json_t *list,
    const json_t *done)
{
	const json_t *primary = rule_list_primary(list);
	const bool has_text = file->text != NULL && file->text[0] != '\0';
	bool differs;
	int result = 0;

	/* The node that the rules came from may have been edited again. */
	if (!in->install->promoted &&
	    json_number_of(primary, "member") == in->install->member_id) {
		shorten_copy(file->next_digest, sizeof(file->next_digest),
		    json_text(primary, "digest"));
		return 0;
	}
	if (rule_file_prepare(file, list, in->errmsg) != 0)
		return -1;
	differs = strcmp(file->digest, file->next_digest) != 0;
	/* A new node has copied its file, which may be newer than the list. */
	if (has_text && !in->install->promoted && joined_after(in, list) &&
	    strstr(file->text, RULE_LIST_HEAD) != NULL) {
		if (differs)
			return 0;
	} else if (differs || primary == NULL) {
		const bool needs_copy = file->drops_includes ||
		    (differs && was_edited(file, list, done));

		result = has_text && needs_copy ?
		    replace_with_copy(in, file) :
		    rule_file_replace(file, in->errmsg);
	}
	if (result != 0)
		return -1;
	in->install->changed = true;
	return in->install->starting && !file->ident ?
	    postgres_trust_hba(in->pg, in->errmsg) :
	    0;
}

static int
install_rules(struct installer *in, bool ident)
{
	const json_t *list = json_object_get(in->document, RULES_FILE(ident));
	const json_t *done = json_object_get(in->record, RULES_FILE(ident));
	const bool is_new = json_number_of(list, "version") >
	    json_number_of(done, "version");
	struct rule_file file;
	int result;

	if (!is_new && (list == NULL || !in->install->promoted))
		return 0;
	result = rule_file_read(&file, in->pg, ident, in->errmsg);
	if (result == 0 &&
	    (is_new || strcmp(file.digest, json_text(done, "digest")) != 0)) {
		result = replace_rules(in, &file, list, done);
		if (result == 0)
			json_object_set_new(in->record, RULES_FILE(ident),
			    json_pack("{s:I,s:s}", "version",
				json_number_of(list, "version"), "digest",
				file.next_digest));
	}
	rule_file_close(&file);
	return result;
}

/* ---- installing settings and rules ---- */

static int
install_and_record(struct installer *in)
{
	const char *path = PATH_JOIN(in->pg->state_dir,
	    CONFIGURATION_INSTALLED);
	char *text;
	json_t *before;
	int result = 0;

	before = json_load_file(path, 0, NULL);
	in->record = json_number_of(before, "member") ==
		in->install->member_id ?
	    json_deep_copy(before) :
	    json_pack("{s:I}", "member", (json_int_t)in->install->member_id);
	/* Skip this version if a newer one has already been installed. */
	if ((uint64_t)json_number_of(in->record, "version") <=
		in->install->id.version &&
	    (install_settings(in) != 0 || install_rules(in, false) != 0 ||
		install_rules(in, true) != 0))
		result = -1;
	make_event(in);
	text = json_equal(before, in->record) ? NULL :
						configuration_dump(in->record);
	if (text != NULL && file_write_text(path, text, in->errmsg) != 0)
		result = -1;
	free(text);
	json_decref(in->record);
	json_decref(before);
	return result;
}

int
configuration_install(const struct postgres *pg,
    struct configuration_install *install, char *errmsg)
{
	struct installer in = {
		.pg = pg, .install = install, .errmsg = errmsg
	};
	int result = 0;

	if (install->id.version == 0)
		return 0;
	in.document = configuration_store_load(pg->state_dir, &install->id,
	    errmsg);
	if (in.document == NULL)
		return -1;
	pthread_mutex_lock(&install_lock);
	/*
	 * Leave a stopped server's data directory alone: a clone may be writing
	 * to it.
	 */
	install->was_skipped = !install->starting &&
	    !postgres_is_running(pg, NULL);
	if (!install->was_skipped)
		result = install_and_record(&in);
	pthread_mutex_unlock(&install_lock);
	install->untried = install->starting &&
	    (has_untried(&in, CONFIGURATION_ALL) ||
		has_untried(&in, install->node));
	json_decref(in.document);
	return result;
}
