/*
 * secret_call.c - the proof of a secret, and the caller's end of a call.
 *
 * The question is never sent before the other side has proved the secret.
 */
#include "secret_proof.h"

#include <netdb.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/hmac.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/fail.h"
#include "lib/ip_address.h"

#define CONNECT_MS 2000
#define ANSWER_MS  5000
#define HEAD_LEN   5

static bool
compute_proof(SSL *ssl, const char *secret, uint8_t purpose, bool of_server,
    uint8_t proof[PROOF_LEN])
{
	static const char label[] = "EXPORTER-failoverd-secret";
	const uint8_t context[] = { purpose, of_server };
	uint8_t session[32];

	proof[0] = purpose;
	return secret[0] != '\0' &&
	    SSL_export_keying_material(ssl, session, sizeof(session), label,
		strlen(label), context, sizeof(context), 1) == 1 &&
	    HMAC(EVP_sha256(), secret, (int)strlen(secret), session,
		sizeof(session), proof + 1, NULL) != NULL;
}

bool
secret_proof_make(SSL *ssl, const char *secret, uint8_t purpose,
    uint8_t proof[PROOF_LEN])
{
	return compute_proof(ssl, secret, purpose, SSL_is_server(ssl), proof);
}

bool
secret_proof_check(SSL *ssl, const char *secret, uint8_t purpose,
    const uint8_t *proof, size_t len)
{
	uint8_t right[PROOF_LEN];

	return len == PROOF_LEN &&
	    compute_proof(ssl, secret, purpose, !SSL_is_server(ssl), right) &&
	    CRYPTO_memcmp(proof, right, PROOF_LEN) == 0;
}

struct secret_session {
	struct secret_call *call;
	SSL *ssl;
	int64_t until_ms;
	size_t len; /* of the payload, which follows the head in bytes */
	uint8_t bytes[HEAD_LEN + SECRET_MESSAGE_MAX];
};

/* Waits until an operation of OpenSSL that returned rc can be repeated. */
static int
await_socket(struct secret_session *s, int rc)
{
	const int error = SSL_get_error(s->ssl, rc);
	const int64_t left_ms = s->until_ms - clock_now_ms();
	struct pollfd wanted = { .fd = SSL_get_fd(s->ssl),
		.events = error == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT };

	if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE)
		return left_ms > 0 && poll(&wanted, 1, (int)left_ms) != 0 ?
		    0 :
		    fail(s->call->errmsg, "the agent did not answer in time");
	if (ERR_GET_REASON(ERR_peek_error()) ==
	    SSL_R_TLSV13_ALERT_CERTIFICATE_REQUIRED) {
		s->call->failure = SECRET_NOT_TAKEN;
		return fail(s->call->errmsg,
		    "the agent there accepts no secret");
	}
	tls_explain(s->ssl, s->call->errmsg);
	return -1;
}

static int
receive(struct secret_session *s, uint8_t *bytes, size_t len)
{
	for (size_t done = 0; done < len;) {
		const int rc = SSL_read(s->ssl, bytes + done,
		    (int)(len - done));

		if (rc > 0)
			done += (size_t)rc;
		else if (await_socket(s, rc) != 0)
			return -1;
	}
	return 0;
}

/* Sends the payload, and replaces it by that of a reply of the same type. */
static int
exchange(struct secret_session *s, uint8_t type)
{
	struct secret_call *call = s->call;
	uint32_t len = htonl((uint32_t)s->len + 1);
	int rc;

	memcpy(s->bytes, &len, sizeof(len));
	s->bytes[HEAD_LEN - 1] = type;
	while ((rc = SSL_write(s->ssl, s->bytes, (int)(HEAD_LEN + s->len))) <=
	    0)
		if (await_socket(s, rc) != 0)
			return -1;
	if (receive(s, s->bytes, HEAD_LEN) != 0)
		return -1;
	memcpy(&len, s->bytes, sizeof(len));
	s->len = ntohl(len) - (size_t)1;
	if (s->bytes[HEAD_LEN - 1] == SECRET_FRAME_DIFFERS) {
		call->failure = SECRET_DIFFERS;
		return fail(call->errmsg, "the agent there has another secret");
	}
	if (s->bytes[HEAD_LEN - 1] == SECRET_FRAME_NOT_TAKEN) {
		call->failure = SECRET_NOT_TAKEN;
		return fail(call->errmsg, "the agent there accepts no secret");
	}
	if (s->bytes[HEAD_LEN - 1] != type || s->len > SECRET_MESSAGE_MAX)
		return fail(call->errmsg,
		    "the server is not a failoverd agent");
	return receive(s, s->bytes + HEAD_LEN, s->len);
}

static int
converse(struct secret_session *s, const json_t *question, json_t **answer)
{
	struct secret_call *call = s->call;
	const uint8_t purpose = (uint8_t)call->purpose;
	uint8_t *payload = s->bytes + HEAD_LEN;
	int rc;

	while ((rc = SSL_connect(s->ssl)) != 1)
		if (await_socket(s, rc) != 0)
			return -1;
	s->len = PROOF_LEN;
	if (!secret_proof_make(s->ssl, call->secret, purpose, payload))
		return fail(call->errmsg, "could not prove the secret");
	if (exchange(s, SECRET_FRAME_PROOF) != 0)
		return -1;
	if (!secret_proof_check(s->ssl, call->secret, purpose, payload, s->len))
		return fail(call->errmsg,
		    "the server does not know the secret");
	if (call->answer_ms != 0)
		s->until_ms = clock_now_ms() + call->answer_ms;
	s->len = json_dumpb(question, (char *)payload, SECRET_MESSAGE_MAX,
	    JSON_COMPACT);
	if (s->len == 0 || s->len > SECRET_MESSAGE_MAX)
		return fail(call->errmsg, "the request is too long");
	if (exchange(s, SECRET_FRAME_JSON) != 0)
		return -1;
	*answer = json_loadb((const char *)payload, s->len, 0, NULL);
	return *answer != NULL ? 0 :
				 fail(call->errmsg, "the answer is malformed");
}

json_t *
secret_call(struct secret_call *call, const json_t *question)
{
	const int fd = ip_connect_agent(call->address, CONNECT_MS,
	    call->errmsg);
	struct secret_session s = { .call = call,
		.until_ms = clock_now_ms() + ANSWER_MS };
	char name[] = SECRET_SERVER_NAME;
	struct sockaddr_storage own = { 0 };
	socklen_t len = sizeof(own);
	json_t *answer = NULL;
	SSL_CTX *ctx;

	call->failure = SECRET_UNANSWERED;
	call->own_host[0] = '\0';
	if (fd < 0)
		return NULL;
	if (getsockname(fd, (struct sockaddr *)&own, &len) == 0)
		(void)getnameinfo((struct sockaddr *)&own, len, call->own_host,
		    sizeof(call->own_host), NULL, 0, NI_NUMERICHOST);
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 },
	    sizeof(int));
	ERR_clear_error();
	ctx = SSL_CTX_new(TLS_client_method());
	if (ctx == NULL || (s.ssl = SSL_new(ctx)) == NULL ||
	    SSL_set_min_proto_version(s.ssl, TLS1_3_VERSION) != 1 ||
	    SSL_set_tlsext_host_name(s.ssl, name) != 1 ||
	    SSL_set_fd(s.ssl, fd) != 1)
		fail(call->errmsg, "could not set up TLS");
	else
		(void)converse(&s, question, &answer);
	ERR_clear_error();
	SSL_free(s.ssl);
	SSL_CTX_free(ctx);
	(void)close(fd);
	return answer;
}
