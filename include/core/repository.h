/*
 * repository.h - what the cluster agreed about the places that keep its backups,
 * and about the work on them.
 *
 * The first repository is the archive of archived.h.  The second is fed beside
 * it, and holds back nothing.
 */
#ifndef FAILOVERD_REPOSITORY_H
#define FAILOVERD_REPOSITORY_H

#include <stdbool.h>
#include <stdint.h>

#include "core/archive_command.h"
#include "core/limits.h"
#include "core/lsn.h"
#include "core/schedule.h"

/* What `backup setup` says. */
struct repository_spec {
	char place[PLACE_MAX_LEN + 1];		/* "" = there is none */
	char stanza[STANZA_MAX_LEN + 1];
	char options[OPTIONS_MAX_LEN + 1];	/* "s3-region=eu\n" */
	uint64_t secret;	/* mark of its key and credentials; 0 = none */
	uint32_t keep_days;	/* 0 = as its options say */
	struct schedule full, incremental, test;
	char query[QUERY_MAX_LEN + 1];		/* for a test, and ... */
	char database[STANZA_MAX_LEN + 1];	/* ... where; "" = postgres */
};

enum place_kind {
	PLACE_MOUNTED,		/* /mnt/backups */
	PLACE_HOST,		/* w1:/srv/backups */
	PLACE_STORE		/* s3://bucket/path */
};

struct place {
	enum place_kind kind;
	char type[8];			/* of a store */
	char host[PLACE_MAX_LEN + 1];	/* or bucket */
	char path[PLACE_MAX_LEN + 1];
};

enum chore {
	CHORE_NONE,
	CHORE_FULL,
	CHORE_INCREMENTAL,
	CHORE_TEST,		/* of a restore */
	CHORE_WALK,		/* is all WAL since the last backup there? */
	CHORE_COUNT
};

/* One of them, under way. */
struct chore_run {
	uint32_t id;
	uint8_t chore;		/* CHORE_NONE: nothing is */
	uint32_t runner_id;	/* its agent starts the program */
	uint32_t source_id;	/* its data are copied */
	uint64_t epoch;
	int64_t begun_us;	/* unix time, as all below */
};

struct chore_outcome {
	uint32_t good_id;	/* the last run that went well ... */
	int64_t good_us;	/* ... began then ... */
	uint32_t took_s;
	int64_t ended_us;	/* the last one, well or not */
	uint32_t failures;	/* in a row */
	char text[OUTCOME_MAX_LEN + 1];
};

struct repository {
	struct repository_spec spec;
	int64_t set_us;
	uint8_t wanted;		/* 1 << enum chore, beside the schedule */
	struct chore_run run;
	struct chore_outcome backup, test, walk;
	int64_t full_us;
	/* the second one */
	struct position fed;	/* it has the segments before; lsn 0 = none */
	char feed_error[OUTCOME_MAX_LEN + 1];
};

enum chore_change {
	CHORE_WANT = 1,
	CHORE_BEGIN,
	CHORE_DONE,
	CHORE_FAILED,
	CHORE_BROKEN,		/* a walk has found that a backup is needed */
	CHORE_INTERRUPTED,	/* by a failover: it is begun again */
	CHORE_FED
};

/* CMD_CHORE */
struct chore_news {
	uint8_t number;		/* of the repository */
	uint8_t change;		/* enum chore_change */
	struct chore_run run;	/* DONE: chore is what it has become */
	struct position fed;
	char text[OUTCOME_MAX_LEN + 1];
};

struct member;
struct state;

/* -1 with errmsg: it is none. */
int	repository_read_place(const char *text, struct place *place,
	    char *errmsg);
bool	repository_is_stanza(const char *name);
bool	repository_is_set(const struct state *state, unsigned number);
/* The member on whose disk it is; NULL: it is elsewhere, or that is gone. */
const struct member *repository_keeper(const struct state *state,
	    unsigned number);
/* Where the next segment for the second one begins; 0 = not known yet. */
lsn_t	repository_to_feed(const struct state *state, struct position fed);
/* "full backup" */
const char *chore_name(unsigned chore);

#endif
