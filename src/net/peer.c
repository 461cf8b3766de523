/*
 * peer.c - links to the other agents: who is it, and may it talk.
 *
 * Owns the set of links, the rules of identity and the choice between two
 * links to one node.  It must never pass a frame of a peer that has not been
 * accepted, never answer a stranger with more than a TLS alert, and never
 * look into a frame that is not its own (HELLO, REFUSED).
 *
 * The side that was called keeps its HELLO until it has accepted the
 * caller's: in TLS 1.3 a caller believes in a handshake that the other side
 * is about to refuse.
 */
#include "peer_internal.h"

#include <netdb.h>
#include <openssl/err.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/conf.h"
#include "lib/fail.h"
#include "lib/ip_address.h"
#include "lib/log.h"
#include "net/wire.h"

#define HELLO_SIZE	2048	/* more than any hello or refusal needs */
#define COLLISION_MS	2000	/* two links this close called each other */
#define LINES_MAX	60	/* refusals logged in a minute, of all peers */
#define BACKLOG		128

static const struct link_callbacks link_callbacks;
static void host_of(const struct link *link, char *number, size_t size);

struct link *
peers_find_up(const struct peers *peers, const char *node)
{
	for (struct link *link = peers->links; link != NULL; link = link->next) {
		if (link->state == LINK_UP && strcmp(link->node, node) == 0)
			return link;
	}
	return NULL;
}

bool
peers_may_say(struct peers *peers, const char *who, const char *text,
    uint64_t interval_ms)
{
	uint64_t now = uv_now(peers->loop), oldest = UINT64_MAX;
	uint64_t hash = fnv_add_text(fnv_add_text(FNV_BEGIN, who), text);
	size_t at = 0;

	for (size_t i = 0; i < SAID_MAX; i++) {
		if (peers->said[i].hash == hash) {
			if (now - peers->said[i].at < interval_ms)
				return false;
			at = i;
			break;
		}
		if (peers->said[i].at < oldest) {
			oldest = peers->said[i].at;
			at = i;
		}
	}
	if (now / SAY_MINUTE_MS != peers->minute) {
		peers->minute = now / SAY_MINUTE_MS;
		peers->minute_lines = 0;
	}
	if (++peers->minute_lines > LINES_MAX)
		return false;
	peers->said[at].hash = hash;
	peers->said[at].at = now;
	return true;
}

/* The other side as a DBA would name it. */
static void
who_is(const struct link *link, char *text, size_t size)
{
	if (link->node[0] != '\0')
		snprintf(text, size, "%s (%s)", link->node, link->address);
	else if (link->target != NULL && link->target->want.node[0] != '\0')
		snprintf(text, size, "%s at %s (%s)", link->target->want.node,
		    link->target->want.address, link->address);
	else if (link->target != NULL)
		snprintf(text, size, "%s (%s)", link->target->want.address,
		    link->address);
	else
		snprintf(text, size, "%s", link->address);
}

/* Name or host: the port of a caller changes with every call. */
static void
key_of(const struct link *link, char *key, size_t size)
{
	char *colon;

	snprintf(key, size, "%s", link->node[0] != '\0' ? link->node :
	    link->address);
	colon = strrchr(key, ':');
	if (colon != NULL && !link->dialled)
		*colon = '\0';
}

static void
say_refused(struct link *link, const char *verb, const char *reason)
{
	char who[ADDRESS_MAX_LEN + LINK_ADDRESS + NAME_MAX_LEN + 16];
	char key[ADDRESS_MAX_LEN + 1];

	link->logged = true;
	who_is(link, who, sizeof(who));
	key_of(link, key, sizeof(key));
	if (peers_may_say(link->peers, key, reason, SAY_MINUTE_MS))
		log_warning("peer", "%s %s: %s", verb, who, reason);
	else
		log_debug("peer", "%s %s: %s", verb, who, reason);
}

