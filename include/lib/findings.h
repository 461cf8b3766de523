/*
 * findings.h - collects the results of the checks that run on a host before
 * anything is changed.
 *
 * Checking continues after a failure, so that all problems are reported at
 * once.
 */
#ifndef FAILOVERD_FINDINGS_H
#define FAILOVERD_FINDINGS_H

#include <stddef.h>

#include "core/limits.h"

/* large enough for an authorized_keys line */
#define FINDING_HINT_MAX  2560
#define FINDINGS_TEXT_MAX 32768

struct finding {
	const char *level; /* "pass", "note", "warn" or "fail" */
	const char *text;
	const char *hint; /* may be NULL */
	/*
	 * The finding formatted as "level: text.  hint" with a newline.  It is
	 * "" for a passed check, which users need not read.
	 */
	const char *line;
};

/* A list of findings.  A zeroed struct is an empty list. */
struct findings {
	/* optional callback for each finding */
	void (*tell)(const struct finding *finding);
	unsigned failed, warned;
	/* text and hint of the first failure */
	char first[ERRMSG_MAX], hint[FINDING_HINT_MAX];
	/* all finding lines that fit completely */
	char text[FINDINGS_TEXT_MAX];
	size_t len;
};

/*
 * Adds a problem that blocks the operation.  hint is a sentence that names the
 * command to fix the problem, or NULL.
 */
void finding_fail(struct findings *findings, const char *hint,
    const char *format, ...) __attribute__((format(printf, 3, 4)));
/*
 * Adds a problem that does not block the operation, but that the user should
 * know about beforehand.
 */
void finding_warn(struct findings *findings, const char *hint,
    const char *format, ...) __attribute__((format(printf, 3, 4)));
/* Adds a note about an intended change. */
void finding_note(struct findings *findings, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Adds a check that has passed. */
void finding_pass(struct findings *findings, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif
