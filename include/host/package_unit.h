/*
 * package_unit.h - keeping the systemd units of PostgreSQL's RPM packages,
 * postgresql.service and postgresql-*.service, from starting a server.
 *
 * Only root may disable a unit, and the agent is not root.  So failoverd is
 * installed with a drop-in for these units, by which one does not start while
 * SYSCONFDIR/failoverd/UNIT.disabled exists.  That record is to them what
 * start.conf is to a cluster of Debian's, and names the data directory.
 *
 * Everything goes by the files below root ("" = this host), and may block on a
 * disk.
 */
#ifndef FAILOVERD_PACKAGE_UNIT_H
#define FAILOVERD_PACKAGE_UNIT_H

#include <stdbool.h>

#include "lib/conf.h"

#define PACKAGE_UNIT_MAX	128

enum package_unit_state {
	PACKAGE_UNIT_UNKNOWN,	/* no such unit, or its directory is not told */
	PACKAGE_UNIT_ELSEWHERE,	/* it is of another data directory */
	PACKAGE_UNIT_DEAF,	/* it lacks the drop-in, or we may not write */
	PACKAGE_UNIT_FREE,	/* it would start, and can be disabled */
	PACKAGE_UNIT_DISABLED
};

/* What the unit is to data_dir, whether or not it is enabled. */
enum package_unit_state package_unit_judge(const char *root, const char *unit,
	    const char *data_dir);

/*
 * Replaces unit, "" at first, by the next one of data_dir in that state, in
 * the order of the alphabet.  False: there is no more, and unit is "".
 */
bool	package_unit_next(const char *root, const char *data_dir,
	    enum package_unit_state state, char unit[PACKAGE_UNIT_MAX]);

/* Writes the record.  0, or -1 with errmsg. */
int	package_unit_disable(const char *root, const char *unit,
	    const char *data_dir, char *errmsg);

/*
 * Removes one record of data_dir, whatever has become of its unit since.  1
 * with the name of that; 0: there is none left; -1 with errmsg.
 */
int	package_unit_give_back(const char *root, const char *data_dir,
	    char unit[PACKAGE_UNIT_MAX], char *errmsg);

#endif
