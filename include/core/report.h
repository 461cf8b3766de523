/*
 * report.h - what one node saw of itself, and of the primary, this beat.
 *
 * Made by the agent from probe.c and the guard, carried by peer.c, heard by
 * state_hear().  Never replicated.  A zero LSN, timeline or time is unknown.
 */
#ifndef FAILOVERD_REPORT_H
#define FAILOVERD_REPORT_H

#include <stdbool.h>
#include <stdint.h>

#include "core/archived.h"
#include "core/limits.h"
#include "core/lsn.h"
#include "core/space.h"

/* What the PostgreSQL of a node is doing, as its own agent knows it. */
#define PG_STATE_LIST(X)						\
	X(PG_UNKNOWN, "unknown")	/* not looked yet */		\
	X(PG_ABSENT, "absent")		/* witness, or no data yet */	\
	X(PG_STOPPED, "stopped")	/* data, no process left */	\
	X(PG_STARTING, "starting")					\
	X(PG_RUNNING, "running")	/* answers */			\
	X(PG_HUNG, "hung")		/* alive, no answer */		\
	X(PG_STOPPING, "stopping")					\
	X(PG_CLONING, "cloning")					\
	X(PG_REWINDING, "rewinding")					\
	X(PG_FAILED, "failed")		/* cannot go on by itself */

enum pg_state {
#define X(name, text) name,
	PG_STATE_LIST(X)
#undef X
	PG_STATE_COUNT
};

enum pg_role { PG_ROLE_UNKNOWN, PG_ROLE_PRIMARY, PG_ROLE_STANDBY };

enum replay_pause {
	REPLAY_GOES_ON,
	REPLAY_PAUSED,		/* by somebody, for all that is known */
	REPLAY_NEEDS_RESTART	/* its primary has more of a setting */
};

/* Which layer of the last probe failed; PROBE_OK when it was answered. */
#define PROBE_LAYER_LIST(X)						\
	X(PROBE_OK, "answered")						\
	X(PROBE_NOT_TRIED, "not tried")					\
	X(PROBE_SOCKET, "connection refused")				\
	X(PROBE_CONNECT_TIMEOUT, "connection timed out")		\
	X(PROBE_REFUSED, "rejected by the server")	/* it lives */	\
	X(PROBE_QUERY_TIMEOUT, "query timed out")			\
	X(PROBE_QUERY, "query failed")			/* it lives */

enum probe_layer {
#define X(name, text) name,
	PROBE_LAYER_LIST(X)
#undef X
	PROBE_LAYER_COUNT
};

enum sync_state { SYNC_NONE, SYNC_ASYNC, SYNC_POTENTIAL, SYNC_SYNC,
	SYNC_QUORUM };

struct walsender {
	uint32_t member_id;	/* from application_name; 0 = not a member */
	uint32_t incarnation;
	bool streaming;		/* else catching up, backup, startup */
	lsn_t sent, write, flush, replay;
	/* as the sender measured it; 0 where all has arrived */
	uint32_t write_lag_ms, flush_lag_ms, replay_lag_ms;
	uint8_t sync;		/* enum sync_state */
	uint8_t sync_priority;
};

/* Does a client get in?  By a session like any of theirs. */
enum client_answer {
	CLIENTS_UNKNOWN,
	CLIENTS_LET_IN,
	CLIENTS_REFUSED,
	CLIENTS_NO_SOCKET	/* by TCP alone: its socket files are gone */
};

/* How the PostgreSQL of another node looks from here, see reach.h. */
enum reach {
	REACH_UNKNOWN,
	REACH_ANSWERS,
	REACH_BLIND,		/* it does not, but nor does any other: the
				 * fault may be on this side */
	REACH_NOT		/* it does not, though others do */
};

struct peer_reach {
	uint32_t member_id;
	uint8_t reach;		/* enum reach */
};

/* Of what use is the copy in the data directory, if no other comes back? */
enum copy_state {
	COPY_UNKNOWN,		/* not looked yet, or nobody says */
	COPY_WHOLE,		/* could be started as it is */
	COPY_KEPT,		/* it is being replaced, and could be started
				 * all the same, without its source */
	COPY_BROKEN		/* half of one, or none */
};

