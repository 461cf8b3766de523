/*
 * text_lines.h - splits a small, manually edited text file into lines.
 */
#ifndef FAILOVERD_TEXT_LINES_H
#define FAILOVERD_TEXT_LINES_H

#include <jansson.h>

#define TEXT_LINES_MAX_BYTES ((size_t)1024 * 1024)

/*
 * Splits bytes into lines.  Returns an array of strings, which the caller owns,
 * or NULL with errmsg set.  Element i is line i + 1, without leading and
 * trailing whitespace.  Lines end with LF, CRLF or CR.  The text must be UTF-8,
 * with or without a byte order mark; a comment in another encoding becomes an
 * empty line.  path is used only in messages.
 */
json_t *text_lines_split(const char *path, const char *bytes, size_t len,
    char *errmsg);
/* Like text_lines_split(), but reads the text from a file or a pipe. */
json_t *text_lines_read(const char *path, char *errmsg);

/*
 * Removes trailing whitespace in place, and returns a pointer to the first
 * non-blank character.
 */
char *text_lines_trim(char *text);
/* Returns whether a trimmed line is empty or starts with "#" or ";". */
bool text_lines_is_comment(const char *line);
/*
 * Returns the offset of a trailing comment, which is the first "#" or ";" after
 * a blank.  Returns the length of the line if there is no comment.
 */
size_t text_lines_comment_offset(const char *line);

#endif
