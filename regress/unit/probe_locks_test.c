/*
 * probe_locks_test.c - tests that only a second session counts as a role that locks
 * the catalogs again.
 */
#include "../../src/postgres/sql/probe_locks.h"

#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tap.h"

static struct locks locks;

/* The child stands for a backend that takes long to exit. */
static pid_t
start_session(void)
{
	const pid_t pid = fork();

	if (pid != 0)
		return pid;
	for (;;)
		pause();
}

static void
probe_finds(pid_t holder, pid_t waiter, int64_t at_ms)
{
	PGresAttDesc columns[3] = { 0 };
	PGresult *result = PQmakeEmptyPGresult(NULL, PGRES_TUPLES_OK);
	char pids[32];

	if (waiter == 0)
		snprintf(pids, sizeof(pids), "%d", (int)holder);
	else
		snprintf(pids, sizeof(pids), "%d %d", (int)holder, (int)waiter);
	PQsetResultAttrs(result, 3, columns);
	for (int i = 0; i < 3; i++)
		PQsetvalue(result, 0, i, pids, i == 0 ? (int)strlen(pids) : 0);
	locks_take(&locks, getpid(), result, monotime_from_ms(at_ms));
	PQclear(result);
}

int
main(void)
{
	pid_t sessions[2];

	(void)signal(SIGTERM, SIG_IGN);
	for (int i = 0; i < 2; i++)
		sessions[i] = start_session();
	if (!ok(sessions[0] > 0 && sessions[1] > 0, "two sessions run"))
		return done_testing();
	probe_finds(sessions[0], 0, 1000);
	ok(strstr(locks.event, "terminating") != NULL, "the first is an event");
	probe_finds(sessions[0], 0, 1200);
	ok(locks.holder[0] == '\0', "it is no finding while it exits");
	probe_finds(sessions[1], 0, 1400);
	ok(strstr(locks.holder, "again and again") != NULL, "the second is");

	locks_forget(&locks);
	probe_finds(sessions[0], sessions[1], 2000);
	probe_finds(sessions[1], 0, 2200);
	ok(locks.holder[0] == '\0', "two sessions may exit one after another");

	locks_forget(&locks);
	probe_finds(sessions[0], 0, 3000);
	probe_finds(sessions[0], sessions[1], 3200);
	ok(strstr(locks.holder, "again and again") != NULL,
	    "a session that is slow to exit does not hide a new one");
	locks_forget(&locks);
	for (int i = 0; i < 2; i++) {
		kill(sessions[i], SIGKILL);
		waitpid(sessions[i], NULL, 0);
	}
	return done_testing();
}
