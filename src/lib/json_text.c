/*
 * json_text.c - helpers that convert between C strings and JSON values.
 */
#include "lib/json_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/texts.h"
#include "lib/allocate.h"

/*
 * Text may be invalid UTF-8, because a server uses another encoding or a
 * character was truncated.  JSON cannot hold such text, so the client would get
 * no response unless the bytes are replaced.
 */
json_t *
control_text(const char *text)
{
	json_t *string = json_string(text);
	SCOPED_FREE char *plain = NULL;

	if (string != NULL)
		return string;
	plain = allocate_text(text);
	for (char *at = plain; *at != '\0'; at++)
		if ((unsigned char)*at >= 0x80)
			*at = '?';
	return json_string(plain);
}

json_t *
json_message(const char *text)
{
	SCOPED_FREE char *copy = allocate_text(text);

	return json_string(text_clean(copy));
}

char *
json_line(json_t *value)
{
	SCOPED_FREE char *text = json_dumps(value, JSON_COMPACT);
	char *line;

	json_decref(value);
	return text != NULL && asprintf(&line, "%s\n", text) >= 0 ? line : NULL;
}

const char *
json_text(const json_t *object, const char *key)
{
	return json_text_or(object, key, "");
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
	char *copy = strdup(text), *rest = copy;

	while (rest != NULL && *rest != '\0')
		json_array_append_new(array, json_message(strsep(&rest, "\n")));
	free(copy);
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

const char *
json_text_or(const json_t *object, const char *key, const char *fallback)
{
	const char *text = json_string_value(json_object_get(object, key));

	return text != NULL ? text : fallback;
}

bool
json_flag(const json_t *object, const char *key)
{
	return json_is_true(json_object_get(object, key));
}

bool
json_contains(const json_t *array, const json_t *value)
{
	for (size_t i = 0; i < json_array_size(array); i++)
		if (json_equal(json_array_get(array, i), value))
			return true;
	return false;
}

char *
json_join(json_t *value, const char *separator, char *text, size_t size)
{
	const char *key;
	json_t *item;
	size_t i;

	text[0] = '\0';
	json_array_foreach(value, i, item)
		if (json_is_string(item))
			text_join(text, size, separator, "%s",
			    json_string_value(item));
	json_object_foreach(value, key, item)
		text_join(text, size, separator, "%s", key);
	return text;
}

json_t *
json_known(uint64_t value, uint64_t unknown)
{
	return value != unknown ? json_integer((json_int_t)value) : json_null();
}

json_t *
json_message_or_null(const char *text)
{
	return text != NULL && text[0] != '\0' ? json_message(text) :
						 json_null();
}

json_t *
json_time(int64_t at_us)
{
	return at_us != 0 ? json_real((double)at_us / 1e6) : json_null();
}

json_t *
json_lsn(lsn_t lsn)
{
	char text[LSN_TEXT_MAX];

	return lsn_is_known(lsn) ? json_string(lsn_format(lsn, text)) :
				   json_null();
}

json_t *
json_child(json_t *object, const char *key)
{
	if (!json_is_object(json_object_get(object, key)))
		json_object_set_new(object, key, json_object());
	return json_object_get(object, key);
}

json_t *
json_from_bytes(const char *bytes)
{
	const unsigned char *from = (const unsigned char *)bytes;
	char *text = bytes != NULL ? malloc(2 * strlen(bytes) + 1) : NULL;
	json_t *string;
	size_t len = 0;

	if (text == NULL)
		return NULL;
	for (; *from != '\0'; from++) {
		if (*from >= 0x80)
			text[len++] = (char)(0xc0 | *from >> 6);
		text[len++] = (char)(*from >= 0x80 ? *from & 0xbf : *from);
	}
	text[len] = '\0';
	string = json_string(text);
	free(text);
	return string;
}

char *
json_to_bytes(const json_t *string)
{
	const unsigned char *from = (const unsigned char *)
	    json_string_value(string);
	size_t len = 0;
	char *bytes;

	if (from == NULL)
		return NULL;
	bytes = allocate(json_string_length(string) + 1);
	for (; *from != '\0'; from++)
		if (*from < 0x80)
			bytes[len++] = (char)*from;
		else if (*from >= 0xc0)
			bytes[len++] = (char)(*from << 6 | (from[1] & 0x3f));
	bytes[len] = '\0';
	return bytes;
}
