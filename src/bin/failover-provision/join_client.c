/*
 * join_client.c - a talk with an agent of the cluster, by a token.
 *
 * Frames of wire.h over TLS, one after the other, each with a deadline.  Must
 * never send the secret itself: it is only what the key is made from.
 */
#include "join_client.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/state.h"
#include "core/texts.h"
#include "lib/ip_address.h"
#include "lib/json_text.h"
#include "net/control.h"
#include "net/wire.h"

#define CONNECT_MS	5000
#define ANSWER_S	60
#define HEAD		5

struct visit {
	const struct token *token;
	unsigned number;
	int fd;
	SSL_CTX *ctx;
	SSL *ssl;
	bool refused;		/* our key, by somebody */
	char own_host[64];
	uint8_t frame[FRAME_MAX + 1];
};

static int
dial(const char *address, struct problem *problem)
{
	const struct timeval timeout = { .tv_sec = ANSWER_S };
	char errmsg[ERRMSG_MAX];
	const int fd = ip_connect_agent(address, CONNECT_MS, errmsg);

	if (fd < 0)
		return problem_set(problem, "%s", errmsg);
	/* From here on it blocks, with a deadline. */
	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
	fcntl(fd, F_SETFL, 0);
	return fd;
}

static void
note_own_host(struct visit *visit)
{
	struct sockaddr_storage own;
	socklen_t len = sizeof(own);

	if (getsockname(visit->fd, (struct sockaddr *)&own, &len) != 0 ||
	    getnameinfo((struct sockaddr *)&own, len, visit->own_host,
	    sizeof(visit->own_host), NULL, 0, NI_NUMERICHOST) != 0)
		visit->own_host[0] = '\0';
}

/* ---- frames ---- */

static int
send_frame(struct visit *visit, uint8_t type, const struct buf *buf,
    struct problem *problem)
{
	uint8_t head[HEAD] = { (uint8_t)((buf->len + 1) >> 24),
	    (uint8_t)((buf->len + 1) >> 16), (uint8_t)((buf->len + 1) >> 8),
	    (uint8_t)(buf->len + 1), type };

	if (!buf->failed && SSL_write(visit->ssl, head, sizeof(head)) > 0 &&
	    SSL_write(visit->ssl, buf->data, (int)buf->len) > 0)
		return 0;
	return problem_set(problem, buf->failed ?
		    "the join request is too long" :
	    "the connection to the cluster was lost");
}

static int
read_bytes(struct visit *visit, uint8_t *bytes, size_t len,
    struct problem *problem)
{
	char errmsg[ERRMSG_MAX];
	size_t done = 0;
	int n;

	while (done < len) {
		errno = 0;
		n = SSL_read(visit->ssl, bytes + done, (int)(len - done));
		if (n > 0) {
			done += (size_t)n;
			continue;
		}
		/* See tls_shake_hands() for the cause. */
		if (errno == EINTR)
			continue;
		if (errno != 0 && ERR_peek_error() == 0)
			return problem_set(problem, "could not read the answer of "
			    "the cluster: %s", strerror(errno));
		visit->refused = tls_certificate_was_refused();
		tls_explain(visit->ssl, errmsg);
		return problem_set(problem, "the cluster closed the "
		    "connection: %s", errmsg);
	}
	return 0;
}

/* Its type; -1 with problem.  The payload is in visit->frame. */
static int
read_frame(struct visit *visit, size_t *len, struct problem *problem)
{
	struct peer_refusal refusal;
	struct reader reader;
	uint8_t head[HEAD];
	uint32_t size;

	if (read_bytes(visit, head, sizeof(head), problem) != 0)
		return -1;
	size = (uint32_t)head[0] << 24 | (uint32_t)head[1] << 16 |
	    (uint32_t)head[2] << 8 | head[3];
	if (size == 0 || size - 1 > FRAME_MAX)
		return problem_set(problem, "the cluster sent a message with "
		    "an invalid length of %u bytes", size);
	*len = size - 1;
	if (*len > 0 && read_bytes(visit, visit->frame, *len, problem) != 0)
		return -1;
	if (head[4] != FRAME_REFUSED)
		return head[4];
	reader_init(&reader, visit->frame, *len);
	if (wire_get_refused(&reader, &refusal) != 0)
		snprintf(refusal.text, sizeof(refusal.text), "no reason given");
	text_clean(refusal.text);
	return problem_set(problem, "the cluster refused the connection: %s",
	    refusal.text);
}

static int
greet(struct visit *visit, struct problem *problem)
{
	const struct token *token = visit->token;
	struct peer_hello hello = { .level = LEVEL_NEWEST, .agent_start = 1 };
	uint8_t memory[1024];
	struct buf buf;
	size_t len;

	memcpy(hello.node, token->node, sizeof(hello.node));
	memcpy(hello.cluster, token->cluster, sizeof(hello.cluster));
	buf_init(&buf, memory, sizeof(memory));
	wire_put_hello(&buf, &hello);
	if (send_frame(visit, FRAME_HELLO, &buf, problem) != 0)
		return -1;
	switch (read_frame(visit, &len, problem)) {
	case FRAME_HELLO:
		return 0;
	case -1:
		/* Their first word after a handshake that we believed in. */
		if (!visit->refused)
			return -1;
		problem_set(problem, "the cluster does not know this token: it "
		    "has already been used, has expired, or belongs to another "
		    "cluster");
		return problem_hint(problem, "Run \"failoverctl invite %s\" on "
		    "a member to get a new token.", token->node);
	default:
		return problem_set(problem, "the server that answered is not a "
		    "failoverd agent");
	}
}

