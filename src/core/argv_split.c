/*
 * argv_split.c - a command as one line, split into arguments without a shell.
 */
#include "core/argv_split.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

/* One word from *line to *out; false: a quote has no other half. */
static bool
take_word(const char **line, char **out)
{
	const char *p = *line;
	bool quoted = false;

	for (; *p != '\0' && (quoted || *p != ' '); p++) {
		if (*p == '"')
			quoted = !quoted;
		else {
			if (quoted && *p == '\\' && (p[1] == '"' ||
			    p[1] == '\\'))
				p++;
			*(*out)++ = *p;
		}
	}
	*(*out)++ = '\0';
	*line = p;
	return !quoted;
}

int
words_split(const char *line, struct words *words, char *errmsg)
{
	char *out = words->text;

	memset(words, 0, sizeof(*words));
	if (strlen(line) > WORDS_LINE_MAX) {
		snprintf(errmsg, ERRMSG_MAX, "it is longer than %d bytes",
		    WORDS_LINE_MAX);
		return -1;
	}
	for (line += strspn(line, " "); *line != '\0';
	    line += strspn(line, " ")) {
		if (words->count == WORDS_MAX) {
			snprintf(errmsg, ERRMSG_MAX, "it has more than %d "
			    "words", WORDS_MAX);
			return -1;
		}
		words->argv[words->count++] = out;
		if (!take_word(&line, &out)) {
			snprintf(errmsg, ERRMSG_MAX, "it has an unmatched "
			    "double quote");
			return -1;
		}
	}
	if (words->count > 0 && words->argv[0][0] == '/')
		return 0;
	snprintf(errmsg, ERRMSG_MAX, "it must start with the absolute path of "
	    "a program, because no shell is used");
	return -1;
}
