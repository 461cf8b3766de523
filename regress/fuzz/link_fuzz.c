/*
 * link_fuzz.c - the bytes of a peer link, behind TLS.
 *
 * The first byte: 1 we called, 2 the certificate is out of its dates, 4 the
 * peer is not accepted, 8 its first frame is a good hello of ours.  Then come
 * records, u16 length and bytes, each as one read of TLS gives them.  Links,
 * identities and joining are the product's; TLS, the socket and the store are
 * below.  Whatever way the bytes are cut, the same frames must come up: those
 * that a second, simple reader finds in the whole of them.
 */
#include <openssl/ssl.h>
#include <stdlib.h>

#include "../fixtures/golden.h"
#include "agent/agent.h"
#include "membership/membership.h"
#include "net/wire.h"
#include "membership/secrets.h"
#include "net/tls.h"

static int	fuzz_read(void *to, int size);
static int	fuzz_write(const void *bytes, int len);
static int	fuzz_identity(char *node, uint8_t *key_hash);
static int	fuzz_join(const struct store_identity *wanted);
static int	fuzz_expired(void);
static const struct store_identity *fuzz_stored(void);

#define SSL_read(ssl, to, size)		((void)(ssl), fuzz_read(to, size))
#define SSL_write(ssl, bytes, len)	((void)(ssl), fuzz_write(bytes, len))
#define SSL_get_error(ssl, rc)		((void)(ssl), (void)(rc), \
					    SSL_ERROR_WANT_READ)
#define SSL_shutdown(ssl)		((void)(ssl))
#define tls_peer_identity(ssl, node, key_hash, errmsg)			\
	((void)(ssl), (void)(errmsg), fuzz_identity(node, key_hash))
#define tls_peer_expired(ssl)		((void)(ssl), fuzz_expired())
#include "../../src/net/peer_link.c"
#include "../../src/net/peer.c"
#define raftio_identity(raftio)		((void)(raftio), fuzz_stored())
#define raftio_join(raftio, wanted, errmsg)				\
	((void)(raftio), (void)(errmsg), fuzz_join(wanted))
#define log_error(tag, ...)		((void)(tag))
#include "../../src/membership/welcome.c"

#include "fuzz.h"
#include "lib/workers.h"

static uv_loop_t loop;
static struct peers peers;
static struct target target;
static struct agent agent;
static struct membership membership;
static struct store_identity identity;
static unsigned ups, downs, joined;
static bool expired, refuses;

static int
fuzz_expired(void)
{
	return expired;
}

static const struct store_identity *
fuzz_stored(void)
{
	return &identity;
}

/* ---- what has arrived, and what is read of it ---- */

static const uint8_t *record;
static size_t record_len;

static int
fuzz_read(void *to, int size)
{
	size_t n = record_len < (size_t)size ? record_len : (size_t)size;

	assert(size > 0);
	if (n == 0)
		return -1;
	memcpy(to, record, n);
	record += n;
	record_len -= n;
	return (int)n;
}

/* A hello or a refusal, whole: nothing else is ever said first. */
static int
fuzz_write(const void *bytes, int len)
{
	const uint8_t *frame = bytes;
	struct peer_hello hello;
	struct peer_refusal refusal;
	struct reader reader;

	assert(len > LINK_HEAD && frame[0] == 0 && frame[1] == 0);
	assert(frame[2] * 256 + frame[3] == len - 4);
	reader_init(&reader, frame + LINK_HEAD, (size_t)len - LINK_HEAD);
	if (frame[4] == FRAME_HELLO)
		assert(wire_get_hello(&reader, &hello) == 0);
	else
		assert(frame[4] == FRAME_REFUSED &&
		    wire_get_refused(&reader, &refusal) == 0 &&
		    refusal.code == REFUSED_OTHER);
	return len;
}

static int
fuzz_identity(char *node, uint8_t *key_hash)
{
	memset(key_hash, 5, KEY_HASH_LEN);
	memcpy(node, "n1", 3);
	return 0;
}

/* ---- the second reader ---- */

static struct {
	uint8_t bytes[4 * FRAME_MAX];
	size_t len, pos;	/* all that came; up to the last frame */
} stream;

