/*
 * backup_adopt.h - the part of backup setup that handles --adopt.
 */
#ifndef FAILOVERCTL_BACKUP_ADOPT_H
#define FAILOVERCTL_BACKUP_ADOPT_H

#include "backup_cli.h"

/* All members are NULL without --adopt. */
struct backup_adoption {
	json_t *report;	   /* see pgbackrest_adopt.h */
	json_t *spec;	   /* the setup according to the files alone */
	const char *taken; /* location of the other repository, or "" */
};

/*
 * Fills spec from the configuration files.  place is the command's argument, or
 * NULL.  Returns -1 and sets the answer on failure.
 */
int backup_adopt_read(struct backup_adoption *adoption, struct cli *cli,
    const char *place, const char *taken, json_t *spec, struct answer *answer);
/*
 * Completes the report once spec is final.  before is the current setup of the
 * same repository, or NULL.
 */
void backup_adopt_finish(struct backup_adoption *adoption,
    const struct cli *cli, const json_t *spec, const json_t *before);
/* Lists the options on stderr. */
void backup_adopt_print(const struct backup_adoption *adoption);
void backup_adopt_free(struct backup_adoption *adoption);

#endif
