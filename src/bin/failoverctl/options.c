/*
 * options.c - the command line of failoverctl.
 *
 * Owns how options are written.  It must never guess: an unknown option, a
 * missing value and an option given twice are errors.
 */
#include "options.h"

#include <stdlib.h>
#include <string.h>

#include "core/texts.h"
#include "core/typed.h"
#include "lib/allocate.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "text.h"
#include "when.h"

#define WORD_SIZE	64
#define PHRASE_SIZE	128

const struct option_rule options_global[] = {
	{ "-c", "FILE", .help = "configuration file (default: "
	    "$FAILOVERD_CONFIG)" },
	{ "-S", "SOCKET",
	    .help = "control socket (default: control.sock in run_dir)" },
	{ "--format", "table|json", .kind = VALUE_WORD,
	    .help = "human-readable text (default) or one JSON object" },
	{ "--yes", .help = "do not ask for confirmation" },
	{ "--wait", .help = "wait until the work is done (default)" },
	{ "--no-wait", .help = "return as soon as the job is accepted" },
	{ "--timeout", "TIME",
	    .help = "how long to wait, such as 30 (seconds) or 2min" },
	{ "--help", .letter = "-h",
	    .help = "show this help, or the help for a command" },
	{ "--version", .letter = "-V", .help = "print the version" },
	{ 0 }
};

struct parser {
	struct options *options;
	const char *const *next, *const *end;	/* the words not yet read */
	char *errmsg;
};

static const char *
peek(const struct parser *p)
{
	return p->next < p->end ? *p->next : NULL;
}

static const struct option_rule *
find_in(const struct option_rule *rule, const char *name)
{
	for (; rule != NULL && rule->name != NULL; rule++)
		if (strcmp(rule->name, name) == 0 ||
		    (rule->letter != NULL && strcmp(rule->letter, name) == 0))
			return rule;
	return NULL;
}

const struct option_rule *
options_find(const struct cli_command *command, const char *name)
{
	const struct option_rule *rule = command != NULL ?
	    find_in(command->options, name) : NULL;

	return rule != NULL ? rule : find_in(options_global, name);
}

static void
explain_unknown(const struct cli_command *command, const char *name,
    char *errmsg)
{
	const struct option_rule *rule, *tables[] = {
		command != NULL ? command->options : NULL, options_global };
	const char *best = NULL;
	unsigned distance, least = 3, i;

	for (i = 0; i < 2 && strlen(name) > 2; i++)
		for (rule = tables[i]; rule != NULL && rule->name != NULL;
		    rule++) {
			distance = text_starts(rule->name, name) ?
			    1 :
			    text_distance(name, rule->name);
			if (distance < least && rule->name[1] == '-') {
				least = distance;
				best = rule->name;
			}
		}
	if (best != NULL)
		(void)fail(errmsg, "unknown option \"%s\", did you mean "
		    "\"%s\"?", name, best);
	else
		(void)fail(errmsg, "unknown option \"%s\"", name);
}

/*
 * An option of another command is read too, and options_check() refuses it.
 * In this way its value is not taken for the command, and --help still works.
 * If commands differ, as for --cancel, the option is taken to have a value.
 */
static const struct option_rule *
look_up(struct parser *p, const char *name)
{
	struct options *options = p->options;
	const struct option_rule *rule = options_find(options->command, name);
	unsigned i;

	if (rule != NULL)
		return rule;
	for (i = 0; cli_command(i) != NULL; i++) {
		const struct option_rule *other =
		    find_in(cli_command(i)->options, name);

		if (other != NULL && (rule == NULL || rule->argument == NULL))
			rule = other;
		if (rule != NULL && options->foreign == NULL)
			options->foreign = rule->name;
	}
	if (rule == NULL)
		explain_unknown(options->command, name, p->errmsg);
	return rule;
}

