/*
 * decide_handover.c - chooses the next step for a member that is being adopted
 * or handed back.
 *
 * No decision is needed between stopping the member's PostgreSQL and starting
 * it again, so losing the coordinator at that moment does not prolong the
 * outage.
 */
#include <stdio.h>

#include "core/handover.h"
#include "core/mutant.h"
#include "decide_internal.h"

static bool
change(struct decision *d, const struct member *member, uint8_t next)
{
	d->command.u.handover.member_id = member->id;
	d->command.u.handover.change = next;
	return true;
}

/*
 * Returns the member's report if it refers to the current order, or else NULL.
 */
static const struct report *
answer_of(const struct facts *f, const struct member *member)
{
	const struct hearing *hearing = view_of(f->in->view, member->id);
	struct order order;

	state_order(f->state, member->id, &order);
	return hearing != NULL && hearing->report.order_index == order.index &&
		hearing->report.applied_index >= member->handover_index ?
	    &hearing->report :
	    NULL;
}

/*
 * Returns another member that was promoted since the adoption began, or NULL.
 */
static const struct member *
find_rival(const struct facts *f, const struct member *member)
{
	uint32_t i;

	for (i = 0; i < f->state->member_count && f->state->watch.on; i++)
		if (&f->state->members[i] != member &&
		    !RULE_OFF("taken-unrivalled") &&
		    handover_is_read_write(f->in, &f->state->members[i]))
			return &f->state->members[i];
	return NULL;
}

/*
 * Returns true if the adopted server runs under its guard.  A delayed standby
 * need not stream yet, because it first replays the WAL that it has.
 */
static bool
serves(const struct member *member, const struct report *report)
{
	return report->guard_present &&
	    (report->order_result == ORDER_DONE ||
		(member->apply_delay_ms != 0 &&
		    report->pg_state == PG_RUNNING &&
		    report->pg_role == PG_ROLE_STANDBY));
}

static bool
taken(const struct facts *f, struct decision *d, const struct member *member,
    uint32_t ms)
{
	char words[64] = "";

	if (ms != 0)
		snprintf(words, sizeof(words), ", %s interrupted for %u.%u s",
		    f->state->watch.on ? "writes were" : "its reads were",
		    (ms + 50) / 1000, (ms + 50) % 1000 / 100);
	decide_command(f, d, CMD_HANDOVER, "%s was adopted%s", member->name,
	    words);
	return change(d, member, CHANGE_TAKEN);
}

static bool
go_on_taking(const struct facts *f, struct decision *d,
    const struct member *member)
{
	const struct report *report = answer_of(f, member);
	const struct member *rival = find_rival(f, member);

	if (rival != NULL)
		decide_command(f, d, CMD_HANDOVER,
		    "adoption of %s cancelled: %s is read-write", member->name,
		    rival->name);
	else if (f->state->watch.on && f->renewed)
		decide_command(f, d, CMD_HANDOVER,
		    "adoption of %s cancelled: its agent has lost its state",
		    member->name);
	else if (report != NULL && report->order_result == ORDER_FAILED)
		decide_command(f, d, CMD_HANDOVER, "could not adopt %s: %s",
		    member->name, report->message);
	else
		return report != NULL && serves(member, report) &&
		    taken(f, d, member, report->more.manager.interrupted_ms);
	return change(d, member, CHANGE_GIVE);
}

bool
decide_handover(const struct facts *f, struct decision *d, struct trace *trace)
{
	const struct member *member = state_handed_over(f->state);
	const struct report *report;

	(void)trace;
	if (member == NULL)
		return false;
	if (member->handover == HANDOVER_TAKE)
		return go_on_taking(f, d, member);
	if (member->handover == HANDOVER_GIVE) {
		report = answer_of(f, member);
		if (report == NULL || report->order_result != ORDER_DONE)
			return false;
		decide_command(f, d, CMD_HANDOVER,
		    "%s was handed back and is now only observed (monitored "
		    "but not managed)",
		    member->name);
		return change(d, member, CHANGE_GIVEN);
	}
	if (member->id == f->reign->primary_id) {
		decide_command(f, d, CMD_HANDOVER,
		    "%s was not handed back: it has become the primary",
		    member->name);
		return change(d, member, CHANGE_STAY);
	}
	if (state_cannot_hand_over(f->state, member, CHANGE_GIVE) != NULL)
		return false;
	decide_command(f, d, CMD_HANDOVER, "%s", "");
	return change(d, member, CHANGE_GIVE);
}
