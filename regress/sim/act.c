/*
 * act.c - carrying out orders as src/agent/execute*.c does, over the model of
 * PostgreSQL: step_next() and the machines of the core (run.h) say what is to
 * be done and judge what came of it; this takes the time for it, makes it
 * true and brings the facts.  It decides nothing itself.
 *
 * Everything that takes time ends in done(), unless the order has changed
 * meanwhile.
 */
#include "sim.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gate.h"
#include "mutant.h"
#include "unmanaged_postgres.h"

typedef void done_fn(struct node *node, uint64_t a);

/* ---- steps under way ---- */

static void
on_again(struct sim_event *event)
{
	if (event->node->act.again_life != event->a)
		return;
	event->node->now.ns = node_local(event->node);
	act_turn(event->node);
}

static void
again(struct node *node, int64_t in)
{
	node->act.again_asked = true;
	sim_plan(in + MS / 10, on_again, node, LAYER_AGENT)->a =
	    ++node->act.again_life;
}

/* As execute_row(). */
static void
judged(struct node *node, const struct run_row *row)
{
	if (row->why[0] != '\0')
		sim_say(node, "%s", row->why);
	again(node, row->wait_ms * MS);
}

__attribute__((format(printf, 3, 4)))
static void
result(struct node *node, uint8_t value, const char *format, ...)
{
	char text[TEXT_MAX_LEN + 1];
	va_list ap;

	va_start(ap, format);
	vsnprintf(text, sizeof(text), format, ap);
	va_end(ap);
	if (node->act.result == value &&
	    strcmp(node->act.message, text) == 0)
		return;
	if (text[0] != '\0')
		sim_say(node, "%s: %s", order_name(node->act.order.kind),
		    text);
	node->act.result = value;
	memcpy(node->act.message, text, sizeof(text));
	node_say(node);
}

struct op {
	done_fn *effect, *done;
	bool start;		/* done even when the order has changed */
};

static void
op_ends(struct sim_event *event)
{
	struct node *node = event->node;
	struct op op;

	memcpy(&op, event->data, sizeof(op));
	node->act.busy = NULL;
	node->act.working = false;
	node->act.again_asked = false;
	node->now.ns = node_local(node);
	if (op.effect != NULL)
		op.effect(node, event->b);
	if (event->a == node->act.run || op.start)
		op.done(node, event->b);
	else if (op.effect != NULL)
		run_sync_lost(&node->act.sync);
	if (!node->act.again_asked)
		again(node, 0);
}

/* effect happens when the time is over, then done. */
static void
begin_op(struct node *node, const char *name, int64_t usual, int64_t longest,
    done_fn *effect, done_fn *done, bool start, uint64_t a)
{
	struct op *op = calloc(1, sizeof(*op));
	struct sim_event *event;

	if (op == NULL)
		abort();
	op->effect = effect;
	op->done = done;
	op->start = start;
	node->act.busy = name;
	node->act.working = effect != NULL;
	event = sim_plan(sim_delay(usual, longest), op_ends, node,
	    LAYER_AGENT);
	event->a = node->act.run;
	event->b = a;
	event->data = op;
}

/* One SQL command; done looks at the server itself when it ends. */
static void
begin_sql(struct node *node, const char *name, done_fn *done)
{
	begin_op(node, name, MS, 60 * MS, NULL, done, false, 0);
}

/* ---- files ---- */

static uint32_t
own_incarnation(const struct node *node)
{
	const struct member *self = state_member(node->state, node->id);

	return self != NULL ? self->incarnation : 0;
}

static struct ssn
ssn_of_order(const struct node *node)
{
	struct ssn ssn;

	ssn_from_list(&ssn, &node->act.order.sync);
	return ssn;
}

/* The step under way writes act.writing and act.writing_upstream. */
static void
rewrite_effect(struct node *node, uint64_t a)
{
	(void)a;
	pg_write_files(node, node->act.writing_upstream, &node->act.writing,
	    own_incarnation(node));
	pg_reload(node);
}

static void
wrote(struct node *node)
{
	node->act.upstream_id = node->pgdisk.upstream;
	run_sync_wrote(&node->act.sync, &node->pgdisk.ssn);
}

static void
rewrite_done(struct node *node, uint64_t a)
{
	(void)a;
	wrote(node);
}

static void
begin_rewrite(struct node *node, const char *name, uint32_t upstream,
    struct ssn ssn, done_fn *done)
{
	node->act.writing_upstream = upstream;
	node->act.writing = ssn;
	begin_op(node, name, 2 * MS, 50 * MS, rewrite_effect, done, false, 0);
}

/* ---- starting ---- */

