/*
 * tablespaces.c - reads where tablespaces and WAL of a node are.
 */
#include "postgres/tablespaces.h"

#include <stdio.h>
#include <string.h>

const char *
places_next(const char *text, char name[PLACE_NAME_MAX],
    char path[CONF_PATH_MAX])
{
	int line = (int)strcspn(text, "\n"), word = (int)strcspn(text, " \n");

	if (text[0] == '\0')
		return NULL;
	snprintf(name, PLACE_NAME_MAX, "%.*s", word, text);
	snprintf(path, CONF_PATH_MAX, "%.*s", word < line ? line - word - 1 :
	    0, text + word + (word < line));
	return text + line + (text[line] == '\n');
}

bool
places_find(const char *text, const char *name, char path[CONF_PATH_MAX])
{
	char found[PLACE_NAME_MAX];

	while ((text = places_next(text, found, path)) != NULL)
		if (strcmp(found, name) == 0 && path[0] == '/')
			return true;
	path[0] = '\0';
	return false;
}
