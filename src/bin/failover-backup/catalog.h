/*
 * catalog.h - the contents of a repository, and the times that can be restored
 * from it.
 *
 * A timeline branch is the history between two accepted restores: a timeline
 * and its ancestors.  Gaps in the archived WAL divide a branch into recovery
 * windows.
 */
#ifndef FAILOVER_BACKUP_CATALOG_H
#define FAILOVER_BACKUP_CATALOG_H

#include "pgbackrest.h"
#include "postgres/lineage.h"

#define LABEL_SIZE 64

#define MISSING_WAL_FORMAT                                                     \
	"WAL file %s is missing from the archive, so "                         \
	"the commits in it and in all later files cannot be restored"

struct backup {
	char label[LABEL_SIZE], kind[8], node[NAME_MAX_LEN + 1];
	int64_t begun_us;
	int64_t ready_us; /* earliest time that this backup can restore */
	int64_t bytes, stored_bytes;
	uint32_t timeline;
	lsn_t start, stop;
	bool damaged; /* the backup has corrupt pages */
};

struct catalog {
	struct pgbackrest repo;
	bool exists;	    /* the stanza exists */
	char directory[32]; /* archive directory, such as "15-1" */
	uint64_t system_identifier;
	unsigned major;
	/* the IDs of this database and of the one before it, which may be 0 */
	json_int_t database, previous_database;
	/* The stanza has the cluster's database, in this or the previous version. */
	bool is_own;
	size_t count;
	struct backup *backups; /* oldest first */
	/* archived WAL and history files */
	struct archived_segments segments;
	uint32_t newest; /* newest archived timeline, or 0 */
};

struct timeline_branch {
	struct catalog *catalog;
	uint32_t timeline; /* last timeline of the branch */
	/* lineage.turn is the restore that started the branch. */
	struct lineage lineage;
	/*
	 * The restore that ended the branch; at_us is 0 for the current branch.
	 */
	struct lineage_restore end;
};

/* A WAL record such as a commit; at_us is 0 if it has no timestamp. */
struct wal_record {
	lsn_t lsn;
	int64_t at_us;
};

struct recovery_window {
	const struct backup *first;
	lsn_t reach; /* end of the window's WAL */
	/* The remaining members are set by branch_measure(). */
	/* The last commit; its lsn is 0 if none followed the first backup. */
	struct wal_record last;
	/* The restorable times; to_us is 0 if none belongs to this branch. */
	int64_t from_us, to_us;
};

/* ---- catalog.c ---- */
/* Reads the catalog from catalog->repo, which must be open. */
int catalog_read(struct catalog *catalog);
/*
 * Reads only which timelines this cluster's database has in the archive.  That
 * takes the same time however much WAL there is.
 */
int catalog_read_timelines(struct catalog *catalog);
/* Returns the archive's last WAL or history file; its timeline is 0 if none. */
struct wal_range catalog_last_file(const struct catalog *catalog);
/*
 * Opens a repository of the request and reads its catalog.  Fails if the stanza
 * does not exist.
 */
int catalog_open(struct backup_run *run, size_t number,
    struct catalog *catalog);
/*
 * Opens the repository that the request names, and refuses the stanza of another
 * cluster: a backup would upgrade it and expire its backups, and a check of it
 * would say nothing about this cluster.
 */
int catalog_open_own(struct backup_run *run, struct catalog *catalog);
/*
 * Reads the catalog of the database from before the last change of version.
 * Returns 1, 0 if there is none, or -1.
 */
int catalog_read_previous(struct catalog *catalog);
/*
 * Returns true if the catalog is of another version than the cluster runs, or of
 * an upgrade that was rolled back.  pgBackRest fetches such WAL only for a data
 * directory with that version and system identifier.
 */
bool catalog_is_of_other_version(const struct catalog *catalog);

/* ---- timeline_branch.c ---- */

bool catalog_has_file(const struct catalog *catalog, struct wal_range file);
/*
 * These set *branch to the current branch and to the previous branch.  They
 * return 1 on success, or 0 if there is no such branch.  The timelines of another
 * cluster that writes to the stanza are passed over.
 */
