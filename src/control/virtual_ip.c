/*
 * virtual_ip.c - tells failover-ip whether this host should hold the virtual
 * IP.
 *
 * The address is never used for fencing, so no promotion waits for it.
 */
#include "control/virtual_ip.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control_internal.h"
#include "core/shorten.h"
#include "lib/fail.h"
#include "status/status.h"
#include "web/http.h"

#define RENEW_MS 1000
/* failover-ip is considered stopped after this long without a request */
#define GONE_MS	       3000
#define PROBE_EVERY_MS 5000
#define PROBE_WAIT_MS  900
#define PROBE_FAILURES 3

/* ---- the report ---- */

static bool
service_runs(const struct virtual_ip *ip, monotime_t now)
{
	return !monotime_is_never(ip->heard) &&
	    monotime_diff_ms(now, ip->heard) < GONE_MS;
}

void
virtual_ip_fill_report(const struct virtual_ip *ip, monotime_t now,
    struct report *report)
{
	if (!service_runs(ip, now))
		return;
	report->more.virtual_ip = ip->report;
	report->more.virtual_ip.unanswered = ip->failures >= PROBE_FAILURES;
}

/*
 * Returns true if PostgreSQL is running but does not listen on the virtual IP.
 * The test binds the address and PostgreSQL's port, which succeeds only if no
 * listening socket covers them.  SO_REUSEADDR keeps the test from blocking a
 * server that is starting.
 */
static bool
lacks_listener(const struct server *server, const struct ip_address *address)
{
	const int on = 1, port = (int)strtol(server->pg.port, NULL, 10);
	struct sockaddr_in6 name = { 0 };
	bool bound;
	int fd;

	if (guarded_state(server) != PG_RUNNING || server->pg.portless)
		return false;
	if (address->family == AF_INET)
		uv_ip4_addr(address->text, port, (struct sockaddr_in *)&name);
	else
		uv_ip6_addr(address->text, port, &name);
	fd = socket(address->family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return false;
	bound = !setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) &&
	    !setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &on, sizeof(on)) &&
	    !bind(fd, (struct sockaddr *)&name, sizeof(name));
	close(fd);
	return bound;
}

/*
 * Returns the primary if it is another node and its promotion has finished,
 * otherwise NULL.  Resets the count of failed probes when the epoch changes.
 */
static const struct member *
follow_primary(struct virtual_ip *ip, const struct local *local)
{
	const struct reign *reign = state_reign(&local->state);
	bool open = reign != NULL && reign->primary_id != local_self(local) &&
	    state_phase(&local->state) >= REIGN_OPEN;
	uint64_t epoch = open ? reign->epoch : 0;

	if (epoch != ip->open_epoch) {
		ip->open_epoch = epoch;
		ip->failures = 0;
	}
	return open ? state_member(&local->state, reign->primary_id) : NULL;
}

static void
address_probed(void *arg, int answer)
{
	struct virtual_ip *ip = arg;

	ip->probing = false;
	if (answer == PORT_ANSWERS)
		ip->failures = 0;
	else if (answer != PORT_NOT_TRIED)
		ip->failures++;
}

static void
probe_address(struct virtual_ip *ip, struct local *local)
{
	const struct member *primary = follow_primary(ip, local);
	char target[ADDRESS_MAX_LEN + 1];

	if (primary == NULL || ip->probing ||
	    (ip->failures == 0 &&
		monotime_diff_ms(local->now, ip->probed) < PROBE_EVERY_MS))
		return;
	(void)snprintf(target, sizeof(target),
	    strchr(ip->report.address, ':') != NULL ? "[%s]:%d" : "%s:%d",
	    ip->report.address, virtual_ip_port(primary));
	ip->probed = local->now;
	ip->probing = probe_port(local->loop, target, PROBE_WAIT_MS,
			  address_probed, ip) == 0;
}

