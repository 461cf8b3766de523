/*
 * http.c - libmicrohttpd in the agent's loop: health, metrics, the cluster,
 * the page.
 *
 * The library's own epoll descriptor is one more descriptor of the loop; it
 * has no thread.  Reads only: nothing here changes anything.
 */
#include "web/http.h"

#include <arpa/inet.h>
#include <errno.h>
#include <jansson.h>
#include <limits.h>
#include <microhttpd.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "consensus/coordinator.h"
#include "core/corruption.h"
#include "core/texts.h"
#include "execute/drift_watch.h"
#include "execute/execute.h"
#include "execute/lease_client.h"
#include "execute/page_watch.h"
#include "http_haproxy.h"
#include "http_limiter.h"
#include "lib/agent_parts.h"
#include "lib/allocate.h"
#include "lib/log.h"
#include "membership/forming.h"
#include "lib/workers.h"
#include "net/control.h"
#include "status/status.h"
#include "ui_host.h"
#include "web/ui.h"

#define BUSY_COUNT	8	/* more, and no browser keeps its own open */
#define IDLE_S		10
#define MEMORY_MAX	(16 * 1024)	/* of one connection */
#define HTTP_BODY_MAX	4096
#define VIEWERS_MAX	16	/* that wait for the coordinator */
#define RETRY_MS	5000
#define NEWCOMER_MS	5000	/* this agent has just begun */

#define UNKNOWN_HOST							\
	"This agent does not recognize the host name in the URL, and "	\
	"shows nothing, so that other web sites cannot read it.  Use "	\
	"the host's IP address, or add the name to http_names in "	\
	"failoverd.conf and send the agent SIGHUP.\n"

/* Somebody who asked for /cluster; the coordinator alone sees all of it. */
struct viewer {
	struct viewer *next;
	struct http *http;
	struct MHD_Connection *connection;
	json_t *status;
	bool suspended;
	bool answered, served;		/* nobody points here once both are */
};

struct http {
	struct control_parts parts;
	struct local *local;
	struct ui *ui;
	struct viewer *viewers;		/* suspended */
	unsigned viewer_count;
	struct MHD_Daemon *daemon;
	uv_poll_t poll;
	uv_timer_t timer;		/* the library's timeouts, or a retry */
	uv_getaddrinfo_t lookup;	/* of a name in conf.http */
	struct http_limiter limiter;
	struct http_haproxy haproxy;
	char bound[INET6_ADDRSTRLEN];	/* where the daemon listens */
	bool resumed;			/* a connection, since the last run */
	bool polling, resolving, stopped;
	char error[ERRMSG_MAX];
};

/* ---- facts ---- */

static bool
is_synchronous(const struct local *local)
{
	const struct state *state = &local->state;
	const struct member *self = state_member(state, local_self(local));

	return self != NULL && state->sync_settled &&
	    sync_list_has(&state->sync, self->id, self->incarnation);
}

/* How far replay is behind what the primary last said of itself. */
static void
find_lag(const struct control_parts *parts, const struct report *own,
    struct http_facts *f)
{
	const struct reign *reign = state_reign(&parts->local->state);
	const struct position *heard =
	    &parts->server->lease->voter.heard_position;
	const struct hearing *primary;
	lsn_t end = { 0 };

	if (reign == NULL || !lsn_is_known(own->replay_lsn))
		return;
	if (heard->epoch == reign->epoch)
		end = heard->lsn;
	primary = view_of(&parts->coordinator->view, reign->primary_id);
	if (primary != NULL)
		end = lsn_max(end, primary->report.flush_lsn);
	/* A learner votes for no lease: its walreceiver is all it has. */
	end = lsn_max(end, own->receive_lsn);
	if (!lsn_is_known(end))
		return;
	f->lag_known = true;
	f->lag_bytes = end.value > own->replay_lsn.value ?
	    end.value - own->replay_lsn.value : 0;
	/* What a restarted standby has replayed, it had received. */
	f->write_lag_bytes = end.value - lsn_max(own->receive_lsn,
	    own->replay_lsn).value;
}

