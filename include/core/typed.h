/*
 * typed.h - values as people type them: sizes, times, yes and no, names.
 *
 * The one reader of each, for failoverd.conf, the command line, the settings,
 * the tags and the queries of health checks: what one of them takes, all take.
 * Letter case never matters, nor do blanks around a value and before its unit.
 * Whatever has two meanings is refused: 1,5 and 1M of a time are none.
 */
#ifndef FAILOVERD_TYPED_H
#define FAILOVERD_TYPED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/limits.h"

/*
 * Bytes of "16MB", "1.5 g", "512k": units of 1024, as PostgreSQL's.  plain is
 * what a number without a unit counts.  0, or -1 with *bytes 0.
 */
int	typed_size(const char *text, int64_t plain, int64_t *bytes);

/*
 * Milliseconds of "500ms", "30 min", "1.5h", "2h 30min", "1d".  plain as
 * above, 0 = a number needs its unit; 0 itself never does.
 */
int	typed_time(const char *text, int64_t plain, int64_t *ms);

/* "7", "-7". */
int	typed_number(const char *text, int64_t *number);

/* on, off, yes, no, true, false, 1, 0. */
int	typed_flag(const char *text, bool *on);

/*
 * The name of a node or a cluster, which has no capitals: "N1" is n1.  0, or
 * -1 with name "": it cannot be one.
 */
int	typed_name(const char *text, char name[NAME_MAX_LEN + 1]);

/* One of a few words, "ZSTD" for zstd: as typed_key(), but "-" stays. */
char	*typed_word(const char *text, char *out, size_t size);

/*
 * The name of a key, a setting or a tag: "Lag-Warn" is lag_warn.  Cut where
 * out is too small, which no name of ours is.  Returns out.
 */
char	*typed_key(const char *text, char *out, size_t size);

/* Is the text this word, however it is written? */
bool	typed_is(const char *text, const char *word);

/*
 * Takes away blanks around the text, and the quotes around all of it that a
 * shell has left: "'*'" is *.  In place; returns text.
 */
char	*typed_bare(char *text);

/*
 * The other way round: the text as a word of a command that can be pasted,
 * in quotes where a shell would take it apart.  "..." where it does not fit.
 * Returns out.
 */
char	*typed_quote(const char *text, char *out, size_t size);

#endif
