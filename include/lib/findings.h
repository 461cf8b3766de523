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
	bool
	    is_not_kept; /* it names a setting of another manager that is lost */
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

/* Adds a finding, whose line is left out. */
void finding_put(struct findings *findings, struct finding finding);
void finding_add(struct findings *findings, const char *level, const char *hint,
    const char *format, ...) __attribute__((format(printf, 4, 5)));
/*
 * Adds a problem that blocks the operation.  hint is a sentence that names the
 * command to fix the problem, or NULL.
 */
#define finding_fail(findings, hint, ...)                                      \
	finding_add(findings, "fail", hint, __VA_ARGS__)
/*
 * Adds a problem that does not block the operation, but that the user should
 * know about beforehand.
 */
#define finding_warn(findings, hint, ...)                                      \
	finding_add(findings, "warn", hint, __VA_ARGS__)
/* Adds a note about an intended change. */
#define finding_note(findings, ...)                                            \
	finding_add(findings, "note", NULL, __VA_ARGS__)
/* Adds a check that has passed. */
#define finding_pass(findings, ...)                                            \
	finding_add(findings, "pass", NULL, __VA_ARGS__)

#endif
