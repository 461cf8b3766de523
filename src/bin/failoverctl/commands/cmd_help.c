/*
 * cmd_help.c - failoverctl help: prints the list of commands, or the help for
 * one command.
 */
#include <stdio.h>
#include <string.h>

#include "../cli.h"
#include "../text.h"
#include "core/texts.h"
#include "core/typed.h"
#include "net/control.h"

#define HELP_WIDTH  79
#define HELP_COLUMN 26 /* column at which option descriptions start */

/*
 * Prints text with word wrapping, starting at the given column.  Returns the
 * column at which the output ends.
 */
static int
print_words(FILE *out, int column, const char *text)
{
	int len;

	for (; *text != '\0'; text += len + (text[len] == ' ')) {
		len = (int)strcspn(text, " ");
		if (column + 1 + len > HELP_WIDTH)
			column = fprintf(out, "\n%*s", HELP_COLUMN - 1, "") - 1;
		column += fprintf(out, " %.*s", len, text);
	}
	return column;
}

static void
print_options(FILE *out, const struct option_rule *rule)
{
	int column;

	for (; rule->name != NULL; rule++) {
		column = rule->letter != NULL ?
		    fprintf(out, "  %s, %s", rule->letter, rule->name) :
		    fprintf(out, "  %s", rule->name);
		if (rule->argument != NULL)
			column += fprintf(out,
			    rule->kind == VALUE_OPTIONAL ? " [%s]" : " %s",
			    rule->argument);
		if (column > HELP_COLUMN - 2) {
			fputc('\n', out);
			column = 0;
		}
		column += fprintf(out, "%*s", HELP_COLUMN - 1 - column, "");
		if (rule->only != NULL)
			column += fprintf(out, " %s:", rule->only);
		column = print_words(out, column, rule->help);
		if (rule->repeatable)
			print_words(out, column, "(repeatable)");
		fputc('\n', out);
	}
}

void
help_overview(FILE *out)
{
	unsigned i;

	fprintf(out,
	    "failoverctl: manage replication and failover of a PostgreSQL "
	    "cluster\n\n"
	    "Usage: failoverctl [options] COMMAND [arguments]\n\n"
	    "To get started, read \"man failover-tutorial\".\n"
	    "\"failoverctl help COMMAND\" shows an example and the options.\n");
	for (i = 0; cli_command(i) != NULL; i++) {
		if (cli_command_heading(i) != NULL)
			fprintf(out, "\n%s:\n", cli_command_heading(i));
		fprintf(out, "  %-14s  %s\n", cli_command(i)->name,
		    cli_command(i)->help);
	}
	fprintf(out,
	    "\n"
	    "\"switchover\" needs a healthy primary, \"failover\" a failed "
	    "one, \"promote\" either.\n"
	    "\"set\" changes a node's tags; \"config set\" changes settings "
	    "such as work_mem.\n");
	fprintf(out, "\nOptions, before or after the command:\n");
	print_options(out, options_global);
	fprintf(out,
	    "\n"
	    "Exit status: 0 done or healthy, 1 degraded, 2 no primary, 3 "
	    "refused,\n"
	    "4 failed after starting or outcome unknown, 5 state unknown, 64 "
	    "usage error,\n"
	    "77 not permitted, 78 bad configuration.  Manual: failoverctl(1), "
	    "failover(7).\n");
}

void
help_command(const struct cli_command *command)
{
	printf("failoverctl %s: %s\n\nUsage: failoverctl %s%s%s\n",
	    command->name, command->help, command->name,
	    command->usage[0] != '\0' ? " " : "", command->usage);
	if (command->about != NULL) {
		putchar('\n');
		text_wrap(stdout, HELP_WIDTH, 0, command->about);
	}
	printf("\nExample:\n  failoverctl %s\n", command->example);
	if (command->options != NULL) {
		printf("\nOptions:\n");
		print_options(stdout, command->options);
	}
	printf(
	    "\n"
	    "Options for all commands:\n");
	print_options(stdout, options_global);
}

/*
 * Returns the failoverctl equivalent of a patronictl command, or NULL.  The
 * equivalent is only suggested and never run, because the arguments differ:
 * "reinit" takes a cluster name where "reclone" takes a node name.
 */
static const char *
find_synonym(const char *name)
{
	const struct synonym *word;
	unsigned i;

	for (i = 0; cli_command(i) != NULL; i++)
		for (word = cli_command(i)->synonyms;
		     word != NULL && word->patronictl != NULL; word++)
			if (typed_is(name, word->patronictl))
				return word->failoverctl;
	return NULL;
}

int
help_unknown(struct cli *cli, const char *name)
{
	const char *best = find_synonym(name);
	char hint[128];
	unsigned distance, least = best != NULL ? 0 : 4;
	unsigned i;

	for (i = 0; cli_command(i) != NULL; i++) {
		distance = name[0] != '\0' &&
			text_starts(cli_command(i)->name, name) ?
		    1 :
		    text_distance(name, cli_command(i)->name);
		if (distance < least && distance < strlen(name)) {
			least = distance;
			best = cli_command(i)->name;
		}
	}
	if (best != NULL)
		snprintf(hint, sizeof(hint), "Did you mean \"failoverctl %s\"?",
		    best);
	else
		snprintf(hint, sizeof(hint),
		    "Run \"failoverctl help\" for a list of commands.");
	return cli_fail(cli, EXIT_USAGE_ERROR, hint,
	    "unknown command \"%.100s\"", name);
}

static int
cmd_help(struct cli *cli)
{
	const char *name = cli_argument(cli, 1);
	const struct cli_command *command;

	if (name == NULL) {
		help_overview(stdout);
		return EXIT_DONE;
	}
	command = command_find(name);
	if (command == NULL)
		return help_unknown(cli, name);
	help_command(command);
	return EXIT_DONE;
}

const struct cli_command command_help = {
	.name = "help",
	.run = cmd_help,
	.usage = "[COMMAND]",
	.help = "list the commands, or show the help for one command",
	.example = "help switchover",
	.args_max = 1,
	.first = "COMMAND",
};
