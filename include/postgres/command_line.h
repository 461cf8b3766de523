/*
 * command_line.h - the settings that follow "postgres" in a container's command.
 *
 * The image's entry script passes them in a variable, in the syntax of
 * postgresql.conf.  They become lines of that file, so that everything which reads
 * the user's configuration sees them.
 */
#ifndef FAILOVERD_COMMAND_LINE_H
#define FAILOVERD_COMMAND_LINE_H

#include "host/postgres_setting.h"

/* Returns -1 with errmsg for a setting that could not take effect. */
int command_line_check(char *errmsg);
/* Returns true for a line that command_line_put() replaces. */
bool command_line_replaces(const struct config_line *line);
void command_line_put(struct text_buffer *out);
/* Adds those settings to an object that it does not have yet. */
void command_line_add(json_t *settings);

#endif
