/*
 * text_lines.h - the lines of a small text file that a person has saved.
 */
#ifndef FAILOVERD_TEXT_LINES_H
#define FAILOVERD_TEXT_LINES_H

#include <jansson.h>
#include <stdbool.h>

#define TEXT_LINES_MAX_BYTES	((size_t)1024 * 1024)

/*
 * Returns an array of strings, which the caller owns, or NULL with errmsg.
 * Element i is line i + 1, without the blanks around it.  Lines end with LF,
 * CRLF or CR.  The text must be UTF-8, with or without a byte order mark; a
 * comment in another encoding becomes an empty line.  path is for messages.
 */
json_t	*text_lines_split(const char *path, const char *bytes, size_t len,
	    char *errmsg);
/* The same for a file or a pipe. */
json_t	*text_lines_read(const char *path, char *errmsg);

/* Cuts blanks off the end, and returns the first character that is no blank. */
char	*text_lines_trim(char *text);
/* Whether a trimmed line is empty, or begins with "#" or ";". */
bool	text_lines_is_comment(const char *line);
/* The offset of the first "#" or ";" that follows a blank, or the length. */
size_t	text_lines_comment_offset(const char *line);
/* Writes the keys of an object as "a, b, c", for a message.  Returns text. */
char	*text_lines_list_keys(json_t *object, char *text, size_t size);

#endif
