/*
 * postgres_terminate.c - ends a process of PostgreSQL by a signal.
 *
 * Unlike a cancel, a termination cannot be caught in SQL, and acknowledges no commit
 * that waits for a standby.  Unlike SIGKILL, it does not crash the server.
 */
#include "postgres/postgres_terminate.h"

#include <signal.h>

#include "guard/procfs.h"

/* To procfs_signal_child(), a parent of 0 would mean any parent. */
bool
postgres_terminate(pid_t postmaster, pid_t pid)
{
	return postmaster > 0 &&
	    procfs_signal_child(pid, postmaster, SIGTERM) == 0;
}
