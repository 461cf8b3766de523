/*
 * duty.h - chooses the next task for a running primary or standby.
 *
 * The steps "stream" and "primary" of step.h each have a table of duties, most
 * urgent first.  In every main loop iteration the table is read from the top,
 * and the first row whose condition holds names the duty.  Most duties end the
 * iteration.  A "tried" duty must first check whether there is anything to do.
 * If it starts nothing, reading continues with the next row, using the facts
 * that the duty found.
 */
#ifndef FAILOVERD_DUTY_H
#define FAILOVERD_DUTY_H

#include <stddef.h>
#include <stdint.h>

/*
 * Columns: the duty's name, whether it is a "tried" duty, and its description.
 */
/* clang-format off */
#define DUTY_TABLE(X)							\
	X(DUTY_NONE, false, "nothing more to do")			\
	X(DUTY_DONE, false, "the order has been carried out")		\
	X(DUTY_DONE_WATCHING, false,					\
	    "the order has been carried out; probe frequently")		\
	X(DUTY_DONE_HALTED, false,					\
	    "the order has been carried out; report why replay has stopped") \
	X(DUTY_WAIT, false, "wait")					\
	X(DUTY_WAIT_HALTED, false, "wait; report why replay has stopped") \
	X(DUTY_FAIL, false, "the order cannot be carried out")		\
	X(DUTY_REWRITE, false, "rewrite the configuration files and reload") \
	X(DUTY_CONFIGURE, false, "set the upstream and reload")		\
	X(DUTY_OPEN_GATE, false, "open the restart gate")		\
	X(DUTY_MAKE_ROLES, false, "create the roles and set the password") \
	X(DUTY_MAKE_SLOTS, false, "create and drop replication slots")	\
	X(DUTY_ADVANCE_SLOTS, false, "advance the unused replication slots") \
	X(DUTY_LEARN_LIST, false, "read synchronous_standby_names")	\
	X(DUTY_CHANGE_LIST, false, "apply synchronous_standby_names")	\
	X(DUTY_CHECKPOINT, false, "checkpoint")				\
	X(DUTY_AWAIT_COPIES, false, "wait for logical slots to be "	\
	    "synchronized")						\
	X(DUTY_CHECKPOINT_ASIDE, true, "checkpoint in the background")	\
	X(DUTY_ASK_HOOKS, true, "wait for the hooks to approve")	\
	X(DUTY_ASK_SUCCESSOR, true,					\
	    "wait until the next primary confirms new WAL")		\
	X(DUTY_WATCH_ARCHIVE, true, "check whether the archive is needed") \
	X(DUTY_WATCH_PAUSE, true, "find out why replay is paused")	\
	X(DUTY_WATCH_GATE, true, "check whether the restart gate may open") \
	X(DUTY_RENEW_SLOTS, true, "recreate lost slots")		\
	X(DUTY_KEEP_WAL, true, "release archived WAL")			\
	X(DUTY_TRY_ARCHIVE, true, "switch WAL for a new archive_command") \
	X(DUTY_EMPTY_ARCHIVE, true, "clear archive_command")		\
	X(DUTY_AWAIT_ARCHIVER, true, "wait for the archiver")		\
	X(DUTY_REPAIR, true, "revert overrides made with ALTER SYSTEM")	\
	X(DUTY_TAKE_HBA, true, "apply changes to pg_hba.conf")
/* clang-format on */

enum duty {
#define X(name, tried, text) name,
	DUTY_TABLE(X)
#undef X
	DUTY_COUNT
};

enum duty_role {
	DUTY_OF_STANDBY,
	DUTY_OF_PRIMARY,
	DUTY_ROLE_COUNT
};

/*
 * PostgreSQL normally applies changed configuration files well within this
 * time.
 */
#define DUTY_TAKEN_MS 5000
/* Time within which a standby is expected to have WAL of its new timeline. */
#define DUTY_SETTLED_MS 10000
/*
 * The longest that a switchover waits for logical slots to be synchronized.  A
 * slot that no consumer reads from never finishes synchronizing.
 */
#define DUTY_COPIES_MS 10000
/*
 * The clients of a new primary wait for its first standby, and both need the
 * disk.  Other disk work is therefore put off until the first commit, but no
 * longer than this.
 */
