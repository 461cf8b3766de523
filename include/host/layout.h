/*
 * layout.h - finds the directories in which packages install PostgreSQL.
 *
 *                programs                    data
 *   Debian       /usr/lib/postgresql/NN/bin  /var/lib/postgresql/NN/main
 *   PGDG's RPMs  /usr/pgsql-NN/bin           /var/lib/pgsql/NN/data
 *   RHEL's own   /usr/bin                    /var/lib/pgsql/data
 *
 * The layouts are searched in this order, below root ("" for the real root
 * directory).  A version counts only if its server is installed, because a
 * client package creates the same directory.  A major of 0 means the newest.
 */
#ifndef FAILOVERD_LAYOUT_H
#define FAILOVERD_LAYOUT_H

#include "lib/conf.h"

/* Returns whether bin_dir contains an executable named "postgres". */
bool layout_has_server(const char *bin_dir);

/*
 * Finds the bin directory of a PostgreSQL major version.  RHEL's own package is
 * not considered, because its programs are in PATH.
 */
bool layout_find_programs(const char *root, unsigned major,
    char bin_dir[CONF_PATH_MAX]);

/*
 * Finds the default data directory of a major version, whether or not the
 * directory exists.  The paths of RHEL's own package contain no version, so
 * that package matches every version.
 */
bool layout_find_data(const char *root, unsigned major,
    char data_dir[CONF_PATH_MAX]);

#endif
