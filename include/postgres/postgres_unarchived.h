/*
 * postgres_unarchived.h - handles this node's WAL that is missing from the
 * archive, whether in pg_wal or set aside in STATE_DIR/unarchived.  All
 * functions block.
 */
#ifndef FAILOVERD_POSTGRES_UNARCHIVED_H
#define FAILOVERD_POSTGRES_UNARCHIVED_H

#include "core/archived.h"
#include "postgres/postgres.h"

#define UNARCHIVED_DIRECTORY "unarchived"

/*
 * A search for unarchived WAL.  Only complete files are found, and a result
 * with timeline 0 means that no file was found.
 */
struct unarchived_search {
	uint64_t system_identifier;
	struct archive_gaps wanted;
	struct archive_notes pushed; /* files to skip as already archived */
	struct wal_range after;
	/* The search fills in the remaining members. */
	struct wal_range first;
	/* the first unarchived WAL file that follows `after` */
	struct wal_range next;
	bool next_is_aside; /* `next` is set aside, not in pg_wal */
	/* first segment in pg_wal that the archive still needs, or 0 */
	lsn_t needed;
	/*
	 * at least one WAL file is set aside, whether or not the archive needs
	 * it
	 */
	bool has_aside;
};

/*
 * Searches for unarchived WAL.  If this returns -1 with errmsg, the result may
 * be incomplete, and a file that was not found may still exist.
 */
int postgres_find_unarchived(const struct postgres *pg,
    struct unarchived_search *search, char *errmsg);

struct unarchived_keep {
	uint64_t system_identifier;
	struct archive_gaps lacking;
	/* postgres_keep_unarchived() fills in the remaining members. */
	uint32_t kept;
	/* why some files were not kept, or "" */
	char why_not[TEXT_MAX_LEN + 1];
};

/*
 * Sets unarchived WAL aside before the data directory of a stopped server is
 * overwritten.  Files are copied oldest first, as long as the agent has enough
 * free space left for its own files.
 */
void postgres_keep_unarchived(const struct postgres *pg,
    struct unarchived_keep *keep);

/*
 * Removes the set-aside files that the archive no longer needs.  If crowded is
 * set, the newest needed file is removed too.  Returns true if any needed file
 * was found.
 */
bool postgres_tidy_unarchived(const struct postgres *pg,
    const struct archive_gaps *lacking, bool crowded);

/* Marks the segments before end as archived.  Returns 0, or -1 with errmsg. */
int postgres_give_up_archiving(const struct postgres *pg, lsn_t end,
    uint32_t segment_bytes, char *errmsg);

/*
 * With archive_mode, a promotion appends ".partial" to the name of the old
 * timeline's last segment.  A walsender then cannot serve a standby that is on a
 * still older timeline in that segment.  This function gives such files their
 * names back, and marks them as archived, because they are incomplete.
 */
void postgres_rename_partial_wal(const struct postgres *pg);

#endif
