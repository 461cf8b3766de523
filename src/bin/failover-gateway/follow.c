/*
 * follow.c - keeps a call open to every agent, and takes in their news.
 *
 * Nothing that an agent says counts before it has signed the session with the
 * cluster's key.
 */
#include "gateway.h"

#include <stdlib.h>
#include <string.h>

#include "core/shorten.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "lib/log.h"

#define DIAL_WITHIN_MS 1000
/* After a silence, a new call gets through sooner than TCP would send again. */
#define RESEND_MS	1000
#define REPORT_EVERY_MS 1000

bool
follow_is_backed(const struct gateway *g)
{
	return gateway_is_recent(&g->known, g->known.backed_ms, g->now_ms);
}

const struct followed *
follow_heard(const struct gateway *g, const char *node)
{
	const struct followed *best = NULL;

	for (const struct followed *f = g->agents; f < g->agents + AGENTS_MAX;
	     f++)
		if (gateway_is_recent(&g->known, f->heard_ms, g->now_ms) &&
		    strcmp(f->news.node, node) == 0 &&
		    gateway_is_same_side(&g->known, &f->news) &&
		    (best == NULL || f->heard_ms > best->heard_ms))
			best = f;
	return best;
}

/* ---- whom to call ---- */

static struct followed *
entry_for(struct gateway *g, const char *address)
{
	struct followed *unused = NULL;

	for (struct followed *f = g->agents; f < g->agents + AGENTS_MAX; f++) {
		if (f->agent.address[0] == '\0')
			unused = unused != NULL ? unused : f;
		else if (address_is_same(f->agent.address, address, "7432"))
			return f;
	}
	if (unused != NULL)
		endpoint_set(&unused->agent, address, "7432");
	return unused;
}

void
follow_set_members(struct gateway *g, json_t *members)
{
	struct followed *f;
	json_t *member;
	size_t i;
	int len;

	json_decref(g->members);
	g->members = json_incref(members);
	for (f = g->agents; f < g->agents + AGENTS_MAX; f++)
		f->member[0] = '\0';
	json_array_foreach(members, i, member) {
		if (i >= MEMBERS_MAX ||
		    (f = entry_for(g, json_text(member, "agent"))) == NULL)
			break;
		shorten_copy(f->member, sizeof(f->member),
		    json_text(member, "name"));
		f->member_id = json_number_of(member, "id");
		endpoint_set(&f->postgres, json_text(member, "postgres"),
		    "5432");
		f->is_needed = json_flag(member, "is_needed");
	}
	LIST_EACH(g->conf.peers, peer, len) {
		f = entry_for(g, PATH_FORMAT("%.*s", len, peer));
		if (f != NULL)
			f->is_peer = true;
	}
}

/* A peer that is no member serves only to find the members. */
static bool
is_wanted(const struct gateway *g, const struct followed *f)
{
	if (f->member[0] != '\0' || !f->is_peer)
		return f->member[0] != '\0';
	if (!f->is_verified)
		return !follow_is_backed(g);
	for (const struct followed *other = g->agents;
	     other < g->agents + AGENTS_MAX; other++)
		if (other->is_verified && other->member[0] != '\0' &&
		    strcmp(other->member, f->news.node) == 0)
			return false;
	return true;
}

/* ---- messages ---- */

static int
check_identity(struct gateway *g, const struct followed *f, json_t *hello,
    char *errmsg)
{
	const uint8_t *proof = secret_link_proof(f->dial.link);
	json_t *signatures = json_object_get(hello, "signatures"), *value;
	const char *key = g->conf.cluster_key;

	if (strcmp(json_text(hello, "cluster"), g->conf.cluster) != 0)
		return fail(errmsg,
		    "the agent belongs to cluster \"%.40s\", not to \"%s\"",
		    json_text(hello, "cluster"), g->conf.cluster);
	if (key[0] != '\0')
		return gateway_verify(key, proof, signatures) ?
		    0 :
		    fail(errmsg,
			"the agent belongs to another cluster than cluster_key "
			"names; if the cluster was "
			"restored, take a new file from \"failoverctl gateway "
			"config\"");
	json_object_foreach(signatures, key, value)
		if ((json_object_size(g->keys) == 0 ||
			json_flag(g->keys, key)) &&
		    gateway_verify(key, proof, signatures))
			return 0;
	return fail(errmsg,
	    "the agent belongs to another cluster than this gateway has "
	    "followed; if the "
	    "cluster was restored, stop the gateway and remove \"%s\"",
	    STATE_PATH(g, MEMORY_FILE));
}

