/*
 * failover-ip.c - assigns a virtual IP to this host while it is the primary.
 *
 * The address comes only from the command line; the agent only says when to
 * hold it.  If this program exits or the agent stops answering, the address is
 * left to expire by itself, so restarting either one does not interrupt
 * clients.
 */
#include <getopt.h>
#include <linux/capability.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include "interface.h"
#include "lib/clock.h"
#include "lib/conf.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "lib/notify.h"
#include "neighbour.h"
#include "net/control.h"

/* This exceeds the longest possible heartbeat interval. */
#define ANSWER_MS 10000
#define RETRY_US  200000
/*
 * How often to ask whether a member holds the address.  A primary needs a
 * moment to report that it does.
 */
#define OWNER_TRIES 10
#define USAGE	    "usage: failover-ip [-c FILE] [CLUSTER@]ADDRESS"

#define QUIT(status, ...)                                                      \
	do {                                                                   \
		log_error("ip", __VA_ARGS__);                                  \
		exit(status);                                                  \
	} while (0)

struct ip_service {
	struct ip_address address;
	struct interface interface;
	char file[CONF_PATH_MAX + NAME_MAX_LEN + 8];
	char run_dir[CONF_PATH_MAX];
	/* the agent's last order; see virtual_ip.h */
	char order[16];
	char error[ERRMSG_MAX];	  /* why the last order failed, or "" */
	char waiting[ERRMSG_MAX]; /* the last logged reason for waiting */
};

/* ---- talking to the agent ---- */

/*
 * Logs why the service is waiting, and sleeps briefly.  Tells systemd that the
 * service is ready, so that the wait does not hold up the host's boot.
 */
static void
wait_because(struct ip_service *service, const char *why)
{
	if (strcmp(service->waiting, why) != 0) {
		log_warning("ip", "waiting: %s", why);
		fail(service->waiting, "%s", why);
		notify_ready();
	}
	usleep(RETRY_US);
}

/*
 * Reads run_dir from failoverd.conf.  Keeps the previous value if the file is
 * invalid, so that a half-edited file does not cost the primary its address.
 */
static int
find_run_dir(struct ip_service *service, char *errmsg)
{
	static struct conf conf;

	if (conf_load(&conf, service->file, NULL, errmsg) == 0)
		memcpy(service->run_dir, conf.run_dir, sizeof(conf.run_dir));
	return service->run_dir[0] != '\0' ? 0 : -1;
}

/*
 * Asks the agent for the next order.  Returns the data of the answer, which the
 * caller owns.  On failure, sleeps briefly and returns NULL.
 */
static json_t *
ask_for_order(struct ip_service *service, bool starting)
{
	struct agent_call call = { .run_dir = service->run_dir,
		.timeout_ms = ANSWER_MS };
	char *errmsg = call.errmsg;
	json_auto_t *result = NULL;
	int status;

	if (service->order[0] != '\0' || find_run_dir(service, errmsg) == 0)
		result = agent_call(&call, "virtual-ip",
		    json_pack("{s:s,s:i,s:b,s:o,s:b,s:s}", "address",
			service->address.text, "prefix",
			(int)service->interface.prefix, "held",
			service->interface.held_on != 0, "error",
			control_text(service->error), "starting", starting,
			"order", service->order));
	status = (int)json_number_of(result, "exit");
	if (status != EXIT_DONE)
		QUIT(status, "%s", json_text(result, "text"));
	if (result == NULL) {
		service->order[0] = '\0';
		wait_because(service, errmsg);
	}
	return json_incref(json_object_get(result, "data"));
}

/*
 * Returns 1 if a cluster member holds the address, 0 if none does, or -1 if
 * unknown.
 */
static int
member_has_address(const struct ip_service *service)
{
	struct agent_call call = { .run_dir = service->run_dir,
		.timeout_ms = ANSWER_MS };
	json_auto_t *result = agent_call(&call, "status", json_object());
	const json_t *data = json_object_get(result, "data");
	const json_t *ip = json_object_get(data, "virtual_ip");

	if (!json_is_false(json_object_get(data, "stale")))
		return -1;
	return json_text(ip, "holder")[0] != '\0' &&
	    strcmp(json_text(ip, "address"), service->address.text) == 0;
}

/* ---- orders ---- */

