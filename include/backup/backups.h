/*
 * backups.h - this node's part in backups and restores.
 *
 * The program failover-backup does everything that takes time.  The agent
 * starts it when the replicated state has work for this node, when a command
 * needs it, or when failover-backup on another node connects.
 */
#ifndef FAILOVERD_BACKUPS_H
#define FAILOVERD_BACKUPS_H

#include <jansson.h>

#include "consensus/node_asker.h"
#include "execute/server.h"
#include "lib/conf.h"
#include "pgbackrest/messages.h"
#include "pgbackrest/repository_conf.h"

struct backups;

/* The arguments must outlive the result. */
struct backups *backups_new(struct server *server,
    const struct node_asker *asker, const char *program);
void backups_turn(struct backups *backups);
/*
 * Serves a connection from failover-backup on another node, as passed by
 * peers_hand_streams().  Returns NULL, or the reason for a refusal.
 */
const char *backups_serve(void *arg, const char *node,
    const uint8_t key_hash[KEY_HASH_LEN], int fd);

/*
 * Returns the cached result of `backup list`, and starts a new listing if the
 * result is stale.  The caller owns the result, which is JSON null before the
 * first listing has finished, and otherwise
 * {"time","error","repositories":[{"windows","backups":COUNT,"error"}...]}.
 */
json_t *backups_restorable(struct backups *backups);

/* ---- running failover-backup ---- */

/*
 * progress, unless NULL, is called for each line of progress, and done once at the
 * end.  The reply is valid only during the call.
 */
struct backup_process_callbacks {
	void (*progress)(void *arg, const char *text);
	void (*done)(void *arg, const struct backup_reply *reply);
};

struct backup_process;

/*
 * Starts failover-backup with a request.  Returns NULL and sets errmsg on
 * failure.  The process is freed after its done callback has returned.
 */
struct backup_process *backup_process_start(struct backups *backups,
    const struct backup_request *request,
    const struct backup_process_callbacks *callbacks, void *arg, char *errmsg);
/* Kills the process without calling any callback.  NULL is allowed. */
void backup_process_kill(struct backup_process *process);
/*
 * Has a worker update the files that failover-backup reads in RUN_DIR/backup.
 * Returns false while the worker is busy; the main loop runs again when it has
 * finished.
 */
bool backups_files_follow(struct backups *backups);
/*
 * Sets the first two arguments for running failover-backup.  Returns -1 and
 * sets errmsg if the files in RUN_DIR/backup are not written yet.
 */
int backups_prepare(struct backups *backups, const char *argv[2], char *errmsg);

/* ---- secrets ---- */

/* The file of the secret with some mark, in the state directory. */
#define REPOSITORY_SECRET_FILE "secrets/repository-%016" PRIx64

/*
 * Reads the secret with the given mark; mark 0 stands for the empty secret.
 * Sets errmsg and returns -1 if this node does not have the secret, or
 * -ETIMEDOUT if the disk does not respond.
 */
int backups_read_secret(const struct conf *conf, uint64_t mark,
    char secret[REPOSITORY_SECRET_MAX], char *errmsg);
/*
 * Has a worker store a secret.  done is called once, possibly before this
 * function returns; its error is NULL if the secret is on disk.
 */
typedef void backups_kept_fn(void *arg, uint64_t mark, const char *error);
void backups_keep_secret(struct backups *backups, const char *secret,
    backups_kept_fn *done, void *arg);
/*
 * Returns the repositories with their secrets, for a request to
 * failover-backup.  Returns NULL and sets errmsg on failure.
 */
json_t *backups_repositories(const struct local *local, char *errmsg);

/* ---- results ---- */

/* On the coordinator: proposes a log entry for a node's backup_report. */
void backups_propose_report(struct local *local, const json_t *report);
/*
 * Has the coordinator record an event.  Returns false if it is suppressed because
 * of recent ones.  The second function takes a warning of pgBackRest.
 */
bool backups_record_event(struct backups *backups, const char *text);
bool backups_announce(struct backups *backups, const char *warning);
/* Returns true if this node has a restored copy, even an incomplete one. */
bool backups_has_copy(const struct backups *backups);

#endif
