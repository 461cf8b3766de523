/*
 * drift.c - compares the configuration summaries of a standby and its primary,
 * and describes the differences.  The result contains names and line numbers,
 * but never a setting's value.
 */
#include "configuration/drift.h"

#include <string.h>

#include "configuration/configuration.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "lib/json_text.h"
#include "postgres/hba_rules.h"

/* most settings or files named in one warning */
#define NAMED_MAX     3
#define DIGEST_DIGITS 16

json_t *
drift_rules(const char *text, bool ident)
{
	/*
	 * Once included files have been expanded, the line numbers no longer
	 * match the user's file.
	 */
	const bool numbered = strstr(text, "# From line ") == NULL;
	char errmsg[ERRMSG_MAX], hex[CONFIGURATION_HEX_SIZE];
	const struct hba_rule *rule;
	struct hba_rules rules;
	json_t *list;

	if (hba_rules_parse(&rules, text, ident, errmsg) != 0)
		return NULL;
	list = json_array();
	for (rule = rules.rules; rule < rules.rules + rules.count; rule++)
		if (!rule->own)
			json_array_append_new(list,
			    json_pack("[s#,i,b]",
				configuration_digest(rule->text, hex),
				DIGEST_DIGITS,
				numbered ? (int)rule->first_line : 0,
				strcmp(rule->method, "reject") == 0));
	hba_rules_free(&rules);
	return list;
}

static const json_t *
part_of(const json_t *list, size_t index, size_t part)
{
	return json_array_get(json_array_get(list, index), part);
}

static bool
is_only_in(const json_t *list, size_t index, const json_t *other)
{
	size_t i;

	for (i = 0; i < json_array_size(other); i++)
		if (json_equal(part_of(list, index, 0), part_of(other, i, 0)))
			return false;
	return index < json_array_size(list);
}

/* Compares two rule lists.  Only the first rule that differs is reported. */
static void
compare_rules(const json_t *primary, const json_t *standby,
    struct report_differences *found)
{
	bool on_primary, on_standby;
	const json_t *list;
	size_t i = 0;

	while (json_equal(part_of(primary, i, 0), part_of(standby, i, 0)))
		i++;
	if (primary == NULL || standby == NULL ||
	    (i == json_array_size(primary) && i == json_array_size(standby)))
		return;
	on_primary = is_only_in(primary, i, standby);
	on_standby = is_only_in(standby, i, primary);
	list = on_standby && !on_primary ? standby : primary;
	found->line = (uint32_t)json_integer_value(part_of(list, i, 1));
	if (on_primary == on_standby)
		found->rules = RULES_OTHER;
	else
		found->rules = on_primary != json_is_true(part_of(list, i, 2)) ?
		    RULES_PRIMARY_ADMITS_MORE :
		    RULES_STANDBY_ADMITS_MORE;
}

/*
 * Writes to text the first few keys of "object" that are missing from "other",
 * and returns the total number of such keys.
 */
static uint32_t
name_keys(json_t *object, const json_t *other, char *text, size_t size)
{
	uint32_t count = 0;
	const char *key;
	json_t *value;

	json_object_foreach(object, key, value)
		if (json_object_get(other, key) == NULL && count++ <= NAMED_MAX)
			text_append(text, size, "%s%s", count > 1 ? ", " : "",
			    count <= NAMED_MAX ? key : "...");
	return count;
}

void
drift_compare(json_t *primary, json_t *standby,
    struct report_differences *found)
{
	json_t *settings = json_object();
	int ident;

	memset(found, 0, sizeof(*found));
	for (ident = 0; ident < 2 && found->rules == RULES_SAME; ident++) {
		compare_rules(json_object_get(primary, RULES_FILE(ident)),
		    json_object_get(standby, RULES_FILE(ident)), found);
		found->ident = ident && found->rules != RULES_SAME;
	}
	drift_compare_settings(json_object_get(primary, "settings"),
	    json_object_get(standby, "settings"), settings);
	found->setting_count = name_keys(settings, NULL, found->settings,
	    sizeof(found->settings));
	json_decref(settings);
	name_keys(json_object_get(standby, "missing"),
	    json_object_get(primary, "missing"), found->missing,
	    sizeof(found->missing));
}

bool
drift_name_collations(json_t *primary, json_t *node, char *text, size_t size)
{
	const char *own = json_text(node, "libc"),
		   *other = json_text(primary, "libc");
	json_t *unrecorded = json_object_get(node, "unrecorded");

	text[0] = '\0';
	if (name_keys(json_object_get(node, "changed"), NULL, text, size) > 0)
		return json_object_size(json_object_get(primary, "changed")) ==
		    0;
	if (json_object_size(unrecorded) > 0 && other[0] != '\0' &&
	    strcmp(own, other) != 0) {
		shorten_format(text, size,
		    "glibc %s here and %s on the primary, for ", own, other);
		return name_keys(unrecorded, NULL, text, size) > 0;
	}
	name_keys(json_object_get(node, "unused"), NULL, text, size);
	return false;
}

bool
drift_describe(const struct report_differences *found, const char *primary,
    const char *standbys, unsigned count, char text[ERRMSG_MAX])
{
	const char *s = count == 1 ? "s" : "";
	const bool one = found->setting_count == 1;

	text[0] = '\0';
	if (found->rules == RULES_PRIMARY_ADMITS_MORE)
		text_append(text, ERRMSG_MAX,
		    "%s accepts clients that %s refuse%s", primary, standbys,
		    s);
	else if (found->rules == RULES_STANDBY_ADMITS_MORE)
		text_append(text, ERRMSG_MAX,
		    "%s accept%s clients that the primary %s refuses", standbys,
		    s, primary);
	else if (found->rules == RULES_OTHER)
		text_append(text, ERRMSG_MAX,
		    "%s has different client authentication rules than %s",
		    primary, standbys);
	if (found->rules != RULES_SAME)
		text_append(text, ERRMSG_MAX, " (%s%s%.0u)%s",
		    RULES_FILE(found->ident), found->line > 0 ? " line " : "",
		    found->line, found->setting_count > 0 ? ", and " : "");
	else if (found->setting_count > 0)
		text_append(text, ERRMSG_MAX,
		    "%s is not configured like %s: ", primary, standbys);
	else
		return false;
	if (found->setting_count > 0)
		text_append(text, ERRMSG_MAX, "%u %s (%s)",
		    found->setting_count,
		    one ? "setting differs" : "settings differ",
		    found->settings);
	text_append(text, ERRMSG_MAX,
	    found->rules == RULES_PRIMARY_ADMITS_MORE ?
		". After a failover those clients would be locked out." :
		". After a failover, clients would be affected by the "
		"difference.");
	return true;
}

bool
drift_describe_missing(const struct report_differences *found,
    const char *standbys, char text[ERRMSG_MAX])
{
	shorten_format(text, ERRMSG_MAX,
	    "files that the databases need are missing on %s (%s), so queries "
	    "would fail after a failover. Install the same packages as on the "
	    "primary.",
	    standbys, found->missing);
	return found->missing[0] != '\0';
}
