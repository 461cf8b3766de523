/*
 * interface.h - the virtual IP on the network interfaces of this host.
 *
 * The functions return 0, or -1 with errmsg.
 */
#ifndef FAILOVERD_INTERFACE_H
#define FAILOVERD_INTERFACE_H

#include "lib/ip_address.h"

/*
 * Where the virtual IP belongs on this host.  Interfaces are identified by
 * index, and 0 means none.
 */
struct interface {
	/* interface with the narrowest subnet that contains the address */
	unsigned index;
	unsigned prefix; /* prefix length of the narrowest subnet */
	/* interface on which failover-ip has added the address */
	unsigned held_on;
	/* the host has the address, but not from failover-ip */
	bool foreign;
};

int interface_find(const struct ip_address *address, struct interface *found,
    char *errmsg);
/* Adds or renews the address; the kernel removes it after lifetime_ms. */
int interface_add(const struct ip_address *address, unsigned index,
    int64_t lifetime_ms, char *errmsg);
int interface_remove(const struct ip_address *address, unsigned index,
    char *errmsg);

#endif
