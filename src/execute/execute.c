/*
 * execute.c - the policy of steps: from order and facts to the next step.
 *
 * Never remembers where it was: it looks.  Mechanics are postgres.c's, the
 * kill is the guard's, permission to write is the lease's.
 */
#include "execute/execute.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "archive_internal.h"
#include "execute/member_address.h"
#include "execute_archive.h"
#include "core/mutant.h"
#include "execute_duty.h"
#include "execute_handover.h"
#include "handover_internal.h"
#include "lib/allocate.h"
#include "lib/log.h"
#include "lib/stop_point.h"
#include "execute_primary.h"
#include "execute_rejoin.h"
#include "execute_standby.h"
#include "execute_start.h"
#include "execute_upgrade.h"
#include "primary_internal.h"
#include "rejoin_internal.h"
#include "standby_internal.h"
#include "start_internal.h"

#define BUSY_SAID_MS	2000	/* a step that takes longer is named in status */

/* ---- facts ---- */

static void
gather_standby(struct execute *ex, struct step_facts *f)
{
	const struct state *state = &ex->local->state;
	const struct member *self = state_member(state, local_self(ex->local));
	const struct member *upstream = state_member(state,
	    ex->order.upstream_id);

	/* Once removed, what it was last decides whose the data are. */
	if (self != NULL)
		ex->dispatcher->newcomer = self->phase != MEMBER_READY;
	f->newcomer = ex->dispatcher->newcomer;
	f->counted_on = self != NULL && state_counts_on(state, self->id,
	    self->incarnation);
	f->upstream_in_force = upstream != NULL && ex->in_force.sync.known &&
	    ex->in_force.upstream_id == upstream->id && self != NULL &&
	    (ex->in_force.incarnation == self->incarnation ||
	    RULE_OFF("name-as-agreed")) &&
	    ex->in_force.apply_delay_ms == self->apply_delay_ms &&
	    strcmp(ex->in_force.upstream, upstream->pg_address) == 0 &&
	    ex->in_force.hba_hash == start_hba_hash(ex);
	f->upstream_other = ex->in_force.sync.known &&
	    ex->in_force.upstream_id != 0 && !f->upstream_in_force;
	f->gated = gate_is_closed(ex);
	f->portless = gate_is_portless(ex);
	rejoin_gather(ex, f);
}

/* Then a primary that was stopped for it may be needed, and must not rest. */
static bool
successor_is_out(const struct state *state)
{
	const struct job *job = state_running_job(state, JOB_SWITCHOVER);
	const struct member *target = job != NULL ?
	    state_member(state, job->member_id) : NULL;

	return state_phase(state) == REIGN_SEALING &&
	    (state->sealing.cause == CAUSE_BURNT || (target != NULL &&
	    (target->maintenance_us != 0 || target->no_failover)));
}

static void
gather(struct execute *ex, struct step_facts *f)
{
	const struct server *server = ex->server;
	enum pg_state pg = guarded_state(ex->server);

	memset(f, 0, sizeof(*f));
	f->order = ex->order;
	f->failed = ex->result == ORDER_FAILED;
	f->done = ex->result == ORDER_DONE;
	f->order_age_ms = monotime_diff_ms(ex->local->now, ex->order_since);
	if (successor_is_out(&ex->local->state))
		f->order_age_ms = INT64_MAX;
	f->detect_ms = ex->local->state.settings.detect_ms;
	f->guarded = server->guarded;
	f->answering = pg == PG_RUNNING;
	f->locked_out = f->answering && probe_is_from_files(server->probe);
	f->hung = pg == PG_HUNG;
	f->armed = server->armed;
	f->armed_epoch = server->armed_epoch;
	f->opened_epoch = server->promote.opened_epoch;
	f->control_known = server->control_known;
	f->data_exists = server->control.exists;
	f->data_foreign = server->control_known && server->control.exists &&
	    server->control.system_identifier !=
	    ex->local->state.system_identifier;
	f->shut_down = server->control.shut_down;
	/* pg_resetwal moves the end of the WAL, and no seal must report that. */
	f->shutdown_known = lsn_is_known(server->control.shutdown_end_lsn) &&
	    !doubt_holds(ex);
	f->just_gone = !monotime_is_never(server->gone_at) &&
	    monotime_diff_ms(ex->local->now, server->gone_at) < STEP_SETTLE_MS;
	f->others_hold = ex->local->state.sync.count > 0 &&
	    ex->local->state.settings.on_crash != ON_CRASH_RESTART;
	f->was_standby = server->control.backup_label ||
	    strcmp(server->control.state, "in archive recovery") == 0;
	f->given_up = server->released_epoch == ex->order.epoch &&
	    ex->order.index <= server->released_index;
	f->may_write = fence_may_write(ex->lease, ex->order.epoch);
	f->log_applied = !local_is_behind(ex->local);
	f->unmet = !local_has_met_peers(ex->local);
	f->promise = raftio_kept_promise(ex->local->raftio);
	if (ex->local->conf.has_postgresql)
		gather_standby(ex, f);
}

