/*
 * settings.c - collects a node's settings, and has the other version of
 * PostgreSQL say which of them it accepts.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "host/postgres_setting.h"
#include "lib/file.h"
#include "upgrade_run.h"

#define UNKNOWN "unrecognized configuration parameter \""

json_t *
settings_collect(const struct postgres *pg)
{
	json_t *settings = json_object();

	postgres_read_settings(settings, pg->config_file, NULL);
	postgres_read_settings(settings,
	    PATH_JOIN(pg->data_dir, POSTGRES_AUTO_CONF), NULL);
	/* These two would lead a server to the node's own files. */
	json_object_del(settings, "data_directory");
	json_object_del(settings, "config_file");
	return settings;
}

int
settings_write(struct upgrade_run *run, json_t *settings, const char *path)
{
	struct text_buffer out = { 0 };

	postgres_put_settings(&out, settings);
	return text_finish_file(&out, path, FILE_SYNC_NONE, run->errmsg);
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
	const char *file = PATH_JOIN(scratch_dir, "postgresql.conf");
	const char *log = PATH_JOIN(scratch_dir, "settings.log");
	char *text;
	const char *const argv[] = { "postgres", "-C", "port", "-D",
		scratch_dir, "--lc_messages=C", "--log_destination=stderr",
		NULL };
	unsigned removed = 1;
	int result = -1;

	run->settings = settings_collect(&run->pg);
	run->unknown = json_object();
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
