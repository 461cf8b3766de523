/*
 * token.c - what `failoverctl invite` prints and a new host brings along.
 *
 * Whoever changed it is found out by the cluster, not here; the sum at its end
 * only says that it was copied whole.
 */
#include "net/token.h"

#include <openssl/evp.h>
#include <string.h>

#include "core/codec.h"
#include "lib/conf.h"
#include "lib/fail.h"

#define VERSION		2u
#define SUM_LEN		4
#define BYTES_MAX	(TOKEN_TEXT_MAX / 4 * 3)

static const char prefix[] = "failoverd-";
static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
    "abcdefghijklmnopqrstuvwxyz0123456789-_";

void
token_hash(const char *secret, uint8_t hash[KEY_HASH_LEN])
{
	(void)EVP_Digest(secret, strlen(secret), hash, NULL, EVP_sha256(), NULL);
}

static void
sum_of(const uint8_t *bytes, size_t len, uint8_t sum[SUM_LEN])
{
	uint8_t hash[EVP_MAX_MD_SIZE] = { 0 };

	(void)EVP_Digest(bytes, len, hash, NULL, EVP_sha256(), NULL);
	memcpy(sum, hash, SUM_LEN);
}

/* Six bits a character; the last one may carry fewer. */
static int
encode(const uint8_t *bytes, size_t len, char *text, size_t size)
{
	unsigned bits = 0, have = 0;
	size_t n = 0;

	for (size_t i = 0; i < len; i++) {
		bits = bits << 8 | bytes[i];
		for (have += 8; have >= 6; have -= 6) {
			if (n + 2 >= size)
				return -1;
			text[n++] = digits[bits >> (have - 6) & 63];
		}
	}
	if (have > 0)
		text[n++] = digits[bits << (6 - have) & 63];
	text[n] = '\0';
	return 0;
}

/* Bytes; 0 = a character that does not belong, or too many. */
static size_t
decode(const char *text, size_t text_len, uint8_t bytes[BYTES_MAX])
{
	unsigned bits = 0, have = 0;
	size_t n = 0;

	for (size_t i = 0; i < text_len; i++) {
		const char *at = strchr(digits, text[i]);

		if (text[i] == '\0' || at == NULL)
			return 0;
		bits = bits << 6 | (unsigned)(at - digits);
		have += 6;
		if (have < 8)
			continue;
		have -= 8;
		if (n == BYTES_MAX)
			return 0;
		bytes[n++] = (uint8_t)(bits >> have);
	}
	return (bits & ((1u << have) - 1)) == 0 ? n : 0;
}

/* All that stands before the sum. */
static void
format_fields(struct codec *codec, void *value)
{
	struct token *token = value;
	uint32_t count;

	codec_version(codec, VERSION);
	codec_string(codec, token->cluster, sizeof(token->cluster));
	codec_string(codec, token->node, sizeof(token->node));
	codec_bool(codec, &token->witness);
	codec_i64(codec, &token->until_s);
	codec_string(codec, token->secret, sizeof(token->secret));
	count = codec_count8(codec, &token->address_count, TOKEN_ADDRESSES_MAX);
	for (uint32_t i = 0; i < count; i++)
		codec_string(codec, token->addresses[i],
		    sizeof(token->addresses[i]));
}

int
token_format(const struct token *token, char text[TOKEN_TEXT_MAX])
{
	uint8_t bytes[BYTES_MAX], sum[SUM_LEN];
	struct buf buf;
	int rc = -1;

	text[0] = '\0';
	buf_init(&buf, bytes, sizeof(bytes));
	codec_write(&buf, format_fields, token);
	sum_of(bytes, buf.len, sum);
	buf_put_bytes(&buf, sum, sizeof(sum));
	if (!buf.failed) {
		strcpy(text, prefix);
		rc = encode(bytes, buf.len, text + sizeof(prefix) - 1,
		    TOKEN_TEXT_MAX - sizeof(prefix));
	}
	explicit_bzero(bytes, sizeof(bytes));
	return rc;
}

static bool
is_sound(const struct token *token)
{
	char host[ADDRESS_MAX_LEN + 1], port[8], errmsg[ERRMSG_MAX];

	if (!conf_is_name(token->cluster) || !conf_is_name(token->node) ||
	    token->secret[0] == '\0' || token->address_count == 0)
		return false;
	for (uint8_t i = 0; i < token->address_count; i++)
		if (conf_split_address(token->addresses[i], "7432", host,
		    sizeof(host), port, sizeof(port), errmsg) != 0)
			return false;
	return true;
}

static int
read_token(const uint8_t *bytes, size_t len, struct token *token)
{
	struct reader reader;

	reader_init(&reader, bytes, len);
	return codec_read(&reader, format_fields, token, sizeof(*token)) == 0 &&
	    is_sound(token) ? 0 : -1;
}

/* Without the blanks and line ends that a terminal or a mail put into it. */
static size_t
join_lines(const char *text, char out[TOKEN_TEXT_MAX])
{
	size_t len = 0;

	for (; *text != '\0' && strchr("\"'", *text) == NULL; text++)
		if (strchr(" \t\r\n", *text) == NULL &&
		    len + 1 < TOKEN_TEXT_MAX)
			out[len++] = *text;
	out[len] = '\0';
	return len;
}

/* The bytes before the sum; 0 = it is not theirs. */
static size_t
decode_whole(const char *text, size_t text_len, uint8_t bytes[BYTES_MAX])
{
	size_t len = decode(text, text_len, bytes);
	uint8_t sum[SUM_LEN];

	if (len <= SUM_LEN)
		return 0;
	sum_of(bytes, len - SUM_LEN, sum);
	return memcmp(sum, bytes + len - SUM_LEN, SUM_LEN) == 0 ?
	    len - SUM_LEN : 0;
}

/*
 * The sum tells which of the text is the token, whatever was copied along
 * with it.
 */
int
token_parse(const char *text, struct token *token, char *errmsg)
{
	const char *start = strstr(text, prefix);
	char joined[TOKEN_TEXT_MAX];
	uint8_t bytes[BYTES_MAX];
	size_t len;
	int rc = 0;

	memset(token, 0, sizeof(*token));
	if (start == NULL)
		return fail(errmsg, "this is not a token from \"failoverctl "
		    "invite\" in plain text");
	start += sizeof(prefix) - 1;
	len = decode_whole(start, strspn(start, digits), bytes);
	if (len == 0)
		len = decode_whole(joined, join_lines(start, joined), bytes);
	if (len == 0)
		rc = fail(errmsg, "the token is damaged: it was copied "
		    "incompletely or modified");
	else if (read_token(bytes, len, token) != 0)
		rc = fail(errmsg, "the token is not supported by this version "
		    "of failoverd");
	explicit_bzero(joined, sizeof(joined));
	explicit_bzero(bytes, sizeof(bytes));
	if (rc != 0)
		explicit_bzero(token, sizeof(*token));
	return rc;
}
