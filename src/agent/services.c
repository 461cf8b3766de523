/*
 * services.c - assembles the agent on a real host: the host's struct world, and
 * all the services that the simulator does not model.
 *
 * This file only connects the services; each makes its own decisions.
 */
#include "agent/services.h"

#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/shutdown.h"
#include "alarms/alarm.h"
#include "backup/backups.h"
#include "checks/check.h"
#include "clients/gateways.h"
#include "control/control_server.h"
#include "execute/hooks.h"
#include "execute/logical_watch.h"
#include "execute/server_certificate.h"
#include "health/assess.h"
#include "health/status_warn.h"
#include "lib/file.h"
#include "lib/log.h"
#include "lib/version.h"
#include "location.h"
#include "membership/bootstrap.h"
#include "membership/certificate.h"
#include "membership/forming.h"
#include "membership/node_defaults.h"
#include "membership/peer_list.h"
#include "membership/secrets.h"
#include "membership/versions.h"
#include "net/wire.h"
#include "start_proofs.h"
#include "status/curves_keep.h"
#include "web/http.h"
#include "web/ui.h"

static struct services *
services_of(struct agent_services *table)
{
	return (struct services *)table;
}

static struct services *
services_of_agent(const struct agent *agent)
{
	return services_of(agent->services);
}

static void
look(struct agent_services *table, bool beat)
{
	struct services *services = services_of(table);

	if (beat) {
		membership_beat(&services->membership);
		curve_keeper_beat(services->parts.curves);
		server_certificate_beat(&services->agent.server);
		location_beat(&services->agent.server);
	}
	versions_turn(&services->agent.links, &services->membership.asker);
	secrets_turn(&services->membership.secrets);
	configuration_keeper_turn(&services->configuration);
	rule_sharing_turn(&services->rules);
	drift_watch_turn(&services->drift);
	subscription_watch_turn(&services->subscriptions);
	logical_watch_turn(&services->agent.server);
	outage_keeper_turn(&services->outages, beat);
	event_log_follow(&services->events, &services->agent.local);
}

/*
 * Starts or stops the HTTP server.  It stays off while the node is only
 * observed, because the other failover manager may be listening on the same
 * address.
 */
static void
follow_http(struct services *services)
{
	const struct agent *agent = &services->agent;
	const struct member *self = state_member(&agent->local.state,
	    local_self(&agent->local));
	bool wanted = agent->server.guarded ||
	    (!agent->server.watched.on &&
		(!services->membership.former.foreign ||
		    (self != NULL && self->phase == MEMBER_CLONING)));

	if (wanted && services->http == NULL)
		services->http = http_start(&services->parts, services->ui);
	else if (!wanted) {
		http_stop(services->http);
		services->http = NULL;
	}
}

static void
act(struct agent_services *table)
{
	struct services *services = services_of(table);
	struct agent *agent = &services->agent;

	follow_http(services);
	gateways_turn(services->parts.gateways);
	backups_turn(services->backups);
	start_proofs_turn(services);
	control_turn(services->control);
	ui_turn(services->ui);
	check_turn(services->checker, &agent->coordinator.view);
	alarms_turn(services->parts.alarms);
	window_keeper_turn(&services->window);
	disks_turn(&agent->server.disks);
	sequence_watch_turn(&services->sequences, &agent->server);
	page_watch_turn(&services->pages, &agent->coordinator.view);
	timeline_watch_turn(&services->timelines);
	if (!monotime_is_never(services->stop_at) &&
	    !monotime_before(agent->local.now, services->stop_at))
		services_end(services, 0);
}

