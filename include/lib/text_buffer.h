/*
 * text_buffer.h - builds a text of any length.
 *
 * A buffer starts as { 0 }.  It remembers a lack of memory, so the caller checks
 * only the function that ends it.
 */
#ifndef FAILOVERD_TEXT_BUFFER_H
#define FAILOVERD_TEXT_BUFFER_H

#include "core/quote.h"
#include "lib/file.h"

struct text_buffer {
	char *text; /* NULL until something is added */
	size_t len, size;
	bool failed;
};

void text_add(struct text_buffer *out, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void text_add_quoted(struct text_buffer *out, enum quoting quoting,
    const char *text);
/* Adds a word to a shell command, with a blank and quotes where needed. */
void text_add_word(struct text_buffer *out, const char *word);
/* Ends the last line, unless it has its newline already. */
void text_end_line(struct text_buffer *out);

/*
 * Ends the buffer.  Returns its text, which the caller frees, or NULL with
 * errmsg, which may itself be NULL.
 */
char *text_finish(struct text_buffer *out, char *errmsg);
/* Ends the buffer by replacing a file.  A new file gets mode 0600. */
int text_finish_file(struct text_buffer *out, const char *path,
    enum file_sync sync, char *errmsg);

#endif
