/*
 * alarm_summary.c - converts between an assessment, its summary, and the facts
 * that the rule for alarms works with.
 */
#include "alarm_internal.h"

#include <string.h>

#include "lib/crc32c.h"
#include "lib/json_text.h"
#include "outages/history_outages.h"

/* A finding that begins to degrade the cluster is news. */
static uint64_t
make_key(uint64_t id, bool degrades, const char *subject)
{
	return (2 * (id + 1) + degrades) << 32 |
	    crc32c_of(subject, strlen(subject));
}

static uint64_t
key_of(const json_t *warning)
{
	const bool has_code = json_object_get(warning, "code") != NULL;

	return make_key(finding_find(json_text(warning, "code")),
	    json_flag(warning, "degrades"),
	    json_text(warning, has_code ? "subject" : "text"));
}

bool
alarm_summary_is_silenced(const struct assessment *s)
{
	bool silenced = false;

	WARNING_EACH(s, one) {
		if (one->severity < SEVERITY_DEGRADED)
			continue;
		if (one->silenced_until_s == 0)
			return false;
		silenced = true;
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

/* Returns the key of a warning that is a reason for an alarm, or else 0. */
static uint64_t
alarming_key(const struct found_warning *one, const json_t *last)
{
	const bool degrades = one->severity >= SEVERITY_DEGRADED;
	const json_t *old;
	size_t i;

	if (one->id == FINDING_alarm_unsent ||
	    finding_rows[one->id].severity == SEVERITY_NOTICE)
		return 0;
	if (one->silenced_until_s == 0)
		return one->progress.on_time ?
		    0 :
		    make_key(one->id, degrades, one->subject);
	/* A silence neither begins a warning nor ends one. */
	json_array_foreach(json_object_get(last, "warnings"), i, old)
		if (finding_find(json_text(old, "code")) == one->id &&
		    strcmp(json_text(old, "subject"), one->subject) == 0)
			return json_object_get(old, "in_progress") == NULL ?
			    key_of(old) :
			    0;
	return 0;
}

static const struct outage_entry *
last_outage(const struct outage_keeper *keeper)
{
	for (uint32_t i = keeper->log.count; i > 0; i--)
		if (keeper->log.entries[i - 1].length_ms >= ALARM_SETTLE_MS)
			return &keeper->log.entries[i - 1];
	return NULL;
}

json_t *
alarm_summary_outage(const struct outage_keeper *keeper)
{
	const struct outage_entry *entry = last_outage(keeper);

	return entry != NULL ? history_outage_json(entry, false) : json_null();
}

static int64_t
whole_seconds_us(double time_s)
{
	return time_s > 0 && time_s < 1e12 ? (int64_t)time_s * 1000000 : 0;
}

int64_t
alarm_summary_outage_us(const json_t *summary)
{
	const json_t *outage = json_object_get(summary, "outage");

	return whole_seconds_us(json_number_value(json_object_get(outage,
	    "time")));
}

/* Returns 0 if no primary is known. */
static uint64_t
epoch_of(const struct assessment *s)
{
	return s->stale || s->primary == NULL ? 0 : s->reign->epoch;
}

void
alarm_current_facts(const struct assessment *s, const json_t *last,
    struct alarm_facts *facts)
{
	const struct outage_entry *outage = last_outage(s->parts->outages);

	*facts = (struct alarm_facts){ .health = s->health,
		.epoch = epoch_of(s) };
	if (outage != NULL && !s->stale)
		facts->outage_us = whole_seconds_us((double)outage->begun_us /
		    1e6);
	WARNING_EACH(s, one) {
		const uint64_t key = alarming_key(one, last);

		if (key != 0 && facts->count < ALARM_WARNINGS_MAX)
			facts->warnings[facts->count++] =
			    (struct alarm_warning){ .key = key,
				    .local = s->stale };
	}
}

void
alarm_summary_facts(const json_t *summary, struct alarm_facts *facts)
{
	const json_t *warning;
	size_t i;

	facts->health = HEALTH_HEALTHY;
	for (i = 0; i <= HEALTH_UNKNOWN; i++)
		if (strcmp(json_text(summary, "health"),
			health_name((enum health)i)) == 0)
			facts->health = (enum health)i;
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

/* A warning that is silenced or absent keeps its words of the last alarm. */
static json_t *
announce(const struct alarm_warning *warning, const json_t *last,
    const struct assessment *s)
{
	const json_t *announced = json_object_get(last, "warnings");
	json_t *object = json_copy(find_warning(announced, warning->key));

	WARNING_EACH(s, one) {
		if (alarming_key(one, last) != warning->key)
			continue;
		if (one->silenced_until_s == 0) {
			json_decref(object);
			object = assessment_warning_json(one);
		}
		json_object_set_new(object, "local", json_boolean(s->stale));
	}
	json_object_set_new(object, "flapping",
	    json_boolean(warning->flapping));
	return object;
}

json_t *
alarm_summary_next(const struct alarm_facts *facts, const json_t *last,
    const struct assessment *s)
{
	json_t *warnings = json_array(), *next;

	for (unsigned i = 0; i < facts->count; i++)
		json_array_append_new(warnings,
		    announce(&facts->warnings[i], last, s));
	/* "writes" must not describe a health that is not announced yet. */
	next = json_pack("{s:s,s:I,s:s,s:s,s:o*,s:o,s:o,s:s,s:b}", "health",
	    health_name(facts->health), "epoch", (json_int_t)epoch_of(s),
	    "primary", s->primary != NULL ? s->primary : "", "why",
	    record_cause_words(s->reign->record.cause), "writes",
	    facts->health == s->health ? assessment_writes_json(s) : NULL,
	    "warnings", warnings, "outage",
	    s->stale ? json_null() : alarm_summary_outage(s->parts->outages),
	    "reporter", s->local->conf.node, "reaches_majority",
	    s->reachable_voters >= quorum_majority(s->voters));
	if (facts->outage_us == alarm_summary_outage_us(last))
		json_object_set(next, "outage",
		    json_object_get(last, "outage"));
	if (epoch_of(s) == 0) {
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
