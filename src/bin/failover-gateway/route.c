/*
 * route.c - works out where clients should go, and what the user must be told.
 *
 * Silence only makes new connections wait.  A session is closed only on the
 * cluster's word, or if its standby is lost while the rest can be reached.
 */
#include "gateway.h"

#include <string.h>
#include <unistd.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "lib/log.h"
#include "lib/secret_file.h"

/* The health check and the warnings overlook a failure for this long. */
#define PATIENCE_MS 10000

static bool
has_failed(const struct gateway *g, const struct endpoint *endpoint)
{
	return endpoint->failing_ms != 0 &&
	    g->now_ms - endpoint->failing_ms > PATIENCE_MS;
}

static bool
has_lost_port(const struct gateway *g)
{
	for (int kind = 0; kind < PORT_STANDBYS; kind++)
		if (has_failed(g, &g->ports[kind].result))
			return true;
	return false;
}

/* pg_hba.conf sees the gateway's address, which must not be enough to log in. */
static bool
is_unsafe(const struct gateway *g, const struct followed *f,
    const struct gateway_news *news)
{
	return g->conf.is_shared &&
	    (ip_is_loopback(f->postgres.ip) || !news->has_read_hba ||
		news->trusting_rule[0] != '\0');
}

static void
add_server(char list[MEMBERS_MAX * SERVER_TEXT_SIZE],
    const struct endpoint *server)
{
	text_append(list, (size_t)MEMBERS_MAX * SERVER_TEXT_SIZE,
	    strchr(server->ip, ':') != NULL ? "[%s]:%u " : "%s:%u ", server->ip,
	    server->port);
}

/* After force-quorum, the state may still name a primary that was given up. */
static bool
has_changed_sides(const struct gateway *g)
{
	return g->settled.epoch != 0 &&
	    !gateway_is_same_side(&g->known, &g->settled);
}

static bool
has_primary_moved(const struct gateway *g)
{
	return has_changed_sides(g) ||
	    !gateway_is_same_member(g->settled.primary, g->settled.primary_id,
		g->known.news.primary, g->known.news.primary_id);
}

static void
plan_member(struct gateway *g, struct followed *f)
{
	struct backend_plan *writers = &g->plans[BACKEND_PRIMARY],
			    *readers = &g->plans[BACKEND_STANDBYS];
	const struct followed *heard = follow_heard(g, f->member);
	const bool answers = f->postgres.failing_ms == 0;

	f->backends = 0;
	if (heard == NULL && has_changed_sides(g))
		return;
	if (f->postgres.ip[0] == '\0') {
		readers->keeps_all |= answers;
		return;
	}
	if (strcmp(f->member, g->known.news.primary) == 0) {
		add_server(writers->kept, &f->postgres);
		writers->keeps_all = !has_primary_moved(g) &&
		    g->settled.epoch == g->known.news.epoch;
	}
	if (heard != NULL && heard->news.is_unreadable)
		return;
	/* After this host was cut off, the nodes do not all come back at once. */
	if (heard != NULL || answers ||
	    g->now_ms - g->unbacked_ms < PATIENCE_MS)
		add_server(readers->kept, &f->postgres);
	if (heard == NULL || is_unsafe(g, f, &heard->news) ||
	    !gateway_is_recent(&g->known, heard->backed_ms, g->now_ms))
		return;
	if (gateway_may_write(&g->known, &heard->news)) {
		add_server(writers->open, &f->postgres);
		f->backends = 1U << BACKEND_PRIMARY | 1U << BACKEND_STANDBYS;
		g->writer_id = heard->news.node_id;
		if (answers && !g->is_haproxy_down &&
		    g->pgbouncer.error[0] == '\0' && !has_lost_port(g))
			g->served_ms = g->now_ms;
	} else if (heard->news.serves_reads && answers) {
		add_server(readers->open, &f->postgres);
		f->backends = 1U << BACKEND_STANDBYS;
	}
}

void
route_plan(struct gateway *g)
{
	struct backend_plan *writers = &g->plans[BACKEND_PRIMARY],
			    *readers = &g->plans[BACKEND_STANDBYS];
	const struct gateway_news *news = &g->known.news;
	const struct followed *primary = follow_heard(g, news->primary);
	char before[SERVER_TEXT_SIZE];

	shorten_copy(before, sizeof(before), writers->open);
	memset(g->plans, 0, sizeof(g->plans));
	if (!follow_is_backed(g))
		g->unbacked_ms = g->now_ms;
	writers->keeps_all = !has_changed_sides(g);
	readers->keeps_all = !follow_is_backed(g);
	for (struct followed *f = g->agents; f < g->agents + AGENTS_MAX; f++)
		if (f->member[0] != '\0' && f->postgres.address[0] != '\0')
			plan_member(g, f);
	if (readers->open[0] == '\0')
		memcpy(readers->open, writers->open, sizeof(readers->open));
	if (g->served_ms != 0 && g->now_ms - g->served_ms < PATIENCE_MS)
		shorten_copy(g->plans[BACKEND_HEALTH].open, SERVER_TEXT_SIZE,
		    "127.0.0.1:1 ");
	g->wants_pause = follow_is_backed(g) &&
	    (news->pause_step != 0 || !news->is_open ||
		(primary != NULL && !primary->news.serves_writes));
	if (strcmp(before, writers->open) != 0 && writers->open[0] != '\0')
		log_info("gateway", "new connections go to primary %s",
		    news->primary);
	else if (strcmp(before, writers->open) != 0)
		log_info("gateway", "new connections wait for a primary");
}