/* As Patroni names them too, whose tags most checks were written for. */
static void
gather_tags(const struct local *local, const struct member *self,
    char tags[HTTP_TAGS_MAX])
{
	snprintf(tags, HTTP_TAGS_MAX, "%s", local->conf.tags);
	if (self == NULL)
		return;
	if (self->no_failover)
		text_append(tags, HTTP_TAGS_MAX, ", no_failover, nofailover");
	if (self->no_sync)
		text_append(tags, HTTP_TAGS_MAX, ", no_sync, nosync");
	if (self->priority != 0)
		text_append(tags, HTTP_TAGS_MAX,
		    ", priority=%d, failover_priority=%d", self->priority,
		    self->priority);
	if (self->upstream_id != 0)
		text_append(tags, HTTP_TAGS_MAX,
		    ", upstream=%s, replicatefrom=%s",
		    state_name(self->upstream_id, &local->state),
		    state_name(self->upstream_id, &local->state));
}

/*
 * Does it show what is long over?  One that has just come back has heard
 * nobody yet: until it has, or nobody is there to be heard, the others serve.
 */
static bool
is_astray(const struct server *server, const struct report *own)
{
	const struct local *local = server->local;
	const struct reign *reign = state_reign(&local->state);
	bool heard = monotime_diff_ms(local->now,
	    server->lease->primary_heard) < local->state.settings.detect_ms;

	if (reign == NULL || state_phase(&local->state) != REIGN_OPEN)
		return false;
	if (!own->receiver_streaming)
		return heard || local->now.ns - (int64_t)local->start_ns <
		    (int64_t)NEWCOMER_MS * 1000000;
	return heard && own->timeline < reign->timeline;
}

static void
gather(const struct control_parts *parts, struct http_facts *f,
    struct report *own)
{
	struct server *server = parts->server;
	const struct member *self = state_member(&parts->local->state,
	    local_self(parts->local));

	memset(f, 0, sizeof(*f));
	memset(own, 0, sizeof(*own));
	gather_tags(parts->local, self, f->tags);
	f->max_lag_bytes = (uint64_t)parts->local->state.settings.max_lag_bytes;
	f->looping = parts->calls->is_turning(parts->calls->arg,
	    monotime_now());
	if (server->probe == NULL)
		return;
	/* A lock that keeps a new agent out must not cost the open sessions. */
	const bool is_locked_primary = server->armed && !server->was_answering &&
	    guarded_is_running(server) && probe_is_locked_out(server->probe);

	if (!is_locked_primary && guarded_state(server) != PG_RUNNING)
		return;
	probe_fill_report(server->probe, parts->local->now, own);
	execute_fill_report(server->execute, own);
	drift_watch_fill_report(parts->drift, own);
	page_watch_fill_report(parts->pages, own);
	f->running = true;
	f->primary = own->pg_role == PG_ROLE_PRIMARY || is_locked_primary;
	f->standby = own->pg_role == PG_ROLE_STANDBY;
	f->streaming = own->receiver_streaming;
	f->forming = forming_obstacle(parts->forming) != NULL;
	f->gated = own->gated || f->forming;
	f->barred = own->more.health.barred;
	f->damaged = damage_is_reported(own);
	f->unreadable = corruption_why_unreadable(&parts->local->state,
	    local_self(parts->local), own);
	f->unchecked = own->more.sorting.is_unchecked;
	f->followed = own->walsender_count > 0;
	f->paused = own->replay_paused;
	f->delayed = self != NULL && self->apply_delay_ms != 0;
	f->astray = f->standby && is_astray(server, own);
	f->synchronous = is_synchronous(parts->local);
	f->green = fence_is_fresh(server->lease) &&
	    execute_order(server->execute)->kind == ORDER_PRIMARY &&
	    execute_order(server->execute)->epoch == server->armed_epoch;
	find_lag(parts, own, f);
}

static bool
offers(const struct control_parts *parts, enum http_path path, const char *lag)
{
	const struct http_query query = { .lag = lag };
	char why[TEXT_MAX_LEN + 1];
	struct http_facts facts;
	struct report own;

	gather(parts, &facts, &own);
	return http_judge(&facts, path, &query, why) == 200;
}

bool
http_offers_primary(const struct control_parts *parts)
{
	return offers(parts, HTTP_PRIMARY, NULL);
}

bool
http_offers_reads(const struct control_parts *parts)
{
	return offers(parts, HTTP_REPLICA, "16MB");
}

