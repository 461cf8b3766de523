/*
 * postgres_log_file.h - checks that the logging collector can open its file.
 */
#ifndef FAILOVERD_POSTGRES_LOG_FILE_H
#define FAILOVERD_POSTGRES_LOG_FILE_H

#include <jansson.h>

struct postgres;

/* Like postgres_user_value(), but {name: value} comes first.  Returns value. */
char *postgres_next_value(const struct postgres *pg, const json_t *values,
    const char *name, const char *builtin, char *value, size_t size);

/*
 * A running server accepts any log_directory and log_filename, but does not
 * start again if it cannot open that file.  values is NULL, or {name: value} on
 * top of the server's files.  Returns 0, or -1 with errmsg.  [worker]
 */
int postgres_check_log_file(const struct postgres *pg, const json_t *values,
    char *errmsg);
/* Also checks the server's log and the directories of its sockets.  [worker] */
int postgres_check_outputs(const struct postgres *pg, char *errmsg);

#endif
