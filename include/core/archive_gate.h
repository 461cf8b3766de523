/*
 * archive_gate.h - decides whether a file that PostgreSQL wants to archive is
 * pushed, and how much WAL a node keeps while the archive is unavailable.
 * Pure.
 */
#ifndef FAILOVERD_ARCHIVE_GATE_H
#define FAILOVERD_ARCHIVE_GATE_H

#include "core/space.h"
#include "core/state.h"
#include "core/wal_file.h"

enum archive_verdict {
	ARCHIVE_PUSH, /* run archive_command */
	ARCHIVE_PASS, /* skip the file and report success to PostgreSQL */
	ARCHIVE_WAIT  /* report failure, so that PostgreSQL retries */
};

struct archive_ask {
	enum wal_kind kind;
	struct wal_range file;
	/* the node is read-write and has renewed its lease recently */
	bool leads;
	bool follows; /* the node is a standby and is not sealed */
	/*
	 * this node has pushed the file, but the cluster has not recorded that
	 * yet
	 */
	bool pushed;
};

/*
 * Decides what to do with a file that PostgreSQL wants to archive.  Skipping a
 * file loses nothing: a replication slot keeps the WAL that is missing from the
 * archive, and an agent pushes it once it is overdue.  Refusing a file that
 * must never be pushed would block all later files.
 */
enum archive_verdict archive_judge(const struct state *state,
    const struct archive_ask *ask);

/*
 * A node keeps the WAL from kept to end for the archive.  Returns the LSN from
 * which the node should keep WAL now.  The result is later than kept only if
 * the disk would otherwise fill up and stop the database.
 */
lsn_t archive_keep_from(const struct space *wal, lsn_t kept, lsn_t end,
    uint32_t segment_bytes);

#endif