/* What a node has done for the archive, and could do. */
struct report_archive {
	struct archive_notes notes;	/* until the state has them */
	uint64_t command;	/* archived_command_mark() of their trial */
	uint64_t looked_for;	/* archived_mark() of overdue files; 0 = none */
	struct wal_range offer;	/* the first of them that it has; timeline 0 =
				 * it has none */
	char error[ARCHIVE_ERROR_MAX + 1];	/* its archiver's last one */
	char push_error[ARCHIVE_ERROR_MAX + 1];	/* its agent's */
};

/* What else may manage a data directory. */
#define MANAGER_LIST(X)							\
	X(MANAGER_NONE, "")						\
	X(MANAGER_PATRONI, "Patroni")					\
	X(MANAGER_AUTO_FAILOVER, "pg_auto_failover")			\
	X(MANAGER_REPMGR, "repmgrd")					\
	X(MANAGER_STOLON, "Stolon")

enum manager_kind {
#define X(name, text) name,
	MANAGER_LIST(X)
#undef X
	MANAGER_COUNT
};

#define MANAGER_UNIT_MAX	63

struct report_manager {
	uint8_t kind;		/* enum manager_kind: it does, or it did */
	bool runs;
	bool paused;		/* Patroni, by its last word */
	bool enabled;		/* its unit starts it when the host boots */
	bool rewrote;		/* postgresql.conf of a server of ours */
	char unit[MANAGER_UNIT_MAX + 1];	/* "" = not known */
	uint32_t interrupted_ms;	/* by its adoption; 0 = not known */
};

/* What is wrong with a node's data directory; see wal_memory.h. */
enum wal_fault {
	WAL_FAULT_NONE,
	WAL_FAULT_WENT_BACK,	/* it has less WAL than it once had */
	WAL_FAULT_CONFLICT	/* it has WAL that the cluster's history lacks,
				 * and that must not be rewound */
};

/*
 * A node with a fault never says has_position.  Once it is sealed, its position
 * is in the report all the same.
 */
struct report_wal_state {
	uint8_t fault;		/* enum wal_fault */
	lsn_t end;		/* of its WAL */
	lsn_t expected;		/* WAL_FAULT_WENT_BACK: it has to reach this */
};

enum damage_kind {
	DAMAGE_NONE,
	DAMAGE_SUSPECTED,	/* a file is missing, perhaps with good reason */
	DAMAGE_REMOVED,		/* only a new copy helps */
	DAMAGE_INACCESSIBLE	/* a disk or a permission may come back */
};

/* Whether a node can serve its clients; see damage.h and login_check.h. */
struct report_health {
	uint8_t damage;		/* enum damage_kind */
	char damage_text[TEXT_MAX_LEN + 1];	/* which file, once certain */
	bool barred;		/* a fault makes new sessions fail */
	lsn_t refused_lsn;	/* primary: it has refused clients for long, and
				 * the cause is not in WAL after this position */
	lsn_t admitted_lsn;	/* standby: it let clients in after it had
				 * replayed so far */
};

#define HAPROXY_GAPS_MAX	8

/* A data node that is missing from the configuration of an HAProxy. */
struct haproxy_gap {
	char address[48];	/* of the HAProxy, numeric */
	uint32_t member_id;
};

struct report_haproxy {
	uint32_t gap_count;
	struct haproxy_gap gaps[HAPROXY_GAPS_MAX];
};

#define CALLERS_MAX	8

/* An agent that calls for a member and is kept out; see caller_rule.h. */
struct report_caller {
	char host[48];		/* numeric */
	uint32_t member_id;
	bool is_copy;		/* for certain, because the member has answered */
};

struct report_callers {
	uint32_t count;
	struct report_caller list[CALLERS_MAX];
};

/* What follows when an agent stalls, for example because of a disk. */
struct report_stall {
	bool lease_ran_out;	/* and therefore the guard killed PostgreSQL */
};

/* How far a node is on its way back to streaming. */
struct report_rejoin {
	uint8_t phase;		/* enum rejoin_phase */
	uint64_t done_bytes, total_bytes;	/* of this phase; 0 = not known */
	uint32_t elapsed_ms;
};

