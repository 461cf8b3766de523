/*
 * agent.h - the one agent of this node: what its modules share.
 *
 * Every turn: look (probe, guard), say (report), agree (raftio, on its own
 * timer), decide (coordinate.c, only the coordinator), fence (lease), act
 * (execute).  All of it runs in one libuv loop that never blocks.
 */
#ifndef FAILOVERD_AGENT_H
#define FAILOVERD_AGENT_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "conf.h"
#include "decide.h"
#include "guard_link.h"
#include "hang_detect.h"
#include "scheduling_stall.h"
#include "pace.h"
#include "lease.h"
#include "peer.h"
#include "pooler.h"
#include "postgres.h"
#include "probe.h"
#include "raftio.h"
#include "report.h"
#include "promote_steps.h"
#include "seal_steps.h"
#include "state.h"
#include "wire.h"

/* Does it hang?  See hang_probe.c. */
struct pulse {
	struct hang hang;		/* of this postmaster ... */
	pid_t postmaster;
	uint8_t door;			/* enum port_answer: its last answer
					 * to a new connection */
	bool asking;
	monotime_t asked;
	int32_t asked_pid;
	int stat_fd;			/* its /proc/PID/stat, while ... */
	pid_t stat_pid;			/* ... this is not 0 */
};

/* What this agent knows of its own PostgreSQL beyond the probe. */
struct node {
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

	struct run_seal seal;		/* and the answer to it */
	struct run_promote promote;	/* and what it opened */
};

struct agent_link {			/* one link that is up */
	char node[NAME_MAX_LEN + 1];
	uint32_t member_id;		/* as its hello said */
	uint64_t agent_start;
	uint8_t key_hash[KEY_HASH_LEN];
	monotime_t up_since, welcomed;
	bool lost;			/* it says that its state is gone */
	monotime_t renewed;		/* when that was proposed last */
	monotime_t secrets_sent;
};

/* The certificate of this node: certificate.c. */
struct certificate {
	int64_t begins_s, ends_s;	/* unix time */
	uint8_t key_hash[KEY_HASH_LEN];
	bool old_issuer;		/* not of the CA in force */
	bool asking;
	monotime_t ask_at;		/* not before */
	monotime_t look_at;		/* for one that was brought */
	monotime_t renewed;
	monotime_t key_since;		/* links made before show the old key */
	monotime_t link_at;		/* the next of them is made anew then */
};

struct guest {				/* a link that came with a token */
	char node[NAME_MAX_LEN + 1];	/* "" = free */
	uint8_t key_hash[KEY_HASH_LEN];
};

struct execute;
struct control;
struct hooks;
struct http;
struct leave;
struct checker;
struct check_watch;
struct disks;
struct sights;
struct conf_run;
struct found_watch;
struct clone_worker;

/* A clone job, as its coordinator follows it. */
struct clone_watch {
	struct agent *agent;
	uint32_t job_id;		/* 0 = free */
	struct clone_worker *worker;	/* runs failover-provision */
	monotime_t worker_ended;
	bool undo_failed;		/* its host could not be reached */
	monotime_t progress_said;	/* of the copy, as an entry ... */
	uint64_t progress_bytes, progress_index;
	int progress_next;		/* ... and the next as an event, % */
};

struct agent {
	uv_loop_t *loop;
	struct conf conf;
	struct postgres pg;
	uint64_t start_ns;
	int64_t start_us;		/* unix time, a little before */
	monotime_t now;			/* read once a turn */
	monotime_t turned;		/* the last turn came to its end */
	bool stopping;
	bool leaving;			/* asked to: see shutdown.h */
	int exit_status;

	struct state state;		/* written by raftio only */
	struct raftio *raftio;
	bool lost_state;	/* was a member: needs a new identity */
	/* see secrets.c */
	bool secrets_missing, next_missing;
	bool secret_made[SECRET_COUNT];	/* here, and not agreed upon yet */
	uint64_t secrets_seen;		/* entry that the files follow */
	uint64_t password_mark;		/* of the file in force */
	monotime_t secrets_asked;
	monotime_t expired_said;	/* certificate of a peer, as an event */
	unsigned secrets_turns;		/* whom to ask next */
	bool went_back;		/* a peer knows a later store of ours */
	struct heard_store {	/* of whom was how far a store heard? */
		uint32_t member_id;
		uint64_t agent_start, generation;
		lsn_t wal;		/* ... and its WAL; 0 = not known */
	} stores[MEMBERS_MAX];
	uint64_t store_told, store_sworn;	/* to all, to the voters */
	monotime_t store_told_at;
	lsn_t wal_told;
	uint64_t log_at_start;		/* last entry in the own log then */
	monotime_t current_since;	/* nothing of the log is missing */
	bool removed;		/* a majority says "not a member" */
	uint32_t refused_by[MEMBERS_MAX];
	monotime_t targets_set, address_said;
	monotime_t stop_at;		/* detached: the agent ends */
	monotime_t adopt_stopped;	/* by init --adopt; never = it was not */

