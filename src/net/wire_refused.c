/*
 * wire_refused.c - the frame that refuses and closes a link: a code and a
 * human-readable reason.
 *
 * The code is sent as the first bytes of the text, as in "[002] ", where a name
 * can never appear.  A code must never be read from any other position, because a user
 * may control the text there.
 */
#include "net/wire.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/codec.h"

#define REFUSED_VERSION 1u
#define CODE_LEN	6 /* length of a prefix like "[002] " */

static void
format_refused(struct codec *codec, void *text)
{
	codec_version(codec, REFUSED_VERSION);
	codec_string(codec, text, ERRMSG_MAX);
}

void
wire_put_refused(struct buf *buf, const struct peer_refusal *refusal)
{
	char text[ERRMSG_MAX];

	snprintf(text, sizeof(text), "[%03u] %.*s", refusal->code,
	    ERRMSG_MAX - 1 - CODE_LEN, refusal->text);
	codec_write(buf, format_refused, text);
}

/* Returns 0 if there is none. */
static uint8_t
leading_code(const char *text)
{
	unsigned long code;

	if (text[0] != '[' || strspn(text + 1, "0123456789") != 3 ||
	    strncmp(text + 4, "] ", 2) != 0)
		return 0;
	code = strtoul(text + 1, NULL, 10);
	return code <= UINT8_MAX ? (uint8_t)code : 0;
}

int
wire_get_refused(struct reader *reader, struct peer_refusal *refusal)
{
	char *text = refusal->text;

	if (codec_read(reader, format_refused, text, ERRMSG_MAX) != 0 ||
	    (refusal->code = leading_code(text)) == 0)
		return -1;
	memmove(text, text + CODE_LEN, strlen(text + CODE_LEN) + 1);
	return 0;
}
