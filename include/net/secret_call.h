/*
 * secret_call.h - one question and one answer between two programs that share a
 * secret, on the agents' port.
 *
 * The connection uses TLS 1.3, but no certificate is verified.  Instead each side
 * sends an HMAC, keyed with the secret, of bytes exported from the session
 * (RFC 8446, section 7.5).  A relay has two sessions, so a proof from one is void
 * in the other.  The bytes also depend on the sender's side and on the purpose,
 * so a proof cannot be reflected.  The caller proves first, which gives a stranger
 * nothing against which to test guesses.
 */
#ifndef FAILOVERD_SECRET_CALL_H
#define FAILOVERD_SECRET_CALL_H

#include <jansson.h>

#include "net/peer.h"

#define SECRET_MESSAGE_MAX   65536 /* bytes of a question or an answer */
#define SECRET_ANSWER_MAX_MS 60000
#define SECRET_SILENCE_MS    10000 /* ends a lasting call */
#define SECRET_CHOICES	     4
#define PROOF_LEN	     33 /* the purpose, and an HMAC-SHA-256 */

/* These numbers are sent, and never change. */
enum secret_purpose {
	SECRET_FOR_JOINING = 1,
	SECRET_FOR_GATEWAY = 2,
	SECRET_FOR_POOL = 3,
	SECRET_FOR_TOKEN = 4
};

enum secret_failure {
	SECRET_UNANSWERED,
	SECRET_DIFFERS,
	SECRET_NOT_TAKEN /* the agent takes no secret for that purpose */
};

struct secret_call {
	const char *address;
	enum secret_purpose purpose;
	const char *secret;
	int answer_ms; /* 0 = a few seconds; at most SECRET_ANSWER_MAX_MS */

	/* The call sets these. */
	char own_host[PEER_HOST_SIZE]; /* this end of the connection, or "" */
	enum secret_failure failure;
	char errmsg[ERRMSG_MAX];
};

/*
 * Returns the answer, which the caller releases, or NULL.  Blocks.  SIGPIPE must be
 * ignored.
 */
json_t *secret_call(struct secret_call *call, const json_t *question);

struct secret_callbacks {
	/* Returns one of SECRET_CHOICES secrets for that purpose, or NULL. */
	const char *(*secret)(void *arg, unsigned purpose, unsigned choice);
	/* The caller at host has proved the secret.  question is borrowed. */
	void (*question)(void *arg, uint64_t id, unsigned purpose,
	    const char *host, json_t *question);
	/* If this is set, calls last, and both ends send any number of messages. */
	void (*ended)(void *arg, uint64_t id);
};

/* There can be one taker of lasting calls, and one of the others. */
void peers_take_calls(struct peers *peers,
    const struct secret_callbacks *callbacks, void *arg);
/* Takes ownership of answer, and drops it if the caller has given up. */
void peers_answer(struct peers *peers, uint64_t id, json_t *answer);

/* ---- lasting calls ---- */

struct link;

/* The link of a call is valid until `ended` is called for it. */
struct link *peers_find_call(struct peers *peers, uint64_t id);
/* The next two serve both ends.  text is a JSON object, or NULL for nothing. */
void secret_link_send(struct link *link, const char *text);
void secret_link_close(struct link *link, const char *reason);
/* Returns the caller's proof, whose PROOF_LEN bytes identify the session. */
const uint8_t *secret_link_proof(const struct link *link);
unsigned secret_link_choice(const struct link *link);

/* The caller's end, in an event loop.  It must stay in place while link is set. */
struct secret_dial {
	enum secret_purpose purpose;
	const char *secret;
	/* The agent has proved the secret, and waits for the first message. */
	void (*proved)(struct secret_dial *dial);
	void (*message)(struct secret_dial *dial, json_t *message);
	void (*ended)(struct secret_dial *dial, const char *reason);

	struct link *link;
	enum secret_failure failure;
};

/* `ended` follows, unless link stays NULL because memory has run out. */
void secret_dial(struct secret_dial *dial, uv_loop_t *loop,
    const struct sockaddr *address);
/* Returns the time of a round trip, as the kernel has measured it. */
unsigned secret_dial_round_trip_ms(const struct secret_dial *dial);

#endif
