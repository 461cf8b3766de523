/*
 * layout.h - where the packages of this host keep PostgreSQL.
 *
 *                programs                    data
 *   Debian       /usr/lib/postgresql/NN/bin  /var/lib/postgresql/NN/main
 *   PGDG's RPMs  /usr/pgsql-NN/bin           /var/lib/pgsql/NN/data
 *   RHEL's own   /usr/bin                    /var/lib/pgsql/data
 *
 * They are looked for in this order, below root ("" = this host).  A version
 * counts if it has a server: the package of a client makes the same directory.
 * major 0 stands for the newest one.
 */
#ifndef FAILOVERD_LAYOUT_H
#define FAILOVERD_LAYOUT_H

#include <stdbool.h>

#include "lib/conf.h"

/* Is there a program "postgres" in it? */
bool	layout_has_server(const char *bin_dir);

/* The programs of that version.  RHEL's own are not meant: PATH has them. */
bool	layout_find_programs(const char *root, unsigned major,
	    char bin_dir[CONF_PATH_MAX]);

/*
 * Where its data belong, whether or not they are there.  RHEL's own package
 * does not tell its version by a name, and answers for every one.
 */
bool	layout_find_data(const char *root, unsigned major,
	    char data_dir[CONF_PATH_MAX]);

#endif
