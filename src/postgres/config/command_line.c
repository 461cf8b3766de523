/*
 * command_line.c - the settings that follow "postgres" in a container's command.
 *
 * A process without the variable must leave the lines alone: it may run beside the
 * agent, or on a host to which the data were restored.
 */
#include "postgres/command_line.h"

#include <stdlib.h>
#include <string.h>

#include "lib/fail.h"
#include "postgres/postgres.h"

#define VARIABLE "FAILOVERD_SERVER_SETTINGS"
#define MARK	 "# from the container's command"

int
command_line_check(char *errmsg)
{
	CONFIG_EACH_LINE(line, getenv(VARIABLE)) {
		if (line.include != INCLUDE_NONE)
			return fail(errmsg,
			    "the config_file of postgres cannot include other "
			    "files; put their lines into it");
		if (strcmp(line.name, "data_directory") == 0 ||
		    strcmp(line.name, "ident_file") == 0 ||
		    postgres_overrules(line.name, line.value))
			return fail(errmsg,
			    "the command of this container cannot set \"%s\", "
			    "because failoverd manages that parameter",
			    line.name);
	}
	return 0;
}

bool
command_line_replaces(const struct config_line *line)
{
	return getenv(VARIABLE) != NULL && config_line_has(line, MARK);
}

void
command_line_put(struct text_buffer *out)
{
	CONFIG_EACH_LINE(line, getenv(VARIABLE))
		if (line.name[0] != '\0') {
			text_end_line(out);
			text_add(out, "%.*s " MARK "\n",
			    (int)strcspn(line.text, "\r\n"), line.text);
		}
}

void
command_line_add(json_t *settings)
{
	json_t *given = json_object();

	CONFIG_EACH_LINE(line, getenv(VARIABLE))
		if (line.name[0] != '\0')
			json_object_set_new(given, line.name,
			    json_string_nocheck(line.value));
	json_object_update_missing(settings, given);
	json_decref(given);
}
