/*
 * cmd_hba.c - lists and changes the rules of pg_hba.conf and pg_ident.conf on
 * all nodes.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../config/config_change.h"
#include "configuration/configuration_file.h"
#include "configuration/rule_list.h"
#include "core/typed.h"
#include "lib/allocate.h"
#include "lib/child_process.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "net/control.h"

#define LIST_HINT "Run failoverctl hba list to see the rules."

struct hba_command {
	struct config_change change;
	bool ident;
	char *list;		/* text of the rule list, as edited so far */
	struct hba_rules rules; /* parsed rules of the list before editing */
	char *line;		/* command-line arguments joined into a line */
	struct hba_rules given; /* the one rule parsed from the arguments */
	/* path of the temporary file for the editor, or "" */
	char draft[PATH_MAX];
};

static int
refuse(struct hba_command *hba, const char *errmsg)
{
	config_refuse(&hba->change, NULL, "%s", errmsg);
	return -1;
}

/*
 * Parses the rule given on the command line, either as a single argument or as
 * one argument per field.
 */
static int
read_given(struct hba_command *hba, bool is_new)
{
	const struct cli *cli = hba->change.cli;
	char errmsg[ERRMSG_MAX];
	struct text_buffer out = { 0 };
	size_t size;

	for (unsigned i = 2; cli_argument(cli, i) != NULL; i++)
		text_add(&out, "%s%s", i > 2 ? " " : "", cli_argument(cli, i));
	size = out.len;
	if ((hba->line = text_finish(&out, NULL)) == NULL)
		return refuse(hba, "out of memory");
	while (size > 0 && strchr(" \t\r\n", hba->line[size - 1]) != NULL)
		hba->line[--size] = '\0';
	if (config_tidy_rules(&hba->change, hba->ident, hba->line) != 0 &&
	    is_new)
		return -1;
	if (hba_rules_parse(&hba->given, hba->line, hba->ident, errmsg) != 0)
		return refuse(hba, errmsg);
	if (size == 0 || hba->given.count != 1 || hba->line[size - 1] == '\\' ||
	    strpbrk(hba->line, "\r\n") != NULL)
		return refuse(hba,
		    "expected exactly one rule, on one line; use \"hba edit\" "
		    "to change several at once");
	return 0;
}

static const struct hba_rule *
numbered(struct hba_command *hba, const char *text)
{
	int64_t number;

	if (typed_number(text, &number) == 0 && number >= 1 &&
	    (uint64_t)number <= hba->rules.count)
		return &hba->rules.rules[number - 1];
	config_refuse(&hba->change, LIST_HINT, "there is no rule number %.40s",
	    text);
	return NULL;
}

/*
 * Replaces the lines from first up to, but not including, end with the given
 * line.  An empty line deletes them.
 */
static int
splice_lines(struct hba_command *hba, unsigned first, unsigned end,
    const char *line)
{
	char *text;

	if (asprintf(&text, "%.*s%s%s%s",
		(int)(rule_list_line(hba->list, first) - hba->list), hba->list,
		line, line[0] != '\0' ? "\n" : "",
		rule_list_line(hba->list, end)) < 0)
		return refuse(hba, "out of memory");
	free(hba->list);
	hba->list = text;
	return 0;
}

/*
 * Adds a rule to the list.  A rule that already exists is not duplicated, but
 * is moved up if --before requires it.
 */
static int
add_rule(struct hba_command *hba)
{
	const char *before = cli_value(hba->change.cli, "--before");
	const struct hba_rule *next = before != NULL ? numbered(hba, before) :
						       NULL;
	const unsigned place = next != NULL ? next->first_line : UINT_MAX;
	const struct hba_rule *same;

	if ((before != NULL && next == NULL) || read_given(hba, true) != 0)
		return -1;
	same = rule_list_find(&hba->rules, &hba->given.rules[0]);
	if (same != NULL && same->first_line <= place)
		return 0;
	if (same != NULL &&
	    splice_lines(hba, same->first_line, same->last_line + 1, "") != 0)
		return -1;
	return splice_lines(hba, place, place, hba->line);
}

/*
 * Removes a rule and all later duplicates of it, which would otherwise still
 * admit clients.
 */