/* With the reason as last frame, which is all that this peer ever gets. */
static void
refuse_with(struct link *link, uint8_t code, const char *reason)
{
	struct peer_refusal refusal = { .code = code };
	uint8_t memory[HELLO_SIZE];
	struct buf buf;

	snprintf(refusal.text, sizeof(refusal.text), "%s", reason);
	say_refused(link, "refused connection with", reason);
	buf_init(&buf, memory, sizeof(memory));
	wire_put_refused(&buf, &refusal);
	if (!buf.failed && link_send(link, FRAME_REFUSED, buf.data,
	    buf.len) == 0)
		link_linger(link, reason);
	else
		link_close(link, reason);
}

static void
refuse(struct link *link, const char *reason)
{
	refuse_with(link, REFUSED_OTHER, reason);
}

static int
send_hello(struct link *link)
{
	uint8_t memory[HELLO_SIZE];
	struct buf buf;

	link->greeted_as = link->peers->hello.member_id;
	buf_init(&buf, memory, sizeof(memory));
	wire_put_hello(&buf, &link->peers->hello);
	if (buf.failed) {
		link_close(link, "this node's hello message is too long");
		return -1;
	}
	return link_send(link, FRAME_HELLO, buf.data, buf.len);
}

static void
tell_down(struct link *link)
{
	if (!link->was_up || link->down_told)
		return;
	link->down_told = true;
	if (link->peers->stopped)
		return;
	log_info("peer", "link to %s is down: %s", link->node, link->reason);
	link->peers->callbacks.down(link->peers->arg, link->node,
	    link->reason);
}

/*
 * Not: port scans and health checks, which say nothing; a node that called
 * itself; the second of two links.
 */
static bool
is_worth_a_line(const struct link *link)
{
	return !link->was_up && !link->logged && link->heard &&
	    strcmp(link->node, link->peers->hello.node) != 0 &&
	    (link->node[0] == '\0' ||
	    peers_find_up(link->peers, link->node) == NULL);
}

static void
on_closed(struct link *link)
{
	struct peers *peers = link->peers;

	tell_down(link);
	if (link->prev != NULL)
		link->prev->next = link->next;
	else
		peers->links = link->next;
	if (link->next != NULL)
		link->next->prev = link->prev;
	if (peers->stopped)
		return;
	peer_secret_closed(link);
	if (is_worth_a_line(link))
		say_refused(link, "could not establish link with",
		    link->reason);
	dial_link_closed(link);
	if (link->was_up)
		dial_wake(link);
}

/* A stream has no frames, so a refusal is only logged. */
static void
pass_stream(struct link *link)
{
	struct peers *peers = link->peers;
	char errmsg[ERRMSG_MAX];
	const char *refusal;
	int pair[2];

	if (tls_peer_identity(link->ssl, link->node, link->key_hash,
	    errmsg) != 0)
		refusal = errmsg;
	else if (peers->take_stream == NULL || socketpair(AF_UNIX,
	    SOCK_STREAM | SOCK_CLOEXEC, 0, pair) != 0)
		refusal = "this agent cannot accept a backup stream now";
	else {
		refusal = peers->take_stream(peers->stream_arg, link->node,
		    link->key_hash, pair[0]);
		(void)close(pair[0]);
		if (refusal == NULL && link_relay(link, pair[1]) == 0) {
			link->logged = true;
			return;
		}
		(void)close(pair[1]);
	}
	if (refusal == NULL)
		refusal = "this agent is out of threads or file descriptors";
	say_refused(link, "refused a backup stream from", refusal);
	link_close(link, refusal);
}

