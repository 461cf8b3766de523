/*
 * joining.h - both agents' parts in joining a cluster with the join secret or
 * a token.
 *
 * failover-provision asks a member, which passes the question on to the
 * coordinator as the request "admit" or "join".  The rules of the first are in
 * admit_rule.h.
 */
#ifndef FAILOVERD_JOINING_H
#define FAILOVERD_JOINING_H

#include "consensus/local.h"
#include "consensus/node_asker.h"

/* The last machine that this coordinator did not admit because of the forecast. */
struct held_machine {
	char name[NAME_MAX_LEN + 1], why[TEXT_MAX_LEN + 1];
	monotime_t asked_at;
	uint64_t version; /* of the state on which it was judged */
};

struct joining {
	struct held_machine held;
	struct local *local;
	const struct node_asker *asker;
	bool is_comparing;
	monotime_t compare_at;
	/* why the cluster does not accept this member's secret, or "" */
	char problem[ERRMSG_MAX];
	char token_key[2 * KEY_HASH_LEN + 1];
};

/*
 * Gives this member's secret to a cluster that has never had one, and otherwise
 * compares the two.
 */
void joining_beat(struct joining *joining);
/* Gives a caller the coordinator's answer to cmd, with peers_answer(). */
void joining_relay(struct joining *joining, uint64_t id, const char *cmd,
    json_t *question);
/* Returns what the holder of that invitation proves (see token.h), or NULL. */
const char *joining_token_key(struct joining *joining, unsigned choice);
/* Returns a new string by which the replicated state knows the secret. */
json_t *joining_hash(const char *secret);

/*
 * Makes one attempt to join through the member at address.  Returns 0 once
 * tls/node.crt is stored, or -1 with errmsg and hint, each of ERRMSG_MAX bytes.
 * [worker]
 */
int joining_run(const struct conf *conf, uint64_t agent_start,
    const char *provision_program, const char *address, const char *secret,
    char *errmsg, char *hint);

#endif
