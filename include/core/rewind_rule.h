/*
 * rewind_rule.h - decides whether a node's WAL names every page that a rewind
 * must fetch.  Pure.
 *
 * A rewound node is a base backup.  It replays the source's history from its
 * own last checkpoint before the fork, and is consistent at a point after the
 * last file was read.  The result equals the source if the three parts below
 * hold.  When one is in doubt, the rewind compares all files instead, which is
 * a new backup and needs only part 3.  They cover PostgreSQL 13 to 19.
 *
 * 1. All of the diverged WAL is read.  A page reaches the disk only after its
 * record has, so that WAL names every logged change on the disk.  It must go as
 * far as pg_control says, and nothing may follow its last readable record
 * (wal_damage.c).  Two faults of a crashed primary cannot be told from the end
 * of its WAL: a tail that was deleted or zeroed as a whole, and too great a
 * length in the very last record.
 *
 * 2. No diverged change stays.  The pages that the diverged WAL names are
 * fetched, and so is a file from where that WAL creates or truncates it.  A
 * database that it creates, moves or drops is compared.  A record of an
 * extension's resource manager is a doubt.  These change without WAL:
 *
 * - Hint bits, dead index entries and sequence values.  With checksums or
 *   wal_log_hints, a page's first change after the checkpoint is logged.  If
 *   that was before the fork, replay overwrites the page.  A standby logs
 *   nothing, so a diverged end of an older transaction is a doubt there.
 * - The free space map, the visibility map and the first page of an SP-GiST
 *   index.  They are compared or fetched for each relation that the diverged
 *   WAL names or that is longer than on the source.  In any other relation they
 *   differ at most by a cleared bit or a wrong estimate, as after a crash.
 * - New empty pages, and the files of dropped relations.  Every file gets the
 *   source's length, and files that the source lacks are removed.
 * - Files that were written before their record, which the crash then lost.
 *   Such a file is a doubt if the source has created one with its name.
 * - Unlogged and temporary relations, pg_internal.init, slots, pg_subtrans and
 *   whatever else a base backup leaves out.  They are removed.
 * - All other files, such as pg_xact, pg_multixact, pg_commit_ts, pg_logical
 *   and the relation maps.  They are always compared.
 * - The checksums of all pages.  The result has checksums only if both nodes do.
 *   Losing them is a doubt, because a page that fails would then pass for sound.
 *
 * What stays must also survive a power failure (copy_sync.c).
 *
 * 3. Replay gives the same result over files that are newer than the record.
 * The source's files must be no older than the checkpoint.  By resource manager:
 *
 * - Heap, Heap2, Btree, Hash, Gin, Gist, SPGist, BRIN, Sequence and Generic read
 *   only the pages that they name, and the maps.  With full_page_writes on both
 *   nodes, each page starts from an image.  Heap2 also writes files in
 *   pg_logical, from the record alone.
 * - Storage, CLOG, MultiXact, CommitTs, RelMap and ReplicationOrigin create,
 *   overwrite or truncate from the record alone, and the later records repeat
 *   what followed.  Standby and LogicalMessage change no data.
 * - XLOG restores images, counters and settings.  Replay starts with the
 *   source's pg_control, so track_commit_timestamp must be the same.
 * - Transaction skips a PREPARE whose file exists in pg_twophase.  From 17 on,
 *   startup neither loads nor removes a file at or above the checkpoint's next
 *   XID.  Such files are left out.
 * - Database copies a directory as it is at the time of replay, for ALTER
 *   DATABASE SET TABLESPACE and for CREATE DATABASE without WAL_LOG.  A move is
 *   a doubt, and so is any later change of the template.
 * - Tablespace keeps the link of a dropped tablespace whose directory is not
 *   empty.  A later tablespace, which may have that directory, is a doubt.
 *
 * replay_check.h finds the last three, also in a comparison or a clone, which
 * is then repeated.
 *
 * PostgreSQL 19 has the same resource managers.  Its queries set bits of the
 * visibility map too, with a Heap2 record that names the page.  Its two new XLOG
 * records take an LSN and switch logical decoding, and change no relation.  Its
 * wider multixact offsets are in files that are always compared.  It cannot
 * change checksums while it runs.  Any other version of pg_control is a doubt.
 */
#ifndef FAILOVERD_REWIND_RULE_H
#define FAILOVERD_REWIND_RULE_H

#include <stdint.h>

#include "core/lsn.h"

struct rewind_facts {
	/* The node is a copy that has not reached consistency yet. */
	bool inconsistent;
	/* The node has data checksums or wal_log_hints. */
	bool hints_logged;
	/* The node has checksums, and the source has none. */
	bool loses_checksums;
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
	/* The source's WAL creates a file of which the node would keep pages. */
	bool file_name_reused;
	/* The two pg_control files differ in track_commit_timestamp. */
	bool commit_timestamps_differ;
	/* Why replay would go wrong over newer files, or NULL; see part 3. */
	const char *replay_hazard;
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
