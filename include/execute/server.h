/*
 * server.h - the PostgreSQL of this node under its guard, as the agent knows it.
 *
 * A witness has one too, in which nothing ever runs.
 */
#ifndef FAILOVERD_SERVER_H
#define FAILOVERD_SERVER_H

#include "consensus/local.h"
#include "core/hang_detect.h"
#include "core/promote_steps.h"
#include "core/reach.h"
#include "core/seal_steps.h"
#include "core/sync_steps.h"
#include "execute/guard_link.h"
#include "execute/origin_table.h"
#include "execute/wal_check.h"
#include "postgres/disks.h"
#include "postgres/postgres.h"
#include "postgres/probe.h"

struct execute;
struct hooks;
struct lease_client;

/* Does it hang?  See hang_probe.c. */
struct pulse {
	struct hang hang;		/* of this postmaster ... */
	pid_t postmaster;
	uint8_t door;			/* enum port_answer: its last answer
					 * to a new connection */
	bool asking;
	unsigned way;			/* the next one to be tried */
	monotime_t asked;
	int32_t asked_pid;
};

/* A PostgreSQL that is somebody else's.  See execute_watch.c. */
struct watched {
	bool on;
	bool known;			/* whether it has a ... */
	pid_t postmaster;		/* 0 = it has none */
};

/* The functions of execute.c that the server calls; execute_new() sets them. */
struct server_callbacks {
	/* The probe has a new result. */
	void (*probed)(struct execute *);
	/* PostgreSQL exited by itself, with or without ever having answered. */
	void (*exited)(struct execute *, bool answered);
	/* No PostgreSQL process is left. */
	void (*gone)(struct execute *);
	/* Returns true if PostgreSQL was stopped only to be restarted. */
	bool (*restarts)(const struct execute *);
};

struct server {
	struct local *local;
	struct lease_client *lease;
	struct execute *execute;
	const struct server_callbacks *callbacks;
	const struct order *order;	/* the order being carried out */
	const struct run_sync *sync;	/* state of synchronous_standby_names */
	struct hooks *hooks;
	struct disks disks;
	struct origin_table origins;
	struct origin refused_from;	/* as the server of that node saw this
					 * one; node "" = nothing to tell */
	char guard_program[CONF_PATH_MAX], copy_program[CONF_PATH_MAX];
	char archive_program[CONF_PATH_MAX];

	struct postgres pg;
	struct probe *probe;		/* NULL on a witness */
	struct report looked;		/* what its last look saw */
	bool look_is_news;		/* the one under way */
	struct {			/* whose address that is, as of ... */
		char host[ADDRESS_MAX_LEN + 1], port[16];
		uint32_t id;
		uint64_t applied;	/* ... this entry */
	} upstream;
	struct reach_log reach;		/* the others, as seen from here */
	char role_error[ERRMSG_MAX];	/* of making our roles; "" = none */

	struct watched watched;
	bool reading_control;
	bool killing;			/* the guard died: a worker kills */
	struct guard_link guard;
	bool guarded;			/* attached to a living guard */
	struct guard_page_guard status;	/* last heard of it */
	bool was_answering;		/* since this postmaster started */
	bool control_known;		/* control is of the stopped server */
	uint32_t control_changes;	/* how often it has been forgotten */
	char control_error[ERRMSG_MAX];	/* why it could not be read, or "" */
	monotime_t control_read;	/* when that was tried last */
	struct postgres_control control;
	bool armed;			/* started or promoted read-write */
	uint64_t armed_epoch;
	int32_t fenced_pid;		/* this postmaster's deadline stays */
	uint32_t kill_ms;		/* what a kill took here; 0 = unknown */
	struct pulse pulse;
	bool writing_kill_time;

	/* the end of a read-write PostgreSQL */
	bool died;			/* none left, without an order */
	monotime_t ended_at;		/* its last sign of life, or its death */
	bool ended_hung;		/* killed for not answering */
	monotime_t gone_at;		/* no process of it was left */
	monotime_t stopping;		/* a fast stop goes on since then ... */
	monotime_t checkpointed;	/* ... and its shutdown checkpoint has
					 * been seen */
	bool reading_stop;
	uint64_t released_epoch;	/* the lease of it was given up ... */
	uint64_t released_index;	/* ... under the order of this entry */

	bool has_virtual_ip;		/* as failover-ip said last */
	monotime_t standby_due;		/* since then, a start as a standby has
					 * waited for the address to be removed */

	struct wal_check wal;
	struct {			/* see configuration_keeper.h */
		bool awaited;		/* the node may lack the agreed one */
		monotime_t since;	/* a start has waited since then */
		struct report_configuration start;	/* of the last start */
	} configuration;
	struct run_seal seal;		/* and the answer to it */
	struct run_promote promote;	/* and what it opened */
};

/* ---- server.c ---- */
/* On a real host: sessions by libpq.  -1 with errmsg. */
int	server_open_probe(struct server *server, char *errmsg);
/* Of a server that runs, under our guard or watched; else 0. */
pid_t	server_postmaster(const struct server *server);
/* Begins a look, unless one is under way. */
void	server_look(struct server *server);
/* The probe of this server (arg) has a new result: a probe_done_fn. */
void	server_looked(void *arg);

/* ---- guard_watch.c ---- */
/* Attaches to a guard that lives already, if there is one. */
void	guarded_find(struct server *server);
/* 0; else errmsg, and 1 when there is no guard, -1 otherwise. */
int	guarded_attach(struct server *server, char *errmsg);
/* Sends an enum guard_message_type.  -1 with errmsg. */
int	guarded_tell(struct server *server, unsigned type, char *errmsg);
void	guarded_stop(struct server *server);	/* fast */
/* Every beat: a stop that waits for standbys is not waited for long. */
void	guarded_beat(struct server *server);
void	guarded_kill(struct server *server, const char *why);
enum pg_state guarded_state(const struct server *server);
bool	guarded_is_running(const struct server *server);
/* What a kill took on this host, from its file; at the start. */
void	guarded_recall_kill_time(struct server *server);
/* Reads pg_control of a stopped server in a worker, then wakes. */
void	guarded_read_control(struct server *server);
/* After every change to the data directory that is not the server's. */
void	guarded_forget_control(struct server *server);

/* ---- hang_probe.c ---- */
/* Every beat, after the look. */
void	pulse_beat(struct server *server);
/* Does the PostgreSQL here hang, and for how long has it? */
bool	pulse_is_hung(const struct server *server, int64_t *elapsed_ms);

#endif