	struct ssl_ctx_st *ssl;
	struct certificate certificate;
	struct peers *peers;		/* NULL before init or without PKI */
	unsigned link_count;
	struct agent_link links[MEMBERS_MAX];

	struct guest guests[GUESTS_MAX];

	struct probe *probe;		/* NULL on a witness */
	struct report looked;		/* what its last look saw */
	struct {			/* whose address that is, as of ... */
		char host[ADDRESS_MAX_LEN + 1], port[16];
		uint32_t id;
		uint64_t applied;	/* ... this entry */
	} upstream;
	struct node node;
	uv_poll_t *guard_poll, *pidfd_poll;
	struct pooler pooler;
	bool reading_control;
	bool killing;			/* the guard died: a worker kills */

	struct lease_voter voter;
	struct lease_message early_request;	/* of an epoch that is not
						 * known here yet; 0 = none */
	struct lease_holder holder;
	monotime_t renewed;		/* last request sent */
	struct execute *execute;
	char guard_program[CONF_PATH_MAX];	/* beside this one */
	char provision_program[CONF_PATH_MAX], copy_program[CONF_PATH_MAX];

	/* as the coordinator */
	struct view view;
	struct trace trace;		/* of the last look at the table */
	struct pace pace;
	struct late late;
	monotime_t leader_since, phase_since;
	uint64_t phase_index;
	monotime_t phase_seen;		/* coordinator or not; never = late */
	uint64_t seen_index;
	monotime_t current_at;		/* nothing of the log was missing */
	bool proposal_pending;
	uint8_t vain;			/* proposals in a row without effect */
	monotime_t proposed;		/* when the last one was answered */
	monotime_t changed;		/* last change or transfer asked for */
	struct clone_watch clones[CLONES_MAX];
	struct clone_watch clone_look;	/* at a host, before there is a job */
	uint64_t view_term;
	uint64_t view_applied;		/* entry whose members are in it */
	uint64_t last_event_said;	/* logged */

	/* how the primary looks from here */
	monotime_t primary_heard;	/* its last lease request */
	uint64_t primary_heard_epoch;
	uint8_t primary_port;
	bool port_asking;
	bool silence_said;		/* of the primary, for `detect` */
	monotime_t port_asked;

	struct control *control;
	struct hooks *hooks;
	struct leave *leave;
	struct http *http;
	struct checker *checker;	/* check.c */
	struct check_watch *check_watch;	/* check_watch.c */
	struct disks *disks;		/* disks.c */
	struct sights *sights;		/* sight.c */
	struct conf_run *conf_run;	/* check_conf.c, under way */
	struct found_watch *founding;	/* bootstrap_watch.c */
	uv_timer_t beat;
	uv_idle_t wake;
	bool waking;
	monotime_t beaten, next_beat;	/* the last and the next */
	bool following;			/* the coordinator's heartbeat */
	monotime_t lively_until;	/* turns are frequent */
	bool say_at_once;
	bool look_is_news;		/* the one at PostgreSQL under way */
};

/* ---- agent.c ---- */
int	agent_start(struct agent *agent, const struct conf *conf,
	    uv_loop_t *loop, char *errmsg);
/* SIGTERM: leave as operations.md section 3 says; the loop then ends. */
void	agent_stop(struct agent *agent, int exit_status);
/*
 * Another turn as soon as the loop is idle; the same for news, after which
 * turns are frequent for a while; and a report with it.
 */
void	agent_turn_soon(struct agent *agent);
/*
 * Something was looked at or heard.  What is no news waits for the next beat,
 * unless something is under way, here or in the cluster.
 */
void	agent_heard(struct agent *agent, bool news);
void	agent_wake(struct agent *agent);
void	agent_say(struct agent *agent);
uint32_t agent_self(const struct agent *agent);
const char *agent_member_name(const struct agent *agent, uint32_t id);
/* The coordinator's member id, or 0. */
uint32_t agent_coordinator(const struct agent *agent);
/* Sends a frame to a member by id; -1 when no link is up. */
int	agent_send(struct agent *agent, uint32_t member_id, uint8_t type,
	    const void *data, size_t len);
