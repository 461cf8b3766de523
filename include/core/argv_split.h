/*
 * argv_split.h - a command as one line, split into arguments without a shell.
 *
 * Blanks part the words; "..." keeps them, and there \" and \\ stand for " and
 * \.  Nothing else has a meaning: no variable, no pattern, no redirection.
 * Pure.
 */
#ifndef FAILOVERD_ARGV_SPLIT_H
#define FAILOVERD_ARGV_SPLIT_H

#include "core/limits.h"

#define WORDS_MAX	32
#define WORDS_LINE_MAX	1023

struct words {
	char text[WORDS_LINE_MAX + 1];
	const char *argv[WORDS_MAX + 1];	/* into text; NULL at the end */
	unsigned count;
};

/* -1: it has none, too many, a quote without its other half, or the first is
 * no absolute path. */
int	words_split(const char *line, struct words *words, char *errmsg);

#endif