static void
fill_report(struct agent_services *table, struct report *report)
{
	struct services *services = services_of(table);

	memcpy(report->agent_version, services->version,
	    sizeof(report->agent_version));
	gateways_fill_report(services->parts.gateways, report);
	http_fill_report(services->http, report);
	peer_list_fill_report(&services->agent.local, &report->more.addresses);
	report->more.addresses.unresolved_id =
	    origins_unresolved(&services->membership.origins);
	secrets_fill_report(&services->membership.secrets, report);
	configuration_keeper_fill_report(&services->configuration, report);
	drift_watch_fill_report(&services->drift, report);
	page_watch_fill_report(&services->pages, report);
	timeline_watch_fill_report(&services->timelines, report);
	logical_watch_fill_report(&services->agent.server, report);
	server_certificate_fill_report(&services->agent.server, report);
	virtual_ip_fill_report(&services->virtual_ip, services->agent.local.now,
	    report);
	certificate_fill_report(&services->membership.certificate, report);
	window_keeper_fill_report(&services->window, report);
	check_fill_report(services->checker, report);
	former_fill_report(&services->membership.former, report);
	proofs_report(&services->agent.server.proofs,
	    &services->agent.local.state, report, services->agent.local.now);
}

static void
lead_clones(struct agent_services *table)
{
	clones_turn(&services_of(table)->clones);
}

static void
retire(struct agent_services *table)
{
	clones_retire(&services_of(table)->clones);
}

static void
applied(struct agent_services *table, const struct raft_entry *entry,
    uint64_t index)
{
	struct services *services = services_of(table);

	(void)entry;
	(void)index;
	event_log_follow(&services->events, &services->agent.local);
}

static void
frame(struct agent_services *table, const char *node, uint8_t type,
    const uint8_t *data, size_t len)
{
	struct services *services = services_of(table);

	if (type == FRAME_CONTROL || type == FRAME_CONTROL_REPLY)
		control_frame(services->control, node, type, data, len);
	else if (type == FRAME_SECRET)
		secrets_frame(&services->membership.secrets, node, data, len);
	else if (type == FRAME_SERVICE || type == FRAME_OUTAGES)
		outage_keeper_frame(&services->outages, node, type, data, len);
	else
		log_debug("join",
		    "ignoring a message of type %u from the "
		    "agent of %s",
		    type, node);
}

static void
link_down(void *arg, const char *node)
{
	struct services *services = services_of_agent(arg);

	control_link_down(services->control, node);
}

static bool
has_secrets_for(void *arg, const struct report *report)
{
	const struct services *services = services_of_agent(arg);
	const struct held_secrets *held = &services->membership.secrets;

	return (report->secrets_missing && !held->missing) ||
	    (report->next_missing && !held->next_missing);
}

static void
send_secrets(void *arg, const struct member *member)
{
	struct services *services = services_of_agent(arg);

	secrets_send(&services->membership.secrets, member);
}

/* Opens the agents' port, or gives it another certificate. */
static int
listen_to_peers(struct services *services, SSL_CTX *ctx, char *errmsg)
{
	struct local *local = &services->agent.local;
	struct peer_hello hello;

	links_make_hello(local, &hello);
	if (services->port != NULL)
		peers_set_context(services->port, ctx);
	else
		services->port = peers_start(local->loop, ctx,
		    local->conf.listen, &hello, &links_peer_callbacks,
		    &services->agent.links, errmsg);
	if (services->port == NULL)
		return -1;
	gateways_listen(services->parts.gateways, services->port);
	forming_listen(services->parts.forming, services->port);
	return 0;
}

/* An agent with a join secret answers its peers even without a certificate. */
static int
start_forming(struct services *services, char *errmsg)
{
	SSL_CTX *ctx;

	if (services->port == NULL &&
	    (ctx = tls_stateless_context(errmsg)) != NULL) {
		(void)listen_to_peers(services, ctx, errmsg);
		SSL_CTX_free(ctx);
	}
	if (services->port == NULL)
		return -1;
	forming_start(services->parts.forming);
	return 0;
}

/*
 * Opens the links to the other agents.  Requires the node's certificate to
 * exist.
 */
static int
open_links(struct services *services, char *errmsg)
{
	struct agent *agent = &services->agent;
	struct local *local = &agent->local;

	if (local->peers != NULL)
		return 0;
	secrets_look(&services->membership.secrets);
	if (certificate_open(&services->membership.certificate, errmsg) != 0)
		return -1;
	if (listen_to_peers(services, services->membership.certificate.ssl,
		errmsg) != 0)
		return -1;
	local->peers = services->port;
	peers_hand_streams(local->peers, backups_serve, services->backups);
	peers_answer_guards(local->peers, fence_answer_guard, &agent->lease);
	services->host.peers = local->peers;
	links_set_targets(&agent->links);
	return 0;
}

