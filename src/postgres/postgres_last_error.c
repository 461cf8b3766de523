/*
 * postgres_last_error.c - finds the error with which PostgreSQL exited in its
 * log.
 *
 * This file only parses text.  Messages may be in any language and are passed
 * on unchanged; errors are classified by their SQLSTATE.
 */
#include "postgres_last_error.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "core/shorten.h"

/* length of the severity labels "PANIC:" and "FATAL:" */
#define SEVERITY_LEN (sizeof("PANIC:") - 1)
#define CODE_LEN     5
#define DETAIL	     "DETAIL:"
#define KILLED	     "57P01" /* admin_shutdown */

/* Extracts the SQLSTATE from "58P01: message".  Returns the message. */
static const char *
take_code(const char *text, char code[CODE_LEN + 1])
{
	size_t i;

	for (i = 0; i < CODE_LEN &&
	     (isdigit((unsigned char)text[i]) ||
		 isupper((unsigned char)text[i]));
	     i++)
		;
	code[0] = '\0';
	if (i < CODE_LEN || strncmp(text + i, ": ", 2) != 0)
		return text;
	memcpy(code, text, CODE_LEN);
	code[CODE_LEN] = '\0';
	return text + CODE_LEN + 2;
}

static void
take_path(struct postgres_last_error *words)
{
	const char *from = strchr(words->text, '"');

	words->path[0] = '\0';
	if (from != NULL && strchr(from + 1, '"') != NULL)
		snprintf(words->path, sizeof(words->path), "%.*s",
		    (int)strcspn(from + 1, "\""), from + 1);
}

/*
 * Recognizes errors that clients and other processes get while the server
 * starts or stops.  They are not the cause of its exit.
 */
static bool
is_no_cause(const char *code, const char *text)
{
	return strstr(text, "the database system is ") != NULL ||
	    strncmp(text, "terminating ", strlen("terminating ")) == 0 ||
	    strncmp(code, "57P", 3) == 0 || strncmp(code, "28", 2) == 0 ||
	    strcmp(code, "3D000") == 0 || strcmp(code, "53300") == 0;
}

/*
 * Parses a FATAL or PANIC line.  Returns false if it does not show the cause.
 */
static bool
take_line(const char *line, struct postgres_last_error *words)
{
	char code[CODE_LEN + 1];
	const char *text = line + SEVERITY_LEN;

	text = take_code(text + strspn(text, " "), code);
	if (is_no_cause(code, text))
		return false;
	memcpy(words->code, code, sizeof(words->code));
	shorten_copy(words->text, sizeof(words->text), text);
	take_path(words);
	return true;
}

/*
 * Appends a DETAIL line, which explains errors such as "could not access status
 * of transaction 733".
 */
static void
take_detail(const char *detail, struct postgres_last_error *words)
{
	size_t len = strlen(words->text);

	shorten_format(words->text + len, sizeof(words->text) - len, ": %s",
	    detail + strspn(detail, " "));
}

/*
 * Detects a startup process that was killed by SIGKILL or SIGTERM.  Damaged
 * data does not cause these signals.
 */
static void
take_signal(const char *line, struct postgres_last_error *words)
{
	if (words->text[0] != '\0' ||
	    (strstr(line, "by signal 9") == NULL &&
		strstr(line, "by signal 15") == NULL))
		return;
	memcpy(words->code, KILLED, sizeof(words->code));
	shorten_format(words->text, sizeof(words->text),
	    "the startup process was killed");
}

void
postgres_find_last_error(char *log, struct postgres_last_error *words)
{
	bool panic = false, ended = false, taken = false;
	char *line, *save = NULL, *at;

	memset(words, 0, sizeof(*words));
	for (line = strtok_r(log, "\n", &save); line != NULL;
	     line = strtok_r(NULL, "\n", &save)) {
		if (strstr(line, ": starting PostgreSQL ") != NULL) {
			memset(words, 0, sizeof(*words));
			panic = ended = taken = false;
		} else if ((at = strstr(line, "PANIC:")) != NULL) {
			panic = true;
			taken = take_line(at, words);
		} else if (taken && (at = strstr(line, DETAIL)) != NULL) {
			take_detail(at + strlen(DETAIL), words);
			taken = false;
		} else if (panic || ended)
			continue;
		else if ((at = strstr(line, "FATAL:")) != NULL)
			taken = take_line(at, words);
		else if (strstr(line, "startup process (PID ") != NULL) {
			ended = true;
			take_signal(line, words);
		}
	}
}

/*
 * Returns true if the missing file is outside the data directory.  A missing
 * data file is not the host's fault.
 */
static bool
is_elsewhere(const struct postgres_last_error *words, const char *data_dir)
{
	size_t len = strlen(data_dir);

	return strncmp(words->text, "could not access file ",
		   strlen("could not access file ")) == 0 ||
	    (words->path[0] == '/' &&
		(strncmp(words->path, data_dir, len) != 0 ||
		    words->path[len] != '/'));
}

bool
postgres_is_host_error(const struct postgres_last_error *words,
    const char *data_dir)
{
	/*
	 * These SQLSTATEs mean insufficient resources, a missing permission, an
	 * I/O error, a killed process, and errors in a configuration file or
	 * parameter.
	 */
	static const char *const classes[] = { "53", "42501", "58030", "57P",
		"F0", "22023", "42704" };
	size_t i;

	for (i = 0; i < sizeof(classes) / sizeof(classes[0]); i++)
		if (strncmp(words->code, classes[i], strlen(classes[i])) == 0)
			return true;
	if (strncmp(words->code, "58P0", 4) == 0)
		return is_elsewhere(words, data_dir);
	/*
	 * These messages concern pg_hba.conf, a library, or an extension that
	 * is needed to replay the WAL.
	 */
	return words->code[0] != '\0' &&
	    (strncmp(words->text, "could not load ",
		 strlen("could not load ")) == 0 ||
		strncmp(words->text, "resource manager with ID ",
		    strlen("resource manager with ID ")) == 0);
}
