/*
 * gateway.h - the parts of failover-gateway.
 *
 * Whenever something happens, a turn works out where clients should go,
 * and brings the proxies in line with that.  The proxies outlive this program, and
 * a new one takes them over as they are.  A crash, a reload and an upgrade are
 * therefore the same thing.  Times are those of clock_now_ms(), and 0 is never.
 */
#ifndef FAILOVER_GATEWAY_H
#define FAILOVER_GATEWAY_H

#include "gateway_conf.h"
#include "lib/path.h"

#define AGENTS_MAX	    (MEMBERS_MAX + CONF_PEERS_MAX)
#define SERVER_TEXT_SIZE    64 /* "IP:PORT" or "[IP]:PORT", as HAProxy prints it */
#define STATE_PATH(g, name) PATH_JOIN((g)->conf.state_dir, name)
/* Each probe makes PostgreSQL start a process. */
#define PROBE_EVERY_MS 30000
#define PROBE_AGAIN_MS 1000

/* A port of a node.  Its last IP address serves for as long as DNS is down. */
struct endpoint {
	char address[ADDRESS_MAX_LEN + 1], ip[INET6_ADDRSTRLEN];
	unsigned port;
	char error[ERRMSG_MAX]; /* of the last attempt to connect, or "" */
	int64_t failing_ms, tried_ms, resolved_ms;
	bool is_resolving, is_probing;
	uv_getaddrinfo_t lookup;
	uv_connect_t connecting;
	uv_tcp_t probe;
};

/* An agent that the gateway calls: a member, or one of the key "peers". */
struct followed {
	struct secret_dial dial; /* stays first */
	struct gateway *gateway;
	struct endpoint agent, postgres;
	char member[NAME_MAX_LEN + 1]; /* "" if no member has this address */
	long long member_id;
	bool is_peer, is_needed, is_verified;
	char called_at[INET6_ADDRSTRLEN], met_at[INET6_ADDRSTRLEN];
	struct gateway_news news;
	unsigned backends; /* a bit for each that may send it new connections */
	json_t *keys;	   /* with which it has signed */
	int64_t heard_ms, backed_ms, dial_at_ms;
};

/* What HAProxy is to do with the servers of one backend, as lists of addresses. */
struct backend_plan {
	char open[MEMBERS_MAX * SERVER_TEXT_SIZE]; /* for new connections */
	char kept[MEMBERS_MAX *
	    SERVER_TEXT_SIZE]; /* the others lose their sessions */
	bool keeps_all;
};

enum gateway_backend {
	BACKEND_PRIMARY,
	BACKEND_STANDBYS,
	BACKEND_HEALTH,
	BACKEND_COUNT
};

/* Writers need all but the last. */
enum port_kind {
	PORT_PRIMARY,
	PORT_POOLED,
	PORT_BEHIND_POOL, /* where PgBouncer connects to */
	PORT_STANDBYS,
	PORT_KINDS
};

/* The check of one of the gateway's ports. */
struct own_port {
	struct endpoint result;
	bool has_passed, is_open, has_asked;
	int fd;
	char source[SERVER_TEXT_SIZE]; /* this end of the connection */
};

struct proxy {
	const char *name, *file; /* the program, and its file in state_dir */
	char program[PATH_BUFFER_SIZE];
	char error[ERRMSG_MAX];
	int64_t started_ms, checked_ms;
};

struct gateway {
	struct gateway_conf conf;
	uv_loop_t *loop;
	int64_t now_ms, started_ms;
	bool is_hurried; /* the next turn must come soon */

	/* follow.c */
	struct followed agents[AGENTS_MAX];
	struct gateway_knowledge known;
	json_t *members, *keys;
	char cluster_id[33];
	char refusal[ERRMSG_MAX]; /* a mistake that only the user can correct */
	struct gateway_report report, reported;
	int64_t reported_ms;

	/* route.c */
	struct backend_plan plans[BACKEND_COUNT];
	struct gateway_news
	    settled; /* names the last primary that got sessions */
	bool wants_pause;
	int64_t served_ms, unbacked_ms;
	long long writer_id; /* of the member that gets the writers */

	/* ports.c */
	struct own_port ports[PORT_KINDS];

	/* start_files.c */
	char start_error[ERRMSG_MAX]; /* why the next start may fail, or "" */

	/* haproxy.c */
	struct proxy haproxy;
	unsigned connect_ms;
	bool has_former_sessions, has_former_haproxy, needs_start;
	bool is_haproxy_down;

	/* pgbouncer.c */
	struct proxy pgbouncer;
};

/* ---- failover-gateway.c ---- */
void gateway_ask_turn(void);

/* ---- endpoint.c ---- */
void endpoint_set(struct endpoint *endpoint, const char *address,
    const char *default_port);