bool
http_is_unreadable(const struct control_parts *parts)
{
	struct http_facts facts;
	struct report own;

	gather(parts, &facts, &own);
	return facts.standby && facts.unreadable != NULL;
}

/* ---- answers ---- */

static enum MHD_Result
respond(struct MHD_Connection *connection, unsigned code, const char *type,
    char *text)
{
	struct MHD_Response *response;
	enum MHD_Result result;

	if (text == NULL)
		return MHD_NO;
	response = MHD_create_response_from_buffer(strlen(text), text,
	    MHD_RESPMEM_MUST_FREE);
	if (response == NULL) {
		free(text);
		return MHD_NO;
	}
	(void)MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE,
	    type);
	(void)MHD_add_response_header(response,
	    MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
	result = MHD_queue_response(connection, code, response);
	MHD_destroy_response(response);
	return result;
}

static enum MHD_Result
respond_json(struct MHD_Connection *connection, unsigned code, json_t *json)
{
	char *text = json != NULL ? json_dumps(json, JSON_COMPACT) : NULL;

	json_decref(json);
	return respond(connection, code, "application/json", text);
}

static bool
is_for_known_host(const struct http *http, struct MHD_Connection *connection)
{
	char own_name[HOST_NAME_MAX + 1] = "";

	(void)gethostname(own_name, sizeof(own_name) - 1);
	return ui_host_is_allowed(MHD_lookup_connection_value(connection,
	    MHD_HEADER_KIND, MHD_HTTP_HEADER_HOST), own_name,
	    &http->local->conf, &http->local->state);
}

/* "tag_region=eu" */
static enum MHD_Result
take_tag(void *arg, enum MHD_ValueKind kind, const char *key,
    const char *value)
{
	struct http_query *query = arg;

	(void)kind;
	if (strncmp(key, "tag_", 4) != 0 ||
	    ++query->tag_count > HTTP_QUERY_TAGS_MAX)
		return MHD_YES;
	query->tags[query->tag_count - 1].name = key + 4;
	query->tags[query->tag_count - 1].value = value != NULL ? value : "";
	return MHD_YES;
}

/* An IPv4 client of a socket on [::] is named by its IPv4 address. */
static void
format_host(const struct sockaddr *address, char host[INET6_ADDRSTRLEN])
{
	const struct sockaddr_in *v4 = (const void *)address;
	const struct sockaddr_in6 *v6 = (const void *)address;

	if (address->sa_family == AF_INET)
		inet_ntop(AF_INET, &v4->sin_addr, host, INET6_ADDRSTRLEN);
	else if (IN6_IS_ADDR_V4MAPPED(&v6->sin6_addr))
		inet_ntop(AF_INET, &v6->sin6_addr.s6_addr[12], host,
		    INET6_ADDRSTRLEN);
	else
		inet_ntop(AF_INET6, &v6->sin6_addr, host, INET6_ADDRSTRLEN);
}

/* Returns the status to send, which is code unless "?haproxy=" changes it. */
static int
serve_haproxy(struct http *http, struct MHD_Connection *connection,
    enum http_path path, int code)
{
	const char *list = MHD_lookup_connection_value(connection,
	    MHD_GET_ARGUMENT_KIND, "haproxy");
	const char *at = MHD_lookup_connection_value(connection,
	    MHD_GET_ARGUMENT_KIND, "at");
	const struct state *state = &http->local->state;
	const monotime_t now = local_clock(http->local);
	char host[INET6_ADDRSTRLEN];

