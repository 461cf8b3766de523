/*
 * alarm_text.c - the input of the alarm hook, with a subject and a body for
 * people.
 */
#include "alarm_internal.h"

#include <stdio.h>
#include <string.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/clock.h"
#include "lib/json_text.h"
#include "lib/text_buffer.h"

#define TIME_TEXT_MAX 32

static bool
has_health(const json_t *summary, const char *health)
{
	return strcmp(json_text(summary, "health"), health) == 0;
}

static const char *
format_time(int64_t time_us, char text[TIME_TEXT_MAX])
{
	return clock_utc_text(text, TIME_TEXT_MAX, "%Y-%m-%d %H:%M:%S UTC",
	    time_us / 1000000);
}

/* Writes the verdict, such as "shop is degraded". */
static void
describe_health(const char *cluster, const json_t *last, const json_t *previous,
    char text[ALARM_SUBJECT_MAX])
{
	if (has_health(last, "unknown"))
		shorten_format(text, ALARM_SUBJECT_MAX, "%s: %s %s", cluster,
		    json_text(last, "reporter"),
		    json_flag(last, "reaches_majority") ?
			"has no coordinator" :
			"cannot reach a majority");
	else if (has_health(last, "no-primary"))
		shorten_format(text, ALARM_SUBJECT_MAX,
		    "%s has no working primary", cluster);
	else if (json_find(json_object_get(last, "warnings"), "severity",
		     "critical") != NULL &&
	    json_is_false(json_object_get(json_object_get(last, "writes"),
		"possible")))
		shorten_format(text, ALARM_SUBJECT_MAX, "%s accepts no writes",
		    cluster);
	else
		shorten_format(text, ALARM_SUBJECT_MAX, "%s is %s%s", cluster,
		    json_text(last, "health"),
		    has_health(last, "healthy") &&
			    !has_health(previous, "healthy") ?
			" again" :
			"");
}

/* Describes a new epoch.  Returns false if the epoch is the same. */
static bool
describe_takeover(const json_t *last, const json_t *previous,
    char text[ALARM_SUBJECT_MAX])
{
	const char *primary = json_text(last, "primary");

	if (json_number_of(last, "epoch") == json_number_of(previous, "epoch"))
		return false;
	if (strcmp(primary, json_text(previous, "primary")) == 0)
		shorten_format(text, ALARM_SUBJECT_MAX,
		    "%s is the primary again, in epoch %lld", primary,
		    (long long)json_number_of(last, "epoch"));
	else
		shorten_format(text, ALARM_SUBJECT_MAX,
		    "%s has taken over from %s (%s)", primary,
		    json_text(previous, "primary"), json_text(last, "why"));
	return true;
}

/* Returns the outage that has ended since the previous alarm, or NULL. */
static json_t *
new_outage(const json_t *last, const json_t *previous)
{
	return alarm_summary_outage_us(last) >
		alarm_summary_outage_us(previous) ?
	    json_object_get(last, "outage") :
	    NULL;
}

/* Describes a new outage.  Returns false if there is none. */
static bool
describe_outage(const json_t *last, const json_t *previous,
    char text[ALARM_SUBJECT_MAX])
{
	const json_t *outage = new_outage(last, previous);
	char when[TIME_TEXT_MAX];

	if (outage == NULL)
		return false;
	shorten_format(text, ALARM_SUBJECT_MAX,
	    "no commit was possible for about %lld s from %s (%s)",
	    (long long)(json_number_of(outage, "outage_ms") / 1000),
	    format_time(alarm_summary_outage_us(last), when),
	    json_text(outage, "why"));
	return true;
}

