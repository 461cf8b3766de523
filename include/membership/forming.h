/*
 * forming.h - an agent with a join secret asks its peers until it is a member of
 * a cluster that admits applications.  The rules are in core/forming_rule.h.
 */
#ifndef FAILOVERD_FORMING_H
#define FAILOVERD_FORMING_H

#include <jansson.h>

#include "lib/agent_parts.h"

/* This tells a container why its agent does nothing. */
#define NO_JOIN_SECRET_HINT                                                    \
	"To form or join a cluster, set FAILOVERD_PEERS and "                  \
	"FAILOVERD_JOIN_SECRET, or run failoverctl init. For a single "        \
	"server, unset FAILOVERD_CLUSTER."

struct forming;
struct peers;

/*
 * Reads what this node has stored, and removes an attempt that was given up.  Call
 * it before the store is opened.  Blocks.  Returns NULL with errmsg on failure.
 */
struct forming *forming_new(const struct control_parts *parts,
    const char *failoverctl, char *errmsg);
/* From now on, the agent answers callers with the join secret or a token. */
void forming_listen(struct forming *f, struct peers *peers);
/* Reads the join secret, and begins to ask the peers. */
void forming_start(struct forming *f);

/*
 * Returns why applications are not admitted yet, or NULL if they are.  f may be
 * NULL.
 */
const char *forming_obstacle(const struct forming *f);
/* These two need an obstacle.  The caller owns the object. */
const char *forming_hint(const struct forming *f);
json_t *forming_json(const struct forming *f);

#endif
