/*
 * duty.h - what a PostgreSQL that runs in its role is owed next.
 *
 * The steps "stream" and "primary" of step.h each have a table of their own,
 * most urgent first.  Every turn it is read top down and the first row whose
 * condition holds names the duty.  Most duties end the turn.  Some are only
 * tried, because it takes a look to know whether there is anything to do: when
 * they begin nothing, reading goes on below their row, with what they found.
 */
#ifndef FAILOVERD_DUTY_H
#define FAILOVERD_DUTY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Name; whether it is only tried; text. */
#define DUTY_TABLE(X)							\
	X(DUTY_NONE, false, "nothing more")				\
	X(DUTY_DONE, false, "the order is carried out")			\
	X(DUTY_DONE_WATCHING, false,					\
	    "the order is carried out; look often")			\
	X(DUTY_DONE_HALTED, false,					\
	    "the order is carried out; say why replay stands still")	\
	X(DUTY_WAIT, false, "wait")					\
	X(DUTY_WAIT_HALTED, false, "wait; say why replay stands still")	\
	X(DUTY_FAIL, false, "cannot be carried out")			\
	X(DUTY_REWRITE, false, "write the files again and reload")	\
	X(DUTY_CONFIGURE, false, "set the upstream and reload")		\
	X(DUTY_OPEN_GATE, false, "open the restart gate")		\
	X(DUTY_MAKE_ROLES, false, "make the roles and set the password") \
	X(DUTY_MAKE_SLOTS, false, "make and drop replication slots")	\
	X(DUTY_ADVANCE_SLOTS, false, "advance the unused slots")	\
	X(DUTY_LEARN_LIST, false, "ask which synchronous list is in force") \
	X(DUTY_CHANGE_LIST, false, "put the synchronous list in force")	\
	X(DUTY_CHECKPOINT, false, "checkpoint")				\
	X(DUTY_AWAIT_COPIES, false, "wait for the copies of logical slots") \
	X(DUTY_CHECKPOINT_ASIDE, true, "checkpoint in the background")	\
	X(DUTY_ASK_HOOKS, true, "wait until the hooks agree")		\
	X(DUTY_ASK_SUCCESSOR, true,					\
	    "wait until the next primary confirms new WAL")		\
	X(DUTY_WATCH_ARCHIVE, true, "see whether it needs the archive")	\
	X(DUTY_WATCH_PAUSE, true, "see why replay is paused, if it is")	\
	X(DUTY_WATCH_PROGRESS, true, "restart it if it gets no WAL")	\
	X(DUTY_WATCH_GATE, true, "see whether the restart gate may open") \
	X(DUTY_RENEW_SLOTS, true, "make lost slots again")		\
	X(DUTY_KEEP_WAL, true, "let go of WAL that is archived")	\
	X(DUTY_TRY_ARCHIVE, true, "switch WAL for a new archive_command") \
	X(DUTY_EMPTY_ARCHIVE, true, "empty archive_command")		\
	X(DUTY_REPAIR, true, "revert what ALTER SYSTEM has overridden")	\
	X(DUTY_TAKE_HBA, true, "apply changes of pg_hba.conf")

enum duty {
#define X(name, tried, text) name,
	DUTY_TABLE(X)
#undef X
	DUTY_COUNT
};

enum duty_role { DUTY_OF_STANDBY, DUTY_OF_PRIMARY, DUTY_ROLE_COUNT };

/* What was written into the files is in force long before. */
#define DUTY_TAKEN_MS		5000
/* A standby has WAL of its new timeline by then. */
#define DUTY_SETTLED_MS		10000
/* So long a switchover waits for the copies of logical slots: one that nobody
 * reads from never gets all it needs. */
#define DUTY_COPIES_MS		10000
/* Clients of a new primary wait for its first standby, and both for the disk:
 * what else needs the disk comes after the first commit, or after so long. */
#define DUTY_FIRST_COMMIT_MS	1000

/* Where a duty is named, it is that one which finds the fact out. */
struct duty_facts {
	/* the order */
	int64_t order_age_ms;
	bool done, failed;	/* its result so far */
	bool checkpoint_ordered;	/* ahead of a switchover; ... */
	bool checkpoint_made;	/* ... for this very order */
	bool checkpoint_broke;	/* ... or it ended with an error */

	/* the files and the slots */
	bool commands_changed;	/* archive_command or restore_command; of a
				 * standby: DUTY_WATCH_ARCHIVE */
	bool gate_closed;	/* see gate.h; DUTY_WATCH_GATE may open it */
	bool gate_written;	/* pg_hba.conf keeps clients out */
	bool slots_changed;	/* one is missing, or is nobody's */
	bool slots_behind;	/* and it is time to advance them */

	/* a standby */
	bool streaming;
	bool paused;		/* its replay */
	bool halted;		/* ... until a restart: DUTY_WATCH_PAUSE */
	bool fed;		/* from the archive: DUTY_WATCH_ARCHIVE */
	bool stuck;		/* let in, yet no WAL: DUTY_WATCH_PROGRESS */
	bool password_changed;	/* the passfile has another */
	bool list_differs;	/* a session shows another than the files */
	bool new_timeline;	/* the files are set for a change of primary */
	int64_t written_age_ms;	/* of the files */
	bool copies_slots;	/* its PostgreSQL can copy logical slots */

	/* a primary */
	bool list_known;	/* which synchronous list is in force */
	bool list_confirmed;	/* it is that of the order */
	bool addresses_changed;	/* of those whom pg_hba.conf lets in */
	bool roles_stale;	/* missing, or with another password ... */
	bool roles_resting;	/* ... and the last try has just failed */
	bool password_agreed;	/* the cluster has changed it at some time */
	bool promoted;		/* by this agent, for the order's epoch */
	bool committed;		/* the epoch has seen its first commit */
	bool checkpointed;	/* since the epoch was opened ... */
	bool checkpoint_resting;	/* ... or the last one has just failed */
};

struct duty_row {
	const char *condition;
	bool (*holds)(const struct duty_facts *facts);
	enum duty duty;
	const char *why;	/* for the log; of DUTY_WAIT and DUTY_FAIL for
				 * status as well, through duty_why() */
};

/*
 * The first row below `after` (NULL: from the top) whose condition holds.  A
 * table ends with a row that always holds and is not only tried, so there is
 * one as long as `after` is a row that is.
 */
const struct duty_row *duty_next(enum duty_role role,
	    const struct duty_facts *facts, const struct duty_row *after);

/* The row's why, with that name for the word UPSTREAM; cut to size. */
void	duty_why(const struct duty_row *row, const char *upstream, char *text,
	    size_t size);

bool	duty_is_tried(enum duty duty);
const char *duty_name(enum duty duty);

/* The tables themselves, for `failoverd -D rules`; NULL beyond the end. */
const struct duty_row *duty_row(enum duty_role role, uint32_t number);
const char *duty_role_name(enum duty_role role);

#endif
