/*
 * gateway_message.c - what gateways and agents send each other, and the keys by
 * which they know each other.
 */
#include "clients/gateway_message.h"

#include <openssl/err.h>
#include <openssl/hmac.h>
#include <string.h>

#include "core/texts.h"
#include "lib/fail.h"
#include "lib/json_text.h"

#define ROLE_NAME_MAX 63
#define KEY_LEN	      32
#define SIGNATURE_LEN 64
#define FOR_SIGNING   0 /* No secret has this purpose. */

#define NEWS(type, member) JSON_FIELD(type, struct gateway_news, member)
const struct json_field gateway_news_fields[] = { NEWS(DIGITS, generation),
	NEWS(DIGITS, index), NEWS(DIGITS, epoch), NEWS(DIGITS, forced_by),
	NEWS(DIGITS, lease_ms), NEWS(BYTES, primary), NEWS(FLAG, is_open),
	NEWS(DIGITS, pause_step), NEWS(DIGITS, pause_max_ms), NEWS(BYTES, node),
	NEWS(FLAG, is_backed), NEWS(FLAG, serves_writes),
	NEWS(FLAG, serves_reads), NEWS(FLAG, has_read_hba),
	NEWS(BYTES, trusting_rule), NEWS(NUMBER, primary_id),
	NEWS(NUMBER, node_id), NEWS(FLAG, is_unreadable), { 0 } };

#define REPORT(type, member) JSON_FIELD(type, struct gateway_report, member)
const struct json_field gateway_report_fields[] = { REPORT(BYTES, name),
	REPORT(DIGITS, port), REPORT(DIGITS, pool_size), REPORT(BYTES, problem),
	REPORT(FLAG, is_blocked), REPORT(FLAG, is_leaving),
	REPORT(BYTES, warner), REPORT(DIGITS, pausing_step),
	REPORT(DIGITS, paused_step), REPORT(DIGITS, pool_mark),
	REPORT(FLAG, checks_ports), REPORT(NUMBER, reached_epoch),
	REPORT(NUMBER, reached_id), REPORT(FLAG, has_open_secret), { 0 } };

int
gateway_report_read(const json_t *message, struct gateway_report *report,
    char *errmsg)
{
	if (json_fields_read(gateway_report_fields, message, report, errmsg) !=
	    0)
		return -1;
	if (report->name[0] == '\0' ||
	    report->name[strspn(report->name, GATEWAY_NAME_CHARACTERS)] !=
		'\0' ||
	    report->port > UINT16_MAX || report->pool_size > GATEWAY_POOL_MAX)
		return fail(errmsg,
		    "the gateway's name, port or pool size is invalid");
	text_clean(report->problem);
	return 0;
}

bool
gateway_role_is_usable(const char *name, const char *verifier)
{
	return name[0] != '\0' && strlen(name) <= ROLE_NAME_MAX &&
	    strchr(name, '\n') == NULL && strcmp(name, "pgbouncer") != 0 &&
	    text_starts(verifier, "SCRAM-SHA-256$") &&
	    strlen(verifier) <= GATEWAY_VERIFIER_MAX &&
	    verifier[strspn(verifier, GATEWAY_NAME_CHARACTERS "+/=$:")] == '\0';
}

static bool
derive(const char *seed, uint8_t purpose, uint8_t bytes[KEY_LEN])
{
	return seed[0] != '\0' &&
	    HMAC(EVP_sha256(), seed, (int)strlen(seed), &purpose, 1, bytes,
		NULL) != NULL;
}

void
gateway_secret(const char *seed, enum secret_purpose purpose,
    char secret[GATEWAY_KEY_SIZE])
{
	uint8_t bytes[KEY_LEN];

	secret[0] = '\0';
	if (derive(seed, (uint8_t)purpose, bytes))
		text_hex(secret, bytes, sizeof(bytes));
}

static EVP_PKEY *
key_pair(const char *seed, char key[GATEWAY_KEY_SIZE])
{
	uint8_t bytes[KEY_LEN];
	size_t len = sizeof(bytes);
	EVP_PKEY *pair = derive(seed, FOR_SIGNING, bytes) ?
	    EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, bytes, len) :
	    NULL;

	key[0] = '\0';
	if (pair != NULL && EVP_PKEY_get_raw_public_key(pair, bytes, &len) == 1)
		text_hex(key, bytes, len);
	return pair;
}

void
gateway_public_key(const char *seed, char key[GATEWAY_KEY_SIZE])
{
	EVP_PKEY_free(key_pair(seed, key));
}

void
gateway_sign(const char *seed, const uint8_t proof[PROOF_LEN],
    json_t *signatures)
{
	char key[GATEWAY_KEY_SIZE], text[2 * SIGNATURE_LEN + 1];
	EVP_PKEY *pair = key_pair(seed, key);
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	uint8_t signature[SIGNATURE_LEN];
	size_t len = sizeof(signature);

	if (pair != NULL && ctx != NULL &&
	    EVP_DigestSignInit(ctx, NULL, NULL, NULL, pair) == 1 &&
	    EVP_DigestSign(ctx, signature, &len, proof, PROOF_LEN) == 1)
		json_object_set_new(signatures, key,
		    json_string(text_hex(text, signature, len)));
	EVP_MD_CTX_free(ctx);
	EVP_PKEY_free(pair);
}

static bool
from_hex(const char *text, uint8_t *bytes, size_t size)
{
	size_t len;

	return OPENSSL_hexstr2buf_ex(bytes, size, &len, text, '\0') == 1 &&
	    len == size;
}

bool
gateway_verify(const char *key, const uint8_t proof[PROOF_LEN],
    const json_t *signatures)
{
	uint8_t bytes[KEY_LEN], signature[SIGNATURE_LEN];
	EVP_PKEY *pair = from_hex(key, bytes, sizeof(bytes)) ?
	    EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, bytes,
		sizeof(bytes)) :
	    NULL;
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	const bool is_right = pair != NULL && ctx != NULL &&
	    from_hex(json_text(signatures, key), signature,
		sizeof(signature)) &&
	    EVP_DigestVerifyInit(ctx, NULL, NULL, NULL, pair) == 1 &&
	    EVP_DigestVerify(ctx, signature, sizeof(signature), proof,
		PROOF_LEN) == 1;

	ERR_clear_error();
	EVP_MD_CTX_free(ctx);
	EVP_PKEY_free(pair);
	return is_right;
}
