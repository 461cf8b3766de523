/*
 * secret_dial.c - the caller's end of a lasting call of secret_call.h.
 *
 * No message is passed on before the agent has proved the secret.
 */
#include <netinet/tcp.h>
#include <string.h>

#include "peer_link.h"

void
secret_link_send(struct link *link, const char *text)
{
	if (text != NULL && strlen(text) > SECRET_MESSAGE_MAX)
		link_close(link, "a message is too long to be sent");
	else if (text != NULL)
		(void)link_send(link, SECRET_FRAME_JSON, text, strlen(text));
}

void
secret_link_close(struct link *link, const char *reason)
{
	link_close(link, reason);
}

const uint8_t *
secret_link_proof(const struct link *link)
{
	return link->proof;
}

unsigned
secret_link_choice(const struct link *link)
{
	return link->choice;
}

static void
send_proof(struct link *link)
{
	if (secret_proof_make(link->ssl, link->dial->secret,
		(uint8_t)link->dial->purpose, link->proof))
		(void)link_send(link, SECRET_FRAME_PROOF, link->proof,
		    PROOF_LEN);
}

static void
take_frame(struct link *link, uint8_t type, const uint8_t *data, size_t len)
{
	struct secret_dial *dial = link->dial;
	json_t *message;

	if (link->state == LINK_UP) {
		message = json_loadb((const char *)data, len, 0, NULL);
		dial->message(dial, message);
		json_decref(message);
	} else if (type == SECRET_FRAME_PROOF &&
	    secret_proof_check(link->ssl, dial->secret, (uint8_t)dial->purpose,
		data, len)) {
		link_set_up(link);
		dial->proved(dial);
	} else {
		dial->failure = type == SECRET_FRAME_NOT_TAKEN ?
		    SECRET_NOT_TAKEN :
		    SECRET_DIFFERS;
		link_close(link, "the agent does not accept the secret");
	}
}

static void
tell_end(struct link *link)
{
	link->dial->link = NULL;
	link->dial->ended(link->dial, link->reason);
}

void
secret_dial(struct secret_dial *dial, uv_loop_t *loop,
    const struct sockaddr *address)
{
	static const struct link_callbacks callbacks = { send_proof, take_frame,
		tell_end, NULL };
	static SSL_CTX *ctx;
	char name[] = SECRET_SERVER_NAME;

	if (ctx == NULL)
		ctx = SSL_CTX_new(TLS_client_method());
	dial->failure = SECRET_UNANSWERED;
	dial->link = link_new(loop, ctx, &callbacks);
	if (dial->link == NULL)
		return;
	dial->link->dial = dial;
	if (SSL_set_min_proto_version(dial->link->ssl, TLS1_3_VERSION) != 1 ||
	    SSL_set_tlsext_host_name(dial->link->ssl, name) != 1)
		link_close(dial->link, "could not set up TLS");
	else
		(void)link_dial(dial->link, address);
}

unsigned
secret_dial_round_trip_ms(const struct secret_dial *dial)
{
	struct tcp_info info = { 0 };
	socklen_t len = sizeof(info);
	uv_os_fd_t fd;

	if (uv_fileno((uv_handle_t *)&dial->link->tcp, &fd) == 0)
		(void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len);
	return info.tcpi_rtt / 1000;
}
