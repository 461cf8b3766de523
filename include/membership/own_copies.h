/*
 * own_copies.h - keeps the node's keys and secrets in memory, and writes a file
 * again that something else has removed or spoilt.
 */
#ifndef FAILOVERD_OWN_COPIES_H
#define FAILOVERD_OWN_COPIES_H

#include "lib/conf.h"
#include "lib/fingerprint.h"

#define OWN_COPIES_COUNT (REPOSITORIES_MAX + 8)

/* It is all zero at first. */
struct own_copies {
	/* The caller names the files of the repositories' secrets. */
	char repositories[REPOSITORIES_MAX][48];
	char *texts[OWN_COPIES_COUNT];
	unsigned writes;
	struct fingerprint_result files;
};

/*
 * Returns 0 if a start could load the certificate, or -1 with errmsg.  writes
 * counts the agent's own changes of the files, none of which may be under way.
 * *mended gets the name of a file that was written again.  Runs in WORKERS_STATE.
 */
int own_copies_check(struct own_copies *copies, const struct conf *conf,
    unsigned writes, const char **mended, char *errmsg);

#endif
