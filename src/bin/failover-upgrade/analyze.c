/*
 * analyze.c - gives the new primary the statistics that pg_upgrade has not
 * carried over.
 */
#include <stdlib.h>

#include "lib/stop_point.h"
#include "postgres/postgres_session.h"
#include "upgrade_run.h"

/* From this version on, pg_upgrade carries the statistics of columns. */
#define CARRIES_STATISTICS 18

int
work_analyze(struct upgrade_run *run)
{
	const char *const argv[] = { "vacuumdb", "--all", "--analyze-in-stages",
		"--no-password", "--jobs=2",
		run->pg.major >= CARRIES_STATISTICS ? "--missing-stats-only" :
						      NULL,
		NULL };
	PGconn *conn = postgres_connect(&run->pg, SESSION_MAINTENANCE,
	    run->errmsg);

	if (conn == NULL || collations_restore(run, conn) != 0) {
		PQfinish(conn);
		return -1;
	}
	postgres_session_export(run->pg.major, SESSION_PROGRAM);
	(void)setenv("PGHOST", PQhost(conn), 1);
	(void)setenv("PGPORT", PQport(conn), 1);
	(void)setenv("PGUSER", PQuser(conn), 1);
	if (run->pg.agent_passfile[0] != '\0')
		(void)setenv("PGPASSFILE", run->pg.agent_passfile, 1);
	PQfinish(conn);
	STOP_POINT(run->conf.state_dir, "upgrade-analyzing");
	return programs_run(run, run->pg.bin_dir, argv,
	    PATH_JOIN(run->pg.run_dir, "analyze.log"));
}
