/*
 * wal_compare.c - compares a standby's last WAL record with the primary's WAL.
 *
 * A primary asks the standbys for their last records before it starts.  A
 * standby sends its record unprompted before it starts, and once on every new
 * link to the primary.  PostgreSQL makes no such comparison: within one
 * timeline it streams from wherever the standby's WAL ends, and overwrites the
 * standby's last segment.
 */
#include "execute/wal_check.h"

#include <stdlib.h>
#include <string.h>

#include "core/mutant.h"
#include "lib/allocate.h"
#include "postgres/postgres_wal_tail.h"
#include "server_tasks.h"

/* Resend interval while the primary has no verdict. */
#define SEND_AGAIN_MS 700

struct agent_link *
server_link_of(struct local *local, uint32_t member_id)
{
	unsigned i;

	for (i = 0; i < local->link_count; i++)
		if (local->links[i].member_id == member_id)
			return &local->links[i];
	return NULL;
}

struct agent_link *
wal_compare_primary_link(struct server *server)
{
	const struct reign *reign = state_reign(&server->local->state);

	return reign != NULL ?
	    server_link_of(server->local, reign->primary_id) :
	    NULL;
}

static bool
is_checking_primary(const struct server *server)
{
	const struct start_check *start = &server->wal.start;

	return start->primary && !monotime_is_never(start->begun);
}

static bool
is_comparing(const struct server *server)
{
	const struct start_check *start = &server->wal.start;

	return (start->primary || start->last_primary) &&
	    !monotime_is_never(start->begun);
}

/* Returns true if the current epoch continues on this node's WAL. */
static bool
has_resumed(const struct server *server)
{
	const struct order *order = server->order;

	return order->kind == ORDER_PRIMARY &&
	    !wal_check_has_conflict(server) &&
	    (server->guarded ?
		    server->armed && server->armed_epoch == order->epoch :
		    server->wal.resuming);
}

/*
 * Returns true if this node's WAL should contain the given record.  A record
 * beyond a fork point is left to the rewind.  Before a start, only records of
 * the newest epoch are compared.
 */
static bool
should_contain(const struct server *server, const struct wal_tail *tail)
{
	const struct state *state = &server->local->state;
	const struct rejoin_wal wal = { tail->timeline, tail->begin, tail->end,
		false };
	struct rejoin_found found;

	if (tail->timeline == 0 ||
	    rejoin_plan(state, &wal, &found) != REJOIN_ATTACH)
		return false;
	return lsn_is_known(found.fork) ?
	    has_resumed(server) && !RULE_OFF("older-compared") :
	    has_resumed(server) || is_comparing(server);
}

/* ---- reading pg_wal, in a worker ---- */

/*
 * Finds the point from which a read-write start would continue.  After a clean
 * shutdown PostgreSQL replays nothing, whatever else pg_wal contains.
 */
static int
read_as_primary(struct wal_tail_work *work, char *errmsg)
{
	struct postgres_control control;
	uint32_t timeline, parent;

	if (postgres_read_control(&work->pg, &control, errmsg) != 0)
		return -1;
	/*
	 * A standby's pg_control lags behind a change of timeline.  If the agent's
	 * state was reverted, a start on the old timeline would drop the new one.
	 */
	if (strcmp(control.state, "in archive recovery") == 0 ||
	    strcmp(control.state, "shut down in recovery") == 0) {
		if (postgres_find_wal_tail(&work->pg, work->system_identifier,
			0, (lsn_t){ 0 }, &work->tail, errmsg) != 0)
			return -1;
		if (work->tail.timeline > work->timeline)
			return 0;
		memset(&work->tail, 0, sizeof(work->tail));
	}
	timeline = control.min_recovery_timeline > control.timeline ?
	    control.min_recovery_timeline :
	    control.timeline;
	if (!lsn_is_known(control.shutdown_end_lsn) &&
	    timeline <= work->timeline &&
	    postgres_find_wal_tail(&work->pg, work->system_identifier,
		work->timeline,
		control.timeline == work->timeline ? control.checkpoint_lsn :
						     work->begin,
		&work->tail, errmsg) != 0)
		return -1;
	if (work->tail.timeline != 0)
		return 0;
	work->tail.timeline = timeline;
	work->tail.end = lsn_max(control.checkpoint_lsn,
	    control.shutdown_end_lsn);
	/* Without a history file, the start of the timeline stays unknown. */
	(void)postgres_timeline_begin(&work->pg, timeline, &parent,
	    &work->tail.begin, errmsg);
	return 0;
}