/* ---- one function a step ---- */

static void
do_idle(struct execute *ex, const char *why)
{
	execute_result(ex, ORDER_IDLE, "%s", why);
}

static void
do_done(struct execute *ex, const char *why)
{
	if (ex->result != ORDER_DONE)
		execute_result(ex, ORDER_DONE, "%s", why);
}

/*
 * Returns why a PostgreSQL that counts as starting rejects the agent's session,
 * or NULL if the server only says that it is not ready yet.
 */
static const char *
rejection_at_start(const struct execute *ex)
{
	const struct server *server = ex->server;
	const char *error;

	if (server->probe == NULL || server->looked.probe != PROBE_REFUSED ||
	    guarded_state(server) != PG_STARTING)
		return NULL;
	error = probe_error(server->probe);
	/* 57P03 is the SQLSTATE cannot_connect_now. */
	return error[0] != '\0' && strstr(error, "57P03") == NULL ? error : NULL;
}

static void
do_wait(struct execute *ex, const char *why)
{
	const char *rejection = rejection_at_start(ex);

	/* Nobody else can be promoted, so every moment counts. */
	if ((ex->order.restore != 0 || ex->order.new_version) &&
	    guarded_is_running(ex->server))
		execute_look_often(ex);
	if (rejection != NULL)
		execute_result(ex, ORDER_RUNNING, "%s; it rejects the agent's "
		    "connection: %s", why, rejection);
	else
		execute_result(ex, ORDER_RUNNING, "%s", why);
}

static void
do_fail(struct execute *ex, const char *why)
{
	/* A failure that is known already keeps its own words. */
	if (why[0] != '\0')
		execute_result(ex, ORDER_FAILED, "%s", why);
}

static void
do_kill(struct execute *ex, const char *why)
{
	guarded_kill(ex->server, why);
}

static void
do_stop(struct execute *ex, const char *why)
{
	if (ex->order.kind == ORDER_STOP && guarded_is_running(ex->server) &&
	    !successor_answers(ex, false))
		return;
	if (ex->order.kind == ORDER_STOP)
		ex->server->stops_for_job = true;
	guarded_stop(ex->server);
	execute_result(ex, ORDER_RUNNING, "%s", why);
}

static void
do_release(struct execute *ex, const char *why)
{
	(void)why;
	fence_release(ex->lease, ex->server->armed_epoch);
}

static void
do_read_control(struct execute *ex, const char *why)
{
	const char *error = ex->server->control_error;
	const char *markers_error = ex->rejoin->markers.error;
	/* The read is tried again, but a promotion must not wait for that. */
	const uint8_t result = ex->order.kind == ORDER_SEAL ? ORDER_FAILED :
	    ORDER_RUNNING;

	(void)why;
	if (markers_error[0] != '\0') {
		execute_result(ex, result, "%s", markers_error);
		return;
	}
	if (error[0] != '\0')
		execute_result(ex, result, "%s%s", error,
		    ex->order.kind == ORDER_FOLLOW ? "; if this persists, move "
		    "the data directory away to have the node cloned again"
		    : "");
	guarded_read_control(ex->server);
}

static void
do_start_primary(struct execute *ex, const char *why)
{
	struct ssn ssn = sync_of_order(ex);

	(void)why;
	start_postgres(ex, false, 0, &ssn, NULL);
}

