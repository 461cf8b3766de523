/*
 * typed.h - parses values as users type them: sizes, times, Booleans and names.
 *
 * failoverd.conf, the command line, settings, tags and health check queries all
 * use these parsers, and so accept the same forms.  Letter case is ignored, as
 * are blanks around a value and before its unit.  Ambiguous input is refused,
 * such as "1,5", or "1M" as a time.
 */
#ifndef FAILOVERD_TYPED_H
#define FAILOVERD_TYPED_H

#include <stddef.h>
#include <stdint.h>

#include "core/limits.h"

/*
 * Parses a size such as "16MB", "1.5 g" or "512k", with factors of 1024 as in
 * PostgreSQL.  A number without a unit is multiplied by plain.  Returns 0, or
 * -1 with *bytes set to 0.
 */
int typed_size(const char *text, int64_t plain, int64_t *bytes);

/*
 * Parses a time such as "500ms", "30 min", "1.5h" or "2h 30min" into
 * milliseconds.  A number without a unit is multiplied by plain; if plain is 0,
 * every number except 0 needs a unit.
 */
int typed_time(const char *text, int64_t plain, int64_t *ms);

/* Parses an integer such as "7" or "-7". */
int typed_number(const char *text, int64_t *number);

/* Parses a Boolean: on, off, yes, no, true, false, 1 or 0. */
int typed_flag(const char *text, bool *on);

/*
 * Parses a node or cluster name and converts it to lower case.  Returns 0, or
 * -1 with an empty name if the text is not a valid name.
 */
int typed_name(const char *text, char name[NAME_MAX_LEN + 1]);

/*
 * Normalizes a keyword ("ZSTD" becomes zstd) like typed_key(), but keeps "-".
 */
char *typed_word(const char *text, char *out, size_t size);

/*
 * Normalizes the name of a key, setting or tag: "Lag-Warn" becomes lag_warn.
 * Truncates the result if out is too small, which never happens to a valid
 * name.  Returns out.
 */
char *typed_key(const char *text, char *out, size_t size);

/* Returns true if text equals word, ignoring case and surrounding blanks. */
bool typed_is(const char *text, const char *word);

/*
 * Strips surrounding blanks from text, and a pair of enclosing quotes that the
 * shell has left in place.  Modifies text and returns it.
 */
char *typed_bare(char *text);

/*
 * Quotes text, if necessary, so that it can be pasted into a shell command as
 * one word.  Writes "..." if the result does not fit.  Returns out.
 */
char *typed_quote(const char *text, char *out, size_t size);

#endif
