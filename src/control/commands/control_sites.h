/*
 * control_sites.h - the agent's side of the commands about sites.
 */
#ifndef FAILOVERD_CONTROL_SITES_H
#define FAILOVERD_CONTROL_SITES_H

#include "../control_internal.h"
#include "core/force_plan.h"

/* ---- control_site.c ---- */
void control_site(struct request *r);
/*
 * Reads the argument "site" for a new member.  Returns false if the request has
 * been refused, or will be run again once the format level has risen.
 */
bool request_new_site(struct request *r, char site[NAME_MAX_LEN + 1]);

/* ---- sync_site.c ---- */
/*
 * Returns false if the sites cannot meet the settings and the request has been
 * refused, or if it will be run again.  Otherwise the request remembers what the
 * settings will cost.
 */
bool sync_site_allows(struct request *r, const struct settings *wanted);
/* These return that cost and a warning about it, or "". */
const char *sync_site_cost(const struct request *r);
const char *sync_site_warning(const struct request *r);

/* ---- site_loss.c ---- */
/* Adds the lines that tell the operator what an allowed plan gives up. */
void site_loss_of_force(const struct state *state,
    const struct force_plan *plan, struct trace *trace);
/* Those of the lines that do not depend on sites. */
void site_loss_of_history(const struct state *state,
    const struct force_plan *plan, struct trace *trace);
/* The lines for a failover to that member.  Adds nothing without sites. */
void site_loss_of_failover(const struct coordinator *coordinator,
    uint32_t member_id, struct trace *trace);
/* Sends such lines to a client that has not shown them already. */
void site_loss_announce(struct request *r, const struct trace *trace);

/* ---- force_answer.c ---- */
/* Returns this node's answer to force-quorum.  The caller owns it. */
json_t *force_answer_json(const struct request *r);
/* Returns false if the answer is not from a member of this generation. */
bool force_answer_read(struct local *local, const json_t *json,
    struct force_answer *answer);

/* ---- control_site_force.c ---- */
/* force-quorum in a cluster with sites, once all pings have been answered. */
void control_site_force(struct request *r);
/* Answers a request whose plan has the verdict FORCE_HAS_SUCCESSOR. */
void control_force_refuse_superseded(struct request *r);

/* ---- control_late.c ---- */
/* Returns true if the node holds late commits, and then answers "rejoin". */
bool control_rejoin_late(struct request *r, const struct member *member,
    const struct report *report);

#endif