static void
start_done(struct node *node, uint64_t how)
{
	bool standby = (how & 1) != 0;

	if (node->guarded || !node->pgdisk.exists || (node->guard.run !=
	    GUARD_NONE && node->guard.run != GUARD_IS_GONE))
		return;
	if (!sim.calm && !sim.options.quiet && sim_chance(20)) {
		node->act.start_failed = node->now.ns;
		result(node, ORDER_RUNNING, "could not start PostgreSQL");
		return;
	}
	node->pgdisk.standby_signal = standby;
	if (standby)
		pg_drop_dead_ends(&node->pgdisk);
	pg_write_files(node, (uint32_t)(how >> 1), &node->act.start.ssn,
	    own_incarnation(node));
	guard_begin(node, !standby, standby ? 0 : node->act.start.epoch,
	    node->act.start.deadline);
	node->pg.gated = node->gate_marker = node->act.start.gated;
	node->pg.portless = node->act.start.portless;
	node->pgdisk.backup_label = false;
	node->guarded = true;
	node->died = false;
	node->ended_at = monotime_never();
	node->ended_hung = false;
	node->control_known = false;
	node->armed = node->guard.armed;
	node->armed_epoch = node->guard.epoch;
	node->act.upstream_id = node->pgdisk.upstream;
	run_sync_started(&node->act.sync, &node->pgdisk.ssn);
	node->act.restarting = node->act.refusal.refused = false;
	sim_say(node, "starts PostgreSQL as %s", standby ? "standby" :
	    "primary");
	node_say(node);
}

/* As gate_for_start() and gate_judge(). */
static bool
gate_for_start(struct node *node, bool standby)
{
	const struct pg_disk *control = &node->control;
	const struct wal_record *last = wal_get(node->pgdisk.flushed);
	struct rejoin_wal wal = { .timeline = last->timeline };
	struct rejoin_found found;
	struct gate_end end = { .copied = standby && control->backup_label };

	wal.begin.value = pg_begin_of(&node->pgdisk, wal.timeline);
	if (node->act.order.kind == ORDER_FOLLOW &&
	    rejoin_plan(node->state, &wal, &found) == REJOIN_ATTACH)
		end.fork = found.fork;
	end.beyond = last->lsn > end.fork.value;
	end.closed = node->gate_marker;
	end.waited = node->pgdisk.ssn.kind != SSN_EMPTY;
	end.clean = node->control_known && (control->shut_down ||
	    /* A copy, or a standby that crashed. */
	    (standby && control->standby_signal));
	node->act.gate_recovered = (lsn_t){ 0 };
	return gate_is_needed(&end);
}

/* The page is filled now: the lease may be over when the step ends. */
static void
start_postgres(struct node *node, bool standby, uint32_t upstream)
{
	struct act *act = &node->act;

	if (act->start_failed != 0 && node->now.ns - act->start_failed <
	    SECOND)
		return;
	act->start.ssn = standby ? ssn_of_standby() :
	    ssn_of_order(node);
	act->start.gated = gate_for_start(node, standby);
	act->start.portless = standby && act->start.gated &&
	    gate_shuts_port(&act->order, node->disk.identity.promise);
	act->start.epoch = act->order.epoch;
	act->start.deadline = node->holder.deadline.ns;
	begin_op(node, "start", 20 * MS, 300 * MS, NULL, start_done, true,
	    (uint64_t)upstream << 1 | standby);
}

/* ---- rejoin ---- */

/* It needs no source any more; what broke off is gone on with. */
static void
rewind_placed(struct node *node, uint64_t a)
{
	(void)a;
	node->pgdisk = node->stage;
	node->stage.exists = node->rewind_marker = false;
	node->rewound_at = sim.now;
	node->control_known = false;
	memset(&node->act.relapse, 0, sizeof(node->act.relapse));
	sim_say(node, "rewound");
}

static void
rewind_failed(struct node *node, uint64_t a)
{
	(void)a;
	sim_say(node, "pg_rewind finds no source");
	node->act.rewind_judged = false;
	result(node, ORDER_RUNNING, "pg_rewind failed");
}

/*
 * All of it, the source's WAL included, up to where that is by then, before
 * anything is overwritten.
 */
static void
rewind_fetched(struct node *node, uint64_t source_index)
{
	struct node *source = sim.nodes[source_index];
	struct pg_disk *disk = &node->stage;

	/* That a source is silent shows only by a timeout. */
	if (net_is_cut(source, node) || net_is_cut(node, source) ||
	    !source->host_up) {
		begin_op(node, "rewind", SECOND, 4 * SECOND, NULL,
		    rewind_failed, false, 0);
		return;
	}
	if (source->pg.run != PG_OPEN) {
		rewind_failed(node, 0);
		return;
	}
	*disk = node->pgdisk;
	disk->broken = false;
	disk->flushed = disk->min_recovery = source->pgdisk.flushed;
	disk->timeline = source->pgdisk.timeline;
	disk->min_recovery_timeline = wal_get(disk->flushed)->timeline;
	disk->history_count = source->pgdisk.history_count;
	memcpy(disk->histories, source->pgdisk.histories,
	    sizeof(disk->histories));
	disk->shut_down = false;
	disk->shutdown_lsn = 0;
	disk->crashed = 0;
	disk->standby_signal = disk->backup_label = true;
	node->pgdisk.broken = true;
	begin_op(node, "rewind: place", 20 * MS, SECOND, NULL, rewind_placed,
	    true, 0);
}

