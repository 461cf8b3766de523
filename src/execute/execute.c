/*
 * execute.c - the policy of steps: from order and facts to the next step.
 *
 * Never remembers where it was: it looks.  Mechanics are postgres.c's, the
 * kill is the guard's, permission to write is the lease's.
 */
#include "execute/execute.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/mutant.h"
#include "core/shorten.h"
#include "execute_internal.h"
#include "lib/log.h"

#define BUSY_SAID_MS	2000	/* a step that takes longer is named in status */

/* ---- steps under way ---- */

static void
on_again(void *arg)
{
	struct execute *ex = arg;

	local_ask_turn(ex->local, TURN_STEP);
}

void
execute_again(struct execute *ex, uint32_t in_ms)
{
	ex->again_asked = true;
	ex->local->world->set_alarm(ex->local->world, &ex->again, in_ms);
}

void
execute_result(struct execute *ex, uint8_t result, const char *format, ...)
{
	char text[TEXT_MAX_LEN + 1];
	va_list ap;

	va_start(ap, format);
	shorten_vformat(text, sizeof(text), format, ap);
	va_end(ap);
	if (ex->result == result && strcmp(ex->message, text) == 0)
		return;
	if (text[0] != '\0') {
		if (result == ORDER_FAILED)
			log_error("act", "%s: %s",
			    order_name(ex->order.kind), text);
		else
			log_info("act", "%s: %s", order_name(ex->order.kind),
			    text);
	}
	ex->result = result;
	memcpy(ex->message, text, sizeof(text));
	handover_note_result(ex);
	local_ask_turn(ex->local, TURN_REPORT);
}

#define LOOK_OFTEN_MS	20

void
execute_look_often(struct execute *ex)
{
	ex->server->look_is_news = true;
	server_look(ex->server);
	execute_again(ex, LOOK_OFTEN_MS);
}

void
execute_row(struct execute *ex, const char *tag, const struct run_row *row)
{
	if (row->why[0] != '\0')
		log_info(tag, "%s", row->why);
	execute_again(ex, row->wait_ms);
}

void
execute_say_step(struct execute *ex, const struct run_table *table,
    unsigned step, monotime_t begun)
{
	const char *name = table->step_name(step);

	if (name == ex->last_run_step)
		return;
	ex->last_run_step = name;
	log_debug("act", "%s: %s, after %lld ms", table->name, name,
	    (long long)monotime_diff_ms(local_clock(ex->local), begun));
}

/* ---- facts ---- */

static void
read_markers(struct execute *ex)
{
	struct markers_look found = { 0 };

	ex->markers_run = ex->run;
	ex->markers_known = execute_perform(ex, TASK_READ_MARKERS,
	    &found.look) == 0;
	shorten_copy(ex->markers_error, sizeof(ex->markers_error),
	    ex->markers_known ? "" : found.look.task.errmsg);
	if (!ex->markers_known)
		return;
	ex->clone_marker = found.clone;
	ex->clone_half = found.clone_half;
	ex->cloned = found.cloned;
	ex->restored = found.restored;
	ex->rewind_marker = found.rewind;
	ex->adopt_marker = found.adopt;
}

static void
gather_markers(struct execute *ex, struct step_facts *f)
{
	/* The disk is asked only when the answer can have changed. */
	if (ex->markers_run != ex->run || !ex->markers_known)
		read_markers(ex);
	/* What a stopped server is, pg_control alone does not say. */
	if (!ex->markers_known) {
		f->control_known = false;
		return;
	}
	f->clone_marker = ex->clone_marker || ex->adopt_marker;
	f->clone_half = ex->clone_half;
	f->rewind_marked = ex->rewind_marker && !f->guarded &&
	    !ex->rewind.judged;
	f->rewind_unfinished = rewind_is_hopeless(ex) ||
	    (ex->rewind_marker && !f->guarded);
	f->restore_wanted = ex->order.restore != 0 && (ex->clone_half ||
	    ex->restored != ex->order.restore);
	f->relapsed = relapse_is_resting(ex);
	f->reclone_wanted = ex->order.reclone != 0 && (ex->clone_half ||
	    ex->cloned != ex->order.reclone);
}