/* TLS is done.  The caller speaks first; the called one waits. */
static void
on_secure(struct link *link)
{
	const struct target *target = link->target;
	char errmsg[ERRMSG_MAX];

	if (link->is_stream) {
		pass_stream(link);
		return;
	}
	if (!link->dialled && tls_peer_has_secret(link->ssl)) {
		link->has_secret = link->logged = true;
		host_of(link, link->hello.host, sizeof(link->hello.host));
		return;
	}
	if (tls_peer_identity(link->ssl, link->node, link->key_hash,
	    errmsg) != 0) {
		link->logged = target != NULL && target->want.is_lost;
		if (!link->logged)
			refuse(link, errmsg);
		else if (send_hello(link) == 0)
			link_linger(link, errmsg);
		return;
	}
	if (!link->dialled)
		return;
	if (target == NULL) {
		link_close(link, "the peer's address is no longer in use");
		return;
	}
	link->guessed = target->want.node[0] != '\0' &&
	    strcmp(target->want.node, link->node) != 0;
	if (link->guessed && strcmp(target->found.node, link->node) != 0) {
		snprintf(errmsg, sizeof(errmsg), "node \"%s\" was expected at "
		    "%s, but the certificate there belongs to \"%s\"",
		    target->want.node, target->want.address, link->node);
		refuse(link, errmsg);
		return;
	}
	link->guessed = link->guessed || target->want.is_guess;
	if (dial_is_duplicate(link)) {
		link->logged = true;
		link_close(link, "that node is connected already");
		return;
	}
	(void)send_hello(link);
}

static int
judge(const struct link *link, const struct peer_hello *hello, char *errmsg)
{
	const struct peer_hello *own = &link->peers->hello;
	char host[ADDRESS_MAX_LEN + 1], port[8];

	if (!conf_is_name(hello->node) || !conf_is_name(hello->cluster))
		return fail(errmsg,
		    "the hello message has an invalid node or cluster name");
	if (strcmp(hello->node, link->node) != 0)
		return fail(errmsg,
		    "the node identifies itself as \"%s\", but its certificate "
		    "belongs to \"%s\"",
		    hello->node, link->node);
	if (strcmp(hello->node, own->node) == 0)
		return fail(errmsg,
		    "another agent already runs as node \"%s\" (%s); was this "
		    "host copied?",
		    own->node, own->advertise);
	if (hello->advertise[0] != '\0' && conf_split_address(hello->advertise,
	    "7432", host, sizeof(host), port, sizeof(port), errmsg) != 0)
		return -1;
	return peer_judge_cluster(own, hello, errmsg);
}

/*
 * Newer wins, because the older may be half open and nobody can tell.  Only
 * when both nodes have just called each other is the older one surely alive;
 * then both sides must keep the same one: that which the smaller name called.
 */
static bool
keeps_older(const struct link *older, const struct link *newer)
{
	const struct peers *peers = newer->peers;
	bool we_are_smaller = strcmp(peers->hello.node, newer->node) < 0;

	return older->dialled != newer->dialled &&
	    older->hello.agent_start == newer->hello.agent_start &&
	    uv_now(peers->loop) - older->up_at < COLLISION_MS &&
	    older->dialled == we_are_smaller;
}

static void
raise_link(struct link *link)
{
	struct peers *peers = link->peers;
	struct link *older = peers_find_up(peers, link->node);

	/* The other side would take us for nobody as long as it lasts. */
	if (link->dialled && link->greeted_as != peers->hello.member_id) {
		link->logged = true;
		link_close(link, "this node's member identity changed while it "
		    "was connecting");
		return;
	}
	if (older != NULL && keeps_older(older, link)) {
		link->logged = true;
		link_close(link, "both nodes connected at once; closing the "
		    "duplicate connection");
		return;
	}
	if (!link->dialled && send_hello(link) != 0)
		return;
	if (older != NULL)
		link_close(older, "replaced by a newer link");
	for (older = peers->links; older != NULL; older = older->next) {
		if (older != link && strcmp(older->node, link->node) == 0)
			tell_down(older);
	}
	if (link->state != LINK_SECURE)
		return;		/* a down callback ended it */
	link->was_up = true;
	link->up_at = uv_now(peers->loop);
	link_set_up(link);
	dial_link_up(link);
	log_info("peer", "link to %s is up (%s %s)", link->node,
	    link->dialled ? "to" : "from", link->address);
	peers->callbacks.up(peers->arg, &link->hello);
}

/* From "10.0.0.1:5000", "[::ffff:10.0.0.1]:5000" or "[fe80::1%eth0]:5000". */
static void
host_of(const struct link *link, char *number, size_t size)
{
	const char *at = link->address + (link->address[0] == '[');

	if (strncmp(at, "::ffff:", 7) == 0 && strchr(at, '.') != NULL)
		at += 7;
	snprintf(number, size, "%.*s",
	    (int)strcspn(at, link->address[0] == '[' ? "]%" : ":"), at);
}

