/*
 * pgbackrest_adopt.h - what becomes of each option of an adopted pgBackRest
 * configuration.
 */
#ifndef FAILOVERD_PGBACKREST_ADOPT_H
#define FAILOVERD_PGBACKREST_ADOPT_H

#include "backup/pgbackrest_conf.h"

/* Each member may be "". */
struct pgbackrest_choice {
	const char *stanza;	/* needed if there are several */
	const char *place;	/* the repository at this location is wanted */
	const char *taken;	/* the cluster already has this repository */
};

/*
 * Sets "place", "stanza", "options" and "secrets" of spec.  Returns a report
 * without secrets, which the caller owns, or NULL with errmsg:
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
json_t	*pgbackrest_adopt(const struct pgbackrest_conf *conf,
	    const struct pgbackrest_choice *choice, json_t *spec, char *errmsg);

/* Corrects the report for what differs between the adopted and final spec. */
void	pgbackrest_adopt_override(json_t *report, const json_t *adopted,
	    const json_t *final);

#endif
