/*
 * json_text.h - helpers that convert between C strings and JSON values.
 */
#ifndef FAILOVERD_JSON_TEXT_H
#define FAILOVERD_JSON_TEXT_H

#include <jansson.h>

#include "core/lsn.h"

/*
 * Converts text to a JSON string, which the caller owns.  If text is not valid
 * UTF-8, its non-ASCII bytes become question marks.
 */
json_t *control_text(const char *text);
/*
 * Does that for a message or a name that is only shown, with text_clean().  Whatever
 * may quote text from outside becomes JSON in this way.
 */
json_t *json_message(const char *text);
/* Returns the lines of text, cleaned, as an array, which the caller owns. */
json_t *control_lines(const char *text);

/*
 * These functions return a member of a JSON object.  They return "" or 0 if the
 * member is missing or object is not an object.
 */
const char *json_text(const json_t *object, const char *key);
json_int_t json_number_of(const json_t *object, const char *key);
bool json_flag(const json_t *object, const char *key);
const char *json_text_or(const json_t *object, const char *key,
    const char *fallback);
/* Returns a member that is an object, and makes it one if necessary. */
json_t *json_child(json_t *object, const char *key);

bool json_contains(const json_t *array, const json_t *value);
/* Writes the strings of an array, or the keys of an object.  Returns text. */
char *json_join(json_t *value, const char *separator, char *text, size_t size);
/* These return a new value, or null for "unknown", NULL or "", 0, and LSN 0. */
json_t *json_known(uint64_t value, uint64_t unknown);
json_t *json_message_or_null(const char *text);
json_t *json_time(int64_t at_us);
json_t *json_lsn(lsn_t lsn);
/*
 * These two carry a text that need not be valid UTF-8, with each byte as the
 * Latin-1 character of that number.  The caller frees the result, which is NULL
 * if there is no text.
 */
json_t *json_from_bytes(const char *bytes);
char *json_to_bytes(const json_t *string);
/* Returns the first object of an array whose member has this text, or NULL. */
json_t *json_find(const json_t *array, const char *key, const char *text);

/*
 * Serializes value as one line of compact JSON with a newline, and releases the
 * reference to value.  The caller frees the result.  Returns NULL if value is
 * NULL or memory is exhausted.
 */
char *json_line(json_t *value);

#endif
