/*
 * analyze.c - gives the new primary the statistics that pg_upgrade has not
 * carried over.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/stop_point.h"
#include "postgres/postgres_session.h"
#include "upgrade_run.h"

/* From this version on, pg_upgrade carries the statistics of columns. */
#define CARRIES_STATISTICS 18

int
work_analyze(struct upgrade_run *run)
{
	char session[POSTGRES_SESSION_OPTIONS_MAX], log[LONG_PATH_MAX];
	char options[POSTGRES_SESSION_OPTIONS_MAX + 128];
	const char *const argv[] = { "vacuumdb", "--all", "--analyze-in-stages",
		"--no-password", "--jobs=2",
		run->pg.major >= CARRIES_STATISTICS ? "--missing-stats-only" :
						      NULL,
		NULL };
	PGconn *conn = session_to_node(run);

	if (conn == NULL || collations_restore(run, conn) != 0) {
		PQfinish(conn);
		return -1;
	}
	postgres_session_options(run->pg.major, SESSION_SUPERUSER, session);
	snprintf(options, sizeof(options),
	    "%s -c statement_timeout=0 -c lock_timeout=0 "
	    "-c synchronous_commit=local",
	    session);
	(void)setenv("PGOPTIONS", options, 1);
	(void)setenv("PGHOST", PQhost(conn), 1);
	(void)setenv("PGPORT", PQport(conn), 1);
	(void)setenv("PGUSER", PQuser(conn), 1);
	if (run->pg.agent_passfile[0] != '\0')
		(void)setenv("PGPASSFILE", run->pg.agent_passfile, 1);
	PQfinish(conn);
	STOP_POINT(run->conf.state_dir, "upgrade-analyzing");
	return programs_run(run, run->pg.bin_dir, argv,
	    path_join(log, run->pg.run_dir, "analyze.log"));
}