void
alarm_subject(const char *cluster, const json_t *last, const json_t *previous,
    char subject[ALARM_SUBJECT_MAX])
{
	json_auto_t *begun = alarm_summary_difference(last, previous);
	json_auto_t *ended = alarm_summary_difference(previous, last);
	char health[ALARM_SUBJECT_MAX], change[ALARM_SUBJECT_MAX];
	char whole[5 * ALARM_SUBJECT_MAX], *blank;
	const char *separator = "", *detail = "";

	describe_health(cluster, last, previous, health);
	if (describe_takeover(last, previous, change)) {
		separator = ": ";
		detail = change;
	} else if (describe_outage(last, previous, change)) {
		separator = "; ";
		detail = change;
	} else if (json_array_size(begun) > 0) {
		separator = has_health(last, "healthy") ? ", with a warning: " :
							  ": ";
		detail = json_text(json_array_get(begun, 0), "text");
	} else if (json_array_size(ended) > 0 &&
	    has_health(last, json_text(previous, "health"))) {
		separator = "; no longer reported: ";
		detail = json_text(json_array_get(ended, 0), "text");
	}
	if (has_health(last, "unknown"))
		separator = detail = "";
	shorten_format(whole, sizeof(whole), "%s%s%s", health, separator,
	    detail);
	/* A warning names its subject first, and the body has the rest. */
	if (strlen(whole) >= ALARM_SUBJECT_MAX &&
	    (blank = memrchr(whole, ' ', ALARM_SUBJECT_MAX - 4)) != NULL)
		memcpy(blank, " ...", sizeof(" ..."));
	shorten_copy(subject, ALARM_SUBJECT_MAX, whole);
	/* A line break would let a warning add headers to a mail. */
	text_clean(subject);
}

/*
 * Returns the warnings as the hook gets them, and takes over the list.  With
 * only_local, a coordinator's warnings are left out: an agent that has lost the
 * coordinator cannot tell whether they still apply.
 */
static json_t *
public_warnings(json_t *warnings, bool only_local)
{
	json_t *list = json_array(), *warning, *copy;
	size_t i;

	json_array_foreach(warnings, i, warning) {
		if (only_local && !json_flag(warning, "local"))
			continue;
		copy = json_copy(warning);
		json_object_del(copy, "local");
		json_array_append_new(list, copy);
	}
	json_decref(warnings);
	return list;
}

static void
print_advice(struct text_buffer *out, const json_t *warning)
{
	const char *command = json_text(warning, "command");
	const char *run_on = json_text(warning, "run_on");

	if (command[0] != '\0')
		text_add(out, "  Run%s%s: %s\n",
		    run_on[0] != '\0' ? " on " : "", run_on, command);
	if (json_object_get(warning, "code") != NULL)
		text_add(out, "  Code and subject: %s %s\n",
		    json_text(warning, "code"), json_text(warning, "subject"));
	if (json_flag(warning, "flapping"))
		text_add(out,
		    "  This warning comes and goes.  Its end is reported after "
		    "%d minutes without it.\n",
		    ALARM_FLAP_MS / 60000);
}

/* Prints the warnings that are not in except, if there are any. */
static void
print_warnings(struct text_buffer *out, const char *heading,
    const json_t *warnings, const json_t *except, bool with_advice)
{
	const json_t *warning;
	size_t i;

	json_array_foreach(warnings, i, warning) {
		if (json_contains(except, warning))
			continue;
		if (heading != NULL)
			text_add(out, "\n%s\n", heading);
		heading = NULL;
		text_add(out, "- %s\n", json_text(warning, "text"));
		if (with_advice)
			print_advice(out, warning);
	}
}

static void
print_state(struct text_buffer *out, const char *cluster, const json_t *last,
    const json_t *previous)
{
	const char *writes = json_text(json_object_get(last, "writes"), "text");
	char text[ALARM_SUBJECT_MAX];

	describe_health(cluster, last, previous, text);
	text_add(out, "%s.\n", text);
	if (has_health(last, "unknown"))
		text_add(out,
		    "%s cannot tell how the other nodes are.  If a majority of "
		    "them has a coordinator, they carry on without %s.\n",
		    json_text(last, "reporter"), json_text(last, "reporter"));
	else if (describe_takeover(last, previous, text))
		text_add(out, "%s.\n", text);
	else if (!has_health(last, "no-primary"))
		text_add(out, "The primary is %s.\n",
		    json_text(last, "primary"));
	if (writes[0] != '\0')
		text_add(out, "%s\n", writes);
	if (describe_outage(last, previous, text))
		text_add(out, "There was an outage: %s.\n", text);
}

