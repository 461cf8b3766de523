/*
 * rule_file.h - reads and replaces this node's pg_hba.conf or pg_ident.conf.
 *
 * All functions block, and return -1 with errmsg set on error.  [worker]
 */
#ifndef FAILOVERD_RULE_FILE_H
#define FAILOVERD_RULE_FILE_H

#include "configuration/configuration.h"
#include "postgres/postgres.h"

/*
 * A rule file being updated.  Each digest covers the cluster-wide rules and the
 * files that they include.
 */
struct rule_file {
	const struct postgres *pg;
	bool ident;
	const char *path;
	/* current contents, or NULL if the file does not exist */
	char *text;
	char digest[CONFIGURATION_HEX_SIZE];
	/* new contents, with the cluster-wide rules merged in */
	char *next;
	char next_digest[CONFIGURATION_HEX_SIZE];
	/* The new contents lack this node's or the primary's references to files. */
	bool drops_includes;
	json_t *values, *objections; /* for trial_start_rules() */
};

/*
 * Reads the rule file.  The caller must call rule_file_close() even on failure.
 */
int rule_file_read(struct rule_file *file, const struct postgres *pg,
    bool ident, char *errmsg);
/*
 * Builds file->next by merging in a rule list from the configuration document,
 * and has PostgreSQL validate the result.  If list is NULL, the present rules
 * are validated.
 */
int rule_file_prepare(struct rule_file *file, const json_t *list, char *errmsg);
/*
 * Makes a backup copy of the file, then writes file->next, unless the file has
 * changed since it was read.
 */
int rule_file_replace(const struct rule_file *file, char *errmsg);
void rule_file_close(struct rule_file *file);

#endif
