/*
 * upgrade_fields.h - converts the members of a struct to and from JSON, by a
 * table that names each member once.
 */
#ifndef FAILOVERD_UPGRADE_FIELDS_H
#define FAILOVERD_UPGRADE_FIELDS_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

struct upgrade_field {
	const char *key; /* NULL ends a table */
	size_t offset, size;
	bool is_text; /* otherwise an unsigned integer, or a bool */
};

#define UPGRADE_FIELD(type, member, is_text)                                   \
	{                                                                      \
#member, offsetof(type, member), sizeof(((type *)0)->member),  \
		    is_text                                                    \
	}
#define UPGRADE_TEXT(type, member)   UPGRADE_FIELD(type, member, true)
#define UPGRADE_NUMBER(type, member) UPGRADE_FIELD(type, member, false)

/* Returns an object that the caller owns. */
json_t *upgrade_fields_write(const struct upgrade_field *fields,
    const void *value);
/* Returns -1 with errmsg if a member is missing or does not fit. */
int upgrade_fields_read(const struct upgrade_field *fields,
    const json_t *object, void *value, char *errmsg);

#endif
