/*
 * backup_adopt.h - the part of backup setup that handles --adopt.
 */
#ifndef FAILOVERCTL_BACKUP_ADOPT_H
#define FAILOVERCTL_BACKUP_ADOPT_H

#include "backup_cli.h"

/*
 * The pgBackRest configuration that "backup setup --adopt" takes over.  All
 * members are NULL if --adopt was not given.
 */
struct backup_adoption {
	/* how each option is handled; see pgbackrest_adopt.h */
	json_t *report;
	/*
	 * repository setup as read from the configuration files, before
	 * command-line options are applied
	 */
	json_t *spec;
	/* location of the repository that the cluster already has, or "" */
	const char *taken;
};

/*
 * Fills the repository setup (spec) from pgBackRest's configuration files.
 * place is the repository location given on the command line, or NULL.  Returns
 * -1 and sets the answer on failure.
 */
int backup_adopt_read(struct backup_adoption *adoption, struct cli *cli,
    const char *place, const char *taken, json_t *spec, struct answer *answer);
/*
 * Completes the report on the adopted pgBackRest options, once the repository
 * setup (spec) is final.  before is the current setup of the same repository,
 * or NULL.
 */
void backup_adopt_finish(struct backup_adoption *adoption,
    const struct cli *cli, const json_t *spec, const json_t *before);
/* Prints on stderr how each adopted pgBackRest option is handled. */
void backup_adopt_print(const struct backup_adoption *adoption);
void backup_adopt_free(struct backup_adoption *adoption);

#endif
