/*
 * pgbackrest_log.h - finds the warnings in what pgBackRest has logged.
 */
#ifndef FAILOVERD_PGBACKREST_LOG_H
#define FAILOVERD_PGBACKREST_LOG_H

#include <stdbool.h>
#include <stddef.h>

#define PGBACKREST_WARNING_MAX	1024

/*
 * Copies the next warning in *log to text, as one line and without its prefix,
 * and moves *log past it.  One that is too long ends in "...".  Returns false
 * if there is none.
 */
bool	pgbackrest_next_warning(const char **log,
	    char text[PGBACKREST_WARNING_MAX]);
/* The length of the warnings at the beginning of output. */
size_t	pgbackrest_log_length(const char *output);
/* True for the few warnings that are expected and need no action. */
bool	pgbackrest_is_harmless(const char *warning);

#endif