static int
read_run(struct task *task)
{
	struct wal_tail_work *work = (struct wal_tail_work *)task;
	const int result = work->as_primary ?
	    read_as_primary(work, task->errmsg) :
	    postgres_find_wal_tail(&work->pg, work->system_identifier,
		work->wanted.timeline != 0 ? work->timeline : 0, (lsn_t){ 0 },
		&work->tail, task->errmsg);

	if (result != 0 || work->wanted.timeline == 0)
		return result;
	return postgres_find_wal_record(&work->pg, work->system_identifier,
	    &work->chain, work->wanted.end, &work->found, task->errmsg);
}

/* ---- handling the result, in the main loop ---- */

static void
send_tail(struct server *server, struct agent_link *link,
    const struct wal_tail *tail)
{
	struct wal_message message = { .type = WAL_TAIL,
		.number = link->wal.question };

	/* WAL that is known to conflict is no evidence against the primary. */
	if (!wal_check_has_conflict(server))
		message.tail = *tail;
	if (server->files.doubt.kind == DOUBT_RUN &&
	    !RULE_OFF("manual-wal-no-evidence"))
		message.match = WAL_MATCH_DIFFERENT;
	link->wal.question = 0;
	link->wal.sent = message.tail;
	link->wal.sent_at = server->local->now;
	link->wal.sent_epoch = server->order->epoch;
	link->wal.verdict_due = true;
	link->wal.agreed = false;
	wal_announce_send(server, link, &message);
}

static void
send_verdict(struct server *server, struct agent_link *link,
    enum wal_match match)
{
	struct wal_message message = { .type = WAL_VERDICT,
		.tail = link->wal.tail,
		.match = (uint8_t)match };

	wal_announce_send(server, link, &message);
}

static void
start_read(struct server *server, const struct wal_tail_work *work)
{
	struct start_check *start = &server->wal.start;
	struct agent_link *primary = wal_compare_primary_link(server);

	if (monotime_is_never(start->begun) || start->number != work->check)
		return;
	start->read = true;
	start->tail = work->tail;
	if (work->task.result != 0)
		memcpy(start->error, work->task.errmsg, sizeof(start->error));
	else if (!start->primary && start->asks && primary != NULL)
		send_tail(server, primary, &work->tail);
}

/*
 * Decides what a running primary does when standbys have more WAL than it has.
 * This can happen when a virtual machine resumes from a memory snapshot, which
 * bypasses the check before a start.
 */
static enum wal_response
respond_to_standbys_ahead(struct server *server)
{
	struct local *local = server->local;
	const struct sync_list *list = &local->state.sync;
	uint32_t i, ahead = 0, following = 0;

	for (i = 0; i < list->count; i++) {
		const struct agent_link *link = server_link_of(local,
		    list->names[i].member_id);

		if (link == NULL || link->wal.compare_due ||
		    link->wal.is_no_evidence)
			continue;
		if (link->wal.match == WAL_MATCH_MISSING && !link->wal.rejected)
			ahead++;
		else if (link->wal.tail_known)
			following++;
	}
	return wal_primary_response(list->count, ahead, following);
}

/*
 * Until the primary has decided to continue, a mismatch may be the primary's
 * fault, so no standby is rejected.
 */
