/*
 * bootstrap_repository.c - has failover-backup restore the first node of a new
 * cluster, and takes over the settings that it has found.
 */
#include "bootstrap_repository.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "child.h"
#include "fail.h"
#include "json_text.h"
#include "log.h"

#define OUTPUT_MAX	65536

/* Its data, for the caller to release; NULL with errmsg, and hint if there is. */
static json_t *
run(const struct found_source *source, bool dry_run, char *errmsg, char *hint)
{
	char *line, *output = calloc(1, OUTPUT_MAX);
	json_t *result = NULL, *data;
	const char *begin;

	json_object_set_new(source->order, "dry_run", json_boolean(dry_run));
	line = json_line(json_incref(source->order));
	fail(errmsg, "out of memory");
	if (line != NULL && output != NULL) {
		(void)child_run(source->argv, (const char *const *)environ, line,
		    0, output, OUTPUT_MAX, errmsg);
		begin = strstr(output, "{\n");
		result = begin != NULL ? json_loads(begin, 0, NULL) : NULL;
	}
	free(line);
	free(output);
	if (json_object_get(result, "error") != NULL)
		fail(errmsg, "%s", json_text(result, "error"));
	if (hint != NULL)
		snprintf(hint, ERRMSG_MAX, "%s", json_text(result, "hint"));
	data = json_incref(json_object_get(result, "data"));
	json_decref(result);
	return data;
}

int
found_repository_look(const struct found_source *source, char *text,
    char *errmsg, char *hint)
{
	json_t *data = run(source, true, errmsg, hint);

	if (data == NULL)
		return -1;
	snprintf(text, ERRMSG_MAX, "would restore backup %.100s and recover it\n",
	    json_text(data, "label"));
	errmsg[0] = '\0';
	json_decref(data);
	return 0;
}

/* One that this version does not have, or not so, keeps nobody from his data. */
static void
take_settings(json_t *saved, json_t *given, struct settings *settings)
{
	struct settings merged = *settings;
	char errmsg[ERRMSG_MAX];
	const char *name;
	json_t *value;

	json_object_foreach(saved, name, value)
		if (json_object_get(given, name) == NULL &&
		    json_is_string(value) && settings_set_text(&merged, name,
		    json_string_value(value), errmsg) != 0)
			log_warning("init", "a setting of the backup is left "
			    "out: %s", errmsg);
	if (settings_check(&merged, errmsg) == 0)
		*settings = merged;
	else
		log_warning("init", "the settings of the backup are left out: %s",
		    errmsg);
}

int
found_repository(const struct found_source *source, struct settings *settings,
    char *errmsg)
{
	json_t *data = run(source, false, errmsg, NULL);

	if (data == NULL)
		return -1;
	take_settings(json_object_get(data, "settings"),
	    json_object_get(source->order, "settings"), settings);
	json_decref(data);
	return 0;
}