/* The next frame is this one. */
static void
check_next(uint8_t type, const uint8_t *data, size_t len)
{
	const uint8_t *p = stream.bytes + stream.pos;

	assert(stream.pos + LINK_HEAD + len <= stream.len);
	assert((uint32_t)p[0] << 24 == 0 && ((size_t)p[1] << 16 |
	    (size_t)p[2] << 8 | p[3]) == len + 1);
	assert(p[4] == type);
	assert(len == 0 || memcmp(p + LINK_HEAD, data, len) == 0);
	stream.pos += LINK_HEAD + len;
}

/* Is there a whole frame that a link that is up would have handed on? */
static bool
is_frame_left(void)
{
	const uint8_t *p = stream.bytes + stream.pos;
	size_t len;

	if (stream.len - stream.pos < LINK_HEAD)
		return false;
	len = (size_t)p[0] << 24 | (size_t)p[1] << 16 | (size_t)p[2] << 8 |
	    p[3];
	return len > 0 && len - 1 <= FRAME_MAX &&
	    stream.len - stream.pos >= LINK_HEAD + len - 1;
}

/* ---- the agent ---- */

static bool
fuzz_accept(void *arg, const struct peer_hello *hello,
    const uint8_t key_hash[KEY_HASH_LEN], struct peer_refusal *refusal)
{
	(void)arg;
	assert(strcmp(hello->node, "n1") == 0);
	assert(strcmp(hello->cluster, "sales") == 0);
	assert(key_hash[0] == 5 && hello->expired == expired);
	snprintf(refusal->text, sizeof(refusal->text), "not this one");
	return !refuses;
}

static void
fuzz_up(void *arg, const struct peer_hello *hello)
{
	(void)arg;
	assert(ups++ == 0 && strcmp(hello->node, "n1") == 0 && !refuses);
	stream.pos += LINK_HEAD + (stream.bytes[stream.pos + 2] * 256u +
	    stream.bytes[stream.pos + 3] - 1);
}

static void
fuzz_down(void *arg, const char *node, const char *reason)
{
	(void)arg;
	assert(ups == 1 && downs++ == 0);
	assert(strcmp(node, "n1") == 0 && reason[0] != '\0');
}

static void
fuzz_frame(void *arg, const char *node, uint8_t type, const uint8_t *data,
    size_t len)
{
	(void)arg;
	assert(ups == 1 && downs == 0 && strcmp(node, "n1") == 0);
	assert(len <= FRAME_MAX && type != FRAME_HELLO);
	check_next(type, data, len);
	if (type == FRAME_WELCOME)
		welcome_frame(&agent.links, node, data, len);
	else if (type == FRAME_SECRET)
		secrets_frame(&membership.secrets, node, data, len);
}

static void
fuzz_refused(void *arg, const char *node, const struct peer_refusal *refusal)
{
	(void)arg;
	assert(strcmp(node, "n1") == 0);
	assert(strlen(refusal->text) < ERRMSG_MAX);
	assert(refusal->code != 0);
}

/* It is told once who it is, and by somebody who knows. */
static int
fuzz_join(const struct store_identity *wanted)
{
	assert(identity.member_id == 0 && strcmp(wanted->node, "n2") == 0);
	assert(strcmp(wanted->cluster, "sales") == 0);
	if (wanted->member_id == 0)
		return -1;
	identity = *wanted;
	joined++;
	return 0;
}

uint32_t
local_self(const struct local *a)
{
	(void)a;
	return identity.member_id;
}

uint32_t
local_coordinator(const struct local *a)
{
	return a->state.members[0].id;
}

int
local_send(struct local *a, uint32_t member_id, uint8_t type,
    const void *data, size_t len)
{
	(void)a;
	(void)member_id;
	(void)type;
	(void)data;
	(void)len;
	/* A node that joins sends nothing by itself. */
	abort();
}

void
links_set_targets(struct links *links)
{
	(void)links;
}

void
local_ask_turn(struct local *a, enum turn_cause cause)
{
	(void)cause;
	(void)a;
}

const struct raft *
raftio_raft(const struct raftio *raftio)
{
	static const struct raft empty;

	(void)raftio;
	return &empty;
}

/* What a worker does is done at once. */
int
workers_queue(uv_loop_t *in, enum workers_kind kind, uv_work_t *work,
    uv_work_cb run, uv_after_work_cb after)
{
	(void)in;
	(void)kind;
	run(work);
	after(work, 0);
	return 0;
}

