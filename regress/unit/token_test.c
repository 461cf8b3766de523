/*
 * token_test.c - a token comes back as it was made, or not at all.
 */
#include "net/token.h"

#include <stdio.h>
#include <string.h>

#include "tap.h"

static void
refused(const char *text, const char *want, const char *name)
{
	char errmsg[ERRMSG_MAX] = "";
	struct token token;

	if (!ok(token_parse(text, &token, errmsg) == -1 &&
	    strstr(errmsg, want) != NULL, "%s", name))
		printf("# %s\n", errmsg);
	ok(token.secret[0] == '\0', "and nothing of it stays");
}

int
main(void)
{
	struct token in = { .cluster = "sales", .node = "n4",
	    .until_s = 1700003600, .secret = "abc-_012345678901234567890",
	    .address_count = 2, .addresses = { "10.0.0.11:7432",
	    "[fd00::2]:7432" } }, out;
	char text[TOKEN_TEXT_MAX], copy[TOKEN_TEXT_MAX + 64];
	char errmsg[ERRMSG_MAX] = "";
	unsigned accepted = 0;
	size_t len, i;

	is_int(token_format(&in, text), 0, "a token");
	ok(strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	    "0123456789-_") == strlen(text), "is one word: %s", text);
	is_int(token_parse(text, &out, errmsg), 0, "it can be read");
	ok(memcmp(&in, &out, sizeof(in)) == 0, "and is the same");
	snprintf(copy, sizeof(copy), "%s\n", text);
	is_int(token_parse(copy, &out, errmsg), 0, "with a newline as well");

	len = strlen(text);
	for (i = 0; i < len; i++) {
		strcpy(copy, text);
		copy[i] = copy[i] == 'A' ? 'B' : 'A';
		accepted += token_parse(copy, &out, errmsg) == 0;
		strcpy(copy, text);
		copy[i] = '\0';
		accepted += token_parse(copy, &out, errmsg) == 0;
	}
	is_int(accepted, 0, "no letter can be another, and none be missing");
	strcpy(copy, text);
	copy[len / 2] = '\0';
	refused(copy, "copied incompletely", "half a token");
	refused("", "is not a token", "an empty file");
	refused("ssh-ed25519 AAAA", "is not a token", "another file");
	refused("\xff\xfe" "f", "in plain text", "UTF-16");
	snprintf(copy, sizeof(copy), "\xef\xbb\xbf'%.40s\r\n %s'\r\n", text,
	    text + 40);
	ok(token_parse(copy, &out, errmsg) == 0 && memcmp(&in, &out,
	    sizeof(in)) == 0, "broken into lines, in quotes");
	snprintf(copy, sizeof(copy), "$ failoverctl invite\n%s\nn4: put", text);
	ok(token_parse(copy, &out, errmsg) == 0 && memcmp(&in, &out,
	    sizeof(in)) == 0, "with what stood around it");

	for (i = 0; i < TOKEN_ADDRESSES_MAX; i++) {
		memset(in.addresses[i], 'a', ADDRESS_MAX_LEN - 5);
		strcpy(in.addresses[i] + ADDRESS_MAX_LEN - 5, ":7432");
	}
	in.address_count = TOKEN_ADDRESSES_MAX;
	is_int(token_format(&in, text), 0, "the longest fits");
	in.address_count = 0;
	token_format(&in, text);
	refused(text, "not supported", "nowhere to go");
	return done_testing();
}
