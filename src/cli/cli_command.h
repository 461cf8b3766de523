/*
 * cli_command.h - how a command of failoverctl describes itself.
 *
 * Each command defines a "const struct command command_NAME" in its own file
 * and has one line in cli_command.c.  The parser, the help, shell completion and
 * the check of the manual all work from that definition.
 */
#ifndef FAILOVERCTL_CLI_COMMAND_H
#define FAILOVERCTL_CLI_COMMAND_H

#include <stdbool.h>

#define ARGUMENTS_ANY	(~0U)

struct cli;

/* The kinds of value that the parser treats specially. */
enum option_kind {
	VALUE_TEXT,	/* taken as typed */
	VALUE_WORD,	/* a name or keyword, folded to lower case */
	VALUE_PAIR,	/* must have the form KEY=VALUE */
	VALUE_DURATION,	/* "30 min" needs no quotes */
	VALUE_DATE,	/* "2026-03-01 02:30" needs no quotes */
	VALUE_PHRASE,	/* all words up to the next option */
	VALUE_OPTIONAL,	/* "" if an option or nothing follows */
	VALUE_IGNORED	/* a switch to which released scripts may give a value */
};

/*
 * One option.  Completion offers files if the argument is called FILE, DIR or
 * SOCKET, nodes if it is called NODE, and the keywords of a list like "a|b".
 */
struct option_rule {
	const char *name;	/* "--node", or "-c" if it has no long name */
	const char *argument;	/* what help calls the value; NULL: a switch */
	const char *help;
	const char *letter;	/* a short spelling, such as "-v" */
	const char *only;	/* "set|unset": other subcommands refuse it */
	enum option_kind kind;
	bool repeatable;
	void (*complete)(struct cli *cli);	/* prints values, one a line */
};

/* A command of patronictl, and what to type after "failoverctl" instead. */
struct synonym {
	const char *theirs, *ours;
};

/* Both tables end with a row of zeros, and may be NULL. */
struct command {
	const char *name;
	int (*run)(struct cli *cli);	/* returns the exit status */
	const char *usage;	/* what stands after the name */
	const char *help;	/* one line */
	const char *about;	/* what --help says besides; may be NULL */
	const struct option_rule *options;
	const struct synonym *synonyms;
	unsigned args_min, args_max;
	/* Completion of the first argument: "show|set", "NODE" or "FILE". */
	const char *first;
	/*
	 * Completion of all other arguments.  It prints one word a line, or
	 * calls complete_choices(); cli_argument() has the words typed so far.
	 */
	void (*complete)(struct cli *cli);
};

/* The commands in the order of the help, from 0 on; NULL after the last. */
const struct command *cli_command(unsigned number);

/* The command of this name in any letter case, or NULL. */
const struct command *command_find(const char *name);

#endif
