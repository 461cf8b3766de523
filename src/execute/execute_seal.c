/*
 * execute_seal.c - carrying out the steps of a seal, bringing the facts.
 *
 * seal_steps.c says what is to be done and judges what came of it.  The promise
 * is execute_turn()'s, which also has a read-write PostgreSQL killed without
 * waiting for the promise.
 */
#include <stdlib.h>
#include <string.h>

#include "core/wal_file.h"
#include "execute_start.h"
#include "execute/execute.h"
#include "execute/hooks.h"
#include "lib/log.h"
#include "postgres/probe_sql.h"
#include "standby_internal.h"

/*
 * The seal is kept either way; who has failed is no candidate, and what a
 * before-promote hook of this node has refused is not asked of it again
 * before that is over.
 */
static void
answer(struct execute *ex)
{
	const char *veto = hooks_veto(ex->server->hooks);

	execute_result(ex, veto != NULL ? ORDER_FAILED : ORDER_DONE, "%s",
	    veto != NULL ? veto : "");
}

static void
wrote(struct work *work)
{
	struct execute *ex = work->ex;

	if (work->task.result == 0)
		start_wrote(ex, &((struct files_work *)work)->files);
	else
		log_error("seal", "%s", work->task.errmsg);
	execute_row(ex, "seal", run_seal_take_written(&ex->server->seal,
	    work->task.result == 0, ex->local->now));
}

/* No upstream, or the one that has the rest, or the next primary. */
static void
write_files(struct execute *ex, uint32_t upstream_id)
{
	struct ssn ssn = ssn_of_standby();
	struct files_work *rewrite = start_rewrite_new(ex, upstream_id, &ssn);

	rewrite->files.new_timeline = true;
	/* There may be no slot, and under a seal no WAL is removed. */
	if (upstream_id != 0 && upstream_id != ex->order.join_id)
		rewrite->files.slot[0] = '\0';
	execute_work(&rewrite->work, "seal", wrote);
}

/* How many there were; -1 = not known. */
static int
terminate_receivers(const struct execute *ex)
{
	struct postmaster_look ask = { 0 };

	(void)execute_ask_postmaster(ex, TASK_END_RECEIVERS, &ask);
	return ask.receivers;
}

/* The timeline it received last is read before the receiver ends. */
static void
end_receivers(struct execute *ex)
{
	struct report report;

	memset(&report, 0, sizeof(report));
	probe_fill_report(ex->server->probe, ex->local->now, &report);
	run_seal_look(&ex->server->seal, report.receiver_streaming, false);
	(void)terminate_receivers(ex);
	execute_row(ex, "seal", run_seal_take_ended(&ex->server->seal,
	    ex->in_force.sync.known && ex->in_force.upstream_id == 0,
	    report.timeline, ex->local->now));
}

static void
settings_read(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	bool answered = error == NULL && row_count == 1 &&
	    column_count == 1 && rows[0] != NULL;

	if (locked_note_error(ex, error))
		return;
	if (!answered)
		log_warning("seal", "could not read the recovery settings: %s",
		    error != NULL ? error : "the query returned no row");
	execute_row(ex, "seal", run_seal_take_settings(&ex->server->seal,
	    answered ? atoi(rows[0]) : -1));
}

static void
read_settings(struct execute *ex)
{
	if (locked_needs_files(ex)) {
		execute_row(ex, "seal", run_seal_take_locked_out(
		    &ex->server->seal, ex->in_force.started_alone));
		return;
	}
	execute_sql(ex, "check the recovery settings", SQL_COUNT_SOURCES,
	    "SELECT (current_setting('primary_conninfo') <> '')::int + "
	    "(current_setting('restore_command') <> '')::int",
	    0, NULL, SEAL_DEADLINE_MS, settings_read);
}

#define SETTLE_MS	150	/* a host that is not starved needs a few */

/* What was asked for or forked before may be no walreceiver yet. */
static bool
is_unsettled(const struct execute *ex)
{
	struct postmaster_look ask = { .restoring_counts = ex->in_force.fed };

	ask.replaying_counts = monotime_diff_ms(ex->local->now,
	    ex->server->seal.begun) < SETTLE_MS;
	return execute_ask_postmaster(ex, TASK_IS_UNSETTLED, &ask) != 0 ||
	    ask.unsettled;
}

/*
 * Returns how long the second look must still wait.  It follows the first by
 * SEAL_QUIET_MS, and waits until the postmaster has acted on all that it had
 * been told by then.  A turn that comes early does not begin the wait anew.
 */
