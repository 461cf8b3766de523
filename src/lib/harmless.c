/*
 * harmless.c - knows which words of a command or a connection string are harmless.
 *
 * Each word between blanks is judged by itself.  No quoting is parsed, so a mistake
 * in it, or a syntax that this file does not know, can only hide more.
 */
#include "lib/harmless.h"

#include <ctype.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>

#include "core/archive_command.h"
#include "core/texts.h"
#include "lib/text_buffer.h"

#define BLANKS	     " \t\r\n"
#define REPEATED_MIN 4

#define WAL_FILE "000[0-9A-F]{5}([0-9A-F]{16})?(\\.[0-9A-F]{8})?(\\.[a-z0-9]+)*"
/* A key may begin with a slash, but then has capitals or no second one. */
#define PATH                                                                   \
	"(pg_wal|\\$" REPOSITORY_VARIABLE                                      \
	"|/[-a-z0-9._]+)/[-a-z0-9._%/]*"                                       \
	"(" WAL_FILE ")?"
#define NAME "[-A-Za-z0-9._]+"

/* A word is compared without its quotes, and without a semicolon at its end. */
static const char known_words[] =
    "^([][!&|<>(){}012-]{0,4}|%[pfr]|-[A-Za-z]|--[a-z][-a-z0-9]*"
    "|([A-Za-z_-][-A-Za-z0-9_]*=|[12]?>+)?" PATH "|" WAL_FILE
    "|[0-9]{1,3}(\\.[0-9]{1,3}){3}"
    "|(--stanza|dbname|user|port|application_name|sslmode|[a-z_]*timeout"
    "|keepalives[a-z_]*|gssencmode|pool_size)=" NAME "|host(addr)?=(" NAME
    "|[0-9a-f:]+)"
    "|test|true|false|exit|env|envdir|sudo|postgres|timeout|cat|cp|mv|dd|sync"
    "|gzip|gunzip|lz4|zstd|xz|rsync|scp|ssh|curl|aws|s3|gsutil|rclone"
    "|pgbackrest|archive-(push|get)|wal-[eg]|wal-(push|fetch)|pg_probackup"
    "|barman(-cloud)?-wal-(archive|restore)|pg_archivecleanup)$";

static const char command_names[] = "(command|conninfo)$";
/* PostgreSQL's other parameters have no secrets, nor have those of these modules. */
static const char known_names[] =
    "^[^.]*$|^(auto_explain|citus|cron|failoverd|pgaudit|plpgsql"
    "|pg_(prewarm|stat_statements|trgm))\\.";
static const char known_values[] =
    "^(on|off|true|false|-?[0-9]{0,3}|[0-9]+ ?([kMGT]B|ms|s|min))$";

static bool
matches(const char *text, const char *pattern)
{
	regex_t compiled;
	bool is_match;

	if (regcomp(&compiled, pattern, REG_EXTENDED | REG_NOSUB | REG_ICASE) !=
	    0)
		return false;
	is_match = regexec(&compiled, text, 0, NULL, 0) == 0;
	regfree(&compiled);
	return is_match;
}

static bool
is_known(const regex_t *known, const char *word, size_t len)
{
	char bare[HARMLESS_SIZE];
	size_t used = 0;

	if (len >= sizeof(bare))
		return false;
	for (size_t i = 0; i < len; i++)
		if (strchr(i + 1 < len ? "'\"" : "'\";", word[i]) == NULL)
			bare[used++] = word[i];
	bare[used] = '\0';
	return regexec(known, bare, 0, NULL, 0) == 0;
}

/* Writes the command as it may be shown, and returns its unknown words or NULL. */
static char *
sort_words(const char *command, char shown[HARMLESS_SIZE])
{
	struct text_buffer unknown = { 0 };
	bool is_hiding = false;
	regex_t known;

	shown[0] = '\0';
	if (regcomp(&known, known_words, REG_EXTENDED | REG_NOSUB) != 0)
		return NULL;
	while (*(command += strspn(command, BLANKS)) != '\0') {
		const int len = (int)strcspn(command, BLANKS);
		const bool hides = !is_known(&known, command, (size_t)len);

		if (hides)
			text_add(&unknown, "%.*s ", len, command);
		else
			text_join(shown, HARMLESS_SIZE, " ", "%.*s", len,
			    command);
		if (hides && !is_hiding)
			text_join(shown, HARMLESS_SIZE, " ", HARMLESS_HIDDEN);
		is_hiding = hides;
		command += len;
	}
	regfree(&known);
	return text_finish(&unknown, NULL);
}

const char *
harmless_command(const char *command, char shown[HARMLESS_SIZE])
{
	free(sort_words(command, shown));
	return shown;
}

char *
harmless_unknown_words(const char *command)
{
	char shown[HARMLESS_SIZE];

	return sort_words(command, shown);
}

const char *
harmless_setting(const char *name, const char *value, char shown[HARMLESS_SIZE])
{
	if (matches(name, command_names))
		return harmless_command(value, shown);
	return matches(name, known_names) || matches(value, known_values) ?
	    value :
	    HARMLESS_HIDDEN;
}

/* ---- the output of a command ---- */

static bool
is_inside_word(char before, char after)
{
	return isalnum((unsigned char)before) && isalnum((unsigned char)after);
}

/* Returns the length of the longest start of text that is also in words. */
static size_t
repeated_length(const char *text, const char *words)
{
	const size_t words_len = strlen(words);
	size_t longest = 0;

	for (size_t len = 1; text[len - 1] != '\0' &&
	     memmem(words, words_len, text, len) != NULL;
	     len++)
		if (text[len - 1] != ' ' &&
		    !is_inside_word(text[len - 1], text[len]))
			longest = len;
	return longest;
}

void
harmless_output(char *output, const char *command)
{
	char *words = output[0] != '\0' ? harmless_unknown_words(command) :
					  NULL;
	const char *from = output;
	char before = ' ';

	while (words != NULL && *from != '\0') {
		const size_t len = *from == ' ' ||
			is_inside_word(before, *from) ?
		    0 :
		    repeated_length(from, words);

		if (len >= REPEATED_MIN) {
			from += len;
			before = from[-1];
			output = mempcpy(output, "***", 3);
		} else {
			before = *output++ = *from++;
		}
	}
	*output = '\0';
	free(words);
}