static void
do_start_standby(struct execute *ex, const char *why)
{
	struct ssn ssn = ssn_of_standby();
	struct wal_cut cut = rejoin_wal_cut(ex);

	(void)why;
	/* Where it stopped for a switchover is soon not where it is. */
	if (!RULE_OFF("stop-is-past"))
		run_seal_withdraw(&ex->server->seal);
	start_postgres(ex, true, ex->order.upstream_id, &ssn,
	    ex->order.upstream_id != 0 ? &cut : NULL);
}

static void
do_start_alone(struct execute *ex, const char *why)
{
	struct ssn ssn = ssn_of_standby();

	(void)why;
	start_postgres(ex, true, 0, &ssn, NULL);
}

static void
do_configure(struct execute *ex, const char *why)
{
	const uint32_t id = ex->order.upstream_id;
	const bool only_disconnects = ex->in_force.upstream_id == id &&
	    member_address_is_taken(ex->server, state_member(&ex->local->state, id));

	(void)why;
	if (only_disconnects || wal_check_may_follow(ex->server, &ex->order,
	    monotime_diff_ms(ex->local->now, ex->order_since)))
		execute_configure(ex);
	else if (wal_check_awaits_link(ex->server, &ex->order))
		execute_result(ex, ORDER_RUNNING, "not streaming until the "
		    "primary's agent is reachable and has compared this "
		    "node's WAL with its own");
}

static void do_follow(struct execute *ex, const char *why)
    { (void)why; standby_turn(ex); }
static void do_seal(struct execute *ex, const char *why)
    { (void)why; seal_turn(ex); }
static void do_seal_stopped(struct execute *ex, const char *why)
    { (void)why; seal_stopped(ex); }
static void do_promote(struct execute *ex, const char *why)
    { (void)why; promote_turn(ex); }
static void do_serve(struct execute *ex, const char *why)
    { (void)why; primary_turn(ex); }
static void do_judge_rewind(struct execute *ex, const char *why)
    { (void)why; rewind_judge(ex); }
static void do_find_late(struct execute *ex, const char *why)
    { (void)why; late_search(ex); }
static void do_rewind(struct execute *ex, const char *why)
    { (void)why; wal_check_forget(ex->server); rewind_begin(ex); }
static void do_clone(struct execute *ex, const char *why)
    { (void)why; wal_check_forget(ex->server); clone_turn(ex); }
static void do_take_restored(struct execute *ex, const char *why)
    { (void)why; wal_check_forget(ex->server); restored_take(ex); }

static void do_keep_clone(struct execute *ex, const char *why)
    { (void)why; rejoin_conclude(ex, true); }

static void
do_undo_clone(struct execute *ex, const char *why)
{
	(void)why;
	if (ex->server->guarded)
		guarded_stop(ex->server);
	else
		rejoin_conclude(ex, false);
}

static void (*const steps[STEP_COUNT])(struct execute *, const char *why) = {
	[STEP_IDLE] = do_idle,
	[STEP_DONE] = do_done,
	[STEP_WAIT] = do_wait,
	[STEP_FAIL] = do_fail,
	[STEP_KILL] = do_kill,
	[STEP_STOP] = do_stop,
	[STEP_RELEASE] = do_release,
	[STEP_READ_CONTROL] = do_read_control,
	[STEP_START_PRIMARY] = do_start_primary,
	[STEP_START_STANDBY] = do_start_standby,
	[STEP_START_ALONE] = do_start_alone,
	[STEP_SEAL] = do_seal,
	[STEP_SEAL_STOPPED] = do_seal_stopped,
	[STEP_PROMOTE] = do_promote,
	[STEP_SERVE] = do_serve,
	[STEP_CONFIGURE] = do_configure,
	[STEP_FOLLOW] = do_follow,
	[STEP_FIND_LATE_COMMITS] = do_find_late,
	[STEP_CHECK_WAL] = rejoin_check_wal,
	[STEP_RENEW] = do_wait,
	[STEP_REWIND] = do_rewind,
	[STEP_JUDGE_REWIND] = do_judge_rewind,
	[STEP_ASK_CLONE] = rejoin_ask_for_clone,
	[STEP_RECLONE] = do_clone,
	[STEP_CLONE] = do_clone,
	[STEP_TAKE_RESTORED] = do_take_restored,
	[STEP_ADD_CHECKSUMS] = checksums_step,
	[STEP_KEEP_CLONE] = do_keep_clone,
	[STEP_UNDO_CLONE] = do_undo_clone,
};

