/*
 * backup_cli.h - what the commands about backups share.
 *
 * Whatever returns -1 or NULL has set the answer.
 */
#ifndef FAILOVERCTL_BACKUP_CLI_H
#define FAILOVERCTL_BACKUP_CLI_H

#include "backup/messages.h"
#include "cli.h"
#include "lib/json_text.h"
#include "net/control.h"

#define BACKUP_POLL_MS	100

/* ---- cmd_backup.c ---- */
/* The repositories and the restored copy, as node (NULL = this one) knows them. */
json_t	*backup_state(struct cli *cli, const char *node, struct answer *answer);
/* Has failover-backup find something out; takes args, returns its data. */
json_t	*backup_work(struct cli *cli, const struct backup_request *request,
	    struct answer *answer);
/* Between two looks at work that goes on without us. */
int	backup_pause(struct cli *cli, struct answer *answer);
/* Until a "backup" or a "test" that began after the answer agreed has ended. */
int	backup_await(struct cli *cli, const char *what, unsigned number,
	    struct answer *answer);
/* Waits a while for the result of the first restore test, if one is due. */
void	backup_await_first_test(struct cli *cli, unsigned number);
/* Each ends the command.  previews, unless NULL, is added to the JSON. */
int	backup_list(struct cli *cli, json_t *previews);
int	backup_setup(struct cli *cli);
int	backup_off(struct cli *cli);

/* ---- backup_options.c ---- */
/* Adds what --option, --credentials, --key-file and --stanza say to spec. */
int	backup_read_access(struct cli *cli, json_t *spec, struct answer *answer);
/* Its object of that name, which is made if it has none. */
json_t	*backup_part(json_t *spec, const char *name);

/* ---- cmd_restore_find.c ---- */
/* Ends the command. */
int	restore_find(struct cli *cli);

/* ---- table_backup.c ---- */
/* One of backup_state()'s repositories, with what "list" has added. */
void	table_backups(FILE *out, const json_t *repository,
	    const struct table_style *style);

#endif
