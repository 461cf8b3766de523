/*
 * origins.h - finds out from which addresses the members connect.
 */
#ifndef FAILOVERD_ORIGINS_H
#define FAILOVERD_ORIGINS_H

#include "consensus/local.h"
#include "consensus/node_asker.h"
#include "execute/origin_table.h"

struct origins {
	struct local *local;
	struct origin_table *table;	/* the server's, which it fills */
	struct origin *refused;		/* the server's: to be told */
	const struct node_asker *asker;
	bool begun;			/* the file has been read */
	struct {
		uint32_t id;
		char host[ADDRESS_MAX_LEN + 1];
		monotime_t looked;
	} names[MEMBERS_MAX];
	unsigned name_count;
	uv_getaddrinfo_t lookup;
	char node[NAME_MAX_LEN + 1];	/* whose name is being looked up */
	bool looking, saving, unsaved;
	monotime_t told;		/* the others, when last ... */
	unsigned told_links;		/* ... and how many were there */
};

/* Every beat: looks names up, one at a time, never in the loop. */
void	origins_turn(struct origins *origins);
/* Another member says from where it connects to this one. */
void	origins_heard(struct origins *origins, const char *node,
	    const char *number);

#endif
