/*
 * doubt.h - what follows when somebody has changed the files of a stopped
 * server.  Pure.
 *
 * Such a node is "in doubt".  It admits no client, is nobody's source, and is
 * compared with the primary before it streams again.  file_record.h finds the
 * evidence, and decide_doubt.c has the coordinator's part.
 */
#ifndef FAILOVERD_DOUBT_H
#define FAILOVERD_DOUBT_H

#include "core/order.h"
#include "core/rejoin.h"
#include "core/report.h"
#include "core/state.h"

#define DOUBT_KEY "accepted"

/*
 * A failover that can do without a node in doubt is normally over by then, so
 * that node's files stay as they are.
 */
#define DOUBT_START_MS 1000

/* "Since" means since the server's last sign of life. */
struct file_evidence {
	/* The files were listed after the server had ended, and are the same. */
	bool was_listed, is_as_listed;
	/* The server had crashed, so a power cut can still change its files. */
	bool may_lack_writes;
	bool has_older_directory; /* than the agent's last time stamp on it */
	bool has_other_control;	  /* A program has written pg_control since. */
	bool has_written_file;	  /* or a directory's entries have changed */
	/* Files were copied with their times, or got another owner or mode. */
	bool has_touched_file;
	bool has_untouched_neighbor; /* on the same file system as those */
	/* Only some files of a file system were touched, whatever its directories. */
	bool has_hidden_change;
};

enum doubt_kind doubt_judge(const struct file_evidence *evidence);

/* Returns true if the cluster has decided to go on with these files. */
bool doubt_is_accepted(const struct state *state,
    const struct report_doubt *doubt);
/* Returns the kind of a member's doubt, unless its files are accepted. */
enum doubt_kind doubt_of(const struct state *state,
    const struct report *report);

/*
 * Returns true if PostgreSQL may be started as a standby without an upstream:
 * because a failover may need its WAL, or because it keeps commits that the
 * primary lacks and an operator has to read them.
 */
bool doubt_allows_start(const struct report_doubt *doubt,
    const struct state *state, const struct order *order, int64_t order_age_ms,
    bool conflicts, bool holds_late_commits);

enum doubted_wal {
	DOUBTED_WAL_UNKNOWN, /* The primary has to be asked again. */
	DOUBTED_WAL_KEPT,    /* for an operator */
	DOUBTED_WAL_EXPENDABLE
};

/*
 * Tells whether a comparison may overwrite the node's WAL.  is_confirmed says that
 * the primary has its last record.  flush is the primary's position at that answer,
 * or 0 if the primary was not running.
 */
enum doubted_wal doubt_judge_wal(const struct report_doubt *doubt,
    const struct state *state, const struct rejoin_wal *wal, bool is_confirmed,
    struct position flush);

#endif
