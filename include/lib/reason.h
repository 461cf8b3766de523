/*
 * reason.h - finds the reason for a failure in what a program has printed.
 *
 * The output may be that of a PostgreSQL server or client program, of libpq, of
 * pgBackRest, or of any other program, whose last line then counts.  The reason
 * is one line, without the log prefix, the severity and any hint.
 */
#ifndef FAILOVERD_REASON_H
#define FAILOVERD_REASON_H

#include <stddef.h>

#include "core/limits.h"

/* A message replaces the reason so far unless its rank is lower. */
enum reason_rank {
	REASON_REMARK,	/* a warning, or a routine line of a log */
	REASON_PLAIN,	/* a line without a severity */
	REASON_SESSION, /* the end of one session, which stops no server */
	REASON_ERROR, /* only the first counts, as the others follow from it */
	REASON_FATAL,
	REASON_PANIC
};

/* A struct of zeros stands for empty output. */
struct reason {
	char text[ERRMSG_MAX];
	char code[6]; /* the SQLSTATE, or "" if none was printed */
	enum reason_rank rank;

	/* The other members are private. */
	char logged[ERRMSG_MAX], restore_error[ERRMSG_MAX];
	bool in_text, in_logged, in_restore_error, server_ended;
};

/* Takes more output into account, which must consist of whole lines. */
void reason_add(struct reason *reason, const char *output);

/*
 * Stores the reason in text, and returns text.  It is "" if the output is empty
 * or NULL.
 */
const char *reason_find(const char *output, char *text, size_t size);

/*
 * Like reason_find(), for the last failure of archive_command in a server's log.
 * The reason is "" if the log has none, or is not in English.
 */
const char *reason_of_archiver(const char *log, char *text, size_t size);

/*
 * Returns true for a server that is away or busy, or a full disk.  libpq has no
 * codes for failed connections, so the words must tell.
 */
bool reason_may_pass(const char *text);

#endif