/* ---- orders ---- */

static bool
same_order(const struct order *a, const struct order *b)
{
	return a->kind == b->kind && a->index == b->index &&
	    a->epoch == b->epoch && a->upstream_id == b->upstream_id &&
	    a->seal_epoch == b->seal_epoch && a->reclone == b->reclone;
}

static void
pass_stop_points(const struct execute *ex, const struct order *order)
{
	if (order->checkpoint)
		STOP_POINT(ex->local->conf.state_dir, "checkpoint-ordered");
	if (order->kind == ORDER_STOP)
		STOP_POINT(ex->local->conf.state_dir, "stop-ordered");
	if (order->kind == ORDER_SEAL)
		STOP_POINT(ex->local->conf.state_dir, "seal-ordered");
	if (order->kind == ORDER_PROMOTE)
		STOP_POINT(ex->local->conf.state_dir, "promotion-ordered");
}

static void
take_up(struct execute *ex, const struct order *order)
{
	if (same_order(&ex->order, order)) {
		ex->order = *order;
		return;
	}
	if (order->kind != ex->order.kind || order->epoch != ex->order.epoch)
		log_info("act", "order: %s (epoch %llu, log index %llu)",
		    order_name(order->kind),
		    (unsigned long long)order->epoch,
		    (unsigned long long)order->index);
	pass_stop_points(ex, order);
	if (ex->order.upstream_id != order->upstream_id)
		ex->rejoin->rewind.errors = 0;
	ex->order = *order;
	ex->run++;
	ex->checksums.progress.must_stop = true;
	/* Nothing that an older order began may delay a seal. */
	if (ex->server->probe != NULL && order->kind == ORDER_SEAL &&
	    (ex->busy != NULL || ex->checkpoint.running))
		ex->local->world->cancel_sql(ex->local->world,
		    ex->server->probe);
	ex->order_since = ex->local->now;
	ex->first_sync_version = order->sync_version;
	ex->result = ORDER_RUNNING;
	ex->message[0] = '\0';
	ex->cannot_start = false;
	run_sync_begin(&ex->in_force.sync);
	if (order->kind != ORDER_CLONE)
		clone_interrupt(ex);
	local_ask_turn(ex->local, TURN_REPORT);
}

static void
note_first_answer(struct execute *ex)
{
	struct report report;

	if (ex->server->was_answering || !guarded_is_running(ex->server))
		return;
	memset(&report, 0, sizeof(report));
	probe_fill_report(ex->server->probe, ex->local->now, &report);
	if (report.probe != PROBE_OK)
		return;
	ex->server->was_answering = true;
	log_info("look", "PostgreSQL accepts connections");
	local_ask_turn(ex->local, TURN_REPORT);
}

/*
 * Returns true if the orders in this node's state are not meant for it.  While that
 * is only suspected, a running PostgreSQL is left alone, but none is started.
 */
static bool
stands_aside(struct execute *ex)
{
	const struct local *local = ex->local;
	struct server *server = ex->server;

	if (!local->history_lost && RULE_OFF("caller-stays-down"))
		return false;
	if (!local->history_lost && !local->shut_out.is_copy)
		return local_is_shut_out(local) && !server->guarded;
	clone_interrupt(ex);
	if (server->guarded && server->armed)
		guarded_kill(server, "the cluster goes on without this server");
	else if (server->guarded)
		guarded_stop(server);
	else if (server->armed)
		fence_release(ex->lease, server->armed_epoch);
	return true;
}

