/*
 * primary_change.h - warns about the replication slots and unlogged data that
 * would be lost when a command replaces or restarts the primary.
 *
 * The coordinator determines the losses and writes the messages.  cli_call()
 * stores the coordinator's latest report in cli->losses, and cli_finish() adds
 * it to the JSON output.
 */
#ifndef FAILOVERCTL_PRIMARY_CHANGE_H
#define FAILOVERCTL_PRIMARY_CHANGE_H

#include "cli.h"

/* Prints the warnings in cli->losses on stderr. */
void primary_change_show(const struct cli *cli);

/*
 * Adds the result of the dry run to the arguments of the real request.  As a
 * result, warnings about lost slots or data are not repeated, and if the dry
 * run announced a restart without a switchover, no switchover is done.  Returns
 * args.
 */
json_t *primary_change_args(const struct cli *cli, json_t *args);

/*
 * The first function prints how all nodes would be restarted and what would be
 * lost; the second prints what would be lost by accepting a restored copy.
 * Both return 0, or -1 with the answer set if the user pressed ^C.
 */
int primary_change_preview_restart(struct cli *cli, struct answer *answer);
int primary_change_preview_restore(struct cli *cli, struct answer *answer);

/*
 * Restarts PostgreSQL on all nodes, or only where a setting waits for that, and
 * waits for the restart to finish.  Returns 0, or -1 with the error in answer.
 */
int primary_change_restart(struct cli *cli, bool only_pending,
    struct answer *answer);

#endif
