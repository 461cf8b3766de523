/*
 * options.h - the command line of failoverctl.
 *
 * Options may stand before or after the command and its arguments; "--" ends
 * them.  Long names are never abbreviated, so that an option added later
 * cannot change what an old script does.
 */
#ifndef FAILOVERCTL_OPTIONS_H
#define FAILOVERCTL_OPTIONS_H

#include <jansson.h>

#include "cli_command.h"

struct options {
	const struct cli_command *command;	/* NULL if missing or unknown */
	json_t *values;			/* {"--name": [each value given]} */
	const char *foreign;		/* an option of another command */
	unsigned count;			/* arguments, the command first */
	const char **argument;
};

/* The options that every command takes. */
extern const struct option_rule options_global[];

/*
 * Reads the words after the program's name, which must outlive the result.
 * Returns 0, or -1 with errmsg and with all that was read before the error.
 * In both cases the caller calls options_free().
 */
int	options_read(struct options *options, const char *const *words,
	    unsigned count, char *errmsg);
void	options_free(struct options *options);

/* Returns -1 with errmsg unless options and arguments suit the command. */
int	options_check(const struct options *options, char *errmsg);

/* The global or own option with this spelling, or NULL; command may be NULL. */
const struct option_rule *options_find(const struct cli_command *command,
	    const char *name);

/* Whether the subcommand that was given, if any, takes this option. */
bool	options_allow(const struct options *options,
	    const struct option_rule *rule);

#endif
