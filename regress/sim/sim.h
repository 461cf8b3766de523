/*
 * sim.h - whole clusters in one process: the shipping agent in a model world.
 *
 * One world at a time.  Everything that happens is an event at a point of
 * virtual time; all chance comes from one seed, so a seed is a run.  Every node
 * runs the agent that ships, in a world (world.h) that is made of models.
 * Checkers look at the models, and never believe what an agent says of itself.
 *
 *	world.c        time, events, chance, the verdict
 *	net.c          messages that get lost, doubled, late; cut links
 *	node.c         a host: its clock, crash and freeze
 *	node_agent.c   its agent: how it begins and ends, what is seen of it
 *	agent_world.c  the table of world.h, made of
 *	  store_model.c, peers_model.c   disk and connections
 *	  model_*.c                      tasks, statements, looks, copies
 *	  model_archive.c                WAL files, the archiver, the archive
 *	  model_upgrade.c                failover-upgrade
 *	  guard.c                        the guard's process
 *	member.c       the worker that brings up a host; the operator
 *	wal.c          the tree of all WAL ever written
 *	pgmodel.c, pgsync.c, pgstream.c  PostgreSQL
 *	snapshot.c     disks and machines that are reverted
 *	machine_copy.c a machine that is copied
 *	machines.c     machines that come with the join secret
 *	nemesis.c      faults and clients
 *	site_*.c       sites, their faults and force-quorum; see site.h
 *	operator_*.c   commands at random, and the advice of status
 *	check_*.c      invariants
 */
#ifndef FAILOVERD_SIM_H
#define FAILOVERD_SIM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "agent/agent.h"
#include "../../src/execute/execute_internal.h"
#include "core/durability.h"
#include "execute/archiver.h"
#include "execute/execute.h"
#include "execute/work_archive.h"
#include "execute/work_copy.h"
#include "net/wire.h"

#define NODES_MAX	12
#define MS		INT64_C(1000000)
#define SECOND		(1000 * MS)
#define WAITERS_MAX	512
#define HISTORIES_MAX	192
#define LIFE_ANY	UINT64_MAX
#define IDS_MAX		2048	/* member numbers given in one run */
#define GENERATIONS_MAX	12	/* in one run */

/* ---- world.c ---- */

/* Whose death makes an event void, and whose freeze delays it. */
enum layer { LAYER_WORLD, LAYER_HOST, LAYER_AGENT, LAYER_PG };

struct node;
struct net_message;

struct sim_event {
	int64_t at;		/* virtual time, ns */
	uint64_t order;
	void (*run)(struct sim_event *event);
	struct node *node;
	uint8_t layer;
	uint64_t life;		/* of that layer, when it was planned */
	uint64_t a, b, c;
	void *subject;
	void *data;		/* freed after run */
};

/* The defaults.  A script that gives a durability waits for one standby. */
#define DURABILITY_AUTO	(DURABILITY_ASYNC + 1)

struct sim_options {
	uint64_t seed;
	uint32_t nodes;		/* members; 0 = the seed chooses */
	uint32_t witnesses;
	int durability;		/* -1 = the seed chooses */
	int failover_wait;
	bool verbose;
	bool quiet;		/* no random delays */
	bool quick;		/* the short times, always */
	bool plain;		/* members stay, stores and clocks are whole */
	bool archives;		/* see model_archive.h */
	uint32_t hosts;		/* with those that are no members yet */
	bool has_operator;	/* types any command; see operator.h */
	bool machines;		/* they come and go; see machines.h */
	bool sites;		/* a random run has sites; see site.h */
	char layout[NODES_MAX + 1];	/* the site of each host; "" = none */
	bool remote;		/* sync_site */
	int64_t link_ns;	/* from one site to another */
};

