/*
 * directories.h - checks the owner and permissions of state_dir and run_dir.
 */
#ifndef FAILOVERD_DIRECTORIES_H
#define FAILOVERD_DIRECTORIES_H

#include <sys/types.h>

#include "lib/conf.h"

/*
 * Returns the user that an agent with this configuration is expected to run as:
 * the owner of the data directory, or else the calling user.  The agent never
 * runs as root, so if both are root, the result is (uid_t)-1 for "unknown".
 */
uid_t directories_user(const struct conf *conf);

/*
 * Checks that an agent running as user can safely keep its state, sockets and
 * secrets in state_dir and run_dir.  Returns 0, or -1 with an errmsg that names
 * the command to fix the problem.  If make is true, a missing directory is
 * created with mode 0700.  Otherwise a missing directory is not an error,
 * because it is created when the agent is started.
 */
int directories_check(const struct conf *conf, uid_t user, bool make,
    char *errmsg);

#endif