void
execute_turn(struct execute *ex)
{
	struct step_facts facts;
	struct order order;
	char text[TEXT_MAX_LEN + 1];
	const char *why;
	enum step step;

	if (local_self(ex->local) == 0 || ex->shutting_down || stands_aside(ex))
		return;
	note_first_answer(ex);
	state_order(&ex->local->state, local_self(ex->local), &order);
	if (ex->local->removed) {
		order.kind = ORDER_LEAVE;
		order.index = ex->local->state.applied;
	}
	if (raftio_superseded_by(ex->local->raftio) != 0 &&
	    ex->local->conf.has_postgresql && !RULE_OFF("superseded-stops")) {
		order.kind = ORDER_RETIRE;
		order.index = ex->local->state.applied;
	}
	/* Streaming would overwrite WAL that is to be kept. */
	if (wal_check_has_conflict(ex->server) || wal_check_went_back(ex->server) ||
	    ex->local->wal_memory.in_doubt || doubt_holds(ex))
		order.join_id = 0;
	take_up(ex, &order);
	/* The promise is written while the rest goes on; the answer waits. */
	if ((order.kind == ORDER_SEAL || order.kind == ORDER_WITNESS ||
	    order.kind == ORDER_WATCH || order.handover == HANDOVER_TAKE) &&
	    raftio_kept_promise(ex->local->raftio) < order.seal_epoch)
		raftio_promise(ex->local->raftio, order.seal_epoch);
	if (handover_turn(ex))
		return;
	if (upgrade_turn(ex)) {
		/* The primary's last WAL is archived while pg_upgrade runs. */
		if (order.kind == ORDER_STOP)
			archiver_turn(ex);
		return;
	}
	stray_turn(ex);
	if (ex->rejoin->rewind.running)
		clone_stop_if_silent(ex, false);
	locked_turn(ex);
	replay_turn(ex);
	remedy_turn(ex);
	doubt_turn(ex);
	archiver_turn(ex);
	gather(ex, &facts);
	step = step_next(&facts, &why);
	if (damaged_awaits_person(ex, &facts)) {
		step = STEP_WAIT;
		snprintf(text, sizeof(text), "not starting PostgreSQL: %.200s",
		    ex->server->files.reason);
		why = text;
	}
	if (step != ex->dispatcher->last_step) {
		log_debug("act", "step: %s%s%s", step_name(step),
		    why[0] != '\0' ? ": " : "", why);
		ex->dispatcher->last_step = step;
	}
	/* The kill waits for nothing, nor does the deadline of a seal. */
	if (ex->busy != NULL && step != STEP_KILL) {
		if (step == STEP_SEAL)
			seal_deadline(ex);
		return;
	}
	steps[step](ex, why);
}

/* ---- life ---- */

static void
on_again(void *arg)
{
	struct execute *ex = arg;

	local_ask_turn(ex->local, TURN_STEP);
}

static const struct server_callbacks callbacks = {
	.probed = sync_look,
	.exited = relapse_note_exit,
	.gone = execute_forget,
	.restarts = refusal_restarts,
	.stops_alone = gate_close
};

struct execute *
execute_new(struct server *server)
{
	struct execute *ex = allocate(sizeof(*ex));

	ex->archive = allocate(sizeof(*ex->archive));
	ex->start = allocate(sizeof(*ex->start));
	ex->primary = allocate(sizeof(*ex->primary));
	ex->standby = allocate(sizeof(*ex->standby));
	ex->rejoin = allocate(sizeof(*ex->rejoin));
	ex->handover = allocate(sizeof(*ex->handover));
	ex->upgrade = upgrade_part_new();
	ex->dispatcher = allocate(sizeof(*ex->dispatcher));
	ex->server = server;
	ex->local = server->local;
	ex->lease = server->lease;
	/* A server that runs already may have been, by an earlier agent. */
	ex->in_force.fed = true;
	ex->again.ring = on_again;
	ex->again.arg = ex;
	ex->result_changed = handover_note_result;
	server->callbacks = &callbacks;
	server->order = &ex->order;
	server->sync = &ex->in_force.sync;
	return ex;
}

void
execute_free(struct execute *ex)
{
	if (ex == NULL)
		return;
	clone_forget(ex);
	archiver_end(ex);
	upgrade_end(ex);
	ex->local->world->drop_alarm(ex->local->world, &ex->again);
	free(ex->archive);
	free(ex->start);
	free(ex->primary);
	free(ex->standby);
	free(ex->rejoin);
	free(ex->handover);
	free(ex->upgrade);
	free(ex->dispatcher);
	free(ex);
}