struct sim_counts {
	uint64_t events, commits, acks, failovers, elections, seals;
	uint64_t stranded;	/* standbys left to the operator */
	uint64_t shown;		/* commits that a crash made visible, read */
	uint64_t joins, removals, renewals, voter_changes, went_back;
	uint64_t admitted;	/* machines with the join secret */
	uint64_t reverted;	/* data directories */
	uint64_t forecasts[3];	/* compared, by enum forecast_outcome */
	uint64_t site_forecasts, forces, held;
	uint64_t typed, advised, lost_disks, without_data;
	int64_t virtual_ns;
};

struct commit {
	uint32_t wal;		/* its record */
	uint32_t node;		/* index of the primary it was given to */
	uint64_t epoch, generation;
	int64_t acked_at;	/* 0 = never */
	int64_t written_us;	/* by the wall clock of that primary */
	bool calm;		/* of the final phase */
	bool lost_allowed;	/* acknowledged under `async` */
	int64_t read_at;	/* made visible by a crash, and read; 0 = not */
	uint64_t read_epoch;
};

struct sim {
	struct sim_options options;
	uint64_t random;
	int64_t now;
	bool failed;
	char failure[1024];
	struct sim_counts counts;

	uint32_t node_count;
	struct node *nodes[NODES_MAX];
	uint32_t owners[IDS_MAX];	/* of a member number: index + 1 */
	uint32_t ids_known;
	bool cut[NODES_MAX][NODES_MAX];	/* from, to */
	/* from, to: when the last in order, and the last of all, arrives */
	int64_t ordered_at[NODES_MAX][NODES_MAX], last_at[NODES_MAX][NODES_MAX];
	uint64_t connections;	/* made so far */
	struct node *running;	/* whose agent has the event */
	uint32_t loss_permille, dup_permille, slow_permille;
	/* of a scenario: may change a message; false = it is lost */
	bool (*script)(struct net_message *m);
	bool clocks_lie;	/* a clock has stood still: leases are void */
	bool never_holds;	/* see the end of guard.c */
	bool conflict_expected;	/* a scenario makes two histories of one epoch */
	bool calm;		/* the faults are over */
	int64_t calm_since;
	bool operator_left;	/* nobody mends or starts anything any more */

	struct commit *commits;
	uint32_t commit_count, commit_room;
	int64_t last_ack;	/* of a client's commit of the calm phase */
	bool clients_rest;	/* by script: they commit nothing */

	uint32_t archive;	/* record up to which WAL was archived; 0 =
				 * nothing was */

	struct state *truth;	/* the most advanced applied state */
	uint64_t generation;	/* ... of this generation, the newest */
	int64_t forced_at;	/* it began */
	int64_t healed_at;	/* a link was mended, by script or chance */
	/* by node_generation(): the truth of those who were given up ... */
	struct state *bygone[GENERATIONS_MAX + 1];
	/* ... and what their stores say */
	struct { uint64_t number; uint32_t forced_by; } forced[GENERATIONS_MAX + 1];
	bool split_excused;	/* failover-sites(7) allows two primaries now */
};

extern struct sim sim;

void	sim_reset(const struct sim_options *options);
/* Plans an event after `in` ns; the event can be filled further. */
struct sim_event *sim_plan(int64_t in, void (*run)(struct sim_event *),
	    struct node *node, uint8_t layer);
/* Of an event that is still to come. */
void	sim_cancel(struct sim_event *event);
/* Runs until virtual time `until`, or a failure.  */
void	sim_run_until(int64_t until);
void	sim_free(void);

uint64_t sim_random(void);
/* lowest .. highest, both included */
int64_t	sim_between(int64_t lowest, int64_t highest);
bool	sim_chance(uint32_t permille);
/* Like a network or a disk: mostly near lowest, now and then far. */
int64_t	sim_delay(int64_t usual, int64_t longest);

void	sim_say(const struct node *node, const char *format, ...)
	    __attribute__((format(printf, 2, 3)));
/* The first failure of a run counts. */
void	sim_fail(const char *checker, const char *format, ...)
	    __attribute__((format(printf, 2, 3)));
uint64_t sim_hash(const void *bytes, size_t len);

/* ---- net.c ---- */

