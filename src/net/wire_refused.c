/*
 * wire_refused.c - the frame that refuses and closes a link: a code and a
 * human-readable reason.
 *
 * Older agents accept no other version of this frame and no bytes after its
 * text, and would then miss the reason that they act on.  The code is therefore
 * sent as the first bytes of the text, as in "[002] ", where a name can never
 * appear.  A code must never be read from any other position, because a user
 * may control the text there.
 */
#include "net/wire.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/codec.h"
#include "core/released_text.h"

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

	if (refusal->code == REFUSED_NO_CODE)
		snprintf(text, sizeof(text), "%s", refusal->text);
	else
		snprintf(text, sizeof(text), "[%03u] %.*s", refusal->code,
		    ERRMSG_MAX - 1 - CODE_LEN, refusal->text);
	codec_write(buf, format_refused, text);
}

static uint8_t
leading_code(const char *text)
{
	unsigned long code;

	if (text[0] != '[' || strspn(text + 1, "0123456789") != 3 ||
	    strncmp(text + 4, "] ", 2) != 0)
		return REFUSED_NO_CODE;
	code = strtoul(text + 1, NULL, 10);
	return code <= UINT8_MAX ? (uint8_t)code : REFUSED_NO_CODE;
}

int
wire_get_refused(struct reader *reader, struct peer_refusal *refusal)
{
	char *text = refusal->text;
	int rc = codec_read(reader, format_refused, text, ERRMSG_MAX);

	refusal->code = leading_code(text);
	if (refusal->code != REFUSED_NO_CODE)
		memmove(text, text + CODE_LEN, strlen(text + CODE_LEN) + 1);
	return rc;
}

/*
 * The refusals of older agents, which send no code, are recognized by the text
 * before and after the node name.
 */
static const struct {
	const char *before, *behind;
	uint8_t code;
} sentences[] = {
	{ "\"", "\" " WORDS_NOT_A_MEMBER " ", REFUSED_NOT_A_MEMBER },
	{ "\"", "\" " WORDS_ANOTHER_MEMBER " ", REFUSED_ANOTHER_MEMBER },
	{ "the state of \"", "\" " WORDS_WENT_BACK ":", REFUSED_WENT_BACK },
};

uint8_t
wire_refusal_code(const struct peer_refusal *refusal)
{
	if (refusal->code != REFUSED_NO_CODE)
		return refusal->code;
	for (size_t i = 0; i < sizeof(sentences) / sizeof(sentences[0]); i++)
		if (released_refusal_is(refusal->text, sentences[i].before,
			sentences[i].behind))
			return sentences[i].code;
	return REFUSED_OTHER;
}
