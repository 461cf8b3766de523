/*
 * wal_check.c - decides whether PostgreSQL may be started on the existing WAL.
 *
 * A primary that is missing WAL releases its lease, which leads to a failover.
 * A node whose WAL conflicts with the cluster's does not follow any primary,
 * and keeps its data until the operator has it cloned again.
 */
#include "execute/wal_check.h"

#include <string.h>

#include "core/mutant.h"
#include "execute/lease_client.h"
#include "lib/log.h"

/* A check that has not been polled for this long is started again. */
#define CHECK_STALE_MS 1000

bool
wal_check_has_conflict(const struct server *server)
{
	return lsn_is_known(server->local->wal_memory.conflict_end);
}

void
wal_check_conflict(struct server *server, lsn_t end, const char *why)
{
	char text[LSN_TEXT_MAX];

	if (wal_check_has_conflict(server))
		return;
	server->local->wal_memory.conflict_end = lsn_max(end, (lsn_t){ 1 });
	server->wal.urgent = true;
	log_error("act",
	    "the WAL of this node, which ends at %s, conflicts with the "
	    "cluster's WAL: %s; the data directory is left unchanged",
	    lsn_format(end, text), why);
	local_ask_turn(server->local, TURN_REPORT);
}

void
wal_check_forget(struct server *server)
{
	struct local *local = server->local;
	unsigned i;

	wal_memory_forget_own(&local->wal_memory);
	memset(&server->wal.end, 0, sizeof(server->wal.end));
	server->wal.went_back = false;
	server->wal.urgent = true;
	/*
	 * Ignore any answer to a WAL check that was already sent, because it
	 * would refer to the previous data.
	 */
	for (i = 0; i < local->link_count; i++)
		memset(&local->links[i].wal.sent, 0,
		    sizeof(local->links[i].wal.sent));
}

/* ---- before a start ---- */

static void
begin_check(struct server *server, const struct order *order, bool primary,
    bool asks)
{
	struct start_check *start = &server->wal.start;

	*start = (struct start_check){ .number = start->number + 1,
		.begun = server->local->now,
		.order_index = order->index,
		.control_changes = server->control_changes,
		.primary = primary,
		.asks = asks };
	server->wal.resuming = false;
}

static bool
is_current(const struct server *server, const struct order *order, bool primary)
{
	const struct start_check *start = &server->wal.start;
	const monotime_t now = server->local->now;

	return !monotime_is_never(start->begun) &&
	    start->order_index == order->index && start->primary == primary &&
	    start->control_changes == server->control_changes &&
	    monotime_diff_ms(now,
		start->error[0] != '\0' ? start->begun : start->polled) <
	    CHECK_STALE_MS;
}

static bool
is_patient(const struct server *server)
{
	return server->wal.start.asks &&
	    monotime_diff_ms(server->local->now, server->wal.start.begun) <
	    WAL_ANSWER_WAIT_MS;
}

/* An agent that no longer answers pings will not answer this either. */
static bool
awaits(const struct server *server, const struct agent_link *link, bool is_due)
{
	return is_patient(server) &&
	    (!link->silent || RULE_OFF("silent-not-awaited")) &&
	    (link->wal.peer_greeted ? is_due : link->member_id != 0);
}

static bool
waits_for_standbys(const struct server *server)
{
	const struct local *local = server->local;
	unsigned i;

	for (i = 0; i < local->link_count; i++) {
		const struct agent_link *link = &local->links[i];

		if (link->wal.compare_due && link->member_id != 0)
			return true;
		if (awaits(server, link,
			link->wal.answered != server->wal.start.number))
			return true;
	}
	return false;
}

static bool
has_answered(const struct server *server, const struct agent_link *link)
{
	return link->wal.answered == server->wal.start.number;
}

/*
 * Records a conflict if the standbys' last records prove one.  Returns the end
 * of the record that this node is missing, or 0.
 */
static lsn_t
judge_records(struct server *server)
{
	struct local *local = server->local;
	struct wal_comparison list[MEMBERS_MAX];
	const struct wal_comparison *worst;
	uint32_t i, count = 0;

	for (i = 0; i < local->link_count; i++)
		if (has_answered(server, &local->links[i]) &&
		    !local->links[i].wal.is_no_evidence)
			list[count++] = (struct wal_comparison){
				local->links[i].wal.tail.end,
				local->links[i].wal.match
			};
	worst = wal_comparisons_judge(list, count);
	if (worst == NULL)
		return (lsn_t){ 0 };
	if (worst->match == WAL_MATCH_DIFFERENT)
		wal_check_conflict(server, server->wal.start.tail.end,
		    "a standby has different WAL records at the same "
		    "positions");
	return worst->end;
}

