/*
 * config_rules.c - puts a list of pg_hba.conf or pg_ident.conf rules into the
 * new configuration document, and reports what will change on each node.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "config_change.h"
#include "configuration/configuration_node.h"
#include "configuration/rule_list.h"
#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/conf_text.h"
#include "lib/json_text.h"

/*
 * number of configuration versions for which the digest of a replaced rule list
 * is remembered
 */
#define REPLACES_MAX 1000
/* maximum number of new rules that are checked for warnings */
#define EXAMINED_MAX 50

static const char *
digest_on(const struct config_change *change, const char *node, bool ident)
{
	return json_text(configuration_scope(change->facts, node,
			     RULES_FILE(ident)),
	    "digest");
}

char *
config_rules_of(const struct config_change *change, const char *node,
    bool ident)
{
	char *text =
	    json_to_bytes(json_object_get(configuration_scope(change->facts,
					      node, RULES_FILE(ident)),
		"text"));

	return text != NULL ? text : allocate_text("");
}

int
config_check_same_rules(struct config_change *change, bool ident)
{
	char hint[ERRMSG_MAX];
	const char *node;
	json_t *facts;

	if (change->reference[0] == '\0')
		return config_refuse(change,
		    "Run failoverctl status to see why.",
		    "PostgreSQL is not running on any reachable node");
	json_object_foreach(change->facts, node, facts) {
		if (strcmp(digest_on(change, node, ident),
			digest_on(change, change->reference, ident)) == 0)
			continue;
		snprintf(hint, sizeof(hint),
		    "Choose the node whose rules are correct. Run: "
		    "failoverctl%s config share %s",
		    change->cli->paste, change->reference);
		return config_refuse(change, hint,
		    "the rules in %s differ between %s and %s",
		    RULES_FILE(ident), change->reference, node);
	}
	return 0;
}

/* ---- normalizing rules typed by the user ---- */

static bool
is_among(const char *word, size_t len, const char *words)
{
	char wanted[24];

	snprintf(wanted, sizeof(wanted), " %.*s ", (int)len, word);
	return len > 0 && len < 20 && strcasestr(words, wanted) != NULL;
}

static bool
lower_word(char *word, size_t len)
{
	bool changed = false;

	for (; len > 0; len--, word++) {
		changed |= isupper((unsigned char)*word) != 0;
		*word = (char)tolower((unsigned char)*word);
	}
	return changed;
}

/*
 * Converts the keywords of one pg_hba.conf line to lower case.  PostgreSQL
 * rejects an upper-case connection type or method, but reads ALL as the name of
 * a database or role.  ALL is therefore treated as a keyword only if the line's
 * connection type is capitalized too, and is rejected otherwise.
 */
static int
tidy_line(struct config_change *change, char *at)
{
	static const char *const keywords[] = {
		" local host hostssl hostnossl hostgssenc hostnogssenc ",
		" all sameuser samerole replication ", " all ",
		(" all samehost samenet trust reject scram-sha-256 md5 "
		 "password gss sspi ident peer ldap radius cert pam bsd "
		 "oauth ")
	};
	bool capitals = false;
	unsigned field = 0;
	size_t len;

	for (;; at += len) {
		const char *token = at;

		len = hba_next_token(&token);
		at += token - at;
		if (len == 0 || memchr(at, '=', len) != NULL ||
		    (field == 0 && !is_among(at, len, keywords[0])))
			return 0;
		if (is_among(at, len, keywords[field < 3 ? field : 3]) &&
		    lower_word(at, len)) {
			capitals |= field == 0;
			if (field < 3 && !capitals)
				return config_refuse(change,
				    "Write a keyword in lower case, or put a "
				    "name in double quotes.",
				    "PostgreSQL recognizes \"%.*s\" as a "
				    "keyword only in lower case",
				    (int)len, at);
		}
		field += at[len] != ',';
	}
}

/*
 * Rejects typographic spaces, dashes and quotes in a pasted rule, because
 * PostgreSQL would read them as part of a name.
 */
static int
check_characters(struct config_change *change, const char *line,
    unsigned number)
{
	char character[CHARACTER_TEXT_MAX];

	for (; strchr("\n#\"=", *line) == NULL; line++)
		if (strncmp(line, "\xc2\xa0", 2) == 0 ||
		    strncmp(line, "\xe2\x80", 2) == 0)
			return config_refuse(change, NULL,
			    "line %u of the rules contains %s", number,
			    conf_text_character(line, character));
	return 0;
}

