/*
 * execute_remedy.c - gathers the facts for core/remedy.h, and carries out the
 * remedy that the coordinator has ordered.
 */
#include "core/shorten.h"
#include "core/tags.h"
#include "execute/execute.h"
#include "lib/log.h"
#include "start_internal.h"

static const char *
find_reason(const struct execute *ex, const struct report *own)
{
	const struct proof *proofs = own->more.proofs.each;
	const struct remedy_run *run = &ex->start->remedy;

	switch (run->watch.found.trouble) {
	case TROUBLE_NONE:
		return "";
	case TROUBLE_STALLED:
		return run->reason;
	case TROUBLE_UNSEALABLE:
		return proofs[PROOF_SEAL].reason;
	case TROUBLE_NO_COMMIT:
		return proofs[PROOF_COMMIT].reason;
	case TROUBLE_NO_LOGIN:
		return own->more.clients_error;
	case TROUBLE_DOWN:
		return relapse_words(ex)[0] != '\0' ? relapse_words(ex) :
						      own->message;
	default:
		return probe_error(ex->server->probe);
	}
}

void
execute_watch_trouble(struct execute *ex, struct report *own)
{
	const struct server *server = ex->server;
	const struct local *local = ex->local;
	struct remedy_run *run = &ex->start->remedy;
	struct remedy_facts facts = { .order = &ex->order };

	if (server->probe == NULL)
		return;
	if (run->watch.found.trouble == TROUBLE_NONE) {
		run->stall = (struct postgres_stall){ .log_from = -1 };
		run->reason[0] = '\0';
	}
	facts.upstream_end = local_reported_wal(local, ex->order.upstream_id);
	facts.is_paused = local->state.paused_until_us > local_wall_us(local);
	facts.refuses_strangely = probe_is_refused_strangely(server->probe);
	facts.cannot_store = server->cannot_store;
	facts.keeps_exiting = relapse_keeps_exiting(ex);
	facts.is_host_at_fault = own->pg_state != PG_RUNNING &&
	    (ex->cannot_start || server->control_error[0] != '\0' ||
		(facts.keeps_exiting && !ex->start->relapse.is_data));
	facts.is_refused = run->stall.is_refused;
	facts.is_blocked = probe_is_locked_out(server->probe) ||
	    (run->stall.is_asleep && probe_replay_may_wait(server->probe));
	facts.is_working = run->stall.is_working && server->guarded;
	remedy_watch_look(&run->watch, &local->state, own, &facts, local->now);
	shorten_line(run->watch.found.reason, sizeof(run->watch.found.reason),
	    find_reason(ex, own));
	own->more.remedy = run->watch.found;
	if (run->watch.found.well_ms >= RELAPSE_WELL_MS)
		ex->start->relapse.count.ends = 0;
}

static void
examined(struct work *work)
{
	struct remedy_run *run = &work->ex->start->remedy;

	run->stall = ((struct stall_work *)work)->stall;
	if (run->stall.error[0] != '\0')
		shorten_copy(run->reason, sizeof(run->reason),
		    run->stall.error);
}

static void
examine(struct execute *ex)
{
	struct remedy_run *run = &ex->start->remedy;
	struct stall_work *work;

	if (run->watch.found.trouble == TROUBLE_NONE ||
	    ex->order.kind != ORDER_FOLLOW || !guarded_is_running(ex->server) ||
	    monotime_before(ex->local->now, run->examine_at))
		return;
	work = execute_work_new(ex, TASK_EXAMINE_STALL, sizeof(*work));
	run->examine_at = monotime_add_ms(ex->local->now,
	    remedy_wait_ms(&ex->local->state, TROUBLE_STALLED, 1) / 3);
	work->stall = run->stall;
	work->postmaster = server_postmaster(ex->server);
	execute_work(&work->work, "find out why replication stands still",
	    examined);
}

/* Only the guard may resume a server that it holds. */
static void
wake_all(struct execute *ex)
{
	struct postmaster_look ask = { 0 };

	if (!guarded_is_held(ex->server))
		(void)execute_ask_postmaster(ex, TASK_WAKE_ALL, &ask);
}

/* A walsender that was stopped by a signal keeps its standby's slot occupied. */
static void
wake_for_standbys(struct execute *ex)
{
	const struct state *state = &ex->local->state;
	struct remedy_run *run = &ex->start->remedy;
	char key[SECTION_KEY_MAX + 1];

	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];
		const struct remedy_order order = remedy_recall(state,
		    member->id, key);

		if (order.remedy == REMEDY_RECONNECT &&
		    order.until_us > run->woken_for_us &&
		    tag_upstream_of(state, member) == local_self(ex->local)) {
			run->woken_for_us = order.until_us;
			wake_all(ex);
		}
	}
}

static void
carry_out(struct execute *ex, enum remedy remedy)
{
	struct postmaster_look ask = { 0 };

	log_warning("act", "PostgreSQL %s, and is %s",
	    trouble_rows[ex->start->remedy.watch.found.trouble].words,
	    remedy_rows[remedy].words);
	wake_all(ex);
	if (remedy == REMEDY_RECONNECT) {
		/* This has the connection string and the password written anew. */
		execute_reload(ex);
		(void)execute_ask_postmaster(ex, TASK_END_RECEIVERS, &ask);
		return;
	}
	/* A primary keeps its lease, so that no commit is at risk. */
	ex->start->restarting = (uint32_t)ex->server->status.postmaster_pid;
	guarded_stop(ex->server);
}

void
remedy_turn(struct execute *ex)
{
	const struct state *state = &ex->local->state;
	const struct member *self = state_member(state, local_self(ex->local));
	struct remedy_run *run = &ex->start->remedy;
	enum remedy remedy;

	if (ex->busy != NULL || self == NULL || local_is_behind(ex->local) ||
	    (ex->order.kind != ORDER_FOLLOW && ex->order.kind != ORDER_PRIMARY))
		return;
	if (remedy_ends_shutdown(&run->watch, state)) {
		server_note_cut_short(ex->server,
		    "restarting PostgreSQL, because open sessions hold up a "
		    "shutdown that failoverd did not order");
		carry_out(ex, REMEDY_RESTART);
		return;
	}
	if (run->applied == state->applied) {
		examine(ex);
		return;
	}
	run->applied = state->applied;
	remedy = remedy_take(&run->watch, state, self);
	if (!guarded_is_running(ex->server))
		return;
	wake_for_standbys(ex);
	if (remedy != REMEDY_NONE)
		carry_out(ex, remedy);
}

bool
remedy_needs_clone(const struct execute *ex)
{
	return remedy_wants_clone(&ex->start->remedy.watch, &ex->local->state);
}
