/*
 * postgres_words.h - what a PostgreSQL that ended by itself has said last.
 */
#ifndef FAILOVERD_POSTGRES_WORDS_H
#define FAILOVERD_POSTGRES_WORDS_H

#include <stdbool.h>

#include "core/limits.h"
#include "lib/conf.h"

struct postgres_words {
	char code[6];			/* SQLSTATE, "" = it is not said */
	char text[TEXT_MAX_LEN + 1];	/* "" = nothing of it is known */
	char path[CONF_PATH_MAX];	/* the first that text names, or "" */
};

/*
 * Of the last start in a log, which is cut into lines.  The error that counts is
 * the startup process's; codes are there when log_error_verbosity is verbose.
 */
void	postgres_find_words(char *log, struct postgres_words *words);

/*
 * Is that an error of the host or of a configuration: a full disk, a directory,
 * library or permission that is missing, a process that was killed?  Another
 * copy of the data would end in the same way.  Without a code nobody knows, and
 * it is false.
 */
bool	postgres_is_of_host(const struct postgres_words *words,
	    const char *data_dir);

#endif