int
config_tidy_rules(struct config_change *change, bool ident, char *text)
{
	SCOPED_FREE char *present = config_rules_of(change, change->reference,
	    ident);
	char *line;
	unsigned number = 1;
	int result = 0;

	if (strstr(text, HBA_OWN_BEGIN) != NULL)
		result = config_refuse(change,
		    "Put node-specific rules directly into the pg_hba.conf or "
		    "pg_ident.conf of the node concerned.",
		    "node-specific rules cannot be part of the cluster-wide "
		    "rules");
	/*
	 * If the text starts with the existing rules, leave those unchanged and
	 * check only the lines after them.
	 */
	if (text_starts(text, present))
		for (line = present; *line != '\0'; line++)
			number += *text++ == '\n';
	for (line = text; result == 0 && *line != '\0'; number++) {
		result = check_characters(change, line, number);
		if (result == 0 && !ident)
			result = tidy_line(change, line);
		if (change->from_file &&
		    config_object(change, result, NULL) != 0)
			result = 0;
		line += rule_list_line(line, 2) - line;
	}
	return result;
}

/* ---- listing the changes ---- */

static void
add_change(struct config_change *change, bool ident, const char *node,
    const char *key, const char *text)
{
	json_array_append_new(change->changes,
	    json_pack("{s:s,s:s,s:s*,s:o}", "kind", "rule", "name",
		RULES_FILE(ident), "node", node, key, control_text(text)));
}

static void
warn_if_hidden(struct config_change *change, const struct hba_rules *rules,
    size_t index)
{
	size_t i;

	for (i = 0; i < index; i++)
		if (hba_rule_hides(&rules->rules[i], &rules->rules[index])) {
			config_note(change,
			    "WARNING: rule %zu (%s) has no effect, because "
			    "rule %zu (%s) matches first. Change their order "
			    "with failoverctl hba edit.",
			    index + 1, rules->rules[index].shown, i + 1,
			    rules->rules[i].shown);
			return;
		}
}

static void
warn_if_without_tls(struct config_change *change)
{
	json_t *names = json_pack("{s:b}", "ssl", 1), *found, *facts;
	const char *node;

	json_object_foreach(change->facts, node, facts) {
		found = config_ask_parameters(change, node, names);
		if (strcmp(json_text(json_object_get(found, "ssl"), "value"),
			"off") == 0)
			config_note(change,
			    "WARNING: a hostssl rule matches no connections on "
			    "%s as long as ssl is off there.",
			    node);
		json_decref(found);
	}
	json_decref(names);
}

/*
 * Lists the differences between the present and the new rules.  node is NULL
 * unless the nodes currently have different rules.
 */
static int
list_changes(struct config_change *change, bool ident, const char *present,
    const char *node, const struct hba_rules *next)
{
	const size_t before = json_array_size(change->changes);
	bool needs_tls = false, moved;
	char errmsg[ERRMSG_MAX];
	struct hba_rules old;
	size_t i, added = 0;

	if (hba_rules_parse(&old, present, ident, errmsg) != 0)
		return config_refuse(change, NULL, "%s", errmsg);
	moved = old.count != next->count;
	for (i = 0; i < old.count; i++) {
		moved = moved ||
		    strcmp(old.rules[i].text, next->rules[i].text) != 0;
		if (moved && rule_list_find(next, &old.rules[i]) == NULL)
			add_change(change, ident, node, "from",
			    old.rules[i].shown);
	}
	for (i = 0; moved && i < next->count; i++) {
		if (rule_list_find(&old, &next->rules[i]) != NULL)
			continue;
		add_change(change, ident, node, "to", next->rules[i].shown);
		if (ident || node != NULL || added++ >= EXAMINED_MAX)
			continue;
		warn_if_hidden(change, next, i);
		needs_tls |= strncmp(next->rules[i].text, "hostssl", 7) == 0;
	}
	if (needs_tls)
		warn_if_without_tls(change);
	if (json_array_size(change->changes) == before)
		add_change(change, ident, node, "text",
		    moved ? "rules reordered" :
			    "only comments or spacing changed");
	hba_rules_free(&old);
	return 0;
}

