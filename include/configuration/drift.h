/*
 * drift.h - in what the PostgreSQL configurations of two nodes differ.
 *
 * A node describes itself in a summary, a JSON object:
 *   "settings"	{name: {"text", "value", "default", "is_default", "own"}} of
 *		what the user's files set; missing while they have an error
 *   "pg_hba.conf", "pg_ident.conf"	[[digest, line, rejects]] of shared rules
 *   "missing"	{"extension NAME" or "library NAME": true}
 *   "edited_us"	when one of the files was last changed
 */
#ifndef FAILOVERD_DRIFT_H
#define FAILOVERD_DRIFT_H

#include <jansson.h>

#include "core/report.h"
#include "postgres/postgres.h"

/* ---- drift_settings.c ---- */

/* $1 is the path of owned.conf. */
extern const char drift_settings_sql[];
#define DRIFT_SETTINGS_COLUMNS	7
/* "settings" from the rows of that query, or NULL.  The caller owns it. */
json_t	*drift_settings(int row_count, const char *const *rows);
/*
 * Adds to differences {name: {"from", "to"}} for each setting that the other
 * node would have to change to equal the model.
 */
void	drift_compare_settings(json_t *model, json_t *other, json_t *differences);
/* The value, or "[secret]" if it may hold a password. */
const char *drift_shown_value(const char *name, const char *value);

/* ---- drift.c ---- */

/* One of the two lists of a summary, or NULL.  The caller owns it. */
json_t	*drift_rules(const char *text, bool ident);
/* Compares two summaries.  The caller fills in epoch and predates_primary. */
void	drift_compare(json_t *primary, json_t *standby,
	    struct report_differences *found);
/*
 * A sentence about rules and settings, or about missing files; false if there
 * is nothing to say.  standbys names count nodes that all have that result.
 */
bool	drift_describe(const struct report_differences *found,
	    const char *primary, const char *standbys, unsigned count,
	    char text[ERRMSG_MAX]);
bool	drift_describe_missing(const struct report_differences *found,
	    const char *standbys, char text[ERRMSG_MAX]);

/* ---- drift_host.c; these block ---- */

/* Adds the two lists and "edited_us".  A wrong pg_hba.conf is left out. */
void	drift_add_files(const struct postgres *pg, bool hba_is_wrong,
	    json_t *summary);
/*
 * Looks into as many databases as it can in a second or so, those first that
 * it has not seen for longest.  scanned is an object that the caller keeps,
 * and first is a database in which the others can be listed.
 */
void	drift_scan_databases(const struct postgres *pg, const char *first,
	    json_t *scanned);
/* "missing" from that object.  The caller owns it. */
json_t	*drift_missing(json_t *scanned);
/* Has the program file of that process been replaced since it started? */
bool	drift_program_is_replaced(pid_t pid);

#endif