/* As execute_rewind.c: what was fetched whole is put in place. */
static void
rewind_looked(struct node *node, uint64_t a)
{
	node->act.rewind_judged = true;
	if (node->stage.exists)
		rewind_placed(node, a);
	else if (!node->pgdisk.broken)
		node->rewind_marker = false;
}

static void
begin_rewind(struct node *node)
{
	struct act *act = &node->act;
	struct node *source = node_of(act->order.source_id);

	if (source == NULL)
		return;
	/* Refused before anything was touched: tried again. */
	if (net_is_cut(source, node) || net_is_cut(node, source) ||
	    source->pg.run != PG_OPEN)
		return;
	result(node, ORDER_RUNNING, "rewinding");
	node->rewind_marker = true;
	node->pgdisk.broken = node->rewinds_in_place ||
	    RULE_OFF("rewind-fetched-first");
	if (node->pgdisk.broken)
		check_overwritten(node);
	act->rewind_judged = false;
	begin_op(node, "rewind", 400 * MS, 4 * SECOND, NULL, rewind_fetched,
	    false, source->index);
}

static bool
known_end(const struct node *node, uint32_t *timeline, lsn_t *end)
{
	const struct sample *s = &node->sample;
	const struct pg_disk *control = &node->control;
	struct walend_facts facts;

	memset(&facts, 0, sizeof(facts));
	facts.running = node->guarded;
	facts.control_known = node->control_known;
	facts.shut_down = control->shut_down;
	facts.checkpoint_timeline = control->timeline;
	facts.min_recovery_timeline = control->min_recovery_timeline;
	facts.shutdown_end.value = control->shutdown_lsn;
	if (node->control_known)
		facts.min_recovery.value = wal_lsn(control->min_recovery);
	facts.answered = s->layer == PROBE_OK;
	facts.has_parked = node->seal.has_parked;
	facts.timeline = s->timeline;
	facts.receive = s->receive;
	facts.replay = s->replay;
	return walend_find(&facts, timeline, end);
}

/* ---- the synchronous list ---- */

static void
list_done(struct node *node, uint64_t a)
{
	(void)a;
	wrote(node);
	judged(node, run_sync_take_written(&node->act.sync, true));
}

static void
repair_effect(struct node *node, uint64_t a)
{
	(void)a;
	pg_reset_list(node);
	pg_reload(node);
}

static void
repaired(struct node *node, uint64_t a)
{
	(void)a;
	judged(node, run_sync_take_repaired(&node->act.sync, true));
}

void
act_look(struct node *node)
{
	struct run_sync *run = &node->act.sync;

	/* A worker may just have written the list. */
	if (node->act.order.kind != ORDER_PRIMARY || node->act.working ||
	    node->act.refusal.refused ||
	    !run_sync_take_look(run, &node->pg.session_ssn))
		return;
	sim_say(node, "the list in force is not ours");
	node_say(node);
}

static void
waiter_looked(struct node *node, uint64_t a)
{
	(void)a;
	judged(node, run_sync_take_waiter(&node->act.sync,
	    pg_answers(node) && pgsync_probe_waits(node)));
}

static void
senders_read(struct node *node, uint64_t a)
{
	const struct pg *pg = &node->pg;
	struct run_sync *run = &node->act.sync;
	struct run_sync_sender senders[NODES_MAX];
	struct run_sync_senders facts;
	const struct run_row *row;
	uint32_t i;

	(void)a;
	memset(&facts, 0, sizeof(facts));
	memset(senders, 0, sizeof(senders));
	facts.answered = pg_answers(node) && pg->run == PG_OPEN;
	facts.shown = ssn_equal(&pg->session_ssn, &run->files);
	facts.flush.value = wal_lsn(node->pgdisk.flushed);
	facts.senders = senders;
	for (i = 0; i < NODES_MAX; i++) {
		const struct sender *s = &pg->senders[i];

		if (!s->used)
			continue;
		senders[facts.count].place = ssn_place(&run->want,
		    s->member_id, s->incarnation);
		senders[facts.count].priority = s->priority;
		senders[facts.count].streaming = s->streaming;
		senders[facts.count].member = true;
		if (s->flush != 0)
			senders[facts.count].flush.value = wal_lsn(s->flush);
		facts.count++;
	}
	row = run_sync_take_senders(run, &facts);
	judged(node, row);
	if (row->next != LIST_IN_FORCE)
		return;
	memset(&node->act.refusal, 0, sizeof(node->act.refusal));
	sim_say(node, "list %llu is in force",
	    (unsigned long long)run->confirmed);
	node_say(node);
}