/* How much WAL the primary wrote just before this node last heard from it. */
struct report_writing {
	uint64_t bytes;
	uint32_t during_ms;	/* 0 = not known */
};

/* How far a node is with the cluster's PostgreSQL configuration. */
struct report_configuration {
	char error[TEXT_MAX_LEN + 1];	/* why its files lack the agreed one */
	/*
	 * PostgreSQL did not start with its files, for this reason, and runs
	 * with the previous configuration.
	 */
	char start_error[TEXT_MAX_LEN + 1];
	uint64_t suspect_version;	/* had settings that were new at that
					 * start; 0 = none */
};

enum rules_difference {
	RULES_SAME,
	RULES_PRIMARY_ADMITS_MORE,
	RULES_STANDBY_ADMITS_MORE,
	RULES_OTHER
};

/* How a standby's configuration differs from its primary's; see drift.h. */
struct report_differences {
	uint64_t epoch;		/* of that primary; 0 = no difference is known */
	uint8_t rules;		/* enum rules_difference */
	bool ident;		/* in pg_ident.conf, not pg_hba.conf */
	uint32_t line;		/* of the first rule that differs; 0 = unknown */
	uint32_t setting_count;
	char settings[128];	/* the names of the first few */
	char missing[128];	/* extensions and libraries that the host lacks */
	bool predates_primary;	/* the primary is unedited since its promotion */
};

bool	report_differences_equal(const struct report_differences *a,
	    const struct report_differences *b);

struct report_program {
	bool replaced;		/* PostgreSQL was upgraded but not restarted */
};

/* The failover-ip(8) of a node; all zero if it does not run. */
struct report_virtual_ip {
	char address[46];
	uint8_t prefix;		/* the length of its subnet's prefix */
	bool held;		/* the host has the address now */
	bool no_listener;	/* PostgreSQL would not answer at the address */
	bool unanswered;	/* the node gets no answer at the address */
	char error[TEXT_MAX_LEN + 1];
};

/* When a counter of the report last rose, as Unix time on the node. */
struct report_counted {
	int64_t strays_us, taken_back_us, divergences_us;
};

/* How clients use a node's PostgreSQL. */
struct report_activity {
	uint32_t connections;		/* the agent's own sessions included */
	uint32_t max_connections;	/* 0 = not known */
	uint32_t reserved_connections;	/* refused to ordinary roles */
	uint32_t transactions;		/* primary: those that wrote ... */
	uint32_t during_ms;		/* ... in this time; 0 = not known */
	bool read_only;			/* new sessions start read-only */
};

#define PADDING_RANGES_MAX	4

struct padding_range {
	lsn_t begin, end;
};

/* WAL that the primary's latest switches have skipped; see wal_switch.h. */
struct report_padding {
	uint32_t range_count;
	struct padding_range ranges[PADDING_RANGES_MAX];
};

/* Does a member that was given up have late commits?  See late_commits.h. */
enum late_commits {
	LATE_COMMITS_UNKNOWN,
	LATE_COMMITS_NONE,
	LATE_COMMITS_HELD
};

#define COMMITS_UNCOUNTED	UINT64_MAX

/* What a node reports only in a cluster with sites. */
struct report_site {
	uint32_t round_trip_us;	/* to the primary's agent; 0 = not known */
	uint8_t late;		/* enum late_commits */
	uint64_t late_commits;	/* if they are held; or COMMITS_UNCOUNTED */
};

/* How far a node has come in a major upgrade; see upgrade_phase.h. */
struct report_upgrade {
	/*
	 * Every field except analyzed_epoch describes the job with this ID.
	 * Without a job, error names the tables that could not be analyzed.
	 */
	uint32_t job_id;
	uint8_t phase;		/* enum upgrade_phase */
	char error[TEXT_MAX_LEN + 1];	/* why the node cannot go on, or "" */
	uint32_t catalog_version;	/* of the old cluster */
	lsn_t checkpoint;	/* the stopped old cluster's last checkpoint */
	uint32_t next_catalog_version;	/* These three are of the new cluster. */
	uint64_t next_identifier;
	lsn_t next_checkpoint;
	/* the epoch of the last upgrade after which this node has run ANALYZE */
	uint64_t analyzed_epoch;
};