enum net_kind { NET_DIAL = 1, NET_ANSWER, NET_FRAME, NET_RESET, NET_CONNECT, NET_ACCEPT, NET_REFUSE, NET_WAL,
	NET_REPLY, NET_GUARD_ASK, NET_GUARD_ANSWER };

struct net_message {
	uint8_t kind;
	uint32_t from, to;	/* node indexes */
	uint64_t a, b, c, d;
	size_t len;		/* of what follows */
	uint8_t data[];
};

/* data is copied. */
void	net_send(struct node *from, struct node *to, uint8_t kind,
	    const void *data, size_t len, uint64_t a, uint64_t b, uint64_t c,
	    uint64_t d);
bool	net_is_cut(const struct node *from, const struct node *to);
void	net_heal(void);

/* ---- wal.c ---- */

struct wal_record {
	uint32_t parent, jump, depth;
	uint32_t timeline;
	uint64_t lsn;		/* where it ends */
	uint32_t commit;	/* 0 = none, else index + 1 */
	uint64_t epoch;		/* of the writer */
};

void	wal_reset(void);
/* Record 1 is the beginning of everything. */
uint32_t wal_append(uint32_t parent, uint32_t timeline, uint64_t bytes,
	    uint32_t commit, uint64_t epoch);
const struct wal_record *wal_get(uint32_t record);
/* Is `older` on the chain that ends with `tip`? */
bool	wal_contains(uint32_t tip, uint32_t older);
/* The last record of tip's chain that ends at or before lsn. */
uint32_t wal_at(uint32_t tip, uint64_t lsn);
uint32_t wal_common(uint32_t a, uint32_t b);
static inline uint64_t
wal_lsn(uint32_t record)
{
	return wal_get(record)->lsn;
}

/* ---- PostgreSQL ---- */

struct history {		/* where that timeline left its parent */
	uint32_t timeline, parent;
	uint64_t fork;
	bool reserved;		/* written by failoverd, never opened */
};

struct pg_disk {		/* survives everything but a clone */
	bool exists, broken;	/* broken: half-written by rewind or clone */
	bool standby_signal;
	bool backup_label;	/* rewound, and not started since */
	uint32_t owner, incarnation;	/* in application_name */
	uint32_t upstream;	/* member id in primary_conninfo, 0 = none */
	struct ssn ssn;
	uint32_t flushed;	/* WAL that a power cut leaves */
	uint32_t crashed;	/* record up to which a crash of it as primary
				 * made visible what nobody was told of; 0 =
				 * none, or it has followed another since */
	bool shut_down;
	uint32_t timeline;	/* pg_control: of the last checkpoint */
	uint64_t shutdown_lsn;	/* where a primary's WAL ends; 0 = unknown */
	uint32_t min_recovery;	/* record; consistent from there on */
	uint32_t min_recovery_timeline;
	uint32_t history_count;
	struct history histories[HISTORIES_MAX];
	struct {		/* postgresql.auto.conf: read last */
		bool has_upstream, has_list;
		uint32_t upstream;
		struct ssn list;
	} altered;
	bool was_altered;	/* its list, once */
	bool lacks_include;	/* postgresql.conf was replaced */
	bool slip;		/* in its configuration: no change is taken */
	bool full;		/* no room for another file of WAL */
	uint32_t data_used_mb;	/* of 1000 */
	bool damaged;		/* PostgreSQL ends at every start */
	bool replay_stands;	/* until the data are cloned again */
	uint32_t upgraded_in;	/* the job whose pg_upgrade made it; 0 = none */
};

enum pg_run { PG_OFF, PG_BOOTING, PG_RECOVERY, PG_OPEN, PG_CLOSING };
enum receiver_run { RECEIVER_NONE, RECEIVER_FORKING, RECEIVER_CONNECTING,
	RECEIVER_STREAMING };

struct sender {			/* a walsender */
	bool used, streaming;
	uint64_t session;
	uint32_t node, member_id, incarnation;
	uint32_t sent, flush, replay;	/* records; 0 = not known */
	struct ssn ssn;		/* its own copy */
	uint8_t priority;	/* shared memory: what its copy gives it */
	int64_t reload_takes;	/* of a scenario: it is busy so long */
	int64_t heard;
};

