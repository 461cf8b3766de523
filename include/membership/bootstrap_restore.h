/*
 * bootstrap_restore.h - the state of `init --from-repository`, for the clients
 * that follow it.
 *
 * A restore takes hours and continues after its client disconnects, so its
 * progress and outcome are kept for a client that runs the command again.
 */
#ifndef FAILOVERD_BOOTSTRAP_RESTORE_H
#define FAILOVERD_BOOTSTRAP_RESTORE_H

#include <jansson.h>
#include <pthread.h>

struct bootstrap_restore {
	pthread_mutex_t lock; /* protects lines */
	json_t *lines;	      /* progress lines, appended by the worker */
	/*
	 * Summary of the restore.  Only the worker thread may access it until
	 * the member "outcome" is set.
	 */
	json_t *result;
	/* Only the main loop uses the remaining members. */
	/* arguments of the request that started the restore */
	json_t *args;
	/* {"exit", "text", "hint"}; NULL while the restore runs */
	json_t *outcome;
	bool reported; /* a client has been given the outcome */
};

/* The restore leaves this file in the data directory; see check_backups.h. */
#define NO_BACKUPS_FILE "failoverd.no-backups"

#endif
