/*
 * neighbour.h - ARP (RFC 5227) and neighbour discovery (RFC 4861) for the
 * virtual IP.  The "index" argument identifies the Ethernet interface.
 */
#ifndef FAILOVERD_NEIGHBOUR_H
#define FAILOVERD_NEIGHBOUR_H

#include "lib/ip_address.h"

#define MAC_TEXT_SIZE 18

/*
 * Announces to the subnet that this host has the address.  Returns 0, or -1
 * with errmsg set.
 */
int neighbour_announce(const struct ip_address *address, unsigned index,
    char *errmsg);
/*
 * Probes the subnet for the address for up to 0.3 s.  Returns 1 if another host
 * has the address, and stores that host's hardware address in owner.  Returns 0
 * if no host answers, or -1 with errmsg set.
 */
int neighbour_find(const struct ip_address *address, unsigned index,
    char owner[MAC_TEXT_SIZE], char *errmsg);

#endif