static void
gather_standby(struct execute *ex, struct step_facts *f)
{
	const struct state *state = &ex->local->state;
	const struct member *self = state_member(state, local_self(ex->local));
	const struct member *upstream = state_member(state,
	    ex->order.upstream_id);

	/* Once removed, what it was last decides whose the data are. */
	if (self != NULL)
		ex->newcomer = self->phase != MEMBER_READY;
	f->newcomer = ex->newcomer;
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
	plan_make(ex, f);
	gather_markers(ex, f);
	ex->foreign = f->data_foreign;
}

static void
gather(struct execute *ex, struct step_facts *f)
{
	const struct server *server = ex->server;
	enum pg_state pg = guarded_state(ex->server);

	memset(f, 0, sizeof(*f));
	f->order = ex->order;
	f->failed = ex->result == ORDER_FAILED;
	f->order_age_ms = monotime_diff_ms(ex->local->now, ex->order_since);
	f->detect_ms = ex->local->state.settings.detect_ms;
	f->guarded = server->guarded;
	f->answering = pg == PG_RUNNING;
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
	f->shutdown_known = lsn_is_known(server->control.shutdown_end_lsn);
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
	f->unmet = !local_has_looked_around(ex->local);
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

static void
do_wait(struct execute *ex, const char *why)
{
	/* Nobody else can be promoted, so every moment counts. */
	if (ex->order.restore != 0 && guarded_is_running(ex->server))
		execute_look_often(ex);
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

	(void)why;
	if (ex->markers_error[0] != '\0') {
		execute_result(ex, ORDER_RUNNING, "%s", ex->markers_error);
		return;
	}
	if (error[0] != '\0')
		execute_result(ex, ORDER_RUNNING, "%s%s", error,
		    ex->order.kind == ORDER_FOLLOW ? "; if it stays so, move "
		    "the data directory away, and it is cloned again" : "");
	guarded_read_control(ex->server);
}

static void
do_start_primary(struct execute *ex, const char *why)
{
	struct ssn ssn = sync_of_order(ex);

	(void)why;
	start_postgres(ex, false, 0, &ssn);
}

static void
do_start_standby(struct execute *ex, const char *why)
{
	struct ssn ssn = ssn_of_standby();

	(void)why;
	/* Where it stopped for a switchover is soon not where it is. */
	if (!RULE_OFF("stop-is-past"))
		run_seal_withdraw(&ex->server->seal);
	start_postgres(ex, true, ex->order.upstream_id, &ssn);
}

static void
do_start_alone(struct execute *ex, const char *why)
{
	struct ssn ssn = ssn_of_standby();

	(void)why;
	start_postgres(ex, true, 0, &ssn);
}

void
execute_configure(struct execute *ex)
{
	struct ssn ssn = ssn_of_standby();

	run_seal_withdraw(&ex->server->seal);
	start_rewrite(ex, ex->order.upstream_id, &ssn);
}

static void
do_configure(struct execute *ex, const char *why)
{
	(void)why;
	if (wal_check_may_follow(ex->server, &ex->order,
	    monotime_diff_ms(ex->local->now, ex->order_since)))
		execute_configure(ex);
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
static void do_rewind(struct execute *ex, const char *why)
    { (void)why; wal_check_forget(ex->server); rewind_begin(ex); }
static void do_clone(struct execute *ex, const char *why)
    { (void)why; wal_check_forget(ex->server); clone_turn(ex); }
static void do_take_restored(struct execute *ex, const char *why)
    { (void)why; wal_check_forget(ex->server); restored_take(ex); }

/* The copy, or what was adopted instead. */
static void
end_clone(struct execute *ex, bool keep)
{
	if (ex->adopt_marker)
		adopt_end(ex, keep);
	else
		clone_end(ex, keep);
}

static void do_keep_clone(struct execute *ex, const char *why)
    { (void)why; end_clone(ex, true); }

/* The coordinator has it cloned again, or the operator says when. */
static void
do_ask_clone(struct execute *ex, const char *why)
{
	bool asked = ex->local->state.settings.reclone == RECLONE_ASK;
	const char *words = relapse_is_resting(ex) ? ex->relapse.words : "";

	execute_result(ex, ORDER_FAILED, "%s%s%s; %s%.40s",
	    rewind_is_hopeless(ex) ? ex->rewind.error : why[0] != '\0' ? why :
	    ex->found.why, words[0] != '\0' ? ": " : "", words,
	    asked ? "clone it again: failoverctl reclone " :
	    "it has to be cloned again", asked ? ex->local->conf.node : "");
}

static void
do_undo_clone(struct execute *ex, const char *why)
{
	(void)why;
	if (ex->server->guarded)
		guarded_stop(ex->server);
	else
		end_clone(ex, false);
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
	[STEP_RENEW] = do_wait,
	[STEP_REWIND] = do_rewind,
	[STEP_JUDGE_REWIND] = do_judge_rewind,
	[STEP_ASK_CLONE] = do_ask_clone,
	[STEP_RECLONE] = do_clone,
	[STEP_CLONE] = do_clone,
	[STEP_TAKE_RESTORED] = do_take_restored,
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
take_up(struct execute *ex, const struct order *order)
{
	if (same_order(&ex->order, order)) {
		ex->order = *order;
		return;
	}
	if (order->kind != ex->order.kind || order->epoch != ex->order.epoch)
		log_info("act", "order: %s (epoch %llu, entry %llu)",
		    order_name(order->kind),
		    (unsigned long long)order->epoch,
		    (unsigned long long)order->index);
	if (ex->order.upstream_id != order->upstream_id)
		ex->rewind.errors = 0;
	ex->order = *order;
	ex->run++;
	/* Nothing that an older order began may delay a seal. */
	if (ex->server->probe != NULL && order->kind == ORDER_SEAL &&
	    (ex->busy != NULL || ex->checkpointing))
		ex->local->world->cancel_sql(ex->local->world,
		    ex->server->probe);
	ex->order_since = ex->local->now;
	ex->result = ORDER_RUNNING;
	ex->message[0] = '\0';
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
	log_info("look", "PostgreSQL answers");
	local_ask_turn(ex->local, TURN_REPORT);
}

void
execute_turn(struct execute *ex)
{
	struct step_facts facts;
	struct order order;
	const char *why;
	enum step step;

	if (local_self(ex->local) == 0 || ex->shutting_down)
		return;
	note_first_answer(ex);
	state_order(&ex->local->state, local_self(ex->local), &order);
	if (ex->local->removed) {
		order.kind = ORDER_LEAVE;
		order.index = ex->local->state.applied;
	}
	if (raftio_superseded_by(ex->local->raftio) != 0 &&
	    !RULE_OFF("superseded-stops")) {
		order.kind = ORDER_RETIRE;
		order.index = ex->local->state.applied;
	}
	/* Streaming would overwrite WAL that is to be kept. */
	if (wal_check_has_conflict(ex->server) || wal_check_went_back(ex->server))
		order.join_id = 0;
	take_up(ex, &order);
	/* The promise is written while the rest goes on; the answer waits. */
	if ((order.kind == ORDER_SEAL || order.kind == ORDER_WITNESS ||
	    order.kind == ORDER_WATCH || order.handover == HANDOVER_TAKE) &&
	    raftio_kept_promise(ex->local->raftio) < order.seal_epoch)
		raftio_promise(ex->local->raftio, order.seal_epoch);
	if (handover_turn(ex))
		return;
	stray_turn(ex);
	rewind_watch(ex);
	archiver_turn(ex);
	gather(ex, &facts);
	step = step_next(&facts, &why);
	if (step != ex->last_step) {
		log_debug("act", "step: %s%s%s", step_name(step),
		    why[0] != '\0' ? ": " : "", why);
		ex->last_step = step;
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

struct execute *
execute_new(struct server *server)
{
	struct execute *ex = calloc(1, sizeof(*ex));

	if (ex == NULL)
		return NULL;
	ex->server = server;
	ex->local = server->local;
	ex->lease = server->lease;
	/* A server that runs already may have been, by an earlier agent. */
	ex->in_force.fed = true;
	ex->again.ring = on_again;
	ex->again.arg = ex;
	return ex;
}

void
execute_free(struct execute *ex)
{
	if (ex == NULL)
		return;
	clone_forget(ex);
	archiver_end(ex);
	ex->local->world->drop_alarm(ex->local->world, &ex->again);
	free(ex);
}

void
execute_fill_report(const struct execute *ex, struct report *report)
{
	report->order_index = ex->order.index;
	report->order_result = ex->result;
	report->sync_version = ex->in_force.sync.confirmed;
	report->sync_lost = ex->in_force.sync.lost;
	archive_fill_report(ex, report);
	report->more.archive = ex->archiver.report;
	if (ex->order.handover == HANDOVER_TAKE)
		report->more.manager.interrupted_ms = ex->handover.interrupted_ms;
	if (report->replay_paused && pause_needs_restart(ex))
		report->replay_paused = REPLAY_NEEDS_RESTART;
	report->taken_back = ex->taken_back;
	report->strays = ex->strays;
	report->more.counted = ex->counted;
	memcpy(report->hba_error, ex->hba.error, sizeof(report->hba_error));
	if ((ex->order.kind == ORDER_CLONE && ex->result == ORDER_RUNNING) ||
	    ex->last_step == STEP_RECLONE)
		report->pg_state = PG_CLONING;
	plan_fill_report(ex, report);
	/* The coordinator gives it a new incarnation before. */
	if (ex->last_step == STEP_RENEW)
		report->pg_state = PG_REWINDING;
	report->progress_bytes = ex->clone.done_bytes;
	report->total_bytes = ex->clone.total_bytes;
	/* Closed before it is in force, and in force until it is open. */
	report->gated = ex->in_force.gated || ex->gate.closed ||
	    gate_is_portless(ex);
	if (ex->message[0] == '\0' && ex->busy != NULL && monotime_diff_ms(
	    ex->local->now, ex->busy_since) > BUSY_SAID_MS)
		snprintf(report->message, sizeof(report->message),
		    "%s is not over yet", ex->busy);
	else
		memcpy(report->message, ex->message,
		    sizeof(report->message));
}

void
execute_look(struct execute *ex)
{
	sync_look(ex);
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
	ex->gate.recovered = (lsn_t){ 0 };
	ex->archive.moved = monotime_never();
	ex->archiver.slot.at = (lsn_t){ 0 };
	ex->checkpoint_index = 0;
	ex->checkpoint_error = false;
}

void
execute_reload(struct execute *ex)
{
	ex->reload_wanted = true;
	ex->reloads_asked++;
	ex->hba.asked = true;
	ex->in_force.hba_hash = 0;
}

bool
execute_is_reloaded(const struct execute *ex)
{
	return !ex->reload_wanted && (ex->in_force.gated ||
	    (!ex->hba.asked && !ex->hba.answering));
}

bool
execute_shut_down(struct execute *ex)
{
	if (!ex->shutting_down)
		clone_interrupt(ex);
	ex->shutting_down = true;
	if (!ex->server->guarded)
		return ex->busy == NULL;
	guarded_stop(ex->server);
	return false;
}

const char *
execute_busy(const struct execute *ex)
{
	return ex->busy != NULL ? ex->busy :
	    ex->clone.child != NULL ? "copying the data directory" : NULL;
}
