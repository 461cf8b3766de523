/*
 * json_fields.c - converts the members of a struct to and from JSON.
 */
#include "lib/json_fields.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/allocate.h"
#include "lib/fail.h"
#include "lib/json_text.h"

/*
 * A string field whose key is missing points to this empty string, and is left
 * out when the message is written again.
 */
static const char missing[] = "";

/* The way back shows whether each character was one of Latin-1. */
static bool
read_bytes(const json_t *value, char *text, size_t size)
{
	SCOPED_FREE char *bytes = json_to_bytes(value);
	json_auto_t *again = json_from_bytes(bytes);

	return bytes != NULL && json_equal(value, again) &&
	    (size_t)snprintf(text, size, "%s", bytes) < size;
}

static bool
read_digits(const char *text, void *at, size_t size)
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

static json_t *
write_digits(const void *at, size_t size)
{
	uint64_t number = *(const uint8_t *)at;

	if (size == sizeof(uint32_t))
		number = *(const uint32_t *)at;
	else if (size == sizeof(uint64_t))
		number = *(const uint64_t *)at;
	return json_sprintf("%" PRIu64, number);
}

static bool
read_field(const struct json_field *field, json_t *value, void *member)
{
	const char *text = json_string_value(value);

	switch (field->type) {
	case FIELD_TEXT:
		*(const char **)member = text != NULL ? text : missing;
		break;
	case FIELD_NUMBER:
		*(json_int_t *)member = json_integer_value(value);
		break;
	case FIELD_FLAG:
		*(bool *)member = json_is_true(value);
		break;
	case FIELD_JSON:
		*(json_t **)member = value;
		break;
	case FIELD_OPTIONAL_TEXT:
		*(const char **)member = text;
		break;
	case FIELD_OPTIONAL_NUMBER:
		*(struct optional_number *)member = (struct optional_number){
			value != NULL, json_integer_value(value)
		};
		break;
	case FIELD_OPTIONAL_FLAG:
		*(struct optional_flag *)member = (struct optional_flag){
			json_is_boolean(value), json_is_true(value)
		};
		break;
	case FIELD_BYTES:
		return read_bytes(value, member, field->size);
	case FIELD_DIGITS:
		return text != NULL && read_digits(text, member, field->size);
	}
	return true;
}

static json_t *
text_value(const char *text)
{
	return text != NULL && text != missing ? control_text(text) : NULL;
}

/*
 * Returns a field's value as JSON, or NULL if the field is not set.  If
 * zero_too is true, 0 and false count as set.
 */
static json_t *
field_value(const struct json_field *field, const void *message, bool zero_too)
{
	const void *member = (const char *)message + field->offset;
	const struct optional_number *number = member;
	const struct optional_flag *flag = member;

	switch (field->type) {
	case FIELD_TEXT:
	case FIELD_OPTIONAL_TEXT:
		return text_value(*(const char *const *)member);
	case FIELD_NUMBER:
		if (!zero_too && *(const json_int_t *)member == 0)
			return NULL;
		return json_integer(*(const json_int_t *)member);
	case FIELD_FLAG:
		if (*(const bool *)member)
			return json_true();
		return zero_too ? json_false() : NULL;
	case FIELD_JSON:
		return json_incref(*(json_t *const *)member);
	case FIELD_OPTIONAL_NUMBER:
		return number->present ? json_integer(number->value) : NULL;
	case FIELD_OPTIONAL_FLAG:
		return flag->present ? json_boolean(flag->value) : NULL;
	case FIELD_BYTES:
		return json_from_bytes(member);
	case FIELD_DIGITS:
		return write_digits(member, field->size);
	}
	return NULL;
}

int
json_fields_read(const struct json_field *field, const json_t *object,
    void *message, char *errmsg)
{
	for (; field->key != NULL; field++)
		if (!read_field(field, json_object_get(object, field->key),
			(char *)message + field->offset))
			return fail(errmsg, "\"%s\" is missing or invalid",
			    field->key);
	return 0;
}

json_t *
json_fields_write(const struct json_field *field, const void *message,
    uint32_t occasions, json_t *object)
{
	for (; field->key != NULL; field++) {
		const bool required = (field->when & occasions) != 0;
		json_t *value = field_value(field, message, required);

		if (value != NULL || required)
			json_object_set_new(object, field->key,
			    value != NULL ? value : json_null());
	}
	return object;
}

void
json_fields_set(const struct json_field *field, const void *message,
    size_t offset, json_t *object)
{
	json_t *value;

	while (field->key != NULL && field->offset != offset)
		field++;
	if (field->key == NULL)
		return;
	value = field_value(field, message, true);
	if (value != NULL)
		json_object_set_new(object, field->key, value);
	else
		json_object_del(object, field->key);
}
