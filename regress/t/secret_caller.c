/*
 * secret_caller.c - calls an agent with a secret, and sends what no gateway would.
 *
 *   secret_caller PORT PURPOSE MESSAGE COUNT <SECRET
 *
 * It sends MESSAGE to 127.0.0.1, and again after each of the agent's messages.  It
 * prints COUNT of those, or the reason why the call has ended before.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net/secret_call.h"

static const char *own_message;
static long left;

static void
send_own(struct secret_dial *dial)
{
	secret_link_send(dial->link, own_message);
}

static void
print_message(struct secret_dial *dial, json_t *message)
{
	(void)json_dumpf(message, stdout, JSON_COMPACT);
	(void)puts("");
	(void)fflush(stdout);
	if (--left == 0)
		exit(0);
	send_own(dial);
}

static void
print_end(struct secret_dial *dial, const char *reason)
{
	(void)dial;
	printf("ended: %s\n", reason);
	exit(1);
}

int
main(int argc, char **argv)
{
	static char secret[256];
	static struct secret_dial dial = { .secret = secret,
		.proved = send_own,
		.message = print_message,
		.ended = print_end };
	struct sockaddr_in address;

	if (argc != 5 || fgets(secret, sizeof(secret), stdin) == NULL)
		return 64;
	(void)signal(SIGPIPE, SIG_IGN);
	(void)uv_ip4_addr("127.0.0.1", (int)strtol(argv[1], NULL, 10),
	    &address);
	dial.purpose = (enum secret_purpose)strtol(argv[2], NULL, 10);
	own_message = argv[3];
	left = strtol(argv[4], NULL, 10);
	secret_dial(&dial, uv_default_loop(), (struct sockaddr *)&address);
	return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
