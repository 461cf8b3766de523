/*
 * ip_address.h - parses, compares and connects to IPv4 and IPv6 addresses.
 */
#ifndef FAILOVERD_IP_ADDRESS_H
#define FAILOVERD_IP_ADDRESS_H

#include <netinet/in.h>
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

/* The address must be formatted as by inet_ntop(). */
bool ip_is_loopback(const char *address);
/* Returns true for a numeric address, with or without "/BITS". */
bool ip_is_network(const char *text);

/*
 * Finds the address from which this host would connect to the numeric address
 * "to".  No packet is sent.
 */
bool ip_find_source(const char *to, char *source, socklen_t size);

/* Compares two addresses as text, either of which may omit the port. */
bool address_is_same(const char *a, const char *b, const char *default_port);

struct addrinfo;

/*
 * Connects to the first address of the list that answers within timeout_ms.
 * Returns a non-blocking socket, or -1 with errno.
 */
int ip_connect(const struct addrinfo *list, int timeout_ms);
/* The same for "HOST[:PORT]" of an agent, with errmsg.  [worker] */
int ip_connect_agent(const char *address, int timeout_ms, char *errmsg);

#endif
