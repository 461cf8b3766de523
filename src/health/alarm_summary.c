/*
 * alarm_summary.c - converts between a status, its summary, and the facts that
 * the rule for alarms works with.
 */
#include "alarm_internal.h"

#include <string.h>

#include "health/history_outages.h"
#include "health/status_warn.h"
#include "lib/crc32c.h"
#include "lib/json_text.h"

/* Numbers and reasons, which vary, stand later in the text of a warning. */
#define SAME_TEXT_LEN 30

static const char *const health_names[] = {
	[ALARM_HEALTHY] = "healthy",
	[ALARM_DEGRADED] = "degraded",
	[ALARM_NO_PRIMARY] = "no-primary",
	[ALARM_UNKNOWN] = "unknown",
};

/* A finding that begins to degrade the cluster is news. */
static uint64_t
key_of(const json_t *warning)
{
	const char *subject = json_text(warning,
	    json_object_get(warning, "code") != NULL ? "subject" : "text");
	const uint64_t id = finding_find(json_text(warning, "code")) + 1;

	return (2 * id + json_flag(warning, "degrades")) << 32 |
	    crc32c_of(subject, strlen(subject));
}

/* Returns the warning whose text has the longest beginning in common with old. */
static json_t *
find_most_alike(const json_t *warnings, const json_t *old)
{
	const char *text = json_text(old, "text");
	json_t *warning, *best = NULL;
	size_t i, least = SAME_TEXT_LEN;

	json_array_foreach(warnings, i, warning) {
		const char *other = json_text(warning, "text");

		if (strcmp(json_text(old, "node"),
			json_text(warning, "node")) != 0)
			continue;
		if (strcmp(text, other) == 0)
			return warning;
		for (; strncmp(text, other, least) == 0; least++)
			best = warning;
	}
	return best;
}

void
alarm_summary_add_codes(json_t *summary, const json_t *status)
{
	json_t *old;
	size_t i;

	json_array_foreach(json_object_get(summary, "warnings"), i, old)
		if (json_object_get(old, "code") == NULL)
			json_object_update_missing(old,
			    find_most_alike(json_object_get(status, "warnings"),
				old));
}

bool
alarm_summary_is_silenced(const json_t *status)
{
	const json_t *warning;
	bool silenced = false;
	size_t i;

	json_array_foreach(json_object_get(status, "warnings"), i, warning) {
		if (!json_flag(warning, "degrades"))
			continue;
		silenced = json_object_get(warning, "silenced_until") != NULL;
		if (!silenced)
			break;
	}
	return silenced;
}

static json_t *
find_warning(const json_t *warnings, uint64_t key)
{
	json_t *warning;
	size_t i;

	json_array_foreach(warnings, i, warning)
		if (key_of(warning) == key)
			return warning;
	return NULL;
}

/* Returns the warnings of a status that are a reason for an alarm. */
static json_t *
alarming_warnings(const json_t *status, const json_t *last, bool stale)
{
	json_t *warnings = json_array(), *warning, *copy;
	size_t i;

	json_array_foreach(json_object_get(status, "warnings"), i, warning) {
		const char *code = json_text(warning, "code");
		const unsigned id = finding_find(code);

		/* A silence neither begins a warning nor ends one. */
		if (json_object_get(warning, "silenced_until") != NULL)
			warning = status_find(json_object_get(last, "warnings"),
			    code, json_text(warning, "subject"));
		if (warning == NULL || id == FINDING_COUNT ||
		    id == FINDING_alarm_unsent ||
		    finding_rows[id].severity == SEVERITY_NOTICE ||
		    json_object_get(warning, "in_progress") != NULL ||
		    json_array_size(warnings) == ALARM_WARNINGS_MAX)
			continue;
		copy = json_copy(warning);
		json_object_set_new(copy, "local", json_boolean(stale));
		json_array_append_new(warnings, copy);
	}
	return warnings;
}