/* The last check of data that a change of the major version has left behind. */
struct report_way_back {
	uint64_t applied_index;	/* when the check began; 0 = there was none */
	char error[TEXT_MAX_LEN + 1];	/* why it cannot be started, or "" */
	uint64_t system_identifier;
	uint32_t timeline;
	lsn_t lsn;		/* Its WAL reaches at least this far. */
};

/* The members to whose agents a node has no open connection. */
struct report_links {
	uint32_t count;
	uint32_t absent[MEMBERS_MAX];
};

/* A primary that is running out of transaction IDs or multixacts. */
struct report_wraparound {
	char counter[32];	/* such as "transaction IDs"; "" = all is well */
	uint32_t left;		/* until PostgreSQL refuses to assign more */
	char database[64];	/* the one that needs VACUUM most */
	char holder[128];	/* what holds back VACUUM most, or "" */
};

static inline bool
wraparound_stops_writes(const struct report_wraparound *wraparound)
{
	return wraparound->counter[0] != '\0' && wraparound->left == 0;
}

/* The last thing of the user's that a node has ended, so that clients can write. */
struct report_cut_short {
	int64_t at_us;		/* Unix time on the node; 0 = nothing */
	char text[160];
};

#define COLLATIONS_TEXT_MAX	200

/* What an upgrade of a host's operating system can change. */
/* What is wrong at the addresses that a node calls; one example of each kind. */
struct report_addresses {
	char other_cluster[NAME_MAX_LEN + 1], other_address[80];
	char stray_peer[80];	/* an entry of peers that leads to no member */
	uint32_t unlisted_id;	/* a member to which no entry leads */
	uint32_t unresolved_id;	/* a member whose host name is not found */
};

struct report_libraries {
	char collations[COLLATIONS_TEXT_MAX];	/* whose version has changed */
	char pgbackrest[32];	/* its version, or "none"; "" = not known */
};

/* The logical slots that suffered when a node was promoted. */
struct slot_harm {
	uint64_t epoch;		/* of that promotion; 0 = none did */
	char names[SLOTS_TEXT_MAX + 1];
};

/* A node's logical replication slots; see postgres/logical_slots.h. */
struct report_slots {
	uint32_t lacking;	/* standby: so many are lost if it is promoted */
	uint32_t kept;		/* ... and so many are not */
	bool wants_restart;	/* standby: to load copies of slots */
	char reason[SLOTS_TEXT_MAX + 1];	/* standby: why it lacks a copy */
	bool took_over;		/* primary: it serves slots that failoverd copied */
	char invalid[SLOTS_TEXT_MAX + 1];	/* primary: invalidated slots */
	struct slot_harm lost;
	struct slot_harm ahead;	/* Their consumers had more WAL than the node. */
};

struct report_commits {
	/* A subscription, role or database has a low synchronous_commit. */
	bool some_do_not_wait;
};

/* What keeps new sessions out of some databases; see login_check.h. */
struct report_logins {
	lsn_t refused_until_lsn; /* primary: it still refused clients here */
	bool admits_some;	/* Only some of its databases refuse clients. */
	/* Why a database refuses clients because of its own settings, or "". */
	char bad_setting[TEXT_MAX_LEN + 1];
	/* Who has a lock on a system catalog, and how to end it, or "". */
	char lock_holder[TEXT_MAX_LEN + 1];
};

/* What the node's failoverd.conf says about its machine. */
struct report_machine {
	char site[NAME_MAX_LEN + 1];
};

/*
 * The proofs: symbol, name, and the other members of struct proof_row in proof.h,
 * with times in seconds.
 */
