/*
 * json_text.c - helpers that convert between C strings and JSON values.
 */
#include "lib/json_text.h"

#include <stdlib.h>
#include <string.h>

/*
 * Text may be invalid UTF-8, because a server uses another encoding or a
 * character was truncated.  JSON cannot hold such text, so the client would get
 * no response unless the bytes are replaced.
 */
json_t *
control_text(const char *text)
{
	json_t *string = json_string(text);
	char *plain, *at;

	if (string != NULL)
		return string;
	plain = strdup(text);
	for (at = plain; at != NULL && *at != '\0'; at++)
		if ((unsigned char)*at >= 0x80)
			*at = '?';
	string = json_string(plain != NULL ? plain : "");
	free(plain);
	return string;
}

char *
json_line(json_t *value)
{
	char *text = json_dumps(value, JSON_COMPACT);
	char *line;
	size_t len;

	json_decref(value);
	if (text == NULL)
		return NULL;
	len = strlen(text);
	line = realloc(text, len + 2);
	if (line == NULL) {
		free(text);
		return NULL;
	}
	memcpy(line + len, "\n", 2);
	return line;
}

const char *
json_text(const json_t *object, const char *key)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text != NULL ? text : "";
}

json_int_t
json_number_of(const json_t *object, const char *key)
{
	return json_integer_value(json_object_get(object, key));
}

json_t *
control_lines(const char *text)
{
	json_t *array = json_array();
	const char *end;

	while (*text != '\0') {
		end = strchr(text, '\n');
		if (end == NULL)
			end = text + strlen(text);
		json_array_append_new(array,
		    json_stringn(text, (size_t)(end - text)));
		text = *end == '\n' ? end + 1 : end;
	}
	return array;
}

json_t *
json_find(const json_t *array, const char *key, const char *text)
{
	for (size_t i = 0; i < json_array_size(array); i++)
		if (strcmp(json_text(json_array_get(array, i), key), text) == 0)
			return json_array_get(array, i);
	return NULL;
}
