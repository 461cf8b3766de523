/*
 * interface.h - the virtual IP on the network interfaces of this host.
 *
 * The functions return 0, or -1 with errmsg.
 */
#ifndef FAILOVERD_INTERFACE_H
#define FAILOVERD_INTERFACE_H

#include "lib/ip_address.h"

/* Interfaces are named by their index; 0 means none. */
struct interface {
	unsigned index;		/* has the narrowest subnet with the address */
	unsigned prefix;	/* the length of that subnet's prefix */
	unsigned held_on;	/* has the address, as failover-ip adds it */
	bool foreign;		/* somebody else gave this host the address */
};

int	interface_find(const struct ip_address *address,
	    struct interface *found, char *errmsg);
/* Adds or renews the address; the kernel removes it after lifetime_ms. */
int	interface_add(const struct ip_address *address, unsigned index,
	    int64_t lifetime_ms, char *errmsg);
int	interface_remove(const struct ip_address *address, unsigned index,
	    char *errmsg);

#endif