/* Of two links to one node one goes, but each says something of the way. */
static void
remember_caller(struct peers *peers, const struct link *link)
{
	struct caller *caller = peers->callers;

	while (caller->node[0] != '\0' && strcmp(caller->node,
	    link->node) != 0 && caller < peers->callers + MEMBERS_MAX - 1)
		caller++;
	memcpy(caller->node, link->node, sizeof(caller->node));
	host_of(link, caller->number, sizeof(caller->number));
}

/* The older of two generations must learn that it is over. */
static void
refuse_generation(struct link *link, const char *reason)
{
	const struct peers *peers = link->peers;
	struct peer_refusal refusal;

	if (peers->callbacks.generation != NULL)
		peers->callbacks.generation(peers->arg, &link->hello,
		    link->key_hash);
	if (!link->dialled && peers->callbacks.has_removed != NULL &&
	    peers->callbacks.has_removed(peers->arg, &link->hello, &refusal))
		refuse_with(link, refusal.code, refusal.text);
	else if (link->dialled || send_hello(link) == 0)
		refuse(link, reason);
}

static void
on_hello(struct link *link, const uint8_t *data, size_t len)
{
	struct peers *peers = link->peers;
	struct peer_refusal refusal = { .code = REFUSED_OTHER };
	char errmsg[ERRMSG_MAX] = "";
	struct reader reader;

	reader_init(&reader, data, len);
	if (wire_get_hello(&reader, &link->hello) != 0) {
		refuse(link, "invalid hello message; do both nodes run a "
		    "supported version of failoverd?");
		return;
	}
	link->hello.expired = tls_peer_expired(link->ssl);
	link->hello.dialled = link->dialled;
	link->hello.guessed = link->guessed;
	host_of(link, link->hello.host, sizeof(link->hello.host));
	memcpy(link->hello.key_hash, link->key_hash, KEY_HASH_LEN);
	if (!link->dialled && strcmp(link->node, peers->hello.node) == 0 &&
	    link->hello.agent_start == peers->hello.agent_start) {
		/* Our own address among the seeds: no news to anybody. */
		link->logged = true;
		link_close(link, "the address belongs to this node itself");
		return;
	}
	if (judge(link, &link->hello, errmsg) != 0) {
		if (strcmp(link->hello.node, link->node) == 0 &&
		    peer_is_other_generation(&peers->hello, &link->hello))
			refuse_generation(link, errmsg);
		else if (peer_is_other_cluster(&peers->hello, &link->hello))
			refuse_with(link, REFUSED_OTHER_CLUSTER, errmsg);
		else
			refuse(link, errmsg);
		return;
	}
	if (!peers->callbacks.accept(peers->arg, &link->hello,
	    link->key_hash, &refusal)) {
		/* If both have moved, each must see who answers at the other's address. */
		if (refusal.code == REFUSED_UNCONFIRMED && !link->dialled)
			(void)send_hello(link);
		refuse_with(link, refusal.code,
		    refusal.text[0] != '\0' ? refusal.text : "not accepted");
		return;
	}
	if (link->state != LINK_SECURE)
		return;		/* stopped by the callback */
	if (!link->dialled)
		remember_caller(peers, link);
	if (link->hello.expired && peers_may_say(peers, link->node, "expired",
	    10 * SAY_MINUTE_MS))
		log_warning("peer", "the certificate of %s has expired or is "
		    "not yet valid according to this host's clock. The link is "
		    "kept because that node's key is known. Run \"failoverctl "
		    "check\" for details.",
		    link->node);
	raise_link(link);
}

/* An address that force-quorum gave up is known, even if its node was removed. */
static bool
is_at_known_address(const struct link *link)
{
	return link->dialled && (!link->guessed || (link->target != NULL &&
	    link->target->want.is_lost));
}

