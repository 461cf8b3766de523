/*
 * origins.h - determines the IP addresses from which the members connect.
 */
#ifndef FAILOVERD_ORIGINS_H
#define FAILOVERD_ORIGINS_H

#include "consensus/local.h"
#include "consensus/node_asker.h"
#include "execute/origin_table.h"

struct origins {
	struct local *local;
	/* the server's table of addresses, which this module fills */
	struct origin_table *table;
	/*
	 * address of this host that a peer's pg_hba.conf has rejected; the
	 * server sets it, and this module reports it to that peer
	 */
	struct origin *refused;
	const struct node_asker *asker;
	/* the saved addresses have been loaded */
	bool begun;
	struct {
		uint32_t id;
		char host[ADDRESS_MAX_LEN + 1];
		monotime_t looked;
	} names[MEMBERS_MAX];
	unsigned name_count;
	uv_getaddrinfo_t lookup;
	/* member whose host name is being resolved */
	char node[NAME_MAX_LEN + 1];
	bool looking, saving, unsaved;
	/* when this node last sent its address to the peers */
	monotime_t told;
	/* number of links when the address was last sent */
	unsigned told_links;
};

/*
 * Called on every heartbeat.  Resolves the members' host names, one at a time
 * and in a worker thread.
 */
void origins_turn(struct origins *origins);
/*
 * Records the address from which another member reports that it connects to
 * this node.
 */
void origins_reported(struct origins *origins, const char *node,
    const char *number);

#endif
