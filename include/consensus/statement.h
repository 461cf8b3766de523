/*
 * statement.h - an SQL statement for the local PostgreSQL, as it is passed to
 * struct world.
 *
 * A real host sends the text to PostgreSQL.  The simulator looks only at the
 * kind, and returns the rows described here, formatted as PostgreSQL would.
 */
#ifndef FAILOVERD_STATEMENT_H
#define FAILOVERD_STATEMENT_H

#include <stdint.h>

/*
 * The comments list the result columns.  The result is ignored for a kind that
 * lists none.  NAMES stands for an array like {"n2.1","n3.1"}.
 */
enum statement_kind {
	/* Statements for sealing a standby. */
	/* returns how many settings name a source of WAL */
	SQL_COUNT_SOURCES,
	/*
	 * Returns the receive LSN, the replay LSN, the timelines of the last
	 * checkpoint and of the minimum recovery point, the last WAL file, and
	 * 't'.
	 */
	SQL_POSITION,
	/*
	 * Resumes paused replay and returns the same columns as SQL_POSITION,
	 * except that the last one tells whether replay has reached the end of
	 * the WAL.
	 */
	SQL_POSITION_PARKED,
	/* terminates the queries that block replay; returns a row for each */
	SQL_END_BLOCKERS,
	SQL_RESUME_REPLAY, /* returns a row if replay was paused */

	/* Statements for promotion and switchover. */
	SQL_PROMOTE,
	/*
	 * returns whether the server is read-write, its timeline in hex, and
	 * its flush LSN
	 */
	SQL_IS_OPEN,
	SQL_CHECKPOINT,
	SQL_SWITCH_WAL,
	/* returns a row with the WAL file that the user's archiver is yet to take */
	SQL_AWAIT_ARCHIVER,
	/* returns a row while the current WAL file is still being filled */
	SQL_FILL_WAL,
	/*
	 * Commits a transaction.  Returns the insert LSN before the commit and
	 * the transaction id.
	 */
	SQL_MARK_WAL,
	/* returns the flush LSN of the standby whose application_name is $1 */
	SQL_FLUSHED_BY,
	/* returns whether the copies of logical slots are complete */
	SQL_SLOTS_COPIED,

	/*
	 * Statements that inspect synchronous_standby_names and the standbys
	 * that it names, and that test the setting by committing a transaction.
	 * None of these statements changes the setting.
	 */
	SQL_SHOW_LIST, /* returns synchronous_standby_names */
	/* finishes when the synchronous standbys have acknowledged a commit */
	SQL_COMMIT,
	SQL_COMMIT_WAITS, /* returns a row while SQL_COMMIT is waiting */
	/*
	 * $1 is NAMES.  Returns a row for each walsender, or a single row if
	 * there is none: synchronous_standby_names, the local flush LSN,
	 * whether the standby is streaming, its index in $1, its priority, its
	 * flush LSN, and its member.
	 */
	SQL_SENDERS,
	/*
	 * $1 is NAMES.  Returns whether PostgreSQL rejects its configuration,
	 * the session that has waited longest for a standby, how many standbys
	 * of $1 are streaming, config_file, and synchronous_standby_names.
	 */
	SQL_REFUSAL,

	/* Statements for settings. */
	SQL_RESET_SETTING, /* runs ALTER SYSTEM RESET */
	/*
	 * returns line number, error and file of each invalid pg_hba.conf line
	 */
	SQL_HBA_ERRORS,
	/*
	 * returns a description of the too low settings for which replay is
	 * paused, or NULL
	 */
	SQL_SETTINGS_TOO_LOW,

	/* Statements for roles and replication slots. */
	SQL_CHANGE_ROLE, /* runs CREATE ROLE, ALTER ROLE or GRANT */
	/* returns whether the replication role may connect */
	SQL_MAY_CONNECT,
	/*
	 * Returns how many slots that belong to no member are in use, and the
	 * logical slots that were dropped.
	 */
	SQL_MAKE_SLOTS,
	SQL_ADVANCE_SLOTS,
	/*
	 * Drops the inactive slots that the file $1 lists as copies.  Returns a
	 * row with the name of each.
	 */
	SQL_DROP_SLOT_COPIES,
	/*
	 * Advances the archive's slot to the LSN $1.  Returns a row if the slot
	 * exists and is usable.
	 */
	SQL_MOVE_ARCHIVE_SLOT
};

/*
 * Receives the result of a statement.  error is NULL or "SQLSTATE: message".
 * rows[row * column_count + column] is text, or NULL for SQL NULL, and is valid
 * only during the call.
 */
typedef void statement_done_fn(void *arg, const char *error, int row_count,
    int column_count, const char *const *rows);

struct statement {
	enum statement_kind kind;
	const char *text;
	int param_count;
	const char *const *params;
	/*
	 * After this time the statement is abandoned, but may still have taken
	 * effect.
	 */
	uint32_t timeout_ms;
	statement_done_fn *done;
	void *arg;
};

#endif
