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

#include "lib/fail.h"
#include "lib/file.h"

#define BOM "\xEF\xBB\xBF"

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

static int
append_lines(json_t *lines, const char *path, char *text, char *errmsg)
{
	while (*text != '\0') {
		char *line = text, *end = text + strcspn(text, "\r\n");

		text = end + (*end != '\0') + (strncmp(end, "\r\n", 2) == 0);
		*end = '\0';
		line = text_lines_trim(line);
		if (json_array_append_new(lines, json_string(line)) == 0)
			continue;
		if (!text_lines_is_comment(line))
			return fail(errmsg,
			    "line %zu of \"%s\" is not valid UTF-8",
			    json_array_size(lines) + 1, path);
		json_array_append_new(lines, json_string(""));
	}
	return 0;
}

json_t *
text_lines_split(const char *path, const char *bytes, size_t len, char *errmsg)
{
	const size_t skip = len >= 3 && memcmp(bytes, BOM, 3) == 0 ? 3 : 0;
	char *text = calloc(1, len - skip + 1);
	json_t *lines = json_array();
	int result;

	if (text != NULL && len > skip)
		memcpy(text, bytes + skip, len - skip);
	if (text == NULL)
		result = fail(errmsg, "out of memory");
	else if (strlen(text) != len - skip)
		result = fail(errmsg,
		    "\"%s\" is UTF-16 or binary; save it as UTF-8 text", path);
	else
		result = append_lines(lines, path, text, errmsg);
	free(text);
	if (result == 0)
		return lines;
	json_decref(lines);
	return NULL;
}

json_t *
text_lines_read(const char *path, char *errmsg)
{
	char *bytes = malloc(TEXT_LINES_MAX_BYTES + 2);
	json_t *lines = NULL;
	const ssize_t len = bytes != NULL ?
	    file_read_head(path, bytes, TEXT_LINES_MAX_BYTES + 2) :
	    -1;

	if (len < 0)
		file_fail(errmsg, "read file", path);
	else if ((size_t)len > TEXT_LINES_MAX_BYTES)
		fail(errmsg, "\"%s\" is larger than 1 MB", path);
	else
		lines = text_lines_split(path, bytes, (size_t)len, errmsg);
	free(bytes);
	return lines;
}