static int
store(struct parser *p, const struct option_rule *rule, const char *value)
{
	json_t *all = p->options->values;
	char word[WORD_SIZE];

	if (json_object_get(all, rule->name) == NULL)
		json_object_set_new(all, rule->name, json_array());
	else if (rule->argument != NULL && !rule->repeatable)
		return fail(p->errmsg, "option %s is given twice", rule->name);
	if (rule->kind == VALUE_PAIR &&
	    (strchr(value, '=') == NULL || value[0] == '='))
		return fail(p->errmsg, "option %s needs %s, not \"%.200s\"",
		    rule->name, rule->argument, value);
	if (rule->kind == VALUE_WORD && strlen(value) < sizeof(word))
		value = typed_word(value, word, sizeof(word));
	/* The name of a file need not be UTF-8. */
	json_array_append_new(json_object_get(all, rule->name),
	    json_string_nocheck(value));
	return 0;
}

/* A node's name may follow a complete time, and "west" is a zone as well. */
static bool
continues_time(const char *value, const char *next, const char *joined)
{
	const int64_t now_us = clock_wall_us();
	char errmsg[ERRMSG_MAX];
	int64_t at_us;

	if (when_read(joined, WHEN_FUTURE, now_us, &at_us, errmsg) == 0 &&
	    (next[strspn(next, "abcdefghijklmnopqrstuvwxyz")] != '\0' ||
	    typed_is(next, "am") || typed_is(next, "pm") ||
	    typed_is(next, "utc") || typed_is(next, "tomorrow")))
		return true;
	return next[0] != '-' && command_find(next) == NULL &&
	    strchr(value, ':') == NULL &&
	    when_read(value, WHEN_FUTURE, now_us, &at_us, errmsg) != 0;
}

/* Whether the next word is part of a value that was typed without quotes. */
static bool
continues(const struct parser *p, enum option_kind kind, const char *value,
    char joined[PHRASE_SIZE])
{
	const char *next = peek(p);
	int64_t ms;
	bool digit;

	if (next == NULL ||
	    snprintf(joined, PHRASE_SIZE, "%s %s", value, next) >= PHRASE_SIZE)
		return false;
	digit = next[0] >= '0' && next[0] <= '9';
	if (kind == VALUE_DATE)
		return continues_time(value, next, joined);
	if (kind == VALUE_DURATION)
		return !digit && value[strspn(value, "0123456789.")] == '\0' &&
		    typed_time(joined, 0, &ms) == 0;
	return kind == VALUE_PHRASE && p->options->count > 0 &&
	    (next[0] != '-' || (next[1] >= '0' && next[1] <= '9'));
}

/* Takes the value of an option from the words that follow it. */
static int
read_value(struct parser *p, const struct option_rule *rule, bool is_long)
{
	char joined[PHRASE_SIZE], phrase[PHRASE_SIZE];
	const char *value = peek(p);

	if (rule->kind == VALUE_OPTIONAL && (value == NULL || value[0] == '-'))
		return store(p, rule, "");
	/* "--name --dry-run" is a forgotten value, not a name. */
	if (value == NULL || (is_long && strncmp(value, "--", 2) == 0))
		return fail(p->errmsg, "option %s needs a value: %s",
		    rule->name, rule->argument);
	for (p->next++; continues(p, rule->kind, value, joined); p->next++)
		value = memcpy(phrase, joined, strlen(joined) + 1);
	return store(p, rule, value);
}

/* "--name", "--name=value" or "--name value". */
static int
read_long(struct parser *p, const char *word)
{
	const size_t len = strcspn(word, "=");
	const struct option_rule *rule;
	const char *next = peek(p);
	char name[WORD_SIZE];

	snprintf(name, sizeof(name), "%.*s", (int)len, word);
	rule = look_up(p, name);
	if (rule == NULL)
		return -1;
	if (word[len] == '=' && rule->argument == NULL &&
	    rule->kind != VALUE_IGNORED)
		return fail(p->errmsg, "option %s takes no value", name);
	if (word[len] == '=')
		return store(p, rule, word + len + 1);
	if (rule->argument != NULL)
		return read_value(p, rule, true);
	if (rule->kind == VALUE_IGNORED && p->options->count == 0 &&
	    next != NULL && next[0] != '-' && command_find(next) == NULL)
		p->next++;
	return store(p, rule, "");
}