void
route_settle(struct gateway *g)
{
	if (g->plans[BACKEND_PRIMARY].keeps_all || g->has_former_sessions)
		return;
	if (has_primary_moved(g))
		haproxy_end_former(g);
	g->settled = g->known.news;
}

/* ---- problems ---- */

static void
describe_member(const struct gateway *g, struct followed *f, char *text,
    size_t size)
{
	const struct followed *heard = follow_heard(g, f->member);
	const bool serves = heard != NULL &&
	    (heard->news.serves_reads || heard->news.serves_writes);

	/* A node that is down is no fault of the gateway's. */
	if (!f->is_needed && f->agent.failing_ms != 0)
		f->agent.failing_ms = g->now_ms;
	if (!serves && f->postgres.failing_ms != 0)
		f->postgres.failing_ms = g->now_ms;
	if (heard == NULL && has_failed(g, &f->agent))
		shorten_format(text, size,
		    "it cannot reach the agent of %s at %s: %s", f->member,
		    f->agent.address, f->agent.error);
	else if (has_failed(g, &f->postgres))
		shorten_format(text, size,
		    "it cannot reach PostgreSQL on %s at %s: %s", f->member,
		    f->postgres.address, f->postgres.error);
	else if (serves && g->conf.is_shared && ip_is_loopback(f->postgres.ip))
		shorten_format(text, size,
		    "it does not use %s, whose loopback address %s would make "
		    "every client look local",
		    f->member, f->postgres.ip);
	else if (serves && g->conf.is_shared &&
	    heard->news.trusting_rule[0] != '\0')
		shorten_format(text, size,
		    "it does not use %s, whose pg_hba.conf could admit its "
		    "clients without a password: %s",
		    f->member, heard->news.trusting_rule);
}

static void
describe_port(const struct gateway *g, enum port_kind kind, char *text,
    size_t size)
{
	const struct endpoint *result = &g->ports[kind].result;

	if (text[0] == '\0' && has_failed(g, result))
		shorten_format(text, size,
		    "its port %u does not lead to %s: %s",
		    kind == PORT_BEHIND_POOL ? g->conf.port : result->port,
		    kind == PORT_STANDBYS ? "a standby" : "the primary",
		    result->error);
}

/* The file is looked at again, so that chmod alone ends the finding. */
static void
check_secret_file(struct gateway *g)
{
	static int64_t checked_ms;
	const bool was_open = g->report.has_open_secret;
	char errmsg[ERRMSG_MAX], fix[ERRMSG_MAX];

	if (checked_ms != 0 && g->now_ms - checked_ms < PATIENCE_MS)
		return;
	checked_ms = g->now_ms;
	g->report.has_open_secret = secret_file_check(g->conf.secret_file,
					geteuid(), SECRET_FILE_GIVEN, errmsg,
					fix) != 0;
	if (g->report.has_open_secret && !was_open)
		log_warning("gateway", "%s, but it has the gateway's secret",
		    errmsg);
}

void
route_describe(struct gateway *g)
{
	struct gateway_report *report = &g->report;
	char text[sizeof(report->problem)] = "", lesser[sizeof(text)] = "";
	const char *warner = "";

	check_secret_file(g);
	for (struct followed *f = g->agents; f < g->agents + AGENTS_MAX; f++) {
		if (f->member[0] != '\0' && follow_is_backed(g))
			describe_member(g, f,
			    strcmp(f->member, g->known.news.primary) == 0 ?
				text :
				lesser,
			    sizeof(text));
		if (f->is_verified &&
		    gateway_is_recent(&g->known, f->backed_ms, g->now_ms) &&
		    (warner[0] == '\0' || f->news.serves_writes))
			warner = f->news.node;
	}
	report->is_blocked = text[0] != '\0' && g->served_ms != g->now_ms;
	if (g->now_ms - g->started_ms > PATIENCE_MS && !follow_is_backed(g))
		shorten_format(text, sizeof(text),
		    "it hears no agent that has a majority; %s: %s",
		    g->agents[0].agent.address,
		    g->agents[0].agent.failing_ms != 0 ?
			g->agents[0].agent.error :
			"no coordinator");
	else if (g->haproxy.error[0] != '\0')
		shorten_copy(text, sizeof(text), g->haproxy.error);
	else if (g->now_ms - g->started_ms > PATIENCE_MS &&
	    g->pgbouncer.error[0] != '\0' && text[0] == '\0')
		shorten_copy(text, sizeof(text), g->pgbouncer.error);
	for (int kind = 0; kind < PORT_KINDS; kind++)
		describe_port(g, kind, kind == PORT_STANDBYS ? lesser : text,
		    sizeof(text));
	/* A proxy that has died gets time to start again. */
	report->is_blocked |= has_lost_port(g) ||
	    (text[0] != '\0' && g->now_ms - g->served_ms > PATIENCE_MS);
	if (text[0] == '\0')
		memcpy(text, lesser, sizeof(text));
	if (text[0] == '\0' && g->start_error[0] != '\0')
		shorten_format(text, sizeof(text), "it may not start again: %s",
		    g->start_error);
	if (text[0] != '\0' && strcmp(text, report->problem) != 0)
		log_warning("gateway", "this gateway has a problem: %s", text);
	memcpy(report->problem, text, sizeof(text));
	shorten_copy(report->warner, sizeof(report->warner), warner);
}