static int
remove_rule(struct hba_command *hba)
{
	const struct hba_rule *rule, *one;
	size_t i = hba->rules.count;
	int64_t number;
	bool by_number;

	if (read_given(hba, false) != 0)
		return -1;
	by_number = typed_number(hba->line, &number) == 0;
	rule = by_number ? numbered(hba, hba->line) :
			   rule_list_find(&hba->rules, &hba->given.rules[0]);
	if (rule == NULL)
		return by_number ?
		    -1 :
		    config_refuse(&hba->change, LIST_HINT,
			"%s has no rule \"%s\"", RULES_FILE(hba->ident),
			hba->given.rules[0].shown);
	while (i-- > 0) {
		one = &hba->rules.rules[i];
		if (one >= rule && strcmp(one->text, rule->text) == 0 &&
		    splice_lines(hba, one->first_line, one->last_line + 1,
			"") != 0)
			return -1;
	}
	return 0;
}

/* ---- hba edit ---- */

/*
 * Runs the user's editor on a file.  By convention $EDITOR is a shell command,
 * so the shell evaluates it; the path is passed only as an argument.
 */
static bool
run_editor(const char *path)
{
	static const char script[] =
	    "eval \"${VISUAL:-${EDITOR:-$(command -v editor || echo vi)}}\" "
	    "'\"$1\"'";
	const char *const argv[] = { "/bin/sh", "-c", script, "sh", path,
		NULL };
	const struct child_process editor = { .argv = argv,
		.fds = { STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO } };
	char errmsg[ERRMSG_MAX];

	return child_wait(child_spawn(&editor, errmsg)) == 0;
}

static int
write_draft(struct hba_command *hba)
{
	const char *directory = getenv("TMPDIR");
	int fd, result = 0;

	snprintf(hba->draft, sizeof(hba->draft), "%s/failoverctl.XXXXXX.conf",
	    directory != NULL && directory[0] == '/' ? directory : "/tmp");
	fd = mkstemps(hba->draft, (int)strlen(".conf"));
	if (fd < 0 || file_write_all(fd, hba->list, strlen(hba->list)) != 0)
		result = config_refuse(&hba->change, NULL,
		    "could not write file \"%s\": %s", hba->draft,
		    strerror(errno));
	if (fd >= 0)
		close(fd);
	else
		hba->draft[0] = '\0';
	return result;
}

static int
edit_rules(struct hba_command *hba)
{
	struct cli *cli = hba->change.cli;
	SCOPED_FREE char *present = NULL;
	char errmsg[ERRMSG_MAX], *text;

	if (write_draft(hba) != 0)
		return -1;
	if (!run_editor(hba->draft))
		return config_refuse(&hba->change,
		    "Set EDITOR to choose the editor.",
		    "the editor failed, so nothing was changed");
	/*
	 * Read the cluster's rules again, because they may have changed while
	 * the editor was open.
	 */
	config_close(&hba->change);
	if (config_open(&hba->change, cli, true) != 0 ||
	    config_check_same_rules(&hba->change, hba->ident) != 0)
		return -1;
	present = config_rules_of(&hba->change, hba->change.reference,
	    hba->ident);
	if (strcmp(present, hba->list) != 0)
		return refuse(hba,
		    "the rules were changed by someone else while the editor "
		    "was open");
	text = configuration_file_read(hba->draft, errmsg);
	if (text == NULL)
		return refuse(hba, errmsg);
	free(hba->list);
	hba->list = text;
	return config_tidy_rules(&hba->change, hba->ident, text);
}

/* ---- hba list ---- */

static void
add_own_rules(const struct hba_command *hba, json_t *rows)
{
	char errmsg[ERRMSG_MAX], *text;
	struct hba_rules rules;
	const char *node;
	json_t *facts;
	size_t i;

	json_object_foreach(hba->change.facts, node, facts) {
		text = json_to_bytes(configuration_scope(facts,
		    RULES_FILE(hba->ident), "own"));
		if (text != NULL &&
		    hba_rules_parse(&rules, text, hba->ident, errmsg) == 0) {
			for (i = 0; i < rules.count; i++)
				if (rules.rules[i].own)
					json_array_append_new(rows,
					    json_pack("{s:s,s:o}", "node", node,
						"rule",
						control_text(rules.rules[i]
								 .shown)));
			hba_rules_free(&rules);
		}
		free(text);
	}
}

