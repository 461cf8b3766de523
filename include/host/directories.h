/*
 * directories.h - state_dir and run_dir: may the agent use them?
 */
#ifndef FAILOVERD_DIRECTORIES_H
#define FAILOVERD_DIRECTORIES_H

#include <stdbool.h>
#include <sys/types.h>

#include "lib/conf.h"

/*
 * Who the agent with that configuration runs as, seen by whoever checks it:
 * the owner of the data directory, else the caller, unless that is root, who it
 * never is: then (uid_t)-1, not known.
 */
uid_t	directories_user(const struct conf *conf);

/*
 * 0 if an agent of that user can keep its state, its sockets and its secrets
 * there, else -1 with errmsg, which names the command that helps.  With make a
 * directory that is missing is created, with mode 0700; without, it is no error,
 * because whoever starts the agent makes it.
 */
int	directories_check(const struct conf *conf, uid_t user, bool make,
	    char *errmsg);

#endif
