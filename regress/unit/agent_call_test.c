/*
 * agent_call_test.c - the client of the control socket, against a socket of the
 * test's own.
 */
#include "lib/agent_call.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "lib/json_text.h"
#include "tap.h"

static int listener, session = -1;

/* Gives the client the next byte of the answer whenever it waits. */
static int
answer_slowly(void *context, int fd, short events, int wait_ms)
{
	const char **rest = context;

	(void)events;
	(void)wait_ms;
	if (fd < 0)
		return 0;
	if (session < 0)
		session = accept(listener, NULL, NULL);
	return **rest != '\0' ? (int)write(session, (*rest)++, 1) : -1;
}

int
main(void)
{
	const char *answer =
	    "{\"type\":\"progress\",\"text\":\"a\"}\n"
	    "{\"type\":\"newer\"}\n"
	    "{\"type\":\"result\",\"exit\":3}\n";
	char directory[] = "/tmp/failoverd-call-XXXXXX";
	struct sockaddr_un at = { .sun_family = AF_UNIX };
	struct agent_call call = { .run_dir = mkdtemp(directory),
		.wait = answer_slowly,
		.context = &answer };
	json_t *result;

	ok(agent_call(&call, "ping", json_object()) == NULL &&
		call.error == ENOENT && agent_pid(directory) == -1,
	    "there is no agent without a socket");
	snprintf(at.sun_path, sizeof(at.sun_path), "%s/control.sock",
	    directory);
	listener = socket(AF_UNIX, SOCK_STREAM, 0);
	ok(bind(listener, (struct sockaddr *)&at, sizeof(at)) == 0 &&
		listen(listener, 0) == 0,
	    "the test listens");
	result = agent_call(&call, "ping", json_object());
	is_int(json_number_of(result, "exit"), 3,
	    "the result is found behind other lines, however it is cut");
	json_decref(result);

	is_int(agent_pid(directory), getpid(), "the listener is named");
	call = (struct agent_call){ .run_dir = directory, .timeout_ms = 100 };
	ok(agent_call(&call, "ping", json_object()) == NULL &&
		call.stage == CALL_CONNECTING,
	    "the timeout also holds while the backlog is full");
	unlink(at.sun_path);
	rmdir(directory);
	return done_testing();
}