/* As execute_refusal.c. */
static void
refusal_answered(struct node *node, uint64_t a)
{
	const struct pg *pg = &node->pg;
	struct act *act = &node->act;
	struct refusal_answer answer = { 0 };
	uint32_t i, streaming = 0;

	(void)a;
	if (!pg_answers(node))
		return;
	answer.refused = node->pgdisk.slip && !pg->kept;
	answer.shown = ssn_equal(&pg->session_ssn, &act->sync.files);
	for (i = 0; i < WAITERS_MAX; i++)
		if (pg->waiters[i].used && !pg->waiters[i].probe &&
		    (answer.waiter == 0 ||
		    pg->waiters[i].commit + 1 < answer.waiter))
			answer.waiter = pg->waiters[i].commit + 1;
	for (i = 0; i < NODES_MAX; i++)
		streaming += pg->senders[i].used && pg->senders[i].streaming &&
		    ssn_place(&act->sync.want, pg->senders[i].member_id,
		    pg->senders[i].incarnation) > 0;
	answer.enough = streaming >= act->order.sync.k;
	switch (refusal_judge(&act->refusal, &answer, node->now)) {
	case REFUSAL_OVER:
		pg_reload(node);
		break;
	case REFUSAL_GO_ROUND:
		sim_say(node, "is started again with the configuration of "
		    "before");
		act->restarting = true;
		guard_stop(node);
		break;
	default:
		break;
	}
}

static void
sync_turn(struct node *node)
{
	struct act *act = &node->act;
	struct ssn ssn;

	if (refusal_is_due(&act->refusal, act->order.sync_version,
	    node->now)) {
		begin_sql(node, "refused?", refusal_answered);
		return;
	}
	switch (run_sync_next(&act->sync, act->order.sync_version,
	    &act->order.sync)) {
	case LIST_DUMMY:
	case LIST_RISE:
	case LIST_WRITE:
		run_sync_setting(&act->sync, &ssn);
		begin_rewrite(node, "list", 0, ssn, list_done);
		break;
	case LIST_REPAIR:
		begin_op(node, "repair", MS, 60 * MS, repair_effect, repaired,
		    false, 0);
		break;
	case LIST_WAITER:
		if (!act->waiter_pending)
			act->waiter_pending = pg_commit(node, true);
		begin_sql(node, "waiter", waiter_looked);
		break;
	case LIST_RISEN:
	case LIST_CONFIRM:
		begin_sql(node, "walsenders", senders_read);
		break;
	default:
		break;
	}
}

/* ---- a running primary ---- */

static void
checkpointed(struct sim_event *event)
{
	struct node *node = event->node;

	node->act.checkpointing = false;
	if (pg_answers(node))
		node->act.checkpoint_index = event->a;
	again(node, 0);
}

static void
checkpoint(struct node *node)
{
	int64_t takes = sim_delay(50 * MS, 2 * SECOND);

	if (node->act.checkpointing)
		return;
	node->act.checkpointing = true;
	pg_checkpoint(node, takes);
	sim_plan(takes + MS, checkpointed, node, LAYER_AGENT)->a =
	    node->act.order.index;
}

static void
learned(struct node *node, uint64_t a)
{
	(void)a;
	if (!pg_answers(node)) {
		again(node, 50 * MS);
		return;
	}
	run_sync_learn(&node->act.sync, &node->pg.session_ssn,
	    state_cover(node->state));
}

/* ---- the restart gate ---- */

static void
gate_effect(struct node *node, uint64_t a)
{
	(void)a;
	node->pg.gated = node->gate_marker = false;
}

static void
gate_done(struct node *node, uint64_t a)
{
	(void)a;
	sim_say(node, "restart gate: open");
}

static void
open_gate(struct node *node)
{
	begin_op(node, "gate", 2 * MS, 50 * MS, gate_effect, gate_done,
	    false, 0);
}

/* As gate_look(); true: it opens now. */
static bool
gate_look(struct node *node)
{
	const struct sample *s = &node->sample;
	struct act *act = &node->act;

	if (!node->gate_marker || local_is_behind(&node->agent->local) ||
	    s->layer != PROBE_OK || s->role != PG_ROLE_PRIMARY)
		return false;
	if (!lsn_is_known(act->gate_recovered))
		act->gate_recovered = s->flush;
	return gate_may_open(&act->order.sync, s->senders, s->sender_count,
	    act->gate_recovered);
}

static void
primary_turn(struct node *node)
{
	struct act *act = &node->act;

	if (act->order.checkpoint) {
		if (act->checkpoint_index == act->order.index)
			result(node, ORDER_DONE, "%s", "");
		else
			checkpoint(node);
		return;
	}
	if (!act->sync.known) {
		begin_sql(node, "learn", learned);
		return;
	}
	if (gate_look(node)) {
		open_gate(node);
		return;
	}
	if (act->sync.confirmed != act->order.sync_version) {
		result(node, ORDER_RUNNING, "%s", "");
		sync_turn(node);
		return;
	}
	if (node->promote.opened_epoch == act->order.epoch &&
	    act->checkpoint_index == 0)
		checkpoint(node);
	result(node, ORDER_DONE, "%s", "");
}

/* ---- a standby ---- */

static void
follow(struct node *node)
{
	const struct relapse_look look = { .streams = node->sample.streaming,
	    .limit_ms = node->state->settings.clone_timeout_ms };

	(void)relapse_is_stuck(&node->act.relapse, &look, node->now);
	run_seal_look(&node->seal, node->sample.streaming, false);
	archive_fetch(node);
	if (node->act.order.checkpoint)
		primary_turn(node);
	else if (node->sample.streaming && node->gate_marker)
		open_gate(node);
	else if (node->sample.streaming)
		result(node, ORDER_DONE, "%s", "");
	else
		result(node, ORDER_RUNNING, "waiting to stream");
}

