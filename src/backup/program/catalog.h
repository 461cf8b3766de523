/*
 * catalog.h - what a repository really has, and to which times that leads back.
 *
 * An era is the time between two restores that were accepted.  It has one line of
 * timelines, and on that one stretch of WAL for each gap and one more.
 */
#ifndef FAILOVER_BACKUP_CATALOG_H
#define FAILOVER_BACKUP_CATALOG_H

#include "pgbackrest.h"
#include "postgres/lineage.h"

#define LABEL_SIZE	64

#define MISSING_WAL_FORMAT	"the archive lacks WAL file %s, so the commits " \
	"in that file and in all later ones cannot be restored"

struct backup {
	char label[LABEL_SIZE], kind[8], node[NAME_MAX_LEN + 1];
	int64_t begun_us;
	int64_t ready_us;	/* it leads to no earlier time */
	int64_t bytes, stored_bytes;
	uint32_t timeline;
	lsn_t start, stop;
	bool damaged;		/* it has corrupt pages */
};

struct catalog {
	struct pgbackrest repo;
	bool exists;			/* the stanza */
	char directory[32];		/* of its archive: "15-1" */
	uint64_t system_identifier;
	unsigned major;
	size_t count;
	struct backup *backups;		/* oldest first */
	struct wal_stock segments;		/* history files too */
	uint32_t newest;		/* timeline; 0 = none */
};

struct timeline_branch {
	struct catalog *catalog;
	uint32_t timeline;		/* its last */
	struct lineage lineage;		/* turn: how it began */
	struct lineage_turn end;	/* at_us 0: it is the present one */
};

/* A commit or its like; time 0 = it has none. */
struct wal_record {
	lsn_t lsn;
	int64_t at_us;
};

struct recovery_window {
	const struct backup *first;
	lsn_t reach;			/* where its WAL ends */
	/* era_measure(): */
	struct wal_record last;		/* lsn 0: none since the first backup */
	int64_t from_us, to_us;		/* to_us 0: no time of this era */
};

/* ---- catalog.c ---- */
/* Of catalog->engine, which is open. */
int	catalog_read(struct catalog *catalog);
/* Opens that of the order, too; the stanza has to be there. */
int	catalog_open(struct backup_run *run, size_t number, struct catalog *catalog);

/* ---- timeline_branch.c ---- */
/* 1 when *era is the present one, or the one before it; 0: there is none. */
int	branch_current(struct catalog *catalog, struct timeline_branch *branch);
int	branch_previous(struct timeline_branch *branch);
/* The one that ends with that timeline, of era->catalog. */
int	branch_read(struct timeline_branch *branch, uint32_t timeline);
/* Is it of this line, and has the WAL that it needs itself? */
bool	branch_can_use(const struct timeline_branch *branch, const struct backup *backup);
/* Newest first; stretch->first NULL = begin.  False behind the oldest. */
bool	branch_next_window(const struct timeline_branch *branch, struct recovery_window *window);
/*
 * Returns true if the stretch ends at a missing WAL file although the archive has
 * later ones, and then sets name to the name of the missing file.
 */
bool	branch_ends_in_gap(const struct timeline_branch *branch, const struct recovery_window *window,
	    char name[WAL_NAME_MAX]);
/* Reads WAL to find its times. */
int	branch_measure(const struct timeline_branch *branch, struct recovery_window *window);

/* ---- wal_scan.c ---- */
/* The locations of the tablespaces that it creates, as keys of an object. */
json_t	*wal_tablespaces(const struct timeline_branch *branch, const struct recovery_window *window);

/* ---- plan.c ---- */
/*
 * How to get to {"time_us"|"lsn"|"xid"|"name"|"label"}, or without any to the
 * end.  blind: there is no pg_control here, without which pgBackRest fetches no
 * WAL.  "commit_us" in the plan is the time of the last commit that is restored.
 * "missing_wal" names the file at which a plan to the end has to stop early.
 */
json_t	*plan_restore(struct catalog *catalog, const json_t *to, bool blind);
/* Gives a blind plan its exact target, once its backup has been restored. */
int	plan_complete(const struct pgbackrest *repo, json_t *plan);

/* ---- plan_fallback.c ---- */
/* Returns the backup with that label, or NULL. */
const struct backup *catalog_find(const struct catalog *catalog,
	    const char *label);
/*
 * Makes a plan that starts from the backup "from" start from "to" instead, with
 * the same target.  Returns false, and changes nothing, if "to" and the WAL of
 * its era do not lead to that target.
 */
bool	plan_change_backup(json_t *plan, const struct backup *from,
	    const struct timeline_branch *branch, const struct backup *to);
/*
 * The plan's backup could not be read.  Changes the plan to the best backup of
 * the era that has not been tried, or returns false.  same_repository says
 * whether the era is of the repository that has the failed backup.
 */
bool	plan_fall_back(json_t *plan, const struct backup *failed,
	    const struct timeline_branch *branch, bool same_repository);

#endif
