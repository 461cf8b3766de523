/*
 * status_warn.c - adds a finding to a status, as its row in the table says.
 */
#include "health/status_warn.h"

#include <string.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "health/check_round.h"
#include "lib/clock.h"
#include "lib/json_text.h"

#define PROGRAM "failoverctl "

json_t *
status_find(const json_t *warnings, const char *code, const char *subject)
{
	json_t *warning;
	size_t i;

	json_array_foreach(warnings, i, warning)
		if (strcmp(json_text(warning, "code"), code) == 0 &&
		    strcmp(json_text(warning, "subject"), subject) == 0)
			return warning;
	return NULL;
}

static enum severity
severity_of(const struct status *s, const struct warning *warning)
{
	const enum severity severity = finding_rows[warning->id].severity;

	if (warning->is_mild && severity > SEVERITY_WARNING)
		return SEVERITY_WARNING;
	if (severity == SEVERITY_CRITICAL && s->subject != NULL &&
	    s->subject->id != s->reign->primary_id)
		return SEVERITY_DEGRADED;
	return severity;
}

static void
add_remedy(json_t *object, const struct warning *warning, const char *name)
{
	const char *remedy = finding_rows[warning->id].remedy;
	const int len = (int)strcspn(remedy, "%");
	const struct status_progress *progress = &warning->progress;
	char command[CHECK_FIX_MAX + 1] = "";

	if (progress->on_time)
		json_object_set_new(object, "in_progress",
		    json_pack("{s:s?,s:o}", "node", progress->node,
			"elapsed_ms",
			progress->elapsed_ms == NOT_AWAITED ?
			    json_null() :
			    json_integer(progress->elapsed_ms)));
	else if (warning->command != NULL)
		shorten_copy(command, sizeof(command), warning->command);
	else if (len > 0)
		shorten_format(command, sizeof(command), PROGRAM "%.*s%s", len,
		    remedy, remedy[len] != '\0' ? name : "");
	if (command[0] == '\0')
		return;
	json_object_set_new(object, "command", json_message(command));
	/* failoverctl works on any node; other commands act on their host. */
	if (!text_starts(command, PROGRAM))
		json_object_set(object, "run_on",
		    json_object_get(object, "node"));
}

void
status_add(struct status *s, struct warning warning, const char *format, ...)
{
	const char *node = s->subject != NULL ? s->subject->name : NULL;
	const char *topic = warning.topic != NULL ? warning.topic :
						    s->state->cluster;
	const char *code = finding_rows[warning.id].code;
	const enum severity severity = severity_of(s, &warning);
	char text[TEXT_MAX_LEN + CHECK_FIX_MAX + NAME_MAX_LEN + 8];
	char subject[FINDING_SUBJECT_MAX + 1];
	json_t *object;
	size_t len;

	if (node != NULL && warning.topic != NULL)
		shorten_format(subject, sizeof(subject), "%s/%s", node, topic);
	else
		shorten_copy(subject, sizeof(subject),
		    node != NULL ? node : topic);
	if (status_find(s->warnings, code, subject) != NULL)
		return;
	SHORTEN_ARGUMENTS(text, sizeof(text) - 1, format);
	/* The text is a sentence, because a command may stand behind it. */
	len = strlen(text);
	if (len > 0 && strchr(".;", text[len - 1]) == NULL)
		memcpy(text + len, ".", 2);
	object = json_pack("{s:s,s:o,s:s,s:o,s:n,s:s?,s:n,s:b}", "code", code,
	    "subject", json_message(subject), "severity",
	    severity_name(severity), "text", json_message(text), "command",
	    "node", node, "run_on", "degrades", severity >= SEVERITY_DEGRADED);
	add_remedy(object, &warning, node != NULL ? node : topic);
	/* The reason why nothing can be written comes first. */
	if (severity != SEVERITY_CRITICAL || s->obstacle != NULL || s->stale)
		json_array_append_new(s->warnings, object);
	else if (json_array_insert_new(s->warnings, 0, object) == 0)
		s->obstacle = object;
	s->degraded = s->degraded || severity >= SEVERITY_DEGRADED;
}

void
status_add_check(struct status *s, enum check_id id, const char *topic,
    const struct check_finding *finding)
{
	struct warning warning = {
		.id = id, .topic = topic, .is_mild = finding->level < CHECK_FAIL
	};
	const char *fix = finding->fix;
	char command[CHECK_FIX_MAX + 1];

	if (finding->level < CHECK_WARN)
		return;
	/* A fix that is no command of failoverctl is appended to the text. */
	if (text_starts(fix, PROGRAM)) {
		shorten_format(command, sizeof(command), "%.*s",
		    (int)strcspn(fix, ";"), fix);
		warning.command = command;
		fix = "";
	}
	status_add(s, warning, "%s: %s%s%s", s->subject->name, finding->text,
	    fix[0] != '\0' ? ". " : "", fix);
}

bool
silence_mark(const struct state *state, const json_t *silence,
    const json_t *findings, const char *node)
{
	const char *subject = json_text(silence, "subject");
	const json_int_t until = json_number_of(silence, "until");
	const bool covers_all = strcmp(subject, state->cluster) == 0 &&
	    state_member_named(state, subject) == NULL;
	char part[FINDING_SUBJECT_MAX + 1] = "";
	bool found = false;
	json_t *one;
	size_t i;

	json_array_foreach(findings, i, one) {
		const char *own = json_text(one, "subject");
		const char *names[] = { own, part,
			node != NULL && own[0] == '\0' ?
			    node :
			    json_text(one, "node") };

		if (node != NULL)
			shorten_format(part, sizeof(part), "%s/%s", node,
			    json_text(one, "topic"));
		if (strcmp(json_text(one, "code"),
			json_text(silence, "code")) != 0 ||
		    !(covers_all ||
			text_is_among(subject, names, COUNT_OF(names))))
			continue;
		found = true;
		if (until > json_number_of(one, "silenced_until"))
			json_object_set_new(one, "silenced_until",
			    json_integer(until));
	}
	return found;
}

json_t *
status_silences_json(struct status *s)
{
	json_t *list = json_array(), *silence;
	struct section_row row;
	size_t at = 0;

	while (section_next(&s->state->sections, SECTION_SILENCES, &at, &row)) {
		const json_int_t until = row.until_us / 1000000;
		char *subject = strchr(row.key, ' ');

		if (subject == NULL || row.until_us <= clock_wall_us())
			continue;
		*subject++ = '\0';
		silence = json_pack("{s:s,s:s,s:I,s:s}", "code", row.key,
		    "subject", subject, "until", until, "reason", row.value);
		silence_mark(s->state, silence, s->warnings, NULL);
		json_array_append_new(list, silence);
	}
	return list;
}