#define PROOF_LIST(X)							\
	X(LOGIN, "login", SERVER, 40, 75, true,				\
	    "a new client can log in")					\
	X(COMMIT, "commit", PRIMARY, 40, 75, true,			\
	    "commits are acknowledged")					\
	X(REPLICATION, "replication", SERVER, 40, 75, true,		\
	    "it can log in for replication")				\
	X(SEAL, "seal", STREAMING, 40, 75, true,				\
	    "it could be sealed for a failover")			\
	X(START, "start", SERVER, 40, 75, false,			\
	    "PostgreSQL would start again")				\
	X(BACKUP, "backup", BACKED_UP, 3000, 3900, false,		\
	    "the last backup is in its repository")			\
	X(RECOVERY, "recovery", SERVER, 40, 75, false,			\
	    "PostgreSQL would recover from a crash")			\
	X(AGENT, "agent", MEMBER, 40, 75, false,			\
	    "the agent would start again")

enum proof_id {
#define X(symbol, ...) PROOF_##symbol,
	PROOF_LIST(X)
#undef X
	PROOF_COUNT
};

enum proof_state {
	PROOF_NOT_OWED,
	PROOF_AWAITED,		/* It has only just become due. */
	PROOF_HOLDS,
	PROOF_FAILED,
	PROOF_MISSING		/* There has been no result for too long. */
};

#define PROOF_REASON_MAX	TEXT_MAX_LEN

struct proof {
	uint8_t state;		/* enum proof_state */
	/* since it last held, began to fail, or became due */
	uint32_t age_ms;
	char reason[PROOF_REASON_MAX + 1];	/* why it failed or is missing */
};

struct report_proofs {
	/* With PG_RUNNING: somebody else has told PostgreSQL to shut down. */
	bool shuts_down;
	struct proof each[PROOF_COUNT];
};

/* What keeps a node's PostgreSQL from doing its job; see remedy.h. */
struct report_remedy {
	uint8_t trouble, excuse;	/* enum trouble, enum excuse */
	uint32_t lasted_ms;	/* since its beginning, or the last remedy */
	uint32_t well_ms;	/* for how long there has been no trouble */
	int64_t taken_us;	/* the last order for a remedy that it has seen */
	char reason[TEXT_MAX_LEN + 1];	/* in PostgreSQL's words, or "" */
};

enum page_state {
	PAGES_UNKNOWN,
	PAGES_SOUND,		/* as far as is known */
	PAGES_SUSPECTED,	/* There was a failure, and the node looks for it. */
	PAGES_CORRUPT
};

/* Whether a node's data can be trusted; see corruption.h.  Times are Unix times. */
struct report_integrity {
	uint8_t pages;		/* enum page_state */
	bool is_reading, lacks_checksums;
	bool only_indexes;	/* have the corrupt pages */
	int64_t asked_us;	/* Reads that were due until then have begun. */
	int64_t verified_us;	/* when the last complete read ended */
	int64_t found_us;	/* The others are to read if they have not since. */
	char text[TEXT_MAX_LEN + 1];	/* which pages are corrupt */
	bool sorts_otherwise;	/* than an index was built with */
	/* The lowest and highest file numbers of indexes on text; 0 = none. */
	uint32_t first_index_file, last_index_file;
	uint64_t index_epoch;	/* in which they were seen; 0 = not known */
	char index_database[64];	/* of the lowest */
};

/* What the comparison with the other nodes' pages has shown; see page_compare.h. */
struct report_comparison {
	int64_t list_us;	/* when its list of pages was completed; 0 = none */
	char gap[TEXT_MAX_LEN + 1];	/* why a comparison failed, or "" */
	bool has_failed;	/* ... and no delayed standby was the cause. */
	bool skips_encrypted;	/* The read has left out files of pg_tde. */
	/* Its page may be the right one after all, so only a person repairs it. */
	bool is_disputed;
	/* Nor does it stand alone against several nodes, so a primary stays one. */
	bool may_be_right;
	/* The lost pages that it has changed as the primary, until they are accepted. */
	char overwritten[TEXT_MAX_LEN + 1];
	bool has_refused_copy;	/* Its last clone has met a corrupt page. */
	uint32_t count;
	struct peer_pages {
		uint32_t member_id;
		/* It has a good version of a page that is corrupt here. */
		bool has_better;
		int64_t list_us;	/* of its list that was compared, or 0 */
	} peers[MEMBERS_MAX];
};

