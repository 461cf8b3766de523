/*
 * lease_client.h - the lease, as a voter and as its holder, and the guard's page.
 */
#ifndef FAILOVERD_LEASE_CLIENT_H
#define FAILOVERD_LEASE_CLIENT_H

#include "core/lease.h"
#include "core/pace.h"
#include "core/write_rate.h"
#include "execute/server.h"

struct lease_client {
	struct local *local;
	struct server *server;
	struct lease_voter voter;
	struct lease_message early_request;	/* of an epoch that is not
						 * known here yet; 0 = none */
	struct lease_holder holder;
	monotime_t renewed;		/* last request sent */
	monotime_t primary_heard;	/* its last request */
	struct pace pace;		/* how regularly those come */
	struct write_rate write_rate;	/* by the positions in them */
};

void	fence_renew(struct lease_client *lease);
void fence_message(struct lease_client *lease, const struct lease_message *m);
/* An entry has been applied: answers a request that came ahead of it. */
void	fence_applied(struct lease_client *lease);
/* Writes the page; begins the fast stop at half of the lease. */
void	fence_check(struct lease_client *lease);
/* The PostgreSQL of that epoch is gone: gives the lease up. */
void	fence_release(struct lease_client *lease, uint64_t epoch);
bool	fence_may_write(const struct lease_client *lease, uint64_t epoch);
/*
 * Has a majority granted the lease of the PostgreSQL that is read-write here
 * within `detect`?  Else it neither archives nor is offered to clients, long
 * before the lease ends.
 */
bool	fence_is_fresh(const struct lease_client *lease);
/* How long before the deadline the guard begins to kill. */
uint32_t fence_margin_ms(const struct lease_client *lease);

#endif