static void
on_refused(struct link *link, const uint8_t *data, size_t len)
{
	struct peer_refusal refusal;
	char text[ERRMSG_MAX + 32];
	struct reader reader;

	reader_init(&reader, data, len);
	if (wire_get_refused(&reader, &refusal) != 0)
		refusal = (struct peer_refusal){ REFUSED_OTHER, "no reason given" };
	/* This code stops a primary, so it counts only at a known address. */
	if (refusal.code == REFUSED_FORCED_REMOVED && !is_at_known_address(link))
		refusal.code = REFUSED_FORCED_GUESSED;
	link->of_other_cluster = refusal.code == REFUSED_OTHER_CLUSTER;
	say_refused(link, "this node was refused by", refusal.text);
	if (link->node[0] != '\0' && !link->of_other_cluster &&
	    link->peers->callbacks.refused != NULL)
		link->peers->callbacks.refused(link->peers->arg, link->node,
		    &refusal);
	snprintf(text, sizeof(text), "the peer refused this node: %s",
	    refusal.text);
	link_close(link, text);
}

static void
on_frame(struct link *link, uint8_t type, const uint8_t *data, size_t len)
{
	struct peers *peers = link->peers;

	if (link->has_secret)
		peer_secret_frame(link, type, data, len);
	else if (type == FRAME_REFUSED)
		on_refused(link, data, len);
	else if (link->state == LINK_SECURE && type == FRAME_HELLO)
		on_hello(link, data, len);
	else if (link->state == LINK_SECURE)
		refuse(link, "protocol error: the first frame is not a hello "
		    "message");
	else if (type == FRAME_HELLO)
		link_close(link, "protocol error: the peer sent a second hello "
		    "message");
	else
		peers->callbacks.frame(peers->arg, link->node, type, data,
		    len);
}

void
peers_hand_streams(struct peers *peers, peer_stream_fn *taker, void *arg)
{
	peers->take_stream = taker;
	peers->stream_arg = arg;
}

void
peers_answer_guards(struct peers *peers, peer_guard_fn *answer, void *arg)
{
	peers->answer_guard = answer;
	peers->guard_arg = arg;
}

static size_t
on_guard(void *arg, const uint8_t *data, size_t len, void *answer)
{
	struct link *link = arg;
	const struct peers *peers = link->peers;

	link->logged = true;
	return peers->answer_guard == NULL ? 0 :
	    peers->answer_guard(peers->guard_arg, data, len, answer);
}

static const struct link_callbacks link_callbacks = {
	.guard = on_guard,
	.secure = on_secure,
	.frame = on_frame,
	.closed = on_closed,
};

struct link *
peers_link_new(struct peers *peers)
{
	struct link *link = link_new(peers->loop, peers->ctx, &link_callbacks);

	if (link == NULL) {
		ERR_clear_error();
		return NULL;
	}
	link->peers = peers;
	link->next = peers->links;
	if (link->next != NULL)
		link->next->prev = link;
	peers->links = link;
	return link;
}

static bool
is_pending(const struct link *link)
{
	return !link->dialled && link->state != LINK_UP &&
	    link->state != LINK_CLOSED && !(link->lasts && link->call_id != 0 &&
	    link->state == LINK_SECURE);
}

static bool
is_same_host(const struct link *a, const struct link *b)
{
	const char *port = strrchr(a->address, ':');

	return port != NULL && strncmp(a->address, b->address,
	    (size_t)(port - a->address) + 1) == 0;
}

/*
 * How soon a pending connection is closed to make room: by how many its host has
 * pending, later if a member has a link from that host, and last if it has shown a
 * certificate or a secret.
 */
static unsigned
crowding_of(const struct peers *peers, const struct link *link)
{
	unsigned pending = 0;
	bool has_member = false;

	if (link->node[0] != '\0' || link->proved != 0)
		return 0;
	for (const struct link *other = peers->links; other != NULL;
	    other = other->next) {
		if (!is_same_host(link, other))
			continue;
		pending += is_pending(other);
		has_member = has_member || other->state == LINK_UP;
	}
	return has_member ? pending : pending + PENDING_MAX + 1;
}