static int
list_rules(struct hba_command *hba)
{
	struct config_change *change = &hba->change;
	json_t *rows = json_array(), *row;
	size_t i;

	for (i = 0; i < hba->rules.count; i++)
		json_array_append_new(rows,
		    json_pack("{s:i,s:o}", "number", (int)i + 1, "rule",
			control_text(hba->rules.rules[i].shown)));
	add_own_rules(hba, rows);
	for (i = 0; !change->cli->json && i < json_array_size(rows); i++) {
		row = json_array_get(rows, i);
		if (i < hba->rules.count)
			printf("%4zu  ", i + 1);
		else
			printf("only on %s: ", json_text(row, "node"));
		cli_say(stdout, json_text(row, "rule"));
	}
	row = json_pack("{s:i,s:s,s:n,s:{s:o}}", "exit", EXIT_DONE, "text", "",
	    "hint", "data", "rules", rows);
	if (change->cli->json)
		cli_print_json(row);
	json_decref(row);
	if (config_check_same_rules(change, hba->ident) != 0)
		cli_note("WARNING: %s. %s", answer_text(&change->answer),
		    answer_hint(&change->answer));
	config_close(change);
	return EXIT_DONE;
}

/* ---- the command ---- */

static int
read_present(struct hba_command *hba, struct cli *cli, bool to_change)
{
	struct config_change *change = &hba->change;
	const char *node = cli_value(cli, "--node");
	char errmsg[ERRMSG_MAX];

	if (config_open(change, cli, true) != 0 ||
	    (node != NULL && config_check_node(change, node, true) != 0) ||
	    ((to_change || change->reference[0] == '\0') &&
		config_check_same_rules(change, hba->ident) != 0))
		return -1;
	hba->list = config_rules_of(change,
	    node != NULL ? node : change->reference, hba->ident);
	return hba_rules_parse(&hba->rules, hba->list, hba->ident, errmsg) ==
		0 ?
	    0 :
	    refuse(hba, errmsg);
}

static int
cmd_hba(struct cli *cli)
{
	const char *verb = cli_argument(cli, 1);
	int (*edit)(struct hba_command *) = typed_is(verb, "add") ? add_rule :
	    typed_is(verb, "remove") ? remove_rule :
	    typed_is(verb, "edit")   ? edit_rules :
				       NULL;
	const bool needs_rule = edit == add_rule || edit == remove_rule;
	struct hba_command hba = { .ident = cli_has(cli, "--ident") };
	int result, status;

	if (edit == NULL && !typed_is(verb, "list"))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "unknown subcommand \"hba %.100s\"", verb);
	if (needs_rule != (cli_argument(cli, 2) != NULL))
		return cli_fail(cli, EXIT_USAGE_ERROR, NULL,
		    "\"failoverctl "
		    "hba %s\" %s",
		    verb, needs_rule ? "needs a rule" : "takes no argument");
	result = read_present(&hba, cli, edit != NULL);
	if (result == 0 && edit != NULL)
		result = edit(&hba) != 0 ?
		    -1 :
		    config_set_rules(&hba.change, hba.ident, hba.list);
	status = result == 0 && edit == NULL ?
	    list_rules(&hba) :
	    config_finish(&hba.change, result);
	if (hba.draft[0] != '\0' &&
	    (status != EXIT_DONE || cli_has(cli, "--dry-run")))
		cli_note("Your edits are saved in \"%s\".", hba.draft);
	else if (hba.draft[0] != '\0')
		(void)unlink(hba.draft);
	hba_rules_free(&hba.rules);
	hba_rules_free(&hba.given);
	free(hba.list);
	free(hba.line);
	return status;
}

static const struct option_rule hba_options[] = {
	{ "--ident", .help = "work on pg_ident.conf instead of pg_hba.conf" },
	{ "--before", "NUMBER", .only = "add",
	    .help = "insert before rule NUMBER instead of at the end" },
	{ "--node", "NODE", .kind = VALUE_WORD, .only = "list",
	    .help = "list the rules of NODE instead of the primary's" },
	{ "--dry-run", .only = "add|remove|edit",
	    .help = "only check and show what would change" },
	{ 0 }
};

const struct cli_command command_hba = {
	.name = "hba",
	.run = cmd_hba,
	.usage = "list | add RULE | remove RULE|NUMBER | edit",
	.help = "list or change the pg_hba.conf rules on all nodes",
	.example = "hba add 'hostssl shop shop 10.0.0.0/24 scram-sha-256'",
	.about =
	    "PostgreSQL first checks the rules on each node, "
	    "and the command returns once they are in effect. edit opens the "
	    "rules in $EDITOR. See failover-configuration(7).",
	.options = hba_options,
	.args_min = 1,
	.args_max = 32,
	.first = "list|add|remove|edit",
};
