/*
 * statement.h - one SQL statement for the local PostgreSQL, as it is handed to
 * the world.
 *
 * A real host sends the text.  The simulator goes by the kind, and answers with
 * the rows that are named here, as PostgreSQL would spell them.
 */
#ifndef FAILOVERD_STATEMENT_H
#define FAILOVERD_STATEMENT_H

#include <stdint.h>

/* No rows are read of a kind that names none.  NAMES is {"n2.1","n3.1"}. */
enum statement_kind {
	/* the seal */
	SQL_COUNT_SOURCES,	/* how many settings name a source of WAL */
	SQL_PLACE,		/* received, replayed, timeline of the last
				 * checkpoint, that of the minimum recovery
				 * point, last WAL file, 't' */
	SQL_PLACE_PARKED,	/* ends a pause; the last column: is replay at
				 * the end of its WAL? */
	SQL_END_BLOCKERS,	/* a row for each reader that was ended */

	/* promotion and switchover */
	SQL_PROMOTE,
	SQL_IS_OPEN,		/* read-write, timeline in hex, flushed */
	SQL_CHECKPOINT,
	SQL_SWITCH_WAL,
	SQL_MARK_WAL,		/* commits; inserted before, transaction */
	SQL_FLUSHED_BY,		/* $1 application_name: flushed there */
	SQL_SLOTS_COPIED,	/* are the copies of logical slots complete? */

	/* the synchronous list */
	SQL_SHOW_LIST,		/* synchronous_standby_names */
	SQL_COMMIT,		/* returns when the list lets it */
	SQL_COMMIT_WAITS,	/* a row while that waits */
	SQL_SENDERS,		/* $1 NAMES.  For each walsender, or once for
				 * none: the list, flushed here, streaming,
				 * place in $1, priority, flushed there, member */
	SQL_REFUSAL,		/* $1 NAMES.  Is the configuration refused, the
				 * oldest waiter, how many of $1 stream,
				 * config_file, the list */

	/* settings */
	SQL_RESET_SETTING,	/* ALTER SYSTEM RESET */
	SQL_RELOAD,
	SQL_HBA_ERRORS,		/* line, error, file of each wrong line */
	SQL_SETTINGS_LACK,	/* in words, what replay waits for, or NULL */

	/* roles and slots */
	SQL_CHANGE_ROLE,	/* CREATE, ALTER or GRANT */
	SQL_MAY_CONNECT,	/* may the replication role? */
	SQL_MAKE_SLOTS,		/* how many slots of nobody are in use, the
				 * logical ones that were dropped */
	SQL_ADVANCE_SLOTS,
	SQL_MOVE_ARCHIVE_SLOT	/* $1 LSN.  A row if it is there, and of use */
};

/*
 * error is NULL, or "SQLSTATE: message".  rows[row * column_count + column] is
 * text, NULL for SQL NULL, and borrowed for the call.
 */
typedef void statement_done_fn(void *arg, const char *error, int row_count,
	    int column_count, const char *const *rows);

struct statement {
	enum statement_kind kind;
	const char *text;
	int param_count;
	const char *const *params;
	uint32_t timeout_ms;	/* then it is given up, and may have had effect */
	statement_done_fn *done;
	void *arg;
};

#endif
