/*
 * json_fields.h - converts the members of a struct to and from JSON, by a table
 * that names each member once.
 */
#ifndef FAILOVERD_JSON_FIELDS_H
#define FAILOVERD_JSON_FIELDS_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct optional_number {
	bool present;
	json_int_t value;
};

struct optional_flag {
	bool present, value;
};

enum field_type {
	FIELD_TEXT,   /* a pointer into the object; "" if the key is missing */
	FIELD_NUMBER, /* json_int_t */
	FIELD_FLAG,
	FIELD_JSON,
	FIELD_OPTIONAL_TEXT,
	FIELD_OPTIONAL_NUMBER,
	FIELD_OPTIONAL_FLAG,
	/* The keys of the remaining types must not be missing. */
	FIELD_BYTES, /* an array of char; see json_from_bytes() */
	FIELD_DIGITS /* unsigned or bool; a string, since JSON has only 63 bits */
};

struct json_field {
	const char *key; /* NULL ends a table */
	size_t offset, size;
	enum field_type type;
	uint32_t when;
};

#define JSON_FIELD(type, of, member)                                           \
	{                                                                      \
		(#member), offsetof(of, member), sizeof(((of *)0)->member),    \
		    FIELD_##type, 0                                            \
	}

/*
 * Returns -1 with errmsg at the first FIELD_BYTES or FIELD_DIGITS that is missing
 * or does not fit.  Without such fields, errmsg may be NULL.
 */
int json_fields_read(const struct json_field *field, const json_t *object,
    void *message, char *errmsg);
/*
 * Adds the fields to object, and returns object.  A number, flag or pointer that
 * is 0 is written only if its `when` shares a bit with occasions.
 */
json_t *json_fields_write(const struct json_field *field, const void *message,
    uint32_t occasions, json_t *object);
/* Writes the field at an offset even if it is 0.  NULL removes the key. */
void json_fields_set(const struct json_field *field, const void *message,
    size_t offset, json_t *object);

#endif