static int
check_interface(const struct ip_service *service, char *errmsg)
{
	if (service->interface.foreign)
		return fail(errmsg,
		    "%s is already an address of this host; choose an unused "
		    "address",
		    service->address.text);
	if (service->interface.index == 0)
		return fail(errmsg,
		    "%s is not in any subnet of this host; \"ip address show "
		    "scope global\" lists the subnets",
		    service->address.text);
	return 0;
}

static int
give_up_address(struct ip_service *service, bool await_successor, char *errmsg)
{
	char owner[MAC_TEXT_SIZE], ignored[ERRMSG_MAX];
	unsigned index = service->interface.held_on;

	if (index == 0 || service->interface.foreign)
		return 0;
	if (await_successor)
		(void)neighbour_find(&service->address, index, owner, ignored);
	if (interface_remove(&service->address, index, errmsg) != 0)
		return -1;
	service->interface.held_on = 0;
	return 0;
}

static int
follow_order(struct ip_service *service, monotime_t until, char *errmsg)
{
	const struct ip_address *address = &service->address;
	struct interface *interface = &service->interface;
	bool take = strcmp(service->order, "take") == 0;
	bool yield = strcmp(service->order, "yield") == 0;
	int64_t left_ms;

	if (interface_find(address, interface, errmsg) != 0)
		return -1;
	if ((yield || strcmp(service->order, "remove") == 0) &&
	    give_up_address(service, yield, errmsg) != 0)
		return -1;
	if (check_interface(service, errmsg) != 0)
		return -1;
	left_ms = monotime_diff_ms(until, monotime_now());
	if (left_ms <= 0 || (!take && interface->held_on == 0))
		return 0;
	if (interface_add(address, interface->index, left_ms, errmsg) != 0)
		return -1;
	interface->held_on = interface->index;
	return take ? neighbour_announce(address, interface->index, errmsg) : 0;
}

static void
serve_once(struct ip_service *service)
{
	json_t *answer = ask_for_order(service, false);
	bool held = service->interface.held_on != 0;
	char errmsg[ERRMSG_MAX] = "";

	if (answer == NULL)
		return;
	if (service->waiting[0] != '\0')
		log_info("ip", "the agent is answering again");
	service->waiting[0] = '\0';
	(void)snprintf(service->order, sizeof(service->order), "%s",
	    json_text(answer, "order"));
	if (follow_order(service,
		monotime_from_ms(json_number_of(answer, "until_ms")),
		errmsg) != 0 &&
	    strcmp(errmsg, service->error) != 0)
		log_error("ip", "%s", errmsg);
	memcpy(service->error, errmsg, sizeof(errmsg));
	if (held != (service->interface.held_on != 0))
		log_info("ip", "this host %s has %s (the virtual IP)",
		    held ? "no longer" : "now", service->address.text);
	json_decref(answer);
}

/* ---- startup checks ---- */

/*
 * Exits unless the process has the capabilities that it needs.  A standby must
 * not discover their absence only when it is promoted.
 */
static void
require_capabilities(void)
{
	const uint32_t needed = 1U << CAP_NET_ADMIN | 1U << CAP_NET_RAW;
	struct __user_cap_header_struct header = {
		.version = _LINUX_CAPABILITY_VERSION_3
	};
	struct __user_cap_data_struct sets[2] = { { 0 } };

	if (syscall(SYS_capget, &header, sets) == 0 &&
	    (sets[0].effective & needed) != needed)
		QUIT(EXIT_NOT_PERMITTED,
		    "failover-ip needs CAP_NET_ADMIN and CAP_NET_RAW; start it "
		    "through the systemd service failoverd-ip@");
}

/*
 * Returns true for a reserved address: the first of its subnet or, in IPv4, the
 * last.
 */
static bool
is_reserved(const struct ip_address *address, unsigned prefix)
{
	unsigned bit, ones = 0, bits = address->size * 8U;

	for (bit = prefix; bit < bits; bit++)
		ones += address->bytes[bit / 8] >> (7 - bit % 8) & 1U;
	return ones == 0 ||
	    (address->family == AF_INET && ones == bits - prefix);
}

static void
require_subnet(struct ip_service *service)
{
	struct interface *interface = &service->interface;
	char errmsg[ERRMSG_MAX];

	if (interface_find(&service->address, interface, errmsg) != 0 ||
	    check_interface(service, errmsg) != 0)
		QUIT(interface->foreign ? EXIT_BAD_CONFIG : EXIT_REFUSED, "%s",
		    errmsg);
	if (is_reserved(&service->address, interface->prefix))
		QUIT(EXIT_BAD_CONFIG,
		    "%s is the network or broadcast address of its subnet",
		    service->address.text);
}

