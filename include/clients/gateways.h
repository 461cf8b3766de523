/*
 * gateways.h - the agent's side of failover-gateway(8).
 *
 * Each gateway calls every agent.  Nothing that a gateway sends is replicated, and
 * it can delay only a planned stop, for at most pause_wait.
 */
#ifndef FAILOVERD_GATEWAYS_H
#define FAILOVERD_GATEWAYS_H

#include <jansson.h>

#include "lib/agent_parts.h"

/* This row of SECTION_SECRETS has the seed, and after a blank any previous one. */
#define GATEWAY_SEEDS_ROW "gateway"
#define GATEWAY_SEED_SIZE 44

struct peers;
struct state;
struct assessment;

struct gateway_seeds {
	char current[GATEWAY_SEED_SIZE], previous[GATEWAY_SEED_SIZE];
};

struct gateway_seeds gateway_seeds(const struct state *state);

typedef bool gateway_offer_fn(const struct control_parts *parts);

/* Reads the secrets that the user has given to this node, so it blocks. */
struct gateways *gateways_new(const struct control_parts *parts,
    gateway_offer_fn *offers_writes, gateway_offer_fn *offers_reads,
    gateway_offer_fn *is_unreadable);
void gateways_listen(struct gateways *gateways, struct peers *port);
void gateways_turn(struct gateways *gateways);
/* Reports whether gateways pool, and for which step of a job they are paused. */
void gateways_fill_report(const struct gateways *gateways,
    struct report *report);
/* Returns true while gateways are calling again after a change of the secrets. */
#define GATEWAYS_RETURN_MS 4000
bool gateways_may_return(const struct gateways *gateways);
/*
 * Warns of gateways that cannot serve or have vanished.  Call it before the nodes'
 * checks are added, whose older finding it replaces.  gateways may be NULL.
 */
void gateways_warn(const struct gateways *gateways, struct assessment *s);
/* Returns the list of those that are connected.  gateways may be NULL. */
json_t *gateways_json(const struct gateways *gateways);
/* Adds as much of that list to a status as an answer has room for. */
void gateways_add_status(const struct gateways *gateways, json_t *data);

#endif
