/*
 * ip_address.h - parses and compares numeric IPv4 and IPv6 addresses.
 */
#ifndef FAILOVERD_IP_ADDRESS_H
#define FAILOVERD_IP_ADDRESS_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>

struct ip_address {
	uint8_t family; /* AF_INET or AF_INET6 */
	uint8_t size;	/* length in bytes: 4 or 16 */
	uint8_t bytes[16];
	char text[INET6_ADDRSTRLEN]; /* address in canonical text form */
};

/*
 * Returns false if text is not a numeric address.  Host names are not resolved.
 */
bool ip_address_parse(const char *text, struct ip_address *address);
/*
 * Returns whether the first "bits" bits of address and other are equal.  other
 * must have address->size bytes.
 */
bool ip_address_shares(const struct ip_address *address, const uint8_t *other,
    unsigned bits);
/* Returns whether text is an address in the subnet address/bits. */
bool ip_address_contains(const struct ip_address *address, unsigned bits,
    const char *text);

#endif
