/*
 * yaml_json.h - a YAML document as JSON, with the types that PyYAML gives it.
 */
#ifndef FAILOVERD_YAML_JSON_H
#define FAILOVERD_YAML_JSON_H

#include <jansson.h>

#define YAML_DEPTH_MAX	64
#define YAML_VALUES_MAX	100000	/* after the aliases are expanded */

/*
 * Expands aliases and merge keys; the last of two equal keys counts.  Nulls,
 * booleans and numbers are those of YAML 1.1.  Dates, base 60 numbers and all
 * keys stay strings.  An empty text is a JSON null.
 *
 * The caller owns the result.  NULL: errmsg has the line and the cause, and
 * never a part of the text, which may hold passwords.
 */
json_t	*yaml_to_json(const char *bytes, size_t len, char *errmsg);

#endif