	if (list == NULL)
		return code;
	/* A list without this node is not from a file for this cluster. */
	if (http_haproxy_knows(list, http->local->conf.node)) {
		format_host(MHD_get_connection_info(connection,
		    MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr, host);
		http_haproxy_note_gaps(&http->haproxy, state, host, list, now);
		if (at != NULL)
			http_haproxy_note_moves(&http->haproxy, state,
			    &http->parts.server->origins, host, at, now);
	}
	return http_haproxy_code(&http->haproxy, path, code,
	    state->settings.detect_ms, now);
}

static bool
is_for_other_cluster(const struct http *http, struct MHD_Connection *connection)
{
	const char *wanted = MHD_lookup_connection_value(connection,
	    MHD_GET_ARGUMENT_KIND, "cluster_id");
	const struct store_identity *own = raftio_identity(http->local->raftio);
	char id[2 * sizeof(own->cluster_id) + 1];

	return wanted != NULL && strcmp(wanted, text_hex(id, own->cluster_id,
	    sizeof(own->cluster_id))) != 0;
}

static enum MHD_Result
health(struct http *http, struct MHD_Connection *connection,
    enum http_path path)
{
	struct http_query query = {
		.lag = MHD_lookup_connection_value(connection,
		    MHD_GET_ARGUMENT_KIND, "lag"),
		.replication_state = MHD_lookup_connection_value(connection,
		    MHD_GET_ARGUMENT_KIND, "replication_state"),
		.mode = MHD_lookup_connection_value(connection,
		    MHD_GET_ARGUMENT_KIND, "mode"),
	};
	char why[TEXT_MAX_LEN + 1];
	struct http_facts facts;
	struct report own;
	json_t *said;
	int code;

	(void)MHD_get_connection_values(connection, MHD_GET_ARGUMENT_KIND,
	    take_tag, &query);
	gather(&http->parts, &facts, &own);
	code = http_judge(&facts, path, &query, why);
	if (is_for_other_cluster(http, connection)) {
		code = 503;
		snprintf(why, sizeof(why), "the check is for another cluster");
	} else
		code = serve_haproxy(http, connection, path, code);
	/* A load balancer may send any name, and needs only the status. */
	if (!is_for_known_host(http, connection))
		return respond(connection, (unsigned)code, "text/plain",
		    strdup(UNKNOWN_HOST));
	said = json_pack("{s:s,s:s,s:s,s:s,s:o}", "cluster",
	    http->local->conf.cluster, "node", http->local->conf.node, "role",
	    facts.primary ? "primary" : facts.standby ? "replica" :
	    http->local->conf.has_postgresql ? "unknown" : "witness",
	    "why", text_clean(why), "lag_bytes",
	    facts.lag_known && !facts.primary ?
	    json_integer((json_int_t)facts.lag_bytes) : json_null());
	http_add_node(said, &own, &facts);
	return respond_json(connection, (unsigned)code, said);
}

static enum MHD_Result
metrics(struct http *http, struct MHD_Connection *connection)
{
	char *text = NULL;
	size_t len = 0;
	FILE *out = open_memstream(&text, &len);

	if (out == NULL)
		return MHD_NO;
	http_put_metrics(out, &http->parts);
	if (fclose(out) != 0) {
		free(text);
		return MHD_NO;
	}
	return respond(connection, MHD_HTTP_OK,
	    "text/plain; version=0.0.4; charset=utf-8", text);
}

/* ---- /cluster ---- */

static void
viewer_release(struct viewer *viewer)
{
	if (!viewer->answered || !viewer->served)
		return;
	json_decref(viewer->status);
	free(viewer);
}

static void
viewer_resume(struct viewer *viewer)
{
	struct viewer **at = &viewer->http->viewers;

	while (*at != viewer)
		at = &(*at)->next;
	*at = viewer->next;
	viewer->http->viewer_count--;
	viewer->suspended = false;
	http_resume(viewer->connection);
}

static void
coordinator_answered(void *arg, json_t *line)
{
	struct viewer *viewer = arg;
	json_t *data = json_object_get(line, "data");

	viewer->answered = true;
	if (json_is_array(json_object_get(data, "nodes")))
		viewer->status = json_incref(data);
	if (viewer->suspended)
		viewer_resume(viewer);
	viewer_release(viewer);
}

static enum MHD_Result
show_cluster(struct viewer *viewer)
{
	json_t *status = json_incref(viewer->status);

	viewer->served = true;
	/* Where it does not answer: what this node knows, "stale". */
	if (status == NULL)
		status = status_json(&viewer->http->parts);
	if (status == NULL)
		return respond_json(viewer->connection, 503, json_pack(
		    "{s:s}", "why", "this agent does not belong to a cluster "
		    "yet; run failoverctl init or failoverctl clone-standby"));
	http_add_members(status);
	return respond_json(viewer->connection, MHD_HTTP_OK, status);
}

static enum MHD_Result
cluster(struct http *http, struct MHD_Connection *connection, void **context)
{
	const struct control_calls *calls = http->parts.calls;
	struct viewer *viewer = allocate(sizeof(*viewer));

	*context = viewer;
	viewer->http = http;
	viewer->connection = connection;
	/* A suspended connection cannot give way to a health check. */
	if (http->viewer_count == VIEWERS_MAX)
		viewer->answered = true;
	else
		calls->ask(calls->arg, "status", json_object(),
		    coordinator_answered, viewer);
	if (viewer->answered)
		return show_cluster(viewer);
	viewer->suspended = true;
	viewer->next = http->viewers;
	http->viewers = viewer;
	http->viewer_count++;
	MHD_suspend_connection(connection);
	return MHD_YES;
}

static enum MHD_Result
no_such_path(struct MHD_Connection *connection)
{
	json_t *list = json_array();
	int i;

	for (i = 0; i < HTTP_PATH_COUNT; i++)
		json_array_append_new(list, json_pack("{s:s,s:s}", "path",
		    http_path_name((enum http_path)i), "help",
		    http_path_help((enum http_path)i)));
	json_array_append_new(list, json_pack("{s:s,s:s}", "path", "/cluster",
	    "help", "the output of failoverctl status --format json"));
	json_array_append_new(list, json_pack("{s:s,s:s}", "path", "/history",
	    "help", "the timeline history"));
	json_array_append_new(list, json_pack("{s:s,s:s}", "path", "/metrics",
	    "help", "metrics for Prometheus"));
	json_array_append_new(list, json_pack("{s:s,s:s}", "path", "/ui",
	    "help", "the web UI"));
	return respond_json(connection, MHD_HTTP_NOT_FOUND,
	    json_pack("{s:s,s:o}", "why", "path not found", "paths",
	    list));
}

static int seen;		/* a request whose headers have come */
static int waited;		/* ... which the page has had once */

static void
on_completed(void *arg, struct MHD_Connection *connection, void **context,
    enum MHD_RequestTerminationCode how)
{
	struct viewer *viewer = *context;
	struct http *http = arg;

