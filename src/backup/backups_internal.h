/*
 * backups_internal.h - declarations shared by the files of src/backup.
 */
#ifndef FAILOVERD_BACKUPS_INTERNAL_H
#define FAILOVERD_BACKUPS_INTERNAL_H

#include "backup/backups.h"
#include "lib/background.h"

#define RUNNER_KEY_MAX	  48
#define ANNOUNCEMENTS_MAX 8

/*
 * Runs failover-backup for one kind of work that the replicated state can
 * assign to this node.
 */
struct backup_runner {
	struct backups *backups;
	char key[RUNNER_KEY_MAX]; /* identifies the work; "" = no work */
	struct backup_process *process;
	enum backup_verb verb; /* kind of the last request */
	bool ended;
	monotime_t not_before; /* earliest time of the next start */
	/*
	 * Returns the backup_report for the coordinator, or NULL to send none.
	 */
	json_t *(*on_result)(struct backup_runner *runner,
	    const struct backup_reply *reply);
	/* report that is resent until the key changes */
	json_t *report;
	monotime_t sent_at;
	unsigned number; /* index of the repository */
};

/* The cache of backups_restorable(). */
struct restorable_cache {
	struct backup_process *process;
	monotime_t begun, again;
	/* The result is stale when either of the next two values changes. */
	int64_t set_us;
	uint64_t runs;
	json_t *result;
};

/* A kind of pgBackRest warning that was recently recorded as an event. */
struct announcement {
	uint32_t kind;
	monotime_t until; /* repeats are suppressed until then */
};

/* One look at a repository's directory, which passes over newer files. */
struct repository_look {
	struct backups *backups;
	unsigned number, entries;
	char path[PLACE_MAX_LEN + 1], stanza[STANZA_MAX_LEN + 1];
	/* Unix times of this look and the one before, and the fingerprints then */
	int64_t at_s, before_s;
	uint64_t sum, old_sum;
};

struct backups {
	struct local *local;
	struct server *server;
	const struct node_asker *asker;
	const char *program;
	char dir[CONF_PATH_MAX + 16]; /* RUN_DIR/backup */
	unsigned streams;	      /* open connections from other nodes */

	uint64_t applied;	  /* log entry that the files reflect */
	uint64_t origins_version; /* ... and version of the known addresses */
	monotime_t files_again;	  /* next attempt to write the files */
	bool prepared;		  /* the directory exists */
	/* The files name these two paths, which a major upgrade changes. */
	char data_dir[CONF_PATH_MAX], bin_dir[CONF_PATH_MAX];
	char node[NAME_MAX_LEN + 1];
	struct background writing, checking;
	/* of the files as they were written; only WORKERS_RUN uses it */
	uint64_t fingerprint;
	/* error of the last attempt to write the files, or "" */
	char files_error[ERRMSG_MAX];
	char *cluster; /* text of cluster.json */
	uint64_t server_ca_hash;
	struct repository_spec written[REPOSITORIES_MAX];
	/* selects the next member to ask for a secret */
	unsigned asks;
	bool keeping; /* a fetched secret is being stored */

	struct backup_runner jobs[REPOSITORIES_MAX], restore, cleanup, feed;
	/* Whether the marker files have been checked, and which ones exist. */
	bool markers_checked, has_copy, has_test;
	struct restorable_cache listing;
	/* end of the WAL copied to the second repository */
	struct position fed;
	struct announcement announced[ANNOUNCEMENTS_MAX];

	/* State of backups_proof.c. */
	struct background looking[REPOSITORIES_MAX];
	struct repository_look looks[REPOSITORIES_MAX];
	bool is_asking;
	monotime_t asked;
	uint32_t asked_id; /* the coordinator at that time */
	/* end of the last verification before that time */
	int64_t verified_us[REPOSITORIES_MAX];
};

/* ---- backups_files.c ---- */
/*
 * Returns false while a file could not be written or a secret is being fetched.
 */
bool backups_files_are_complete(const struct backups *backups);

/* ---- backups_secret.c ---- */
/* Asks one member for a secret; each call asks the next member. */
void backups_fetch_secret(struct backups *backups, uint64_t mark);
void backups_forget_secret(struct backups *backups, uint64_t mark);

/* ---- backups_proof.c ---- */
void backups_proof_turn(struct backups *backups);

/* ---- backups_report.c ---- */
/* Sends a report to the coordinator, and releases it. */
void backups_send_report(struct backups *backups, json_t *report);

/* ---- backup_runner.c ---- */
/*
 * Assigns the runner to the work named by key, and stops any other work that it
 * was doing.  Returns true if the caller should start the work now.
 */
bool runner_is_due(struct backup_runner *runner, const char *key);
/* Adds the repositories to the request and starts failover-backup. */
void runner_start(struct backup_runner *runner, struct backup_request *request,
    json_t *(*on_result)(struct backup_runner *, const struct backup_reply *));
/* Called by the result callback to repeat the same work after a delay. */
void runner_repeat(struct backup_runner *runner, int64_t in_ms);

#endif