static void
compared(struct server *server, struct agent_link *link,
    const struct wal_tail_work *work)
{
	enum wal_match match = WAL_MATCH_UNKNOWN;
	enum wal_response response;

	if (link->wal.tail.end.value != work->wanted.end.value ||
	    link->wal.tail.crc != work->wanted.crc)
		return;
	if (work->task.result == 0 && work->tail.timeline != 0)
		match = wal_tail_match(&work->wanted, &work->tail,
		    &work->found);
	link->wal.compare_due = false;
	link->wal.match = (uint8_t)match;
	response = has_resumed(server) ? WAL_RESPONSE_GO_ON : WAL_RESPONSE_WAIT;
	if (response == WAL_RESPONSE_GO_ON && match == WAL_MATCH_MISSING)
		response = respond_to_standbys_ahead(server);
	if (response == WAL_RESPONSE_YIELD) {
		wal_check_conflict(server, work->tail.end,
		    "every synchronous standby has more WAL than this primary");
		guarded_kill(server,
		    "this primary is missing acknowledged "
		    "commits");
	}
	if (match != WAL_MATCH_SAME && response != WAL_RESPONSE_GO_ON)
		match = WAL_MATCH_UNKNOWN;
	link->wal.rejected = match >= WAL_MATCH_MISSING;
	send_verdict(server, link, match);
}

static void
read_done(struct task *task)
{
	struct wal_tail_work *work = (struct wal_tail_work *)task;
	struct server *server = work->server;
	struct agent_link *link = server_link_of(server->local,
	    work->member_id);

	server->wal.reading = false;
	server->local->now = local_clock(server->local);
	if (task->result != 0)
		memset(&work->tail, 0, sizeof(work->tail));
	if (work->member_id == 0)
		start_read(server, work);
	else if (link != NULL && work->wanted.timeline != 0)
		compared(server, link, work);
	else if (link != NULL)
		send_tail(server, link, &work->tail);
	local_ask_turn(server->local, TURN_STEP);
	free(work);
}

/*
 * Starts to read pg_wal for the node on link, or for a local start of
 * PostgreSQL if link is NULL.
 */
static void
begin_read(struct server *server, const struct agent_link *link, bool compare)
{
	const struct order *order = server->order;
	struct wal_tail_work *work = allocate(sizeof(*work));

	work->server = server;
	work->pg = server->pg;
	work->system_identifier = server->local->state.system_identifier;
	work->member_id = link != NULL ? link->member_id : 0;
	work->check = server->wal.start.number;
	work->as_primary = is_checking_primary(server) &&
	    (link == NULL || compare);
	work->timeline = order->timeline;
	work->begin = order->begin_lsn;
	if (compare)
		work->wanted = link->wal.tail;
	wal_chain_of(&server->local->state, &work->chain);
	server->wal.reading = local_begin(server->local, &work->task,
	    TASK_READ_WAL_TAIL, read_run, read_done);
	if (!server->wal.reading)
		free(work);
}

/* ---- scheduling reads and requests ---- */

/*
 * A standby sends its last record once per link and epoch, and repeats it while
 * it is neither confirmed nor streaming.
 */
static bool
is_tail_due(const struct server *server, const struct agent_link *link)
{
	const struct order *order = server->order;

	if (order->kind != ORDER_FOLLOW || !guarded_is_running(server) ||
	    wal_check_has_conflict(server) || !link->wal.peer_greeted)
		return false;
	return link->wal.sent_epoch != order->epoch ||
	    (!link->wal.agreed && !server->looked.receiver_streaming &&
		monotime_diff_ms(server->local->now, link->wal.sent_at) >=
		    SEND_AGAIN_MS);
}

/* An agent that has just started does not know yet who has written its WAL. */
static bool
awaits_verdict(const struct server *server)
{
	return server->reading_control &&
	    monotime_is_never(server->control_read);
}