static void
take_hello(struct gateway *g, struct followed *f, json_t *hello)
{
	const char *id = json_text(hello, "cluster_id"), *key;
	char errmsg[ERRMSG_MAX];
	json_t *value;

	if (check_identity(g, f, hello, errmsg) != 0) {
		fail(g->refusal, "could not follow %s: %s", f->agent.address,
		    errmsg);
		secret_link_close(f->dial.link, errmsg);
		return;
	}
	if (strcmp(id, g->cluster_id) != 0)
		g->known = (struct gateway_knowledge){ 0 };
	shorten_copy(g->cluster_id, sizeof(g->cluster_id), id);
	json_decref(f->keys);
	f->keys = json_object();
	json_object_foreach(json_object_get(hello, "signatures"), key, value)
		json_object_set_new(f->keys, key, json_true());
	/* If the agent has moved, another server may have PostgreSQL's former address. */
	if (f->met_at[0] != '\0' && strcmp(f->met_at, f->called_at) != 0) {
		f->postgres.ip[0] = '\0';
		f->postgres.tried_ms = 0;
	}
	memcpy(f->met_at, f->called_at, sizeof(f->met_at));
	f->is_verified = true;
}

/* A machine that was removed or replaced may not know it, and keeps its name. */
static bool
is_from_member(const struct gateway *g, const struct gateway_news *news)
{
	for (const struct followed *f = g->agents; f < g->agents + AGENTS_MAX;
	     f++)
		if (f->member[0] != '\0' &&
		    gateway_is_same_member(f->member, f->member_id, news->node,
			news->node_id))
			return true;
	return false;
}

static void
take_news(struct gateway *g, struct followed *f, json_t *message)
{
	json_t *members = json_object_get(message, "members");
	struct gateway_news news = { 0 };
	char errmsg[ERRMSG_MAX];

	if (json_fields_read(gateway_news_fields, message, &news, errmsg) !=
	    0) {
		secret_link_close(f->dial.link, errmsg);
		return;
	}
	if (gateway_learn(&g->known, &news, g->now_ms)) {
		json_decref(g->keys);
		g->keys = json_incref(f->keys);
		if (!json_equal(members, g->members))
			follow_set_members(g, members);
	}
	if (news.generation < g->known.news.generation) {
		secret_link_close(f->dial.link,
		    PATH_FORMAT("force-quorum has given that node up; to "
				"follow it "
				"anyway, stop the gateway and remove \"%s\"",
			STATE_PATH(g, MEMORY_FILE)));
		return;
	}
	if (f->member[0] != '\0' && strcmp(f->member, news.node) != 0) {
		secret_link_close(f->dial.link,
		    "another node answers at that address");
		return;
	}
	if (!is_from_member(g, &news)) {
		f->heard_ms = f->backed_ms = 0;
		secret_link_close(f->dial.link,
		    "the machine at that address is no longer a member");
		return;
	}
	if (f->agent.failing_ms != 0 || f->heard_ms == 0)
		log_info("gateway", "connected to %s at %s", news.node,
		    f->agent.address);
	endpoint_note(&f->agent, NULL);
	f->news = news;
	f->heard_ms = g->now_ms;
	if (news.is_backed)
		f->backed_ms = g->now_ms;
}

static void
take_message(struct secret_dial *dial, json_t *message)
{
	struct followed *f = (struct followed *)dial;
	struct gateway *g = f->gateway;

	g->now_ms = f->agent.tried_ms = clock_now_ms();
	if (json_object_get(message, "refusal") != NULL)
		secret_link_close(dial->link, json_text(message, "refusal"));
	else if (!f->is_verified)
		take_hello(g, f, message);
	else if (json_object_get(message, "members") != NULL)
		take_news(g, f, message);
	else if (json_object_get(message, "pool") != NULL &&
	    gateway_may_write(&g->known, &f->news))
		pgbouncer_take(g, json_object_get(message, "pool"));
	gateway_ask_turn();
}

static void
send_report(struct secret_dial *dial)
{
	const struct gateway *g = ((struct followed *)dial)->gateway;
	char *line = json_line(json_fields_write(gateway_report_fields,
	    &g->report, 0, json_object()));

	secret_link_send(dial->link, line);
	free(line);
}

void
follow_report(struct gateway *g)
{
	if (g->now_ms - g->reported_ms < REPORT_EVERY_MS &&
	    g->report.reached_epoch == g->reported.reached_epoch &&
	    g->report.pausing_step == g->reported.pausing_step &&
	    g->report.paused_step == g->reported.paused_step)
		return;
	g->reported = g->report;
	g->reported_ms = g->now_ms;
	for (struct followed *f = g->agents; f < g->agents + AGENTS_MAX; f++)
		if (f->is_verified)
			send_report(&f->dial);
}