int branch_current(struct catalog *catalog, struct timeline_branch *branch);
int branch_previous(struct timeline_branch *branch);
/* Reads the branch that ends with the given timeline from branch->catalog. */
int branch_read(struct timeline_branch *branch, uint32_t timeline);
/* Returns the end of the WAL that follows the backup without a gap. */
lsn_t branch_reach(const struct timeline_branch *branch,
    const struct backup *backup);
/*
 * Returns true if the backup belongs to the branch, and the archive has the WAL
 * that makes the backup consistent.
 */
bool branch_can_use(const struct timeline_branch *branch,
    const struct backup *backup);
/*
 * Returns the newest undamaged backup from which the archive leads without a gap
 * to the branch's last archived file, and at least to `needed`; or NULL.
 */
const struct backup *branch_backup_for_standby(const struct timeline_branch
						   *branch,
    lsn_t needed);
/*
 * Iterates over the windows of a branch, newest first.  Set window->first to
 * NULL to start.  Returns false after the oldest window.
 */
bool branch_next_window(const struct timeline_branch *branch,
    struct recovery_window *window);
/*
 * Returns true if the window ends at a missing WAL file although the archive
 * has later files, and then sets name to the name of the missing file.
 */
bool branch_ends_in_gap(const struct timeline_branch *branch,
    const struct recovery_window *window, char name[WAL_NAME_MAX]);
/*
 * Returns true if the window ends at a file that should be in the archive.  archived
 * is the start of the first file that is still to be pushed, or 0 if that is not
 * known.  After a change of primary, later files can arrive before that one.
 */
bool branch_has_lost_wal(const struct timeline_branch *branch,
    const struct recovery_window *window, lsn_t archived);
/* Reads WAL to find the window's first and last restorable time. */
int branch_measure(const struct timeline_branch *branch,
    struct recovery_window *window);

/* ---- backup_hazard.c ---- */
#define HAZARD_FORMAT "backup %s may restore wrong data: while it ran, %s"
/*
 * Returns what happened during the backup that replay would get wrong, or NULL.
 * Unreadable WAL is only reported as a line of progress, because replay stops there.
 */
const char *backup_hazard(const struct timeline_branch *branch,
    const struct backup *backup);

/* ---- wal_scan.c ---- */
/*
 * Returns an object whose keys are the locations of the tablespaces that the
 * window's WAL creates.
 */
json_t *wal_tablespaces(const struct timeline_branch *branch,
    const struct recovery_window *window);

/* ---- plan.c ---- */
/*
 * Returns a restore_plan for the target {"time_us"|"lsn"|"xid"|"name"|"label"},
 * or for the end of the archive if the target is empty.  blind means that WAL
 * cannot be read, because pgBackRest fetches none on a host without a
 * pg_control file.
 */
json_t *plan_restore(struct catalog *catalog, const json_t *to, bool blind);
/*
 * Gives a plan that was made without reading WAL its exact target, after the
 * plan's backup has been restored.
 */
int plan_complete(const struct pgbackrest *repo, json_t *plan);

/* ---- plan_fallback.c ---- */
/* Returns the backup with that label, or NULL. */
const struct backup *catalog_find(const struct catalog *catalog,
    const char *label);
/*
 * Makes a plan that starts from the backup "from" start from "to" instead, with
 * the same target.  Returns false, and changes nothing, if "to" and the WAL of
 * its branch cannot reach that target.
 */
bool plan_change_backup(json_t *plan, const struct backup *from,
    const struct timeline_branch *branch, const struct backup *to);
/*
 * Called when the plan's backup could not be read.  Changes the plan to the
 * best backup of the branch that has not been tried, or returns false.
 * same_repository says whether the branch is in the repository of the failed
 * backup.
 */
bool plan_fall_back(json_t *plan, const struct backup *failed,
    const struct timeline_branch *branch, bool same_repository);

#endif
