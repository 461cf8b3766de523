/*
 * gateway_rule.h - which agent a gateway believes, and where it sends clients.
 *
 * A gateway is no fence: the lease and the seal protect the data.  The exception
 * is force-quorum, after which the side that was given up may still acknowledge
 * commits.  A gateway that has seen the later generation never returns to it.
 */
#ifndef FAILOVERD_GATEWAY_RULE_H
#define FAILOVERD_GATEWAY_RULE_H

#include <stdint.h>

#include "core/limits.h"

/* New connections wait this long for a primary. */
#define GATEWAY_HOLD_MS 30000
/* An agent takes this many gateways from one address, with one kind of secret. */
#define GATEWAYS_MAX   500
#define GATEWAY_PLACES (2 * GATEWAYS_MAX) /* for each kind */

/* What one agent tells its gateways. */
struct gateway_news {
	/* These come from its copy of the replicated state. */
	uint64_t generation, index, epoch;
	uint32_t forced_by, lease_ms;
	char primary[NAME_MAX_LEN + 1]; /* the last one that was chosen */
	long long primary_id;		/* 0 from an agent of version 0.3.0 */
	bool is_open;	     /* it is promoted, and nobody is stopping it */
	uint64_t pause_step; /* the step of a job that needs a pause, or 0 */
	uint32_t pause_max_ms;

	/* These are about the agent's own node. */
	char node[NAME_MAX_LEN + 1];
	long long node_id; /* likewise 0 */
	bool is_backed;	   /* by a majority */
	bool serves_writes, serves_reads;
	bool is_unreadable; /* a standby whose readers' sessions must end */
	bool has_read_hba;
	char trusting_rule[TEXT_MAX_LEN + 1]; /* see haproxy_file.h */
};

struct gateway_knowledge {
	struct gateway_news news;
	int64_t backed_ms; /* when a majority last stood behind it; 0 = never */
};

/* A name can pass to another machine, so it counts alone only if an ID is 0. */
bool gateway_is_same_member(const char *name, long long id,
    const char *other_name, long long other_id);
/* Returns true if the news is from the believed side of any force-quorum. */
bool gateway_is_same_side(const struct gateway_knowledge *known,
    const struct gateway_news *news);
/* Returns true if then_ms is less than a lease ago. */
bool gateway_is_recent(const struct gateway_knowledge *known, int64_t then_ms,
    int64_t now_ms);
/* Returns true if the news has replaced the believed one. */
bool gateway_learn(struct gateway_knowledge *known,
    const struct gateway_news *news, int64_t now_ms);
/* Returns true if writers may go to the node whose recent news this is. */
bool gateway_may_write(const struct gateway_knowledge *known,
    const struct gateway_news *news);

/* The gateways that an agent has, as seen from one more that calls. */
struct gateway_places {
	unsigned of_all, of_kind;
	unsigned of_source; /* of its kind, and from its address */
	uint64_t files_max; /* that the agent may open */
};

/*
 * Returns true if the caller gets a place.  An address may take as many places of a
 * kind as it leaves free, and a kind as many of the agent's files.  So none can keep
 * the others out, and nobody has to give up a place.
 */
bool gateway_has_place(const struct gateway_places *places);

#endif