/* A flood of callers costs those callers, not the members or this host. */
static void
bound_pending(struct peers *peers)
{
	struct link *link, *worst = NULL;
	unsigned count = 0, most = 0, crowding;

	for (link = peers->links; link != NULL; link = link->next)
		count += is_pending(link);
	if (count <= PENDING_MAX)
		return;
	/* The list ends with the oldest, which goes first among equals. */
	for (link = peers->links; link != NULL; link = link->next) {
		if (!is_pending(link))
			continue;
		crowding = crowding_of(peers, link);
		if (crowding >= most) {
			most = crowding;
			worst = link;
		}
	}
	link_close(worst, "too many connections are waiting to complete the "
	    "handshake");
}

/*
 * libuv before 1.45 accepts for as long as callers keep coming, and so lets them
 * hold the loop.  It stops if a caller is left waiting, so each listener's caller
 * is accepted only at the end of the turn.
 */
static void
accept_callers(uv_check_t *check)
{
	struct peers *peers = check->data;
	struct link *link;

	uv_check_stop(check);
	for (unsigned i = 0; i < peers->listener_count; i++) {
		if (!peers->has_caller[i])
			continue;
		if ((link = peers_link_new(peers)) == NULL) {
			/* Out of memory: a later turn tries again. */
			uv_check_start(check, accept_callers);
			return;
		}
		peers->has_caller[i] = false;
		if (link_accept(link, (uv_stream_t *)&peers->listeners[i]) == 0)
			bound_pending(peers);
	}
}

static void
on_connection(uv_stream_t *listener, int status)
{
	struct peers *peers = listener->data;

	if (peers->stopped)
		return;
	if (status < 0) {
		if (peers_may_say(peers, "listen", uv_strerror(status),
		    SAY_MINUTE_MS))
			log_error("peer", "could not accept a connection: %s",
			    uv_strerror(status));
		return;
	}
	peers->has_caller[(uv_tcp_t *)listener - peers->listeners] = true;
	uv_check_start(&peers->accepting, accept_callers);
}

/*
 * Start and stop
 */

static void
on_listener_closed(uv_handle_t *handle)
{
	struct peers *peers = handle->data;

	peers->open_listeners--;
}

static int
listen_on(struct peers *peers, const struct addrinfo *address)
{
	uv_tcp_t *tcp = &peers->listeners[peers->listener_count];
	int rc;

	rc = uv_tcp_init(peers->loop, tcp);
	if (rc != 0)
		return rc;
	tcp->data = peers;
	peers->listener_count++;
	peers->open_listeners++;
	rc = uv_tcp_bind(tcp, address->ai_addr, 0);
	if (rc == 0)
		rc = uv_listen((uv_stream_t *)tcp, BACKLOG, on_connection);
	return rc;
}

static int
start_listening(struct peers *peers, const char *where, char *errmsg)
{
	struct addrinfo hints = { .ai_socktype = SOCK_STREAM,
		.ai_flags = AI_PASSIVE | AI_NUMERICSERV }, *list, *address;
	char host[ADDRESS_MAX_LEN + 1], port[8];
	int rc;

	if (conf_split_address(where, "7432", host, sizeof(host), port,
	    sizeof(port), errmsg) != 0)
		return -1;
	rc = getaddrinfo(host, port, &hints, &list);
	if (rc != 0)
		return fail(errmsg,
		    "could not resolve listen address \"%s\": %s", host,
		    gai_strerror(rc));
	for (address = list; address != NULL && rc == 0 &&
	    peers->listener_count < LISTENERS_MAX; address = address->ai_next)
		rc = listen_on(peers, address);
	freeaddrinfo(list);
	if (rc != 0)
		return fail(errmsg, "could not listen on \"%s\": %s", where,
		    uv_strerror(rc));
	return 0;
}