struct waiter {
	bool used, probe;
	uint32_t commit;
	uint32_t record;
};

struct pg {
	uint8_t run;		/* enum pg_run */
	uint64_t life;
	int64_t hung_until;
	bool held;		/* by its guard */
	uint32_t written, replayed;
	uint32_t inserted;	/* primary: in WAL buffers */
	uint64_t epoch;		/* of the lease it was opened under */
	bool consistent;
	bool paused;
	bool stuck;		/* ... for want of a setting */
	bool replay_stands;	/* until the next start */
	bool receiver_stands;	/* until the next connection */
	bool shuts_down;	/* a smart shutdown that sessions hold up */
	int64_t lag;		/* of every replay step */
	uint64_t replay_step;	/* of a scenario: so many bytes each */
	bool replay_planned, flush_planned, local_flush_planned;
	bool promote_asked;
	bool gated;		/* its pg_hba.conf lets no client in */
	bool refuses_members;	/* ... or no standby */
	bool portless;		/* nobody can connect from elsewhere */
	bool plain;		/* started without a guard */
	bool kept;		/* runs with the configuration of before */
	/* walreceiver and startup process */
	uint8_t receiver;
	uint64_t session;
	uint32_t receiver_from;	/* member id it was started for */
	uint32_t receiver_incarnation;	/* in its application_name */
	uint32_t received;	/* record; 0 = nothing since the start */
	int64_t receiver_heard;
	uint32_t startup_upstream;	/* conninfo as the startup sees it */
	uint32_t startup_incarnation;
	uint32_t startup_reloads;	/* signals not taken yet */
	int64_t retry_at;
	bool look_planned;
	/* synchronous replication */
	struct ssn session_ssn, postmaster_ssn;
	uint32_t session_upstream;
	uint32_t reloads;	/* that sessions have taken */
	struct {		/* the session of the looks takes none */
		bool is;
		struct ssn ssn;
		uint32_t reloads;
	} stale;
	bool flag;		/* sync_standbys_defined */
	int64_t checkpoint_until;	/* the checkpointer is deaf */
	uint64_t released;	/* LSN up to which waiters may go */
	struct sender senders[NODES_MAX];
	struct waiter waiters[WAITERS_MAX];
	uint32_t waiter_count;
};

/* pgmodel.c */
void	pg_no_data(struct pg_disk *disk);
void	pg_start(struct node *node);
void	pg_kill(struct node *node);	/* all processes, at once */
void	pg_power_cut(struct node *node);	/* and unflushed WAL */
void	pg_stop_fast(struct node *node);
void	pg_write_files(struct node *node, uint32_t upstream,
	    const struct ssn *ssn, uint32_t incarnation);
/* By an operator; in force with the next reload, before all of ours. */
void	pg_alter_upstream(struct node *node, uint32_t upstream);
void	pg_alter_list(struct node *node, const struct ssn *ssn);
void	pg_reset_list(struct node *node);	/* and that is taken back */
/* What the files say in the end. */
uint32_t pg_upstream(const struct pg_disk *disk);
const struct ssn *pg_list(const struct pg_disk *disk);
void	pg_reload(struct node *node);
/* For every timeline between its own and `below`. */
/* Where that timeline began by the history file there; 0 = there is none. */
uint64_t pg_begin_of(const struct pg_disk *disk, uint32_t timeline);
bool	pg_plant_histories(struct node *node, uint32_t below);
void	pg_promote(struct node *node, uint64_t epoch);
void	pg_checkpoint(struct node *node, int64_t duration);
bool	pg_answers(const struct node *node);
uint32_t pg_timeline(const struct node *node);	/* of the WAL's end */
bool	pg_is_parked(const struct node *node);
void	pg_set_replay(struct node *node, bool paused, int64_t lag);
/* A client's commit, or (probe) one of our own; false: not possible. */
bool	pg_commit(struct node *node, bool probe);
bool	pg_has_history(const struct pg_disk *disk, uint32_t timeline);
void	pg_add_history(struct pg_disk *disk, uint32_t timeline,
	    uint32_t parent, uint64_t fork);