static json_t *
make_body(const char *cluster, const json_t *record, const json_t *input)
{
	const json_t *last = json_object_get(record, "last");
	const json_t *unsent = json_object_get(record, "unsent");
	const json_t *begun = json_object_get(input, "new");
	SCOPED_FREE char *text = NULL;
	char when[TIME_TEXT_MAX];
	struct text_buffer out = { 0 };

	print_state(&out, cluster, last, json_object_get(record, "previous"));
	print_warnings(&out, "New warnings:", begun, NULL, true);
	print_warnings(&out,
	    "Earlier warnings:", json_object_get(input, "warnings"), begun,
	    true);
	print_warnings(&out,
	    "No longer reported:", json_object_get(input, "ended"), NULL,
	    false);
	for (size_t i = 0; i + 1 < json_array_size(unsent); i++) {
		const json_t *entry = json_array_get(unsent, i);

		if (i == 0)
			text_add(&out,
			    "\nEarlier alarms that could not be sent:\n");
		text_add(&out, "- %s: %s\n",
		    format_time(json_number_of(entry, "time_us"), when),
		    json_text(entry, "subject"));
	}
	text_add(&out, "\nReported by %s at %s.\n", json_text(last, "reporter"),
	    format_time(json_number_of(last, "time_us"), when));
	text = text_finish(&out, NULL);
	return text != NULL ? control_text(text) : NULL;
}

json_t *
alarm_input(const char *cluster, const json_t *record)
{
	const json_t *last = json_object_get(record, "last");
	const json_t *previous = json_object_get(record, "previous");
	const bool unknown = has_health(last, "unknown");
	char subject[ALARM_SUBJECT_MAX];
	json_t *input;

	alarm_subject(cluster, last, previous, subject);
	input = json_pack("{s:s,s:s,s:s?,s:s,s:I,s:O?,s:o,s:o,s:o,s:s,s:o}",
	    "health", json_text(last, "health"), "previous_health",
	    json_text(previous, "health"), "primary",
	    unknown || has_health(last, "no-primary") ?
		NULL :
		json_text(last, "primary"),
	    "previous_primary", json_text(previous, "primary"), "epoch",
	    json_number_of(last, "epoch"), "writes",
	    json_object_get(last, "writes"), "warnings",
	    public_warnings(json_incref(json_object_get(last, "warnings")),
		unknown),
	    "new",
	    public_warnings(alarm_summary_difference(last, previous), false),
	    "ended",
	    public_warnings(alarm_summary_difference(previous, last), false),
	    "reporter", json_text(last, "reporter"), "subject",
	    control_text(subject));
	json_object_set(input, "outage",
	    new_outage(last, previous) != NULL ? new_outage(last, previous) :
						 json_null());
	json_object_set_new(input, "body", make_body(cluster, record, input));
	return input;
}

json_t *
alarm_test_input(const struct local *local)
{
	char subject[ALARM_SUBJECT_MAX], body[2 * ALARM_SUBJECT_MAX];

	snprintf(subject, sizeof(subject), "%s: test alarm from %s",
	    local->conf.cluster, local->conf.node);
	snprintf(body, sizeof(body),
	    "The command \"" ALARM_TEST_COMMAND
	    "\" has sent this message.\n"
	    "The message shows that %s can send the alarms of cluster %s.\n",
	    local->conf.node, local->conf.cluster);
	return json_pack(
	    "{s:s,s:n,s:n,s:n,s:n,s:n,s:n,s:[],s:[],s:[],s:s,s:s,s:s}",
	    "health", "test", "previous_health", "primary", "previous_primary",
	    "epoch", "writes", "outage", "warnings", "new", "ended", "reporter",
	    local->conf.node, "subject", subject, "body", body);
}
