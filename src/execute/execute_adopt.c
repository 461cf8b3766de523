/*
 * execute_adopt.c - a standby that is there already becomes a member's.
 *
 * No byte is copied: the planner says whether its WAL lies on the cluster's
 * chain, twice, since only a stopped server shows where it ends.  A marker
 * outside PGDATA keeps what is changed in it.  Must never remove data, and
 * leaves the server as it was, running, when anything is in the way.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "execute_internal.h"
#include "fail.h"
#include "file.h"
#include "log.h"
#include "postgres_file.h"

#define RAN		"it was running\n"
#define RAN_NOT		"it was stopped\n"
#define AUTO_CONF	"postgresql.auto.conf"

/* ---- may it be? ---- */

/*
 * Of a running server pg_control names an earlier end: enough to see most of
 * what cannot be before it is stopped.
 */
static int
plan(const struct work *work, const struct postgres_control *control,
    char *errmsg)
{
	struct rejoin_found found = { .why = "" };
	struct rejoin_wal wal = { 0 };
	char unread[ERRMSG_MAX];
	enum rejoin plan;
	uint32_t parent;

	wal.timeline = control->min_recovery_timeline > control->timeline ?
	    control->min_recovery_timeline : control->timeline;
	wal.end = lsn_max(control->min_recovery_lsn, control->checkpoint_lsn);
	/* Of a file that is not there nothing is known: 0. */
	(void)postgres_timeline_begin(&work->pg, wal.timeline, &parent,
	    &wal.begin, unread);
	plan = rejoin_plan(work->state, &wal, &found);
	if (plan == REJOIN_ATTACH)
		return 0;
	return fail(errmsg, "\"%.200s\" cannot be attached as it is (%s): %s",
	    work->pg.data_dir, rejoin_name(plan), found.why);
}

/* Changes nothing. */
static int
check(const struct work *work, char *errmsg)
{
	const char *dir = work->pg.data_dir;
	struct postgres_control control;

	if (postgres_read_control(&work->pg, &control, errmsg) != 0)
		return -1;
	if (!control.exists)
		return fail(errmsg, "\"%.300s\" is no data directory: there "
		    "is nothing to adopt", dir);
	if (control.system_identifier != work->system_identifier)
		return fail(errmsg, "\"%.300s\" belongs to another database "
		    "system (identifier %llu)", dir,
		    (unsigned long long)control.system_identifier);
	if (!postgres_is_standby_configured(&work->pg))
		return fail(errmsg, "\"%.300s\" is no standby: it has no "
		    "standby.signal", dir);
	return plan(work, &control, errmsg);
}

/* ---- what is changed, and how it is taken back ---- */

static int
auto_conf(const struct postgres *pg, char path[CONF_PATH_MAX], char *errmsg)
{
	return postgres_path(path, pg->data_dir, AUTO_CONF, errmsg);
}

/* What it is now, for give_back(). */
static int
note(struct work *work, bool running)
{
	char path[CONF_PATH_MAX], *text = NULL, *marker = NULL;
	int result;

	if (auto_conf(&work->pg, path, work->errmsg) != 0 ||
	    postgres_file_read(path, &text, work->errmsg) < 0)
		return -1;
	if (asprintf(&marker, "%s%s", running ? RAN : RAN_NOT,
	    text != NULL ? text : "") < 0)
		result = fail(work->errmsg, "out of memory");
	else
		result = execute_make_marker(work, marker);
	free(marker);
	free(text);
	return result;
}

/* The server is stopped. */
static int
give_back(struct work *work, char *errmsg)
{
	char path[CONF_PATH_MAX], changes[2048], *text = NULL;
	const char *before;
	int result = -1;
	bool ran;

	if (postgres_file_read(work->path, &text, errmsg) != 0)
		return -1;
	ran = strncmp(text, RAN, strlen(RAN)) == 0;
	before = strchr(text, '\n');
	if (before != NULL && auto_conf(&work->pg, path, errmsg) == 0 &&
	    postgres_file_write(path, before + 1, 0600, NULL, errmsg) == 0 &&
	    postgres_give_back(&work->pg, changes, sizeof(changes),
	    errmsg) == 0 && (!ran || postgres_start_alone(&work->pg,
	    errmsg) == 0))
		result = execute_remove_marker(work);
	free(text);
	return result;
}

static int
take(struct work *work)
{
	char changes[2048];

	if (start_write_files(work) != 0 ||
	    postgres_take_over(&work->pg, false, changes, sizeof(changes),
	    work->errmsg) != 0)
		return -1;
	log_info("clone", "adopted: %s", changes);
	return 0;
}

static int
adopt_run(struct work *work)
{
	int begun = file_exists(work->path, work->errmsg), result = -1;
	char errmsg[ERRMSG_MAX];

	if (begun < 0 || (begun == 0 && (check(work, work->errmsg) != 0 ||
	    note(work, postgres_is_running(&work->pg, NULL)) != 0)))
		goto out;
	if (postgres_stop_alone(&work->pg, POSTGRES_ALONE_MS,
	    work->errmsg) == 0 &&
	    check(work, work->errmsg) == 0 && take(work) == 0)
		result = 0;
	else if (give_back(work, errmsg) != 0)
		log_error("clone", "the standby is not as it was: %s",
		    errmsg);
out:
	free(work->state);
	work->state = NULL;
	return result;
}

static void
adopted(struct work *work)
{
	struct execute *ex = work->ex;

	ex->markers_known = false;
	guarded_forget_control(ex->server);
	ex->history.known = false;
	if (work->result == 0)
		execute_result(ex, ORDER_DONE, "%s", "");
	else
		execute_result(ex, ORDER_FAILED, "%.250s", work->errmsg);
}

void
adopt_begin(struct execute *ex)
{
	struct ssn ssn = ssn_of_standby();
	char errmsg[ERRMSG_MAX];
	struct work *work;

	if (ex->result == ORDER_DONE)
		return;
	if (postgres_locate(&ex->server->pg, &ex->local->conf, errmsg) != 0) {
		execute_result(ex, ORDER_FAILED, "%.250s", errmsg);
		return;
	}
	work = execute_work_new(ex);
	if (work == NULL)
		return;
	work->state = malloc(sizeof(*work->state));
	if (work->state == NULL) {
		free(work);
		return;
	}
	*work->state = ex->local->state;
	start_fill(ex, work, ex->order.upstream_id, &ssn);
	execute_marker_path(ex, ADOPT_MARKER, work->path, sizeof(work->path));
	work->system_identifier = ex->local->state.system_identifier;
	execute_work(work, "adopt", adopt_run, adopted);
}

/* ---- the end of it ---- */

static int
end_run(struct work *work)
{
	return work->standby ? execute_remove_marker(work) :
	    give_back(work, work->errmsg);
}

static void
ended(struct work *work)
{
	if (work->result != 0)
		log_error("clone", "%s", work->errmsg);
	work->ex->markers_known = false;
	guarded_forget_control(work->ex->server);
}

void
adopt_end(struct execute *ex, bool keep)
{
	struct work *work = execute_work_new(ex);

	if (work == NULL)
		return;
	execute_marker_path(ex, ADOPT_MARKER, work->path, sizeof(work->path));
	work->standby = keep;
	execute_work(work, "adopt: end", end_run, ended);
}
