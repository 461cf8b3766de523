/*
 * yaml_find.c - one value out of a configuration file in YAML.
 *
 * Must never take a key of another map, or a comment, for the one asked for.
 */
#include "yaml_find.h"

#include <stdio.h>
#include <string.h>

#define BOM	"\xef\xbb\xbf"

static const char *
next_line(const char *at)
{
	at += strcspn(at, "\n");
	return *at == '\n' ? at + 1 : at;
}

/* What stands behind "KEY:" there; NULL: that is another key, or none. */
static const char *
after_key(const char *at, const char *path)
{
	size_t len = strcspn(path, ".");
	bool quoted = *at == '"' || *at == '\'';

	if (strncmp(at + quoted, path, len) != 0 || (quoted && at[len + 1] != *at))
		return NULL;
	at += len + (quoted ? 2 : 0);
	at += strspn(at, " \t");
	if (*at != ':' || (!quoted && strchr(" \t\r\n", at[1]) == NULL))
		return NULL;
	return at + 1 + strspn(at + 1, " \t");
}

/* ends: what ends a plain value, besides its line and a comment. */
static void
copy_value(const char *at, const char *ends, char *value, size_t size)
{
	const char quote[] = { *at, '\n', '\0' };
	size_t len;

	if (*at == '"' || *at == '\'') {
		snprintf(value, size, "%.*s", (int)strcspn(at + 1, quote), at + 1);
		return;
	}
	for (len = 0; strchr(ends, at[len]) == NULL; len++)
		if (at[len] == '#' && (len == 0 || at[len - 1] == ' ' ||
		    at[len - 1] == '\t'))
			break;
	while (len > 0 && (at[len - 1] == ' ' || at[len - 1] == '\t'))
		len--;
	snprintf(value, size, "%.*s", (int)len, at);
}

/* Comments as well. */
static const char *
skip_blank(const char *at)
{
	while (*(at += strspn(at, " \t\r\n")) == '#')
		at = next_line(at);
	return at;
}

/* at: the opening brace. */
static bool
find_in_braces(const char *at, const char *path, char *value, size_t size)
{
	const char *found;
	int depth = 0;

	for (; *at != '\0'; at++) {
		if (*at == '#' && strchr(" \t\n", at[-1]) != NULL)
			at += strcspn(at, "\n") - 1;
		depth += (*at == '{' || *at == '[') - (*at == '}' || *at == ']');
		if (depth <= 0)
			return false;
		if (depth != 1 || (*at != '{' && *at != ','))
			continue;
		found = after_key(skip_blank(at + 1), path);
		if (found == NULL)
			continue;
		if (strchr(path, '.') == NULL) {
			copy_value(found, ",}\r\n", value, size);
			return true;
		}
		if (*found != '{')
			return false;
		path = strchr(path, '.') + 1;
		at = found - 1;
		depth = 0;
	}
	return false;
}

bool
yaml_find(const char *text, const char *path, char *value, size_t size)
{
	size_t indent, least = 0, level = 0;
	bool level_known = false;
	const char *at, *found;

	value[0] = '\0';
	if (strncmp(text, BOM, strlen(BOM)) == 0)
		text += strlen(BOM);
	if (*skip_blank(text) == '{')
		return find_in_braces(skip_blank(text), path, value, size);
	for (at = text; *at != '\0'; at = next_line(at)) {
		indent = strspn(at, " ");
		if (strchr("#\r\n", at[strspn(at, " \t")]) != NULL ||
		    strncmp(at, "---", 3) == 0)
			continue;
		if (indent < least)
			return false;
		if (!level_known)
			level = indent;
		level_known = true;
		found = indent == level ? after_key(at + indent, path) : NULL;
		if (found == NULL)
			continue;
		if (strchr(path, '.') == NULL) {
			copy_value(found, "\r\n", value, size);
			return true;
		}
		path = strchr(path, '.') + 1;
		if (*found == '{')
			return find_in_braces(found, path, value, size);
		least = indent + 1;
		level_known = false;
	}
	return false;
}
