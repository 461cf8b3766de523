/*
 * quote.h - puts a text in single quotes for the program that will read it.
 */
#ifndef FAILOVERD_QUOTE_H
#define FAILOVERD_QUOTE_H

#include <stddef.h>

enum quoting {
	QUOTE_SETTING,	/* a value in postgresql.conf */
	QUOTE_CONNINFO, /* a value in a libpq connection string */
	QUOTE_SHELL,	/* one word of a shell command */
	QUOTE_ARCHIVE,	/* the same where PostgreSQL first expands "%" */
	QUOTE_NONE
};

/*
 * Like snprintf(), returns the length of the whole result, of which out gets
 * what fits.  out may be NULL if size is 0.
 */
size_t quote_text(enum quoting quoting, const char *text, char *out,
    size_t size);
/* Returns QUOTE_NONE for a word that the shell and libpq take as it is. */
enum quoting quote_if_needed(enum quoting quoting, const char *text);

#endif
