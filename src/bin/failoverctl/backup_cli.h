/*
 * backup_cli.h - functions shared by the backup and restore commands.
 *
 * A function that returns -1 or NULL has set the answer.
 */
#ifndef FAILOVERCTL_BACKUP_CLI_H
#define FAILOVERCTL_BACKUP_CLI_H

#include "cli.h"
#include "lib/json_text.h"
#include "net/control.h"
#include "pgbackrest/messages.h"

#define BACKUP_POLL_MS 100

/* ---- cmd_backup.c ---- */
/*
 * Returns the state of the repositories and of the restored copy, as known to
 * the given node, or to the local node if node is NULL.
 */
json_t *backup_state(struct cli *cli, const char *node, struct answer *answer);
/*
 * Has the agent run a request in failover-backup, and returns the reply's data.
 */
json_t *backup_work(struct cli *cli, const struct backup_request *request,
    struct answer *answer);
/* Like cli_poll(), but says in the answer that the work goes on. */
bool backup_poll(struct cli *cli, struct polling *polling,
    struct answer *answer);
/*
 * Waits for a backup or a restore test to finish.  Only a run that started
 * after the request in answer was committed counts.
 */
int backup_await(struct cli *cli, const char *what, unsigned number,
    struct answer *answer);
/*
 * Waits a limited time for the result of the first restore test, if one is due.
 */
void backup_await_first_test(struct cli *cli, unsigned number);
/*
 * These functions run "backup list", "backup setup" and "backup off" to the
 * end, and return the exit status.  previews, unless NULL, is added to the JSON
 * output.
 */
int backup_list(struct cli *cli, json_t *previews);
int backup_setup(struct cli *cli);
int backup_off(struct cli *cli);

/* ---- backup_options.c ---- */
/*
 * Adds the values of --option, --credentials, --key-file and --stanza to spec.
 */
int backup_read_access(struct cli *cli, json_t *spec, struct answer *answer);

/* ---- cmd_restore_find.c ---- */
/* Runs `restore --find` and returns its exit status. */
int restore_find(struct cli *cli);

/* ---- table_backup.c ---- */
/*
 * Prints the schedule and the backups of one repository.  repository is an
 * element of backup_state()'s result, merged with that repository's contents.
 */
void table_backups(FILE *out, const json_t *repository,
    const struct table_style *style);

#endif
