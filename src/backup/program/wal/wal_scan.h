/*
 * wal_scan.h - reads and searches the archived WAL of one line of timelines.
 *
 * Whatever fails returns -1 and has set the run's errmsg.
 */
#ifndef FAILOVER_BACKUP_WAL_SCAN_H
#define FAILOVER_BACKUP_WAL_SCAN_H

#include "../catalog.h"
#include "wal_decode.h"

/* The records that begin at from or later, and before to. */
struct wal_span {
	const struct timeline_branch *branch;
	lsn_t from, to;
	lsn_t reach;		/* the archive has no file from here on */
};

/* ---- wal_archive.c ---- */
/* Calls visit for each record in order; it returns false if memory is short. */
int	wal_archive_read(const struct wal_span *span,
	    bool (*visit)(void *arg, const struct decoded_record *record),
	    void *arg);
/* Frees the disk space of the segments that were fetched last. */
void	wal_archive_release(void);

/* ---- wal_events.c ---- */
enum wal_event_kind {
	WAL_COMMIT,	/* detail: 1 if it made or removed directories */
	WAL_TWO_PHASE,	/* PREPARE TRANSACTION or ROLLBACK PREPARED */
	WAL_ABORT,
	WAL_REMOVAL,	/* the directory of a database or tablespace goes */
	WAL_CLEANUP,	/* a database that has been moved loses its old files */
	WAL_INVALIDATION,	/* of a database; detail identifies its row */
	WAL_SHARED_DELETE,	/* detail identifies a shared catalog's row */
	WAL_RUNNING,	/* xid is running at the WAL_SNAPSHOT that follows */
	WAL_SNAPSHOT,	/* xid: the last assigned; detail: how many run */
	WAL_CHECKPOINT,	/* detail: its redo point */
	WAL_RESTART	/* no session from before this point is left */
};

struct wal_event {
	enum wal_event_kind kind;
	uint32_t xid;
	lsn_t lsn;
	int64_t at_us;		/* 0 unless a transaction ends */
	uint64_t detail;
};

struct wal_events {
	struct wal_event *list;		/* the caller frees it */
	size_t count, room;
};

/* Replaces the contents of *events with the events of the span. */
int	wal_events_read(const struct wal_span *span, struct wal_events *events);

/* ---- wal_scan.c: each returns 1 with *found, or 0 if there is none ---- */
/* The first transaction that ended after this time. */
int	wal_find_time(const struct wal_span *span, int64_t time_us,
	    struct wal_event *found);
int	wal_find_commit(const struct wal_span *span, uint32_t xid,
	    struct wal_event *found);
/* The last transaction to end, with the latest time of its segment. */
int	wal_find_last(const struct wal_span *span, struct wal_record *found);
/* The last checkpoint, and the last restore point of this name. */
int	wal_find_checkpoint(const struct wal_span *span,
	    struct wal_event *found);
int	wal_find_name(const struct wal_span *span, const char *name,
	    struct wal_record *found);

struct wal_stop {
	struct wal_record commit;	/* lsn 0: the span has none */
	lsn_t last;		/* to replay: the commit, or its WAL_CLEANUP */
	lsn_t limit;		/* recovery must not get as far as this */
	int64_t skipped;	/* the later commits of the span */
};

/*
 * Finds the last commit at which no DROP DATABASE or DROP TABLESPACE was under
 * way.  dropper: a transaction that may be such a statement and has not ended
 * within the span, or 0.  The search goes back beyond floor only to find where
 * that transaction began.  Returns 0 or -1.
 */
int	wal_find_stop(const struct wal_span *span, lsn_t floor, uint32_t dropper,
	    struct wal_stop *stop);

#endif
