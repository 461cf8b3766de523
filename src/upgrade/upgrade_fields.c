/*
 * upgrade_fields.c - converts the members of a struct to and from JSON.
 *
 * Every value is a JSON string, because a system identifier can be too large
 * for a JSON integer.  Each byte of a text is stored as the Latin-1 character of
 * that number, because a path need not be valid UTF-8.
 */
#include "upgrade_fields.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "lib/fail.h"

static json_t *
write_text(const unsigned char *text)
{
	char *wide = malloc(2 * strlen((const char *)text) + 1);
	size_t len = 0;
	json_t *string;

	if (wide == NULL)
		return NULL;
	for (; *text != '\0'; text++) {
		if (*text >= 0x80)
			wide[len++] = (char)(0xC0 | *text >> 6);
		wide[len++] = (char)(*text >= 0x80 ? *text & 0xBF : *text);
	}
	string = json_stringn(wide, len);
	free(wide);
	return string;
}

static bool
read_text(const unsigned char *wide, char *text, size_t size)
{
	size_t len = 0;

	for (; *wide != '\0' && *wide < 0xC4 && len + 1 < size; wide++)
		if (*wide >= 0xC0 && wide[1] != '\0') {
			text[len++] = (char)(*wide << 6 | (wide[1] & 0x3F));
			wide++;
		} else
			text[len++] = (char)*wide;
	text[len] = '\0';
	return *wide == '\0';
}

static json_t *
write_number(const void *at, size_t size)
{
	uint64_t number = *(const uint8_t *)at;

	if (size == sizeof(uint32_t))
		number = *(const uint32_t *)at;
	else if (size == sizeof(uint64_t))
		number = *(const uint64_t *)at;
	return json_sprintf("%" PRIu64, number);
}

static bool
read_number(const char *text, void *at, size_t size)
{
	char *end;
	const uint64_t number = strtoull(text, &end, 10);

	if (size == sizeof(uint64_t))
		*(uint64_t *)at = number;
	else if (size == sizeof(uint32_t) && number <= UINT32_MAX)
		*(uint32_t *)at = (uint32_t)number;
	else if (size == sizeof(uint8_t) && number <= UINT8_MAX)
		*(uint8_t *)at = (uint8_t)number;
	else
		return false;
	return end != text && *end == '\0';
}

json_t *
upgrade_fields_write(const struct upgrade_field *fields, const void *value)
{
	json_t *object = json_object();

	for (; fields->key != NULL; fields++) {
		const void *at = (const char *)value + fields->offset;

		json_object_set_new(object, fields->key,
		    fields->is_text ? write_text(at) :
				      write_number(at, fields->size));
	}
	return object;
}

int
upgrade_fields_read(const struct upgrade_field *fields, const json_t *object,
    void *value, char *errmsg)
{
	for (; fields->key != NULL; fields++) {
		const char *text = json_string_value(json_object_get(object,
		    fields->key));
		void *at = (char *)value + fields->offset;

		if (text == NULL ||
		    !(fields->is_text ? read_text((const unsigned char *)text,
					    at, fields->size) :
					read_number(text, at, fields->size)))
			return fail(errmsg, "\"%s\" is missing or invalid",
			    fields->key);
	}
	return 0;
}
