/*
 * gateway_facts.h - what gateways must know about this node's PostgreSQL.
 */
#ifndef FAILOVERD_GATEWAY_FACTS_H
#define FAILOVERD_GATEWAY_FACTS_H

#include <jansson.h>

#include "core/limits.h"
#include "lib/agent_parts.h"

struct gateway_facts {
	const struct control_parts *parts;
	bool is_asking;
	monotime_t ask_at;
	unsigned failures; /* in a row */
	char error[ERRMSG_MAX];
	uint32_t pause_max_ms;
	/*
	 * The last answer, or NULL.  It has "trusting_rule", "connections", the
	 * "users" with their verifiers, and a sentence about an "unserved" role.
	 */
	json_t *found;
	uint64_t
	    pool_mark; /* changes with the result of gateway_facts_for_pool() */
};

/* Asks PostgreSQL again if that is due. */
void gateway_facts_turn(struct gateway_facts *facts);
/* Returns the message that a gateway needs for its PgBouncer, or NULL. */
json_t *gateway_facts_for_pool(const struct gateway_facts *facts,
    const char *host);
/* Notes the findings about pools of that total size; 0 ends them. */
void gateway_facts_judge(const struct gateway_facts *facts,
    json_int_t pool_size);

#endif
