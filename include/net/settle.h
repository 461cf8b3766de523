/*
 * settle.h - waits until `status` no longer shows the passing effects of a
 * command that has changed the cluster.
 */
#ifndef FAILOVERD_SETTLE_H
#define FAILOVERD_SETTLE_H

#include <jansson.h>
#include <stdint.h>

struct settle {
	/* when the command began, by clock_now_ms(); older work is ignored */
	int64_t begun_ms;
	/* a node whose work is awaited however old it is, or NULL */
	const char *node;
	/* Returns a new reference to the data of `status`, or NULL. */
	json_t *(*ask)(void *arg);
	/* Sleeps, and returns false if the user no longer wants to wait. */
	bool (*pause)(void *arg, int64_t ms);
	/* Prints a line of progress. */
	void (*say)(const char *text);
	void *arg;
};

/*
 * Waits for a limited time, and says what is still in progress if that time
 * runs out.  Returns the status that showed the work as finished, which the
 * caller releases, or NULL if there was no such status.
 */
json_t *settle_wait(const struct settle *settle);

#endif