/* Starts the peer links once the PKI is there. */
int	agent_open_links(struct agent *agent, char *errmsg);
void	agent_set_targets(struct agent *agent);
/*
 * Forgets who this node was, as if its store had been found damaged: it takes
 * no part until it has been given a new identity.  -1: out of memory, and
 * agent->raftio is gone.
 */
int	agent_lose_state(struct agent *agent, char *errmsg);
/* What new links will be told of this node, as it is now. */
void	agent_set_hello(struct agent *agent);
/*
 * Every other member has been met, or had time to be: whoever knows that the
 * cluster went on without this node has been able to say so.
 */
bool	agent_has_looked_around(const struct agent *agent);
/*
 * True until everything that stood in the own log at the start is applied:
 * orders may be older than what this node has promised or agreed to.
 */
bool	agent_is_behind(const struct agent *agent);
/* Leaving: a coordinator lets another voter take over first. */
void	agent_hand_over(struct agent *agent);
int64_t	agent_wall_us(void);
/*
 * Has a whole turn ended lately?  now is the caller's own look at the clock:
 * agent->now stands still with the turns.
 */
bool	agent_is_turning(const struct agent *agent, monotime_t now);

/* ---- report_send.c: reports, and how the primary looks from here ---- */
void	say_report(struct agent *agent, struct report *report);
void	say_send(struct agent *agent);
/* The coordinator takes a report into its view. */
void	say_hear(struct agent *agent, const struct report *report);
void	say_heard(struct agent *agent, const char *from, const uint8_t *data,
	    size_t len);
void	say_look_at_primary(struct agent *agent);
/* Every turn: a primary that has been silent for `detect` is news at once. */
void	say_silence(struct agent *agent);

/* ---- lease_client.c: lease as voter and holder, and the guard's page ---- */
void	fence_renew(struct agent *agent);
void	fence_message(struct agent *agent, const struct lease_message *m);
/* An entry has been applied: answers a request that came ahead of it. */
void	fence_applied(struct agent *agent);
/* Writes the page; begins the fast stop at half of the lease. */
void	fence_check(struct agent *agent);
/* The PostgreSQL of that epoch is gone: gives the lease up. */
void	fence_release(struct agent *agent, uint64_t epoch);
bool	fence_may_write(const struct agent *agent, uint64_t epoch);
/*
 * Has a majority granted the lease of the PostgreSQL that is read-write here
 * within `detect`?  Else it neither archives nor is offered to clients, long
 * before the lease ends.
 */
bool	fence_is_fresh(const struct agent *agent);
/* How long before the deadline the guard begins to kill. */
uint32_t fence_margin_ms(const struct agent *agent);

/* ---- guard_watch.c: the guard as seen by the agent ---- */
/* Attaches to a guard that lives already, if there is one. */
void	guarded_find(struct agent *agent);
int	guarded_attach(struct agent *agent, char *errmsg);
void	guarded_stop(struct agent *agent);	/* fast */
/* Every beat: a stop that waits for standbys is not waited for long. */
void	guarded_beat(struct agent *agent);
void	guarded_kill(struct agent *agent, const char *why);
enum pg_state guarded_state(const struct agent *agent);
bool	guarded_is_running(const struct agent *agent);
/* What a kill took on this host, from its file; at the start. */
void	guarded_recall_kill_time(struct agent *agent);
/* Reads pg_control of a stopped server in a worker, then wakes. */
void	guarded_read_control(struct agent *agent);
/* After every change to the data directory that is not the server's. */
void	guarded_forget_control(struct agent *agent);

/* ---- hang_probe.c: hung or busy ---- */
/* Every beat, after the look. */
void	pulse_beat(struct agent *agent);
/* Does the PostgreSQL here hang, and for how long has it? */
bool	pulse_is_hung(const struct agent *agent, int64_t *elapsed_ms);

/* ---- coordinate.c ---- */
void	coordinate(struct agent *agent);
void	coordinate_reset(struct agent *agent);
void	coordinate_input(struct agent *agent, struct decide_input *input);

/* ---- join.c: welcome, and files of the state directory ---- */
void	join_welcome_members(struct agent *agent);
void	join_frame(struct agent *agent, const char *from, uint8_t type,
	    const uint8_t *data, size_t len);
