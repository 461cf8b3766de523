/*
 * status_warn.c - adds a finding to an assessment, as its row in the table says,
 * and applies the silences.
 */
#include "health/status_warn.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "consensus/coordinator.h"
#include "core/node_commands.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "lib/clock.h"

#define PROGRAM "failoverctl "

static enum severity
severity_of(const struct assessment *s, const struct warning *warning)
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
add_remedy(struct found_warning *found, const char *command, const char *name)
{
	const char *remedy = finding_rows[found->id].remedy;
	const int len = (int)strcspn(remedy, "%");

	if (command != NULL)
		shorten_copy(found->command, sizeof(found->command), command);
	else if (len > 0)
		shorten_format(found->command, sizeof(found->command),
		    PROGRAM "%.*s%s", len, remedy,
		    remedy[len] != '\0' ? name : "");
	/* failoverctl works on any node; other commands act on their host. */
	if (found->command[0] != '\0' && !text_starts(found->command, PROGRAM))
		found->run_on = found->node;
	text_clean(found->command);
}

static const char *
find_way_to_replace(const struct decide_input *input)
{
	struct database_verdict verdict;

	if (node_judge_hint(input, "switchover", NULL, &verdict))
		return "switchover";
	return node_judge_hint(input, "failover", NULL, &verdict) ? "failover" :
								    NULL;
}

/*
 * Keeps a command only if its own rule accepts it now, and otherwise says why not.
 * A primary has to give way first, by whichever command is possible.
 * Options change the rule, so a command that has any is the judge's to try.
 */
static void
try_command(const struct assessment *s, struct found_warning *found)
{
	char verb[16], name[128] = "", rest;
	const char *instead = NULL;
	const struct member *member;
	struct database_verdict verdict;
	struct decide_input input;
	const int words = sscanf(found->command, PROGRAM "%15s %127s %c", verb,
	    name, &rest);

	if (s->stale || words < 1 || words > 2 || name[0] == '-')
		return;
	member = state_member_named(s->state, name);
	coordinator_input(s->parts->coordinator, &input);
	if (node_judge_hint(&input, verb, member, &verdict))
		return;
	if (strcmp(verb, "restart") != 0 &&
	    (member == NULL ? words == 1 : member->id == s->reign->primary_id))
		instead = find_way_to_replace(&input);
	if (instead == NULL) {
		text_append(found->text, sizeof(found->text),
		    " A %s would be refused now: %s.", verb,
		    text_clean(verdict.text));
		instead = state_running_job(s->state, 0) != NULL ? "jobs" :
								   "explain";
	}
	shorten_format(found->command, sizeof(found->command), PROGRAM "%s",
	    instead);
}

/* The verdict must not depend on the memory for the list. */
static void
keep(struct assessment *s, const struct found_warning *found)
{
	struct found_warning *list = reallocarray(s->warnings,
	    s->warning_count + 1, sizeof(*list));
	size_t at = s->warning_count;

	if (found->severity >= SEVERITY_DEGRADED)
		s->health = HEALTH_DEGRADED;
	if (found->severity == SEVERITY_CRITICAL &&
	    s->writes != WRITES_IMPOSSIBLE && !s->stale) {
		s->writes = WRITES_IMPOSSIBLE;
		memcpy(s->writes_text, found->text, sizeof(s->writes_text));
		at = 0;
	}
	if (list == NULL)
		return;
	memmove(list + at + 1, list + at,
	    (s->warning_count++ - at) * sizeof(*list));
	list[at] = *found;
	s->warnings = list;
}

void
status_add(struct assessment *s, struct warning warning, const char *format,
    ...)
{
	const char *node = s->subject != NULL ? s->subject->name : NULL;
	const char *topic = warning.topic != NULL ? warning.topic :
						    s->state->cluster;
	struct found_warning found = { .id = warning.id,
		.severity = severity_of(s, &warning),
		.node = node,
		.progress = warning.progress };
	size_t len;

	if (node != NULL && warning.topic != NULL)
		shorten_format(found.subject, sizeof(found.subject), "%s/%s",
		    node, topic);
	else
		shorten_copy(found.subject, sizeof(found.subject),
		    node != NULL ? node : topic);
	text_clean(found.subject);
	WARNING_EACH(s, old)
		if (old->id == found.id &&
		    strcmp(old->subject, found.subject) == 0)
			return;
	SHORTEN_ARGUMENTS(found.text, sizeof(found.text) - 1, format);
	/* The text is a sentence, because a command may stand behind it. */
	len = strlen(text_clean(found.text));
	if (len > 0 && strchr(".;", found.text[len - 1]) == NULL)
		memcpy(found.text + len, ".", 2);
	if (!warning.progress.on_time)
		add_remedy(&found, warning.command,
		    node != NULL ? node : topic);
	try_command(s, &found);
	keep(s, &found);
}

void
status_add_check(struct assessment *s, enum check_id id, const char *topic,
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

const char *
silence_next(const struct state *state, size_t *at, struct section_row *row)
{
	while (section_next(&state->sections, SECTION_SILENCES, at, row)) {
		char *blank = strchr(row->key, ' ');

		if (blank != NULL && row->until_us > clock_wall_us()) {
			*blank = '\0';
			return blank + 1;
		}
	}
	return NULL;
}

bool
silence_covers_all(const struct state *state, const char *subject)
{
	return strcmp(subject, state->cluster) == 0 &&
	    state_member_named(state, subject) == NULL;
}

bool
status_silence(struct assessment *s, const char *code, const char *subject,
    int64_t until_s)
{
	const unsigned id = finding_find(code);
	bool found = false;

	WARNING_EACH(s, one) {
		if (one->id != id ||
		    !(silence_covers_all(s->state, subject) ||
			strcmp(subject, one->subject) == 0 ||
			(one->node != NULL && strcmp(subject, one->node) == 0)))
			continue;
		found = true;
		if (until_s > one->silenced_until_s)
			one->silenced_until_s = until_s;
	}
	return found;
}

void
status_mark_silenced(struct assessment *s)
{
	struct section_row row;
	const char *subject;
	size_t at = 0;

	while ((subject = silence_next(s->state, &at, &row)) != NULL)
		status_silence(s, row.key, subject, row.until_us / 1000000);
}
