/*
 * cli.h - what every command of failoverctl shares.
 */
#ifndef FAILOVERCTL_CLI_H
#define FAILOVERCTL_CLI_H

#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>

#include "client.h"
#include "host/launch.h"
#include "lib/conf.h"
#include "lib/json_text.h"
#include "options.h"
#include "table/table.h"

struct cli {
	const struct cli_command *command;
	struct options options;
	bool json;
	bool yes;
	bool wait;
	bool completes_file;	/* the shell is told to offer file names */
	int timeout_ms;		/* 0 = the command's own */
	int64_t begun_ms;	/* when failoverctl was started */
	int64_t until_ms;	/* when --timeout is over; 0 = never */
	char socket[CONF_PATH_MAX + 16];	/* "" until cli_call() */
	char unit[UNIT_NAME_MAX];
	char node[NAME_MAX_LEN + 1];	/* cli_node() */
	char paste[CONF_PATH_MAX + 32];	/* " -c FILE": what a command to be
					 * pasted needs, or "" */
	char line[1024];		/* what the user has typed */
	json_t *losses;			/* see primary_change.h; or NULL */
	char last_warning[ERRMSG_MAX];	/* among the lines of progress */
};

/* Options are read by the name in their table: "--dry-run", "-c". */
static inline bool
cli_has(const struct cli *cli, const char *name)
{
	return json_object_get(cli->options.values, name) != NULL;
}

/*
 * Makes the request cmd after confirmation, or with --dry-run the request
 * "cmd-dry-run".  Returns the exit status of the answer.
 */
int	cli_call_confirmed(struct cli *cli, const char *cmd, json_t *args,
	    const char *question, struct answer *answer);

/* Whether any of these options is given; the list ends with NULL. */
bool	cli_has_any(const struct cli *cli, ...) __attribute__((sentinel));

/* The values of a repeatable option, from 0 on; NULL after the last. */
static inline const char *
cli_value_at(const struct cli *cli, const char *name, unsigned number)
{
	return json_string_value(json_array_get(json_object_get(
	    cli->options.values, name), number));
}

/* The value of an option; NULL if the option is not given. */
static inline const char *
cli_value(const struct cli *cli, const char *name)
{
	return cli_value_at(cli, name, 0);
}

/* The argument after the command and those before it; NULL if not given. */
static inline const char *
cli_argument(const struct cli *cli, unsigned number)
{
	return number < cli->options.count ?
	    cli->options.argument[number] : NULL;
}

/*
 * The name of a node that stands there, however it is written; *node is NULL
 * where no argument is.  false: it cannot be one, which was reported, and the
 * command ends with EXIT_USAGE_ERROR.
 */
bool	cli_node(struct cli *cli, unsigned number, const char **node);

/* Reads --at, or gives 0.  Returns false after reporting a usage error. */
bool	cli_time_at(struct cli *cli, int64_t *at_us);

/* Returns false after reporting that the value of --site is no site name. */
bool	cli_check_site(struct cli *cli);
/* Adds the value of --site, if it is given, to args.  Returns args. */
json_t *cli_add_site(const struct cli *cli, json_t *args);

/*
 * One request; args is taken over and may be NULL.  Progress goes to stderr.
 * look: see struct client_request; NULL for a request that changes nothing,
 * which then has a deadline of its own.  Replaces the answer, and returns
 * answer->exit.
 */
int	cli_call(struct cli *cli, const char *cmd, json_t *args,
	    const char *look, struct answer *answer);

/* Adds node, or else all that run PostgreSQL, to names; -1 with the answer set. */
int	cli_find_data_nodes(struct cli *cli, const char *node, json_t *names,
	    struct answer *answer);
/* For a request that changes nothing: cli_call() and answer_take_data(). */
json_t *cli_fetch(struct cli *cli, const char *cmd, json_t *args,
	    struct answer *answer);
/* Returns the data of cmd whatever its exit status, or NULL; the caller owns it. */
json_t *cli_peek(struct cli *cli, const char *cmd);

/* One line on stdout. */
void	cli_print_json(const json_t *value);

