/*
 * messages.c - converts the messages of messages.h to and from JSON.
 */
#include "pgbackrest/messages.h"

#include <string.h>

/* In the last column of the request's table, each verb has one bit. */
#define ONLY(verb) (1U << VERB_##verb)
#define JOB_VERBS  (ONLY(BACKUP) | ONLY(TEST) | ONLY(WALK))
#define COPY_VERBS (ONLY(MAKE) | ONLY(OPEN) | ONLY(CLOSE))
#define INIT_VERBS (ONLY(FOUND) | ONLY(TRY_START))

static_assert(VERB_COUNT <= 32,
    "each request type needs its own bit in the "
    "mask field.when");

MESSAGE_DEFINE_TABLE(backup_request, BACKUP_REQUEST_FIELDS)
BACKUP_REPLIES(MESSAGE_DEFINE_TABLE)
BACKUP_REPLIES(MESSAGE_DEFINE_CONVERSIONS)

#define VERB_NAME(name, text) [VERB_##name] = (text),
static const char *const verb_names[VERB_COUNT] = { BACKUP_VERBS(VERB_NAME) };

struct backup_request
backup_request_read(const json_t *object)
{
	struct backup_request request = { .received = object };

	(void)json_fields_read(backup_request_fields(), object, &request, NULL);
	for (int verb = VERB_UNKNOWN + 1; verb < VERB_COUNT; verb++)
		if (strcmp(verb_names[verb], request.verb_name) == 0)
			request.verb = (enum backup_verb)verb;
	return request;
}

json_t *
backup_request_json(const struct backup_request *message)
{
	const struct json_field *fields = backup_request_fields();
	struct backup_request request = *message;
	json_t *object = json_is_object(request.received) ?
	    json_deep_copy(request.received) :
	    json_object();

	for (size_t i = 0; fields[i].key != NULL; i++)
		json_object_del(object, fields[i].key);
	if (request.verb != VERB_UNKNOWN)
		request.verb_name = verb_names[request.verb];
	return json_fields_write(fields, &request, 1U << request.verb, object);
}
