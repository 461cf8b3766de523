/*
 * data_rule.h - which entries of a data directory are the database.
 *
 * An entry at the top of a data directory belongs to the database if PostgreSQL
 * or a preloaded extension keeps data under that name.  Every other entry, with
 * all that is below it, belongs to the host: configuration, certificates, logs,
 * and whatever else the administrator has put there.  Rewinds, copies and
 * restores replace the database and leave the host's files alone.
 */
#ifndef FAILOVERD_DATA_RULE_H
#define FAILOVERD_DATA_RULE_H

#include <stdbool.h>
#include <stddef.h>

#define DATA_RULE_MAX	4096

/* What one host's configuration adds to the rule, as text for a file. */
struct data_rule {
	char text[DATA_RULE_MAX];
};

/* Each of these adds a line; one that does not fit is an error (-1). */
/* The host has postgresql.conf and pg_hba.conf, and needs nobody else's. */
int	data_rule_add_configured(struct data_rule *rule);
/* The value of a setting such as shared_preload_libraries. */
int	data_rule_add_libraries(struct data_rule *rule, const char *list);
/* A path, relative to the data directory, that a setting of the host names. */
int	data_rule_add_host_path(struct data_rule *rule, const char *path);

/* path is relative to the data directory; only its first component counts. */
bool	data_rule_is_database(const struct data_rule *rule, const char *path);
bool	data_rule_is_configured(const struct data_rule *rule);
/*
 * Does data_dir get that path from another server?  It gets the database.  A
 * host without a configuration also gets the other entries that it lacks.
 */
bool	data_rule_is_copied(const struct data_rule *rule, const char *data_dir,
	    const char *path);

#endif
