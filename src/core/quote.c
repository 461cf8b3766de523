/*
 * quote.c - puts a text in single quotes for the program that will read it.
 */
#include "core/quote.h"

#include <string.h>

static const struct {
	const char *special, *escaped[3];
} syntax[] = {
	[QUOTE_SETTING] = { "'\\\n", { "''", "\\\\", "\\n" } },
	[QUOTE_CONNINFO] = { "'\\", { "\\'", "\\\\" } },
	[QUOTE_SHELL] = { "'", { "'\\''" } },
	[QUOTE_ARCHIVE] = { "'%", { "'\\''", "%%" } },
	[QUOTE_NONE] = { "", { NULL } },
};

static size_t
append(char *out, size_t size, size_t len, const char *text)
{
	for (; *text != '\0'; text++, len++)
		if (len < size)
			out[len] = *text;
	if (size > 0)
		out[len < size ? len : size - 1] = '\0';
	return len;
}

size_t
quote_text(enum quoting quoting, const char *text, char *out, size_t size)
{
	const char *quote = quoting != QUOTE_NONE ? "'" : "";
	const char *special = syntax[quoting].special;
	size_t len = append(out, size, 0, quote);

	for (; *text != '\0'; text++) {
		const char *at = strchr(special, *text), plain[2] = { *text };

		len = append(out, size, len,
		    at != NULL ? syntax[quoting].escaped[at - special] : plain);
	}
	return append(out, size, len, quote);
}

enum quoting
quote_if_needed(enum quoting quoting, const char *text)
{
	const size_t len = strspn(text,
	    "abcdefghijklmnopqrstuvwxyz"
	    "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-+:,@%=");

	return len > 0 && text[len] == '\0' ? QUOTE_NONE : quoting;
}
