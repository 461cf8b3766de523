/*
 * status_progress.h - tells work that is under way and on time from a problem.
 *
 * While such work lasts, its entry in "warnings" has the member "in_progress"
 * and suggests no command.  The entry becomes an ordinary warning when the work
 * is late or has failed.
 */
#ifndef FAILOVERD_STATUS_PROGRESS_H
#define FAILOVERD_STATUS_PROGRESS_H

#include "status/status_internal.h"

/* No command waits for the work, for example because it may take hours. */
#define NOT_AWAITED (-1)

struct status_progress {
	bool on_time;
	int64_t elapsed_ms; /* since the work began, or NOT_AWAITED */
	const char *node;   /* the node that does the work, or NULL */
};

/* Like status_warn(), but "command" is suggested only if the work is late. */
__attribute__((format(printf, 5, 6))) void status_warn_if_late(struct status *s,
    struct status_progress progress, bool degrades, const char *command,
    const char *format, ...);

/* Returns the progress of work that began at "since" and may take limit_ms. */
struct status_progress status_progress_since(const struct status *s,
    monotime_t since, int64_t limit_ms);
/*
 * Returns the progress of an interruption of writes that a switchover or a
 * restart causes, or of the moment in which any interruption ends.
 */
struct status_progress status_progress_of_interruption(const struct status *s);
/*
 * Tells whether the primary started so recently that standbys may still be
 * connecting.
 */
struct status_progress status_progress_of_primary(const struct status *s);
/* Returns the progress of a standby on its way to following the primary. */
struct status_progress status_progress_of_standby(const struct status *s,
    const struct member *member);
/*
 * Returns the progress of the standby that most recently set out to follow the
 * primary.  If "synchronous" is true, considers only the standbys that may
 * acknowledge commits.
 */
struct status_progress status_progress_of_standbys(const struct status *s,
    bool synchronous);

#endif