static uint32_t
second_look_wait_ms(const struct execute *ex)
{
	const struct run_seal *run = &ex->server->seal;
	struct postmaster_look ask = { .since = run->quiet_since };
	int64_t quiet_ms;

	if (run->step != SEAL_STILL)
		return 0;
	quiet_ms = monotime_diff_ms(ex->local->now, run->quiet_since);
	if (quiet_ms < SEAL_QUIET_MS)
		return (uint32_t)(SEAL_QUIET_MS - quiet_ms);
	return monotime_diff_ms(ex->local->now, run->begun) < SETTLE_MS &&
	    (execute_ask_postmaster(ex, TASK_HAS_ACTED, &ask) != 0 ||
	    !ask.acted) ? 2 : 0;
}

static void
look_for_receivers(struct execute *ex)
{
	struct run_seal *run = &ex->server->seal;
	bool watching = run->step == SEAL_WATCH, unsettled;
	uint32_t wait_ms = second_look_wait_ms(ex);
	const struct run_row *row;

	if (wait_ms > 0) {
		execute_again(ex, wait_ms);
		return;
	}
	/* First, or it could become one between the two looks. */
	unsettled = !watching && is_unsettled(ex);
	row = run_seal_take_receivers(run, terminate_receivers(ex), unsettled,
	    ex->local->now);
	if (!watching) {
		execute_row(ex, "seal", row);
	} else if (row->next == SEAL_WATCH) {
		answer(ex);
	} else {
		execute_row(ex, "seal", row);
		local_ask_turn(ex->local, TURN_REPORT);
	}
}

static uint32_t
number(const char *text)
{
	return text != NULL ? (uint32_t)strtoul(text, NULL, 10) : 0;
}

void
execute_parse_place(struct run_seal_place *place, int row_count,
    int column_count, const char *const *rows)
{
	memset(place, 0, sizeof(*place));
	place->answered = row_count == 1 && column_count == 6;
	if (!place->answered)
		return;
	lsn_parse(rows[0] != NULL ? rows[0] : "0/0", &place->receive);
	lsn_parse(rows[1] != NULL ? rows[1] : "0/0", &place->replay);
	place->timelines.checkpoint = number(rows[2]);
	place->timelines.min_recovery = number(rows[3]);
	place->timelines.files = rows[4] != NULL ?
	    wal_name_timeline(rows[4]) : 0;
	place->parked = rows[5] != NULL && rows[5][0] == 't';
}

/* The number of a timeline alone does not say whose it is. */
static bool
know_begin(struct execute *ex, struct run_seal_place *place,
    uint32_t received)
{
	uint32_t timeline = walend_timeline(&place->timelines);

	return !place->answered || execute_timeline_begin(ex,
	    received > timeline ? received : timeline, &place->begin);
}

static void
take_position(struct execute *ex, struct run_seal_place *place)
{
	struct run_seal *run = &ex->server->seal;
	const struct run_row *row;
	char text[LSN_TEXT_MAX];

	/* Read first; then this step again. */
	if (!know_begin(ex, place, run->timeline))
		return;
	row = run_seal_take_position(run, place, &ex->local->state);
	execute_row(ex, "seal", row);
	if (row->next != SEAL_WATCH)
		return;
	log_info("seal", "sealed for epoch %llu: this node no longer receives "
	    "WAL from the old primary; the local WAL ends in epoch %llu at %s "
	    "(took %lld ms)",
	    (unsigned long long)run->sealed_epoch,
	    (unsigned long long)run->position.epoch,
	    lsn_format(run->position.lsn, text),
	    (long long)monotime_diff_ms(ex->local->now, run->begun));
	answer(ex);
	local_ask_turn(ex->local, TURN_REPORT);
}

static void
take_received(struct execute *ex, struct run_seal_place *place)
{
	struct report report;

	memset(&report, 0, sizeof(report));
	probe_fill_report(ex->server->probe, ex->local->now, &report);
	if (know_begin(ex, place, report.timeline))
		execute_row(ex, "seal", run_seal_take_received(
		    &ex->server->seal, place, report.timeline,
		    ex->order.fetch_to, &ex->local->state, ex->local->now));
}

static void
take_place(struct execute *ex, struct run_seal_place *place)
{
	if (ex->server->seal.step == SEAL_RECEIVE)
		take_received(ex, place);
	else
		take_position(ex, place);
}

static void
position_read(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	struct run_seal_place place;

	if (locked_note_error(ex, error))
		return;
	execute_parse_place(&place, row_count, column_count, rows);
	if (!place.answered)
		log_warning("seal", "could not read the WAL position: %s",
		    error != NULL ? error : "the query returned no row");
	take_place(ex, &place);
}