bool
execute_cannot_start(const struct execute *execute)
{
	return execute->cannot_start;
}

void
execute_fill_report(const struct execute *ex, struct report *report)
{
	report->order_index = ex->order.index;
	report->order_result = ex->result;
	report->sync_version = ex->in_force.sync.confirmed;
	report->sync_lost = ex->in_force.sync.lost;
	report->more.cut_short = ex->server->cut_short;
	archive_fill_report(ex, report);
	start_fill_report(ex, report);
	handover_fill_report(ex, report);
	if (report->replay_paused && pause_needs_restart(ex))
		report->replay_paused = REPLAY_NEEDS_RESTART;
	if ((ex->order.kind == ORDER_CLONE && ex->result == ORDER_RUNNING) ||
	    ex->dispatcher->last_step == STEP_RECLONE)
		report->pg_state = PG_CLONING;
	plan_fill_report(ex, ex->dispatcher->last_step, report);
	upgrade_fill_report(ex, report);
	rejoin_fill_progress(ex, report);
	/* The coordinator gives it a new incarnation before. */
	if (ex->dispatcher->last_step == STEP_RENEW)
		report->pg_state = PG_REWINDING;
	if (ex->message[0] == '\0' && ex->busy != NULL && monotime_diff_ms(
	    ex->local->now, ex->busy_since) > BUSY_SAID_MS)
		snprintf(report->message, sizeof(report->message),
		    "step \"%s\" is still running", ex->busy);
	else
		memcpy(report->message, ex->message,
		    sizeof(report->message));
	checksums_fill_report(ex, report);
}

bool
execute_list_is_lost(const struct execute *ex)
{
	return ex->in_force.sync.lost;
}

bool
execute_is_at_rest(const struct execute *ex)
{
	return ex->busy == NULL &&
	    (ex->result == ORDER_DONE || ex->result == ORDER_IDLE);
}

const struct order *
execute_order(const struct execute *ex)
{
	return &ex->order;
}

void
execute_forget(struct execute *ex)
{
	uint64_t hba_hash = ex->in_force.hba_hash;

	memset(&ex->in_force, 0, sizeof(ex->in_force));
	ex->in_force.hba_hash = hba_hash;
	ex->checkpoint.done_index = 0;
	ex->checkpoint.failed = false;
	archive_forget(ex);
	ex->start->gate.recovered = (lsn_t){ 0 };
	primary_forget(ex);
}

void
execute_forget_epochs(struct execute *ex)
{
	struct server *server = ex->server;

	memset(&server->seal, 0, sizeof(server->seal));
	memset(&server->promote, 0, sizeof(server->promote));
	memset(&server->wal.end, 0, sizeof(server->wal.end));
	memset(&server->wal.primary_flush, 0,
	    sizeof(server->wal.primary_flush));
	server->wal.went_back = false;
	server->released_epoch = server->released_index = 0;
	server->armed_epoch = 0;
}

void
execute_conf_seen(struct execute *ex, bool refused)
{
	if (ex->dispatcher->conf_refused && !refused) {
		log_info("act", "PostgreSQL's configuration is valid again; "
		    "reloading it");
		execute_reload(ex);
	}
	ex->dispatcher->conf_refused = refused;
}

bool
execute_shut_down(struct execute *ex)
{
	if (!ex->shutting_down)
		clone_interrupt(ex);
	ex->shutting_down = ex->checksums.progress.must_stop = true;
	if (ex->server->guarded)
		guarded_stop(ex->server);
	if (ex->server->guarded || ex->busy != NULL)
		return false;
	/* A job that stopped the primary has kept the lease for a restart. */
	if (ex->server->armed && !RULE_OFF("leaving-releases"))
		fence_release(ex->lease, ex->server->armed_epoch);
	/* The next agent is to find a digest of the files. */
	if (monotime_is_never(ex->server->gone_at) || ex->server->has_examined ||
	    ex->server->control_error[0] != '\0')
		return true;
	guarded_read_control(ex->server);
	return false;
}

const char *
execute_busy(const struct execute *ex)
{
	return ex->busy != NULL ? ex->busy :
	    rejoin_has_child(ex) ? "copying the data directory" : NULL;
}
