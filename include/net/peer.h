/*
 * peer.h - links to the other agents: mutual TLS 1.3 over libuv.
 *
 * One link per pair of nodes.  Of two members the one with the smaller name
 * dials; a node that is no member yet dials the seed addresses.  When a
 * second link to the same node is accepted, the newer one wins (the older may be
 * half open).  A link counts as up only after the peer's HELLO frame: in TLS
 * 1.3 a client that the server is about to reject still sees a finished
 * handshake and a successful first write.
 *
 * The peer module carries frames and judges identities; it does not know
 * what is in a frame.  Queues are bounded: a link whose queue exceeds
 * PEER_QUEUE_MAX bytes is closed, which the sender learns as "not sent".
 * Names are resolved with workers_resolve(), never in the loop.
 */
#ifndef FAILOVERD_PEER_H
#define FAILOVERD_PEER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "core/limits.h"
#include "net/tls.h"

#define PEER_QUEUE_MAX	(2u * FRAME_MAX)
#define PEER_HOST_SIZE	48	/* an IP address as text */

/* First frame in both directions, checked before anything else. */
struct peer_hello {
	char node[NAME_MAX_LEN + 1];	/* must be the certificate's name */
	char cluster[NAME_MAX_LEN + 1];
	uint8_t cluster_id[16];		/* zero = no member yet */
	uint64_t generation;
	uint32_t forced_by;		/* see struct store_identity */
	uint32_t level;			/* highest it understands */
	uint32_t member_id;		/* 0 = no member yet */
	uint64_t agent_start;		/* boottime ns: another start, another agent */
	uint64_t store_generation;	/* of its state.N: never falls */
	char advertise[ADDRESS_MAX_LEN + 1];
	/*
	 * Not sent: set by the receiving side when the certificate's dates do
	 * not fit our clock.  Accept it for a pinned member only.
	 */
	bool expired;
	uint8_t key_hash[KEY_HASH_LEN];	/* not sent either: of its key */
	/* Nor these: whether we made the connection, and the peer's address. */
	bool dialled;
	char host[PEER_HOST_SIZE];
	bool guessed;	/* nor this: we made it, but not to that node's address */
	/* Was a member, and its state is gone or damaged: it takes no part
	 * until it has been given a new identity. */
	bool lost;
};

/* Why a link is refused, for the other agent.  Numbers stay for ever. */
enum peer_refusal_code {
	REFUSED_OTHER = 1,		/* nothing to act upon */
	REFUSED_NOT_A_MEMBER = 2,	/* no member has its name */
	REFUSED_ANOTHER_MEMBER = 3,	/* its name has another member id now */
	REFUSED_WENT_BACK = 4,		/* its store was further once */
	REFUSED_UNCONFIRMED = 5,	/* it has yet to answer at its address */
	REFUSED_COPY = 6,		/* another agent answers as that member */
	REFUSED_WENT_BACK_ALONE = 7,	/* as 4, by a node without a coordinator */
	REFUSED_OTHER_HISTORY = 8,	/* the majority has lost its history */
	REFUSED_FORCED_REMOVED = 9,	/* it was forced, but also removed */
	REFUSED_OTHER_CLUSTER = 10,	/* it belongs to another cluster */
	REFUSED_FORCED_GUESSED = 11	/* never sent: 9, from an unproven peer */
};

struct peer_refusal {
	uint8_t code;		/* a newer agent may send any other number */
	char text[ERRMSG_MAX];	/* for people; nothing is decided by it */
};

/* Rules about the cluster, once the name is sure.  -1 with the reason. */
int	peer_judge_cluster(const struct peer_hello *own,
	    const struct peer_hello *hello, char *errmsg);
bool	peer_is_other_cluster(const struct peer_hello *own,
	    const struct peer_hello *hello);
/*
 * Returns true if the peer is of this cluster, but from before or after a
 * force-quorum, or from a site on which force-quorum was run as well.
 */
bool	peer_is_other_generation(const struct peer_hello *own,
	    const struct peer_hello *hello);

struct peers;

/*
 * All of them are called from the loop, never from inside a function below,
 * except that peers_stop() is the last word: nothing is called after it.
 * down follows every up exactly once, before an up of the same node.
 */
struct peer_callbacks {
	/*
	 * May this peer talk to us?  Called with the verified certificate's
	 * name and key hash and the hello, before the link is up.  Returns
	 * true, or false with the refusal, which is logged and sent to the
	 * peer as its last frame.  It comes as REFUSED_OTHER without a text.
	 */
	bool (*accept)(void *arg, const struct peer_hello *hello,
	    const uint8_t key_hash[KEY_HASH_LEN],
	    struct peer_refusal *refusal);
	void (*up)(void *arg, const struct peer_hello *hello);
	void (*down)(void *arg, const char *node, const char *reason);
	/* data is borrowed for the duration of the call */
	void (*frame)(void *arg, const char *node, uint8_t type,
	    const uint8_t *data, size_t len);
	/*
	 * That node, known by its certificate, would not have us.  May be
	 * NULL.
	 */
	void (*refused)(void *arg, const char *node,
	    const struct peer_refusal *refusal);
	/*
	 * That node, of this name by a certificate with that key, is of
	 * another generation of this very cluster; it is being refused.  May
	 * be NULL; must not call anything here.
	 */
	void (*generation)(void *arg, const struct peer_hello *hello,
	    const uint8_t key_hash[KEY_HASH_LEN]);
	/*
	 * Returns true if such a caller is to get this refusal instead of a
	 * hello.  May be NULL.
	 */
	bool (*has_removed)(void *arg, const struct peer_hello *hello,
	    struct peer_refusal *refusal);
};

