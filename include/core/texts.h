/*
 * texts.h - builds, compares and hashes C strings.
 */
#ifndef FAILOVERD_TEXTS_H
#define FAILOVERD_TEXTS_H

#include <stddef.h>
#include <stdint.h>

#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))
#define FNV_BEGIN	UINT64_C(14695981039346656037)
#define FNV_PRIME	UINT64_C(1099511628211)

/*
 * Appends to a string, after the separator unless the string is empty.  Returns
 * false if the addition had to be shortened; see shorten.h.
 */
bool text_join(char *text, size_t size, const char *separator,
    const char *format, ...) __attribute__((format(printf, 4, 5)));
#define text_append(text, size, ...) text_join(text, size, "", __VA_ARGS__)
/*
 * Makes text from outside safe to show, and returns it.  Control characters, line
 * breaks and changes of the writing direction become blanks, and bytes that are not
 * UTF-8 become question marks.  The length stays.
 */
char *text_clean(char *text);
/* Writes 2 * len lower-case digits and a NUL, and returns text. */
char *text_hex(char *text, const uint8_t *bytes, size_t len);

bool text_starts(const char *text, const char *prefix);
/* Skips a prefix in any case, and the blanks after it, if *text has it. */
bool text_skip(char **text, const char *prefix);
bool text_starts_with_any(const char *text, const char *const *prefixes,
    size_t count);
bool text_is_among(const char *text, const char *const *words, size_t count);

/* Continues an FNV-1a hash.  Some results are stored, so they must not change. */
uint64_t fnv_add(uint64_t hash, const void *bytes, size_t len);
/* The same for a string and its NUL. */
uint64_t fnv_add_text(uint64_t hash, const char *text);

#endif
