/*
 * messages.c - converts the messages of messages.h to and from JSON.
 */
#include "pgbackrest/messages.h"

#include <stdint.h>
#include <string.h>

#include "lib/json_text.h"

/* The values of the tables' last column; each verb has one bit. */
#define IF_SET	   0U
#define ALWAYS	   UINT32_MAX
#define ONLY(verb) (1U << VERB_##verb)
#define JOB_VERBS  (ONLY(BACKUP) | ONLY(TEST) | ONLY(WALK))
#define COPY_VERBS (ONLY(MAKE) | ONLY(OPEN) | ONLY(CLOSE))
#define INIT_VERBS (ONLY(FOUND) | ONLY(TRY_START))

_Static_assert(VERB_COUNT <= 32,
    "each request type needs its own bit in the "
    "mask field.when");

enum field_type {
	FIELD_TEXT,
	FIELD_NUMBER,
	FIELD_FLAG,
	FIELD_JSON,
	FIELD_OPTIONAL_TEXT,
	FIELD_OPTIONAL_NUMBER,
	FIELD_OPTIONAL_FLAG
};

/* A table of fields ends with a NULL key. */
struct message_field {
	const char *key;
	size_t offset;
	enum field_type type;
	uint32_t when;
};

/*
 * A string field whose key is missing points to this empty string, and is left
 * out when the message is written again.
 */
static const char missing[] = "";

static void
read_field(const struct message_field *field, json_t *value, void *member)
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
	}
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
field_value(const struct message_field *field, const void *message,
    bool zero_too)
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
	}
	return NULL;
}

static void
read_fields(const struct message_field *field, const json_t *object,
    void *message)
{
	for (; field->key != NULL; field++)
		read_field(field, json_object_get(object, field->key),
		    (char *)message + field->offset);
}

/*
 * Adds the fields of a message to object, and returns object.  A field that is
 * 0, false or NULL is written only if its "when" column matches verbs.
 */
static json_t *
write_fields(const struct message_field *field, const void *message,
    uint32_t verbs, json_t *object)
{
	for (; field->key != NULL; field++) {
		const bool required = (field->when & verbs) != 0;
		json_t *value = field_value(field, message, required);

		if (value != NULL || required)
			json_object_set_new(object, field->key,
			    value != NULL ? value : json_null());
	}
	return object;
}

static void
set_field(const struct message_field *field, const void *message, size_t offset,
    json_t *object)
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

/* ---- the functions of each message ---- */

/*
 * The field tables are expanded inside functions in which "message_type" names
 * the struct of the message.
 */
#define FIELD(type, member, key, when)                                         \
	{ key, offsetof(message_type, member), FIELD_##type, when },

#define DEFINE_TABLE(name, fields)                                             \
	static const struct message_field *name##_fields(void)                 \
	{                                                                      \
		typedef struct name message_type;                              \
		static const struct message_field table[] = { fields(FIELD){   \
		    0 } };                                                     \
                                                                               \
		return table;                                                  \
	}                                                                      \
	void name##_set(json_t *object, const struct name *message,            \
	    size_t offset)                                                     \
	{                                                                      \
		set_field(name##_fields(), message, offset, object);           \
	}

#define DEFINE_CONVERSIONS(name, fields)                                       \
	struct name name##_read(const json_t *object)                          \
	{                                                                      \
		struct name message = { 0 };                                   \
                                                                               \
		read_fields(name##_fields(), object, &message);                \
		return message;                                                \
	}                                                                      \
	json_t *name##_json(const struct name *message)                        \
	{                                                                      \
		return write_fields(name##_fields(), message, ALWAYS,          \
		    json_object());                                            \
	}

DEFINE_TABLE(backup_request, BACKUP_REQUEST_FIELDS)
BACKUP_REPLIES(DEFINE_TABLE)
BACKUP_REPLIES(DEFINE_CONVERSIONS)

#define VERB_NAME(name, text) [VERB_##name] = (text),
static const char *const verb_names[VERB_COUNT] = { BACKUP_VERBS(VERB_NAME) };

struct backup_request
backup_request_read(const json_t *object)
{
	struct backup_request request = { .received = object };

	read_fields(backup_request_fields(), object, &request);
	for (int verb = VERB_UNKNOWN + 1; verb < VERB_COUNT; verb++)
		if (strcmp(verb_names[verb], request.verb_name) == 0)
			request.verb = (enum backup_verb)verb;
	return request;
}

json_t *
backup_request_json(const struct backup_request *message)
{
	const struct message_field *fields = backup_request_fields();
	struct backup_request request = *message;
	json_t *object = json_is_object(request.received) ?
	    json_deep_copy(request.received) :
	    json_object();

	for (size_t i = 0; fields[i].key != NULL; i++)
		json_object_del(object, fields[i].key);
	if (request.verb != VERB_UNKNOWN)
		request.verb_name = verb_names[request.verb];
	return write_fields(fields, &request, 1U << request.verb, object);
}
