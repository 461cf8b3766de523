/*
 * findings.c - reports what a dry run has found to the agent.
 */
#include <stdio.h>
#include <stdlib.h>

#include "core/shorten.h"
#include "lib/json_text.h"
#include "upgrade_run.h"

void
finding_print(json_t *object)
{
	char *line = json_line(object);

	if (line != NULL)
		fputs(line, stdout);
	(void)fflush(stdout);
	free(line);
}

/* The first obstacle is also the error, for work other than a dry run. */
void
finding_obstacle(struct upgrade_run *run, const char *remedy,
    const char *format, ...)
{
	char text[ERRMSG_MAX];

	SHORTEN_ARGUMENTS(text, sizeof(text), format);
	if (run->obstacles++ == 0)
		shorten_copy(run->errmsg, sizeof(run->errmsg), text);
	finding_print(json_pack("{s:o,s:o}", "obstacle", json_message(text),
	    "remedy", json_message(remedy)));
}

void
finding_remark(const char *format, ...)
{
	char text[ERRMSG_MAX];

	SHORTEN_ARGUMENTS(text, sizeof(text), format);
	finding_print(json_pack("{s:o}", "note", json_message(text)));
}
