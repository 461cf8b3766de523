/*
 * arguments.c - builds the argv or the environment of a program.
 */
#include "lib/arguments.h"

#include <stdarg.h>
#include <stdio.h>

void
arguments_format(struct arguments *args, const char *format, ...)
{
	const size_t room = sizeof(args->text) - args->used;
	char *text = args->text + args->used;
	va_list ap;
	size_t len;

	va_start(ap, format);
	len = (size_t)vsnprintf(text, room, format, ap);
	va_end(ap);
	if (len >= room || args->count == ARGUMENTS_MAX) {
		args->argv[0] = "/dev/null/(the command is too long)";
		args->used = sizeof(args->text);
		return;
	}
	args->argv[args->count++] = text;
	args->used += len + 1;
}

void
arguments_add(struct arguments *args, const char *const *texts)
{
	while (*texts != NULL)
		arguments_format(args, "%s", *texts++);
}