/* ---- seal ---- */

static void
cut_done(struct node *node, uint64_t a)
{
	(void)a;
	wrote(node);
	judged(node, run_seal_take_written(&node->seal, true, node->now));
}

static void
end_receivers(struct node *node)
{
	run_seal_look(&node->seal, node->sample.streaming, false);
	(void)pgstream_terminate_receivers(node);
	judged(node, run_seal_take_ended(&node->seal, node->act.sync.known &&
	    node->act.upstream_id == 0, node->sample.timeline, node->now));
}

static void
settings_read(struct node *node, uint64_t a)
{
	(void)a;
	judged(node, run_seal_take_settings(&node->seal, pg_answers(node) ?
	    node->pg.session_upstream != 0 : -1));
}

static void
look_for_receivers(struct node *node)
{
	struct run_seal *run = &node->seal;
	bool watching = run->step == SEAL_WATCH;
	const struct run_row *row = run_seal_take_receivers(run,
	    pgstream_terminate_receivers(node), !watching &&
	    node->pg.startup_reloads > 0, node->now);

	if (!watching) {
		judged(node, row);
	} else if (row->next == SEAL_WATCH) {
		result(node, ORDER_DONE, "%s", "");
	} else {
		judged(node, row);
		node_say(node);
	}
}

static void
read_place(struct node *node, struct run_seal_place *place)
{
	memset(place, 0, sizeof(*place));
	place->answered = pg_answers(node) && node->pg.run == PG_RECOVERY;
	if (!place->answered)
		return;
	if (!node->seal.has_parked && node->pg.paused)
		pg_set_replay(node, false, node->pg.lag);
	if (node->pg.received != 0)
		place->receive.value = wal_lsn(node->pg.received);
	place->replay.value = wal_lsn(node->pg.replayed);
	place->timelines.checkpoint = node->pgdisk.timeline;
	place->timelines.min_recovery = node->pgdisk.min_recovery_timeline;
	place->timelines.files = wal_get(node->pgdisk.flushed)->timeline;
	place->begin.value = pg_begin_of(&node->pgdisk,
	    wal_get(node->pgdisk.flushed)->timeline);
	place->parked = pg_is_parked(node);
}

static void
position_read(struct node *node, uint64_t a)
{
	struct run_seal *run = &node->seal;
	struct run_seal_place place;
	const struct run_row *row;

	(void)a;
	read_place(node, &place);
	row = run_seal_take_position(run, &place, node->state);
	judged(node, row);
	if (row->next != SEAL_WATCH)
		return;
	sim_say(node, "sealed for epoch %llu at epoch %llu, %llu",
	    (unsigned long long)run->sealed_epoch,
	    (unsigned long long)run->position.epoch,
	    (unsigned long long)run->position.lsn.value);
	result(node, ORDER_DONE, "%s", "");
	node_say(node);
}

/* It begins to fetch: nobody may count on its answer. */
static void
fetch(struct node *node)
{
	node_say(node);
	begin_rewrite(node, "fetch", node->act.order.fetch_from,
	    ssn_of_standby(), cut_done);
}

static void
received_read(struct node *node, uint64_t a)
{
	struct run_seal_place place;

	(void)a;
	read_place(node, &place);
	judged(node, run_seal_take_received(&node->seal, &place,
	    node->sample.timeline, node->act.order.fetch_to, node->state,
	    node->now));
}

static enum seal_step
seal_next(struct node *node)
{
	return run_seal_next(&node->seal, &node->act.order,
	    node->disk.identity.promise, node->now);
}

static void
seal_turn(struct node *node)
{
	switch (seal_next(node)) {
	case SEAL_END_RECEIVERS:
		end_receivers(node);
		break;
	case SEAL_CUT:
		begin_rewrite(node, "cut", 0, ssn_of_standby(),
		    cut_done);
		break;
	case SEAL_SETTINGS:
		begin_sql(node, "settings", settings_read);
		break;
	case SEAL_QUIET:
	case SEAL_STILL:
	case SEAL_WATCH:
		look_for_receivers(node);
		break;
	case SEAL_POSITION:
		begin_sql(node, "position", position_read);
		break;
	case SEAL_FETCH:
		fetch(node);
		break;
	case SEAL_RECEIVE:
		begin_sql(node, "rest", received_read);
		break;
	case SEAL_JOIN:
		check_joins(node, node_of(node->act.order.join_id));
		node_say(node);
		begin_rewrite(node, "join", node->act.order.join_id,
		    ssn_of_standby(), cut_done);
		break;
	case SEAL_KILL:
		sim_say(node, "%s", node->seal.why);
		guard_kill(node);
		break;
	default:
		break;
	}
}