static int
compare_with_nodes(struct config_change *change, bool ident, const char *list,
    const struct hba_rules *next)
{
	const bool same = config_check_same_rules(change, ident) == 0;
	SCOPED_FREE char *first = config_rules_of(change, change->reference,
	    ident);
	const bool changes = strcmp(first, list) != 0;
	int result = same && changes ?
	    list_changes(change, ident, first, NULL, next) :
	    0;
	const char *node;
	json_t *facts;

	json_object_foreach(change->facts, node, facts) {
		SCOPED_FREE char *present = config_rules_of(change, node,
		    ident);

		if (result == 0 && !same && strcmp(present, list) != 0)
			result = list_changes(change, ident, present, node,
			    next);
		else if (same && changes && strcmp(present, first) != 0 &&
		    strcmp(present, list) != 0)
			config_note(change,
			    "The rules on %s have different comments from the "
			    "rules on %s. The node's previous file is saved as "
			    "%s" CONFIGURATION_PREVIOUS ".",
			    node, change->reference, RULES_FILE(ident));
	}
	return result;
}

/* ---- updating the configuration document ---- */

/*
 * Stores the rule list in the new document, with the digests of the lists that
 * it replaces.  A node whose rules are not among them keeps a copy of its file,
 * and records an event.
 */
static void
put_list(struct config_change *change, bool ident, const char *text)
{
	const json_int_t version = json_number_of(change->next, "version");
	json_t *list = json_child(change->next, RULES_FILE(ident));
	json_t *replaces = json_child(list, "replaces"), *value;
	const char *key;
	void *next;

	json_object_update_new(list, config_stamp(change));
	json_object_set_new(list, "text", json_from_bytes(text));
	json_object_foreach_safe(replaces, next, key, value)
		if (json_integer_value(value) < version - REPLACES_MAX)
			json_object_del(replaces, key);
	json_object_foreach(change->facts, key, value)
		json_object_set_new(replaces, digest_on(change, key, ident),
		    json_integer(version));
}

int
config_set_rules(struct config_change *change, bool ident, const char *text)
{
	const size_t before = json_array_size(change->changes);
	char errmsg[ERRMSG_MAX], *list = rule_list_shared(text, errmsg);
	struct hba_rules next = { 0 };
	int result = -1;

	if (list == NULL || hba_rules_parse(&next, list, ident, errmsg) != 0)
		config_refuse(change, NULL, "%s", errmsg);
	else if (next.count > CONFIGURATION_RULES_MAX)
		config_refuse(change, NULL,
		    "%s would have %zu rules, and the limit is %d",
		    RULES_FILE(ident), (size_t)next.count,
		    CONFIGURATION_RULES_MAX);
	else if (next.count == 0 && !ident)
		config_refuse(change, NULL,
		    "pg_hba.conf would have no rules, so no client could "
		    "connect");
	else
		result = compare_with_nodes(change, ident, list, &next);
	if (result == 0 && json_array_size(change->changes) > before)
		put_list(change, ident, list);
	else if (result == 0 && config_check_same_rules(change, ident) != 0)
		result = config_refuse(change,
		    "Copy the included files to every node, or move their "
		    "lines into the main file.",
		    "the files that %s includes differ between the nodes",
		    RULES_FILE(ident));
	hba_rules_free(&next);
	free(list);
	return result;
}

/*
 * A long list of pg_hba.conf or pg_ident.conf rules is not sent to a new
 * standby (see clone_facts.c), which must get it from the cluster's
 * configuration document.  A restored cluster has no such document yet, so this
 * function commits one.  The size threshold is low because clone_facts.c may
 * count each byte up to four times.
 */
void
config_share_restored(struct cli *cli)
{
	const size_t long_bytes = 8000;
	struct config_change change;
	int result = config_open(&change, cli, true);
	bool shares = false;

	for (int ident = 0; result == 0 && ident < 2; ident++) {
		SCOPED_FREE char *list = config_rules_of(&change,
		    change.reference, ident);

		if (strlen(list) >= long_bytes) {
			put_list(&change, ident, list);
			shares = true;
		}
	}
	if (shares && config_commit_document(&change) != 0)
		cli_note(
		    "WARNING: could not store the pg_hba.conf rules in the "
		    "cluster: %s. Before you clone a standby, change any rule "
		    "with \"failoverctl hba\", which stores all the rules.",
		    answer_text(&change.answer));
	config_close(&change);
}
