/*
 * forming_rule.h - how agents without state become one cluster.
 *
 * An agent asks all its peers for their facts, takes one step, stores it, and asks
 * again.  No rule depends on time, so an answer may be of any age.
 *
 * Two things keep the data safe.  Applications are admitted only after every peer
 * has stored FORMING_FORMED, and a member that has stored it never gives up its
 * state.  So what is given up has never served an application, and while one peer
 * keeps a cluster that has, nobody collects the promises for another.
 *
 * Applications are also admitted only after a majority has stored is_finished, so
 * the survivors of any later failure know that they may admit them too.
 */
#ifndef FAILOVERD_FORMING_RULE_H
#define FAILOVERD_FORMING_RULE_H

#include <stdint.h>

#include "core/limits.h"

#define ATTEMPT_SIZE 33 /* the id of the cluster, in hexadecimal */

/* These numbers are stored and sent, and never change. */
enum forming_stage {
	FORMING_NONE, /* a member in this stage admits applications */
	FORMING_PROMISED,
	FORMING_CREATING,
	FORMING_STARTED, /* the node has created the cluster, or joins it */
	FORMING_QUITTING,
	FORMING_DISCARDING,
	FORMING_FORMED
};

enum forming_create {
	CREATE_AUTO,
	CREATE_YES,
	CREATE_NO
};

/* What a node stores about the attempt in which it takes part. */
struct forming_record {
	uint32_t stage;
	char attempt[ATTEMPT_SIZE];
	bool is_creator;
	/* Every peer has stored FORMING_FORMED, and FORMING_FINISH was taken. */
	bool is_finished;
	bool makes_data;	    /* it found no data, and ran initdb */
	uint64_t system_identifier; /* 0 = not known yet */
};

struct forming_facts {
	uint64_t agent; /* identifies the process; 0 = it did not answer */
	char cluster[NAME_MAX_LEN + 1], node[NAME_MAX_LEN + 1];
	uint64_t list;	/* a hash of its peers */
	uint32_t major; /* of its PostgreSQL; 0 on a witness */
	uint32_t create;
	bool is_listed; /* it has found itself among its peers */
	bool has_state, has_data;
	char cluster_id[ATTEMPT_SIZE]; /* of its state; "" = not known */
	struct forming_record record;
};

struct forming_input {
	struct forming_facts self;
	const struct forming_facts *peers; /* one for each entry of the list */
	unsigned count;
	unsigned round; /* varies the member through which the node joins */
	bool is_removed;
	/* All peers are ready and have their votes; a standby is synchronous. */
	bool is_settled;
	char new_attempt[ATTEMPT_SIZE];
};

/* Each step but the first stores the record of the verdict. */
enum forming_step {
	FORMING_WAIT,
	FORMING_STORE,
	FORMING_PROMISE, /* after checking this host and the repository */
	FORMING_FINISH,	 /* after applying the configuration and repository */
	FORMING_CREATE,	 /* then creates, and stores FORMING_STARTED */
	FORMING_JOIN,	 /* then joins through the peer */
	FORMING_DISCARD	 /* then removes what the attempt has made */
};

/* The code, the text, which follows the peer's name if there is one, and a hint. */
/* clang-format off */
#define FORMING_REASONS(X) \
	X(asking, "asking the peers", "") \
	X(silent, "has not answered", \
	    "Start failoverd on every peer. A silent peer may hold the data, " \
	    "so no cluster is created without it.") \
	X(secret, "does not accept this node's join secret", \
	    "Give all peers the same join secret.") \
	X(twice, "is the same agent as another entry of \"peers\"", \
	    "List each machine once, and check how the names resolve.") \
	X(other_name, "has another cluster name", \
	    "Check \"cluster\" and \"peers\" on all machines.") \
	X(two_clusters, "belongs to another cluster than the other peers", \
	    "Stop the agents of the cluster that is not in use.") \
	X(other_list, "has another list of peers", \
	    "Give all peers the same list, and restart their agents.") \
	X(unlisted, "has not found itself in \"peers\"", \
	    "Each peer must be able to reach its own entry. A machine that " \
	    "is not listed joins when the cluster has formed.") \
	X(same_name, "has the same node name as another peer", \
	    "Give each machine its own host name, or set \"node\".") \
	X(data, "holds a database", \
	    "To use that database, run failoverctl init --adopt DIRECTORY " \
	    "there; the other peers then join. To start afresh, stop its " \
	    "PostgreSQL and move the contents of that directory away.") \
	X(other_major, "has another major version of PostgreSQL", \
	    "Install the same major version on all peers.") \
	X(forbidden, "has create = \"no\", and no peer is a member", \
	    "Start a member, or run failoverctl init on one peer.") \
	X(too_few, "\"peers\" lists fewer than three machines", \
	    "List three, or set create = \"yes\" for the first start.") \
	X(no_creator, "no peer that may create the cluster runs PostgreSQL", \
	    "Add postgresql = {}; to failoverd.conf on the data nodes.") \
	X(promise, "has yet to agree to a new cluster", "") \
	X(creating, "is creating the cluster", "") \
	X(joining, "is a member, so this node joins", "") \
	X(members, "has yet to join", "") \
	X(settling, "waiting for the votes and a synchronous standby", "") \
	X(storing, "has yet to store that the cluster is formed", "") \
	X(finishing, "is completing the cluster's configuration", "") \
	X(opening, "is about to admit applications", "") \
	X(again, "an attempt to form the cluster was not completed, so " \
	    "forming begins again", "") \
	X(formed, "the cluster is formed, and admits applications", "")
/* clang-format on */

enum forming_reason {
#define X(code, text, hint) FORMING_##code,
	FORMING_REASONS(X)
#undef X
};

struct forming_verdict {
	enum forming_step step;
	struct forming_record record;
	enum forming_reason reason;
	const struct forming_facts *peer; /* in the input, or NULL */
};

/* The peers must have been asked after the previous step had ended. */
struct forming_verdict forming_decide(const struct forming_input *in);

/* What is in the data directory when an attempt is given up. */
struct forming_data {
	uint64_t system_identifier; /* 0 = there is no valid pg_control */
	bool is_copy;		    /* this agent began a clone there */
	bool is_new; /* initdb ran after the record; no server has since */
};

bool forming_made_data(const struct forming_record *record,
    const struct forming_data *data);

/*
 * Whether data that the attempt has made may be deleted.  Once their server has
 * run, the local superuser may have loaded tables.
 */
bool forming_may_delete(bool has_run, bool has_tables);

#endif
