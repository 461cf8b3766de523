/*
 * paste.h - makes the failoverctl commands suggested in messages safe to paste.
 */
#ifndef FAILOVERCTL_PASTE_H
#define FAILOVERCTL_PASTE_H

#include <stddef.h>

#include <jansson.h>

/*
 * Inserts options, such as " -c FILE", after every "failoverctl" in text that
 * is followed by a command name.  Returns out, or the unchanged text if options
 * is empty or the result does not fit.
 */
const char *paste_options(const char *text, const char *options, char *out,
    size_t size);

/* Applies paste_options() to every string in an answer. */
void paste_answer(json_t *answer, const char *options);

/*
 * Rebuilds the user's command line in out, with each word quoted for the shell.
 */
const char *paste_line(int argc, char *const *argv, char *out, size_t size);

#endif
