/*
 * archive_gate.h - what becomes of a file that PostgreSQL wants archived, and
 * how much WAL a node keeps for an archive that is away.  Pure.
 */
#ifndef FAILOVERD_ARCHIVE_GATE_H
#define FAILOVERD_ARCHIVE_GATE_H

#include <stdbool.h>

#include "core/space.h"
#include "core/state.h"
#include "core/wal_file.h"

enum archive_verdict {
	ARCHIVE_PUSH,	/* the command runs */
	ARCHIVE_PASS,	/* it does not, and PostgreSQL is told that it has */
	ARCHIVE_WAIT	/* it does not, and PostgreSQL asks again */
};

struct archive_ask {
	enum wal_kind kind;
	struct wal_range file;
	bool leads;		/* read-write, under a lease renewed lately */
	bool follows;		/* a standby under no seal */
	bool pushed;		/* from here; the cluster has yet to hear */
};

/*
 * Passing a file loses nothing: what the archive lacks of the line is kept by a
 * slot, and pushed when it is overdue.  Refusing one that is never to be pushed
 * would hold up all behind it.
 */
enum archive_verdict archive_judge(const struct state *state,
	    const struct archive_ask *ask);

/*
 * A node keeps its WAL from kept to end for the archive.  From where on is it
 * to keep it, with that much room?  Later only when the database would stop
 * else.
 */
lsn_t	archive_keep_from(const struct space *wal, lsn_t kept, lsn_t end,
	    uint32_t segment_bytes);

#endif