/*
 * Exits if another failover-ip on this host serves the same address, because
 * two clusters would keep taking it from each other.  An abstract socket name
 * serves as a lock that is released when the process exits.  Any user can take
 * such a name, so only this user and root count as its holder.
 */
static void
require_only_service(const struct ip_address *address)
{
	struct sockaddr_un name = { .sun_family = AF_UNIX };
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct ucred holder;

	(void)snprintf(name.sun_path + 1, sizeof(name.sun_path) - 1,
	    "failover-ip %s", address->text);
	if (bind(fd, (struct sockaddr *)&name, sizeof(name)) == 0)
		(void)listen(fd, SOMAXCONN);
	else if (connect(fd, (struct sockaddr *)&name, sizeof(name)) == 0 &&
	    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &holder,
		&(socklen_t){ sizeof(holder) }) == 0 &&
	    (holder.uid == 0 || holder.uid == geteuid()))
		QUIT(EXIT_BAD_CONFIG,
		    "another failover-ip on this host serves %s; each cluster "
		    "needs its own address",
		    address->text);
}

static void
require_unused_address(struct ip_service *service)
{
	char owner[MAC_TEXT_SIZE] = "", errmsg[ERRMSG_MAX];
	int found, ours, tries = 0;

	while (tries < OWNER_TRIES) {
		found = neighbour_find(&service->address,
		    service->interface.index, owner, errmsg);
		if (found < 0)
			QUIT(EXIT_REFUSED, "%s", errmsg);
		if (found == 0)
			return;
		ours = member_has_address(service);
		if (ours > 0)
			return;
		if (ours < 0) {
			wait_because(service,
			    "another host has the virtual IP, and no "
			    "coordinator is available to confirm whether that "
			    "host is a cluster member");
			continue;
		}
		tries++;
		usleep(RETRY_US);
	}
	QUIT(EXIT_REFUSED,
	    "another host, with the hardware address %s, already has %s; "
	    "choose an unused address",
	    owner, service->address.text);
}

/* ---- the command line ---- */

static void
read_operand(struct ip_service *service, char *operand, const char *file)
{
	char *at = strchr(operand, '@');
	const char *address = at != NULL ? at + 1 : operand;

	if (!ip_address_parse(address, &service->address))
		QUIT(EXIT_USAGE_ERROR,
		    "\"%s\" is not an IP address; write it as 10.0.0.10 or "
		    "fd00::10, without a prefix length, port or brackets",
		    address);
	if (at == NULL) {
		(void)snprintf(service->file, sizeof(service->file), "%s",
		    file);
		return;
	}
	*at = '\0';
	if (snprintf(service->file, sizeof(service->file), "%s/%s.conf",
		PATH_PARENT(file), operand) >= (int)sizeof(service->file) ||
	    access(service->file, F_OK) != 0)
		QUIT(EXIT_BAD_CONFIG,
		    "there is no cluster \"%s\" on this host: \"%s\" does not "
		    "exist",
		    operand, service->file);
}

static void
read_arguments(struct ip_service *service, int argc, char **argv)
{
	static const struct option options[] = { { "help", no_argument, NULL,
						     'h' },
		{ "version", no_argument, NULL, 'V' }, { NULL, 0, NULL, 0 } };
	const char *file = NULL;
	int option;

	while ((option = getopt_long(argc, argv, "c:hV", options, NULL)) == 'c')
		file = optarg;
	if (option == 'h' || option == 'V') {
		puts(option == 'h' ? USAGE : "failover-ip " FAILOVERD_VERSION);
		exit(EXIT_DONE);
	}
	if (option != -1 || optind != argc - 1)
		QUIT(EXIT_USAGE_ERROR, USAGE);
	read_operand(service, argv[optind], conf_default_path(file));
}

int
main(int argc, char **argv)
{
	static struct ip_service service;
	json_t *answer = NULL;

	log_init("failover-ip", LOG_LEVEL_INFO);
	read_arguments(&service, argc, argv);
	require_capabilities();
	require_subnet(&service);
	require_only_service(&service.address);
	while (answer == NULL)
		answer = ask_for_order(&service, true);
	json_decref(answer);
	if (service.interface.held_on == 0)
		require_unused_address(&service);
	log_info("ip", "this host will hold %s whenever it is the primary",
	    service.address.text);
	notify_ready();
	for (;;)
		serve_once(&service);
}
