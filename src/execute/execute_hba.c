/*
 * execute_hba.c - takes over what the user changes in pg_hba.conf.
 *
 * It is written into ours and looked at by PostgreSQL; only what it
 * understands is kept and taken into force.  Otherwise the previous one goes
 * back, and the line is named.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/shorten.h"
#include "execute/execute.h"
#include "lib/file_shared.h"
#include "lib/log.h"
#include "postgres/disks.h"
#include "postgres/probe_sql.h"
#include "start_internal.h"

static struct work *
work_of(struct execute *ex, enum task_kind kind)
{
	struct hba_work *hba = execute_work_new(ex, kind, sizeof(*hba));

	start_fill_addresses(ex, &hba->addresses);
	return &hba->work;
}

/* Judged: until the file changes again nothing is to be done. */
static void
judged(struct execute *ex, const char *error)
{
	struct hba_run *run = &ex->start->hba;

	run->judged = run->stamp;
	run->answering = false;
	ex->server->rule_loads++;
	if (strcmp(run->error, error) == 0)
		return;
	shorten_copy(run->error, sizeof(run->error), error);
	local_ask_turn(ex->local, TURN_REPORT);
}

/* ---- the three steps in a worker ---- */

static void
kept(struct work *work)
{
	struct execute *ex = work->ex;

	if (work->task.result != 0) {
		log_error("act", "%s", work->task.errmsg);
		return;
	}
	log_info("act", "the changes in \"%s\" are now in effect",
	    work->pg.user_hba_file);
	judged(ex, "");
}

static void
back_done(struct work *work)
{
	struct execute *ex = work->ex;

	if (work->task.result != 0) {
		log_error("act", "%s", work->task.errmsg);
		return;
	}
	log_error("act", "%s", ex->start->hba.found);
	judged(ex, ex->start->hba.found);
}

static void
checked(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	struct hba_run *run = &ex->start->hba;
	const char *path = ex->server->pg.user_hba_file;
	unsigned long line;

	/* It is tried again: nobody has judged it. */
	if (error != NULL || column_count != 3)
		return;
	if (row_count == 0) {
		execute_work(work_of(ex, TASK_KEEP_HBA),
		    "accept the new pg_hba.conf", kept);
		return;
	}
	line = rows[0] != NULL ? strtoul(rows[0], NULL, 10) : 0;
	if (rows[2] != NULL)
		path = rows[2];
	snprintf(run->found, sizeof(run->found), "line %lu of \"%.120s\" is "
	    "invalid (%.60s); the previous pg_hba.conf stays in effect", line,
	    path, rows[1] != NULL ? rows[1] : "");
	execute_work(work_of(ex, TASK_RESTORE_HBA),
	    "restore the previous pg_hba.conf", back_done);
}

static void
tried(struct work *work)
{
	struct execute *ex = work->ex;
	struct start_part *part = ex->start;
	const bool answering = part->hba.answering;

	if (work->task.result != 0)
		judged(ex, work->task.result < 0 ? work->task.errmsg : "");
	else
		execute_sql(ex, "validate pg_hba.conf", SQL_HBA_ERRORS,
		    PROBE_SQL_HBA_ERRORS, 0, NULL, 5000, checked);
	/* The writer may leave without changing it again. */
	if (work->task.result == FILE_BEING_SAVED) {
		part->hba.judged = 0;
		part->hba.answering = answering;
	}
}

void
execute_take_rules(struct execute *ex)
{
	ex->start->hba.asked = true;
}

bool
hba_turn(struct execute *ex)
{
	struct hba_run *run = &ex->start->hba;
	uint64_t stamp = ex->server->disks.hba_stamp;

	/* Behind the gate the user's part is not in force at all. */
	if (ex->in_force.gated || gate_is_closed(ex))
		return false;
	if (!run->asked &&
	    (monotime_diff_ms(ex->local->now, run->tried) < 1000 ||
	    (!run->answering && (stamp == 0 || stamp == run->judged))))
		return false;
	run->answering |= run->asked;
	run->asked = false;
	run->stamp = stamp;
	run->tried = ex->local->now;
	execute_work(work_of(ex, TASK_TRY_HBA),
	    "install pg_hba.conf for validation", tried);
	return true;
}
