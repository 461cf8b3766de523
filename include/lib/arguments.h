/*
 * arguments.h - builds the argv or the environment of a program.
 */
#ifndef FAILOVERD_ARGUMENTS_H
#define FAILOVERD_ARGUMENTS_H

#include <stddef.h>

#define ARGUMENTS_MAX 128

/* A struct of zeros is empty.  It points into itself, so it cannot be copied. */
struct arguments {
	const char *argv[ARGUMENTS_MAX + 1];
	size_t count, used;
	char text[32768];
};

/*
 * Adds one argument.  If it does not fit, argv[0] is replaced by a name that
 * cannot be executed, so that no part of a command ever runs.
 */
void arguments_format(struct arguments *args, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Adds copies of any number of texts. */
#define ARGUMENTS_ADD(args, ...)                                               \
	arguments_add(args, (const char *const[]){ __VA_ARGS__, NULL })
void arguments_add(struct arguments *args, const char *const *texts);

#endif
