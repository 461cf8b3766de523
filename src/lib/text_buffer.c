/*
 * text_buffer.c - builds a text of any length.
 */
#include "lib/text_buffer.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/fail.h"

/* Returns the place for len more bytes and a NUL, or NULL. */
static char *
extend(struct text_buffer *out, size_t len)
{
	if (out->text == NULL || out->len + len >= out->size) {
		const size_t size = 2 * (out->len + len) + 64;
		char *text = realloc(out->text, size);

		if (text == NULL) {
			out->failed = true;
			return NULL;
		}
		out->text = text;
		out->size = size;
	}
	out->len += len;
	return out->text + out->len - len;
}

void
text_add(struct text_buffer *out, const char *format, ...)
{
	va_list ap;
	char *to;
	int len;

	va_start(ap, format);
	len = vsnprintf(NULL, 0, format, ap);
	va_end(ap);
	out->failed |= len < 0;
	if (len < 0 || (to = extend(out, (size_t)len)) == NULL)
		return;
	va_start(ap, format);
	(void)vsnprintf(to, (size_t)len + 1, format, ap);
	va_end(ap);
}

void
text_add_quoted(struct text_buffer *out, enum quoting quoting, const char *text)
{
	const size_t len = quote_text(quoting, text, NULL, 0);
	char *to = extend(out, len);

	if (to != NULL)
		(void)quote_text(quoting, text, to, len + 1);
}

void
text_add_word(struct text_buffer *out, const char *word)
{
	if (out->len > 0)
		text_add(out, " ");
	text_add_quoted(out, quote_if_needed(QUOTE_SHELL, word), word);
}

void
text_end_line(struct text_buffer *out)
{
	if (out->len > 0 && out->text[out->len - 1] != '\n')
		text_add(out, "\n");
}

char *
text_finish(struct text_buffer *out, char *errmsg)
{
	text_add(out, "%s", "");
	if (!out->failed)
		return out->text;
	free(out->text);
	if (errmsg != NULL)
		fail(errmsg, "out of memory");
	return NULL;
}

int
text_finish_file(struct text_buffer *out, const char *path, enum file_sync sync,
    char *errmsg)
{
	char *text = text_finish(out, errmsg);
	const struct file_writing how = { .bytes = text,
		.len = out->len,
		.mode = 0600,
		.inherit = true,
		.sync = sync };
	const int result = text != NULL ? file_write(path, &how, errmsg) : -1;

	free(text);
	return result;
}
