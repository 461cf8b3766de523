/*
 * settings_json.c - takes cluster settings as the operator gives them.
 */
#include "lib/settings_json.h"

#include <string.h>

#include "lib/fail.h"
#include "lib/json_text.h"

int
settings_take_json(struct settings *settings, json_t *given, char *errmsg)
{
	const char *name;
	json_t *value;

	if (json_object_get(given, "profile") != NULL &&
	    settings_set_profile(settings, json_text(given, "profile"),
		errmsg) != 0)
		return -1;
	json_object_foreach(given, name, value) {
		if (!json_is_string(value))
			return fail(errmsg,
			    "the value of \"%.64s\" must be a string", name);
		if (strcmp(name, "profile") != 0 &&
		    settings_set_text(settings, name, json_string_value(value),
			errmsg) != 0)
			return -1;
	}
	return 0;
}