/* "-x", "-xy", "-xvalue" or "-x value". */
static int
read_letters(struct parser *p, const char *word)
{
	const struct option_rule *rule;
	char name[] = "-x";

	for (word++; *word != '\0'; word++) {
		name[1] = *word;
		rule = look_up(p, name);
		if (rule == NULL)
			return -1;
		if (rule->argument != NULL)
			return word[1] != '\0' ? store(p, rule, word + 1) :
			    read_value(p, rule, false);
		if (store(p, rule, "") != 0)
			return -1;
	}
	return 0;
}

/* Reads all words with the options of this command, which may be NULL. */
static int
read_as(struct parser p, const struct cli_command *command)
{
	struct options *options = p.options;
	bool ended = false;
	const char *word;

	options->command = command;
	options->foreign = NULL;
	options->count = 0;
	json_object_clear(options->values);
	while ((word = peek(&p)) != NULL) {
		p.next++;
		if (ended || word[0] != '-' || word[1] == '\0')
			options->argument[options->count++] = word;
		else if (strcmp(word, "--") == 0)
			ended = true;
		else if ((word[1] == '-' ? read_long(&p, word) :
		    read_letters(&p, word)) != 0)
			return -1;
	}
	if (json_object_get(options->values, "--wait") != NULL &&
	    json_object_get(options->values, "--no-wait") != NULL)
		return fail(p.errmsg,
		    "--wait and --no-wait cannot be used together");
	return 0;
}

/*
 * A value may look like a command, as in "--node backup init".  A word is the
 * command only if that command's own table makes it the first argument.
 */
int
options_read(struct options *options, const char *const *words,
    unsigned count, char *errmsg)
{
	const struct parser p = { options, words, words + count, errmsg };
	const struct cli_command *command, *tried = NULL;
	unsigned i;
	int result;

	*options = (struct options){ .values = json_object(),
	    .argument = allocate((count + 1) * sizeof(*options->argument)) };
	for (i = 0; i < count; i++) {
		command = command_find(words[i]);
		if (command == NULL)
			continue;
		result = read_as(p, command);
		if (options->count > 0 && options->argument[0] == words[i])
			return result;
		tried = command;
	}
	/* The command is missing or unknown, or an error precedes it. */
	result = read_as(p, tried);
	options->command = NULL;
	return result;
}

void
options_free(struct options *options)
{
	json_decref(options->values);
	free(options->argument);
	*options = (struct options){ 0 };
}

bool
options_allow(const struct options *options, const struct option_rule *rule)
{
	const char *at = rule->only;
	char word[WORD_SIZE];
	size_t len;

	if (at == NULL)
		return true;
	for (; options->count > 1 && *at != '\0'; at += len + (at[len] == '|')) {
		len = strcspn(at, "|");
		snprintf(word, sizeof(word), "%.*s", (int)len, at);
		if (typed_is(options->argument[1], word))
			return true;
	}
	return false;
}

int
options_check(const struct options *options, char *errmsg)
{
	const struct cli_command *command = options->command;
	const unsigned count = options->count - 1;
	const struct option_rule *rule;

	if (options->foreign != NULL)
		return fail(errmsg, "command \"%s\" has no option %s",
		    command->name,
		    options->foreign);
	if (count < command->args_min)
		return fail(errmsg, "command \"%s\" needs an argument: %s",
		    command->name,
		    command->first != NULL && strchr(command->first, '|') != NULL ?
		    command->first : command->usage);
	if (count > command->args_max)
		return fail(errmsg, command->args_max == 0 ?
		    "command \"%s\" takes no argument, but \"%.100s\" was "
		    "given" :
		    "too many arguments for command \"%s\" (the first extra "
		    "one is \"%.100s\")",
		    command->name, options->argument[command->args_max + 1]);
	for (rule = command->options; rule != NULL && rule->name != NULL; rule++)
		if (json_object_get(options->values, rule->name) != NULL &&
		    !options_allow(options, rule))
			return fail(errmsg, "%s can only be used with \"%s "
			    "%s\"",
			    rule->name, command->name, rule->only);
	return 0;
}
