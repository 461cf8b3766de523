/*
 * neighbour.c - announces the virtual IP, and probes whether another host has
 * it.
 *
 * Probes carry no sender address, so they do not change any neighbour's cache.
 */
#include "neighbour.h"

#include <errno.h>
#include <net/if.h>
#include <netinet/icmp6.h>
#include <netinet/if_ether.h>
#include <netinet/ip6.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/fail.h"

#define QUESTIONS   3
#define QUESTION_MS 100

/*
 * An IPv6 neighbour advertisement.  A solicitation has the same layout, but is
 * sent without the option.
 */
struct discovery {
	struct ip6_hdr ip;
	struct nd_neighbor_advert message;
	struct nd_opt_hdr option;
	uint8_t mac[ETH_ALEN];
};

union neighbour_packet {
	struct ether_arp arp;
	struct discovery discovery;
};

static size_t
make_arp(struct ether_arp *arp, const struct ip_address *address,
    const void *mac, bool announce)
{
	arp->ea_hdr = (struct arphdr){ htons(ARPHRD_ETHER), htons(ETH_P_IP),
		ETH_ALEN, 4, htons(ARPOP_REQUEST) };
	memcpy(arp->arp_sha, mac, ETH_ALEN);
	memcpy(arp->arp_tpa, address->bytes, 4);
	if (announce)
		memcpy(arp->arp_spa, address->bytes, 4);
	return sizeof(*arp);
}

/*
 * Computes the ICMPv6 checksum, which covers both addresses, the length, the
 * protocol and the message (RFC 4443, section 2.3).
 */
static uint16_t
icmp_checksum(const struct discovery *packet, size_t size)
{
	const uint8_t *bytes = (const uint8_t *)packet;
	size_t i, sum = size - sizeof(packet->ip) + IPPROTO_ICMPV6;

	for (i = offsetof(struct ip6_hdr, ip6_src); i < size; i += 2)
		sum += (size_t)bytes[i] << 8 | bytes[i + 1];
	while (sum > 0xffff)
		sum = (sum & 0xffff) + (sum >> 16);
	return htons((uint16_t)~sum);
}

static size_t
make_discovery(struct discovery *packet, const struct ip_address *address,
    const void *mac, bool announce)
{
	static const uint8_t all_nodes[16] = { 0xff, 2, [15] = 1 };
	static const uint8_t solicited[16] = { 0xff, 2, [11] = 1, 0xff };
	size_t size = announce ? sizeof(*packet) :
				 offsetof(struct discovery, option);

	packet->ip.ip6_vfc = 6 << 4;
	packet->ip.ip6_plen = htons((uint16_t)(size - sizeof(packet->ip)));
	packet->ip.ip6_nxt = IPPROTO_ICMPV6;
	packet->ip.ip6_hlim = 255;
	memcpy(&packet->ip.ip6_dst, announce ? all_nodes : solicited, 16);
	memcpy(&packet->message.nd_na_target, address->bytes, 16);
	if (announce) {
		memcpy(&packet->ip.ip6_src, address->bytes, 16);
		packet->message.nd_na_type = ND_NEIGHBOR_ADVERT;
		packet->message.nd_na_flags_reserved = ND_NA_FLAG_OVERRIDE;
		packet->option = (struct nd_opt_hdr){ ND_OPT_TARGET_LINKADDR,
			1 };
		memcpy(packet->mac, mac, ETH_ALEN);
	} else {
		memcpy(packet->ip.ip6_dst.s6_addr + 13, address->bytes + 13, 3);
		packet->message.nd_na_type = ND_NEIGHBOR_SOLICIT;
	}
	packet->message.nd_na_cksum = icmp_checksum(packet, size);
	return size;
}

static struct sockaddr_ll
link_address(const struct ip_address *address, unsigned index)
{
	return (struct sockaddr_ll){ .sll_family = AF_PACKET,
		.sll_ifindex = (int)index,
		.sll_halen = ETH_ALEN,
		.sll_protocol = htons(address->family == AF_INET ?
			ETH_P_ARP :
			ETH_P_IPV6) };
}