/* Records the end of an attempt; error is NULL for a success. */
void endpoint_note(struct endpoint *endpoint, const char *error);
/* Looks the name up in the background.  After a failure it takes another address. */
void endpoint_resolve(struct endpoint *endpoint, uv_loop_t *loop);
/* Tests now and then whether the port accepts connections. */
void endpoint_probe(struct endpoint *endpoint, uv_loop_t *loop,
    int64_t every_ms);
struct sockaddr *socket_address(const char *ip, unsigned port,
    struct sockaddr_storage *storage);

/* ---- follow.c ---- */
void follow_set_members(struct gateway *g, json_t *members);
void follow_turn(struct gateway *g);
/* Sends g->report if it has changed or is due. */
void follow_report(struct gateway *g);
/* Tells the agents that the gateway stops on purpose. */
void follow_leave(struct gateway *g);
/* Returns the entry with that node's news, if they are recent. */
const struct followed *follow_heard(const struct gateway *g, const char *node);
bool follow_is_backed(const struct gateway *g);

/* ---- memory.c ---- */
#define MEMORY_FILE "cluster.json"
void memory_load(struct gateway *g);
void memory_save(struct gateway *g);

/* ---- start_files.c ---- */
#define LOCK_FILE "gateway.lock"
/* Sets g->start_error.  Returns true if files are lost that a start would create. */
bool start_files_need_start(struct gateway *g, const char *file);

/* ---- route.c ---- */
void route_plan(struct gateway *g);
void route_settle(struct gateway *g);
void route_describe(struct gateway *g);

/* ---- ports.c ---- */
/* Goes on with the checks without waiting, and enters the result in g->report. */
void ports_turn(struct gateway *g);

/* ---- proxy.c ---- */
int proxy_find(struct proxy *proxy, char *errmsg);
/* Signals the processes that run with the proxy's file, and counts them. */
unsigned proxy_signal(const struct gateway *g, const struct proxy *proxy,
    int signal, pid_t spared);
void proxy_stop(const struct gateway *g, const struct proxy *proxy);
/* Returns 1 if the file in state_dir had other contents, else 0; or -1. */
int proxy_write(const struct gateway *g, const char *name, const char *text,
    char *errmsg);
int proxy_check_port(const char *ip, unsigned port, const char *key,
    char *errmsg);
/* Connects to a socket in state_dir.  Each call on it waits a second at most. */
int proxy_connect(const struct gateway *g, const char *name);
/* Listens on a socket in state_dir.  take gets each connection, and closes it. */
struct proxy_listener {
	const char *name;
	void (*take)(int fd);
	int fd;
	uv_poll_t poll;
};
int proxy_listen(const struct gateway *g, struct proxy_listener *listener,
    char *errmsg);

/* ---- haproxy.c ---- */
/* Returns true if the proxies are running on other ports than conf names. */
bool haproxy_has_other_ports(const struct gateway *g,
    const struct gateway_conf *conf);
int haproxy_open(struct gateway *g, char *errmsg);
void haproxy_turn(struct gateway *g);
/* Ends the processes that a reload has left with their sessions. */
void haproxy_end_former(struct gateway *g);
/* Closes PgBouncer's connections from these ports, the keys of an object. */
void haproxy_end_pooled(struct gateway *g, const json_t *ports);
/* Returns the answer, which is valid until the next call, or NULL with errno. */
char *haproxy_ask(const struct gateway *g, const char *command);

/* ---- haproxy_steer.c ---- */
extern const char *const backend_names[BACKEND_COUNT];
/* Carries out g->plans.  Returns 1 if sessions remain to be closed; or -1. */
int haproxy_steer(struct gateway *g);
/* Appends the addresses of the servers that may have sessions of readers. */
void haproxy_list_readers(char *list, size_t size);

/* ---- cancel.c ---- */
void cancel_take(int fd);

/* ---- pgbouncer.c ---- */
int pgbouncer_open(struct gateway *g, char *errmsg);
void pgbouncer_take(struct gateway *g, const json_t *pool);
void pgbouncer_turn(struct gateway *g);
#define POOL_ANSWER_MS 1000
/* Returns the number of rows, or -1.  The rows are kept until the next call. */
int pgbouncer_ask(const struct gateway *g, const char *statement,
    int64_t timeout_ms, char *errmsg);
/* Returns a value of those rows, or "" if there is no such column. */
const char *pgbouncer_cell(int row, const char *column);

/* ---- pool_roles.c ---- */
#define POOL_USERS_FILE "users.txt"
#define POOL_HBA_FILE	"hba.conf"
/* Takes the roles to serve and their rules from what the primary has sent. */
void pool_roles_take(const json_t *given);
/* Writes the two files.  Call it whenever PgBouncer is about to read them. */
int pool_roles_write(const struct gateway *g, bool is_running, char *errmsg);
void pool_roles_end_sessions(struct gateway *g, bool can_kill_clients);

#endif
