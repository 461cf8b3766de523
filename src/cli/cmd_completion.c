/*
 * cmd_completion.c - what a shell needs to complete our command line.
 *
 * The scripts know nothing: they ask this program, so that they never offer
 * what it does not have.  "words" is what they ask with; it takes the words
 * before the one to complete.
 */
#include <stdio.h>
#include <string.h>

#include "cli.h"
#include "control.h"
#include "tags.h"

#define ASK_MS	2000

/*
 * The words before the cursor go as arguments after "--", since they are no
 * options of this call; what can follow comes back one a line.
 */
static const char bash_script[] =
"# bash completion of failoverctl; made by \"failoverctl completion bash\".\n"
"_failoverctl()\n"
"{\n"
"\tlocal words\n"
"\twords=$(\"${COMP_WORDS[0]}\" completion words 2>/dev/null \\\n"
"\t    -- \"${COMP_WORDS[@]:1:COMP_CWORD-1}\")\n"
"\tif [ \"$words\" = FILE ]; then\n"
"\t\tcompopt -o filenames\n"
"\t\tCOMPREPLY=($(compgen -f -- \"${COMP_WORDS[COMP_CWORD]}\"))\n"
"\telse\n"
"\t\tCOMPREPLY=($(compgen -W \"$words\" -- \"${COMP_WORDS[COMP_CWORD]}\"))\n"
"\tfi\n"
"}\n"
"complete -F _failoverctl failoverctl\n";

static const char zsh_script[] =
"#compdef failoverctl\n"
"# zsh completion of failoverctl; made by \"failoverctl completion zsh\".\n"
"local -a found\n"
"found=(\"${(@f)$(${words[1]} completion words 2>/dev/null \\\n"
"    -- ${words[2,CURRENT-1]})}\")\n"
"if [[ $found[1] == FILE ]]; then\n"
"\t_files\n"
"else\n"
"\tcompadd -a found\n"
"fi\n";

/* Names of nodes, or of settings, as the agent here knows them. */
static void
put_names(struct cli *cli, const char *cmd, const char *list)
{
	struct answer answer;
	json_t *rows, *row;
	const char *name;
	size_t i;

	cli->timeout_ms = ASK_MS;
	cli_call(cli, cmd, NULL, NULL, &answer);
	rows = json_object_get(answer_data(&answer), list);
	json_array_foreach(rows, i, row) {
		name = json_string_value(json_object_get(row, "name"));
		if (name != NULL)
			printf("%s\n", name);
	}
	answer_clear(&answer);
}

/* KEY=VALUE, which a shell may hand over as three words. */
static void
put_tags(struct cli *cli, const char *before, const char *last)
{
	bool value = strcmp(last, "=") == 0;
	unsigned tag = value ? tag_find(before) : TAG_COUNT;

	if (!value) {
		printf("log_level\n");
		for (tag = 0; tag < TAG_COUNT; tag++)
			printf("%s\n", tag_name(tag));
		if (strcmp(last, "set") == 0)
			put_names(cli, "status", "nodes");
	} else if (tag == TAG_NO_SYNC || tag == TAG_NO_FAILOVER)
		printf("on\noff\n");
	else if (tag == TAG_UPSTREAM) {
		printf("primary\n");
		put_names(cli, "status", "nodes");
	} else if (strcmp(before, "log_level") == 0)
		printf("error\nwarning\ninfo\ndebug\n");
}

static const struct command *
named(const char *name)
{
	const struct command *command;
	unsigned i;

	for (i = 0; (command = cli_command(i)) != NULL; i++)
		if (strcmp(command->name, name) == 0)
			return command;
	return NULL;
}

static void
put_commands(void)
{
	unsigned i;

	for (i = 0; cli_command(i) != NULL; i++)
		printf("%s\n", cli_command(i)->name);
}

/* What may stand behind `count` words that were given already. */
static int
put_words(struct cli *cli, const char *const *words, unsigned count)
{
	const struct command *command = NULL;
	const char *last = count > 0 ? words[count - 1] : "";
	unsigned i;

	for (i = 0; i < count && command == NULL; i++)
		if (words[i][0] != '-')
			command = named(words[i]);
	if (strcmp(last, "-c") == 0 || strcmp(last, "-S") == 0 ||
	    strcmp(last, "--data-dir") == 0 || strcmp(last, "--adopt") == 0 ||
	    strcmp(last, "--observe") == 0) {
		printf("FILE\n");
		return EXIT_DONE;
	}
	if (strcmp(last, "--format") == 0) {
		printf("table\njson\n");
		return EXIT_DONE;
	}
	if (command == NULL)
		put_commands();
	else if (strcmp(command->name, "help") == 0)
		put_commands();
	else if (strcmp(command->name, "completion") == 0)
		printf("bash\nzsh\n");
	else if (strcmp(command->name, "rotate") == 0 &&
	    strcmp(last, "rotate") == 0)
		printf("certificate\nca\nreplication-password\nssh-key\n");
	else if (strcmp(command->name, "config") == 0 &&
	    strcmp(last, "config") == 0)
		printf("show\ndiff\nset\nunset\n");
	else if (strcmp(command->name, "config") == 0)
		put_names(cli, "config-show", "settings");
	else if (strcmp(command->name, "maintenance") == 0 &&
	    strcmp(last, "maintenance") != 0)
		printf("on\noff\n");
	else if (strcmp(command->name, "set") == 0)
		put_tags(cli, count > 1 ? words[count - 2] : "", last);
	else if (strstr(command->usage, "NODE") != NULL)
		put_names(cli, "status", "nodes");
	options_words(stdout, OPTIONS_GLOBAL | (command != NULL ?
	    command->options : 0));
	return EXIT_DONE;
}

int
cmd_completion(struct cli *cli)
{
	const char *what = cli_argument(cli, 1);

	if (strcmp(what, "bash") == 0 && cli->options.count == 2)
		fputs(bash_script, stdout);
	else if (strcmp(what, "zsh") == 0 && cli->options.count == 2)
		fputs(zsh_script, stdout);
	else if (strcmp(what, "words") == 0)
		return put_words(cli, cli->options.argument + 2,
		    cli->options.count - 2);
	else
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "there is completion for bash and zsh, not for "
		    "\"%.100s\"", what);
	return EXIT_DONE;
}