/* What the user's archive has beyond the cluster's timelines; see timeline_watch.h. */
struct report_timelines {
	uint32_t archived;	/* the newest; 0 = none */
	bool is_searching;	/* for the present seal */
};

/* The members at which a node's packets have not arrived; see paths.h. */
struct report_paths {
	uint32_t count;
	struct failed_path {
		uint32_t member_id;
		uint32_t stuck_ms;	/* WAL is stuck on it; 0 = not now */
		bool lost_probe;	/* the last one */
	} failed[MEMBERS_MAX];
};

enum checksum_state {
	CHECKSUMS_UNREPORTED,	/* The agent cannot add them. */
	CHECKSUMS_UNKNOWN,	/* No server answers. */
	CHECKSUMS_OFF,
	CHECKSUMS_ON
};

/* Whether the running server has data checksums; see checksum_rule.h. */
struct report_checksums {
	uint8_t state;		/* enum checksum_state */
	char error[TEXT_MAX_LEN + 1];	/* why it could not get them, or "" */
};

/* Whether a standby's host has the collation versions of the primary's host. */
struct report_sorting {
	uint64_t epoch;		/* of that primary; 0 = they were not compared */
	bool differs;		/* in a collation that an index uses */
	bool is_unchecked;	/* A new postmaster's are being read. */
};

/* What the node's PostgreSQL offers to other members; see offered_tls.h. */
struct report_tls {
	uint8_t mode;		/* enum sslmode */
	bool is_unknown;	/* It is down, or its certificate is changing. */
	uint32_t hour;		/* Unix time that its certificate fits, or 0 */
};

enum doubt_kind {
	DOUBT_NONE,
	DOUBT_TOUCHED,		/* as by chown -R or cp -a, which do no harm */
	DOUBT_CHANGED,
	DOUBT_RUN		/* Another program has written pg_control. */
};

/* Somebody has changed the files of the stopped server; see doubt.h. */
struct report_doubt {
	uint8_t kind;		/* enum doubt_kind */
	uint32_t id;		/* tells this change from any other */
	lsn_t last_commit;	/* by that other program; 0 = it made none */
};

enum turn_wish_kind {
	WISH_NONE,
	WISH_WINDOW,		/* a turn in the maintenance window */
	WISH_NOW,
	WISH_END,		/* The work of the turn is done. */
	WISH_FAILED
};

/* What a host needs of the maintenance window; see window_rule.h. */
struct report_window {
	bool is_known;		/* The other fields are complete. */
	bool agent_is_old, server_is_old;	/* They run replaced files. */
	bool has_new_libc;	/* of another version than the server runs with */
	bool is_installing;	/* packages */
	bool needs_reboot, has_gateway;
	bool ends_with_boot;	/* the turn that it asks for */
	uint8_t wish;		/* enum turn_wish_kind */
	int64_t ticket;		/* tells one request for a turn from another */
	int64_t boot;		/* changes when the host boots */
	bool lacks_zone;	/* It cannot work out when the window opens. */
};

/*
 * The tagged parts of a report: X(tag, name) makes the member
 * "struct report_name name" of struct report_more.  Tags ascend and are never
 * used again.  wire_parts.c says how to add a part.
 */
#define REPORT_PART_LIST(X)						\
	X(1, wal_state)						\
	X(2, callers)							\
	/* 3: replication slots */					\
	X(4, health)							\
	/* 5: disks */							\
	X(5, stall)							\
	X(6, rejoin)							\
	/* 7 and above: everything else */				\
	X(7, writing)							\
	X(8, configuration)						\
	X(9, differences)						\
	X(10, program)							\
	X(11, virtual_ip)						\
	X(12, haproxy)							\
	X(13, counted)							\
	X(14, activity)							\
	X(15, padding)							\
	X(16, site)							\
	X(17, upgrade)							\
	X(18, way_back)							\
	X(19, links)							\
	X(20, wraparound)						\
	X(21, libraries)						\
	X(22, addresses)						\
	X(23, slots)							\
	X(24, commits)							\
	X(25, cut_short)						\
	X(26, logins)							\
	X(27, machine)							\
	X(28, proofs)							\
	X(29, remedy)							\
	X(30, integrity)						\
	X(32, window)							\
	X(33, sorting)							\
	X(34, tls)							\
	X(35, doubt)							\
	X(36, comparison)						\
	X(37, checksums)						\
	X(38, timelines)						\
	X(39, paths)