struct peers *
peers_start(uv_loop_t *loop, SSL_CTX *ctx, const char *listen,
    const struct peer_hello *hello, const struct peer_callbacks *callbacks,
    void *arg, char *errmsg)
{
	struct peers *peers = allocate(sizeof(*peers));

	/* A write to a peer that has gone must be an error, not the end. */
	signal(SIGPIPE, SIG_IGN);
	peers->loop = loop;
	SSL_CTX_up_ref(ctx);
	peers->ctx = ctx;
	peers->hello = *hello;
	peers->callbacks = *callbacks;
	peers->arg = arg;
	uv_check_init(loop, &peers->accepting);
	peers->accepting.data = peers;
	peers->open_listeners = 1;
	if (start_listening(peers, listen, errmsg) == 0)
		return peers;
	/* The loop is not running yet: let it close what was opened. */
	peers_stop(peers);
	while (!peers_is_stopped(peers))
		uv_run(loop, UV_RUN_NOWAIT);
	peers_free(peers);
	return NULL;
}

void
peers_set_hello(struct peers *peers, const struct peer_hello *hello)
{
	peers->hello = *hello;
}

void
peers_set_context(struct peers *peers, SSL_CTX *ctx)
{
	SSL_CTX_up_ref(ctx);
	SSL_CTX_free(peers->ctx);
	peers->ctx = ctx;
}

int
peers_send(struct peers *peers, const char *node, uint8_t type,
    const void *data, size_t len)
{
	struct link *link = peers_find_up(peers, node);

	return link == NULL ? -1 : link_send(link, type, data, len);
}

void
peers_flush(struct peers *peers)
{
	if (peers == NULL)
		return;
	for (struct link *link = peers->links; link != NULL; link = link->next)
		link_flush(link);
}

bool
peers_is_up(const struct peers *peers, const char *node)
{
	return peers_find_up(peers, node) != NULL;
}

bool
peers_comes_from(const struct peers *peers, const char *node, char *number,
    size_t size)
{
	const struct caller *caller = peers->callers;

	for (; caller < peers->callers + MEMBERS_MAX; caller++)
		if (strcmp(caller->node, node) == 0) {
			snprintf(number, size, "%s", caller->number);
			return true;
		}
	return false;
}

void
peers_own_address(const struct peers *peers, char *number, size_t size)
{
	number[0] = '\0';
	for (struct link *link = peers->links; link != NULL; link = link->next) {
		char text[PEER_HOST_SIZE], *bare = text;
		struct sockaddr_storage own;
		int len = sizeof(own);

		/* A member may yet refuse a call from the wrong address. */
		if (link->state != LINK_UP || link->hello.member_id == 0 ||
		    (link->dialled &&
		    (number[0] != '\0' || !dial_was_steady(link))) ||
		    uv_tcp_getsockname(&link->tcp, (struct sockaddr *)&own,
		    &len) != 0 || getnameinfo((struct sockaddr *)&own,
		    (socklen_t)len, text, sizeof(text), NULL, 0,
		    NI_NUMERICHOST) != 0)
			continue;
		/* A listener for both families spells IPv4 like this. */
		if (strchr(text, '.') != NULL)
			(void)text_skip(&bare, "::ffff:");
		if (!ip_is_loopback(bare))
			snprintf(number, size, "%s", bare);
	}
}

void
peers_close(struct peers *peers, const char *node, const char *reason)
{
	struct link *link = peers_find_up(peers, node);

	if (link != NULL)
		link_close(link, reason);
}

void
peers_drop(struct peers *peers, const char *node, enum peer_refusal_code code,
    const char *reason)
{
	struct link *link = peers_find_up(peers, node);

	if (link != NULL)
		refuse_with(link, (uint8_t)code, reason);
}

void
peers_stop(struct peers *peers)
{
	if (peers->stopped)
		return;
	uv_close((uv_handle_t *)&peers->accepting, on_listener_closed);
	for (unsigned i = 0; i < peers->listener_count; i++)
		uv_close((uv_handle_t *)&peers->listeners[i],
		    on_listener_closed);
	for (struct link *link = peers->links; link != NULL; link = link->next)
		link_close(link, "this agent is stopping");
	peers_set_targets(peers, NULL, 0);
	peers->stopped = true;
}

bool
peers_is_stopped(const struct peers *peers)
{
	return peers->stopped && peers->open_listeners == 0 &&
	    peers->links == NULL && peers->targets == NULL;
}

void
peers_free(struct peers *peers)
{
	if (peers == NULL)
		return;
	SSL_CTX_free(peers->ctx);
	free(peers);
}
