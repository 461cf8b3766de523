/*
 * text.c - text as a terminal shows it.
 *
 * Owns how a long name looks, and that nothing an agent or a server says can
 * send control sequences to the terminal.
 */
#include "text.h"

#include <string.h>

/*
 * The length of the UTF-8 sequence at text, 0 if there is none; *control
 * says whether it is a control character.
 */
static size_t
sequence_length(const char *text, bool *control)
{
	const unsigned char *s = (const unsigned char *)text;
	uint32_t code;
	size_t len, i;

	*control = false;
	if (s[0] < 0x80) {
		*control = s[0] < 0x20 || s[0] == 0x7f;
		return 1;
	}
	if (s[0] >= 0xc2 && s[0] <= 0xdf)
		len = 2;
	else if ((s[0] & 0xf0) == 0xe0)
		len = 3;
	else if (s[0] >= 0xf0 && s[0] <= 0xf4)
		len = 4;
	else
		return 0;
	code = s[0] & (0xffu >> (len + 1));
	for (i = 1; i < len; i++) {
		if ((s[i] & 0xc0) != 0x80)
			return 0;
		code = code << 6 | (s[i] & 0x3fu);
	}
	if ((len == 3 && code < 0x800) || (len == 4 && code < 0x10000) ||
	    (code >= 0xd800 && code <= 0xdfff) || code > 0x10ffff)
		return 0;
	*control = code < 0xa0;
	return len;
}

void
text_clean(char *text)
{
	bool control;
	size_t len;

	while (*text != '\0') {
		len = sequence_length(text, &control);
		if (len == 0) {
			*text++ = '?';
			continue;
		}
		if (control)
			memset(text, ' ', len);
		text += len;
	}
}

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