#define DUTY_FIRST_COMMIT_MS 1000

/*
 * A change of the synchronous standbys from before a job may be failing with the
 * disk.  It delays the job's checkpoint for no longer than this.
 */
#define DUTY_OLDER_LIST_MS 2000

/*
 * The facts that the conditions of the duty tables test.  Where a member's
 * comment names a duty, that duty sets the member.
 */
struct duty_facts {
	/* facts about the order */
	int64_t order_age_ms;
	bool done, failed; /* result of the order so far */
	/* a checkpoint is ordered ahead of a switchover */
	bool checkpoint_ordered;
	bool checkpoint_made;  /* the checkpoint for this order is complete */
	bool checkpoint_broke; /* the checkpoint for this order failed */
	bool checkpoint_aged;  /* clients have dirtied many buffers since */

	/* facts about the configuration files and replication slots */
	/*
	 * archive_command or restore_command must be rewritten; on a standby,
	 * set by DUTY_WATCH_ARCHIVE
	 */
	bool commands_changed;
	/* the restart gate (gate.h) is closed; DUTY_WATCH_GATE may open it */
	bool gate_closed;
	bool gate_written;  /* pg_hba.conf keeps clients out */
	bool slots_changed; /* a slot is missing, or belongs to no member */
	bool slots_behind;  /* it is time to advance the unused slots */

	/* facts about a standby */
	bool streaming;
	bool paused; /* WAL replay is paused */
	bool behind; /* a promotion would have to wait for replay */
	/* replay cannot continue without a restart; set by DUTY_WATCH_PAUSE */
	bool halted;
	/* the standby gets WAL from the archive; set by DUTY_WATCH_ARCHIVE */
	bool fed;
	bool password_changed; /* the passfile has an outdated password */
	/* synchronous_standby_names in a session differs from the files */
	bool list_differs;
	/* the configuration files are set up for a change of primary */
	bool new_timeline;
	int64_t written_age_ms; /* time since the files were written */
	/* PostgreSQL or the agent may still be copying logical slots */
	bool copies_slots;

	/* facts about a primary */
	/* the agent knows which synchronous_standby_names is in effect */
	bool list_known;
	/* the ordered synchronous_standby_names is confirmed to be in effect */
	bool list_confirmed;
	bool list_is_newer; /* It has changed since the order was given. */
	/* the addresses that pg_hba.conf must admit have changed */
	bool addresses_changed;
	/* failoverd's roles are missing or have an outdated password */
	bool roles_stale;
	/* an attempt to create the roles has just failed */
	bool roles_resting;
	/* the cluster has changed the replication password at least once */
	bool password_agreed;
	/* this agent promoted the server for the order's epoch */
	bool promoted;
	bool committed; /* the epoch has seen its first commit */
	/* a checkpoint has completed since the epoch was opened */
	bool checkpointed;
	bool checkpoint_resting; /* a checkpoint has just failed */
};

struct duty_row {
	const char *condition;
	bool (*holds)(const struct duty_facts *facts);
	enum duty duty;
	/*
	 * reason for the log; for DUTY_WAIT and DUTY_FAIL, status also shows it
	 * through duty_why()
	 */
	const char *why;
};

/*
 * Returns the first row of the duty table after `after` (or from the top, if
 * `after` is NULL) whose condition holds.  `after` must be the row of a "tried"
 * duty, that is, a duty that may find nothing to do.  A row is always found,
 * because each table ends with an unconditional row that is not "tried".
 */
const struct duty_row *duty_next(enum duty_role role,
    const struct duty_facts *facts, const struct duty_row *after);

/*
 * Copies the row's reason to text, replacing UPSTREAM with the upstream's name.
 */
void duty_why(const struct duty_row *row, const char *upstream, char *text,
    size_t size);

bool duty_is_tried(enum duty duty);
const char *duty_name(enum duty duty);

/* Returns a row for `failoverd -D rules`, or NULL past the end of the table. */
const struct duty_row *duty_row(enum duty_role role, uint32_t number);
const char *duty_role_name(enum duty_role role);

#endif
