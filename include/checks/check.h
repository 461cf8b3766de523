/*
 * check.h - what replication and failover need, and whether a node has it.
 *
 * Facts are collected by check.c and check_worker.c, each node its own;
 * check_judge.c, pure, makes findings of them; check_control.c asks every
 * member and judges what only a comparison shows.
 */
#ifndef FAILOVERD_CHECK_H
#define FAILOVERD_CHECK_H

#include <stdbool.h>
#include <stdint.h>

#include "checks/finding_table.h"
#include "checks/xmin_holders.h"
#include "core/limits.h"
#include "core/state.h"
#include "lib/conf.h"
#include "postgres/disks.h"
#include "postgres/postgres_overrides.h"

enum check_level {
	CHECK_NONE,		/* does not apply, or cannot be told now */
	CHECK_PASS,
	CHECK_WARN,
	CHECK_FAIL
};

#define CHECK_FIX_MAX	767

struct check_finding {
	enum check_level level;
	char text[TEXT_MAX_LEN + 1];	/* the fact */
	char fix[CHECK_FIX_MAX + 1];	/* what to do; "" when it passed */
	char topic[16];			/* part of its subject, or "" */
};

/* Settings of PostgreSQL that are looked at, as pg_settings shows them. */
#define CHECK_SETTING_LIST(X)						\
	X(fsync)							\
	X(full_page_writes)						\
	X(synchronous_commit)						\
	X(wal_level)							\
	X(hot_standby)							\
	X(wal_log_hints)						\
	X(data_checksums)						\
	X(wal_receiver_status_interval)	/* seconds */			\
	X(restart_after_crash)						\
	X(wal_keep_size)		/* MB */			\
	X(archive_mode)							\
	X(archive_command)						\
	X(archive_library)						\
	X(recovery_end_command)						\
	X(archive_timeout)		/* seconds */			\
	X(max_replication_slots)					\
	X(holds_cancel)			/* of failover-commit.so */	\
	/* a standby needs as much as its primary has of: */		\
	X(max_connections)						\
	X(max_prepared_transactions)					\
	X(max_locks_per_transaction)					\
	X(max_wal_senders)						\
	X(max_worker_processes)

enum check_setting {
#define X(name) SETTING_##name,
	CHECK_SETTING_LIST(X)
#undef X
	SETTING_COUNT
};
#define CHECK_LIMIT_FIRST	SETTING_max_connections
#define CHECK_LIMIT_COUNT	(SETTING_COUNT - CHECK_LIMIT_FIRST)

/* A name and what is said of it; "" = there is nothing to say. */
struct check_remark {
	char name[128];
	char value[TEXT_MAX_LEN + 1];
	unsigned count;			/* so many were found */
};

/* A replication slot of this server, whoever has made it. */
struct check_slot {
	char name[64];			/* [a-z0-9_] */
	bool active;
	uint64_t kept_bytes;		/* of WAL */
};
#define CHECK_SLOTS_MAX		MEMBERS_MAX

/* A physical one that is not failoverd's. */
struct check_other {
	char name[64];
	bool active;
	lsn_t from;			/* it holds WAL from there on ... */
	uint64_t kept_bytes;		/* ... so much */
};
#define CHECK_SLOT_RECORD	4608	/* CHECK_SLOTS_MAX names fit */

struct check_port {
	char node[NAME_MAX_LEN + 1];
	char address[ADDRESS_MAX_LEN + 1];
	const char *what;		/* "agent", "PostgreSQL", "HTTP" */
	uint8_t answer;			/* enum port_answer */
};
#define CHECK_PORTS_MAX		(2 * MEMBERS_MAX + 1)

/* How a server answered a login without, and with, the password. */
enum check_login {
	LOGIN_NOT_TRIED,
	LOGIN_UNREACHABLE,
	LOGIN_REFUSED,
	LOGIN_ACCEPTED
};

struct check_facts {
	/* what the node is */
	char node[NAME_MAX_LEN + 1], primary[NAME_MAX_LEN + 1];
	bool has_data;
	bool is_primary;
	uint32_t other_data_members;	/* that may follow this node */
	uint8_t durability;		/* enum durability */
	int64_t now_s;			/* unix time */

