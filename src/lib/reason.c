/*
 * reason.c - finds the reason for a failure in what a program has printed.
 *
 * This file only parses text.  Messages may be in any language, and are passed
 * on unchanged.
 */
#include "lib/reason.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/shorten.h"
#include "core/texts.h"

#define CODE_LEN 5
#define KILLED	 "57P01" /* admin_shutdown */

static const struct reason_label {
	const char *word;
	enum reason_rank rank;
} labels[] = {
	{ "PANIC: ", REASON_PANIC },
	{ "FATAL: ", REASON_FATAL },
	{ "ERROR: ", REASON_ERROR },
	{ "error: ", REASON_ERROR },
	{ "fatal: ", REASON_ERROR },
	{ "LOG: ", REASON_REMARK },
	{ "WARNING: ", REASON_REMARK },
	{ "WARN: ", REASON_REMARK },
	{ "INFO: ", REASON_REMARK },
	{ "DETAIL: ", REASON_REMARK },
	{ "HINT: ", REASON_REMARK },
	{ "CONTEXT: ", REASON_REMARK },
	{ "STATEMENT: ", REASON_REMARK },
	{ "LOCATION: ", REASON_REMARK },
};

struct reason_line {
	struct reason_label label;
	char code[CODE_LEN + 1];
	const char *text;
	bool is_numbered; /* an error of pgBackRest */
};

/* An SQLSTATE is printed as "58P01: ", and pgBackRest's number as "[082]: ". */
static bool
begins_with_code(const char *text)
{
	return strcspn(text, ": ") == CODE_LEN &&
	    text_starts(text + CODE_LEN, ": ") &&
	    isdigit((unsigned char)text[3]);
}

/*
 * The first label counts, because a message may quote another.  Anything may
 * precede a server's label, but "syntax error: " is none of a client program.
 */
static struct reason_line
parse_line(const char *text)
{
	struct reason_line line = { .label = { "", REASON_PLAIN } };
	const char *first = NULL, *colon = strstr(text, ":  ");

	for (size_t i = 0; i < sizeof(labels) / sizeof(labels[0]); i++) {
		const char *at = strstr(text, labels[i].word);

		if (at != NULL && (first == NULL || at < first) &&
		    (isupper((unsigned char)*at) || at == text ||
			(at > text + 1 && at[-2] == ':'))) {
			first = at;
			line.label = labels[i];
		}
	}
	/* A translated label is known only by the SQLSTATE that follows it. */
	if (first == NULL && colon != NULL && begins_with_code(colon + 3) &&
	    colon[3] != '0') {
		first = colon;
		line.label = (struct reason_label){ ":", REASON_ERROR };
	}
	if (first != NULL)
		text = first + strlen(line.label.word);
	text += strspn(text, " \t");
	if (first != NULL && begins_with_code(text)) {
		line.is_numbered = text[0] == '[';
		if (!line.is_numbered)
			memcpy(line.code, text, CODE_LEN);
		text += CODE_LEN + 2;
	}
	line.text = text;
	return line;
}

static void
append(char text[ERRMSG_MAX], const char *separator, const char *more)
{
	char before[ERRMSG_MAX];

	memcpy(before, text, sizeof(before));
	if (more[0] != '\0')
		shorten_format(text, ERRMSG_MAX, "%s%s%s", before, separator,
		    more);
}

/* Adds to the previous message, wherever that has been stored. */
static void
continue_message(struct reason *reason, const char *separator, const char *more)
{
	if (reason->in_text)
		append(reason->text, separator, more);
	if (reason->in_logged)
		append(reason->logged, separator, more);
	if (reason->in_restore_error)
		append(reason->restore_error, separator, more);
}

/* Clients and other processes get these errors while a server starts or stops. */
static bool
ends_only_a_session(const struct reason_line *line)
{
	return strstr(line->text, "the database system is ") != NULL ||
	    text_starts(line->text, "terminating ") ||
	    text_starts(line->code, "57P") || text_starts(line->code, "28") ||
	    text_starts(line->code, "3D000") ||
	    text_starts(line->code, "53300");
}

/* Some errors only sum up what an earlier message has explained. */
static void
add_cause(struct reason *reason)
{
	char *text = reason->text;

	if (strstr(text, "\" contains errors") != NULL &&
	    reason->logged[0] != '\0')
		memcpy(text, reason->logged, ERRMSG_MAX);
	else if (text_starts(text, "could not load pg_hba.conf") ||
	    text_starts(text, "could not load /") ||
	    text_starts(text, "unable to find primary") ||
	    text_starts(text, "unable to find standby"))
		append(text, ": ", reason->logged);
	else if (text_starts(text, "could not restore file"))
		append(text, ": ", reason->restore_error);
}