static void
seal_stopped(struct node *node)
{
	lsn_t end = { node->control.shutdown_lsn };
	lsn_t begin = { pg_begin_of(&node->pgdisk, node->control.timeline) };

	if (!run_seal_take_stopped(&node->seal, node->act.order.seal_epoch,
	    node->control.timeline, begin, end, node->state))
		return;
	result(node, ORDER_DONE, "%s", "");
	node_say(node);
}

/* ---- promote ---- */

static void
promotion_judged(struct node *node, const struct run_row *row)
{
	if (row->next == PROMOTE_FAILED || row->next == PROMOTE_KILL)
		result(node, ORDER_FAILED, "%s", row->why);
	again(node, row->wait_ms * MS);
}

static void
files_effect(struct node *node, uint64_t histories_below)
{
	pg_write_files(node, 0, &node->act.writing, own_incarnation(node));
	pg_plant_histories(node, (uint32_t)histories_below);
	pg_reload(node);
}

static void
files_done(struct node *node, uint64_t a)
{
	(void)a;
	wrote(node);
	/* PostgreSQL would step over a timeline that has a history. */
	promotion_judged(node, run_promote_take_done(&node->promote,
	    !pg_has_history(&node->pgdisk, node->promote.expected)));
}

static void
list_read(struct node *node, uint64_t a)
{
	(void)a;
	promotion_judged(node, run_promote_take_list(&node->promote,
	    pg_answers(node) && ssn_equal(&node->pg.session_ssn,
	    &node->act.sync.files)));
}

static void
called(struct node *node, uint64_t a)
{
	bool answers = pg_answers(node);

	(void)a;
	if (answers)
		pg_promote(node, node->act.order.epoch);
	promotion_judged(node, run_promote_take_done(&node->promote,
	    answers));
}

static void
timeline_read(struct node *node, uint64_t a)
{
	const struct run_row *row;
	bool open = pg_answers(node) && node->pg.run == PG_OPEN;

	(void)a;
	row = run_promote_take_timeline(&node->promote, open ?
	    wal_get(node->pg.inserted)->timeline : 0);
	promotion_judged(node, row);
}

static void
fork_read(struct node *node, uint64_t a)
{
	struct run_promote *run = &node->promote;
	const struct run_row *row;
	lsn_t begin = { pg_begin_of(&node->pgdisk, run->opened_timeline) };

	(void)a;
	row = run_promote_take_fork(run, begin);
	promotion_judged(node, row);
	if (row->next != PROMOTE_OPEN)
		return;
	run_sync_opened(&node->act.sync, node->act.order.sync_version,
	    &node->act.order.sync);
	result(node, ORDER_DONE, "%s", "");
	node_say(node);
}

static void
promote_step(struct node *node, enum promote_step step)
{
	struct act *act = &node->act;
	struct run_promote *run = &node->promote;

	switch (step) {
	case PROMOTE_LEASE:
		node_renew(node);
		promotion_judged(node, run_promote_take_asked(run,
		    node->now));
		break;
	case PROMOTE_HOLD:
		again(node, 5 * MS);
		break;
	case PROMOTE_FILES:
		act->writing = ssn_of_promotion(&act->order.sync);
		begin_op(node, "files", 3 * MS, 60 * MS, files_effect,
		    files_done, false, run_promote_histories_below(run));
		break;
	case PROMOTE_LIST:
		begin_sql(node, "list", list_read);
		break;
	case PROMOTE_CALL:
		node->armed = true;
		node->armed_epoch = act->order.epoch;
		node_fence_check(node);
		begin_sql(node, "call", called);
		break;
	case PROMOTE_POLL:
		begin_sql(node, "timeline", timeline_read);
		break;
	case PROMOTE_FORK:
		begin_sql(node, "fork", fork_read);
		break;
	case PROMOTE_KILL:
		guard_kill(node);
		result(node, ORDER_FAILED, "%s", run->why);
		break;
	case PROMOTE_FAILED:
		result(node, ORDER_FAILED, "%s", run->why);
		break;
	default:
		break;
	}
}

static void
promote_turn(struct node *node)
{
	promote_step(node, run_promote_next(&node->promote,
	    node->act.order.epoch, node->act.order.timeline, &node->seal,
	    node_may_write(node, node->act.order.epoch), node->now));
}

/* ---- orders ---- */

static void
gather_standby(struct node *node, struct step_facts *f)
{
	struct act *act = &node->act;
	struct rejoin_wal wal = { 0 };
	struct rejoin_found found;

	act_member_facts(node, f);
	f->counted_on = state_counts_on(node->state, node->id,
	    own_incarnation(node));
	f->upstream_in_force = act->order.upstream_id != 0 &&
	    act->sync.known && act->upstream_id == act->order.upstream_id &&
	    (node->pgdisk.incarnation == own_incarnation(node) ||
	    RULE_OFF("name-as-agreed"));
	f->upstream_other = act->sync.known && act->upstream_id != 0 &&
	    !f->upstream_in_force;
	f->end_known = known_end(node, &wal.timeline, &wal.end);
	wal.begin.value = pg_begin_of(&node->pgdisk, wal.timeline);
	f->plan = f->end_known ? rejoin_plan(node->state, &wal, &found) :
	    REJOIN_WAIT;
	if (!f->end_known)
		wal.timeline = 0;
	act->end = wal;
	if (f->plan != act->plan || act->plan_since == 0) {
		act->plan = f->plan;
		act->plan_since = node->now.ns;
	}
	f->plan_age_ms = (node->now.ns - act->plan_since) / MS;
	f->gated = node->gate_marker;
	f->portless = node->guarded && node->pg.portless;
	f->rewind_marked = node->rewind_marker && !f->guarded &&
	    !act->rewind_judged;
	f->rewind_unfinished = node->rewind_marker && !f->guarded;
	f->relapsed = relapse_rests(&act->relapse, node->now);
}

