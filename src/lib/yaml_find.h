/*
 * yaml_find.h - one value out of a configuration file in YAML.
 *
 * Nested maps, by indentation or in braces, and plain or quoted
 * values.  Anchors, lists and values of several lines are passed over.
 */
#ifndef FAILOVERD_YAML_FIND_H
#define FAILOVERD_YAML_FIND_H

#include <stdbool.h>
#include <stddef.h>

/* path: "restapi.listen".  value is "" of a map, and cut if it is too long. */
bool	yaml_find(const char *text, const char *path, char *value, size_t size);

#endif
