/*
 * neighbour.h - ARP (RFC 5227) and neighbour discovery (RFC 4861) for the
 * virtual IP, on the Ethernet interface with that index.
 */
#ifndef FAILOVERD_NEIGHBOUR_H
#define FAILOVERD_NEIGHBOUR_H

#include "lib/ip_address.h"

#define MAC_TEXT_SIZE	18

/* Tells the subnet that this host has the address.  0, or -1 with errmsg. */
int	neighbour_announce(const struct ip_address *address, unsigned index,
	    char *errmsg);
/*
 * Asks the subnet for the address, for up to 0.3 s.  Returns 1 and the hardware
 * address of another host that has it, 0 if none answers, or -1 with errmsg.
 */
int	neighbour_find(const struct ip_address *address, unsigned index,
	    char owner[MAC_TEXT_SIZE], char *errmsg);

#endif
