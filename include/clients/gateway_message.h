/*
 * gateway_message.h - what gateways and agents send each other, and the keys by
 * which they know each other.  See GATEWAYS in failover-protocol(7).
 *
 * All gateways share a secret, so it cannot tell an agent from another gateway.
 * An agent therefore also signs the session, with a key that only members have.
 */
#ifndef FAILOVERD_GATEWAY_MESSAGE_H
#define FAILOVERD_GATEWAY_MESSAGE_H

#include "core/gateway_rule.h"
#include "lib/json_fields.h"
#include "net/secret_call.h"

#define GATEWAY_NAME_MAX 63
#define GATEWAY_POOL_MAX 10000
/* PostgreSQL's own verifiers have 133 bytes, but a role may store any length. */
#define GATEWAY_VERIFIER_MAX 256
#define GATEWAY_KEY_SIZE     65 /* a secret or a public key, in hex */
#define GATEWAY_NAME_CHARACTERS                                                \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

/* What a gateway tells each agent. */
struct gateway_report {
	char name[GATEWAY_NAME_MAX + 1];
	uint32_t port, pool_size;
	char problem[TEXT_MAX_LEN + 1];
	bool is_blocked; /* the problem keeps its clients from the primary */
	bool is_leaving; /* it was asked to stop */
	/* Only this node warns of the problem. */
	char warner[NAME_MAX_LEN + 1];
	uint64_t pausing_step, paused_step;
	uint64_t pool_mark; /* identifies its roles and certificates */
	bool checks_ports;  /* Version 0.3.0 does not. */
	/* All its ports have passed their checks with this primary; or 0. */
	json_int_t reached_epoch, reached_id;
	bool has_open_secret; /* Other users can read or replace its file. */
};

extern const struct json_field gateway_news_fields[], gateway_report_fields[];

/* Returns -1 with errmsg for a report that no gateway would send. */
int gateway_report_read(const json_t *message, struct gateway_report *report,
    char *errmsg);

/* Returns true if PgBouncer's files can hold this role and verifier. */
bool gateway_role_is_usable(const char *name, const char *verifier);

/* These derive the secrets and the signing key from the cluster's random seed. */
void gateway_secret(const char *seed, enum secret_purpose purpose,
    char secret[GATEWAY_KEY_SIZE]);
void gateway_public_key(const char *seed, char key[GATEWAY_KEY_SIZE]);
/* signatures is an object whose keys are public keys. */
void gateway_sign(const char *seed, const uint8_t proof[PROOF_LEN],
    json_t *signatures);
bool gateway_verify(const char *key, const uint8_t proof[PROOF_LEN],
    const json_t *signatures);

#endif