	/* its PostgreSQL; check.c copies the members from here on in five parts */
	bool server_expected;		/* not while it is being copied */
	bool server_answered;
	char server_error[TEXT_MAX_LEN + 1];
	bool guarded;			/* a guard watches it */
	char owned_file[CONF_PATH_MAX], config_file[CONF_PATH_MAX];
	char hba_file[CONF_PATH_MAX];	/* ours */
	int64_t loaded_us;		/* the last reload; 0 = unknown */
	char beyond_limit[TEXT_MAX_LEN + 1];	/* what exceeds which limit */
	struct check_remark commit_low;	/* role or database, its setting */
	struct check_remark subscription;	/* the same: its name, its database */
	unsigned slot_count;
	struct check_slot slots[CHECK_SLOTS_MAX];
	unsigned other_count;
	struct check_other others[CHECK_SLOTS_MAX];
	struct xmin_holders xmin_holders;
	char xmin_error[TEXT_MAX_LEN + 1];	/* of clearing a slot's */
	bool sends_feedback;		/* a standby with hot_standby_feedback */
	struct check_remark slot_lost;	/* slot, wal_status */
	struct check_remark slot_behind; /* of another program: slot, state */
	char slot_member[NAME_MAX_LEN + 1];	/* whose that slot is */
	struct check_remark archiver;	/* segment that cannot be archived */
	char archive_command[SETTING_LINE_MAX + 1];	/* the cluster's */
	char archive_error[ARCHIVE_ERROR_MAX + 1];	/* its last words */
	bool archive_refuses;		/* a second push of a file */

	/* what only the full query finds, from here to login_without */
	char setting[SETTING_COUNT][64];	/* "" = the server has none */
	bool has_our_file;		/* postgresql.conf includes it */
	bool hba_file_is_ours;		/* the one in force */
	int64_t hba_written_us;
	bool hba_has_reject;		/* the end of our part */
	struct check_remark overridden;	/* setting, file */
	struct check_remark conf_error;	/* "line 7 of FILE", error */
	bool conf_blocked;		/* so that no change is taken at all */
	bool runs_with_kept;		/* started with the files of before */
	struct check_remark pending;	/* setting */
	struct check_remark hba_weak;	/* line, method */
	struct check_remark hba_error;	/* line, error */
	struct check_remark role;	/* "" = missing; value: scram, md5 or
					 * none, then what else is wrong */
	int64_t role_until_s;		/* its password's end; 0 = none */
	uint8_t login_without, login_with;	/* enum check_login */

	/* its host: a worker fills all from here to port_count */
	bool files_known;		/* else the disk did not answer */
	bool conf_kept;			/* there are files of before */
	char system_refused[CONF_PATH_MAX];	/* what ALTER SYSTEM wrote and
					 * no start was possible with; "" */
	char slot_record[CHECK_SLOT_RECORD];
	struct disks_place disk[SPACE_COUNT];
	uint64_t wal_needed;		/* of it for WAL, to be promoted */
	int64_t disk_warn_ms;		/* full within that time is a warning */
	char service[128];		/* would start PostgreSQL at boot */
	char no_program[128];		/* archive_command's, not there */
	uint32_t unarchived;		/* files that are to be archived ... */
	char unarchived_first[64];	/* ... and the next of them ... */
	int64_t unarchived_ms;		/* ... for so long, as it was seen */
	char logged_error[ARCHIVE_ERROR_MAX + 1];	/* of the archiver */
	char start_conf[CONF_PATH_MAX];	/* "" = not a Debian cluster */
	char start_word[32];
	char restore_command[SETTING_LINE_MAX + 1];	/* the cluster's */
	struct postgres_overrides overrides;
	bool untuned;			/* tuning_is_missing() */
	bool certificate_known;
	char certificate_error[TEXT_MAX_LEN + 1];
	int64_t certificate_begins_s, certificate_ends_s, ca_ends_s;
	bool ca_elsewhere;		/* certificates are brought */
	char secret_error[ERRMSG_MAX];	/* of secret_files_check(), or "" */
	char secret_fix[ERRMSG_MAX];

	unsigned port_count;
	struct check_port ports[CHECK_PORTS_MAX];
};

/* What is known of a member by whoever asked it. */
struct check_member {
	bool heard;
	bool is_self, has_data, is_primary;
	char name[NAME_MAX_LEN + 1];
	int64_t offset_us;		/* of its clock against ours ... */
	int64_t error_us;		/* ... give or take so much */
	char agent_version[32];
	uint32_t server_version;	/* 0 = unknown */
	uint32_t limits[CHECK_LIMIT_COUNT];
	bool limits_known;
	bool archives;			/* archive_mode is not off */
	bool answers;			/* its PostgreSQL, to its own agent */
	char pg_address[ADDRESS_MAX_LEN + 1];
	char unreached_from[TEXT_MAX_LEN + 1];	/* "n1, n3": to these its
					 * PostgreSQL does not answer ... */
	char port_answer[32];		/* ... but does this */
	/* to compare with */
	char our_name[NAME_MAX_LEN + 1], our_version[32];
	uint32_t primary_version;	/* 0 = unknown */
	uint32_t primary_limits[CHECK_LIMIT_COUNT];
	bool primary_known;
	bool primary_archives;
};

const char *check_name(unsigned id);
/* "pass", "warn", "fail" */
const char *check_level_name(enum check_level level);

/* Each fills the findings that are its own and leaves the others alone. */
void	check_judge(const struct check_facts *facts,
	    struct check_finding findings[CHECK_COUNT]);
void	check_judge_collations(const struct report *report,
	    struct check_finding *finding);