/* As postgres_drop_dead_ends(). */
void	pg_drop_dead_ends(struct pg_disk *disk, bool was_ahead);
void	pg_take_flushed(struct node *node, uint32_t record);

/* pgsync.c */
void	pgsync_start(struct node *node);
void	pgsync_reload(struct node *node);
void	pgsync_checkpointer_wakes(struct node *node);
void	pgsync_commit_flushed(struct node *node, struct waiter waiter);
void	pgsync_reply(struct node *node, struct sender *sender);
void	pgsync_set_priority(struct sender *sender);
bool	pgsync_probe_waits(const struct node *node);

/* pgstream.c */
void	pgstream_look(struct node *node, int64_t in);	/* startup process */
void	pgstream_message(struct node *to, const struct net_message *m);
void	pgstream_push(struct node *node);	/* senders: new WAL */
/* SIGTERM to every walreceiver; returns how many there were. */
int	pgstream_terminate_receivers(struct node *node);
void	pgstream_drop_receiver(struct node *node);

/* ---- guard.c ---- */

#define GUARD_NONE	0	/* as its state: there is no such process */

struct guard {
	uint8_t run;		/* enum guard_state */
	struct guard_page page;
	struct guard_page_guard status;
	bool armed;		/* as it has read the page last */
	uint64_t epoch;
	uint32_t holder;	/* member id that PostgreSQL was started under */
	uint64_t life, timer;	/* events of others are void */
	int64_t decided;	/* the kill */
	bool stuck;		/* of a scenario: the disk lets nobody die */
	int64_t hold_ns, asked_ns;	/* as in struct guard_hold */
	struct guard_page_voters asked;
	const struct guard_callbacks *callbacks;	/* of the agent ... */
	void *arg;
	uint64_t attached_life;				/* ... of this life */
};

void	guard_begin(struct node *node, bool armed, uint64_t epoch,
	    int64_t deadline_local);
void	guard_stop(struct node *node);
void	guard_kill(struct node *node);
/* NET_GUARD_ASK for a voter's agent, or NET_GUARD_ANSWER for a guard. */
void	guard_message(struct node *node, const struct net_message *m);
/* By SIGKILL: what is left is its agent's, or nobody's. */
void	guard_dies(struct node *node);
/* PostgreSQL has ended by itself, or was killed by others. */
void	guard_child_ended(struct node *node);

/* ---- a host and its agent ---- */

struct disk_image {
	struct store_identity identity;	/* member 0: there is none */
	uint64_t generation;
	uint8_t *bytes;
	size_t len, room;
};

struct peer_end {		/* an agent's side of what leads to another */
	uint64_t up, call, taken;	/* connections: the link, its own call
					 * and the other's; 0 = none */
	bool wanted;			/* a target */
	bool guessed;			/* ... but not at its own address */
	bool is_lost;			/* ... at one that force-quorum gave up */
	struct sim_event *dial;		/* the next call */
	int64_t backoff, called_at;
	bool answered;
	uint32_t greeted_as;
	bool dialled;			/* of the link */
	uint64_t agent_start;
	int64_t up_at, carried_at;
	bool down_due;			/* has ended, and that is not told yet */
	char reason[128];
};

struct node {
	struct world world;		/* first: see world_node() */
	char name[8], address[24];
	uint32_t moves;			/* new IP addresses behind the same address */
	char advertise[24];		/* in its failoverd.conf */
	struct node *original;		/* of a copy; see machine_copy.h */
	/* A copy that hears nobody would start a PostgreSQL that the models and
	 * checkers take for the original's. */
	bool data_disk_hangs;
	uint32_t lost_id;		/* see check_history_lost() */
	char site[2];			/* "" = none */
	uint8_t key_hash[KEY_HASH_LEN];
	uint32_t index;
	uint32_t id;			/* member number; 0 = none (yet) */
	bool has_data;
	bool host_up, agent_up, joined;
	int64_t host_frozen, agent_frozen;	/* until, virtual time */
	uint64_t host_life, agent_life;

