/*
 * execute_unmanaged.c - a PostgreSQL of ours that no guard holds.
 *
 * Somebody started it by hand, or it outlived guard and agent, perhaps without
 * its postmaster: a busy backend goes on committing.  What becomes of it is
 * core/unmanaged_postgres.c's to say; it is killed, every process of it, and started again
 * as the order wants it.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "execute_internal.h"
#include "log.h"
#include "unmanaged_postgres.h"

#define KILL_MS		5000

struct look {
	uv_work_t req;
	struct execute *ex;
	struct postgres pg;
	char socket_path[CONF_PATH_MAX + 32];
	struct procfs_entry process;	/* the postmaster, or the oldest */
	struct stray_facts facts;
};

static void
look_run(uv_work_t *req)
{
	struct look *look = req->data;
	struct stray_facts *facts = &look->facts;
	struct guard_link link;
	char errmsg[ERRMSG_MAX];
	pid_t pid;

	facts->at_work = postgres_is_running(&look->pg, &pid) ?
	    postgres_is_at_work(&look->pg, pid, &look->process) :
	    postgres_find_orphan(&look->pg, &look->process);
	if (!facts->at_work)
		return;
	facts->guard_answers = guard_attach(look->socket_path, &link,
	    errmsg) == 0;
	if (facts->guard_answers)
		guard_detach(&link);
	else
		facts->guard_absent = errno == ENOENT ||
		    errno == ECONNREFUSED;
}

static int
kill_run(struct work *work)
{
	return guard_kill_stray(&work->stray, KILL_MS, work->errmsg);
}

static void
kill_done(struct work *work)
{
	struct execute *ex = work->ex;

	if (work->result != 0) {
		log_error("fence", "%s", work->errmsg);
		execute_result(work->ex, ORDER_RUNNING, "PostgreSQL was "
		    "started outside failoverd and could not be ended: %.150s",
		    work->errmsg);
	} else
		log_info("fence", "it is gone, no process left");
	guarded_forget_control(ex->server);
	guarded_read_control(ex->server);
}

static void
end_stray(struct execute *ex, const struct procfs_entry *process)
{
	struct work *work = execute_work_new(ex);

	if (work == NULL)
		return;
	log_error("fence", "PostgreSQL in \"%s\" has outlived its guard, or "
	    "was started outside failoverd (process %d): killing it",
	    work->pg.data_dir, (int)process->pid);
	ex->strays++;
	execute_result(ex, ORDER_RUNNING, "%s",
	    "a PostgreSQL without a guard is killed");
	/* Of this node, whatever order comes meanwhile. */
	work->start = true;
	work->stray = *process;
	execute_work(work, "end a PostgreSQL outside failoverd", kill_run,
	    kill_done);
}

static void
fill_facts(const struct execute *ex, struct stray_facts *facts)
{
	facts->order = ex->order.kind;
	facts->guarded = ex->server->guarded;
	facts->busy = ex->shutting_down || execute_busy(ex) != NULL;
}

static void
look_done(uv_work_t *req, int status)
{
	struct look *look = req->data;
	struct execute *ex = look->ex;

	ex->stray_looking = false;
	ex->local->now = monotime_now();
	fill_facts(ex, &look->facts);
	switch (status == 0 ? stray_judge(&look->facts) : STRAY_LEAVE) {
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
	struct stray_facts facts = { 0 };
	struct look *look;

	fill_facts(ex, &facts);
	if (!ex->local->conf.has_postgresql || ex->stray_looking ||
	    !stray_is_ours(&facts) || monotime_diff_ms(ex->local->now,
	    ex->stray_looked) < ex->local->state.settings.heartbeat_ms)
		return;
	look = calloc(1, sizeof(*look));
	if (look == NULL)
		return;
	look->ex = ex;
	look->pg = ex->server->pg;
	look->req.data = look;
	snprintf(look->socket_path, sizeof(look->socket_path),
	    "%s/guard.sock", ex->local->conf.run_dir);
	ex->stray_looked = ex->local->now;
	ex->stray_looking = uv_queue_work(ex->local->loop, &look->req, look_run,
	    look_done) == 0;
	if (!ex->stray_looking)
		free(look);
}
