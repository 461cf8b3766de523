/*
 * json_fields.h - converts the members of a struct to and from JSON, by a table
 * that names each member once.
 */
#ifndef FAILOVERD_JSON_FIELDS_H
#define FAILOVERD_JSON_FIELDS_H

#include <jansson.h>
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

/* ---- messages ---- */

/*
 * A message is a struct that is generated from a table with the rows X(type,
 * member, JSON key, when).  A missing key is read as "", 0, false or NULL; only
 * the optional types tell it from an empty value.  A member that is 0, false or
 * NULL is written ALWAYS (a pointer as null), or left out (IF_SET).
 *
 *	struct NAME NAME_read(const json_t *object);
 *	json_t	*NAME_json(const struct NAME *message);
 *	MESSAGE_JSON_OF(NAME, .member = value, ...);
 *	MESSAGE_SET(NAME, object, member, value);
 *
 * A struct never owns its strings and JSON values.  After NAME_read() they
 * belong to the object, which may be NULL.  The caller owns the result of
 * NAME_json().  MESSAGE_SET() writes one field into an existing object, even
 * if the value is 0 or false; a NULL pointer removes the key.
 */
#define IF_SET 0U
#define ALWAYS UINT32_MAX

#define MESSAGE_TEXT		const char *
#define MESSAGE_NUMBER		json_int_t
#define MESSAGE_FLAG		bool
#define MESSAGE_JSON		json_t *
#define MESSAGE_OPTIONAL_TEXT	const char *
#define MESSAGE_OPTIONAL_NUMBER struct optional_number
#define MESSAGE_OPTIONAL_FLAG	struct optional_flag

#define MESSAGE_MEMBER(type, member, key, when) MESSAGE_##type member;

#define MESSAGE_STRUCT(name, fields)                                           \
	struct name {                                                          \
		fields(MESSAGE_MEMBER)                                         \
	};

#define MESSAGE_FUNCTIONS(name, fields)                                        \
	struct name name##_read(const json_t *object);                         \
	json_t *name##_json(const struct name *message);                       \
	const struct json_field *name##_fields(void);

#define MESSAGE_JSON_OF(name, ...) name##_json(&(struct name){ __VA_ARGS__ })
#define MESSAGE_SET(name, object, member, ...)                                 \
	json_fields_set(name##_fields(),                                       \
	    &(struct name){ .member = __VA_ARGS__ },                           \
	    offsetof(struct name, member), object)

/*
 * The field tables are expanded inside functions in which "message_type" names
 * the struct of the message.
 */
#define MESSAGE_FIELD(type, member, key, when)                                 \
	{ key, offsetof(message_type, member), 0, FIELD_##type, when },

#define MESSAGE_DEFINE_TABLE(name, fields)                                     \
	const struct json_field *name##_fields(void)                           \
	{                                                                      \
		typedef struct name message_type;                              \
		static const struct json_field table[] = {                     \
			fields(MESSAGE_FIELD){ 0 }                             \
		};                                                             \
                                                                               \
		return table;                                                  \
	}

#define MESSAGE_DEFINE_CONVERSIONS(name, fields)                               \
	struct name name##_read(const json_t *object)                          \
	{                                                                      \
		struct name message = { 0 };                                   \
                                                                               \
		(void)json_fields_read(name##_fields(), object, &message,      \
		    NULL);                                                     \
		return message;                                                \
	}                                                                      \
	json_t *name##_json(const struct name *message)                        \
	{                                                                      \
		return json_fields_write(name##_fields(), message, ALWAYS,     \
		    json_object());                                            \
	}

#endif