static int
begin(struct visit *visit, struct problem *problem)
{
	char errmsg[ERRMSG_MAX];

	visit->ssl = SSL_new(visit->ctx);
	if (visit->ssl == NULL || SSL_set_fd(visit->ssl, visit->fd) != 1)
		return problem_set(problem, "could not set up TLS");
	if (!tls_shake_hands(visit->ssl, SSL_connect)) {
		tls_explain(visit->ssl, errmsg);
		return problem_set(problem, "could not establish a TLS "
		    "connection to %s: %s",
		    visit->token->addresses[visit->number], errmsg);
	}
	return greet(visit, problem);
}

struct visit *
visit_open(const struct token *token, unsigned from, struct problem *problem)
{
	struct visit *visit = calloc(1, sizeof(*visit));
	struct problem refusal = { .text = "" };
	char errmsg[ERRMSG_MAX];

	if (visit == NULL) {
		problem_set(problem, "out of memory");
		return NULL;
	}
	signal(SIGPIPE, SIG_IGN);
	visit->token = token;
	visit->fd = -1;
	visit->ctx = tls_guest_context(token->secret, token->node, errmsg);
	if (visit->ctx == NULL) {
		problem_set(problem, "%s", errmsg);
		visit_close(visit);
		return NULL;
	}
	for (visit->number = from; visit->number < token->address_count;
	    visit->number++) {
		visit->fd = dial(token->addresses[visit->number], problem);
		if (visit->fd < 0)
			continue;
		note_own_host(visit);
		if (begin(visit, problem) == 0)
			return visit;
		if (visit->refused)
			refusal = *problem;
		visit->refused = false;
		SSL_free(visit->ssl);
		visit->ssl = NULL;
		close(visit->fd);
		visit->fd = -1;
	}
	/* That says more than an address where nobody is. */
	if (refusal.text[0] != '\0')
		*problem = refusal;
	visit_close(visit);
	return NULL;
}

void
visit_close(struct visit *visit)
{
	if (visit == NULL)
		return;
	SSL_free(visit->ssl);
	SSL_CTX_free(visit->ctx);
	if (visit->fd >= 0)
		close(visit->fd);
	free(visit);
}

unsigned
visit_number(const struct visit *visit)
{
	return visit->number;
}

const char *
visit_own_host(const struct visit *visit)
{
	return visit->own_host;
}

/* ---- requests ---- */

static json_t *
take_result(json_t *line, bool *moved, struct problem *problem)
{
	json_t *data = json_object_get(line, "data");
	char text[ERRMSG_MAX];

	*moved = json_flag(data, "not_coordinator");
	if (json_number_of(line, "exit") == EXIT_DONE)
		return data != NULL ? json_incref(data) : json_object();
	snprintf(text, sizeof(text), "%s",
	    json_text_or(line, "text", "no reason given"));
	text_clean(text);
	problem_set(problem, "the cluster refused the request: %s", text);
	snprintf(text, sizeof(text), "%s", json_text(line, "hint"));
	text_clean(text);
	problem_hint(problem, "%s", text);
	return NULL;
}

json_t *
visit_ask(struct visit *visit, const char *cmd, json_t *args, bool *moved,
    struct problem *problem)
{
	json_t *line = agent_request(cmd, args), *data;
	char *text = json_dumps(line, JSON_COMPACT);
	struct wire_control control = { .id = 1 };
	struct reader reader;
	struct buf buf;
	size_t len;
	int type;

	*moved = false;
	json_decref(line);
	control.text = (const uint8_t *)text;
	control.len = text == NULL ? 0 : strlen(text);
	buf_init(&buf, visit->frame, sizeof(visit->frame));
	wire_put_control(&buf, &control);
	type = text == NULL ? -1 : send_frame(visit, FRAME_CONTROL, &buf,
	    problem);
	free(text);
	while (type >= 0) {
		type = read_frame(visit, &len, problem);
		if (type != FRAME_CONTROL_REPLY)
			continue;	/* what members hear is not for us */
		reader_init(&reader, visit->frame, len);
		if (wire_get_control_reply(&reader, &control) != 0 ||
		    (line = json_loadb((const char *)control.text,
		    control.len, 0, NULL)) == NULL) {
			problem_set(problem, "the response from the cluster is "
			    "malformed");
			return NULL;
		}
		data = control.last ? take_result(line, moved, problem) :
		    NULL;
		json_decref(line);
		if (control.last)
			return data;
	}
	return NULL;
}

int
visit_check(const struct visit *visit, const char *ca_text,
    struct problem *problem)
{
	char errmsg[ERRMSG_MAX];

	if (tls_check_server(visit->ssl, ca_text, visit->token->ca_hash,
	    errmsg) == 0)
		return 0;
	return problem_set(problem, "%s", errmsg);
}
