/*
 * since_initdb.h - checks whether a data directory is unused since initdb.
 *
 * Debian's packages create a cluster as soon as they are installed.  If no user
 * has ever created anything in that cluster, failoverd may use or replace it.
 * Otherwise the cluster must be left alone.
 */
#ifndef FAILOVERD_SINCE_INITDB_H
#define FAILOVERD_SINCE_INITDB_H

/*
 * Returns true if data_dir has only the three default databases and the
 * superuser, and no user's object, slot or setting.  Configuration outside the
 * directory, as in /etc/postgresql, is ignored.  Otherwise returns false, and
 * why says what was found or what could not be checked.  A running server is
 * queried as superuser over its socket.  Nothing is changed.  [worker]
 */
bool is_unused_since_initdb(const char *data_dir, const char *bin_dir,
    const char *superuser, char *why);
/* Returns true if files show a user's table, database or tablespace.  [worker] */
bool has_tables_since_initdb(const char *data_dir);

#endif
