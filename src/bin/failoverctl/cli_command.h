/*
 * cli_command.h - the structures that define a failoverctl command.
 *
 * Each command defines a "const struct cli_command command_NAME" in its own
 * file and has one line in cli_command.c.  The parser, the help, shell
 * completion and the check of the manual page all use that definition.
 */
#ifndef FAILOVERCTL_CLI_COMMAND_H
#define FAILOVERCTL_CLI_COMMAND_H

#define ARGUMENTS_ANY (~0U)

struct cli;

/* The kinds of option value that the command-line parser distinguishes. */
enum option_kind {
	VALUE_TEXT,	/* text that is used exactly as typed */
	VALUE_WORD,	/* a name or keyword, folded to lower case */
	VALUE_PAIR,	/* must have the form KEY=VALUE */
	VALUE_DURATION, /* a duration; "30 min" needs no quotes */
	/* a date and time; "2026-03-01 02:30" needs no quotes */
	VALUE_DATE,
	VALUE_PHRASE,	/* all words up to the next option */
	VALUE_OPTIONAL, /* an optional value, which is "" if omitted */
	/* a flag whose value, which older scripts may pass, is ignored */
	VALUE_IGNORED
};

/*
 * The definition of one command-line option.  Shell completion offers file
 * names if the argument is called FILE, DIR or SOCKET, node names if it is
 * called NODE, and the listed keywords if it has the form "a|b".
 */
struct option_rule {
	const char *name; /* "--node", or "-c" if it has no long name */
	/*
	 * name of the value in the help text, or NULL if the option takes no
	 * value
	 */
	const char *argument;
	const char *help;
	const char *letter; /* short form of the option, such as "-v" */
	/*
	 * subcommands that accept the option, such as "set|unset"; NULL for all
	 */
	const char *only;
	enum option_kind kind;
	bool repeatable;
	/* Prints the possible values for shell completion, one per line. */
	void (*complete)(struct cli *cli);
};

/* cli_call() passes --force on with every request. */
#define FORCE_HELP "go on even if writes would stop or commits could be lost"

/* A patronictl command and the failoverctl command to suggest in its place. */
struct synonym {
	const char *patronictl, *failoverctl;
};

/*
 * The definition of one failoverctl command.  The options and synonyms arrays
 * may be NULL; otherwise each ends with an all-zero element.
 */
struct cli_command {
	const char *name;
	/* Runs the command and returns its exit status. */
	int (*run)(struct cli *cli);
	const char *usage; /* synopsis of the command's arguments */
	const char *help;  /* one-line summary of the command */
	const char *about; /* longer description for --help; may be NULL */
	/* a typical use, as typed in a shell after "failoverctl" */
	const char *example;
	const struct option_rule *options;
	const struct synonym *synonyms;
	unsigned args_min, args_max;
	/*
	 * Shell completions for the first argument: "show|set", "NODE" or
	 * "FILE".
	 */
	const char *first;
	/*
	 * Completes the arguments after the first.  The function prints one
	 * candidate per line or calls complete_choices(); it can read the words
	 * typed so far with cli_argument().
	 */
	void (*complete)(struct cli *cli);
};

/*
 * Returns the command at this zero-based position in the help, or NULL if
 * number is past the last command.
 */
const struct cli_command *cli_command(unsigned number);
/* Returns the heading of the group that begins at this position, or NULL. */
const char *cli_command_heading(unsigned number);

/*
 * Returns the command with this name, ignoring case, or NULL if there is none.
 */
const struct cli_command *command_find(const char *name);

#endif
