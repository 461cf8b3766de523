/*
 * repository.h - replicated state of the backup repositories and their jobs.
 *
 * The first repository is the WAL archive of archived.h.  WAL is also copied to
 * the second repository, but is never kept back for it.
 */
#ifndef FAILOVERD_REPOSITORY_H
#define FAILOVERD_REPOSITORY_H

#include <stdint.h>

#include "core/archive_command.h"
#include "core/limits.h"
#include "core/lsn.h"
#include "core/schedule.h"

/* A repository's configuration, as given to `backup setup`. */
struct repository_spec {
	/* location; "" = no repository */
	char place[PLACE_MAX_LEN + 1];
	char stanza[STANZA_MAX_LEN + 1];
	/* pgBackRest options, one per line: "s3-region=eu\n" */
	char options[OPTIONS_MAX_LEN + 1];
	/* identifies the repository's key and credentials; 0 = none */
	uint64_t secret;
	uint32_t keep_days; /* retention; 0 = set by the options */
	struct schedule full, incremental, test;
	/* query that a restore test runs */
	char query[QUERY_MAX_LEN + 1];
	/* database for that query; "" = postgres */
	char database[STANZA_MAX_LEN + 1];
};

enum location_kind {
	LOCATION_MOUNTED, /* a directory on every node, such as /mnt/backups */
	LOCATION_HOST,	  /* a directory on one host, such as w1:/srv/backups */
	LOCATION_STORE	  /* remote storage, such as s3://bucket/path */
};

struct repository_location {
	enum location_kind kind;
	char type[8]; /* type of remote storage, such as "s3" */
	/* host name, or bucket name for remote storage */
	char host[PLACE_MAX_LEN + 1];
	char path[PLACE_MAX_LEN + 1];
};

enum backup_job {
	BACKUP_JOB_NONE,
	BACKUP_JOB_FULL,
	BACKUP_JOB_INCREMENTAL,
	BACKUP_JOB_TEST, /* a restore test */
	/* verifies the repository, including all WAL since the last backup */
	BACKUP_JOB_VERIFY,
	BACKUP_JOB_COUNT
};

/* A backup job that is running. */
struct backup_job_run {
	uint32_t id;
	/* kind of backup job; "none" if no job is running */
	uint8_t backup_job;
	uint32_t runner_id; /* member whose agent runs the job */
	uint32_t source_id; /* member whose data are copied */
	uint64_t epoch;
	int64_t begun_us; /* unix time, like all times below */
};

struct backup_job_outcome {
	uint32_t good_id; /* id of the last successful run */
	int64_t good_us;  /* start of the last successful run */
	uint32_t took_s;
	int64_t ended_us;  /* end of the last run, successful or not */
	uint32_t failures; /* consecutive failures */
	char text[OUTCOME_MAX_LEN + 1];
};

struct repository {
	struct repository_spec spec;
	int64_t set_us;
	/* jobs requested outside the schedule, one bit for each kind of job */
	uint8_t wanted;
	struct backup_job_run run;
	struct backup_job_outcome backup, test, walk;
	int64_t full_us;
	/* The remaining members are used only for the second repository. */
	/* the repository has all segments before this position; lsn 0 = none */
	struct position fed;
	char feed_error[OUTCOME_MAX_LEN + 1];
};

enum backup_job_change {
	BACKUP_JOB_WANT = 1,
	BACKUP_JOB_BEGIN,
	BACKUP_JOB_DONE,
	BACKUP_JOB_FAILED,
	/* a verification found that a new backup is needed */
	BACKUP_JOB_BROKEN,
	/*
	 * the job was interrupted, for example by a failover, and will be
	 * restarted
	 */
	BACKUP_JOB_INTERRUPTED,
	BACKUP_JOB_FED
};

/* Body of the command that requests, starts or ends a backup job. */
struct backup_job_update {
	uint8_t number; /* index of the repository */
	uint8_t change; /* enum backup_job_change */
	/*
	 * the job; on completion, its kind is the kind of backup actually taken
	 */
	struct backup_job_run run;
	struct position fed;
	char text[OUTCOME_MAX_LEN + 1];
};

struct member;
struct state;

/*
 * Parses a repository location.  Returns 0, or -1 with errmsg if it is invalid.
 */
int repository_parse_location(const char *text,
    struct repository_location *place, char *errmsg);
bool repository_is_stanza(const char *name);
bool repository_is_set(const struct state *state, unsigned number);
/*
 * Returns the member that stores the repository on its disk, or NULL if the
 * repository is elsewhere or that member has left.
 */
const struct member *repository_host(const struct state *state,
    unsigned number);
/*
 * Returns the start of the next segment to copy to the second repository, or 0
 * if that is not known yet.
 */
lsn_t repository_to_feed(const struct state *state, struct position fed);
/* Returns the name of a kind of backup job in JSON, which must not change. */
const char *backup_job_name(unsigned backup_job);
/* Returns the name of a kind of backup job in messages: "restore test". */
const char *backup_job_text(unsigned backup_job);

#endif
