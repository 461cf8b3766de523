/*
 * report_hear.c - adds the members' reports to the coordinator's view of the
 * cluster.
 */
#include "report_hear.h"

#include <stdio.h>
#include <string.h>

#include "core/report_events.h"
#include "net/wire.h"

/*
 * Proposes an event for each notable change in a report.  Only the coordinator
 * can add events.
 */
static void
propose_events(struct coordinator *coordinator, const struct report *report)
{
	struct local *local = coordinator->local;
	struct command command;
	struct report_events news;
	int64_t wall_us;
	uint32_t i;

	if (!raftio_is_leader(local->raftio))
		return;
	wall_us = local_wall_us(local);
	report_events_find(&local->state, &coordinator->view, report, wall_us,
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
	propose_events(coordinator, report);
	state_hear(&coordinator->view, report, coordinator->local->now);
}

/*
 * Returns the buffer for a member's FRAME_PARTS data: the member's own buffer,
 * or else an unused one.  Returns NULL if none is free.
 */
static struct early_parts *
early_slot(struct coordinator *coordinator, uint32_t member_id)
{
	struct early_parts *unused = NULL;
	uint32_t i;

	for (i = 0; i < MEMBERS_MAX; i++) {
		struct early_parts *slot = &coordinator->early[i];

		if (slot->member_id == member_id)
			return slot;
		if (unused == NULL &&
		    state_member(&coordinator->local->state, slot->member_id) ==
			NULL)
			unused = slot;
	}
	return unused;
}

void
report_hear_parts(struct coordinator *coordinator, const char *from,
    const uint8_t *data, size_t len)
{
	const struct member *member =
	    state_member_named(&coordinator->local->state, from);
	struct early_parts *slot;
	struct reader reader;

	slot = member != NULL ? early_slot(coordinator, member->id) : NULL;
	if (slot == NULL)
		return;
	reader_init(&reader, data, len);
	slot->member_id = wire_get_parts(&reader, &slot->more) == 0 ?
	    member->id :
	    0;
}

/*
 * Returns the FRAME_PARTS data that preceded a member's report, and releases
 * its buffer, since the data applies to one report only.
 */
static const struct report_more *
take_parts(struct coordinator *coordinator, uint32_t member_id)
{
	static const struct report_more none;
	struct early_parts *slot = early_slot(coordinator, member_id);

	if (slot == NULL || slot->member_id != member_id)
		return &none;
	slot->member_id = 0;
	return &slot->more;
}

void
report_hear_frame(struct coordinator *coordinator, struct report *report)
{
	const struct report_more *parts = take_parts(coordinator,
	    report->member_id);
	const struct hearing *hearing;
	bool news;

	if (!raftio_is_leader(coordinator->local->raftio))
		return;
	hearing = view_of(&coordinator->view, report->member_id);
	/*
	 * Keep the previous values in report->more; the FRAME_MORE that follows
	 * the report will update them.
	 */
	if (hearing != NULL &&
	    hearing->report.agent_start_ns == report->agent_start_ns)
		report->more = hearing->report.more;
	wire_copy_parts(&report->more, parts);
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
	const struct hearing *hearing;
	struct report_more more;
	struct reader reader;

	reader_init(&reader, data, len);
	if (member == NULL || !raftio_is_leader(coordinator->local->raftio) ||
	    wire_get_more(&reader, &more) != 0)
		return;
	hearing = view_of(&coordinator->view, member->id);
	if (hearing == NULL)
		return;
	wire_copy_parts(&more, &hearing->report.more);
	if (state_hear_more(&coordinator->view, member->id, &more))
		local_ask_turn(coordinator->local, TURN_STEP);
}
