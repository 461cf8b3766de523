/*
 * server_log.h - copies PostgreSQL's log to the standard error of a container.
 */
#ifndef FAILOVERD_SERVER_LOG_H
#define FAILOVERD_SERVER_LOG_H

#include "lib/conf.h"

/*
 * Copies from now until the process exits.  Does nothing outside a container, or
 * if postgresql.log_file is set, or if standard error is itself a file.
 */
void server_log_follow(const struct conf *conf);
/* Waits briefly for the last lines.  exit() does so by itself, but not _exit(). */
void server_log_finish(void);

#endif
