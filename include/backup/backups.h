/*
 * backups.h - this node's part in backups and restores.
 *
 * All that takes time is done by failover-backup, which this starts when the
 * agreed state has work for this node, when a command asks, or when the program
 * of another node calls.
 */
#ifndef FAILOVERD_BACKUPS_H
#define FAILOVERD_BACKUPS_H

#include <jansson.h>

#include "backup/messages.h"
#include "backup/repository_conf.h"
#include "consensus/node_asker.h"
#include "execute/server.h"
#include "lib/conf.h"

struct backups;

/* NULL: out of memory.  All three must outlive it. */
struct backups *backups_new(struct server *server,
	    const struct node_asker *asker, const char *program);
void	backups_turn(struct backups *backups);
/* A connection of another node's program, as peers_hand_streams() gives it. */
const char *backups_serve(void *arg, const char *node,
	    const uint8_t key_hash[KEY_HASH_LEN], int fd);

/*
 * What `backup list` found when it ran last, and runs it again if that is old:
 * {"time","error","repositories":[{"windows","backups":COUNT,"error"}...]}.  null
 * until it has.  The caller owns it.
 */
json_t	*backups_restorable(struct backups *backups);

/* ---- errands ---- */

/* A line for whoever waits; and once its end, {"data"} or {"error"}, borrowed. */
struct backup_process_callbacks {
	void (*progress)(void *arg, const char *text);
	void (*done)(void *arg, const struct backup_reply *reply);
};

struct backup_process;

/* Takes order.  NULL with errmsg; else it is freed after done. */
struct backup_process *backup_process_start(struct backups *backups,
	    const struct backup_request *request,
	    const struct backup_process_callbacks *callbacks, void *arg, char *errmsg);
/* Ends it now; nothing is called any more.  NULL is legal. */
void	backup_process_kill(struct backup_process *process);
/*
 * Has a worker update what the program reads in RUN_DIR/backup.  Returns false
 * while the worker is busy; a turn follows when it is done.
 */
bool	backups_files_follow(struct backups *backups);
/* The program's first arguments.  -1 with errmsg if its files are not there. */
int	backups_prepare(struct backups *backups, const char *argv[2],
	    char *errmsg);

/* ---- secrets ---- */

/*
 * Mark 0 is "".  With errmsg, -1 if this node does not have the secret, and
 * -ETIMEDOUT if its disk does not answer.
 */
int	backups_read_secret(const struct conf *conf, uint64_t mark,
	    char secret[REPOSITORY_SECRET_MAX], char *errmsg);
/*
 * Has a worker store a secret.  done is called once, possibly from within;
 * error is NULL if the secret is on the disk.
 */
typedef void backups_kept_fn(void *arg, uint64_t mark, const char *error);
void	backups_keep_secret(struct backups *backups, const char *secret,
	    backups_kept_fn *done, void *arg);
/* For an order: the repositories with their secrets.  NULL with errmsg. */
json_t	*backups_repositories(const struct local *local, char *errmsg);

/* ---- news ---- */

/* On the coordinator: proposes what the program of some node has found. */
void	backups_propose_report(struct local *local, const json_t *report);
/* Makes a warning of pgBackRest an event.  False if that was done lately. */
bool	backups_announce(struct backups *backups, const char *warning);
/* Is a restored copy on this node, or what is left of one? */
bool	backups_has_copy(const struct backups *backups);

#endif
