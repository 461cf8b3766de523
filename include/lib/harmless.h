/*
 * harmless.h - shows of the user's commands, connection strings and settings only
 * what is known to be harmless.
 *
 * Any word of such a text may be a key or a password.  So logs, events, findings and
 * support bundles get them only through these functions, which hide whatever they
 * do not recognize.
 */
#ifndef FAILOVERD_HARMLESS_H
#define FAILOVERD_HARMLESS_H

#include <stddef.h>

#include "core/limits.h"

#define HARMLESS_HIDDEN "[secret]"
/* A longer result is cut. */
#define HARMLESS_SIZE ((size_t)2 * SETTING_LINE_MAX)

/*
 * Returns a command or a connection string with HARMLESS_HIDDEN in place of each run
 * of unknown words.
 */
const char *harmless_command(const char *command, char shown[HARMLESS_SIZE]);

/*
 * Returns what may be shown of the value of a cluster setting or of a PostgreSQL
 * parameter.  The result may be value itself.
 */
const char *harmless_setting(const char *name, const char *value,
    char shown[HARMLESS_SIZE]);

/*
 * Returns the words that harmless_command() hides, with blanks between them, or NULL
 * if memory runs out.  The caller frees the result.
 */
char *harmless_unknown_words(const char *command);

/*
 * Replaces by "***" whatever the output of a command repeats of its unknown words,
 * from four characters on.  The output never grows.
 */
void harmless_output(char *output, const char *command);

#endif
