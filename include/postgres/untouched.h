/*
 * untouched.h - does a data directory hold anything of anybody's?
 *
 * Debian's packages make a cluster as soon as they are installed.  One in
 * which nobody has ever made anything may be used, or make room for another;
 * one with anything in it is its owner's.
 */
#ifndef FAILOVERD_UNTOUCHED_H
#define FAILOVERD_UNTOUCHED_H

#include <stdbool.h>
#include <stddef.h>

/*
 * Runs a program of PostgreSQL's without a shell: its exit status, or -1 with
 * errmsg.  out: what it writes, NUL terminated.
 */
typedef int untouched_run_fn(const char *const argv[], char *out, size_t size,
	    char *errmsg);

/*
 * True: no database but the three, no role but the superuser, no object, no
 * slot and no setting of anybody's is in data_dir.  Its configuration
 * elsewhere, as in /etc/postgresql, does not count: it is not in the way.
 * False: why says what is there, or what could not be found out, which
 * counts as somebody's.  A running server is asked as superuser over its
 * socket.  Changes nothing.  [worker]
 */
bool	untouched_look(const char *data_dir, const char *bin_dir,
	    const char *superuser, untouched_run_fn *run, char *why);

#endif
