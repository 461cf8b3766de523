/*
 * configuration_keeper.h - keeps this node at the agreed PostgreSQL
 * configuration: fetches a text that it lacks, and installs it.
 */
#ifndef FAILOVERD_CONFIGURATION_KEEPER_H
#define FAILOVERD_CONFIGURATION_KEEPER_H

#include "consensus/node_asker.h"
#include "execute/server.h"

/* To be zeroed, and then given server and asker, which must outlive it. */
struct configuration_keeper {
	struct server *server;
	const struct node_asker *asker;
	bool busy;			/* a worker or another agent is awaited */
	struct configuration_id stored;	/* its text is on this node */
	struct configuration_id installed;
	pid_t postmaster;		/* that ran when it was installed */
	bool recheck;			/* the files are to be looked at again */
	uint32_t next_source;		/* index of the member to ask next */
	monotime_t failed_at, failing_since;
	char error[TEXT_MAX_LEN + 1];
};

/* Called every turn, before the order is carried out. */
void	configuration_keeper_turn(struct configuration_keeper *keeper);
/* Has the files compared with the agreed configuration once more. */
void	configuration_keeper_recheck(struct configuration_keeper *keeper);
/* Is that done?  keeper->error then says whether it has failed. */
bool	configuration_keeper_is_done(const struct configuration_keeper *keeper);
void	configuration_keeper_fill_report(
	    const struct configuration_keeper *keeper, struct report *report);

#endif
