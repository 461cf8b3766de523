/*
 * text.h - text as a terminal shows it: columns and wrapped lines.
 *
 * Pure functions over strings; nothing here knows the cluster.
 */
#ifndef FAILOVERCTL_TEXT_H
#define FAILOVERCTL_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include "core/quantity.h"
#include "core/texts.h"
#include "lib/spelling.h"

/* Columns that UTF-8 text takes (one for each code point). */
size_t	text_columns(const char *text);

/*
 * Copies text into out, shortened in the middle to at most columns with
 * the given ellipsis ("n1.very...example.org").  Returns out.
 */
char	*text_shorten(char *out, size_t size, const char *text,
	    size_t columns, const char *ellipsis);

/*
 * Prints text broken at blanks so that no line exceeds width; lines after
 * the first begin with indent blanks.  Ends with a newline.  A single word
 * that is wider (a command to copy, a path) is never broken.
 */
void	text_wrap(FILE *out, size_t width, size_t indent, const char *text);

#endif