/*
 * The fields that reports have gained since version 1 of their frame.  They
 * travel in frames of their own, which older programs pass over.  All 0: not
 * known.
 */
struct report_more {
	/* FRAME_MORE carries these, and can take no further field. */
	uint8_t clients;	/* enum client_answer */
	char clients_error[TEXT_MAX_LEN + 1];	/* why they are refused */
	uint32_t reach_count;	/* of others that were looked at */
	struct peer_reach reaches[MEMBERS_MAX];
	uint8_t copy;		/* enum copy_state; but for COPY_BROKEN: */
	struct position copy_end;	/* it has all up to there, 0 = not
				 * known */
	char waits_for[TEXT_MAX_LEN + 1];	/* unused; the format has it */
	struct report_archive archive;
	struct report_manager manager;
	/* FRAME_PARTS carries these. */
#define X(tag, name) struct report_##name name;
	REPORT_PART_LIST(X)
#undef X
};

struct report {
	uint32_t member_id;
	uint32_t incarnation;
	uint64_t agent_start_ns;	/* boottime; another = restarted agent */
	uint64_t store_generation;
	uint32_t level;			/* highest that its program knows */
	char agent_version[VERSION_MAX_LEN + 1];
	uint64_t applied_index;		/* of the replicated log */
	uint64_t promise;		/* highest epoch sealed by this node */

	uint8_t pg_state;		/* enum pg_state */
	uint8_t pg_role;		/* enum pg_role */
	uint8_t probe;			/* enum probe_layer of the last look */
	uint32_t sample_age_ms;		/* of the values below, when sent */
	uint32_t server_version;	/* 150020 */
	bool pending_restart;
	char pending[PENDING_MAX_LEN + 1];	/* "max_connections 100 -> 200",
					 * comma, next; cut */
	char hba_error[TEXT_MAX_LEN + 1];	/* what keeps the user's
					 * pg_hba.conf from being in force */
	uint32_t dangers;		/* checks that fail, by check.h's
					 * numbers */
	uint64_t system_identifier;	/* 0 = no data directory */
	uint64_t data_bytes;		/* size of it, 0 = not measured */
	struct space space[SPACE_COUNT];	/* left on its disks */
	uint64_t wal_needed;		/* of it for WAL, to be promoted */
	lsn_t wal_from;			/* where that on its disk begins, 0 =
					 * not known */
	int64_t postmaster_start_us;	/* unix time; 0 = not running */
	uint32_t timeline;
	lsn_t insert_lsn, flush_lsn;	/* primary */
	lsn_t receive_lsn, replay_lsn;	/* standby */
	int64_t replay_time_us;		/* unix time of the last replayed
					 * commit; 0 unknown */
	uint8_t replay_paused;		/* enum replay_pause */
	bool receiver_streaming;	/* walreceiver streams ... */
	uint32_t upstream_id;		/* ... from this member; 0 unknown */
	bool in_archive_recovery;	/* fed by restore_command only */
	char logical[SLOTS_TEXT_MAX + 1];	/* logical slots that a failover
					 * loses; standby: one to it */
	uint32_t lost_slot_count;	/* primary: members whose slot was lost,
					 * with WAL that they need */
	uint32_t lost_slots[LOST_SLOTS_MAX];
	uint32_t walsender_count;
	struct walsender walsenders[WALSENDERS_MAX];

	/* certain knowledge about the own postmaster */
	bool guard_present;
	uint32_t guard_features;	/* GUARD_HAS_*: what the host let it
					 * have */
	uint32_t guard_margin_ms;	/* it kills so long before the end of
					 * a lease */
	bool watchdog_missing;		/* configured, read-write, not open */
	bool gated;			/* clients are kept out: restart gate */
	bool leaving;			/* its agent is asked to stop */
	bool secrets_missing;		/* those that every member holds */
	bool next_missing;		/* ... of those to be in force next */
	bool old_certificate;		/* its own is not of the CA in force */
	bool new_key;			/* all its links show the key that is
					 * to be pinned next */
	int64_t certificate_ends_s;	/* unix time; 0 = not known */
	bool postmaster_died;		/* by itself, in the epoch below */
	uint64_t died_epoch;		/* all its processes are gone */
	uint32_t ended_ms;		/* since that end, or since it hung;
					 * MS_UNKNOWN when not seen */
	bool ended_hung;		/* it was killed for not answering */
	bool stopped_clean;		/* pg_control: shut down */
	lsn_t shutdown_lsn;		/* end of the shutdown checkpoint */

