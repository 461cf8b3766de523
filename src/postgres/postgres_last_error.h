/*
 * postgres_last_error.h - finds the error with which PostgreSQL exited in its
 * log.
 */
#ifndef FAILOVERD_POSTGRES_LAST_ERROR_H
#define FAILOVERD_POSTGRES_LAST_ERROR_H

#include "core/limits.h"
#include "lib/conf.h"

struct postgres_last_error {
	/* SQLSTATE, or "" if it was not logged */
	char code[6];
	/* error message, or "" if none was found */
	char text[TEXT_MAX_LEN + 1];
	/* first quoted path in the message, or "" */
	char path[CONF_PATH_MAX];
};

/*
 * Finds the error that ended the last start in a log, preferring the startup
 * process's error.  SQLSTATEs are logged only if log_error_verbosity is
 * verbose.
 */
void postgres_find_last_error(const char *log,
    struct postgres_last_error *words);

/*
 * Returns true if the error is caused by the host or the configuration, such as
 * a full disk, a missing directory, library or permission, or a killed process.
 * A new clone would fail in the same way.  Returns false if the SQLSTATE is
 * unknown.
 */
bool postgres_is_host_error(const struct postgres_last_error *words,
    const char *data_dir);

#endif