	int64_t clock_at, clock_local;	/* local = clock_local + ... */
	int32_t clock_ppm;
	int64_t wall_us;

	struct pg_disk pgdisk;
	struct pg pg;
	struct guard guard;
	bool rewind_marker, clone_marker;	/* outside PGDATA, durable */
	struct pg_disk stage;	/* exists: fetched by a rewind, and being put
				 * in place */
	bool gate_marker;
	bool hba_without_members;
	bool hba_rescues;	/* the gate admits the local superuser */
	uint32_t cloned;		/* incarnation in the latter */
	bool installed;			/* there is an agent to start */
	uint32_t level;			/* that the program understands */
	struct disk_image disk;		/* its store */
	struct sim_event *writing;	/* the end of a write to it */
	struct disk_image backup;	/* of it, from some time ago */
	int64_t set_back_at;		/* it was put in place then ... */
	uint64_t forgotten;		/* ... of one with this promise */
	bool has_logical_slot, lacks_logical_slot, has_subscription;
	bool has_corrupt_pages, sorts_otherwise;
	uint8_t lost_pages;		/* a bit for each; see model_pages.c */
	bool compares_pages, disputes_pages;
	uint8_t checksums;		/* enum checksum_state, of its files */
	bool adds_checksums_slowly;	/* ... until it is told to stop */
	uint32_t archived_timeline;	/* that another cluster has left */
	struct report_tls tls;
	bool checks_collations;		/* and has no result yet */
	bool configured_differently;	/* from the first primary */
	bool rewinds_in_place;		/* as a program of before: half a rewind
					 * is nothing, and it says nothing */
	struct report_window window;	/* see scenario_window.c */
	bool hides_crash_end;	/* only a recovery finds the end of its WAL */
	bool store_lost;		/* its files are damaged or absent */
	bool disk_full;			/* every write of its store fails */
	bool reclone_typed;		/* which discards late commits */
	bool loss_forced;		/* reclone or remove with --force */
	bool to_mend;			/* removed, to be cloned again */
	int64_t stop_slow;		/* added to every fast shutdown */
	bool exits_slowly;		/* ... after its checkpoint can be read */
	int64_t control_slow;		/* added to every read of pg_control */
	bool lacks_disk;		/* of a tablespace */
	struct report_doubt doubt;	/* what its files show */
	bool was_started_in_doubt;
	bool is_outdated;		/* Only a comparison or a clone helps. */
	bool control_unreadable;	/* every such read fails */
	int64_t disk_slow;		/* every write of its store takes */
	bool port_shut;			/* nobody new gets to its PostgreSQL */
	bool port_cut;			/* ... and who is there is cut off */
	uint32_t large_loss_permille;	/* of the large packets that it sends */
	bool bars_clients;		/* ... or is let in there */
	bool refuses_logins;		/* the same, judged by login_check.c */
	bool replay_stands, commits_fail;	/* whatever is done */
	bool tries_no_login;		/* between two rounds of test logins */
	uint8_t damage;			/* enum damage_kind: of its files */
	bool ports_cut;			/* it gets to nobody's itself */
	bool port_proxied;		/* ... or somebody answers in its place */
	int64_t rewound_at;
	bool was_reverted;		/* to a snapshot, at any time */
	char kill_time[32];		/* the file of that name */
	char wal_position[WAL_MEMORY_TEXT_MAX];	/* and this one */
	char member_hosts[MEMBER_HOSTS_TEXT_MAX];	/* and this one */

