/*
 * archive.c - when a standby may take WAL from the archive.
 */
#include "archive.h"

#include <string.h>

#include "mutant.h"

/* Longer than it takes to depose a primary that has gone: no archive has what
 * its last standbys lack. */
static int64_t
patience_ms(const struct archive_facts *f)
{
	return 2 * f->detect_ms + 2000;
}

bool
archive_feeds(const struct archive_facts *f)
{
	if (!f->is_set || f->streams)
		return false;
	if (!f->follows && !RULE_OFF("archive-sealed"))
		return false;
	if (f->counted && !f->on_timeline && !RULE_OFF("archive-timeline"))
		return false;
	return f->feeds || f->unfinished || f->still_ms >= patience_ms(f);
}

/* Words that a shell knows by itself, of those that may stand first. */
static bool
is_shell_word(const char *word)
{
	static const char *const words[] = {
		".", ":", "[", "!", "{", "case", "cd", "command", "eval",
		"exec", "exit", "export", "false", "for", "if", "set", "test",
		"trap", "true", "ulimit", "umask", "until", "wait", "while"
	};
	size_t i;

	for (i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if (strcmp(words[i], word) == 0)
			return true;
	return false;
}

bool
archive_program(const char *command, char *program, size_t size)
{
	char quote = '\0';
	size_t len = 0;

	command += strspn(command, " \t");
	for (; *command != '\0' && len + 1 < size; command++) {
		if (quote != '\0' && *command == quote)
			quote = '\0';
		else if (quote == '\0' && (*command == '\'' ||
		    *command == '"'))
			quote = *command;
		else if (quote == '\0' && strchr(" \t;&|<>", *command) != NULL)
			break;
		/* What these mean only the shell can tell. */
		else if ((quote != '\'' && strchr("$`\\", *command) != NULL) ||
		    (quote == '\0' && strchr("=*?[]()~#\n", *command) != NULL &&
		    (*command != '[' || len > 0)))
			return false;
		else
			program[len++] = *command;
	}
	program[len] = '\0';
	return quote == '\0' && len > 0 && len + 1 < size &&
	    !is_shell_word(program);
}