static void
consider(struct reason *reason, const struct reason_line *line,
    enum reason_rank rank)
{
	if (rank < reason->rank ||
	    (rank == reason->rank &&
		(rank == REASON_ERROR || rank == REASON_SESSION)) ||
	    (reason->server_ended && rank != REASON_PANIC))
		return;
	reason->rank = rank;
	memcpy(reason->code, line->code, sizeof(reason->code));
	shorten_copy(reason->text, sizeof(reason->text), line->text);
	/* What is indented below a plain line is advice, unless a colon leads to it. */
	reason->in_text = rank != REASON_PLAIN ||
	    line->text[strlen(line->text) - 1] == ':';
	add_cause(reason);
}

/* Damaged data does not cause SIGKILL or SIGTERM. */
static void
end_server(struct reason *reason, const struct reason_line *line)
{
	static const struct reason_line killed = { .code = KILLED,
		.text = "the startup process was killed" };

	if (reason->rank < REASON_FATAL &&
	    (strstr(line->text, "by signal 9") != NULL ||
		strstr(line->text, "by signal 15") != NULL))
		consider(reason, &killed, REASON_FATAL);
	else
		consider(reason, line, REASON_ERROR);
	reason->server_ended = true;
}

static void
add_message(struct reason *reason, const struct reason_line *line)
{
	const char *text = line->text;

	reason->in_text = false;
	reason->in_logged = reason->logged[0] == '\0' &&
	    (text_starts(line->label.word, "LOG") ||
		text_starts(text, "unable to check pg")) &&
	    !text_starts(text, "skipping missing") &&
	    strstr(text, "cannot match") == NULL;
	reason->in_restore_error = line->is_numbered;
	if (line->is_numbered)
		reason->restore_error[0] = '\0';
	continue_message(reason, "", text);

	if (text_starts(text, "starting PostgreSQL "))
		memset(reason, 0, sizeof(*reason));
	else if (text_starts(text, "listening on "))
		reason->logged[0] = '\0';
	else if (strstr(text, "startup process (PID ") != NULL)
		end_server(reason, line);
	else if (line->label.rank == REASON_FATAL && ends_only_a_session(line))
		consider(reason, line, REASON_SESSION);
	else
		consider(reason, line, line->label.rank);
}

static void
add_line(struct reason *reason, const char *text)
{
	const struct reason_line line = parse_line(text);
	/* A log_line_prefix may start with blanks too. */
	const bool is_indented = text[0] == '\t' ||
	    (text[0] == ' ' && strstr(text, ":  ") == NULL);

	if (line.text[0] == '\0')
		return;
	if (text_starts(line.label.word, "HINT"))
		reason->in_text = reason->in_restore_error = false;
	else if (is_indented && reason->text[0] != '\0')
		continue_message(reason, " ", text + strspn(text, " \t"));
	else if (strstr(text, "DETAIL:  ") != NULL ||
	    (reason->in_logged && text_starts(line.label.word, "CONTEXT")))
		continue_message(reason, ": ", line.text);
	else
		add_message(reason, &line);
}

static bool
take_line(const char **rest, char *line, size_t size)
{
	size_t len;
	char *token;

	if (*rest == NULL || **rest == '\0')
		return false;
	len = strcspn(*rest, "\r\n");
	snprintf(line, size, "%.*s", (int)len, *rest);
	*rest += len + ((*rest)[len] != '\0');
	/* The token at a syntax error in a configuration file may be a password. */
	if ((token = strstr(line, ", near token \"")) != NULL)
		*token = '\0';
	return true;
}

void
reason_add(struct reason *reason, const char *output)
{
	char line[4 * ERRMSG_MAX];

	while (take_line(&output, line, sizeof(line)))
		add_line(reason, line);
}

const char *
reason_find(const char *output, char *text, size_t size)
{
	struct reason reason = { 0 };

	reason_add(&reason, output);
	shorten_copy(text, size, reason.text);
	return text_clean(text);
}

/*
 * What the command prints has no label of the server, and precedes the message
 * about its failure.  Other processes may log in between, but unlabelled lines
 * long before the first failure come from other programs.  The server's DETAIL
 * is left out, because the command line may contain a password.
 */
const char *
reason_of_archiver(const char *log, char *text, size_t size)
{
	struct reason printed = { 0 };
	char line[4 * ERRMSG_MAX];

	text[0] = '\0';
	while (take_line(&log, line, sizeof(line))) {
		const char *label_end = strstr(line, ":  ");
		const char *message = parse_line(line).text;

		if (line[0] == '\t')
			continue;
		if (label_end == NULL || label_end == line ||
		    !isupper((unsigned char)label_end[-1])) {
			add_line(&printed, line);
			continue;
		}
		if (text_starts(message, "archive command "))
			shorten_copy(text, size,
			    printed.text[0] != '\0' ? printed.text : message);
		else if (text[0] != '\0')
			continue;
		memset(&printed, 0, sizeof(printed));
	}
	return text;
}

bool
reason_may_pass(const char *text)
{
	const char *const words[] = { "connection to server",
		"could not connect", "connection slots are reserved",
		"too many c", "max_wal_senders", "Is the server running",
		"server closed the connection", "terminating connection",
		strerror(ENOSPC), "the database system is" };

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if (strstr(text, words[i]) != NULL)
			return true;
	return false;
}
