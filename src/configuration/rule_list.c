/*
 * rule_list.c - extracts the cluster-wide rules from a node's rule file, and
 * replaces them with a new list.  Node-specific rules are never dropped or
 * reordered.
 */
#include "configuration/rule_list.h"

#include <stdlib.h>
#include <string.h>

#include "lib/allocate.h"
#include "lib/fail.h"

const json_t *
rule_list_primary(const json_t *list)
{
	const json_t *primary = json_object_get(list, "primary");

	return json_equal(json_object_get(primary, "version"),
		   json_object_get(list, "version")) ?
	    primary :
	    NULL;
}

const char *
rule_list_line(const char *text, unsigned number)
{
	for (; number > 1 && *text != '\0'; number--) {
		text = strchrnul(text, '\n');
		text += *text == '\n';
	}
	return text;
}

static void
put_line(struct text_buffer *out, const char *line)
{
	size_t len = strcspn(line, "\n");

	len -= len > 0 && line[len - 1] == '\r';
	text_add(out, "%.*s\n", (int)len, line);
}

char *
rule_list_shared(const char *file, char *errmsg)
{
	struct text_buffer out = { 0 };
	bool own = false;

	for (; *file != '\0'; file = rule_list_line(file, 2))
		if (own || hba_is_mark(file, HBA_OWN_BEGIN))
			own = !hba_is_mark(file, HBA_OWN_END);
		else if (!hba_is_mark(file, RULE_LIST_HEAD))
			put_line(&out, file);
	while (out.len > 0 && (out.len == 1 || out.text[out.len - 2] == '\n'))
		out.len--;
	if (!own)
		return text_finish(&out, errmsg);
	fail(errmsg, "the line \"%s\" is missing after the node's own rules",
	    HBA_OWN_END);
	free(out.text);
	return NULL;
}

int
rule_list_digest(const char *text, bool ident, char hex[CONFIGURATION_HEX_SIZE],
    char *errmsg)
{
	struct hba_rules rules;
	struct text_buffer out = { 0 };
	char *all;

	if (hba_rules_parse(&rules, text, ident, errmsg) != 0)
		return -1;
	for (size_t i = 0; i < rules.count; i++)
		if (!rules.rules[i].own)
			text_add(&out, "%s\n", rules.rules[i].text);
	hba_rules_free(&rules);
	if ((all = text_finish(&out, errmsg)) == NULL)
		return -1;
	configuration_digest(all, hex);
	free(all);
	return 0;
}

const struct hba_rule *
rule_list_find(const struct hba_rules *rules, const struct hba_rule *rule)
{
	size_t i;

	for (i = 0; i < rules->count; i++)
		if (strcmp(rules->rules[i].text, rule->text) == 0)
			return &rules->rules[i];
	return NULL;
}

static bool
is_reject(const struct hba_rule *rule)
{
	return strcmp(rule->method, "reject") == 0;
}

/*
 * Returns the line of the new list that follows the nearest of the file's first
 * "count" rules that is left, or else 1.  A block that admits clients also stays
 * behind each reject among those rules, or behind the one that has replaced it.
 */
static unsigned
place_after_rules(const struct hba_rules *list, const struct hba_rules *file,
    size_t count, bool admits)
{
	unsigned place = 1, rejects_end = 1, rejects_gone = 0;

	for (size_t i = 0; i < count; i++) {
		const struct hba_rule *rule = &file->rules[i], *left;

		if (rule->own)
			continue;
		if ((left = rule_list_find(list, rule)) == NULL) {
			rejects_gone += is_reject(rule);
			continue;
		}
		place = left->last_line + 1;
		if (is_reject(rule) && place > rejects_end)
			rejects_end = place;
	}
	for (size_t i = 0; i < list->count && rejects_gone > 0; i++) {
		const struct hba_rule *rule = &list->rules[i];

		if (!is_reject(rule) || rule_list_find(file, rule) != NULL)
			continue;
		rejects_gone--;
		if (rule->last_line >= rejects_end)
			rejects_end = rule->last_line + 1;
	}
	return admits && rejects_end > place ? rejects_end : place;
}

/*
 * Returns the line of the new list before which a block of node-specific rules
 * belongs.  "line" is where the block starts in the node's current file.
 */
static unsigned
place_of_block(const struct hba_rules *list, const struct hba_rules *file,
    unsigned line)
{
	const struct hba_rule *next;
	bool at_top = true, admits = false;
	size_t i;

	for (i = 0; i < file->count && file->rules[i].first_line < line; i++)
		at_top &= file->rules[i].own;
	for (; i < file->count && file->rules[i].own; i++)
		admits |= !is_reject(&file->rules[i]);
	if (at_top || i == file->count)
		return at_top ? 1 : UINT_MAX;
	next = rule_list_find(list, &file->rules[i]);
	return next != NULL ? next->first_line :
			      place_after_rules(list, file, i, admits);
}

static void
put_merged(struct text_buffer *out, const char *list,
    const struct hba_rules *list_rules, const char *file,
    const struct hba_rules *file_rules)
{
	unsigned line, list_line = 1, place;
	bool own = false;

	text_add(out, RULE_LIST_HEAD "\n");
	for (line = 1; *file != '\0'; file = rule_list_line(file, 2), line++) {
		if (!own && !hba_is_mark(file, HBA_OWN_BEGIN))
			continue;
		place = own ? 0 : place_of_block(list_rules, file_rules, line);
		for (; list_line < place && *list != '\0'; list_line++) {
			put_line(out, list);
			list = rule_list_line(list, 2);
		}
		put_line(out, file);
		own = !hba_is_mark(file, HBA_OWN_END);
	}
	text_add(out, "%s", list);
}

char *
rule_list_merge(const char *list, const char *file, bool ident, char *errmsg)
{
	struct hba_rules list_rules = { 0 }, file_rules = { 0 };
	SCOPED_FREE char *shared = rule_list_shared(file, errmsg);
	char *text = NULL;
	struct text_buffer out = { 0 };

	/* Fail if a block of node-specific rules has no end marker. */
	if (shared == NULL)
		return NULL;
	if (hba_rules_parse(&list_rules, list, ident, errmsg) == 0 &&
	    hba_rules_parse(&file_rules, file, ident, errmsg) == 0) {
		put_merged(&out, list, &list_rules, file, &file_rules);
		text = text_finish(&out, errmsg);
	}
	hba_rules_free(&list_rules);
	hba_rules_free(&file_rules);
	return text;
}
