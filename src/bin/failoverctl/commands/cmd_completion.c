/*
 * cmd_completion.c - what a shell needs to complete our command line.
 *
 * The scripts know nothing: they ask this program, so that they never offer
 * what it does not have.  "words" is what they ask with; it takes the words
 * before the one to complete.
 */
#include <stdio.h>
#include <string.h>

#include "../cli.h"
#include "lib/json_text.h"
#include "net/control.h"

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

void
complete_names(struct cli *cli, const char *cmd, const char *list)
{
	json_auto_t *data = NULL;
	json_t *row;
	size_t i;

	cli->timeout_ms = ASK_MS;
	data = cli_peek(cli, cmd);
	json_array_foreach(json_object_get(data, list), i, row)
		if (json_is_string(json_object_get(row, "name")))
			puts(json_text(row, "name"));
}

static void
put_choice(struct cli *cli, const char *word)
{
	unsigned i;

	if (strcmp(word, "NODE") == 0)
		complete_names(cli, "status", "nodes");
	else if (strcmp(word, "COMMAND") == 0)
		for (i = 0; cli_command(i) != NULL; i++)
			puts(cli_command(i)->name);
	else if (strcmp(word, "FILE") == 0 || strcmp(word, "DIR") == 0 ||
	    strcmp(word, "SOCKET") == 0) {
		puts("FILE");
		cli->completes_file = true;
	} else if (word[0] >= 'a' && word[0] <= 'z')
		puts(word);
}

void
complete_choices(struct cli *cli, const char *choices)
{
	char word[64];
	size_t len;

	for (; *choices != '\0'; choices += len + (choices[len] == '|')) {
		len = strcspn(choices, "|");
		snprintf(word, sizeof(word), "%.*s", (int)len, choices);
		put_choice(cli, word);
	}
}

static void
put_options(const struct cli *cli, const struct option_rule *rule)
{
	for (; rule != NULL && rule->name != NULL; rule++) {
		if (cli->options.count > 1 &&
		    !options_allow(&cli->options, rule))
			continue;
		puts(rule->name);
		if (rule->letter != NULL)
			puts(rule->letter);
	}
}

/* Prints what may follow the line in cli->options, whose last word is given. */
static void
put_next(struct cli *cli, const char *last)
{
	const struct cli_command *command = cli->options.command;
	const struct option_rule *rule = options_find(command, last);

	if (rule != NULL && rule->argument != NULL) {
		if (rule->complete != NULL)
			rule->complete(cli);
		else
			complete_choices(cli, rule->argument);
		if (rule->kind != VALUE_OPTIONAL)
			return;
	} else if (command == NULL || cli->options.count == 0)
		complete_choices(cli, "COMMAND");
	else if (cli->options.count == 1 && command->first != NULL)
		complete_choices(cli, command->first);
	else if (command->complete != NULL)
		command->complete(cli);
	if (cli->completes_file)
		return;
	put_options(cli, options_global);
	put_options(cli, command != NULL ? command->options : NULL);
}

/* Reads the unfinished line as far as possible; its errors do not matter. */
static int
put_words(struct cli *cli, const char **words, unsigned count)
{
	struct options own = cli->options;
	char errmsg[ERRMSG_MAX];
	unsigned i, kept = 0;

	/* Bash hands "--name=value" over as three words. */
	for (i = 0; i < count; i++)
		if (kept == 0 || strcmp(words[i], "=") != 0 ||
		    strncmp(words[kept - 1], "--", 2) != 0)
			words[kept++] = words[i];
	(void)options_read(&cli->options, words, kept, errmsg);
	json_object_update_missing(cli->options.values, own.values);
	put_next(cli, kept > 0 ? words[kept - 1] : "");
	options_free(&cli->options);
	cli->options = own;
	return EXIT_DONE;
}

static int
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
		    "completion is available for bash and zsh, not for "
		    "\"%.100s\"", what);
	return EXIT_DONE;
}

const struct cli_command command_completion = {
	.name = "completion",
	.run = cmd_completion,
	.usage = "bash|zsh",
	.help = "print a shell completion script",
	.example = "completion bash",
	.about = "For bash: failoverctl completion bash > "
	    "/etc/bash_completion.d/failoverctl. For zsh: failoverctl "
	    "completion zsh > _failoverctl in a directory of $fpath.",
	.args_min = 1,
	.args_max = ARGUMENTS_ANY,
	.first = "bash|zsh",
};
