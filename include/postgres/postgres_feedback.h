/*
 * postgres_feedback.h - withdraws the hot standby feedback that a slot holds.
 */
#ifndef FAILOVERD_POSTGRES_FEEDBACK_H
#define FAILOVERD_POSTGRES_FEEDBACK_H

#include "postgres/postgres.h"

/*
 * Clears xmin and catalog_xmin of an inactive physical slot of the local
 * server.  The slot is neither dropped nor moved, so its WAL stays reserved.
 * Needs a free walsender for a moment.  Returns 0, or -1 with errmsg, for
 * example if a standby has begun to use the slot.  [worker]
 */
int postgres_clear_feedback(const struct postgres *pg, const char *slot,
    char *errmsg);

#endif
