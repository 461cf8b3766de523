/*
 * execute_watch.c - tracks the state of an observed PostgreSQL.
 *
 * An observed server has no guard, so its postmaster.pid is checked at every
 * heartbeat.  This code must never signal the server or write any file.
 */
#include <stdlib.h>

#include "execute/work_handover.h"
#include "handover_internal.h"
#include "lib/log.h"

static void
found(struct task *task)
{
	const struct postmaster_work *work = (struct postmaster_work *)task;
	struct execute *ex = work->work.ex;
	struct server *server = ex->server;
	struct watched *watched = &server->watched;

	ex->handover->looking = false;
	if (task->result == 0 && watched->on &&
	    (!watched->known || watched->postmaster != work->pid)) {
		log_info("look", "PostgreSQL (monitored but not managed) %s",
		    work->pid != 0 ? "is running" : "is not running");
		if (watched->postmaster != 0) {
			server->ended_at = local_clock(ex->local);
			server->died = work->crashed;
		}
		watched->known = true;
		server->looked.pg_role = PG_ROLE_UNKNOWN;
		watched->postmaster = work->pid;
		guarded_forget_control(server);
		server_look(server);
		local_ask_turn(ex->local, TURN_REPORT);
	}
	free(task);
}

void
watch_turn(struct execute *ex, bool watched)
{
	struct handover_part *run = ex->handover;
	struct server *server = ex->server;
	struct world *world = ex->local->world;
	struct postmaster_work *work;

	if (server->watched.on != watched) {
		server->watched = (struct watched){ .on = watched };
		server->ended_at = monotime_never();
		probe_be_guest(server->probe, watched);
		server_look(server);
	}
	if (!watched)
		return;
	if (guarded_state(server) == PG_RUNNING &&
	    server->looked.pg_role == PG_ROLE_PRIMARY)
		server->ended_at = monotime_never();
	if (server->watched.known && server->watched.postmaster == 0 &&
	    !server->control_known && ex->busy == NULL)
		guarded_read_control(server);
	if (run->looking ||
	    monotime_diff_ms(ex->local->now, run->looked) <
		ex->local->state.settings.heartbeat_ms * 3 / 4)
		return;
	work = execute_work_new(ex, TASK_FIND_POSTMASTER, sizeof(*work));
	work->work.task.done = found;
	run->looked = ex->local->now;
	run->looking = world->begin(world, &work->work.task) == 0;
	if (!run->looking)
		free(work);
}