static void
ask_node(void *arg, const char *node, const char *cmd, json_t *args,
    node_answer_fn *answer, void *answer_arg)
{
	struct services *services = services_of_agent(arg);

	control_ask_node(services->control, node, cmd, args, answer,
	    answer_arg);
}

static void
ask_control(void *arg, const char *cmd, json_t *args, control_answer_fn *answer,
    void *answer_arg)
{
	struct services *services = arg;

	control_ask(services->control, cmd, args, answer, answer_arg);
}

static void
founded(void *arg)
{
	struct services *services = arg;
	char errmsg[ERRMSG_MAX];
	/*
	 * Blocking on the disk is acceptable here: as at agent startup, there
	 * is no lease or vote to maintain yet.
	 */
	const struct file_watcher *watcher = file_watch(NULL);

	if (open_links(services, errmsg) != 0)
		log_error("init", "%s", errmsg);
	(void)file_watch(watcher);
	/*
	 * If the node already had a certificate, open_links() did nothing, so
	 * update the link targets here.
	 */
	links_set_targets(&services->agent.links);
}

static void
end_at(void *arg, monotime_t when)
{
	struct services *services = arg;

	services->stop_at = when;
}

static void
wire_membership(struct services *services)
{
	static const struct links_callbacks links = { link_down };
	static const struct welcomer_callbacks welcomer = { has_secrets_for,
		send_secrets };
	struct agent *agent = &services->agent;

	agent->links.callbacks = &links;
	agent->welcomer.callbacks = &welcomer;
	membership_init(&services->membership, &agent->server,
	    &agent->coordinator);
	services->membership.asker = (struct node_asker){ ask_node,
		&services->agent };
	services->membership.bootstrap.founded = founded;
	services->membership.bootstrap.end_at = end_at;
	services->membership.bootstrap.arg = services;
	services->clones.server = &agent->server;
	services->clones.coordinator = &agent->coordinator;
	services->clones.membership = &services->membership;
}

/* ---- callbacks for src/control ---- */

static void
own_report(void *arg, struct report *report)
{
	say_report(&((struct services *)arg)->agent, report);
}

static bool
is_turning(void *arg, monotime_t now)
{
	return agent_is_turning(&((struct services *)arg)->agent, now);
}

static void
replace(void *arg)
{
	leave_replace(((struct services *)arg)->leave);
}

static const char *
replace_failure(void *arg)
{
	return leave_failure(((struct services *)arg)->leave);
}

static void
wire_control(struct services *services, struct control_parts *parts)
{
	struct agent *agent = &services->agent;

	services->calls = (struct control_calls){ .arg = services,
		.report = own_report,
		.is_turning = is_turning,
		.replace = replace,
		.ask = ask_control,
		.replace_failure = replace_failure,
		.alarm_failure = alarms_failure,
		.stop_at = end_at };
	services->configuration.server = &agent->server;
	services->configuration.asker = &services->membership.asker;
	services->rules.keeper = &services->configuration;
	services->subscriptions.server = &agent->server;
	services->drift.keeper = &services->configuration;
	services->pages.server = services->timelines.server = &agent->server;
	services->pages.asker = &services->membership.asker;
	services->checker = checker_new(&agent->server,
	    &services->membership.asker, &services->calls);
	services->backups = backups_new(&agent->server,
	    &services->membership.asker, agent->server.backup_program);
	*parts = (struct control_parts){ .local = &agent->local,
		.server = &agent->server,
		.configuration = &services->configuration,
		.rules = &services->rules,
		.drift = &services->drift,
		.pages = &services->pages,
		.coordinator = &agent->coordinator,
		.membership = &services->membership,
		.clones = &services->clones,
		.checker = services->checker,
		.virtual_ip = &services->virtual_ip,
		.backups = services->backups,
		.http = &services->http,
		.alarms = alarms_new(&agent->local, parts,
		    &services->membership.asker),
		.curves = curve_keeper_new(&agent->coordinator,
		    &services->membership.asker, &services->outages),
		.outages = &services->outages,
		.events = &services->events,
		.window = &services->window,
		.calls = &services->calls };
	services->outages.parts = services->window.parts = parts;
	services->outages.has_majority = status_has_majority;
	services->window.finds_health = window_finds_health;
	services->ui = ui_new(parts);
	parts->gateways = gateways_new(parts, http_offers_primary,
	    http_offers_reads, http_is_unreadable);
}