static void
gather(struct node *node, struct step_facts *f)
{
	const struct act *act = &node->act;
	enum pg_state pg = node_pg_state(node);

	memset(f, 0, sizeof(*f));
	f->order = act->order;
	f->failed = act->result == ORDER_FAILED;
	f->order_age_ms = (node->now.ns - act->order_since) / MS;
	f->detect_ms = node->state->settings.detect_ms;
	f->guarded = node->guarded;
	f->answering = pg == PG_RUNNING;
	f->hung = pg == PG_HUNG;
	f->armed = node->armed;
	f->armed_epoch = node->armed_epoch;
	f->opened_epoch = node->promote.opened_epoch;
	f->control_known = node->control_known;
	f->data_exists = node->control.exists;
	f->shut_down = node->control.shut_down;
	f->shutdown_known = node->control.shutdown_lsn != 0;
	f->just_gone = record_elapsed_ms(node->now, node->ended_at) <
	    STEP_SETTLE_MS;
	f->others_hold = node->state->sync.count > 0 &&
	    node->state->settings.on_crash != ON_CRASH_RESTART;
	f->was_standby = !node->control.shut_down &&
	    node->control.standby_signal;
	f->given_up = node->released_epoch == act->order.epoch &&
	    act->order.index <= node->released_index;
	f->may_write = node_may_write(node, act->order.epoch);
	f->log_applied = !local_is_behind(&node->agent->local);
	f->unmet = !local_has_looked_around(&node->agent->local);
	f->promise = node->disk.identity.promise;
	if (node->has_data)
		gather_standby(node, f);
}

static void
take_step(struct node *node, enum step step, const char *why)
{
	uint32_t upstream = node->act.order.upstream_id;

	switch (step) {
	case STEP_IDLE:
		result(node, ORDER_IDLE, "%s", why);
		break;
	case STEP_DONE:
		if (node->act.result != ORDER_DONE)
			result(node, ORDER_DONE, "%s", why);
		break;
	case STEP_WAIT:
	case STEP_RENEW:
		result(node, ORDER_RUNNING, "%s", why);
		break;
	case STEP_FAIL:
		if (why[0] != '\0')
			result(node, ORDER_FAILED, "%s", why);
		break;
	case STEP_KILL:
		guard_kill(node);
		break;
	case STEP_STOP:
		guard_stop(node);
		result(node, ORDER_RUNNING, "%s", why);
		break;
	case STEP_RELEASE:
		node_release(node, node->armed_epoch);
		break;
	case STEP_READ_CONTROL:
		node_read_control(node);
		break;
	case STEP_START_PRIMARY:
		start_postgres(node, false, 0);
		break;
	case STEP_START_STANDBY:
		if (!RULE_OFF("stop-is-past"))
			run_seal_withdraw(&node->seal);
		start_postgres(node, true, upstream);
		break;
	case STEP_START_ALONE:
		start_postgres(node, true, 0);
		break;
	case STEP_SEAL:
		seal_turn(node);
		break;
	case STEP_SEAL_STOPPED:
		seal_stopped(node);
		break;
	case STEP_PROMOTE:
		promote_turn(node);
		break;
	case STEP_SERVE:
		primary_turn(node);
		break;
	case STEP_CONFIGURE:
		run_seal_withdraw(&node->seal);
		begin_rewrite(node, "rewrite", upstream,
		    ssn_of_standby(), rewrite_done);
		break;
	case STEP_FOLLOW:
		follow(node);
		break;
	case STEP_REWIND:
		begin_rewind(node);
		break;
	case STEP_JUDGE_REWIND:
		begin_op(node, "rewind: look", 2 * MS, 300 * MS, NULL,
		    rewind_looked, false, 0);
		break;
	case STEP_ASK_CLONE:
		result(node, ORDER_FAILED, "to be cloned again: %s", why);
		break;
	default:
		if (act_member_step(node, step))
			break;
		sim_fail("step", "n%u: no step %s is modelled", node->id,
		    step_name(step));
		break;
	}
}

static bool
same_order(const struct order *a, const struct order *b)
{
	return a->kind == b->kind && a->index == b->index &&
	    a->epoch == b->epoch && a->upstream_id == b->upstream_id &&
	    a->seal_epoch == b->seal_epoch && a->reclone == b->reclone;
}