static int
send_packet(int fd, const struct ip_address *address, unsigned index,
    bool announce, char *errmsg)
{
	struct sockaddr_ll to = link_address(address, index);
	struct ifreq device = { .ifr_ifindex = (int)index };
	const char *mac = device.ifr_hwaddr.sa_data;
	union neighbour_packet packet;
	size_t size;

	if (ioctl(fd, SIOCGIFNAME, &device) != 0 ||
	    ioctl(fd, SIOCGIFHWADDR, &device) != 0)
		return fail(errmsg,
		    "could not find the network interface for "
		    "%s: %s",
		    address->text, strerror(errno));
	if (device.ifr_hwaddr.sa_family != ARPHRD_ETHER)
		return fail(errmsg,
		    "virtual IP %s cannot be announced, because %s is not an "
		    "Ethernet interface",
		    address->text, device.ifr_name);
	memset(&packet, 0, sizeof(packet));
	if (address->family == AF_INET) {
		size = make_arp(&packet.arp, address, mac, announce);
		memset(to.sll_addr, 0xff, ETH_ALEN);
	} else {
		size = make_discovery(&packet.discovery, address, mac,
		    announce);
		/* RFC 2464, 7: the hardware address of a multicast group. */
		memset(to.sll_addr, 0x33, 2);
		memcpy(to.sll_addr + 2,
		    packet.discovery.ip.ip6_dst.s6_addr + 12, 4);
	}
	if (sendto(fd, &packet, size, 0, (struct sockaddr *)&to, sizeof(to)) <
	    0)
		return fail(errmsg,
		    "could not send on network interface %s: "
		    "%s",
		    device.ifr_name, strerror(errno));
	return 0;
}

/* Opens a packet socket, which receives nothing until it is bound. */
static int
open_packet_socket(char *errmsg)
{
	int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
	    0);

	return fd >= 0 ?
	    fd :
	    fail(errmsg, "could not open a packet socket: %s", strerror(errno));
}

int
neighbour_announce(const struct ip_address *address, unsigned index,
    char *errmsg)
{
	/*
	 * The socket is kept open, because closing a packet socket takes many
	 * milliseconds.
	 */
	static int fd = -1;

	if (fd < 0)
		fd = open_packet_socket(errmsg);
	return fd < 0 ? -1 : send_packet(fd, address, index, true, errmsg);
}

/*
 * Reads one packet and returns true if its sender claims the address.  Fields
 * missing from a short packet stay zero.
 */
static bool
receive_claim(int fd, const struct ip_address *address,
    char owner[MAC_TEXT_SIZE])
{
	union neighbour_packet packet;
	const struct nd_neighbor_advert *message = &packet.discovery.message;
	struct sockaddr_ll from = { 0 };
	const uint8_t *mac = from.sll_addr;
	socklen_t len = sizeof(from);

	memset(&packet, 0, sizeof(packet));
	if (recvfrom(fd, &packet, sizeof(packet), 0, (struct sockaddr *)&from,
		&len) < 0)
		return false;
	(void)snprintf(owner, MAC_TEXT_SIZE, "%02x:%02x:%02x:%02x:%02x:%02x",
	    mac[0], mac[1], mac[2], mac[3], mac[4], mac[5]);
	if (address->family == AF_INET)
		return memcmp(packet.arp.arp_spa, address->bytes, 4) == 0;
	return packet.discovery.ip.ip6_nxt == IPPROTO_ICMPV6 &&
	    message->nd_na_type == ND_NEIGHBOR_ADVERT &&
	    memcmp(message->nd_na_target.s6_addr, address->bytes, 16) == 0;
}

static bool
await_claim(int fd, const struct ip_address *address, char owner[MAC_TEXT_SIZE])
{
	monotime_t until = monotime_add_ms(monotime_now(), QUESTION_MS);
	struct pollfd wanted = { .fd = fd, .events = POLLIN };
	int64_t left_ms = QUESTION_MS;

	while (left_ms > 0 && poll(&wanted, 1, (int)left_ms) > 0) {
		if (receive_claim(fd, address, owner))
			return true;
		left_ms = monotime_diff_ms(until, monotime_now());
	}
	return false;
}

int
neighbour_find(const struct ip_address *address, unsigned index,
    char owner[MAC_TEXT_SIZE], char *errmsg)
{
	struct sockaddr_ll here = link_address(address, index);
	int i, found = 0, fd = open_packet_socket(errmsg);

	if (fd < 0)
		return -1;
	if (bind(fd, (struct sockaddr *)&here, sizeof(here)) != 0)
		found = fail(errmsg, "could not bind a packet socket: %s",
		    strerror(errno));
	for (i = 0; i < QUESTIONS && found == 0; i++)
		found = send_packet(fd, address, index, false, errmsg) != 0 ?
		    -1 :
		    await_claim(fd, address, owner);
	close(fd);
	return found;
}
