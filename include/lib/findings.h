/*
 * findings.h - what a look at a host has found, before anything is touched.
 *
 * Whoever looks goes on after a finding, so that all of them are said at once.
 */
#ifndef FAILOVERD_FINDINGS_H
#define FAILOVERD_FINDINGS_H

#include <stddef.h>

#include "core/limits.h"

#define FINDING_HINT_MAX	2560	/* a line of authorized_keys fits */
#define FINDINGS_TEXT_MAX	32768

struct finding {
	const char *level;	/* "pass", "note", "warn" or "fail" */
	const char *text;
	const char *hint;	/* or NULL */
	const char *line;	/* "level: text. hint" and a newline; "" of a
				 * pass, which people need not read */
};

/* All zero: nothing is found yet. */
struct findings {
	void (*tell)(const struct finding *finding);	/* each; or NULL */
	unsigned failed, warned;
	char first[ERRMSG_MAX], hint[FINDING_HINT_MAX];	/* what fails first */
	char text[FINDINGS_TEXT_MAX];	/* the lines that fit whole */
	size_t len;
};

/* In the way.  hint: a sentence with the command that helps, or NULL. */
void	finding_fail(struct findings *findings, const char *hint,
	    const char *format, ...) __attribute__((format(printf, 3, 4)));
/* Not in the way, and better known before than after. */
void	finding_warn(struct findings *findings, const char *hint,
	    const char *format, ...) __attribute__((format(printf, 3, 4)));
/* What will be otherwise, and is meant to. */
void	finding_note(struct findings *findings, const char *format, ...)
	    __attribute__((format(printf, 2, 3)));
/* What is as it should be. */
void	finding_pass(struct findings *findings, const char *format, ...)
	    __attribute__((format(printf, 2, 3)));

#endif
