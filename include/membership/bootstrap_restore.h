/*
 * bootstrap_restore.h - an `init --from-repository`, as its clients follow it.
 *
 * A restore takes hours and goes on when its client is gone, so its progress
 * and its outcome are kept here for whoever runs the command again.
 */
#ifndef FAILOVERD_BOOTSTRAP_RESTORE_H
#define FAILOVERD_BOOTSTRAP_RESTORE_H

#include <jansson.h>
#include <pthread.h>
#include <stdbool.h>

struct bootstrap_restore {
	pthread_mutex_t lock;	/* protects lines */
	json_t *lines;		/* of progress; the worker appends */
	json_t *result;		/* of failover-backup; the worker's until the
				 * outcome is set */
	/* Only the loop uses these. */
	json_t *args;		/* of the request that began the restore */
	json_t *outcome;	/* {"exit", "text", "hint"}; NULL while it runs */
	bool reported;		/* a client has been given the outcome */
};

#endif
