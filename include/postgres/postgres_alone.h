/*
 * postgres_alone.h - how a PostgreSQL that no guard holds was running, so that
 * it runs so again when its adoption comes to nothing, or is taken back.
 *
 * postgres_stop_alone() and postgres_start_alone() of postgres.h go by it.
 * Everything here is for a libuv worker; 0, or -1 with errmsg.
 */
#ifndef FAILOVERD_POSTGRES_ALONE_H
#define FAILOVERD_POSTGRES_ALONE_H

#include <stdbool.h>
#include <stddef.h>

#include "host/package_unit.h"
#include "postgres/postgres.h"

#define ALONE_UNIT_MAX	PACKAGE_UNIT_MAX

/*
 * Notes program, arguments, environment, log file and systemd unit of the
 * server that runs now, in STATE_DIR/ran.before-failoverd.  Of none that runs
 * there is no note.  An older note is replaced.
 */
int	postgres_note_alone(const struct postgres *pg, char *errmsg);
int	postgres_forget_alone(const struct postgres *pg, char *errmsg);
/* Is there a note? */
bool	postgres_ran_alone(const struct postgres *pg);

/* Finds the value that the noted command line gives a setting, if any. */
bool	postgres_option_before(const struct postgres *pg, const char *name,
	    char *value, size_t size);
/* Appends "-c option" to the noted command line, where it beats earlier ones. */
int	postgres_add_option(const struct postgres *pg, const char *option,
	    char *errmsg);

/* The systemd unit whose server that process is; "" = of none. */
void	postgres_unit_of(pid_t pid, char unit[ALONE_UNIT_MAX]);
/* Would it start its server again after a stop in order? */
bool	postgres_unit_restarts(const char *unit);
/* The one that is noted; without a note, one that we have disabled. */
void	postgres_unit_before(const struct postgres *pg,
	    char unit[ALONE_UNIT_MAX]);

/* What starts it as it ran before, to be typed by PostgreSQL's own user. */
void	postgres_start_command(const struct postgres *pg, char *text,
	    size_t size);

/*
 * Gives this process, and with it whatever it starts, the environment that the
 * adopted server had, and what Debian's file "environment" says: archive
 * commands rest on it.  In the loop, or before it.
 */
void	postgres_take_environment(const struct postgres *pg);

#endif
