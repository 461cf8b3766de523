/*
 * rewind_rule.h - decides whether a node's WAL names every page that a rewind
 * must fetch.  Pure.
 *
 * A rewound node replays the WAL from its last checkpoint before the fork.
 * That replay overwrites every page that was changed between the checkpoint and
 * the fork with a full-page image.  So only the pages that the diverged WAL
 * names need to be fetched.  If this reasoning does not hold, the rewind
 * compares all files instead.
 */
#ifndef FAILOVERD_REWIND_RULE_H
#define FAILOVERD_REWIND_RULE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/lsn.h"

struct rewind_facts {
	/* The node is a copy that has not reached consistency yet. */
	bool inconsistent;
	/* The node has data checksums or wal_log_hints. */
	bool hints_logged;
	/* The node and the source either both have checksums or both do not. */
	bool same_checksums;
	/* Both nodes have had full_page_writes on since the checkpoint. */
	bool full_page_writes;
	/* The node has been a standby since the checkpoint. */
	bool was_standby;
	/* The diverged WAL ends a transaction older than the checkpoint. */
	bool ends_old_transaction;
	/* The diverged WAL changes files in a way that is not understood. */
	bool unknown_record;
	/* A record of the node's WAL ends exactly at the fork. */
	bool fork_between_records;
	/* WAL exists after the first record that could not be read. */
	bool wal_after_end;
	lsn_t fork;
	lsn_t wal_end; /* end of the last record that could be read */
	lsn_t
	    flushed_to; /* pg_control says that the WAL goes at least so far */
	lsn_t redo;	/* of the last checkpoint before the fork */
	lsn_t source_redo; /* of the source's latest checkpoint */
};

/* Returns why all files must be compared, or NULL if the WAL is enough. */
const char *rewind_rule_obstacle(const struct rewind_facts *facts);
/*
 * Returns true if the source's files hold every change from before the point
 * where the node's replay begins.  A recently promoted source may still have
 * older changes only in its shared buffers.
 */
bool rewind_rule_source_is_flushed(const struct rewind_facts *facts);

#endif
