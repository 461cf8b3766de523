/*
 * execute_unmanaged.c - a PostgreSQL of ours that no guard holds.
 *
 * Somebody started it by hand, or it outlived guard and agent, perhaps without
 * its postmaster: a busy backend goes on committing.  What becomes of it is
 * core/unmanaged_postgres.c's to say; it is killed, every process of it, and started again
 * as the order wants it.
 */
#include <stdlib.h>

#include "execute_rejoin.h"
#include "execute_start.h"
#include "core/unmanaged_postgres.h"
#include "handover_internal.h"
#include "lib/log.h"

static void
kill_done(struct work *work)
{
	struct execute *ex = work->ex;

	if (work->task.result != 0) {
		log_error("fence", "%s", work->task.errmsg);
		execute_result(work->ex, ORDER_RUNNING, "PostgreSQL was "
		    "started outside failoverd and could not be killed: %s",
		    work->task.errmsg);
	} else
		log_info("fence", "the PostgreSQL that ran without a guard was "
		    "killed; no process is left");
	guarded_forget_control(ex->server);
	guarded_read_control(ex->server);
}

static void
end_stray(struct execute *ex, const struct procfs_entry *process)
{
	struct stray_work *stray = execute_work_new(ex, TASK_KILL_STRAY,
	    sizeof(*stray));

	log_error("fence", "PostgreSQL in \"%s\" has outlived its guard, or "
	    "was started outside failoverd (process %d): killing it",
	    ex->server->pg.data_dir, (int)process->pid);
	ex->handover->strays++;
	ex->handover->strays_us = local_wall_us(ex->local);
	execute_result(ex, ORDER_RUNNING, "%s",
	    "killing a PostgreSQL that runs without a guard");
	/* Of this node, whatever order comes meanwhile. */
	stray->work.outlasts_order = true;
	stray->process = *process;
	stray->is_restart = guarded_has_just_ended(ex->server) &&
	    !doubt_holds(ex);
	execute_work(&stray->work, "kill unguarded PostgreSQL",
	    kill_done);
}

static void
fill_facts(const struct execute *ex, struct stray_facts *facts)
{
	facts->order = ex->order.kind;
	facts->guarded = ex->server->guarded;
	facts->busy = ex->shutting_down || ex->busy != NULL ||
	    rejoin_has_child(ex) || ex->server->watched.on ||
	    !ex->handover->known;
}

/* It was no step: others have gone on meanwhile. */
static void
look_done(struct task *task)
{
	struct stray_work *look = (struct stray_work *)task;
	struct execute *ex = look->work.ex;

	ex->handover->stray_looking = false;
	ex->local->now = local_clock(ex->local);
	fill_facts(ex, &look->facts);
	switch (task->result == 0 ? stray_judge(&look->facts) : STRAY_LEAVE) {
	case STRAY_ATTACH:
		guarded_find(ex->server);
		break;
	case STRAY_KILL:
		end_stray(ex, &look->process);
		break;
	case STRAY_LEAVE:
		break;
	}
	free(look);
}

void
stray_turn(struct execute *ex)
{
	struct handover_part *part = ex->handover;
	struct stray_facts facts = { 0 };
	struct world *world = ex->local->world;
	struct stray_work *look;

	fill_facts(ex, &facts);
	if (!ex->local->conf.has_postgresql || part->stray_looking ||
	    !stray_is_ours(&facts) || monotime_diff_ms(ex->local->now,
	    part->stray_looked) < ex->local->state.settings.heartbeat_ms)
		return;
	look = execute_work_new(ex, TASK_FIND_STRAY, sizeof(*look));
	look->work.task.done = look_done;
	part->stray_looked = ex->local->now;
	part->stray_looking = world->begin(world, &look->work.task) == 0;
	if (!part->stray_looking)
		free(look);
}
