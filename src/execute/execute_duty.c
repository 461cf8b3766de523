/*
 * execute_duty.c - the routine work on a running primary or standby.
 *
 * This file gathers the facts, looks up the next duty in the tables of
 * core/node/duty.c, and carries it out.  Only those tables may decide the order
 * of the duties.
 */
#include <stdlib.h>
#include <string.h>

#include "execute/logical_watch.h"
#include "execute_archive.h"
#include "execute_duty.h"
#include "execute_primary.h"
#include "execute_standby.h"
#include "execute_start.h"
#include "lib/log.h"

#define LOOK_OFTEN_MS 20
#define AGED_MS	      3000 /* since the end of a checkpoint */
#define COPIES_SLOTS  17   /* first version that can synchronize slots */

struct turn {
	struct execute *ex;
	enum duty_role role;
	struct duty_facts facts;
	const struct report *report; /* NULL on a primary */
};

/* ---- facts ---- */

static void
gather(struct execute *ex, struct duty_facts *f)
{
	f->order_age_ms = monotime_diff_ms(ex->local->now, ex->order_since);
	f->done = ex->result == ORDER_DONE;
	f->failed = ex->result == ORDER_FAILED;
	f->checkpoint_ordered = ex->order.checkpoint;
	f->checkpoint_made = execute_checkpoint_is_made(ex);
	/*
	 * A checkpoint also fails when the server crashes, as on a full disk.  The
	 * switchover then ends with the failover, so a crash gets time to show.
	 */
	f->checkpoint_broke = ex->checkpoint.failed &&
	    ex->checkpoint.asked_index == ex->order.index &&
	    !monotime_before(ex->local->now, ex->checkpoint.retry_at);
	f->gate_closed = gate_is_closed(ex);
	f->gate_written = ex->in_force.gated;
	f->slots_changed = slots_due(ex);
	f->slots_behind = slots_advance_due(ex);
}

static void
gather_standby(const struct execute *ex, const struct report *report,
    struct duty_facts *f)
{
	const struct in_force *in_force = &ex->in_force;
	const char *shown = probe_sync_names(ex->server->probe);

	f->streaming = report->receiver_streaming;
	f->paused = report->replay_paused;
	f->password_changed = in_force->password != ex->local->password_mark;
	f->list_differs = shown != NULL &&
	    strcmp(shown, in_force->sync_text) != 0;
	f->new_timeline = in_force->new_timeline;
	f->written_age_ms = monotime_diff_ms(ex->local->now, in_force->written);
	f->copies_slots = ex->server->pg.major >= COPIES_SLOTS ||
	    logical_watch_is_pending(ex->server, ex->order_since);
}

static void
gather_primary(const struct execute *ex, struct duty_facts *f)
{
	const struct in_force *in_force = &ex->in_force;
	const struct local *local = ex->local;
	const struct reign *reign = state_reign(&local->state);

	f->commands_changed = archive_is_due(ex);
	f->list_known = in_force->sync.known;
	f->list_confirmed = in_force->sync.confirmed == ex->order.sync_version;
	f->list_is_newer = ex->order.sync_version != ex->first_sync_version;
	f->addresses_changed = in_force->hba_hash != start_hba_hash(ex);
	primary_gather_roles(ex, f);
	/*
	 * A restored database may be older than the cluster's password.  A major
	 * upgrade revokes privileges, even if it is abandoned later.  After
	 * force-quorum the WAL may have a password that the state has not.
	 */
	f->password_agreed |= local->state.secrets[SECRET_PASSWORD].mark != 0 ||
	    local->state.restore.epoch != 0 || local->state.generation > 1 ||
	    local->state.upgrade.plan.major != 0;
	f->promoted = ex->server->promote.opened_epoch == ex->order.epoch;
	f->committed = reign != NULL && reign->record.commit_ms != MS_UNKNOWN;
	f->checkpoint_aged = ex->order.checkpoint && ex->result == ORDER_DONE &&
	    state_running_job(&local->state, JOB_SWITCHOVER) != NULL &&
	    monotime_diff_ms(local->now, ex->checkpoint.begun) >
		ex->checkpoint.previous_ms + AGED_MS;
	f->checkpointed = execute_is_checkpointed(ex);
	f->checkpoint_resting = monotime_before(local->now,
	    ex->checkpoint.retry_at);
}

/* ---- duties ---- */

void
execute_look_often(struct execute *ex)
{
	ex->server->look_is_news = true;
	server_look(ex->server);
	execute_again(ex, LOOK_OFTEN_MS);
}

void
execute_configure(struct execute *ex)
{
	struct ssn ssn = ssn_of_standby();

	run_seal_withdraw(&ex->server->seal);
	start_rewrite(ex, ex->order.upstream_id, &ssn);
}

/*
 * Tries a duty that may have nothing to do.  Returns true if the duty has
 * started a step or has to wait, and false if the next duty may follow.
 */
