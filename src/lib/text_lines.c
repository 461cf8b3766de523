/*
 * text_lines.c - splits a small, manually edited text file into lines.
 *
 * Encryption keys are read with this code, so the way it trims lines must never
 * change.  No message quotes a line, because the line may contain a secret.
 */
#include "lib/text_lines.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "lib/allocate.h"
#include "lib/conf_text.h"
#include "lib/fail.h"
#include "lib/file.h"

char *
text_lines_trim(char *text)
{
	size_t len = strlen(text);

	while (len > 0 && isspace((unsigned char)text[len - 1]))
		text[--len] = '\0';
	return text + strspn(text, " \t");
}

bool
text_lines_is_comment(const char *line)
{
	return line[0] == '\0' || line[0] == '#' || line[0] == ';';
}

size_t
text_lines_comment_offset(const char *line)
{
	size_t i;

	for (i = 0; line[i] != '\0'; i++)
		if (i > 0 && isblank((unsigned char)line[i - 1]) &&
		    text_lines_is_comment(line + i))
			break;
	return i;
}

json_t *
text_lines_split(const char *path, const char *bytes, size_t len, char *errmsg)
{
	json_auto_t *lines = json_array();
	SCOPED_FREE char *copy = allocate(len + 1);
	char *text = memcpy(copy, bytes, len);

	if (conf_text_normalize(path, text, len, errmsg) != 0)
		return NULL;
	while (text != NULL && *text != '\0') {
		const char *line = text_lines_trim(strsep(&text, "\n"));
		json_t *string = json_string(line);

		if (string == NULL && !text_lines_is_comment(line)) {
			fail(errmsg, "line %zu of \"%s\" is not valid UTF-8",
			    json_array_size(lines) + 1, path);
			return NULL;
		}
		json_array_append_new(lines,
		    string != NULL ? string : json_string(""));
	}
	return json_incref(lines);
}

json_t *
text_lines_read(const char *path, char *errmsg)
{
	SCOPED_FREE char *bytes = malloc(TEXT_LINES_MAX_BYTES + 2);
	const ssize_t len = bytes != NULL ?
	    file_read_head(path, bytes, TEXT_LINES_MAX_BYTES + 2) :
	    -1;

	if (len < 0)
		file_fail(errmsg, "read file", path);
	else if ((size_t)len > TEXT_LINES_MAX_BYTES)
		fail(errmsg, "\"%s\" is larger than 1 MB", path);
	else
		return text_lines_split(path, bytes, (size_t)len, errmsg);
	return NULL;
}
