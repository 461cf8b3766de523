/*
 * configuration_keeper.h - keeps this node in step with the cluster-wide
 * PostgreSQL configuration: fetches the document if the node does not have it,
 * and installs it.
 */
#ifndef FAILOVERD_CONFIGURATION_KEEPER_H
#define FAILOVERD_CONFIGURATION_KEEPER_H

#include "consensus/node_asker.h"
#include "execute/server.h"

/*
 * Initialize a keeper by zeroing it and setting server and asker, which must
 * outlive it.
 */
struct configuration_keeper {
	struct server *server;
	const struct node_asker *asker;
	/* waiting for a worker or for another agent */
	bool busy;
	/* version whose document is stored on this node */
	struct configuration_id stored;
	struct configuration_id installed;
	/* postmaster that was running at the last installation */
	pid_t postmaster;
	/* the node's files must be checked again */
	bool recheck;
	/* The last installation came before the postmaster had its PID file. */
	bool was_skipped;
	/* Another node has been the primary since the rules were last checked. */
	bool was_standby;
	/* The primary's agent is of a release that does not share its rules. */
	bool list_may_be_stale;
	bool is_sharing; /* This primary may be committing its rules. */
	/* It has committed them in this version, which it has yet to apply. */
	uint64_t shared_version;
	uint32_t next_source; /* index of the member to ask next */
	monotime_t failed_at, failing_since;
	char error[TEXT_MAX_LEN + 1];
};

/*
 * Called on every main loop iteration, before the node's current order is
 * carried out.
 */
void configuration_keeper_turn(struct configuration_keeper *keeper);
/*
 * Asks the keeper to compare the node's files with the cluster-wide
 * configuration again.
 */
void configuration_keeper_recheck(struct configuration_keeper *keeper);
/*
 * Returns true once the keeper has finished updating the node's files or has
 * been failing for a while.  keeper->error is non-empty in the latter case.
 */
bool configuration_keeper_is_done(const struct configuration_keeper *keeper);
void configuration_keeper_fill_report(const struct configuration_keeper *keeper,
    struct report *report);

#endif