	/* the agent; all of it is lost with the process */
	struct agent *agent;		/* to be looked at until the next starts */
	struct state *state;		/* its */
	struct view *view;
	struct {
		struct peer_hello hello;
		struct peer_end ends[NODES_MAX];
	} peers;
	uint64_t superseded_by;		/* the cluster went on with that ... */
	int64_t superseded_at;		/* ... which was heard then */
	struct agent_services services;
	int64_t started_at;		/* virtual time */
	uint64_t led_term;		/* in which it was seen to lead */
	uint64_t looks;			/* at its PostgreSQL, begun so far */
	struct {
		uint32_t job;		/* 0 = none */
		int64_t ended;		/* 0 = is at work */
	} workers[CLONES_MAX];
};

/* node.c */
int64_t	node_local(const struct node *node);
/* How long, in virtual time, until the node's clock shows `local`. */
int64_t	node_until(const struct node *node, int64_t local);
bool	node_agent_runs(const struct node *node);
struct node *node_of(uint32_t member_id);
/* Two sides of a force-quorum may give one number to different hosts. */
struct node *node_seen_by(const struct node *node, uint32_t member_id);
void	node_start_agent(struct node *node);
void	node_kill_agent(struct node *node);
void	node_crash_host(struct node *node);
void	node_boot_host(struct node *node);
void	node_freeze_agent(struct node *node, int64_t duration);
void	node_freeze_host(struct node *node, int64_t duration, bool clock_too);

/* agent_world.c */
void	agent_world_init(struct node *node);
struct node *world_node(struct world *world);

/* store_model.c */
void	store_model_begin(struct node *node, struct store_save_task *write);
/* The write under way, if any, has reached the disk or never will. */
void	store_model_cut_short(struct node *node);
int	store_model_perform(struct node *node, struct task *task);
void	store_model_save(struct node *node,
	    const struct store_save_task *write);
/* noticed: something is left that says it was a member. */
void	store_model_wipe(struct node *node, bool noticed);
/* A copy of the store, and the return to it while the agent is down. */
void	store_model_back_up(struct node *node);
void	store_model_roll_back(struct node *node);

/* peers_model.c: with the agent's start and death; the entries of world.h */
void	peers_model_start(struct node *node);
void	peers_model_stop(struct node *node);
void	peers_model_message(struct node *node, const struct net_message *m);
int	peers_model_send(struct world *world, const char *name, uint8_t type,
	    const void *data, size_t len);
void	peers_model_close(struct world *world, const char *name,
	    const char *reason);
void	peers_model_drop(struct world *world, const char *name, uint8_t code,
	    const char *reason);
void	peers_model_set_hello(struct world *world,
	    const struct peer_hello *hello);
void	peers_model_set_targets(struct world *world,
	    const struct peer_target *targets, unsigned count);

/* node_agent.c */
void	consensus_start(struct node *node);
void	consensus_stop(struct node *node);	/* the process is gone */
void	consensus_free(struct node *node);	/* and so is its memory */
/* After each event of an agent: who it is now, and whether it takes part. */
void	consensus_observe(struct node *node);
/* Of its agent, or of the last one it had. */
const struct raft *node_raft(const struct node *node);
/* Counts every force-quorum, also one beside another; 0 = no member. */
uint64_t node_generation(const struct node *node);
/* The number that the agent itself goes by. */
uint64_t node_stored_generation(const struct node *node);
bool	node_is_halted(const struct node *node);
bool	consensus_is_leader(const struct node *node);
bool	consensus_may_decide(const struct node *node);
/* done is given the node, and may be NULL. */
void	consensus_propose(struct node *node, const struct command *command,
	    raftio_done_fn *done);
void	consensus_change(struct node *node, uint8_t change, uint32_t id);
void	consensus_transfer(struct node *node, uint32_t id);
/* force-quorum: the node goes on alone; false: it cannot just now. */
bool	consensus_force(struct node *node);

/* member.c */
struct node *member_node(const char *name);
void	member_learn(const struct state *state);	/* who has which number */
void	member_turn(struct node *node);	/* as the coordinator */
/* Has everybody else heard how far its store is? */
bool	member_is_remembered(const struct node *node);
struct node *member_coordinator(void);
/*
 * The operator, by way of the coordinator; false: it is refused.  A clone of
 * a host without data is `add-witness`.
 */