void
follow_leave(struct gateway *g)
{
	g->report.is_leaving = true;
	for (struct followed *f = g->agents; f < g->agents + AGENTS_MAX; f++)
		if (f->is_verified) {
			send_report(&f->dial);
			secret_link_close(f->dial.link, "the gateway stops");
		}
}

/* ---- calls ---- */

static void
call_ended(struct secret_dial *dial, const char *reason)
{
	struct followed *f = (struct followed *)dial;
	struct gateway *g = f->gateway;
	const bool was_working = f->is_verified && f->agent.failing_ms == 0;
	char errmsg[ERRMSG_MAX];

	/* Hundreds of gateways must not all call a restarted agent at once. */
	f->dial_at_ms = clock_now_ms() +
	    (int64_t)(uv_hrtime() / 1000 % DIAL_WITHIN_MS) +
	    (dial->failure != SECRET_UNANSWERED ? DIAL_WITHIN_MS : 0);
	f->is_verified = false;
	fail(errmsg, "%s", reason);
	if (dial->failure != SECRET_UNANSWERED) {
		fail(errmsg,
		    "the secret is wrong, was revoked, or is that of another "
		    "cluster, as after a restore; "
		    "take a new file from \"failoverctl gateway config%s\"",
		    g->conf.pool ? " --pool" : "");
		fail(g->refusal, "could not follow %s: %s", f->agent.address,
		    errmsg);
	}
	if (!is_wanted(g, f))
		return;
	if (strcmp(errmsg, f->agent.error) != 0)
		log_warning("gateway", "could not follow %s: %s",
		    f->agent.address, errmsg);
	endpoint_note(&f->agent, errmsg);
	if (!was_working)
		endpoint_resolve(&f->agent, g->loop);
}

static void
call(struct gateway *g, struct followed *f)
{
	struct sockaddr_storage storage;

	f->gateway = g;
	f->agent.tried_ms = g->now_ms;
	memcpy(f->called_at, f->agent.ip, sizeof(f->called_at));
	f->dial = (struct secret_dial){
		.purpose = g->conf.pool ? SECRET_FOR_POOL : SECRET_FOR_GATEWAY,
		.secret = g->conf.secret,
		.proved = send_report,
		.message = take_message,
		.ended = call_ended
	};
	secret_dial(&f->dial, g->loop,
	    socket_address(f->agent.ip, f->agent.port, &storage));
}

/*
 * PostgreSQL's name is looked up after each probe, and the agent's must keep up.
 * Otherwise the news of one machine would send clients to another.
 */
static void
follow_name(const struct gateway *g, struct followed *f)
{
	if (f->postgres.resolved_ms > f->agent.resolved_ms &&
	    f->agent.failing_ms == 0)
		endpoint_resolve(&f->agent, g->loop);
	if (strcmp(f->agent.ip, f->met_at) != 0) {
		f->heard_ms = f->backed_ms = 0;
		secret_link_close(f->dial.link,
		    "its name now has another address");
	}
}

void
follow_turn(struct gateway *g)
{
	for (struct followed *f = g->agents; f < g->agents + AGENTS_MAX; f++) {
		const int64_t idle_ms = g->now_ms - f->agent.tried_ms;

		if (f->dial.link != NULL) {
			if (!is_wanted(g, f) || idle_ms > SECRET_SILENCE_MS ||
			    (f->is_verified &&
				idle_ms >
				    RESEND_MS + g->known.news.lease_ms / 2))
				secret_link_close(f->dial.link,
				    "the agent is silent");
			else if (f->is_verified)
				follow_name(g, f);
		} else if (f->member[0] == '\0' && !f->is_peer) {
			f->agent.address[0] = f->met_at[0] = '\0';
			f->heard_ms = f->backed_ms = 0;
		} else if (is_wanted(g, f) && f->agent.ip[0] == '\0')
			endpoint_resolve(&f->agent, g->loop);
		else if (is_wanted(g, f) && g->now_ms >= f->dial_at_ms)
			call(g, f);
		if (f->member[0] != '\0' && f->postgres.address[0] != '\0')
			endpoint_probe(&f->postgres, g->loop,
			    f->postgres.failing_ms != 0 ||
				    follow_heard(g, f->member) == NULL ?
				PROBE_AGAIN_MS :
				PROBE_EVERY_MS);
	}
}
