/*
 * sequence_watch.h - the primary writes the sequences of each new database to the
 * WAL.
 *
 * From version 15 on, CREATE DATABASE copies a sequence with its count of values
 * that need no WAL record, so a standby never learns of up to 32 of them.  A
 * checkpoint would only make the next nextval() write a record, and there may be
 * none before a failover.
 */
#ifndef FAILOVERD_SEQUENCE_WATCH_H
#define FAILOVERD_SEQUENCE_WATCH_H

#include <jansson.h>

#include "execute/server.h"
#include "lib/background.h"

/* This is all zero at first. */
struct sequence_watch {
	struct background rounds;
	uint64_t catalog_hash; /* of the databases at the last round */

	/* The remaining members belong to the worker during a round. */
	struct postgres pg;
	/*
	 * This maps the OID of each database to true if it is done, or else to the
	 * set of its sequences that are.  It is NULL before the first round.
	 */
	json_t *databases;
};

void sequence_watch_turn(struct sequence_watch *watch,
    const struct server *server);

#endif
