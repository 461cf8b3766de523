/*
 * report_hear.c - the coordinator takes reports into its view.
 */
#include "report_hear.h"

#include <stdio.h>
#include <string.h>

#include "news.h"
#include "wire.h"

/* Nobody but a coordinator can make it an event. */
static void
propose_news(struct coordinator *coordinator, const struct report *report)
{
	struct local *local = coordinator->local;
	struct command command;
	struct news news;
	int64_t wall_us;
	uint32_t i;

	if (!raftio_is_leader(local->raftio))
		return;
	wall_us = local_wall_us(local);
	news_of_report(&local->state, &coordinator->view, report, wall_us,
	    &news);
	for (i = 0; i < news.count; i++) {
		memset(&command, 0, sizeof(command));
		command.type = CMD_EVENT;
		command.time_us = wall_us;
		snprintf(command.why, sizeof(command.why), "%s", news.texts[i]);
		raftio_propose(local->raftio, &command, NULL, NULL);
	}
}

void
report_hear(struct coordinator *coordinator, const struct report *report)
{
	propose_news(coordinator, report);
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
