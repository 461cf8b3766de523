/*
 * postgres_terminate.h - ends a process of PostgreSQL without a session.
 */
#ifndef FAILOVERD_POSTGRES_TERMINATE_H
#define FAILOVERD_POSTGRES_TERMINATE_H

#include <sys/types.h>

/*
 * Does what pg_terminate_backend() does, also while locks or a shutdown keep all
 * sessions out.  The caller decides whom to end.  The pid may be stale, because only
 * a present child of that postmaster is signalled.  Returns true if the signal was
 * sent, and does not wait for the exit, so the main loop may call this.
 */
bool postgres_terminate(pid_t postmaster, pid_t pid);

#endif
