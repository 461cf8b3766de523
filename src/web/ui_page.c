/*
 * ui_page.c - builds the Content-Security-Policy of the web UI.
 *
 * The policy allows the script and the style sheet by their hashes, and forbids
 * turning any text into markup.
 */
#include "ui_page.h"

#include <openssl/evp.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <string.h>

#define HASH_TEXT_MAX 48 /* size of a SHA-256 hash in base64 */

/*
 * Hashes the part of ui.html between the tags begin and end.  On failure the
 * hash is "", which matches nothing.
 */
static void
hash_element(const char *begin, const char *end,
    unsigned char text[HASH_TEXT_MAX])
{
	const char *from = strstr((const char *)ui_page_bytes, begin);
	const char *to = from != NULL ? strstr(from, end) : NULL;
	unsigned char hash[SHA256_DIGEST_LENGTH];

	text[0] = '\0';
	if (to == NULL)
		return;
	from += strlen(begin);
	if (SHA256((const unsigned char *)from, (size_t)(to - from), hash) !=
	    NULL)
		EVP_EncodeBlock(text, hash, sizeof(hash));
}

void
ui_page_policy(char policy[UI_POLICY_MAX])
{
	unsigned char script[HASH_TEXT_MAX], style[HASH_TEXT_MAX];

	hash_element("<script>", "</script>", script);
	hash_element("<style>", "</style>", style);
	/*
	 * Allow data: images for the icon; without an icon, browsers request
	 * /favicon.ico.
	 */
	snprintf(policy, UI_POLICY_MAX,
	    "default-src 'none'; script-src 'sha256-%s'; style-src "
	    "'sha256-%s'; connect-src 'self'; img-src data:; base-uri 'none'; "
	    "form-action 'none'; frame-ancestors 'none'; "
	    "require-trusted-types-for 'script'; trusted-types 'none'",
	    script, style);
}
