/*
 * postgres_unarchived.h - WAL of this node that the archive lacks: in pg_wal,
 * or set aside in STATE_DIR/unarchived.  All of it blocks.
 */
#ifndef FAILOVERD_POSTGRES_UNARCHIVED_H
#define FAILOVERD_POSTGRES_UNARCHIVED_H

#include "core/archived.h"
#include "postgres/postgres.h"

#define UNARCHIVED_DIRECTORY	"unarchived"

/* Of whole files only; timeline 0 = there is none. */
struct unarchived_search {
	uint64_t system_identifier;
	struct archive_lacks wanted;
	struct archive_notes pushed;	/* these are not */
	struct wal_range after;
	/* found */
	struct wal_range first;
	struct wal_range next;		/* the first behind after ... */
	bool next_is_aside;		/* ... and where it is */
	lsn_t needed;			/* the first segment in pg_wal, or 0 */
	bool has_aside;			/* anything, wanted now or not */
};

/* -1 with errmsg: nothing may rest on what was not found. */
int	postgres_find_unarchived(const struct postgres *pg,
	    struct unarchived_search *search, char *errmsg);

struct unarchived_keep {
	uint64_t system_identifier;
	struct archive_lacks lacking;
	/* found */
	uint32_t kept;
	char why_not[TEXT_MAX_LEN + 1];	/* the rest; "" = that was all */
};

/*
 * Before the data directory of a stopped server is overwritten: sets them
 * aside, oldest first, as long as that leaves the agent room for its own files.
 */
void	postgres_keep_unarchived(const struct postgres *pg,
	    struct unarchived_keep *keep);

/*
 * Removes what was set aside and is not lacking; if crowded the newest of the
 * others too.  Returns whether anything is left.
 */
bool	postgres_tidy_unarchived(const struct postgres *pg,
	    const struct archive_lacks *lacking, bool crowded);

/* Marks the segments before end as archived.  -1 with errmsg. */
int	postgres_give_up_archiving(const struct postgres *pg, lsn_t end,
	    uint32_t segment_bytes, char *errmsg);

#endif
