/*
 * backup_run.h - one run of failover-backup: what it knows, its programs, its verbs.
 *
 * Everything blocks.  Whatever fails returns -1 or NULL, with run->errmsg set.
 * Memory that lasts as long as the run is not given back.
 */
#ifndef FAILOVER_BACKUP_RUN_H
#define FAILOVER_BACKUP_RUN_H

#include <jansson.h>
#include <libpq-fe.h>

#include "backup/messages.h"
#include "lib/conf.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "postgres/postgres.h"

#define PATH_SIZE	((size_t)2 * CONF_PATH_MAX)
#define WARNINGS_SIZE	16384
#define SECOND_US	INT64_C(1000000)
/* In the primary's data directory: what a backup would lack otherwise. */
#define SAVED_DIRECTORY	"failoverd.saved"

struct channel;

struct backup_run {
	char dir[CONF_PATH_MAX];	/* RUN_DIR/backup */
	struct conf conf;
	struct postgres pg;		/* of a data node */
	json_t *cluster;		/* cluster.json */
	struct backup_request request;
	struct channel *caller;		/* NULL: the agent */
	char scratch[CONF_PATH_MAX];	/* "" until it is needed */

	char errmsg[ERRMSG_MAX], hint[ERRMSG_MAX];
	int64_t nearest_us;		/* a time that would have worked */
	/* pgBackRest's warnings so far, one a line, without "WARN: ". */
	char warnings[WARNINGS_SIZE];
};

/* ---- backup_run.c ---- */
int	run_init(struct backup_run *run, const char *dir);
/* Removes the scratch directory. */
void	run_end(struct backup_run *run);
/* A line of progress. */
void	run_progress(struct backup_run *run, const char *format, ...)
	    __attribute__((format(printf, 2, 3)));
/* fail(), with a hint. */
int	run_fail_hint(struct backup_run *run, const char *hint, const char *format, ...)
	    __attribute__((format(printf, 3, 4)));
/* Puts words and a colon before the error.  Returns -1. */
int	run_prefix_error(struct backup_run *run, const char *words);
/* The path of a file in the scratch directory, which only this run has. */
int	run_scratch(struct backup_run *run, const char *name, char path[CONF_PATH_MAX]);
json_t	*run_member(const struct backup_run *run, const char *node);
bool	run_has_data(const struct backup_run *run, const char *node);
/* NULL: there is none just now. */
const char *run_primary(struct backup_run *run);
/* The directory itself, or the nearest above it that exists. */
void	nearest_directory(const char *path, char found[CONF_PATH_MAX]);
/* On the disk that it is or would be on; -1 = not known. */
int64_t	free_bytes(const char *path);

/* Without the timeouts that the agent's own sessions have. */
PGconn	*run_connect(struct backup_run *run);
/* The caller clears it. */
PGresult *run_query(struct backup_run *run, PGconn *conn, const char *sql);
/* The first value, if text is not NULL. */
int	run_execute(struct backup_run *run, PGconn *conn, const char *sql, char *text,
	    size_t size);

/* ---- program.c ---- */
/*
 * Runs argv[0], which is looked for in PATH.  Returns its exit status, or -1;
 * unless it is 0, errmsg has its complaint.  *output, if asked for, is what it has
 * printed, to be freed, whenever it has run.  Whatever the status, the
 * warnings of pgBackRest are added to run->warnings.
 */
int	program_run(struct backup_run *run, const char *const *argv, char **output);
/*
 * In a session of its own, with all output in log; before, unless it is NULL,
 * is called there first.  Its pid, or -1.
 */
pid_t	program_launch(struct backup_run *run, const char *const *argv, const char *log,
	    int (*before)(const void *arg), const void *arg);
/* With that socket as stdin and stdout. */
pid_t	program_attach(struct backup_run *run, const char *const *argv, int fd);

/* Logs a warning of one line, and adds it to run->warnings. */
void	warnings_add(struct backup_run *run, const char *text);
/* The same for each warning in pgBackRest's log that is not harmless. */
void	warnings_collect(struct backup_run *run, const char *log);
json_t	*warnings_json(const struct backup_run *run);
/* "pgBackRest warns: " and the first warning, or "".  Returns text. */
const char *warnings_summary(const struct backup_run *run, char text[ERRMSG_MAX]);

/* ---- verbs.c ---- */
/* Carries out run->order: {"data"} or {"error", "hint", "nearest_us"}. */
json_t	*verbs_answer(struct backup_run *run);
/* The same on a member, this one too.  Takes order; returns its data. */
json_t	*verbs_ask(struct backup_run *run, const char *node,
	    const struct backup_request *request);

/* Each returns its data. */
json_t	*verb_backup(struct backup_run *run);
json_t	*verb_close(struct backup_run *run);
json_t	*verb_create(struct backup_run *run);
json_t	*verb_discard(struct backup_run *run);
json_t	*verb_facts(struct backup_run *run);
json_t	*verb_feed(struct backup_run *run);
json_t	*verb_find(struct backup_run *run);
json_t	*verb_found(struct backup_run *run);
json_t	*verb_list(struct backup_run *run);
json_t	*verb_look(struct backup_run *run);
json_t	*verb_make(struct backup_run *run);
json_t	*verb_mark(struct backup_run *run);
json_t	*verb_open(struct backup_run *run);
json_t	*verb_pages(struct backup_run *run);
json_t	*verb_plan(struct backup_run *run);
json_t	*verb_prepare(struct backup_run *run);
json_t	*verb_probe(struct backup_run *run);
json_t	*verb_room(struct backup_run *run);
json_t	*verb_test(struct backup_run *run);
json_t	*verb_walk(struct backup_run *run);
/* Only an older failoverctl asks for this, during an upgrade. */
json_t	*verb_weigh(struct backup_run *run);

/* ---- restore_plan.c ---- */
/* Has the primary archive its newest WAL, or says that it could not. */
void	archive_current_wal(struct backup_run *run);

/* ---- saved.c ---- */
/* Fills SAVED_DIRECTORY of this node. */
int	saved_write(struct backup_run *run);
/* The files in that of pg become its configuration.  Appends to notes. */
int	saved_install(struct backup_run *run, const struct postgres *pg, json_t *notes);

/* ---- remote.c ---- */
/* As the engine's ssh, and at the other end.  Each returns the exit status. */
int	remote_call(struct backup_run *run, const char *host, const char *command);
/* checked: the agent has verified the caller, and stdin carries plain text. */
int	remote_serve(struct backup_run *run, bool checked);

#endif
