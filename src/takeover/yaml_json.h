/*
 * yaml_json.h - converts a YAML document to JSON, with the same types as
 * PyYAML.
 */
#ifndef FAILOVERD_YAML_JSON_H
#define FAILOVERD_YAML_JSON_H

#include <jansson.h>

#define YAML_DEPTH_MAX 64
/* maximum number of values after expanding aliases */
#define YAML_VALUES_MAX 100000

/*
 * Converts a YAML document to JSON.  Aliases and merge keys are expanded, and
 * the last of two duplicate keys wins.  Nulls, booleans and numbers follow YAML
 * 1.1.  Dates, base 60 numbers and all keys remain strings.  An empty text
 * yields a JSON null.
 *
 * The caller owns the result.  On failure, returns NULL and writes the line
 * number and the cause to errmsg, but never a part of the text, which may
 * contain passwords.
 */
json_t *yaml_to_json(const char *bytes, size_t len, char *errmsg);

#endif
