/*
 * site_force.h - an agent's part in a force-quorum that keeps the members.
 */
#ifndef FAILOVERD_SITE_FORCE_H
#define FAILOVERD_SITE_FORCE_H

#include "core/force_plan.h"
#include "membership/state_rollback.h"

/* Returns the end of a node's WAL, as far as its report shows it. */
struct position site_force_position(const struct state *state,
    const struct report *report);
/* Fills in what this node says to force-quorum, from its own report. */
void site_force_answer(const struct local *local, const struct report *report,
    struct force_answer *answer);
/*
 * Begins the new generation on this node, with the results of raftio_force().
 * After a success, the caller must drop all links at once.
 */
int site_force_run(struct local *local, const struct command *command,
    char *errmsg);
/*
 * Gives up this node's identity once it has heard of a later generation and its
 * PostgreSQL has stopped, so that the node can rejoin.  Must be called in every
 * main loop iteration.  Returns true if the identity was given up just now.
 */
bool site_force_follow(struct standing *standing, bool is_stopped);

#endif
