/*
 * work_adopt.c - takes over an existing standby on a real host.
 *
 * No data is copied.  The rejoin planner checks that the standby's WAL is part
 * of the cluster's timeline history.  It checks twice, because only a stopped
 * server shows where its WAL ends.  A marker outside PGDATA records the
 * original state.  This code must never remove data, and on any failure leaves
 * the server as it was, running if it was running.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/rejoin.h"
#include "core/texts.h"
#include "host/postgres_setting.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/log.h"
#include "postgres/postgres_alone.h"
#include "takeover/manager.h"
#include "work_internal.h"

#define RAN	"it was running\n"
#define RAN_NOT "it was stopped\n"

/* ---- checks before an adoption ---- */

/*
 * The pg_control of a running server understates where its WAL ends, but is
 * enough to detect most problems before the server is stopped.
 */
static int
plan(const struct postgres *pg, const struct state *state,
    const struct postgres_control *control, char *errmsg)
{
	struct rejoin_found found = { .why = "" };
	struct rejoin_wal wal = { 0 };
	char unread[ERRMSG_MAX];
	enum rejoin plan;
	uint32_t parent;

	wal.timeline = control->min_recovery_timeline > control->timeline ?
	    control->min_recovery_timeline :
	    control->timeline;
	wal.end = lsn_max(control->min_recovery_lsn, control->checkpoint_lsn);
	/* If there is no history file, wal.begin stays 0. */
	(void)postgres_timeline_begin(pg, wal.timeline, &parent, &wal.begin,
	    unread);
	plan = rejoin_plan(state, &wal, &found);
	if (plan == REJOIN_ATTACH)
		return 0;
	return fail(errmsg,
	    "\"%s\" cannot become a standby as it is (%s): "
	    "%s",
	    pg->data_dir, rejoin_name(plan), found.why);
}

int
work_check_standby(const struct postgres *pg, const struct state *state,
    char *errmsg)
{
	const char *dir = pg->data_dir;
	struct postgres_control control;

	if (postgres_read_control(pg, &control, errmsg) != 0)
		return -1;
	if (!control.exists)
		return fail(errmsg,
		    "\"%s\" is not a data directory, so there is nothing "
		    "to adopt",
		    dir);
	if (control.system_identifier != state->system_identifier)
		return fail(errmsg,
		    "\"%s\" belongs to another database system (identifier "
		    "%llu)",
		    dir, (unsigned long long)control.system_identifier);
	if (!postgres_is_standby_configured(pg))
		return fail(errmsg,
		    "\"%s\" is not a standby: it has no standby.signal", dir);
	return plan(pg, state, &control, errmsg);
}

/* Another cluster manager may have started since the host was inspected. */
static int
check(const struct postgres *pg, const struct state *state, char *errmsg)
{
	struct manager manager = { 0 };
	struct findings found = { 0 };

	manager_find(pg->data_dir, &manager);
	manager_judge_now(pg->data_dir, &manager, &found);
	return found.failed > 0 ? fail(errmsg, "%s", found.first) :
				  work_check_standby(pg, state, errmsg);
}

/* ---- making and undoing the changes ---- */

/* Records the server's current state, so that give_back() can restore it. */
static int
note(const struct postgres *pg, bool running, char *errmsg)
{
	char *text = NULL, *marker = NULL;
	int result;

	if (postgres_note_alone(pg, errmsg) != 0 ||
	    former_slots_note(pg, errmsg) != 0 ||
	    file_load(PATH_JOIN(pg->data_dir, POSTGRES_AUTO_CONF), &text,
		errmsg) < 0)
		return -1;
	if (asprintf(&marker, "%s%s", running ? RAN : RAN_NOT,
		text != NULL ? text : "") < 0)
		result = fail(errmsg, "out of memory");
	else
		result = marker_write(pg->state_dir, MARKER_ADOPT, marker,
		    errmsg);
	free(marker);
	free(text);
	return result;
}

/* Undoes the adoption.  The server must be stopped. */
static int
give_back(const struct postgres *pg, char *errmsg)
{
	char changes[2048], *text = NULL;
	const char *before;
	int result = -1;
	bool ran;

	if (file_load(MARKER_PATH(pg->state_dir, MARKER_ADOPT), &text,
		errmsg) != 0)
		return -1;
	ran = text_starts(text, RAN);
	before = strchr(text, '\n');
	if (before != NULL &&
	    file_replace(PATH_JOIN(pg->data_dir, POSTGRES_AUTO_CONF),
		before + 1, 0600, errmsg) == 0 &&
	    postgres_give_back(pg, changes, sizeof(changes), errmsg) == 0 &&
	    manager_lock_out(pg->data_dir, pg->state_dir, false, errmsg) == 0 &&
	    (!ran || postgres_start_alone(pg, errmsg) == 0))
		result = marker_remove(pg->state_dir, MARKER_ADOPT, errmsg);
	free(text);
	return result;
}

static int
take(const struct postgres *pg, const struct files *files, char *errmsg)
{
	char changes[2048];

	if (manager_lock_out(pg->data_dir, pg->state_dir, true, errmsg) != 0 ||
	    work_write_files(pg, files, errmsg) != 0 ||
	    postgres_take_over(pg, false, changes, sizeof(changes), errmsg) !=
		0)
		return -1;
	log_info("clone", "PostgreSQL was adopted: %s", changes);
	return 0;
}

int
work_adopt(const struct postgres *pg, const struct adopt_work *adopt,
    char *errmsg)
{
	int begun = marker_exists(pg->state_dir, MARKER_ADOPT, errmsg);
	char why[ERRMSG_MAX];

	if (begun < 0 || file_record_forget(pg->state_dir, errmsg) != 0 ||
	    (begun == 0 &&
		(check(pg, &adopt->state, errmsg) != 0 ||
		    note(pg, postgres_is_running(pg, NULL), errmsg) != 0)))
		return -1;
	if (postgres_stop_alone(pg, POSTGRES_ALONE_MS, errmsg) == 0 &&
	    check(pg, &adopt->state, errmsg) == 0 &&
	    take(pg, &adopt->files, errmsg) == 0)
		return 0;
	if (give_back(pg, why) != 0)
		log_error("clone",
		    "could not restore the standby to its previous state: %s",
		    why);
	return -1;
}

int
work_end_adoption(const struct postgres *pg, const struct end_work *end,
    char *errmsg)
{
	if (!end->keep)
		return give_back(pg, errmsg);
	former_slots_drop(pg, &end->servers);
	return marker_remove(pg->state_dir, MARKER_ADOPT, errmsg);
}
