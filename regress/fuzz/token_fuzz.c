/*
 * token_fuzz.c - what a new host brings and asks for: a token, as text and
 * behind its sum, and a signing request.
 *
 * A token that is taken must come back from its own text.
 */
#include "../../src/net/tls_sign.c"

#include "../../src/net/token.c"

#include "fuzz.h"

static void
try_token(const uint8_t *data, size_t size)
{
	static struct token token, again;
	char text[TOKEN_TEXT_MAX], errmsg[ERRMSG_MAX];

	memset(&token, 0, sizeof(token));
	if (read_token(data, size, &token) != 0)
		return;
	assert(token.address_count <= TOKEN_ADDRESSES_MAX);
	assert(token_format(&token, text) == 0);
	assert(token_parse(text, &again, errmsg) == 0);
	assert(memcmp(&token, &again, sizeof(token)) == 0);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = malloc(size + 1), errmsg[ERRMSG_MAX];
	static struct token token;

	if (text == NULL)
		return 0;
	memcpy(text, data, size);
	text[size] = '\0';
	try_token(data, size);
	(void)token_parse(text, &token, errmsg);
	X509_REQ_free(read_request(text, "n2", errmsg));
	free(text);
	return 0;
}