static void
take_up(struct node *node, const struct order *order)
{
	struct act *act = &node->act;

	if (same_order(&act->order, order)) {
		act->order = *order;
		return;
	}
	sim_say(node, "order: %s (epoch %llu, entry %llu)",
	    order_name(order->kind), (unsigned long long)order->epoch,
	    (unsigned long long)order->index);
	act->order = *order;
	act->run++;
	act->order_since = node->now.ns;
	act->result = ORDER_RUNNING;
	act->message[0] = '\0';
	run_sync_begin(&act->sync);
	node_say(node);
}

static void
stray_effect(struct node *node, uint64_t a)
{
	(void)a;
	sim_say(node, "kills a PostgreSQL without a guard");
	pg_kill(node);
}

static void
stray_done(struct node *node, uint64_t a)
{
	(void)a;
	node->control_known = false;
	node_read_control(node);
}

/* True: there is one, and nothing can be done with data that are in use. */
static bool
stray_turn(struct node *node)
{
	struct stray_facts facts;

	memset(&facts, 0, sizeof(facts));
	facts.order = node->act.order.kind;
	facts.guarded = node->guarded;
	facts.busy = node->act.busy != NULL;
	facts.at_work = node->pg.run != PG_OFF;
	facts.guard_absent = node->guard.run == GUARD_NONE;
	if (stray_judge(&facts) == STRAY_KILL)
		begin_op(node, "stray", 5 * MS, 100 * MS, stray_effect,
		    stray_done, true, 0);
	return facts.at_work && facts.guard_absent && !facts.guarded;
}

void
act_turn(struct node *node)
{
	struct act *act = &node->act;
	struct step_facts facts;
	struct order order;
	const char *why;
	enum step step;

	if (!node->joined)
		return;
	state_order(node->state, node->id, &order);
	act_member_order(node, &order);
	take_up(node, &order);
	if ((order.kind == ORDER_SEAL || order.kind == ORDER_WITNESS) &&
	    node->disk.identity.promise < order.seal_epoch)
		raftio_promise(node->agent->local.raftio, order.seal_epoch);
	if (stray_turn(node))
		return;
	gather(node, &facts);
	step = step_next(&facts, &why);
	if ((int)step != act->last_step) {
		sim_say(node, "step: %s%s%s", step_name(step),
		    why[0] != '\0' ? ": " : "", why);
		act->last_step = (int)step;
	}
	if (act->busy == NULL || step == STEP_KILL)
		take_step(node, step, why);
	else if (step == STEP_SEAL && seal_next(node) == SEAL_KILL)
		guard_kill(node);
}

void
act_forget(struct node *node)
{
	struct act *act = &node->act;

	act->upstream_id = 0;
	run_sync_forget(&act->sync);
	act->checkpoint_index = 0;
	act->waiter_pending = false;
}

/* As fill_copy(). */
static void
fill_copy(const struct node *node, struct report_more *more)
{
	const struct rejoin_wal *end = &node->act.end;

	if (node->rewinds_in_place || !node->has_data)
		return;
	more->copy = node->stage.exists ? COPY_KEPT : node->pgdisk.broken ||
	    !node->pgdisk.exists ? COPY_BROKEN : COPY_WHOLE;
	if (more->copy == COPY_BROKEN)
		return;
	more->copy_end.epoch = rejoin_epoch(node->state, end->timeline,
	    end->begin);
	more->copy_end.lsn = end->end;
	if (more->copy == COPY_WHOLE)
		return;
	more->copy_end.epoch = state_epoch_of_timeline(node->state,
	    node->stage.min_recovery_timeline);
	more->copy_end.lsn.value = wal_lsn(node->stage.flushed);
}

void
act_fill_report(const struct node *node, struct report *report)
{
	fill_copy(node, &report->more);
	if ((node->act.order.kind == ORDER_CLONE &&
	    node->act.result == ORDER_RUNNING) ||
	    node->act.last_step == STEP_RECLONE)
		report->pg_state = PG_CLONING;
	report->plan = (uint8_t)(node->act.last_step == STEP_ASK_CLONE ||
	    node->act.last_step == STEP_RECLONE ? REJOIN_RECLONE :
	    node->act.plan == REJOIN_RECLONE ? REJOIN_WAIT : node->act.plan);
	report->end_timeline = node->act.end.timeline;
	report->end_lsn = node->act.end.end;
	report->end_begin = node->act.end.begin;
	report->cloned = node->clone_marker && !node->pgdisk.broken ?
	    node->cloned : 0;
	report->order_index = node->act.order.index;
	report->order_result = node->act.result;
	report->sync_version = node->act.sync.confirmed;
	report->sync_lost = node->act.sync.lost;
	if (node->act.last_step == STEP_RENEW)
		report->pg_state = PG_REWINDING;
	memcpy(report->message, node->act.message, sizeof(report->message));
}

/* ---- for act_member.c ---- */

void
act_result(struct node *node, uint8_t value, const char *text)
{
	result(node, value, "%s", text);
}

void
act_begin(struct node *node, const char *name, int64_t usual,
    int64_t longest, act_done_fn *effect, act_done_fn *done, uint64_t a)
{
	begin_op(node, name, usual, longest, effect, done, true, a);
}