/*
 * If a standby has WAL that this primary is missing, records where that WAL
 * ends.
 */
static void
judge_comparisons(struct server *server, const struct order *order)
{
	struct local *local = server->local;
	const lsn_t lacking = judge_records(server);

	if (!lsn_is_known(lacking))
		return;
	/* The standby may have acknowledged all the WAL that it has. */
	wal_memory_receive(&local->wal_memory,
	    (struct acknowledged){ { order->epoch, lacking },
		local->state.settings.durability != DURABILITY_ASYNC,
		local->wal_memory.cluster.revision });
}

/*
 * The primary is going to start, so tell every standby whose WAL differs from
 * the primary's that it must not follow.
 */
static void
tell_outvoted(struct server *server)
{
	unsigned i;

	for (i = 0; i < server->local->link_count; i++) {
		struct agent_link *link = &server->local->links[i];
		struct wal_message message = { .type = WAL_VERDICT,
			.tail = link->wal.tail,
			.match = link->wal.match };

		if (has_answered(server, link) &&
		    link->wal.match >= WAL_MATCH_MISSING)
			wal_announce_send(server, link, &message);
	}
}

/*
 * A primary's data directory must be on its epoch's timeline.  If the cluster
 * has only one data node, a later timeline is accepted, since it can result
 * from a manual recovery.
 */
static void
judge_timeline(struct server *server, const struct order *order)
{
	struct local *local = server->local;
	const struct wal_tail *tail = &server->wal.start.tail;
	const struct position begin = { order->epoch,
		lsn_max(order->begin_lsn, (lsn_t){ 1 }) };

	if (server->wal.end.epoch == order->epoch || RULE_OFF("own-timeline") ||
	    (state_data_members(&local->state) == 1 &&
		(tail->timeline >= order->timeline ||
		    !lsn_is_known(order->begin_lsn))))
		return;
	if (server->wal.end.epoch == 0)
		wal_check_conflict(server, tail->end,
		    "this node's timeline is not in the cluster's timeline "
		    "history");
	else if (position_compare(begin, local->wal_memory.needed) > 0)
		local->wal_memory.needed = begin;
}

static bool
note_going_back(struct server *server)
{
	struct local *local = server->local;
	char end[LSN_TEXT_MAX], expected[LSN_TEXT_MAX];

	if (!wal_check_went_back(server))
		return false;
	log_error("act",
	    "the data directory has reverted to an older state: its WAL ends "
	    "at %s, but had reached %s",
	    lsn_format(server->wal.end.lsn, end),
	    lsn_format(wal_memory_expected(&local->wal_memory, &local->state)
			   .lsn,
		expected));
	server->wal.urgent = true;
	return true;
}

static enum start_verdict
judge_primary(struct server *server, const struct order *order)
{
	static const struct report no_probe = { .probe = PROBE_NOT_TRIED };
	struct local *local = server->local;

	if (waits_for_standbys(server))
		return START_WAITS;
	judge_timeline(server, order);
	judge_comparisons(server, order);
	wal_memory_note_own(&local->wal_memory, &local->state,
	    local_self(local), &no_probe);
	if ((note_going_back(server) || wal_check_has_conflict(server)) &&
	    !RULE_OFF("start-checked")) {
		server->wal.start.begun = monotime_never();
		fence_release(server->lease, order->epoch);
		return START_REFUSED;
	}
	tell_outvoted(server);
	return START_ALLOWED;
}

void
wal_check_rewind(struct server *server, const struct order *order,
    const struct rejoin_wal *wal, lsn_t replayed)
{
	if (order->kind == ORDER_FOLLOW && order->reclone == 0 &&
	    wal_memory_forbids_rewind(&server->local->wal_memory,
		&server->local->state, wal, replayed))
		wal_check_conflict(server, wal->end,
		    "this node has acknowledged commits that the primary does "
		    "not have");
}

static enum start_verdict
judge_standby(struct server *server, const struct order *order, bool follows)
{
	const struct agent_link *primary = wal_compare_primary_link(server);
	const struct wal_tail *tail = &server->wal.start.tail;
	const struct rejoin_wal wal = { tail->timeline, tail->begin, tail->end,
		false };

	if (server->wal.start.last_primary) {
		if (waits_for_standbys(server))
			return START_WAITS;
		(void)judge_records(server);
	}
	wal_check_rewind(server, order, &wal, tail->end);
	if (follows && wal_check_has_conflict(server))
		return START_REFUSED;
	if (follows && server->local->wal_memory.in_doubt) {
		/* A new check asks the primary again. */
		if (!is_patient(server))
			server->wal.start.begun = monotime_never();
		return START_WAITS;
	}
	if (primary != NULL &&
	    awaits(server, primary, primary->wal.verdict_due))
		return START_WAITS;
	if (note_going_back(server))
		server->wal.went_back = true;
	return START_ALLOWED;
}