int	join_read_password(const struct agent *agent, char *password,
	    size_t size, char *errmsg);
void	join_path(const struct agent *agent, char *path, size_t size,
	    const char *below_state_dir);
int	join_read_file(const char *path, char *text, size_t size,
	    char *errmsg);
int	join_write_file(const char *path, const char *text, char *errmsg);

/* ---- control_join.c: guests, who come with a token ---- */
/* Their keys are let in as long as they are invited. */
void	join_follow_invitations(struct agent *agent);
bool	join_accepts_guest(const struct agent *agent,
	    const struct peer_hello *hello, char *errmsg);
void	join_guest_up(struct agent *agent, const struct peer_hello *hello);
/* NULL: whoever has a link under that name is none. */
struct guest *join_guest(struct agent *agent, const char *node);

/* ---- state_rollback.c: stores that went back in time ---- */
#define STANDING_WENT_BACK "has gone back in time"
/* False, with the reason, when this peer's store was further once. */
bool	standing_judge(const struct agent *agent,
	    const struct peer_hello *hello, char *errmsg);
/* The highest generation heard of that member's store; 0 = none. */
uint64_t standing_known(const struct agent *agent, uint32_t member_id);
/* The run of the agent that was heard last as that member; 0 = none. */
uint64_t standing_start(const struct agent *agent, uint32_t member_id);
/* Where the WAL of that member ended when it said so last; 0 = unknown. */
lsn_t	standing_wal(const struct agent *agent, uint32_t member_id);
void	standing_heard(struct agent *agent, uint32_t member_id,
	    uint64_t agent_start, uint64_t generation);
void	standing_frame(struct agent *agent, const struct agent_link *link,
	    const uint8_t *data, size_t len);
/* Before anything is said to anybody that may rest on a write. */
void	standing_speak(struct agent *agent);
/* Tells the others how far our store and our WAL are; gives up a store that
 * went back. */
void	standing_turn(struct agent *agent);

/* ---- clone_worker.c: the provision worker of a clone job ---- */
void	clone_worker_turn(struct agent *agent);
/* The keys of the new node's failoverd.conf, and what is known of the
 * cluster; the caller owns them.  args and known may be NULL. */
struct json_t;
struct json_t *clone_worker_conf(const struct agent *agent,
	    const struct job *job, const struct json_t *args);
struct json_t *clone_worker_facts(const struct agent *agent,
	    const struct job *job, const struct json_t *args,
	    const struct json_t *known);
/* Not the coordinator any more: the next one starts its own. */
void	clone_worker_retire(struct agent *agent);
/*
 * Looks whether that job could be done, and changes nothing.  say gets a line
 * for each finding, done the verdict.  -1: another host is being looked at.
 */
typedef void clone_say_fn(void *arg, const char *text);
typedef void clone_done_fn(void *arg, bool good, const char *text,
	    const char *hint);
int	clone_worker_check(struct agent *agent, const struct job *job,
	    clone_say_fn *say, clone_done_fn *done, void *arg);

/* ---- address.c: where this node is reached ---- */
/* Has the others know when failoverd.conf says another address. */
void	address_turn(struct agent *agent);

/* ---- bootstrap.c: init ---- */
typedef void found_done_fn(void *arg, int exit_status, const char *text,
	    const char *hint);
/* until: from a backup, see bootstrap_backup.h; "" = not from one. */
void	found_cluster(struct agent *agent, const struct settings *settings,
	    bool adopt, const char *until, bool external_ca, bool dry_run,
	    found_done_fn *done, void *arg);

/* ---- status.c: JSON ---- */
struct json_t;
struct json_t *status_json(struct agent *agent, int *exit_status);
/* Voters that this node can talk to, itself included. */
int	status_linked_voters(const struct agent *agent);

/* ---- explain.c: JSON; member_id 0: of no node in particular ---- */
struct json_t *explain_json(struct agent *agent, uint32_t member_id);
/*
 * If the primary died now: {"node","in_ms","lost_bytes","text"}, null where
 * it is not known.  Of a coordinator.
 */
struct json_t *explain_next(struct agent *agent, bool reasons_follow);
/*
 * Who would be promoted with --accept-data-loss, 0 = nobody, and what it would
 * cost, as a sentence.
 */
uint32_t explain_loss(const struct decide_input *input, uint32_t target,
	    char text[TEXT_MAX_LEN + 1]);

#endif
