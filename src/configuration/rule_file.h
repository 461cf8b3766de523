/*
 * rule_file.h - this node's own pg_hba.conf or pg_ident.conf.
 *
 * All functions block, and return -1 with errmsg on an error.  [worker]
 */
#ifndef FAILOVERD_RULE_FILE_H
#define FAILOVERD_RULE_FILE_H

#include "configuration/configuration.h"
#include "postgres/postgres.h"

/* A digest covers the shared rules, with the files that they include. */
struct rule_file {
	const struct postgres *pg;
	bool ident;
	const char *path;
	char *text;			/* NULL: there is no such file */
	char digest[CONFIGURATION_HEX_SIZE];
	char *next;			/* the text with the cluster's list */
	char next_digest[CONFIGURATION_HEX_SIZE];
};

/* Whatever this returns, rule_file_close() follows. */
int	rule_file_read(struct rule_file *file, const struct postgres *pg,
	    bool ident, char *errmsg);
/* Makes file->next from that list of a document, and has PostgreSQL check it. */
int	rule_file_prepare(struct rule_file *file, const json_t *list,
	    char *errmsg);
/* Keeps a copy, and writes file->next unless the file has changed meanwhile. */
int	rule_file_replace(const struct rule_file *file, char *errmsg);
void	rule_file_close(struct rule_file *file);

#endif
