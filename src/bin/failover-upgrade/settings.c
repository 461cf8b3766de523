/*
 * settings.c - collects a node's settings, and has the other version of
 * PostgreSQL say which of them it accepts.
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "configuration/configuration.h"
#include "host/postgres_file.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "upgrade_run.h"

#define UNKNOWN "unrecognized configuration parameter \""

static void
collect(void *settings, const char *name, const char *value)
{
	char lower[128];

	snprintf(lower, sizeof(lower), "%s", name);
	for (char *at = lower; *at != '\0'; at++)
		*at = (char)tolower((unsigned char)*at);
	json_object_set_new(settings, lower, json_string_nocheck(value));
}

json_t *
settings_collect(const struct postgres *pg)
{
	char path[LONG_PATH_MAX];
	json_t *settings = json_object();

	postgres_each_setting(pg->config_file, NULL, collect, settings);
	postgres_each_setting(path_join(path, pg->data_dir,
				  "postgresql.auto.conf"),
	    NULL, collect, settings);
	/* These two would lead a server to the node's own files. */
	json_object_del(settings, "data_directory");
	json_object_del(settings, "config_file");
	return settings;
}

int
settings_write(struct upgrade_run *run, json_t *settings, const char *path)
{
	char *text = configuration_lines(settings);
	const int result = text == NULL ?
	    fail(run->errmsg, "out of memory") :
	    postgres_file_show(path, text, 0600, run->errmsg);

	free(text);
	return result;
}

/* Returns the name of a setting that the message mentions, or NULL. */
static const char *
find_setting(json_t *settings, const char *message)
{
	const char *name;
	char quoted[160];
	json_t *value;

	json_object_foreach(settings, name, value) {
		snprintf(quoted, sizeof(quoted), "parameter \"%s\"", name);
		if (strcasestr(message, quoted) != NULL)
			return name;
	}
	return NULL;
}

/* Removes the settings that the log complains about.  Returns their number. */
static unsigned
remove_rejected(struct upgrade_run *run, char *log)
{
	unsigned count = 0;
	const char *line, *name, *message;

	while ((line = strsep(&log, "\n")) != NULL) {
		name = find_setting(run->settings, line);
		message = strstr(line, ":  ");
		if (name == NULL || message == NULL)
			continue;
		json_object_set_new(run->unknown, name,
		    json_boolean(strstr(line, UNKNOWN) != NULL));
		if (strstr(line, UNKNOWN) == NULL)
			finding_obstacle(run,
			    "Give the setting a value that both versions "
			    "accept.",
			    "PostgreSQL %u rejects a setting: %s",
			    run->marker.to.major, message + 3);
		json_object_del(run->settings, name);
		count++;
	}
	return count;
}

/*
 * "postgres -C" reads the configuration and exits.  It checks the values only
 * once it knows every name, so this takes several rounds.
 */
int
settings_read(struct upgrade_run *run, const char *scratch_dir)
{
	char file[LONG_PATH_MAX], log[LONG_PATH_MAX], *text;
	const char *const argv[] = { "postgres", "-C", "port", "-D",
		scratch_dir, "--lc_messages=C", "--log_destination=stderr",
		NULL };
	unsigned removed = 1;
	int result = -1;

	run->settings = settings_collect(&run->pg);
	run->unknown = json_object();
	path_join(file, scratch_dir, "postgresql.conf");
	path_join(log, scratch_dir, "settings.log");
	while (result != 0 && removed > 0) {
		if (settings_write(run, run->settings, file) != 0)
			return -1;
		result = programs_run(run, run->marker.to.bin_dir, argv, log);
		text = programs_read_log(log);
		removed = result != 0 ? remove_rejected(run, text) : 0;
		free(text);
	}
	(void)unlink(file);
	return result;
}