static bool
is_unchecked_last_primary(const struct server *server,
    const struct order *order)
{
	const struct local *local = server->local;

	return order->restore == 0 && !wal_check_has_conflict(server) &&
	    wal_must_be_compared(&local->state, local_self(local),
		server->armed_epoch);
}

enum start_verdict
wal_check_start(struct server *server, const struct order *order, bool primary,
    bool follows)
{
	struct start_check *start = &server->wal.start;
	const bool last_primary = !primary &&
	    is_unchecked_last_primary(server, order);

	/* The server that is being adopted was running a moment ago. */
	if (order->handover == HANDOVER_TAKE)
		return START_ALLOWED;
	/* The comparison needs other agents, so wait until a majority is up. */
	if (last_primary &&
	    (raftio_raft(server->local->raftio)->leader == 0 ||
		!local_has_met_peers(server->local)))
		return START_WAITS_FOR_MAJORITY;
	if (!is_current(server, order, primary)) {
		/* A primary that still holds its lease skips the comparison. */
		begin_check(server, order, primary,
		    primary ? !server->armed : follows || last_primary);
		start->last_primary = last_primary;
	}
	start->polled = server->local->now;
	wal_compare_turn(server);
	if (!start->read || start->error[0] != '\0')
		return START_WAITS;
	server->wal.end = (struct position){ rejoin_epoch(&server->local->state,
						 start->tail.timeline,
						 start->tail.begin),
		start->tail.end };
	return primary ? judge_primary(server, order) :
			 judge_standby(server, order, follows);
}

void
wal_check_started(struct server *server)
{
	struct start_check *start = &server->wal.start;

	server->wal.resuming = start->primary &&
	    !monotime_is_never(start->begun);
	start->begun = monotime_never();
}

bool
wal_check_went_back(const struct server *server)
{
	return wal_memory_went_back(&server->local->wal_memory,
	    &server->local->state, server->wal.end);
}

static enum wal_answer
answer_of(const struct agent_link *primary, uint64_t epoch)
{
	if (primary == NULL)
		return WAL_ANSWER_NO_LINK;
	return primary->wal.agreed && primary->wal.sent_epoch == epoch ?
	    WAL_ANSWER_SAME :
	    WAL_ANSWER_PENDING;
}

bool
wal_check_may_follow(struct server *server, const struct order *order,
    int64_t order_age_ms)
{
	const struct local *local = server->local;
	const struct agent_link *primary = wal_compare_primary_link(server);
	const int64_t link_age_ms = primary == NULL ?
	    order_age_ms :
	    monotime_diff_ms(local->now, primary->up_since);

	return wal_memory_may_follow(&local->wal_memory, &local->state,
	    server->wal.end, answer_of(primary, order->epoch),
	    link_age_ms < order_age_ms ? link_age_ms : order_age_ms);
}

bool
wal_check_awaits_link(struct server *server, const struct order *order)
{
	return order->kind == ORDER_FOLLOW &&
	    wal_compare_primary_link(server) == NULL &&
	    !wal_check_may_follow(server, order, WAL_ANSWER_WAIT_MS);
}

/* ---- the report ---- */

void
wal_check_fill_report(const struct server *server, struct report *report)
{
	const struct local *local = server->local;
	const struct wal_memory *memory = &local->wal_memory;
	/* A promoted node still reports the position that it was sealed at. */
	const struct position end = report->has_position && !server->armed ?
	    report->position :
	    server->wal.end;
	struct report_wal_state *wal = &report->more.wal_state;

	if (wal_check_has_conflict(server))
		*wal = (struct report_wal_state){ WAL_FAULT_CONFLICT,
			memory->conflict_end, { 0 } };
	else if (wal_memory_went_back(memory, &local->state, end))
		*wal = (struct report_wal_state){ WAL_FAULT_WENT_BACK, end.lsn,
			wal_memory_expected(memory, &local->state).lsn };
	else if (report->more.doubt.kind == DOUBT_NONE)
		return;
	/*
	 * Leave the WAL position out of the report, so that a coordinator of an
	 * older release does not rely on this node either.
	 */
	if (!report->has_position)
		memset(&report->position, 0, sizeof(report->position));
	report->has_position = false;
}