static bool
try_duty(struct turn *turn, enum duty duty)
{
	struct execute *ex = turn->ex;
	struct duty_facts *f = &turn->facts;
	bool begun = false;

	switch (duty) {
	case DUTY_CHECKPOINT_ASIDE:
		execute_checkpoint(ex);
		break;
	case DUTY_ASK_HOOKS:
		return !promote_is_agreed(ex);
	case DUTY_ASK_SUCCESSOR:
		return !successor_answers(ex, true);
	case DUTY_WATCH_ARCHIVE:
		begun = archive_turn(ex, turn->report);
		f->commands_changed = archive_is_due(ex);
		f->fed = archive_is_feeding(ex);
		break;
	case DUTY_WATCH_PAUSE:
		begun = pause_turn(ex, turn->report);
		f->halted = pause_needs_restart(ex);
		break;
	case DUTY_WATCH_GATE:
		gate_look(ex);
		f->gate_closed = gate_is_closed(ex);
		break;
	case DUTY_RENEW_SLOTS:
		begun = archive_slots_due(ex);
		if (begun)
			slots_make(ex, false);
		break;
	case DUTY_KEEP_WAL:
		return archiver_slot_turn(ex);
	case DUTY_TRY_ARCHIVE:
		return archiver_trial_turn(ex);
	case DUTY_EMPTY_ARCHIVE:
		/*
		 * If the configuration cannot be written, the switchover goes
		 * ahead anyway, because a failing disk makes it more urgent.
		 */
		start_rewrite(ex, 0, NULL);
		return ex->busy != NULL;
	case DUTY_AWAIT_ARCHIVER:
		return archiver_delays_stop(ex);
	case DUTY_REPAIR:
		return repair_turn(ex);
	case DUTY_TAKE_HBA:
		return hba_turn(ex);
	default:
		abort();
	}
	return begun;
}

static void
say_why(struct execute *ex, uint8_t result, const struct duty_row *row)
{
	char text[TEXT_MAX_LEN + 1];

	duty_why(row, state_name(ex->order.upstream_id, &ex->local->state),
	    text, sizeof(text));
	execute_result(ex, result, "%s", text);
}

/* Carries out a duty after which no other runs in this main loop iteration. */
static void
do_duty(struct execute *ex, bool standby, const struct duty_row *row)
{
	switch (row->duty) {
	case DUTY_NONE:
		break;
	case DUTY_DONE:
		execute_result(ex, ORDER_DONE, "%s", "");
		break;
	case DUTY_DONE_WATCHING:
		execute_result(ex, ORDER_DONE, "%s", "");
		execute_look_often(ex);
		break;
	case DUTY_DONE_HALTED:
		execute_result(ex, ORDER_DONE, "%s", pause_why(ex));
		break;
	case DUTY_WAIT:
		say_why(ex, ORDER_RUNNING, row);
		break;
	case DUTY_WAIT_HALTED:
		execute_result(ex, ORDER_RUNNING, "%s", pause_why(ex));
		break;
	case DUTY_FAIL:
		say_why(ex, ORDER_FAILED, row);
		break;
	case DUTY_REWRITE:
		start_rewrite(ex, standby ? ex->order.upstream_id : 0, NULL);
		break;
	case DUTY_CONFIGURE:
		execute_configure(ex);
		break;
	case DUTY_OPEN_GATE:
		gate_follow(ex);
		break;
	case DUTY_MAKE_ROLES:
		primary_make_roles(ex);
		break;
	case DUTY_MAKE_SLOTS:
		slots_make(ex, standby);
		break;
	case DUTY_ADVANCE_SLOTS:
		slots_advance(ex);
		break;
	case DUTY_LEARN_LIST:
		sync_learn(ex);
		break;
	case DUTY_CHANGE_LIST:
		execute_result(ex, ORDER_RUNNING, "%s", "");
		sync_turn(ex);
		break;
	case DUTY_CHECKPOINT:
		execute_checkpoint(ex);
		break;
	case DUTY_AWAIT_COPIES:
		primary_await_copies(ex);
		break;
	default:
		abort();
	}
}

static void
take_turn(struct turn *turn)
{
	struct execute *ex = turn->ex;
	const struct duty_row *row = NULL;

	do
		row = duty_next(turn->role, &turn->facts, row);
	while (duty_is_tried(row->duty) && !try_duty(turn, row->duty));
	if (row != ex->dispatcher->last_duty)
		log_debug("act", "background task: %s%s%s",
		    duty_name(row->duty), row->why[0] != '\0' ? ": " : "",
		    row->why);
	ex->dispatcher->last_duty = row;
	if (!duty_is_tried(row->duty))
		do_duty(ex, turn->role == DUTY_OF_STANDBY, row);
}

void
standby_turn(struct execute *ex)
{
	struct report report;
	struct turn turn = {
		.ex = ex, .role = DUTY_OF_STANDBY, .report = &report
	};

	if (damaged_standby_stops(ex))
		return;
	memset(&report, 0, sizeof(report));
	probe_fill_report(ex->server->probe, ex->local->now, &report);
	run_seal_look(&ex->server->seal, report.receiver_streaming, false);
	if (ex->order.awaited)
		execute_look_often(ex);
	gather(ex, &turn.facts);
	gather_standby(ex, &report, &turn.facts);
	turn.facts.behind = replay_is_behind(ex, &report);
	take_turn(&turn);
}

void
primary_turn(struct execute *ex)
{
	struct turn turn = { .ex = ex, .role = DUTY_OF_PRIMARY };

	gather(ex, &turn.facts);
	gather_primary(ex, &turn.facts);
	take_turn(&turn);
}