/*
 * Binds `listen` ("host:port", "[::]:port"; a host name is resolved here and
 * may block).  hello is copied and may be replaced by peers_set_hello()
 * (links made before keep the old one).  ctx is shared: the caller may free
 * its own reference.  SIGPIPE is ignored from here on.  NULL with errmsg.
 */
struct peers *peers_start(uv_loop_t *loop, struct ssl_ctx_st *ctx,
	    const char *listen, const struct peer_hello *hello,
	    const struct peer_callbacks *callbacks, void *arg, char *errmsg);

void	peers_set_hello(struct peers *peers, const struct peer_hello *hello);

/*
 * A caller that begins with this byte alone is no agent but failover-backup.  The
 * taker is called only after TLS has verified the caller's certificate, and judges
 * its name and key.  fd carries the decrypted stream and is closed after the call.
 * The taker returns NULL, or why it refuses.
 */
#define PEER_STREAM	0x02
typedef const char *peer_stream_fn(void *arg, const char *node,
	    const uint8_t key_hash[KEY_HASH_LEN], int fd);
void	peers_hand_streams(struct peers *peers, peer_stream_fn *taker,
	    void *arg);

/*
 * A caller that begins with this byte claims to be the primary's guard, which has no
 * TLS.  The function gets the rest of its one message, and returns the length of the
 * answer, or 0 for none.
 */
#define PEER_GUARD	0x03
#define PEER_GUARD_ANSWER_MAX 16
typedef size_t peer_guard_fn(void *arg, const uint8_t *data, size_t len,
	    void *answer);
void	peers_answer_guards(struct peers *peers, peer_guard_fn *answer, void *arg);

/* A renewed certificate: for new links; those that are up keep the old. */
void	peers_set_context(struct peers *peers, struct ssl_ctx_st *ctx);

/*
 * Whom to dial: the wanted set is replaced as a whole.  node may be "" for a
 * seed whose name is not known yet; node[0] != 0 requires that name in the
 * certificate; another node that answers there twice is found by a guess.
 * Entries that stay keep their link.  An entry that goes only
 * stops dialling: a link that is up stays up until it breaks or peers_drop()
 * ends it.  The own name and a second entry for the same address are ignored.
 */
struct peer_target {
	char node[NAME_MAX_LEN + 1];
	char address[ADDRESS_MAX_LEN + 1];
	/* An answer here proves no more than a call, and replaces no link. */
	bool is_guess;
	/*
	 * An agent from before a force-quorum may run here.  It gets a hello even
	 * if its certificate is not trusted, but then none of its frames is read.
	 */
	bool is_lost;
};
void	peers_set_targets(struct peers *peers,
	    const struct peer_target *targets, unsigned count);

/* Who has answered the last call to a target.  Both are "" if nobody has. */
struct peer_found {
	char node[NAME_MAX_LEN + 1];
	char other_cluster[NAME_MAX_LEN + 1];	/* "?" if its name is unknown */
};
/* Never returns NULL. */
const struct peer_found *peers_found_at(const struct peers *peers,
	    const char *address);

/*
 * Queues one frame of at most FRAME_MAX bytes; -1 when no link to that node is
 * up or its queue is full (then the link is closed and down follows).  What is
 * sent in one turn of the loop leaves together, before the loop waits.
 */
int	peers_send(struct peers *peers, const char *node, uint8_t type,
	    const void *data, size_t len);
/* At once, because the loop does not go on.  peers may be NULL. */
void	peers_flush(struct peers *peers);
bool	peers_is_up(const struct peers *peers, const char *node);
/* The number that a node has called from last; false: only we have called. */
bool	peers_comes_from(const struct peers *peers, const char *node,
	    char *number, size_t size);
/*
 * This host's network address in a link to a member, or "".  A link that the member has
 * opened is preferred: it shows where the advertised address leads.
 */
void	peers_own_address(const struct peers *peers, char *number, size_t size);
/* As if the connection had broken: it is made anew.  down follows. */
void	peers_close(struct peers *peers, const char *node,
	    const char *reason);
/* The peer is told the code and the reason; down follows. */
void	peers_drop(struct peers *peers, const char *node,
	    enum peer_refusal_code code, const char *reason);

/* The number in an address of either family.  0, or an error of libuv. */
int	peer_address_number(const struct sockaddr *address, char *number,
	    size_t size);

/* Closes everything; the loop must run on until the handles are closed. */
void	peers_stop(struct peers *peers);
bool	peers_is_stopped(const struct peers *peers);
/* Only when peers_is_stopped(); NULL is legal. */
void	peers_free(struct peers *peers);

#endif