void	check_judge_pages(const struct state *state, const char *node,
	    const struct report *report, struct check_finding *finding);
void	check_judge_member(const struct check_member *member,
	    struct check_finding findings[CHECK_COUNT]);
/* What a report shows.  A finding that is worse already stays. */
void	check_judge_report(const struct state *state,
	    const struct member *member, const struct report *report,
	    struct check_finding findings[CHECK_COUNT]);
/* path may be NULL. */
void	check_judge_space(unsigned kind, const struct space *space,
	    const char *path, struct check_finding *finding);
/* Returns true if some commits do not wait for a standby's disk by default. */
bool	check_finds_unawaited(const struct check_facts *f);

/* Makes the failures of the watched ones agree with a newer check_dangers(). */
void	check_judge_dangers(uint32_t dangers,
	    struct check_finding findings[CHECK_COUNT]);
/* The watched ones that fail, as bits by their numbers. */
uint32_t check_dangers(const struct check_finding findings[CHECK_COUNT]);

/* ---- check_worker.c: what may block ---- */

struct postgres;

/* Fills the part of the host, from start_conf on and the disks.  [worker] */
void	check_look_at_files(const struct postgres *pg, bool has_data,
	    const char *state_dir, struct check_facts *facts);
/*
 * Tries to log in as the replication role, at the server's own address,
 * without a password, and with it when password is not "".  Takes as long as
 * two connection attempts.  [worker]
 */
void	check_try_logins(const struct postgres *pg, const char *password,
	    struct check_facts *facts);

/* ---- check.c ---- */

struct checker;
struct control_calls;
struct node_asker;
struct report;
struct server;
struct view;

/* All three must outlive it. */
struct checker *checker_new(struct server *server, const struct node_asker *asker,
	    const struct control_calls *calls);

#define CHECK_DEADLINE_MS	3500
struct check_question {
	monotime_t asked;
	int64_t asked_us;		/* unix time */
	bool awaits_proofs;
};
/*
 * Has everything of this node looked at.  often: nobody waits for it, and it comes
 * again: logins, which the server may log, are not tried each time.
 */
struct check_question check_begin(struct checker *checker, bool often);
/*
 * Fills in facts and returns true once all has answered, or after
 * CHECK_DEADLINE_MS.  What has not answered by then is said to be silent.
 */
bool	check_collect(struct checker *checker, struct check_question *question,
	    struct check_facts *facts);

/*
 * For what somebody meets who does something else, and no look finds: it is
 * said as the finding of that check, by `check` and by
 * `status`, until it is said to be over, with CHECK_NONE.  Say it as often as
 * you like.  fix: what to do; a command alone ("failoverctl ...") is shown as
 * one.
 */
__attribute__((format(printf, 5, 6)))
void	check_note(struct checker *checker, enum check_id id,
	    enum check_level level, const char *fix, const char *format, ...);
/* Notes the findings about sites. */
void	check_sites_note(struct checker *checker,
	    const struct check_facts *facts);
/* Puts these among the findings of a look. */
void	check_put_notes(struct checker *checker,
	    struct check_finding findings[CHECK_COUNT]);

/*
 * Looks at the watched ones when PostgreSQL has started, then every minute.  A
 * coordinator asks all members.
 */
void	check_turn(struct checker *checker, const struct view *view);
/* Puts the dangers that were found into the report. */
void	check_fill_report(const struct checker *checker, struct report *report);
/* The slots as that watch saw them last; NULL: PostgreSQL does not run, or
 * has not been looked at since it started. */
const struct check_slot *check_slots(const struct checker *checker,
	    unsigned *count);

/*
 * Is a row of pg_file_settings about a line that was taken out, and waits for a
 * restart?  It has no place and no name, but the name in its text.
 */
#define CHECK_SQL_TAKEN_OUT(row)					\
	"(" row ".sourcefile IS NULL AND EXISTS (SELECT"		\
	"  FROM pg_show_all_settings() s"				\
	"  WHERE s.pending_restart AND strpos(" row ".error, s.name) > 0))"

/* ---- check_conf.c ---- */

/* A look has been answered.  lines: the settings of its own files, as
 * postgres_keep_conf() wants them, or NULL; asked_us: unix time in us. */
void	check_conf_take(struct checker *checker,
	    const struct check_facts *facts,
	    const char *lines, int64_t asked_us);

/* ---- check_xmin.c ---- */

/*
 * A look is over.  Adds to its facts for how long VACUUM has been held back,
 * and has stale feedback cleared from the slots that failoverd keeps.
 */
void	check_xmin_take(struct checker *checker, struct check_facts *facts);

/* ---- check_senders.c ---- */

/* A look is over.  Ends the walsenders of members that have long been silent. */
void	check_senders_take(struct checker *checker,
	    const struct check_facts *facts);

/* Files that wait for PostgreSQL's archiver, and for how long the next has. */
uint32_t check_unarchived(const struct checker *checker, int64_t *still_ms);

#endif