/* ---- startup and shutdown ---- */

int
services_load_conf(struct conf *conf, const char *path,
    void (*note)(const char *), char *errmsg)
{
	if (conf_load(conf, path, note, errmsg) != 0)
		return -1;
	return conf_takes_defaults(conf) ?
	    node_defaults_fill(conf, NULL, 0, errmsg) :
	    0;
}

int
services_start(struct services *services, const struct conf *conf,
    uv_loop_t *loop, char *errmsg)
{
	struct agent *agent = &services->agent;
	int data_disk_hangs = 0;

	services->table = (struct agent_services){ .look = look,
		.act = act,
		.fill_report = fill_report,
		.coordinate = lead_clones,
		.retire = retire,
		.applied = applied,
		.frame = frame };
	/* The commit follows the version, as in "0.2.0+1a2b3c4d". */
	snprintf(services->version, sizeof(services->version), "%s%s%.8s",
	    FAILOVERD_VERSION, version_commit[0] != '\0' ? "+" : "",
	    version_commit);
	host_world_init(&services->host, loop);
	agent_init(agent, conf, &services->host.world, &services->table);
	agent->local.loop = loop;
#if FAILOVERD_STOP_POINTS
	const char *every_ms = getenv("TEST_PROOF_MS");

	agent->server.proofs.every_ms = every_ms != NULL ? atol(every_ms) : 0;
#endif
	wire_membership(services);
	wire_control(services, &services->parts);
	bootstrap_forget(conf);
	services->parts.forming = forming_new(&services->parts,
	    services->failoverctl, errmsg);
	if (services->parts.forming == NULL)
		return -1;
	if (conf->has_postgresql &&
	    (data_disk_hangs = location_find(&agent->server, errmsg)) < 0)
		return -1;
	if (agent_open(agent, errmsg) != 0)
		return -1;
	event_log_load(&services->events, &agent->local);
	outage_keeper_load(&services->outages);
	bootstrap_resume(&services->membership.bootstrap);
	services->control = control_start(&services->parts, errmsg);
	if (services->control == NULL)
		return -1;
	if ((local_self(&agent->local) != 0 ||
		access(PATH_JOIN(conf->state_dir, "tls/node.crt"), F_OK) ==
		    0) &&
	    open_links(services, errmsg) != 0)
		return -1;
	if (conf->has_postgresql &&
	    server_open_probe(&agent->server, errmsg) != 0)
		return -1;
	if (conf->has_join_secret && start_forming(services, errmsg) != 0)
		return -1;
	agent->server.hooks = hooks_new(&agent->local);
	former_open(&services->membership.former, !data_disk_hangs);
	follow_http(services);
	agent_start(agent);
	/*
	 * A primary whose data disk is hung cannot be probed and must lose its
	 * lease, so do not start the loop until the disk responds.
	 */
	if (data_disk_hangs && agent->server.armed)
		location_await();
	return 0;
}

void
services_end(struct services *services, int exit_status)
{
	struct agent *agent = &services->agent;

	if (!agent->local.stopping) {
		agent->local.stopping = true;
		services->exit_status = exit_status;
		log_info("stop", "shutting down");
	}
	uv_stop(agent->local.loop);
}

void
services_stop(struct services *services)
{
	struct agent *agent = &services->agent;

	peers_flush(agent->local.peers);
	hooks_free(agent->server.hooks);
	raftio_free(agent->local.raftio);
	agent->local.raftio = NULL;
	control_stop(services->control);
}