	/* lease, as holder */
	uint64_t lease_epoch;		/* 0 = holds none */
	uint32_t lease_left_ms;		/* or, once sealed, fence_left_ms() */
	bool released;			/* gave up the lease of died_epoch,
					 * or of an ordered stop */

	/* how this node sees the primary of the current epoch */
	uint32_t primary_silence_ms;	/* since its last lease request */
	uint8_t primary_port;		/* enum port_answer */

	/* seal */
	uint64_t sealed_epoch;		/* this seal is fully kept here */
	bool has_position;		/* else sealed, but not in Q */
	struct position position;
	bool clear;			/* own promise to e has run out */
	struct position primary_heard;	/* last (epoch, LSN) of a renewal */

	/* orders */
	uint64_t order_index;		/* entry of the order last taken up */
	uint8_t order_result;		/* enum order_result */
	uint8_t plan;			/* enum rejoin: how it gets back to
					 * the primary */
	uint64_t opened_epoch;		/* read-write confirmed in this epoch */
	uint32_t opened_timeline;
	lsn_t opened_lsn;		/* begin of that timeline */
	uint64_t sync_version;		/* list confirmed in force and caught up */
	bool sync_lost;			/* primary: another list than ours was
					 * in force, none confirmed since */
	uint32_t end_timeline;		/* where its WAL ends, 0 = not known */
	lsn_t end_lsn, end_begin;	/* ... where that timeline began */
	lsn_t fork_lsn;			/* ... where the chain left it */
	uint32_t cloned;		/* incarnation its copy was made under,
					 * while that is news; 0 */
	uint32_t divergences;		/* WAL set aside before a rewind, since
					 * its agent began; of the last: */
	uint64_t divergent_bytes;
	uint64_t divergent_commits;	/* UINT64_MAX = not counted */
	uint32_t strays;		/* servers without a guard that were
					 * killed, since this agent began */
	uint32_t taken_back;		/* settings set by ALTER SYSTEM, since
					 * its agent began */
	bool has_poolers;		/* PgBouncers to be paused */
	uint64_t paused_step;		/* ... for this step of a job */
	uint64_t progress_bytes, total_bytes;	/* of a clone */
	char message[TEXT_MAX_LEN + 1];	/* one sentence for status, or "" */
	struct report_more more;
};

enum port_answer {
	PORT_NOT_TRIED,		/* or this host had no socket to ask with */
	PORT_ANSWERS,		/* replied with a byte of its own */
	PORT_REFUSED,		/* host is there, nothing listens */
	PORT_SILENT		/* nothing came back in time */
};

/*
 * Does it say anything that the one before did not, but for positions, times
 * and room on disks?  Those change without end, and are looked at every beat.
 */
bool	report_tells_news(const struct report *report,
	    const struct report *before);

/* Returns a walsender that streams to the member, or NULL. */
#define ANY_INCARNATION UINT32_MAX
const struct walsender *report_stream_to(const struct report *report,
	    uint32_t member_id, uint32_t incarnation);
bool	report_lacks_link(const struct report *report, uint32_t member_id);
/*
 * Returns true if the primary's port shows that only its agent has ended.  An
 * answer alone does not: a host with a new address answers too, while its old
 * connections are silent and its commits wait for the standbys.
 */
bool	report_port_shows_service(const struct report *report);

enum order_result { ORDER_IDLE, ORDER_RUNNING, ORDER_DONE, ORDER_FAILED };

const char *pg_state_name(unsigned state);
const char *manager_name(unsigned kind);
const char *port_answer_name(unsigned answer);

#endif
