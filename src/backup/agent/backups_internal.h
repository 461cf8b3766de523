/*
 * backups_internal.h - what the files of src/repository share.
 */
#ifndef FAILOVERD_BACKUPS_INTERNAL_H
#define FAILOVERD_BACKUPS_INTERNAL_H

#include "backup/backups.h"

#define RUNNER_KEY_MAX	48
#define ANNOUNCEMENTS_MAX 8

/* One kind of work that the agreed state may have for this node. */
struct backup_runner {
	struct backups *backups;
	char key[RUNNER_KEY_MAX];	/* what it is for; "" = nothing */
	struct backup_process *process;
	enum backup_verb verb;		/* of the last request */
	bool ended;
	monotime_t not_before;		/* it is begun again then */
	/* What the coordinator is to hear of that; NULL = nothing. */
	json_t *(*on_result)(struct backup_runner *runner, const struct backup_reply *reply);
	json_t *report;			/* told until the key is another */
	monotime_t sent_at;
	unsigned number;		/* of the repository */
};

/* Of backups_restorable(). */
struct restorable_cache {
	struct backup_process *process;
	monotime_t begun, again;
	int64_t set_us;			/* these two: another, and it is old */
	uint64_t runs;
	json_t *result;
};

/* A kind of warning that has become an event. */
struct announcement {
	uint32_t kind;
	monotime_t until;		/* it is not repeated before */
};

struct backups {
	struct local *local;
	struct server *server;
	const struct node_asker *asker;
	const char *program;
	char dir[CONF_PATH_MAX + 16];	/* RUN_DIR/backup */
	unsigned streams;		/* being served */

	uint64_t applied;		/* the files are as of this entry */
	monotime_t files_again;		/* after they could not be made */
	bool prepared;			/* the directory is there */
	bool writing;			/* a worker is writing the files */
	char files_error[ERRMSG_MAX];	/* why it failed last; "" = it did not */
	char *cluster;			/* text of cluster.json */
	struct repository_spec written[REPOSITORIES_MAX];
	unsigned asks;			/* whom to ask for a secret next */
	bool keeping;			/* a fetched secret is being stored */

	struct backup_runner jobs[REPOSITORIES_MAX], restore, cleanup, feed;
	bool markers_checked, has_copy, has_test;	/* by their markers */
	struct restorable_cache listing;
	struct position fed;		/* by this agent */
	struct announcement announced[ANNOUNCEMENTS_MAX];
};

/* ---- backups_files.c ---- */
/* False while a file could not be written or a secret is being fetched. */
bool	backups_files_are_complete(const struct backups *backups);

/* ---- backups_secret.c ---- */
/* Asks one member after the other. */
void	backups_fetch_secret(struct backups *backups, uint64_t mark);
void	backups_forget_secret(struct backups *backups, uint64_t mark);

/* ---- backups_report.c ---- */
void	backups_send_report(struct backups *backups, json_t *report);

/* ---- backup_runner.c ---- */
/*
 * The shift is for key now; whatever it was for before is ended.  True: it is to
 * be begun, by shift_begin().
 */
bool	runner_is_due(struct backup_runner *runner, const char *key);
/* Takes order, which gets the repositories. */
void	runner_start(struct backup_runner *runner, struct backup_request *request,
	    json_t *(*on_result)(struct backup_runner *, const struct backup_reply *));
/* From judge: the same once more, after that time. */
void	runner_repeat(struct backup_runner *runner, int64_t in_ms);

#endif