static void
ask_for_tails(struct server *server)
{
	struct local *local = server->local;
	const uint64_t number = server->wal.start.number;
	unsigned i;

	for (i = 0; i < local->link_count; i++) {
		struct agent_link *link = &local->links[i];
		struct wal_message message = { .type = WAL_QUESTION,
			.number = number };

		if (link->wal.asked == number || !link->wal.peer_greeted)
			continue;
		link->wal.asked = number;
		wal_announce_send(server, link, &message);
	}
}

static void
plan_comparison(struct server *server, struct agent_link *link)
{
	link->wal.compare_due = should_contain(server, &link->wal.tail);
	link->wal.postponed = !link->wal.compare_due && !has_resumed(server) &&
	    !RULE_OFF("early-record-compared");
	/*
	 * A standby may learn that the epoch is open before its primary does.
	 * Even the verdict "unknown" would let that standby stream, so the
	 * primary does not answer until its promotion is complete.
	 */
	if (link->wal.postponed && server->order->kind == ORDER_PROMOTE)
		return;
	if (!link->wal.compare_due)
		send_verdict(server, link, WAL_MATCH_UNKNOWN);
}

void
wal_compare_turn(struct server *server)
{
	struct local *local = server->local;
	const struct start_check *start = &server->wal.start;
	const struct agent_link *primary = wal_compare_primary_link(server);
	unsigned i;

	if (is_comparing(server) && start->asks)
		ask_for_tails(server);
	if (!server->wal.reading && !monotime_is_never(start->begun) &&
	    !start->read)
		begin_read(server, NULL, false);
	for (i = 0; i < local->link_count && !server->wal.reading; i++) {
		struct agent_link *link = &local->links[i];

		if (link->member_id == 0)
			continue;
		if (link->wal.postponed && has_resumed(server))
			plan_comparison(server, link);
		if (link->wal.compare_due)
			begin_read(server, link, true);
		else if ((link->wal.question != 0 && !awaits_verdict(server)) ||
		    (link == primary && is_tail_due(server, link)))
			begin_read(server, link, false);
	}
}

/* ---- messages ---- */

static void
take_tail(struct server *server, struct agent_link *link,
    const struct wal_message *message)
{
	if (message->number != 0)
		link->wal.answered = message->number;
	link->wal.tail = message->tail;
	link->wal.tail_known = true;
	link->wal.is_no_evidence = message->match != WAL_MATCH_UNKNOWN;
	link->wal.match = WAL_MATCH_UNKNOWN;
	plan_comparison(server, link);
}

static void
take_verdict(struct server *server, struct agent_link *link,
    const struct wal_message *message)
{
	if (message->tail.end.value != link->wal.sent.end.value ||
	    message->tail.crc != link->wal.sent.crc)
		return;
	link->wal.verdict_due = false;
	link->wal.verdict_flush = message->flush;
	link->wal.agreed = message->match == WAL_MATCH_SAME;
	if (message->match >= WAL_MATCH_MISSING &&
	    !RULE_OFF("late-standby-kept"))
		wal_check_conflict(server, message->tail.end,
		    "the primary does not have this node's last WAL record");
	if (!server->local->wal_memory.in_doubt ||
	    wal_check_has_conflict(server))
		return;
	if (link->wal.agreed)
		server->local->wal_memory.in_doubt = false;
	else if (message->flush.epoch != 0)
		wal_check_conflict(server, message->tail.end,
		    "the primary cannot confirm this node's last WAL record");
}

void
wal_compare_message(struct server *server, struct agent_link *link,
    const struct wal_message *message)
{
	static const struct wal_tail none;

	switch (message->type) {
	case WAL_QUESTION:
		link->wal.question = message->number;
		if (!server->local->conf.has_postgresql)
			send_tail(server, link, &none);
		break;
	case WAL_TAIL:
		take_tail(server, link, message);
		break;
	case WAL_VERDICT:
		take_verdict(server, link, message);
		break;
	default:
		break;
	}
	local_ask_turn(server->local, TURN_STEP);
}