/*
 * Reports an answer: JSON on stdout with --format json; text on stdout when
 * it was done; "failoverctl: ..." and "HINT: ..." on stderr when not.
 * Clears the answer and returns the exit status.
 */
int	cli_finish(struct cli *cli, struct answer *answer);
/* Reports the array of the status that is named by the plural of noun. */
int	cli_list_status(struct cli *cli, const char *noun,
	    void (*print)(const json_t *row));

/*
 * Reports a failure of our own; hint may be NULL, a usage error then points to
 * the help of the command.  Returns exit.
 */
int	cli_fail(struct cli *cli, int exit, const char *hint,
	    const char *format, ...) __attribute__((format(printf, 4, 5)));

/*
 * The socket to use, into cli->socket: -S, else run_dir of the
 * configuration.  0, or -1 with the answer set.
 */
int	cli_find_socket(struct cli *cli, struct answer *answer);

/*
 * May service be interrupted?  With --yes: yes.  On a terminal it asks; what
 * is a sentence that ends in "?".  0 go on, -1 with the answer set.
 */
int	cli_confirm(struct cli *cli, const char *what,
	    struct answer *answer);

/* Asks whether to go on with a plan.  With --dry-run, the plan is the answer. */
int	cli_confirm_plan(struct cli *cli, struct answer *answer,
	    const char *format, ...) __attribute__((format(printf, 3, 4)));
/* One line from the terminal, without its end; -1 at ^C or ^D. */
int	cli_ask(const char *question, char *line, size_t size);

/*
 * Before asking: sends the request as a dry run (args is taken over) and
 * prints what would be done on stderr.  0, or -1 with the refusal in answer.
 */
int	cli_preview(struct cli *cli, const char *cmd, json_t *args,
	    struct answer *answer);

/* True if cli_confirm() would ask: a terminal, and no --yes. */
bool	cli_is_asking(const struct cli *cli);

struct polling {
	int64_t every_ms;
	int64_t limit_ms;	/* 0 = none but --timeout */
	bool waits;		/* before the next poll, also the first */
	int64_t begun_ms;
	char said[ERRMSG_MAX];
};

/*
 * The condition of every loop that asks again and again.  It waits between two
 * polls, and returns false after the limit, --timeout or ^C, and when nobody
 * reads any more.
 */
bool	cli_poll(struct cli *cli, struct polling *polling);
/* Like cli_note(), but does not repeat the last line of that loop. */
void	cli_poll_note(struct polling *polling, const char *format, ...)
	    __attribute__((format(printf, 2, 3)));

/* Each line by itself, on a terminal broken between words. */
void	cli_say(FILE *out, const char *text);

/* Makes a file on stdout private, before a secret is printed. */
void	cli_protect_output(void);

/* A line on stderr that is neither result nor error. */
void	cli_note(const char *format, ...)
	    __attribute__((format(printf, 1, 2)));

/* How to print on this stream. */
struct table_style cli_style(const struct cli *cli, FILE *out);

/* Cancels the job that --cancel names, and returns the exit status. */
int	cli_cancel(struct cli *cli);

/* ---- cli_settle.c ---- */
/*
 * After a change has succeeded: settle_wait() through the local agent, unless
 * --no-wait or --dry-run is given.  node may be NULL.
 */
json_t *cli_settled_status(struct cli *cli, const char *node);
/* Like cli_finish(), but first waits in that way if the answer is a success. */
int	cli_finish_settled(struct cli *cli, const char *node,
	    struct answer *answer);

/* ---- cmd_help.c ---- */
void	help_overview(FILE *out);
void	help_command(const struct cli_command *command);
/* Reports an unknown command with a suggestion; returns the exit status. */
int	help_unknown(struct cli *cli, const char *name);

/* ---- cmd_completion.c ---- */
/* Offers "on|off", "primary|NODE", "COMMAND" or "FILE". */
void	complete_choices(struct cli *cli, const char *choices);
/* Offers the "name" of each row of a list in the agent's answer to cmd. */
void	complete_names(struct cli *cli, const char *cmd, const char *list);

#endif