bool	member_order_clone(struct node *node);
bool	member_order_clone_at(struct node *coordinator, struct node *node);
bool	member_order_remove(struct node *node);
bool	member_order_failover(void);
bool	member_cancel_clone(void);
void	member_wipe(struct node *node, bool data_too, bool unnoticed);
bool	member_may_wipe(const struct node *node, bool data_too);
const struct member *member_of_node(const struct node *node);

/* cluster.c: the world's beginning */
void	cluster_found(void);
struct node *cluster_new_node(uint32_t index, bool has_data);

/* nemesis.c */
void	nemesis_start(void);
void	nemesis_rest(int64_t duration);	/* no new fault for so long */
void	nemesis_end(void);	/* heal, thaw, boot */
void	clients_start(void);

/* check_raft.c, check_data.c, check_live.c */
void	check_reset(void);
void	check_data_reset(void);
void	check_truth(struct node *node);
/*
 * A majority goes on from that earlier state.  What the remaining node does under
 * its present member ID is no longer compared with the others.
 */
void	check_history_lost(const struct state *earlier, struct node *remaining);
/* The node goes on alone; what it does not hold is given up. */
void	check_forced(struct node *node);
/* What was agreed in the generation that the node belongs to. */
const struct state *check_truth_of(const struct node *node);
void	check_leader(const struct node *node);
void	check_entries(struct node *node);	/* the image just stored */
void	check_applied(struct node *node, const struct raft_entry *entry,
	    uint64_t index);
void	check_decides(const struct node *node);
/* check_member.c */
void	check_member_reset(void);
/* It begins a write: has it, as leader, taken other voters into force? */
void	check_changed(const struct node *node);
void	check_config(const struct node *node,
	    const struct raft_entry *entry, uint64_t index);
void	check_acknowledged(struct node *node, uint32_t commit, bool waited);
void	check_counted(const struct node *primary, const struct node *standby,
	    uint32_t record);
void	check_promoted(const struct node *node, uint32_t timeline,
	    uint32_t record);
void	check_opens(const struct node *node);
/* It was started read-write, not promoted. */
void	check_resumes(const struct node *node);
/* A client that was let in looks at everything there is. */
void	check_read(const struct node *node);
/* Its data make room for a copy of the primary's. */
void	check_overwritten(const struct node *node);
void	check_copied_over(const struct node *node);
/* It takes that much from the archive. */
void	check_archived(const struct node *standby, uint32_t tip);
void	check_attached(const struct node *standby, uint32_t before,
	    uint32_t after);
void	check_joins(const struct node *standby, const struct node *next);
void	check_end(void);
bool	check_is_healthy(void);
void	check_say_sick(void);
bool	check_is_stranded(const struct node *node);
/* check_forecast.c */
struct forecast;
/* Ends a random run with a random condition and one fault of the primary. */
void	check_forecast(void);
/*
 * Takes the forecast, injects the fault and compares.  Returns the milliseconds
 * until a promotion was agreed.
 */
int64_t	check_forecast_of(bool host_lost, struct forecast *forecast);

/* Waits until the cluster is at rest; false: it is not. */
bool	check_forecast_settle(void);

/* run.c: one seed from beginning to end; true when all held */
bool	run_random(const struct sim_options *options,
	    struct sim_counts *counts, char *failure, size_t size);
/* Waits for a healthy cluster after nemesis_end(), and checks its commits. */
void	run_await_health(void);
/* Takes a world whose faults have begun to its end; see operator.h. */
void	run_with_operator(void);

/* scenario.c: scripted schedules; how many, and one of them */
uint32_t scenario_count(void);
const char *scenario_name(uint32_t number);
bool	scenario_run(uint32_t number, bool verbose, char *failure,
	    size_t size);
/* Any that fails is named in by; only: that one, or NULL for all. */
bool	scenarios_fail(const char *only, char *by, size_t size);

/* mutants.c: only in the build with -DMUTANTS; only: one rule, or NULL */
int	mutants_run(const char *only);

#endif
