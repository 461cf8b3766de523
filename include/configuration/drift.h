/*
 * drift.h - finds configuration differences between two nodes.
 *
 * A node describes itself in a summary, a JSON object:
 *   "settings"	{name: {"text", "value", "default", "is_default", "own"}}
 *		for the settings in the user's files;
 *		absent if the files contain an error
 *   "pg_hba.conf", "pg_ident.conf"	[[digest, line, rejects]] of shared rules
 *   "missing"	{"extension NAME" or "library NAME": true}
 *   "changed", "unused"	{description: true} of collations that have another
 *		version than the recorded one, with and without indexes
 *   "unrecorded"	the same of databases that have no recorded version
 *   "sorting"	{"DATABASE/COLLATION": version} of those that indexes use, by OID
 *   "libc"	the version of the C library
 *   "edited_us"	when one of the files was last changed
 */
#ifndef FAILOVERD_DRIFT_H
#define FAILOVERD_DRIFT_H

#include <jansson.h>

#include "core/report.h"
#include "postgres/postgres.h"

/* ---- drift_settings.c ---- */

/* Query for the settings in the user's files.  $1 is the path of owned.conf. */
extern const char drift_settings_sql[];
#define DRIFT_SETTINGS_COLUMNS 7
/*
 * Builds the "settings" object of a summary from the rows of
 * drift_settings_sql.  Returns NULL if the files contain an error.  The caller
 * owns the result.
 */
json_t *drift_settings(int row_count, const char *const *rows);
/*
 * Adds {name: {"from", "to"}} to differences for each setting that the node
 * "other" would have to change to match the node "model".
 */
void drift_compare_settings(json_t *model, json_t *other, json_t *differences);
/* ---- drift.c ---- */

/*
 * Builds a summary's rule list from the text of pg_hba.conf or pg_ident.conf.
 * Returns NULL if the text cannot be parsed.  The caller owns the result.
 */
json_t *drift_rules(const char *text, bool ident);
/* Compares two summaries.  The caller fills in epoch and predates_primary. */
void drift_compare(json_t *primary, json_t *standby,
    struct report_differences *found);
/*
 * Names the collations that have changed on a node, or writes "".  "primary"
 * may be NULL.  Returns true if the node has such indexes and the primary none.
 */
bool drift_name_collations(json_t *primary, json_t *node, char *text,
    size_t size);
/*
 * These two functions write a warning to text: the first about differing rules
 * and settings, the second about missing files.  They return false if there is
 * nothing to warn about.  "standbys" names the "count" nodes that share the
 * differences.
 */
bool drift_describe(const struct report_differences *found, const char *primary,
    const char *standbys, unsigned count, char text[ERRMSG_MAX]);
bool drift_describe_missing(const struct report_differences *found,
    const char *standbys, char text[ERRMSG_MAX]);

/* ---- drift_host.c: functions that block ---- */

/*
 * Adds both rule lists and "edited_us" to a summary.  pg_hba.conf is left out
 * if it contains errors.
 */
void drift_add_files(const struct postgres *pg, bool hba_is_wrong,
    json_t *summary);
/*
 * Searches as many databases as possible in about one second for missing
 * extensions and libraries, starting with the least recently scanned.  Results
 * accumulate in "scanned", an object that the caller keeps between calls.
 * "first" is the database to connect to for listing the databases.
 */
void drift_scan_databases(const struct postgres *pg, const char *first,
    json_t *scanned);
/* Adds the results of drift_scan_databases() to a summary. */
void drift_add_scanned(json_t *scanned, json_t *summary);
/*
 * Puts what that scan says of indexes into a part that is all zero.  Returns false
 * unless every database has been scanned.
 */
bool drift_find_indexes(json_t *scanned, struct report_integrity *part);
/*
 * Returns true if the executable of process pid has been replaced since the
 * process started.
 */
bool drift_program_is_replaced(pid_t pid);

/*
 * Returns true for a path that decides which client certificates are accepted.
 * Each host may have its own path, but all nodes should have one or none.
 */
bool drift_is_trust_file(const char *name);

#endif