	(void)how;
	http_limiter_expire(&http->limiter, MHD_get_connection_info(connection,
	    MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd,
	    uv_now(http->local->loop));
	if (viewer == NULL || *context == &seen || *context == &waited)
		return;
	viewer->served = true;
	viewer_release(viewer);
}

static void
on_connection(void *arg, struct MHD_Connection *connection, void **context,
    enum MHD_ConnectionNotificationCode what)
{
	struct http *http = arg;
	const int fd = MHD_get_connection_info(connection,
	    MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;

	*context = http;		/* for http_resume() */
	if (what == MHD_CONNECTION_NOTIFY_STARTED)
		http_limiter_add(&http->limiter, fd, MHD_get_connection_info(
		    connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr,
		    uv_now(http->local->loop));
	else
		http_limiter_remove(&http->limiter, fd);
}

/* No request needs a body, but some clients send a short one. */
static enum MHD_Result
on_headers(struct MHD_Connection *connection, const char *method)
{
	const char *length = MHD_lookup_connection_value(connection,
	    MHD_HEADER_KIND, MHD_HTTP_HEADER_CONTENT_LENGTH);
	const bool is_chunked = MHD_lookup_connection_value(connection,
	    MHD_HEADER_KIND, MHD_HTTP_HEADER_TRANSFER_ENCODING) != NULL;

	if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0 &&
	    strcmp(method, "OPTIONS") != 0)
		return respond_json(connection, MHD_HTTP_METHOD_NOT_ALLOWED,
		    json_pack("{s:s}", "why", "only GET, HEAD and OPTIONS are "
		    "allowed; use failoverctl to make changes"));
	if (is_chunked || (length != NULL &&
	    strtoull(length, NULL, 10) > HTTP_BODY_MAX))
		return respond_json(connection, is_chunked ? 411 : 413,
		    json_pack("{s:s}", "why", "a request needs no body"));
	return MHD_YES;
}

static enum MHD_Result
on_request(void *arg, struct MHD_Connection *connection, const char *url,
    const char *method, const char *version, const char *upload,
    size_t *upload_size, void **context)
{
	struct http *http = arg;
	const struct ui_request page = { .connection = connection, .path = url,
		.resumed = *context == &waited,
		.must_close = http->limiter.count > BUSY_COUNT };
	enum http_path path;

	(void)version;
	(void)upload;
	/* First come the headers alone; a short body is read and thrown away. */
	if (*context == NULL) {
		*context = &seen;
		return on_headers(connection, method);
	}
	if (*upload_size != 0) {
		*upload_size = 0;
		return MHD_YES;
	}
	if (*context != &seen && *context != &waited)
		return show_cluster(*context);
	path = http_path_of(url);
	if (path != HTTP_PATH_COUNT)
		return health(http, connection, path);
	if (!is_for_known_host(http, connection))
		return respond(connection, MHD_HTTP_FORBIDDEN, "text/plain",
		    strdup(UNKNOWN_HOST));
	if (strcmp(url, "/metrics") == 0)
		return metrics(http, connection);
	if (strcmp(url, "/cluster") == 0)
		return cluster(http, connection, context);
	if (strcmp(url, "/history") == 0)
		return respond_json(connection, MHD_HTTP_OK,
		    http_history(&http->local->state));
	if (!ui_has_path(url))
		return no_such_path(connection);
	*context = &waited;
	return ui_answer(http->ui, &page);
}

/* ---- the loop ---- */

static void begin(struct http *http);
static void on_timer(uv_timer_t *timer);

/* After every run, the library says when it has to run again at the latest. */
static void
run_daemon(struct http *http)
{
	MHD_UNSIGNED_LONG_LONG wait_ms;

	http->resumed = false;
	(void)MHD_run(http->daemon);
	http_limiter_expire(&http->limiter, -1, uv_now(http->local->loop));
	if (MHD_get_timeout(http->daemon, &wait_ms) != MHD_YES || wait_ms > 1000)
		wait_ms = 1000;
	uv_timer_start(&http->timer, on_timer, http->resumed || wait_ms < 1 ?
	    1 : wait_ms, 0);
}

static bool
has_connections(const struct http *http)
{
	const union MHD_DaemonInfo *info = MHD_get_daemon_info(http->daemon,
	    MHD_DAEMON_INFO_CURRENT_CONNECTIONS);

	return info == NULL || info->num_connections > 0;
}

static void
on_timer(uv_timer_t *timer)
{
	struct http *http = timer->data;
	bool was_unused;

	if (http->daemon == NULL) {
		begin(http);
		return;
	}
	was_unused = !has_connections(http);
	run_daemon(http);
	/*
	 * A library that had too many connections listens again only in the run
	 * after they were closed.  From then on, the socket wakes the loop.
	 */
	if (was_unused && !has_connections(http))
		uv_timer_stop(timer);
}

static void
on_readable(uv_poll_t *poll, int status, int events)
{
	(void)status;
	(void)events;
	run_daemon(poll->data);
}

void
http_resume(struct MHD_Connection *connection)
{
	struct http *http = MHD_get_connection_info(connection,
	    MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;

	MHD_resume_connection(connection);
	http->resumed = true;
	uv_timer_start(&http->timer, on_timer, 0, 0);
}

static void
give_up(struct http *http, const char *why)
{
	if (strcmp(http->error, why) != 0)
		log_error("http", "%s; retrying every %d s", why,
		    RETRY_MS / 1000);
	snprintf(http->error, sizeof(http->error), "%s", why);
	uv_timer_start(&http->timer, on_timer, RETRY_MS, 0);
}

/* The last of it, once nothing of the loop points here. */
static void
finish(struct http *http)
{
	if (http->daemon != NULL)
		MHD_stop_daemon(http->daemon);
	free(http);
}

static void
listen_on(struct http *http, const struct sockaddr *address)
{
	const union MHD_DaemonInfo *info;
	char why[ERRMSG_MAX];

	errno = 0;
	http->daemon = MHD_start_daemon(MHD_USE_EPOLL |
	    MHD_ALLOW_SUSPEND_RESUME | (address->sa_family == AF_INET6 ?
	    (unsigned)MHD_USE_DUAL_STACK : 0u), 0, NULL, NULL, on_request, http,
	    MHD_OPTION_NOTIFY_COMPLETED, on_completed, http,
	    MHD_OPTION_NOTIFY_CONNECTION, on_connection, http,
	    MHD_OPTION_SOCK_ADDR, address,
	    /* Connections that have given way count until they are closed. */
	    MHD_OPTION_CONNECTION_LIMIT, 2U * HTTP_CONNECTIONS_MAX,
	    MHD_OPTION_PER_IP_CONNECTION_LIMIT, 4U * HTTP_PER_HOST_MAX,
	    MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)IDLE_S,
	    MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)MEMORY_MAX,
	    MHD_OPTION_END);
	if (http->daemon == NULL) {
		snprintf(why, sizeof(why), "could not listen on http "
		    "address \"%s\": %s", http->local->conf.http,
		    errno != 0 ? strerror(errno) : "unknown error");
		give_up(http, why);
		return;
	}
	info = MHD_get_daemon_info(http->daemon, MHD_DAEMON_INFO_EPOLL_FD);
	if (info == NULL || uv_poll_init(http->local->loop, &http->poll,
	    info->epoll_fd) != 0) {
		MHD_stop_daemon(http->daemon);
		http->daemon = NULL;
		give_up(http, "could not poll the http socket");
		return;
	}
	format_host(address, http->bound);
	http->poll.data = http;
	http->polling = true;
	http->error[0] = '\0';
	uv_poll_start(&http->poll, UV_READABLE, on_readable);
	log_info("http", "listening on %s", http->local->conf.http);
}

static void
resolved(uv_getaddrinfo_t *lookup, int status, struct addrinfo *found)
{
	struct http *http = lookup->data;
	char why[ERRMSG_MAX];

	http->resolving = false;
	if (http->stopped)
		finish(http);
	else if (status == 0)
		listen_on(http, found->ai_addr);
	else {
		snprintf(why, sizeof(why), "could not resolve http address "
		    "\"%s\": %s", http->local->conf.http,
		    uv_strerror(status));
		give_up(http, why);
	}
	uv_freeaddrinfo(found);
}

/* A name is looked up without a wait, also again when it was not found. */
static void
begin(struct http *http)
{
	struct addrinfo hints = { .ai_socktype = SOCK_STREAM, .ai_flags =
		AI_PASSIVE | AI_NUMERICSERV | AI_NUMERICHOST }, *found;
	char host[ADDRESS_MAX_LEN + 1], port[8], errmsg[ERRMSG_MAX];

	if (conf_split_address(http->local->conf.http, "8008", host,
	    sizeof(host), port, sizeof(port), errmsg) != 0) {
		give_up(http, errmsg);
		return;
	}
	if (strcmp(host, "localhost") == 0)
		strcpy(host, "127.0.0.1");
	if (getaddrinfo(host, port, &hints, &found) == 0) {
		listen_on(http, found->ai_addr);
		freeaddrinfo(found);
		return;
	}
	hints.ai_flags &= ~AI_NUMERICHOST;
	http->lookup.data = http;
	http->resolving = workers_resolve(http->local->loop, &http->lookup,
			      resolved, host, port, &hints) == 0;
	if (!http->resolving)
		give_up(http, "out of memory");
}

struct http *
http_start(const struct control_parts *parts, struct ui *ui)
{
	struct http *http;

	if (parts->local->conf.http[0] == '\0')
		return NULL;
	http = allocate(sizeof(*http));
	http->parts = *parts;
	http->local = parts->local;
	http->ui = ui;
	http->haproxy.started = local_clock(parts->local);
	uv_timer_init(parts->local->loop, &http->timer);
	http->timer.data = http;
	begin(http);
	return http;
}

const char *
http_bound_host(const struct http *http)
{
	return http != NULL ? http->bound : "";
}

void
http_fill_report(const struct http *http, struct report *report)
{
	if (http != NULL)
		http_haproxy_report(&http->haproxy, http->local->now,
		    &report->more.haproxy);
}

static void
closed(uv_handle_t *handle)
{
	struct http *http = handle->data;

	if (http->polling) {
		http->polling = false;
		uv_close((uv_handle_t *)&http->poll, closed);
		return;
	}
	/* A lookup ends by itself, and finds this out. */
	http->stopped = true;
	if (!http->resolving)
		finish(http);
	else
		(void)workers_cancel(&http->lookup);
}

void
http_stop(struct http *http)
{
	if (http == NULL)
		return;
	while (http->viewers != NULL)
		viewer_resume(http->viewers);
	ui_release(http->ui);
	uv_close((uv_handle_t *)&http->timer, closed);
}