static void
note_request(struct request *r, const struct ip_address *address)
{
	struct virtual_ip *ip = r->parts->virtual_ip;
	struct report_virtual_ip *report = &ip->report;

	if (!service_runs(ip, r->local->now))
		ip->failures = 0;
	if (report->held != request_flag_arg(r, "held"))
		local_ask_turn(r->local, TURN_REPORT);
	ip->heard = r->local->now;
	memset(report, 0, sizeof(*report));
	shorten_copy(report->address, sizeof(report->address), address->text);
	shorten_copy(report->error, sizeof(report->error),
	    request_text_arg(r, "error"));
	report->prefix = (uint8_t)json_number_of(r->args, "prefix");
	report->held = request_flag_arg(r, "held");
	memcpy(r->server->certificate.virtual_ip, report->address,
	    sizeof(report->address));
	r->server->has_virtual_ip = report->held;
	report->no_listener = lacks_listener(r->server, address);
	probe_address(ip, r->local);
}

/* ---- the command ---- */

/*
 * Chooses the order for failover-ip.  A primary keeps the address until its
 * last process has exited, so that its clients learn that their sessions are
 * closed.  The host then refuses new connections until the next primary has the
 * address.  Without the address the host would drop the connection attempts,
 * and a client repeats a lost SYN only after a second.
 */
static const char *
choose_order(const struct request *r)
{
	struct virtual_ip *ip = r->parts->virtual_ip;

	if (r->server->guarded && r->server->armed)
		return http_offers_primary(r->parts) ? "take" : "keep";
	if (r->server->guarded || r->server->watched.on)
		return "remove";
	if (follow_primary(ip, r->local) != NULL)
		return "yield";
	return monotime_is_never(r->server->standby_due) ? "keep" : "remove";
}

static void
answer_when_due(struct request *r)
{
	const struct settings *settings = &r->local->state.settings;
	const struct lease_client *lease = r->server->lease;
	const char *order = choose_order(r);
	/* The next main loop iteration may be a whole heartbeat away. */
	const int64_t turn_ms = settings->heartbeat_ms;
	json_int_t until_ms = 0;

	r->parts->virtual_ip->heard = r->local->now;
	if (strcmp(order, request_text_arg(r, "order")) == 0 &&
	    (r->waiting == NULL ||
		(!request_has_waited(r, RENEW_MS - turn_ms) &&
		    !request_has_waited(r,
			settings->lease_ms / 3 - turn_ms)))) {
		if (r->waiting == NULL)
			request_wait(r, answer_when_due);
		return;
	}
	if (r->server->guarded && r->server->armed &&
	    fence_may_write(lease, r->server->armed_epoch))
		until_ms = lease->holder.deadline.ns / 1000000;
	request_data(r,
	    json_pack("{s:s,s:I}", "order", order, "until_ms", until_ms));
}

static int
check_address(const struct request *r, struct ip_address *address, char *errmsg)
{
	const struct state *state = &r->local->state;
	uint32_t i;

	if (!ip_address_parse(request_text_arg(r, "address"), address))
		return fail(errmsg,
		    "the request does not specify a valid IP address");
	if (r->remote_node[0] != '\0')
		return fail(errmsg,
		    "failover-ip must connect to the agent on its own host");
	if (!r->local->conf.has_postgresql)
		return fail(errmsg,
		    "%s is a witness and never becomes the primary; enable the "
		    "service on the data nodes",
		    r->local->conf.node);
	if (!request_flag_arg(r, "starting"))
		return 0;
	for (i = 0; i < state->member_count; i++)
		if (virtual_ip_covers(r->server, &state->members[i], address,
			address->size * 8U))
			return fail(errmsg,
			    "%s is an address of member %s; choose an unused "
			    "address",
			    address->text, state->members[i].name);
	return 0;
}

void
control_virtual_ip(struct request *r)
{
	const struct virtual_ip *ip = r->parts->virtual_ip;
	struct ip_address address;
	char errmsg[ERRMSG_MAX];

	if (check_address(r, &address, errmsg) != 0) {
		request_result(r, EXIT_BAD_CONFIG, errmsg, NULL, NULL);
	} else if (service_runs(ip, r->local->now) &&
	    strcmp(ip->report.address, address.text) != 0) {
		request_refuse(r, NULL,
		    "this node already serves the virtual IP %s; disable that "
		    "service first",
		    ip->report.address);
	} else if (request_flag_arg(r, "starting")) {
		request_data(r, json_object());
	} else {
		note_request(r, &address);
		answer_when_due(r);
	}
}
