/*
 * adopt.c - a PostgreSQL that is there already is taken over, and given back as
 * it was when that comes to nothing.
 *
 * The interruption is a fast stop and a start: what is dirty is written before
 * the stop, while clients go on, and what a stop then has still to do is
 * measured by a second checkpoint.  Must never leave a server stopped that
 * ran.
 */
#include "takeover/adopt.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/shorten.h"
#include "lib/clock.h"
#include "lib/log.h"
#include "lib/marker.h"
#include "postgres/postgres_alone.h"
#include "postgres/postgres_agent_access.h"
#include "takeover/manager.h"

#define START_MS	1000	/* the start of a server that was stopped */

int
adopt_measure(const struct postgres *pg, struct adopt_cost *cost,
    char *errmsg)
{
	PGconn *conn = postgres_connect(pg, SESSION_MAINTENANCE, errmsg);
	char sessions[24];
	monotime_t begun;
	int result = -1;

	memset(cost, 0, sizeof(*cost));
	if (sql_value(conn, "SELECT count(*) FROM pg_stat_activity "
	    "WHERE backend_type = 'client backend' AND pid <> "
	    "pg_backend_pid() AND application_name <> 'failoverd'", NULL,
	    sessions, sizeof(sessions), errmsg) != 0 ||
	    sql_execute(conn, "CHECKPOINT", errmsg) != 0)
		goto out;
	cost->sessions = strtol(sessions, NULL, 10);
	begun = monotime_now();
	if (sql_execute(conn, "CHECKPOINT", errmsg) != 0)
		goto out;
	cost->checkpoint_ms = monotime_diff_ms(monotime_now(), begun);
	cost->expected_ms = cost->checkpoint_ms + START_MS;
	result = 0;
out:
	PQfinish(conn);
	return result;
}

/* ---- the interruption, and the way back ---- */

int
adopt_stop(const struct postgres *pg, monotime_t *stopped, char *errmsg)
{
	struct adopt_cost cost;
	pid_t pid;

	if (postgres_note_alone(pg, errmsg) != 0 ||
	    marker_write(pg->state_dir, MARKER_ADOPTING, "", errmsg) != 0 ||
	    manager_lock_out(pg->data_dir, pg->state_dir, true, errmsg) != 0)
		return -1;
	if (!postgres_is_running(pg, &pid))
		return 0;
	/* While clients go on: the stop then has little left to write. */
	if (adopt_measure(pg, &cost, errmsg) != 0)
		log_warning("init", "could not run a checkpoint before "
		    "stopping PostgreSQL: %s",
		    errmsg);
	log_info("init", "stopping PostgreSQL (PID %d) to restart it under the "
	    "guard",
	    (int)pid);
	*stopped = monotime_now();
	return postgres_stop_alone(pg, POSTGRES_ALONE_MS, errmsg);
}

bool
adopt_is_under_way(const struct postgres *pg)
{
	return access(MARKER_PATH(pg->state_dir, MARKER_ADOPTING), F_OK) == 0;
}

int
adopt_keep(const struct postgres *pg, char *errmsg)
{
	return marker_remove(pg->state_dir, MARKER_ADOPTING, errmsg);
}

int
adopt_undo(const struct postgres *pg, char *said)
{
	char changes[2048], errmsg[ERRMSG_MAX], command[ERRMSG_MAX / 2];

	said[0] = '\0';
	if (!adopt_is_under_way(pg))
		return 0;
	/* A start that failed may have been followed by one as a standby. */
	if (!postgres_is_running(pg, NULL) &&
	    (postgres_set_standby(pg, false, errmsg) != 0 ||
	    postgres_make_agent_role(pg, false, errmsg) != 0))
		log_warning("init", "%s", errmsg);
	if (postgres_give_back(pg, changes, sizeof(changes), errmsg) != 0 ||
	    manager_lock_out(pg->data_dir, pg->state_dir, false, errmsg) != 0)
		log_error("init", "%s", errmsg);
	if (!postgres_ran_alone(pg))
		snprintf(said, ERRMSG_MAX, "PostgreSQL is unchanged");
	else if (postgres_is_running(pg, NULL) ||
	    postgres_start_alone(pg, errmsg) == 0)
		snprintf(said, ERRMSG_MAX, "PostgreSQL is running again as "
		    "before");
	else {
		log_error("init", "PostgreSQL could not be started again: %s",
		    errmsg);
		postgres_start_command(pg, command, sizeof(command));
		shorten_format(said, ERRMSG_MAX,
		    "PostgreSQL IS STOPPED and could "
		    "not be started again: %s. Run: %s", errmsg, command);
		return -1;
	}
	log_info("init", "%s", said);
	if (adopt_keep(pg, errmsg) != 0 ||
	    postgres_forget_alone(pg, errmsg) != 0)
		log_warning("init", "%s", errmsg);
	return 0;
}
