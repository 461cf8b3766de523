/*
 * clone_facts.h - what a new host has to have for the data of the primary.
 */
#ifndef FAILOVERD_CLONE_FACTS_H
#define FAILOVERD_CLONE_FACTS_H

#include <jansson.h>

#include "consensus/node_asker.h"
#include "execute/server.h"

/*
 * Asks the primary, here or on its node: done comes once, from the loop or
 * from within, with {"data_bytes","wal_bytes","tablespaces":[{"location",
 * "bytes"}],"locales":[],"timezones":[],"libraries":[],"walsenders_free",
 * "slots_free"}, borrowed, or NULL when it does not answer.
 */
typedef void clone_facts_fn(void *arg, const json_t *facts);
void	clone_facts_ask(struct server *server, const struct node_asker *asker,
	    clone_facts_fn *done, void *arg);
/* The same of this node's PostgreSQL. */
void	clone_facts_here(struct server *server, clone_facts_fn *done,
	    void *arg);

#endif
