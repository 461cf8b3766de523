/*
 * own_files.h - removes the agent's files from state_dir, and no others.
 *
 * Users keep keys and notes there too.  So only the names that the agent writes are
 * removed, and never a file that a key of failoverd.conf names.  Logs stay.
 */
#ifndef FAILOVERD_OWN_FILES_H
#define FAILOVERD_OWN_FILES_H

#include "lib/conf.h"

enum own_files {
	OWN_STATE = 1,
	OWN_SECRETS = 2,
	OWN_CERTIFICATES = 4,
	OWN_TRACES = 8 /* logs, caches, sockets and locks */
};

/*
 * Returns true if the agent makes an entry of that name in state_dir or run_dir, and
 * it holds nothing of the user's.
 */
bool own_files_include(const char *name);

/*
 * Fails only if state_dir cannot be read, and logs whatever else has to stay.  A
 * removal that is repeated later could hit the files of a new cluster.  [worker]
 */
int own_files_remove(const struct conf *conf, unsigned kinds, char *errmsg);

#endif
