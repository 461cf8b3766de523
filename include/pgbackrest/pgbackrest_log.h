/*
 * pgbackrest_log.h - extracts the warnings from pgBackRest's log output.
 */
#ifndef FAILOVERD_PGBACKREST_LOG_H
#define FAILOVERD_PGBACKREST_LOG_H

#include <stddef.h>

#define PGBACKREST_WARNING_MAX 1024

/*
 * Copies the next warning in *log to text, as one line and without its prefix,
 * and advances *log past the warning.  A truncated warning ends in "...".
 * Returns false if there are no more warnings.
 */
bool pgbackrest_next_warning(const char **log,
    char text[PGBACKREST_WARNING_MAX]);
/* Returns the length in bytes of the warnings at the start of output. */
size_t pgbackrest_log_length(const char *output);
/* Returns true for pgBackRest warnings that are expected and need no action. */
bool pgbackrest_is_harmless(const char *warning);

#endif
