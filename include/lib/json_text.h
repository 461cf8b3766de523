/*
 * json_text.h - text of any encoding as JSON, and JSON as a line.
 */
#ifndef FAILOVERD_JSON_TEXT_H
#define FAILOVERD_JSON_TEXT_H

#include <jansson.h>

/* What is no UTF-8 becomes question marks; the caller owns the result. */
json_t	*control_text(const char *text);
/* Returns the lines of text as an array, which the caller owns. */
json_t	*control_lines(const char *text);

/* A member of an object; "" and 0 where there is none, or no object. */
const char *json_text(const json_t *object, const char *key);
json_int_t json_number_of(const json_t *object, const char *key);

/*
 * Compact, with a newline; the caller frees it.  Takes the reference.  NULL of
 * NULL, and when out of memory.
 */
char	*json_line(json_t *value);

#endif
