/*
 * data_rule.h - decides which entries of a data directory belong to the
 * database.
 *
 * An entry at the top of a data directory belongs to the database if PostgreSQL
 * or a preloaded extension keeps data under that name.  Every other entry, with
 * all that is below it, belongs to the host: configuration, certificates, logs,
 * and whatever else the administrator has put there.  Rewinds, copies and
 * restores replace the database and leave the host's files alone.
 */
#ifndef FAILOVERD_DATA_RULE_H
#define FAILOVERD_DATA_RULE_H

#include <stddef.h>

#define DATA_RULE_MAX 4096

/* The host-specific part of the rule, as text that can be stored in a file. */
struct data_rule {
	char text[DATA_RULE_MAX];
};

/*
 * The data_rule_add_*() functions add lines, and return -1 if the rule is full.
 */
/*
 * Records that the host has its own postgresql.conf and pg_hba.conf, so that it
 * needs no configuration files from another server.
 */
int data_rule_add_configured(struct data_rule *rule);
/* Adds the libraries listed in a setting such as shared_preload_libraries. */
int data_rule_add_libraries(struct data_rule *rule, const char *list);
/*
 * Adds a path, relative to the data directory, that one of the host's settings
 * names.  The path then counts as a host file.
 */
int data_rule_add_host_path(struct data_rule *rule, const char *path);

/*
 * Returns true if a path, relative to the data directory, belongs to the
 * database.  Only the first component of the path is examined.
 */
bool data_rule_is_database(const struct data_rule *rule, const char *path);
bool data_rule_is_configured(const struct data_rule *rule);
/*
 * Returns true if the path is to be copied from another server into data_dir.
 * Database files are always copied.  A host without a configuration also gets
 * the other entries that it does not have yet.
 */
bool data_rule_is_copied(const struct data_rule *rule, const char *data_dir,
    const char *path);

#endif
