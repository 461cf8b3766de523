/*
 * wal_scan.h - reads and searches the archived WAL of one timeline branch.
 *
 * On failure, the functions return -1 and set the run's errmsg.
 */
#ifndef FAILOVER_BACKUP_WAL_SCAN_H
#define FAILOVER_BACKUP_WAL_SCAN_H

#include "catalog.h"
#include "postgres/wal_image.h"

/* The WAL records that start at or after "from" and before "to". */
struct wal_span {
	const struct timeline_branch *branch;
	lsn_t from, to;
	lsn_t reach; /* end of the contiguous archived WAL */
};

/* ---- wal_archive.c ---- */
/*
 * Calls visit for each record in order.  visit returns false if it runs out of
 * memory.
 */
int wal_archive_read(const struct wal_span *span,
    bool (*visit)(void *arg, const struct decoded_record *record), void *arg);
/*
 * Returns true if the archived segment in which the span begins is known to differ
 * from the file at path before that point.
 */
bool wal_archive_begins_otherwise(const struct wal_span *span,
    const char *path);
/* Frees the disk space of the cached segments. */
void wal_archive_release(void);

/* ---- wal_events.c ---- */
enum wal_event_kind {
	WAL_COMMIT,    /* detail is 1 if directories were made or removed */
	WAL_TWO_PHASE, /* PREPARE TRANSACTION or ROLLBACK PREPARED */
	WAL_ABORT,
	WAL_REMOVAL, /* a database or tablespace directory is removed */
	WAL_CLEANUP, /* the old files of a moved database are removed */
	/* A database is marked invalid; detail identifies its row. */
	WAL_INVALIDATION,
	/* A shared catalog row is deleted; detail identifies the row. */
	WAL_SHARED_DELETE,
	WAL_RUNNING, /* xid is running in the following WAL_SNAPSHOT */
	/*
	 * A running-transactions record: xid is the last assigned ID, and
	 * detail the number of running transactions.
	 */
	WAL_SNAPSHOT,
	WAL_CHECKPOINT, /* detail is the redo point */
	WAL_RESTART	/* all earlier sessions have ended */
};

struct wal_event {
	enum wal_event_kind kind;
	uint32_t xid;
	lsn_t lsn;
	int64_t at_us; /* time of a transaction's end, or else 0 */
	uint64_t detail;
};

struct wal_events {
	struct wal_event *list; /* freed by the caller */
	size_t count, room;
};

/* Replaces the contents of *events with the events of the span. */
int wal_events_read(const struct wal_span *span, struct wal_events *events);

/* ---- wal_scan.c: each returns 1 with *found, or 0 if there is none ---- */
/* Finds the first transaction that ended after the given time. */
int wal_find_time(const struct wal_span *span, int64_t time_us,
    struct wal_event *found);
int wal_find_commit(const struct wal_span *span, uint32_t xid,
    struct wal_event *found);
/*
 * Finds the last transaction end.  Its time is the latest one in its segment,
 * because commit times are not strictly ordered.
 */
int wal_find_last(const struct wal_span *span, struct wal_record *found);
/*
 * These find the last checkpoint, and the last restore point with a given name.
 */
int wal_find_checkpoint(const struct wal_span *span, struct wal_event *found);
int wal_find_name(const struct wal_span *span, const char *name,
    struct wal_record *found);

struct wal_stop {
	/* its lsn is 0 if the span has no commit */
	struct wal_record commit;
	/* Last record to replay: the commit, or its WAL_CLEANUP. */
	lsn_t last;
	lsn_t limit; /* recovery must stop before this LSN */
	/* later commits in the span that are left out */
	int64_t skipped;
};

/*
 * Finds the last commit at which no DROP DATABASE or DROP TABLESPACE was in
 * progress.  dropper is a transaction that may be such a statement and has not
 * ended within the span, or 0.  The search goes back beyond floor only to find
 * where that transaction started.  Returns 0 or -1.
 */
int wal_find_stop(const struct wal_span *span, lsn_t floor, uint32_t dropper,
    struct wal_stop *stop);

#endif