json_t *
alarm_summary_outage(const struct outage_keeper *keeper)
{
	for (uint32_t i = keeper->log.count; i > 0; i--) {
		const struct outage_entry *entry = &keeper->log.entries[i - 1];

		if (entry->length_ms >= ALARM_SETTLE_MS)
			return history_outage_json(entry, false);
	}
	return json_null();
}

int64_t
alarm_summary_outage_us(const json_t *summary)
{
	const double time =
	    json_number_value(json_object_get(json_object_get(summary,
						  "outage"),
		"time"));

	return time > 0 && time < 1e12 ? (int64_t)time * 1000000 : 0;
}

json_t *
alarm_summary_of(const json_t *status, const json_t *last,
    const struct control_parts *parts)
{
	const struct local *local = parts->local;
	const json_t *quorum = json_object_get(status, "quorum");
	const bool stale = json_flag(status, "stale");
	const char *primary = json_text(status, "primary");

	return json_pack("{s:s,s:I,s:s,s:s,s:O?,s:o,s:o,s:s,s:b}", "health",
	    json_text(status, "health"), "epoch",
	    stale || primary[0] == '\0' ? 0 : json_number_of(status, "epoch"),
	    "primary", primary, "why",
	    record_cause_words(state_reign(&local->state)->record.cause),
	    "writes", json_object_get(status, "writes"), "warnings",
	    alarming_warnings(status, last, stale), "outage",
	    stale ? json_null() : alarm_summary_outage(parts->outages),
	    "reporter", local->conf.node, "reaches_majority",
	    json_number_of(quorum, "reachable") >=
		json_number_of(quorum, "needed"));
}

void
alarm_summary_facts(const json_t *summary, struct alarm_facts *facts)
{
	const json_t *warning;
	size_t i;

	facts->health = ALARM_HEALTHY;
	for (i = 0; i <= ALARM_UNKNOWN; i++)
		if (strcmp(json_text(summary, "health"), health_names[i]) == 0)
			facts->health = (enum alarm_health)i;
	facts->epoch = (uint64_t)json_number_of(summary, "epoch");
	facts->outage_us = alarm_summary_outage_us(summary);
	facts->count = 0;
	json_array_foreach(json_object_get(summary, "warnings"), i, warning)
		if (facts->count < ALARM_WARNINGS_MAX)
			facts->warnings[facts->count++] =
			    (struct alarm_warning){ .key = key_of(warning),
				    .local = json_flag(warning, "local"),
				    .flapping = json_flag(warning,
					"flapping") };
}

json_t *
alarm_summary_next(const struct alarm_facts *facts, const json_t *last,
    const json_t *current)
{
	const char *health = health_names[facts->health];
	json_t *next = json_deep_copy(current), *warnings = json_array();

	for (unsigned i = 0; i < facts->count; i++) {
		const uint64_t key = facts->warnings[i].key;
		json_t *warning = find_warning(json_object_get(current,
						   "warnings"),
		    key);

		if (warning == NULL)
			warning = find_warning(json_object_get(last,
						   "warnings"),
			    key);
		warning = json_copy(warning);
		json_object_set_new(warning, "flapping",
		    json_boolean(facts->warnings[i].flapping));
		json_array_append_new(warnings, warning);
	}
	json_object_set_new(next, "warnings", warnings);
	/* "writes" must not describe a health that is not announced yet. */
	if (strcmp(json_text(current, "health"), health) != 0)
		json_object_del(next, "writes");
	json_object_set_new(next, "health", json_string(health));
	if (facts->outage_us == alarm_summary_outage_us(last))
		json_object_set(next, "outage",
		    json_object_get(last, "outage"));
	if (json_number_of(current, "epoch") == 0) {
		json_object_set(next, "epoch", json_object_get(last, "epoch"));
		json_object_set(next, "primary",
		    json_object_get(last, "primary"));
	}
	return next;
}

json_t *
alarm_summary_difference(const json_t *summary, const json_t *other)
{
	json_t *difference = json_array(), *warning;
	size_t i;

	json_array_foreach(json_object_get(summary, "warnings"), i, warning)
		if (find_warning(json_object_get(other, "warnings"),
			key_of(warning)) == NULL)
			json_array_append(difference, warning);
	return difference;
}
