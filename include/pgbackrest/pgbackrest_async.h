/*
 * pgbackrest_async.h - removes pgBackRest's archive-async option from an
 * archive_command.
 */
#ifndef FAILOVERD_PGBACKREST_ASYNC_H
#define FAILOVERD_PGBACKREST_ASYNC_H

/*
 * This environment variable overrides pgBackRest's configuration files, but not
 * its command line.
 */
#define PGBACKREST_ASYNC_VARIABLE "PGBACKREST_ARCHIVE_ASYNC"

/*
 * Turns off asynchronous archiving in a shell command.  If the command runs
 * archive-push, removes --archive-async and also --spool-path, which pgBackRest
 * rejects without --archive-async.  An assignment to PGBACKREST_ARCHIVE_ASYNC
 * is changed to "n".
 */
void pgbackrest_remove_async(char *command);

#endif
