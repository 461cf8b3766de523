/*
 * link_ping.c - checks whether the agent at the other end of an open link still
 * responds.
 *
 * This code must never declare a link silent unless a response was due.
 * Otherwise force-quorum could be allowed while a majority is still alive.
 */
#include "membership/link_ping.h"

#include <string.h>

#include "core/mutant.h"
#include "net/wire.h"

static void
send_ping(struct local *local, const struct agent_link *link, bool is_answer)
{
	const struct wire_ping ping = { is_answer };
	uint8_t memory[8];
	struct buf buf;

	buf_init(&buf, memory, sizeof(memory));
	wire_put_ping(&buf, &ping);
	(void)local->world->send(local->world, link->node, FRAME_PING, buf.data,
	    buf.len);
}

static void
ask(struct local *local, struct agent_link *link)
{
	if (monotime_is_never(link->unanswered_since))
		link->unanswered_since = local_clock(local);
	send_ping(local, link, false);
}

static bool
is_quiet(const struct local *local, const struct agent_link *link)
{
	return monotime_is_never(link->last_frame) ||
	    2 * monotime_diff_ms(local->now, link->last_frame) >=
	    local->state.settings.election_ms;
}

const struct agent_link *
link_of_member(const struct local *local, uint32_t member_id)
{
	for (unsigned i = 0; member_id != 0 && i < local->link_count; i++)
		if (local->links[i].member_id == member_id)
			return &local->links[i];
	return NULL;
}

static bool
misses_coordinator(const struct local *local)
{
	const uint32_t id = local_coordinator(local);
	const struct agent_link *link = link_of_member(local, id);

	return link != NULL ? is_quiet(local, link) : id != local_self(local);
}

static bool
owes_answer(const struct agent_link *link)
{
	return !monotime_is_never(link->unanswered_since);
}

static bool
is_silent(const struct local *local, const struct agent_link *link)
{
	const struct settings *settings = &local->state.settings;
	int64_t waited_ms;

	if (!owes_answer(link) || RULE_OFF("silent-link"))
		return false;
	waited_ms = monotime_diff_ms(local->now, link->unanswered_since);
	return waited_ms >= settings->detect_ms &&
	    waited_ms >= settings->election_ms;
}

/* The primary asks the voters for its lease with every heartbeat. */
static bool
carries_lease(const struct local *local, const struct agent_link *link)
{
	const struct reign *reign = state_reign(&local->state);
	const struct member *voter;

	if (reign == NULL || local->state.watch.on)
		return false;
	if (reign->primary_id == local_self(local))
		voter = state_member(&local->state, link->member_id);
	else if (reign->primary_id == link->member_id)
		voter = state_member(&local->state, local_self(local));
	else
		return false;
	return voter != NULL && voter->voter;
}

void
link_ping_beat(struct local *local)
{
	bool in_doubt = misses_coordinator(local);
	unsigned i;

	if (local_self(local) == 0)
		return;
	for (i = 0; i < local->link_count; i++) {
		struct agent_link *link = &local->links[i];

		if (owes_answer(link) ||
		    (is_quiet(local, link) &&
			(in_doubt || carries_lease(local, link))))
			ask(local, link);
		link->silent = is_silent(local, link);
	}
}

void
link_ping_received(const struct local *local, struct agent_link *link)
{
	link->last_frame = local->now;
	link->unanswered_since = monotime_never();
	link->silent = false;
}

void
link_ping_frame(struct local *local, struct agent_link *link,
    const uint8_t *data, size_t len)
{
	struct wire_ping ping;
	struct reader reader;

	reader_init(&reader, data, len);
	if (wire_get_ping(&reader, &ping) != 0)
		return;
	if (!ping.is_answer)
		send_ping(local, link, true);
}

void
link_ping_all(struct local *local)
{
	unsigned i;

	for (i = 0; i < local->link_count; i++)
		ask(local, &local->links[i]);
}

bool
link_ping_is_pending(const struct local *local)
{
	unsigned i;

	for (i = 0; i < local->link_count; i++)
		if (owes_answer(&local->links[i]) &&
		    !is_silent(local, &local->links[i]))
			return true;
	return false;
}

bool
link_ping_reaches(const struct local *local, const char *node)
{
	unsigned i;

	for (i = 0; i < local->link_count; i++)
		if (strcmp(local->links[i].node, node) == 0)
			return !is_silent(local, &local->links[i]) &&
			    !local->links[i].history.differs;
	return false;
}
