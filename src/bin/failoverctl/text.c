/*
 * text.c - text as a terminal shows it.
 *
 * Owns how a long name looks.
 */
#include "text.h"

#include <string.h>

size_t
text_columns(const char *text)
{
	size_t columns = 0;

	for (; *text != '\0'; text++)
		if (((unsigned char)*text & 0xc0) != 0x80)
			columns++;
	return columns;
}

/* The byte at which the code point number `column` begins. */
static size_t
column_offset(const char *text, size_t column)
{
	size_t at;

	for (at = 0; text[at] != '\0'; at++)
		if (((unsigned char)text[at] & 0xc0) != 0x80 && column-- == 0)
			break;
	return at;
}

char *
text_shorten(char *out, size_t size, const char *text, size_t columns,
    const char *ellipsis)
{
	size_t have = text_columns(text), dots = text_columns(ellipsis);
	size_t head, tail, left;

	if (have <= columns) {
		snprintf(out, size, "%s", text);
		return out;
	}
	if (columns <= dots) {
		left = column_offset(text, columns);
		snprintf(out, size, "%.*s", (int)left, text);
		return out;
	}
	left = columns - dots;
	head = column_offset(text, (left + 1) / 2);
	tail = column_offset(text, have - left / 2);
	snprintf(out, size, "%.*s%s%s", (int)head, text, ellipsis,
	    text + tail);
	return out;
}

void
text_wrap(FILE *out, size_t width, size_t indent, const char *text)
{
	size_t column = 0, words = 0, len, columns;
	const char *word = text;

	while (*word == ' ')
		word++;
	while (*word != '\0') {
		len = strcspn(word, " ");
		columns = 0;
		for (size_t i = 0; i < len; i++)
			if (((unsigned char)word[i] & 0xc0) != 0x80)
				columns++;
		if (words > 0 && column + 1 + columns > width) {
			fprintf(out, "\n%*s", (int)indent, "");
			column = indent;
		} else if (words > 0) {
			fputc(' ', out);
			column++;
		}
		fwrite(word, 1, len, out);
		column += columns;
		words++;
		word += len;
		while (*word == ' ')
			word++;
	}
	fputc('\n', out);
}
