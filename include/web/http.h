/*
 * http.h - health checks for load balancers, metrics for Prometheus.
 *
 * Read only, unauthenticated, off with `http = ""`.  The paths and what they
 * mean are Patroni's, so that a load balancer's configuration written for it
 * works unchanged.  What is judged comes from http_judge(), which is pure;
 * http.c only carries it.
 */
#ifndef FAILOVERD_HTTP_H
#define FAILOVERD_HTTP_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "core/limits.h"

#define HTTP_TAGS_MAX	1024

/* What the health of one node is judged by. */
struct http_facts {
	bool running;		/* PostgreSQL answers */
	bool primary;		/* read-write, not in recovery */
	bool green;		/* primary, fence_is_fresh(), so ordered */
	bool forming;		/* the reason for gated is forming.h */
	bool gated;		/* the restart gate keeps clients out */
	bool barred;		/* a fault makes new sessions fail */
	bool damaged;		/* files of the data directory are missing */
	const char *unreadable;	/* see corruption_why_unreadable() */
	bool unchecked;		/* its collations are still being read */
	bool followed;		/* another server streams from it */
	bool standby;		/* in recovery */
	bool streaming;		/* from an upstream */
	bool paused;		/* its replay is */
	bool delayed;		/* tag apply_delay */
	bool astray;		/* there is a primary, and it does not stream
				 * what that one writes */
	bool synchronous;	/* in the list that is in force */
	bool looping;		/* a whole turn has ended lately */
	bool lag_known;
	uint64_t lag_bytes;	/* replay behind the primary's flush */
	uint64_t write_lag_bytes;	/* what it has received, behind that */
	uint64_t max_lag_bytes;	/* setting max_lag_bytes */
	char tags[HTTP_TAGS_MAX];	/* of failoverd.conf and the member */
};

/* path, aliases of it in one text, help */
#define HTTP_PATH_LIST(X)						\
	X(HTTP_PRIMARY, "/primary", "/ /leader /master /read-write",	\
	    "the primary: read-write, with a lease that a majority is "	\
	    "renewing")							\
	X(HTTP_REPLICA, "/replica", "/standby",				\
	    "a responding standby; ?lag=SIZE limits its lag, "		\
	    "?replication_state=streaming requires streaming, "		\
	    "?tag_NAME=VALUE requires that tag")			\
	X(HTTP_SYNC, "/sync", "/synchronous /quorum",			\
	    "a streaming synchronous standby")				\
	X(HTTP_ASYNC, "/async", "/asynchronous",			\
	    "an asynchronous standby; ?lag=SIZE limits its lag")	\
	X(HTTP_READ_ONLY, "/read-only", "",				\
	    "the primary or a responding standby; ?lag=SIZE limits the " \
	    "standby's lag")						\
	X(HTTP_READ_ONLY_SYNC, "/read-only-sync", "/read-only-quorum",	\
	    "the primary or a synchronous standby")			\
	X(HTTP_STANDBY_LEADER, "/standby-leader", "/standby_leader",	\
	    "never returns 200, because standby clusters are not supported") \
	X(HTTP_HEALTH, "/health", "",					\
	    "PostgreSQL is responding")					\
	X(HTTP_PATRONI, "/patroni", "",					\
	    "always returns 200, with the state of this node")		\
	X(HTTP_LIVENESS, "/liveness", "",				\
	    "the agent is running")					\
	X(HTTP_READINESS, "/readiness", "",				\
	    "the primary, or a streaming standby whose lag is at most "	\
	    "max_lag_bytes (or ?lag=SIZE); with ?mode=write, the lag is " \
	    "measured by received rather than replayed WAL")

enum http_path {
#define X(name, path, aliases, help) name,
	HTTP_PATH_LIST(X)
#undef X
	HTTP_PATH_COUNT
};

/* By path or alias; HTTP_PATH_COUNT = there is no such path. */
enum http_path http_path_of(const char *path);
const char *http_path_name(enum http_path path);
const char *http_path_help(enum http_path path);

#define HTTP_QUERY_TAGS_MAX	16

/* What stood behind "?"; NULL = it did not. */
struct http_query {
	const char *lag;		/* "100", "10MB" */
	const char *replication_state;	/* "streaming" */
	const char *mode;		/* "apply", "write" */
	unsigned tag_count;
	struct { const char *name, *value; } tags[HTTP_QUERY_TAGS_MAX];
};

/*
 * 200 or 503 (400: lag is no size), and in why a sentence a person can act
 * upon.
 */
int	http_judge(const struct http_facts *facts, enum http_path path,
	    const struct http_query *query, char why[TEXT_MAX_LEN + 1]);

/* Does the list, "region=eu, noloadbalance", have that tag? */
bool	http_has_tag(const char *tags, const char *name, const char *value);

struct control_parts;
struct http;
struct json_t;
struct MHD_Connection;
struct report;
struct ui;

/*
 * Begins to listen on conf.http.  A port that cannot be had is logged and
 * tried again every few seconds: a database is not stopped for it.  NULL
 * when it is switched off; http_stop(NULL) is legal.
 */
struct http *http_start(const struct control_parts *parts, struct ui *ui);
void	http_stop(struct http *http);
/* Whether /primary would answer 200 now, even if HTTP is switched off. */
bool	http_offers_primary(const struct control_parts *parts);
/* The same for /replica?lag=16MB. */
bool	http_offers_reads(const struct control_parts *parts);
/* Whether this node is a standby that is known to give wrong answers. */
bool	http_is_unreadable(const struct control_parts *parts);

/* The numeric address that http listens on; "" if none, or if http is NULL. */
const char *http_bound_host(const struct http *http);
/* Adds the nodes that HAProxies do not know; http may be NULL. */
void	http_fill_report(const struct http *http, struct report *report);
/*
 * Resumes a suspended connection and has the library run.  With an external
 * loop, MHD_resume_connection() alone wakes nobody.
 */
void	http_resume(struct MHD_Connection *connection);

/*
 * http_cluster.c: what Patroni's checks say of a node besides, into an answer.
 */
void	http_add_node(struct json_t *answer, const struct report *own,
	    const struct http_facts *facts);
/* The ends of timelines that the ledger remembers, as its /history has them. */
struct state;
struct json_t *http_history(const struct state *state);
/*
 * A status as Patroni's /cluster has it, too: "scope" and
 * "members" are added.
 */
void	http_add_members(struct json_t *status);

/* http_metrics.c: what /metrics answers (Prometheus text format 0.0.4). */
void	http_put_metrics(FILE *out, const struct control_parts *parts);

#endif