/* ---- the run ---- */

static void
start_once(void)
{
	static const struct peer_callbacks callbacks = {
		fuzz_accept, fuzz_up, fuzz_down, fuzz_frame, fuzz_refused,
		NULL, NULL
	};

	if (peers.loop != NULL)
		return;
	log_init("link_fuzz", LOG_LEVEL_ERROR);
	uv_loop_init(&loop);
	peers.loop = &loop;
	peers.ctx = SSL_CTX_new(TLS_method());
	assert(peers.ctx != NULL);
	peers.callbacks = callbacks;
	golden_hello(&peers.hello);
	golden_text(peers.hello.node, sizeof(peers.hello.node), "n2");
	agent.local.loop = &loop;
	agent.links.local = &agent.local;
	agent.local.peers = &peers;
	agent.server.local = &agent.local;
	membership_init(&membership, &agent.server, &agent.coordinator);
	golden_text(agent.local.conf.node, sizeof(agent.local.conf.node), "n2");
	golden_text(agent.local.conf.cluster, sizeof(agent.local.conf.cluster),
	    "sales");
	/* Where nobody can make a directory: no secret reaches a disk. */
	golden_text(agent.local.conf.state_dir,
	    sizeof(agent.local.conf.state_dir), "/proc/self/attr");
	/* So that secrets of n1 are taken up to there. */
	agent.local.state.member_count = 1;
	agent.local.state.members[0].id = 1;
	golden_text(agent.local.state.members[0].name,
	    sizeof(agent.local.state.members[0].name), "n1");
	membership.secrets.missing = true;
	target.peers = &peers;
	golden_text(target.want.address, sizeof(target.want.address),
	    "10.0.0.11:7432");
}

/* As TLS gives it: everything of one record before the next is there. */
static void
arrive(struct link *link, const uint8_t *data, size_t len)
{
	size_t room = sizeof(stream.bytes) - stream.len;

	len = len < room ? len : room;
	memcpy(stream.bytes + stream.len, data, len);
	stream.len += len;
	record = stream.bytes + stream.len - len;
	record_len = len;
	pump(link);
	assert(link->head_len <= LINK_HEAD);
	assert(link->data_size <= FRAME_MAX);
	assert(link->state == LINK_UP || link->state == LINK_CLOSED ||
	    link->data_size <= LINK_FIRST_MAX);
	assert(link->state != LINK_UP || !is_frame_left());
}

static void
arrive_all(struct link *link, const uint8_t *data, size_t size)
{
	uint8_t hello[LINK_HEAD + 1024] = { 0 };
	struct peer_hello golden;
	struct buf buf;
	size_t len;

	if ((data[0] & 8) != 0) {
		golden_hello(&golden);
		buf_init(&buf, hello + LINK_HEAD, 1024);
		wire_put_hello(&buf, &golden);
		assert(!buf.failed);
		hello[2] = (uint8_t)((buf.len + 1) >> 8);
		hello[3] = (uint8_t)(buf.len + 1);
		hello[4] = FRAME_HELLO;
		arrive(link, hello, LINK_HEAD + buf.len);
	}
	for (data++, size--; size > 2 && (link->state == LINK_SECURE ||
	    link->state == LINK_UP); data += len, size -= len) {
		len = (size_t)data[0] << 8 | data[1];
		data += 2;
		size -= 2;
		len = len < size ? len : size;
		arrive(link, data, len);
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct link *link;

	if (size == 0)
		return -1;
	start_once();
	ups = downs = joined = 0;
	expired = (data[0] & 2) != 0;
	refuses = (data[0] & 4) != 0;
	memset(&identity, 0, sizeof(identity));
	stream.len = stream.pos = 0;
	record_len = 0;
	link = peers_link_new(&peers);
	assert(link != NULL);
	link->dialled = (data[0] & 1) != 0;
	link->target = link->dialled ? &target : NULL;
	link->connected = link->heard = true;
	link->state = LINK_SECURE;
	link->callbacks->secure(link);
	arrive_all(link, data, size);
	link_close(link, "the input is at its end");
	link->target = NULL;
	while (peers.links != NULL)
		uv_run(&loop, UV_RUN_NOWAIT);
	assert(downs == ups && joined <= 1);
	return 0;
}
