/*
 * http_tags.c - matches the tags that a health check asks for.
 *
 * These functions do no I/O.  A tag list looks like "region=eu, noloadbalance";
 * a name without a value means true.
 */
#include "web/http.h"

#include <stdio.h>
#include <string.h>

#include "core/typed.h"

#define VALUE_MAX 128

/*
 * Copies the value of the named tag.  Returns false if the list has no such
 * tag.
 */
static bool
find(const char *tags, const char *name, char value[VALUE_MAX])
{
	size_t len, name_len, wanted = strlen(name);

	for (;; tags += len + 1) {
		tags += strspn(tags, " \t");
		len = strcspn(tags, ",");
		name_len = strcspn(tags, "=, \t");
		if (name_len == wanted && wanted > 0 &&
		    memcmp(tags, name, wanted) == 0)
			break;
		if (tags[len] == '\0')
			return false;
	}
	if (memchr(tags, '=', len) == NULL) {
		snprintf(value, VALUE_MAX, "true");
		return true;
	}
	name_len = strcspn(tags, "=") + 1;
	snprintf(value, VALUE_MAX, "%.*s", (int)(len - name_len),
	    tags + name_len);
	typed_bare(value);
	return true;
}

bool
http_has_tag(const char *tags, const char *name, const char *value)
{
	char have[VALUE_MAX];
	bool a, b;

	if (!find(tags, name, have))
		return false;
	return strcmp(have, value) == 0 ||
	    (typed_flag(have, &a) == 0 && typed_flag(value, &b) == 0 && a == b);
}
