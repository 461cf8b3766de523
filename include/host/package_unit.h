/*
 * package_unit.h - prevents the systemd units of PostgreSQL's RPM packages,
 * postgresql.service and postgresql-*.service, from starting a server.
 *
 * Only root may disable a unit, and the agent does not run as root.  Therefore
 * failoverd installs a drop-in that keeps such a unit from starting while the
 * file SYSCONFDIR/failoverd/UNIT.disabled exists.  This file, called the
 * record, names the data directory and plays the role of Debian's start.conf.
 *
 * All functions inspect only files below root ("" for the real root directory),
 * and may block on disk I/O.
 */
#ifndef FAILOVERD_PACKAGE_UNIT_H
#define FAILOVERD_PACKAGE_UNIT_H

#include "lib/conf.h"

#define PACKAGE_UNIT_MAX 128

enum package_unit_state {
	/* no such unit, or its data directory cannot be determined */
	PACKAGE_UNIT_UNKNOWN,
	/* the unit starts a different data directory */
	PACKAGE_UNIT_OTHER_DATA,
	/*
	 * The unit cannot be disabled, because the drop-in is missing or the
	 * agent may not write the UNIT.disabled file.
	 */
	PACKAGE_UNIT_UNCONTROLLED,
	/*
	 * the unit could start the server, and the agent can disable the unit
	 */
	PACKAGE_UNIT_STARTABLE,
	PACKAGE_UNIT_DISABLED
};

/*
 * Returns the state of a unit with respect to data_dir, regardless of whether
 * the unit is enabled in systemd.
 */
enum package_unit_state package_unit_judge(const char *root, const char *unit,
    const char *data_dir);

/*
 * Iterates in alphabetical order over the units of data_dir that are in the
 * given state.  Pass "" in unit to start; each call stores the next name there.
 * After the last unit, returns false and sets unit to "".
 */
bool package_unit_next(const char *root, const char *data_dir,
    enum package_unit_state state, char unit[PACKAGE_UNIT_MAX]);

/*
 * Disables a unit by writing its UNIT.disabled file.  Returns 0, or -1 with
 * errmsg set.
 */
int package_unit_disable(const char *root, const char *unit,
    const char *data_dir, char *errmsg);

/*
 * Removes one UNIT.disabled file that names data_dir, even if the unit has
 * since been changed or removed.  Returns 1 and stores the name of the unit, 0
 * if no such file is left, or -1 with errmsg set.
 */
int package_unit_hand_back(const char *root, const char *data_dir,
    char unit[PACKAGE_UNIT_MAX], char *errmsg);

#endif
