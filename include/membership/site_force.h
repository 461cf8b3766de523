/*
 * site_force.h - an agent's part in force-quorum.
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
/* Returns true if this node has a state from which a generation can begin. */
bool site_force_has_state(const struct local *local);
/* Returns true if a force-quorum on this node would keep the other members. */
bool site_force_keeps_members(const struct local *local);
/* Makes the plan of one that would not.  The plan points to *own. */
void site_force_plan_alone(const struct local *local,
    const struct report *report, struct force_answer *own,
    struct force_plan *plan);
/*
 * Returns true if the answer of that node can go into this node's plan.  A node
 * that could go on from a later state is noted as the successor.
 */
bool site_force_takes_answer(struct local *local, const char *node,
    const struct force_answer *answer);

#endif
