/*
 * replay_check.h - finds WAL that is replayed wrongly over files that are newer
 * than that WAL.
 *
 * Every clone and rewind has such files.  rewind_rule.h explains the cases.
 */
#ifndef FAILOVERD_REPLAY_CHECK_H
#define FAILOVERD_REPLAY_CHECK_H

#include "postgres/wal_reader.h"

#define REPLAY_TEMPLATES_MAX 32

struct postgres;
struct postgres_control;

struct replay_check { /* all zero at the start of replay */
	/* What has happened that replay would get wrong, or NULL. */
	const char *hazard;
	/* These are the databases whose files replay copies. */
	uint32_t templates[REPLAY_TEMPLATES_MAX];
	size_t template_count;
	bool tablespace_dropped;
};

/*
 * Takes the next record that will be replayed, which is NULL if the reader has
 * not decoded it.  Has the reader decode all records once that is necessary.
 */
void replay_check_note(struct replay_check *check, struct wal_reader *reader,
    const struct decoded_record *record);
/*
 * Returns true if a file of pg_twophase must be absent when replay starts at a
 * checkpoint with this next XID.
 */
bool replay_check_is_later_prepare(const char *name, uint32_t next_xid);
/*
 * Checks a base backup in the data directory against the WAL that it contains,
 * and removes such files from pg_twophase.  Sets *hazard as above.  Returns 0,
 * or -1 with errmsg.  [worker]
 */
int replay_check_backup(const struct postgres *pg,
    const struct postgres_control *control, const char **hazard, char *errmsg);

#endif
