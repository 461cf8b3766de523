/*
 * pgbackrest_async.h - takes archive-async out of an archive_command.
 */
#ifndef FAILOVERD_PGBACKREST_ASYNC_H
#define FAILOVERD_PGBACKREST_ASYNC_H

/* Overrides pgBackRest's configuration files, but not its command line. */
#define PGBACKREST_ASYNC_VARIABLE	"PGBACKREST_ARCHIVE_ASYNC"

/*
 * If the shell command has an archive-push, removes --archive-async from it,
 * and --spool-path, which pgBackRest refuses without that.  An assignment to
 * the variable is changed to "n".
 */
void	pgbackrest_remove_async(char *command);

#endif
