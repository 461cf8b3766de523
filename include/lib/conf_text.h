/*
 * conf_text.h - the text of a configuration file, as editors leave it, and
 * what is wrong with it in words.
 */
#ifndef FAILOVERD_CONF_TEXT_H
#define FAILOVERD_CONF_TEXT_H

#include <stddef.h>

/*
 * The whole file as one string, every line ended by "\n", without a byte order
 * mark.  0, or -1 with errmsg: it cannot be read, or is no text in UTF-8.
 */
int	conf_text_read(const char *path, char *text, size_t size,
	    char *errmsg);
/* The same for len bytes that were read already, with room for one more. */
int	conf_text_normalize(const char *path, char *text, size_t len,
	    char *errmsg);

/*
 * Why libconfig could not read the text: the line, what is wrong there, and
 * how it is written.  line and error are what libconfig says, for want of
 * better.  Returns -1.
 */
int	conf_text_explain(const char *path, const char *text, int line,
	    const char *error, char *errmsg);

/* "a no-break space", of the character that begins there.  Returns out. */
#define CHARACTER_TEXT_MAX 64
char	*conf_text_character(const char *text, char out[CHARACTER_TEXT_MAX]);

#endif