/* The files show the end of the WAL, whether or not replay has come to it. */
static void
files_read(struct execute *ex, const struct replay_end *found)
{
	struct run_seal_place place = { .answered = true, .replay = found->end,
	    .timelines.files = found->timeline, .is_from_files = true };

	take_place(ex, &place);
}

/*
 * A pause ends first where this server has not been at the end of its WAL yet;
 * otherwise it does not matter for the position.
 */
#define PARKED_SQL							\
	"coalesce((SELECT wait_event IN ('RecoveryWalStream', "		\
	"'RecoveryRetrieveRetryInterval') FROM pg_stat_get_activity(NULL) "	\
	"WHERE backend_type = 'startup'), false) "			\
	"FROM (SELECT CASE WHEN pg_is_wal_replay_paused() "		\
	"THEN pg_wal_replay_resume() END OFFSET 0) AS resumed"

static void
read_position(struct execute *ex)
{
	const struct run_seal *run = &ex->server->seal;
	bool parked = run->has_parked || run->step == SEAL_RECEIVE;

	if (locked_needs_files(ex)) {
		locked_read_files(ex, files_read);
		return;
	}
	if (!parked && ex->server->looked.replay_paused) {
		ex->server->looked.replay_paused = REPLAY_GOES_ON;
		server_note_cut_short(ex->server, "resumed the paused replay "
		    "to find the end of the WAL");
	}
	execute_sql(ex, run->step == SEAL_RECEIVE ? "fetch missing WAL" :
	    "read the WAL position",
	    parked ? SQL_POSITION : SQL_POSITION_PARKED,
	    parked ? PROBE_SQL_PLACE "true" : PROBE_SQL_PLACE PARKED_SQL, 0,
	    NULL, SEAL_DEADLINE_MS, position_read);
}

/* ---- what another sealed member has more ---- */

/* The answer is withdrawn, which the coordinator must hear at once. */
static void
fetch(struct execute *ex)
{
	char text[LSN_TEXT_MAX];

	log_info("seal", "fetching WAL up to %s from %s",
	    lsn_format(ex->order.fetch_to.lsn, text),
	    state_name(ex->order.fetch_from, &ex->local->state));
	local_ask_turn(ex->local, TURN_REPORT);
	write_files(ex, ex->order.fetch_from);
}

static enum seal_step
next_step(struct execute *ex)
{
	return run_seal_next(&ex->server->seal, &ex->order,
	    raftio_kept_promise(ex->local->raftio), ex->local->now);
}

void
seal_deadline(struct execute *ex)
{
	if (next_step(ex) == SEAL_KILL)
		guarded_kill(ex->server, ex->server->seal.why);
}

#define STOP_MS		10000	/* a standby writes what it has replayed */

/* It would end in its promotion: first it is given what its WAL asks for. */
static void
restart(struct execute *ex)
{
	if (monotime_diff_ms(ex->local->now, ex->order_since) > STOP_MS)
		guarded_kill(ex->server, pause_why(ex));
	else
		guarded_stop(ex->server);
	execute_result(ex, ORDER_RUNNING, "%s", pause_why(ex));
}

void
seal_turn(struct execute *ex)
{
	enum seal_step step;

	if (pause_needs_restart(ex)) {
		restart(ex);
		return;
	}
	step = next_step(ex);

	execute_say_step(ex, &run_seal_table, step,
	    ex->server->seal.begun);
	switch (step) {
	case SEAL_END_RECEIVERS:
		end_receivers(ex);
		break;
	case SEAL_CUT:
		write_files(ex, 0);
		break;
	case SEAL_SETTINGS:
		read_settings(ex);
		break;
	case SEAL_QUIET:
	case SEAL_STILL:
	case SEAL_WATCH:
		look_for_receivers(ex);
		break;
	case SEAL_POSITION:
	case SEAL_RECEIVE:
		read_position(ex);
		break;
	case SEAL_FETCH:
		fetch(ex);
		break;
	case SEAL_JOIN:
		local_ask_turn(ex->local, TURN_REPORT);
		write_files(ex, ex->order.join_id);
		break;
	case SEAL_KILL:
		guarded_kill(ex->server, ex->server->seal.why);
		break;
	default:
		break;
	}
}

/* The old primary of a switchover: its position is in pg_control. */
void
seal_stopped(struct execute *ex)
{
	struct server *server = ex->server;
	lsn_t begin;

	if (!execute_timeline_begin(ex, server->control.timeline, &begin) ||
	    !run_seal_take_stopped(&server->seal, ex->order.seal_epoch,
	    server->control.timeline, begin, server->control.shutdown_end_lsn,
	    &ex->local->state))
		return;
	execute_result(ex, ORDER_DONE, "%s", "");
	local_ask_turn(ex->local, TURN_REPORT);
}
