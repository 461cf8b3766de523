/*
 * postgres_alone.h - records how a PostgreSQL without a guard was started, so
 * that it can be started the same way if its adoption fails or is undone.
 *
 * postgres_stop_alone() and postgres_start_alone() in postgres.h use this
 * record.  The functions run in a libuv worker and return 0, or -1 with errmsg.
 */
#ifndef FAILOVERD_POSTGRES_ALONE_H
#define FAILOVERD_POSTGRES_ALONE_H

#include <stddef.h>

#include "host/package_unit.h"
#include "postgres/postgres.h"

#define ALONE_UNIT_MAX PACKAGE_UNIT_MAX

/*
 * Records the running server's program, arguments, environment, log file and
 * systemd unit in STATE_DIR/ran.before-failoverd, replacing any older record.
 * If no server is running, the record is removed.
 */
int postgres_note_alone(const struct postgres *pg, char *errmsg);
int postgres_forget_alone(const struct postgres *pg, char *errmsg);
/* Returns true if postgres_note_alone() has recorded a running server. */
bool postgres_ran_alone(const struct postgres *pg);

/* Finds the value, if any, that the recorded command line gives a setting. */
bool postgres_option_before(const struct postgres *pg, const char *name,
    char *value, size_t size);
/*
 * Appends "-c option" to the recorded command line, overriding earlier options.
 */
int postgres_add_option(const struct postgres *pg, const char *option,
    char *errmsg);

/*
 * Finds the systemd unit that runs the server with this pid; "" if none does.
 */
void postgres_unit_of(pid_t pid, char unit[ALONE_UNIT_MAX]);
/* Returns true if the unit would restart its server after a clean shutdown. */
bool postgres_unit_restarts(const char *unit);
/*
 * Finds the recorded systemd unit or, if there is no record, a unit that
 * failoverd has disabled.
 */
void postgres_unit_before(const struct postgres *pg, char unit[ALONE_UNIT_MAX]);

/*
 * Formats the shell command with which the PostgreSQL user can start the server
 * as it ran before.
 */
void postgres_start_command(const struct postgres *pg, char *text, size_t size);

/*
 * Gives this process, and so its children, the environment that the adopted
 * server had, plus the variables in Debian's "environment" file.  Archive
 * commands depend on them.  Call this in the main loop or before it starts.
 */
void postgres_take_environment(const struct postgres *pg);

#endif
