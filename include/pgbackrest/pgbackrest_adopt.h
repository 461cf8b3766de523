/*
 * pgbackrest_adopt.h - converts an existing pgBackRest configuration for use by
 * failoverd, and reports the outcome for each option.
 */
#ifndef FAILOVERD_PGBACKREST_ADOPT_H
#define FAILOVERD_PGBACKREST_ADOPT_H

#include "pgbackrest/pgbackrest_conf.h"

/* Selects the stanza and the repository to adopt.  Each member may be "". */
struct pgbackrest_choice {
	const char *stanza; /* required if there are several stanzas */
	const char *place;  /* location of the repository to prefer */
	/* location of a repository that the cluster already uses */
	const char *taken;
};

/*
 * Adopts one repository of conf by setting "place", "stanza", "options" and
 * "secrets" in spec.  Returns NULL with errmsg set, or a report that the caller
 * owns.  The report contains no secrets and has these members:
 *
 *	"repo"		the number of the adopted repository
 *	"encrypted"	whether that repository needs a key
 *	"other_repos"	{"repoN": LOCATION}
 *	"warnings"	strings
 *	"options"	for each line: "file", "line", "section", "option",
 *			"value" (unless it may be a secret), "outcome" ("kept",
 *			"translated" or "not kept"), "note", and "kept_as"
 *			(the name in spec, if there is one)
 */
json_t *pgbackrest_adopt(const struct pgbackrest_conf *conf,
    const struct pgbackrest_choice *choice, json_t *spec, char *errmsg);

/*
 * Updates the adoption report for options that the command line has overridden,
 * that is, where the final spec differs from the adopted spec.
 */
void pgbackrest_adopt_override(json_t *report, const json_t *adopted,
    const json_t *final);

#endif
