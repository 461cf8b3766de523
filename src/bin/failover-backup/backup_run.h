/*
 * backup_run.h - the context of one run of failover-backup, and the functions
 * that carry out its requests.
 *
 * All functions block.  On failure they return -1 or NULL and set run->errmsg.
 * Memory that is needed until the program exits is not freed.
 */
#ifndef FAILOVER_BACKUP_RUN_H
#define FAILOVER_BACKUP_RUN_H

#include <jansson.h>

#include "lib/conf.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "pgbackrest/messages.h"
#include "postgres/postgres.h"
#include "postgres/postgres_agent_access.h"
#include "postgres/private_server.h"

#define WARNINGS_SIZE 16384
#define SECOND_US     INT64_C(1000000)

struct channel;

struct backup_run {
	char dir[CONF_PATH_MAX]; /* RUN_DIR/backup */
	struct conf conf;
	struct postgres pg; /* set only on a data node */
	json_t *cluster;    /* cluster.json */
	struct backup_request request;
	/* calling node, or NULL if the agent sent the request */
	struct channel *caller;
	/* The run fills a standby, and reports on stderr as pg_basebackup does. */
	bool is_clone;
	/* scratch directory; "" until first use */
	char scratch[CONF_PATH_MAX];

	char errmsg[ERRMSG_MAX], hint[ERRMSG_MAX];
	/* nearest restorable time, after a refusal */
	int64_t nearest_us;
	/*
	 * pgBackRest's warnings so far, one per line, without the prefix "WARN:
	 * ".
	 */
	char warnings[WARNINGS_SIZE];
};

/* ---- backup_run.c ---- */
int run_init(struct backup_run *run, const char *dir);
/* Removes the scratch directory. */
void run_end(struct backup_run *run);
/* Sends a line of progress to the caller. */
void run_progress(struct backup_run *run, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Works like fail(), and also sets run->hint. */
int run_fail_hint(struct backup_run *run, const char *hint, const char *format,
    ...) __attribute__((format(printf, 3, 4)));
/* Prefixes run->errmsg with the given words and a colon.  Returns -1. */
int run_prefix_error(struct backup_run *run, const char *words);
/* Builds the path of a file in this run's private scratch directory. */
int run_scratch(struct backup_run *run, const char *name,
    char path[CONF_PATH_MAX]);
json_t *run_member(const struct backup_run *run, const char *node);
bool run_has_data(const struct backup_run *run, const char *node);
/* Returns the name of the primary, or NULL if there is currently none. */
const char *run_primary(struct backup_run *run);
/*
 * Returns the free space on the file system that holds or would hold path, or
 * -1 if unknown.
 */
int64_t free_bytes(const char *path);

/* ---- program.c ---- */
/*
 * Runs argv[0], searching PATH for it.  Returns its exit status, or -1.  Unless
 * the status is 0, errmsg has the program's error message.  If output is not
 * NULL and the program ran, *output is its stdout, which the caller frees.
 * pgBackRest's warnings are always added to run->warnings.
 */
int program_run(struct backup_run *run, const char *const *argv, char **output);

/* Logs a one-line warning and adds it to run->warnings. */
void warnings_add(struct backup_run *run, const char *text);
json_t *warnings_json(const struct backup_run *run);
/*
 * Sets text to "pgBackRest warns: " and the first warning, or to "" if there is
 * none.  Returns text.
 */
const char *warnings_summary(const struct backup_run *run,
    char text[ERRMSG_MAX]);

/* ---- verbs.c ---- */
/* Carries out run->request and returns a backup_reply. */
json_t *verbs_answer(struct backup_run *run);
/*
 * Has a member, which may be this node, carry out a request.  Returns the data
 * of the reply.
 */
json_t *verbs_ask(struct backup_run *run, const char *node,
    const struct backup_request *request);

/*
 * Each function carries out one kind of request and returns the reply's data.
 */
json_t *verb_backup(struct backup_run *run);
json_t *verb_close(struct backup_run *run);
json_t *verb_create(struct backup_run *run);
json_t *verb_discard(struct backup_run *run);
json_t *verb_facts(struct backup_run *run);
json_t *verb_feed(struct backup_run *run);
json_t *verb_find(struct backup_run *run);
json_t *verb_found(struct backup_run *run);
json_t *verb_hazard(struct backup_run *run);
json_t *verb_list(struct backup_run *run);
json_t *verb_unused(struct backup_run *run);
json_t *verb_look(struct backup_run *run);
json_t *verb_make(struct backup_run *run);
json_t *verb_mark(struct backup_run *run);
json_t *verb_open(struct backup_run *run);
json_t *verb_pages(struct backup_run *run);
json_t *verb_plan(struct backup_run *run);
json_t *verb_prepare(struct backup_run *run);
json_t *verb_probe(struct backup_run *run);
json_t *verb_room(struct backup_run *run);
json_t *verb_test(struct backup_run *run);
json_t *verb_walk(struct backup_run *run);

/* ---- restore_plan.c ---- */
/*
 * Has the primary archive its current WAL file.  A failure is only reported as
 * a line of progress.
 */
void archive_current_wal(struct backup_run *run);

/* ---- new_standby.c ---- */
/*
 * Fills this node's empty data directory as pg_basebackup would, from a backup
 * that the archive connects with the primary on that timeline.  After a failure,
 * the caller must empty the directory.
 */
int standby_restore(struct backup_run *run, const char *dir, uint32_t timeline);

/* ---- saved_configuration.c ---- */
/* Fills SAVED_DIRECTORY of this node. */
int saved_write(struct backup_run *run);
/*
 * Installs the files in the restored SAVED_DIRECTORY as the configuration of
 * pg.  Appends remarks for the user to notes.
 */
int saved_install(struct backup_run *run, const struct postgres *pg,
    json_t *notes);

/* ---- remote.c ---- */
/*
 * remote_call() stands in for ssh when pgBackRest connects to another node, and
 * remote_serve() is the other end.  Both return 0 on success.
 */
int remote_call(struct backup_run *run, const char *host, const char *command);
/* The agent has verified the caller and handles TLS, so stdin has plain text. */
int remote_serve(struct backup_run *run);

#endif
