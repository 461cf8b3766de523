/*
 * execute_work.c - runs a step as a worker task or as an SQL statement.
 *
 * Only one step runs at a time.  The result of a step that was started under an
 * earlier order is discarded.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "execute_internal.h"
#include "lib/allocate.h"

static void
step_begins(struct execute *ex, const char *name)
{
	ex->busy = name;
	ex->busy_since = ex->local->now;
}

static void
step_ends(struct execute *ex)
{
	ex->busy = NULL;
	ex->local->now = local_clock(ex->local);
	ex->again_asked = false;
}

/* Schedules the next step at once, unless the finished step has set a delay. */
static void
go_on(struct execute *ex)
{
	if (!ex->again_asked)
		execute_again(ex, 0);
}

/* ---- tasks ---- */

void *
execute_work_new(struct execute *ex, enum task_kind kind, size_t size)
{
	struct work *work = allocate(size);

	work->task.kind = kind;
	work->task.run = work_run;
	work->pg = ex->server->pg;
	work->pg.tls = ex->local->state.settings.tls;
	work->ex = ex;
	work->run = ex->run;
	return work;
}

static void
work_done(struct task *task)
{
	struct work *work = (struct work *)task;
	struct execute *ex = work->ex;
	bool wanted = work->run == ex->run || work->outlasts_order;

	step_ends(ex);
	ex->working = false;
	if (wanted)
		work->done(work);
	else
		ex->markers_known = false;
	/* Even an unwanted or failed task may have changed the files. */
	if (work->writes_files && (!wanted || task->result != 0))
		run_sync_lost(&ex->in_force.sync);
	free(work);
	go_on(ex);
}

void
execute_work(struct work *work, const char *name, void (*done)(struct work *))
{
	struct execute *ex = work->ex;

	work->task.done = work_done;
	work->done = done;
	if (ex->local->world->begin(ex->local->world, &work->task) != 0) {
		free(work);
		return;
	}
	step_begins(ex, name);
	ex->working = true;
}

/* ---- synchronous checks ---- */

int
execute_perform(const struct execute *ex, enum task_kind kind,
    struct work_look *look)
{
	look->task.kind = kind;
	look->task.run = work_look;
	look->pg = &ex->server->pg;
	look->conf = &ex->local->conf;
	return ex->local->world->perform(ex->local->world, &look->task);
}

int
execute_ask_postmaster(const struct execute *ex, enum task_kind kind,
    struct postmaster_look *ask)
{
	ask->pid = (pid_t)ex->server->status.postmaster_pid;
	return execute_perform(ex, kind, &ask->look);
}

int
execute_read_password(const struct execute *ex,
    char password[WORK_PASSWORD_MAX], char *errmsg)
{
	struct text_look found = { .text = password,
		.size = WORK_PASSWORD_MAX };

	if (execute_perform(ex, TASK_READ_PASSWORD, &found.look) == 0)
		return 0;
	/*
	 * If reading the file timed out, use the cached password, so that a
	 * slow disk does not leave a standby without one.
	 */
	if (errno == ETIMEDOUT && ex->local->password[0] != '\0') {
		snprintf(password, WORK_PASSWORD_MAX, "%s",
		    ex->local->password);
		return 0;
	}
	memcpy(errmsg, found.look.task.errmsg, ERRMSG_MAX);
	return -1;
}

/* ---- SQL statements ---- */

static void
sql_done(void *arg, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct execute *ex = arg;

	step_ends(ex);
	if (ex->sql_run == ex->run)
		ex->sql_done(ex, error, row_count, column_count, rows);
	go_on(ex);
}

void
execute_sql(struct execute *ex, const char *name, enum statement_kind kind,
    const char *text, int param_count, const char *const *params,
    uint32_t timeout_ms, execute_sql_fn *done)
{
	const struct statement statement = { kind, text, param_count, params,
		timeout_ms, sql_done, ex };

	ex->sql_run = ex->run;
	ex->sql_done = done;
	step_begins(ex, name);
	ex->local->world->sql(ex->local->world, ex->server->probe, &statement);
}

void
execute_sql_beside(struct execute *ex, enum statement_kind kind,
    const char *text, uint32_t timeout_ms, statement_done_fn *done)
{
	const struct statement statement = { kind, text, 0, NULL, timeout_ms,
		done, ex };

	ex->local->world->sql(ex->local->world, ex->server->probe, &statement);
}
