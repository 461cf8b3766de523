/*
 * peer_internal.h - what peer.c (who is it) and peer_dial.c (whom to call)
 * share.  Nobody else includes this.
 */
#ifndef FAILOVERD_PEER_INTERNAL_H
#define FAILOVERD_PEER_INTERNAL_H

#include <netinet/in.h>

#include "peer_link.h"

#define LISTENERS_MAX	4
#define PENDING_MAX	64	/* accepted connections that are not up */
#define SAID_MAX	64	/* lines remembered, not to repeat them */
#define SAY_MINUTE_MS	60000u

/* One address to call, and where we are with it. */
struct target {
	struct target *next;
	struct peers *peers;
	struct peer_target want;
	struct peer_found found;	/* by the last call */
	struct peer_found finding;	/* by the call in progress */
	bool wanted;		/* false: goes as soon as nothing is open */
	bool is_self;		/* our own certificate answered */
	bool is_resolving;
	bool timer_closed;
	unsigned backoff_ms;
	uv_timer_t timer;
	uv_getaddrinfo_t resolving;
	struct addrinfo *addresses, *next_address;
	struct link *link;	/* its own dial, in progress or up */
};

/* From where a node has called last. */
struct caller {
	char node[NAME_MAX_LEN + 1];
	char number[INET6_ADDRSTRLEN];
};

struct secret_taker {
	const struct secret_callbacks *callbacks;
	void *arg;
};

struct peers {
	uv_loop_t *loop;
	SSL_CTX *ctx;
	struct peer_hello hello;
	struct peer_callbacks callbacks;
	void *arg;
	peer_stream_fn *take_stream;
	void *stream_arg;
	peer_guard_fn *answer_guard;
	void *guard_arg;
	struct secret_taker takers[2];	/* of short calls, of lasting ones */
	uint64_t last_call_id;
	uv_tcp_t listeners[LISTENERS_MAX];
	unsigned listener_count;
	unsigned open_listeners;	/* including accepting */
	uv_check_t accepting;
	bool has_caller[LISTENERS_MAX];
	struct link *links;	/* newest first */
	struct target *targets;
	struct caller callers[MEMBERS_MAX];
	bool stopped;
	struct {
		uint64_t hash;
		uint64_t at;	/* uv_now() */
	} said[SAID_MAX];
	uint64_t minute;	/* the one that minute_lines counts */
	unsigned minute_lines;
};

/* peer.c */
struct link *peers_link_new(struct peers *peers);
struct link *peers_find_up(const struct peers *peers, const char *node);
/* May this be logged, or was it said within the last interval? */
bool	peers_may_say(struct peers *peers, const char *who, const char *text,
	    uint64_t interval_ms);

/* peer_secret.c */
void	peer_secret_frame(struct link *link, uint8_t type, const uint8_t *data,
	    size_t len);
void	peer_secret_closed(const struct link *link);

/* peer_dial.c */
/* Returns true if the node that has answered needs no further link. */
bool	dial_is_duplicate(const struct link *link);
bool	dial_was_steady(const struct link *link);
void	dial_link_up(struct link *link);
void	dial_link_closed(struct link *link);
/* A link that was up has ended: whoever did not call because of it may. */
void	dial_wake(const struct link *link);

#endif
