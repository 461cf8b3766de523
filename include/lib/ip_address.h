/*
 * ip_address.h - a numeric IPv4 or IPv6 address.
 */
#ifndef FAILOVERD_IP_ADDRESS_H
#define FAILOVERD_IP_ADDRESS_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>

struct ip_address {
	uint8_t family;			/* AF_INET or AF_INET6 */
	uint8_t size;			/* 4 or 16 */
	uint8_t bytes[16];
	char text[INET6_ADDRSTRLEN];	/* the canonical spelling */
};

/* False if text is anything but an address.  No name is looked up. */
bool	ip_address_parse(const char *text, struct ip_address *address);
/* Whether other, which has address->size bytes, begins with the same bits. */
bool	ip_address_shares(const struct ip_address *address,
	    const uint8_t *other, unsigned bits);
/* Whether text is an address in the subnet address/bits. */
bool	ip_address_contains(const struct ip_address *address, unsigned bits,
	    const char *text);

#endif
