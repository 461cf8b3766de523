/*
 * json_text.h - text of any encoding as a JSON string.
 */
#ifndef FAILOVERD_JSON_TEXT_H
#define FAILOVERD_JSON_TEXT_H

#include <jansson.h>

/* What is no UTF-8 becomes question marks; the caller owns the result. */
json_t	*control_text(const char *text);

#endif
