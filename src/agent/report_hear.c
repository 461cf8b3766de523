/*
 * report_hear.c - the coordinator takes reports into its view.
 */
#include "report_hear.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "wire.h"

/* Nobody but a coordinator can make it an event. */
__attribute__((format(printf, 3, 4))) static void
note(struct coordinator *coordinator, const struct report *report,
    const char *format, ...)
{
	struct command command;
	char text[TEXT_MAX_LEN + 1];
	va_list ap;

	if (!raftio_is_leader(coordinator->local->raftio))
		return;
	va_start(ap, format);
	vsnprintf(text, sizeof(text), format, ap);
	va_end(ap);
	memset(&command, 0, sizeof(command));
	command.type = CMD_EVENT;
	command.time_us = local_wall_us(coordinator->local);
	snprintf(command.why, sizeof(command.why), "%s: %.200s",
	    state_name(report->member_id, &coordinator->local->state), text);
	raftio_propose(coordinator->local->raftio, &command, NULL, NULL);
}

static void
note_divergence(struct coordinator *coordinator, const struct report *report)
{
	char commits[48] = "";

	if (report->divergent_commits != UINT64_MAX)
		snprintf(commits, sizeof(commits), "%llu transactions, ",
		    (unsigned long long)report->divergent_commits);
	note(coordinator, report, "%s%llu bytes of WAL were never on the new "
	    "primary and are rewound", commits,
	    (unsigned long long)report->divergent_bytes);
}

/* Every time that it gets worse, and when it is over. */
static void
note_space(struct coordinator *coordinator, const struct report *before,
    const struct report *report)
{
	char text[TEXT_MAX_LEN + 1];
	unsigned i;

	for (i = 0; i < SPACE_COUNT; i++) {
		const struct space *space = &report->space[i];
		uint8_t was = before->space[i].level;

		if (space->level == was || (space->level < was &&
		    space->level != SPACE_ENOUGH) ||
		    space_is_repeated(report->space, i))
			continue;
		space_sentence(i, space, text, sizeof(text));
		note(coordinator, report, "%s", text);
	}
}

#define STRAY_KILLED "a PostgreSQL without a guard, started outside failoverd " \
	"or left over, was killed"
#define TOLD_US		60000000	/* an event this old is another one */
#define TAKEN_BACK "what was set by ALTER SYSTEM, where failoverd's own " \
	"settings stand, was taken back"

/* A new coordinator hears of it for the first time; others may have told. */
static bool
is_told(const struct coordinator *coordinator, const struct report *report,
    const char *what, int64_t within_us)
{
	const struct state *state = &coordinator->local->state;
	char text[EVENT_TEXT_MAX + 1];
	uint32_t i;

	snprintf(text, sizeof(text), "%s: %s", state_name(report->member_id,
	    state), what);
	for (i = 0; i < EVENTS_MAX; i++)
		if (strcmp(state->events[i].text, text) == 0 &&
		    state->events[i].time_us >
			local_wall_us(coordinator->local) - within_us)
			return true;
	return false;
}

/* What is new since its last report, and worth an event. */
static void
note_news(struct coordinator *coordinator, const struct report *report)
{
	const struct hearing *hearing = view_of(&coordinator->view,
	    report->member_id);
	const struct report *before;

	if (report->strays != 0 &&
	    (hearing == NULL ?
		    !is_told(coordinator, report, STRAY_KILLED, TOLD_US) :
		    hearing->report.strays != report->strays))
		note(coordinator, report, STRAY_KILLED);
	/* Found before a start, it may have been taken back before anybody
	 * heard of this agent. */
	if (report->taken_back != 0 && (hearing == NULL ? !is_told(coordinator,
	    report, TAKEN_BACK, INT64_MAX) :
	    hearing->report.taken_back != report->taken_back ||
	    hearing->report.agent_start_ns != report->agent_start_ns))
		note(coordinator, report, TAKEN_BACK);
	if (hearing == NULL)
		return;
	before = &hearing->report;
	if (report->divergences != 0 &&
	    before->divergences != report->divergences)
		note_divergence(coordinator, report);
	if (strcmp(report->hba_error, before->hba_error) != 0)
		note(coordinator, report, "%s", report->hba_error[0] != '\0' ?
		    report->hba_error : "pg_hba.conf is right again, and in "
		    "force");
	note_space(coordinator, before, report);
}

void
report_hear(struct coordinator *coordinator, const struct report *report)
{
	note_news(coordinator, report);
	state_hear(&coordinator->view, report, coordinator->local->now);
}

void
report_hear_frame(struct coordinator *coordinator, struct report *report)
{
	const struct hearing *hearing;
	bool news;

	if (!raftio_is_leader(coordinator->local->raftio))
		return;
	hearing = view_of(&coordinator->view, report->member_id);
	/* The frame behind this one says what has changed of it. */
	if (hearing != NULL &&
	    hearing->report.agent_start_ns == report->agent_start_ns)
		report->more = hearing->report.more;
	news = hearing == NULL || report_tells_news(report, &hearing->report);
	report_hear(coordinator, report);
	local_ask_turn(coordinator->local, news ? TURN_STEP : TURN_ROUTINE);
}

void
report_hear_more(struct coordinator *coordinator, const char *from,
    const uint8_t *data, size_t len)
{
	const struct member *member =
	    state_member_named(&coordinator->local->state, from);
	struct report_more more;
	struct reader reader;

	reader_init(&reader, data, len);
	if (member == NULL || !raftio_is_leader(coordinator->local->raftio) ||
	    wire_get_more(&reader, &more) != 0)
		return;
	if (state_hear_more(&coordinator->view, member->id, &more))
		local_ask_turn(coordinator->local, TURN_STEP);
}
