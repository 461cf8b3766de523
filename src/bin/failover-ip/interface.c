/*
 * interface.c - lists, adds and removes addresses through rtnetlink(7).
 *
 * Must never add an address without a lifetime.
 */
#include "interface.h"

#include <errno.h>
#include <linux/rtnetlink.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/fail.h"

#define LIFETIME_MAX_S 120 /* the longest possible lease */

struct address_request {
	struct nlmsghdr header;
	struct ifaddrmsg body;
	uint8_t attributes[64];
};

static void
add_attribute(struct address_request *request, uint16_t type, const void *data,
    size_t size)
{
	struct rtattr attribute = { (uint16_t)RTA_LENGTH(size), type };
	uint8_t *end = (uint8_t *)request + request->header.nlmsg_len;

	memcpy(end, &attribute, sizeof(attribute));
	memcpy(end + sizeof(attribute), data, size);
	request->header.nlmsg_len += (uint32_t)RTA_SPACE(size);
}

/*
 * Initializes a netlink request.  If index is 0, the request covers all
 * addresses of the family.
 */
static void
begin_request(struct address_request *request, uint16_t type, uint16_t flags,
    const struct ip_address *address, unsigned index)
{
	memset(request, 0, sizeof(*request));
	request->header.nlmsg_len = NLMSG_LENGTH(sizeof(request->body));
	request->header.nlmsg_type = type;
	request->header.nlmsg_flags = NLM_F_REQUEST | flags;
	request->body.ifa_family = address->family;
	if (index == 0)
		return;
	request->body.ifa_index = index;
	request->body.ifa_prefixlen = (uint8_t)(address->size * 8);
	add_attribute(request, IFA_LOCAL, address->bytes, address->size);
}

/* Compares one address of this host with the virtual IP. */
static void
note_address(struct nlmsghdr *header, const struct ip_address *address,
    struct interface *found)
{
	struct ifaddrmsg *body = NLMSG_DATA(header);
	struct ifa_cacheinfo times = { .ifa_valid = UINT32_MAX };
	unsigned bits = address->size * 8U;
	long left = (long)IFA_PAYLOAD(header);
	const uint8_t *own = NULL;
	struct rtattr *at;

	for (at = IFA_RTA(body); RTA_OK(at, left); at = RTA_NEXT(at, left))
		if (at->rta_type == IFA_LOCAL ||
		    (at->rta_type == IFA_ADDRESS && own == NULL))
			own = RTA_DATA(at);
		else if (at->rta_type == IFA_CACHEINFO)
			memcpy(&times, RTA_DATA(at), sizeof(times));
	if (own == NULL || body->ifa_family != address->family)
		return;
	if (ip_address_shares(address, own, bits)) {
		if (body->ifa_prefixlen == bits && times.ifa_prefered == 0 &&
		    times.ifa_valid <= LIFETIME_MAX_S)
			found->held_on = body->ifa_index;
		else
			found->foreign = true;
	} else if (body->ifa_scope < RT_SCOPE_LINK &&
	    body->ifa_prefixlen > found->prefix &&
	    ip_address_shares(address, own, body->ifa_prefixlen)) {
		found->index = body->ifa_index;
		found->prefix = body->ifa_prefixlen;
	}
}

/* Reads the kernel's replies to a netlink request.  Returns 0 or an errno. */
static int
read_replies(int fd, const struct ip_address *address, struct interface *found)
{
	struct nlmsghdr buffer[2048], *at;
	ssize_t left;

	while ((left = recv(fd, buffer, sizeof(buffer), 0)) > 0)
		for (at = buffer; NLMSG_OK(at, left);
		     at = NLMSG_NEXT(at, left)) {
			/*
			 * The payload of both message types starts with 0 or a
			 * negative errno.
			 */
			if (at->nlmsg_type == NLMSG_DONE ||
			    at->nlmsg_type == NLMSG_ERROR)
				return -*(int *)NLMSG_DATA(at);
			if (at->nlmsg_type == RTM_NEWADDR && found != NULL)
				note_address(at, address, found);
		}
	return left < 0 ? errno : EPROTO;
}

/* Sends a netlink request and reads the replies.  Returns 0 or an errno. */
static int
ask_kernel(const struct address_request *request,
    const struct ip_address *address, struct interface *found)
{
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
	int error;

	if (fd < 0)
		return errno;
	error = send(fd, request, request->header.nlmsg_len, 0) < 0 ?
	    errno :
	    read_replies(fd, address, found);
	close(fd);
	return error;
}

int
interface_find(const struct ip_address *address, struct interface *found,
    char *errmsg)
{
	struct address_request request;
	int error;

	memset(found, 0, sizeof(*found));
	begin_request(&request, RTM_GETADDR, NLM_F_DUMP, address, 0);
	error = ask_kernel(&request, address, found);
	return error == 0 ?
	    0 :
	    fail(errmsg, "could not list the addresses of this host: %s",
		strerror(error));
}

/*
 * The host must not use the virtual IP as the source of its own connections.
 * IPv4 prefers the address that has the subnet prefix, and IPv6 avoids a
 * deprecated address (RFC 6724, rule 3), meaning one with a preferred lifetime
 * of 0.  Duplicate address detection is disabled: it would take a second, and
 * would fail while the old primary still has the address.
 */
int
interface_add(const struct ip_address *address, unsigned index,
    int64_t lifetime_ms, char *errmsg)
{
	/* Rounded up, because the address must outlast PostgreSQL. */
	int64_t seconds = (lifetime_ms + 999) / 1000;
	struct ifa_cacheinfo times = { .ifa_valid = seconds < LIFETIME_MAX_S ?
		    (uint32_t)seconds :
		    LIFETIME_MAX_S };
	const uint32_t flags = IFA_F_NODAD | IFA_F_NOPREFIXROUTE;
	struct address_request request;
	int error;

	begin_request(&request, RTM_NEWADDR,
	    NLM_F_ACK | NLM_F_CREATE | NLM_F_REPLACE, address, index);
	add_attribute(&request, IFA_CACHEINFO, &times, sizeof(times));
	if (address->family == AF_INET6)
		add_attribute(&request, IFA_FLAGS, &flags, sizeof(flags));
	error = ask_kernel(&request, address, NULL);
	return error == 0 ? 0 :
			    fail(errmsg, "could not add the address %s: %s",
				address->text, strerror(error));
}

int
interface_remove(const struct ip_address *address, unsigned index, char *errmsg)
{
	struct address_request request;
	int error;

	begin_request(&request, RTM_DELADDR, NLM_F_ACK, address, index);
	error = ask_kernel(&request, address, NULL);
	return error == 0 || error == EADDRNOTAVAIL ?
	    0 :
	    fail(errmsg, "could not remove the address %s: %s", address->text,
		strerror(error));
}
