/*
 * agent_call.c - sends one request to the control socket, and reads its answer.
 *
 * Must never block beyond the timeout, not even if the agent has stopped and the
 * backlog of its socket is full.
 */
#include "lib/agent_call.h"

#include <errno.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "lib/allocate.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/json_text.h"

#define BACKLOG_MS 5000
#define AGAIN_MS   50
#define WAIT_MS	   1000

struct open_call {
	struct agent_call *call;
	int fd;
	int64_t begun_ms;
	json_t *result;
};

json_t *
agent_request(const char *cmd, json_t *args)
{
	return json_pack("{s:i,s:s,s:o}", "v", CONTROL_VERSION, "cmd", cmd,
	    "args", args);
}

/* Returns a socket that does not block, or -1. */
static int
connect_once(struct agent_call *call)
{
	const char *path = call->socket != NULL ? call->socket : call->run_dir;
	const char *name = call->socket != NULL ? "" : "/control.sock";
	const int fd = socket(AF_UNIX,
	    SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct sockaddr_un to = { .sun_family = AF_UNIX };

	if (snprintf(to.sun_path, sizeof(to.sun_path), "%s%s", path, name) >=
	    (int)sizeof(to.sun_path))
		errno = ENAMETOOLONG;
	else if (fd >= 0 &&
	    connect(fd, (struct sockaddr *)&to, sizeof(to)) == 0)
		return fd;
	call->error = errno;
	file_close(fd);
	fail(call->errmsg, "could not connect to \"%s%s\": %s", path, name,
	    call->error == EAGAIN ? "the agent does not accept connections" :
				    strerror(call->error));
	return -1;
}

/* Returns -1 if the call has timed out or was interrupted. */
static int
wait_for(const struct open_call *link, short events, int wait_ms)
{
	struct agent_call *call = link->call;
	const int64_t left_ms = link->begun_ms + call->timeout_ms -
	    clock_now_ms();
	struct pollfd ready = { .fd = link->fd, .events = events };

	if (call->timeout_ms > 0 && left_ms <= 0)
		return fail(call->errmsg,
		    "no answer from the agent within %d s",
		    call->timeout_ms / 1000);
	if (call->timeout_ms > 0 && left_ms < wait_ms)
		wait_ms = (int)left_ms;
	if ((call->wait != NULL ?
		    call->wait(call->context, link->fd, events, wait_ms) :
		    poll(&ready, 1, wait_ms)) >= 0)
		return 0;
	call->error = EINTR;
	return fail(call->errmsg, "interrupted");
}

static int
connect_agent(struct open_call *link)
{
	link->call->stage = CALL_CONNECTING;
	/* The first wait only notices a signal that came before the call. */
	for (int ms = 0; wait_for(link, 0, ms) == 0; ms = AGAIN_MS) {
		link->fd = connect_once(link->call);
		if (link->fd >= 0)
			return 0;
		if (link->call->error != EAGAIN ||
		    clock_now_ms() - link->begun_ms >= BACKLOG_MS)
			break;
	}
	return -1;
}

/* Returns 0 even if the agent has hung up, because it may have said why. */
static int
send_line(const struct open_call *link, const char *line)
{
	link->call->stage = CALL_SENDING;
	while (*line != '\0') {
		const ssize_t n = send(link->fd, line, strlen(line),
		    MSG_NOSIGNAL);

		if (n > 0)
			line += n;
		else if (errno != EAGAIN && errno != EINTR)
			return 0;
		else if (wait_for(link, POLLOUT, WAIT_MS) != 0)
			return -1;
	}
	link->call->stage = CALL_SENT;
	return 0;
}

/* Returns true if more lines follow.  A newer agent may send other types. */
static bool
take_line(struct open_call *link, const char *text, size_t len)
{
	struct agent_call *call = link->call;
	json_error_t error;
	json_auto_t *line = json_loadb(text, len, 0, &error);
	const char *type = json_string_value(json_object_get(line, "type"));
	const bool is_valid = type != NULL;

	if (!is_valid)
		fail(call->errmsg, "could not parse the agent's answer%s%s",
		    line == NULL ? ": " : "", line == NULL ? error.text : "");
	else if (strcmp(type, "result") == 0)
		link->result = json_incref(line);
	else if (strcmp(type, "progress") == 0 && call->progress != NULL)
		call->progress(call->context, json_text(line, "text"));
	return is_valid && link->result == NULL;
}

static void
receive_lines(struct open_call *link)
{
	SCOPED_FREE char *buffer = allocate(CONTROL_LINE_MAX);
	const char *end;
	size_t len = 0;
	ssize_t n;

	while (len < CONTROL_LINE_MAX) {
		n = recv(link->fd, buffer + len, CONTROL_LINE_MAX - len, 0);
		if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR)) {
			fail(link->call->errmsg,
			    "the agent closed the connection without a result");
			return;
		}
		if (n > 0)
			len += (size_t)n;
		else if (wait_for(link, POLLIN, WAIT_MS) != 0)
			return;
		while ((end = memchr(buffer, '\n', len)) != NULL) {
			if (!take_line(link, buffer, (size_t)(end - buffer)))
				return;
			len -= (size_t)(end + 1 - buffer);
			memmove(buffer, end + 1, len);
		}
	}
	fail(link->call->errmsg,
	    "the agent's answer has a line of more than %d bytes",
	    CONTROL_LINE_MAX);
}

json_t *
agent_call(struct agent_call *call, const char *cmd, json_t *args)
{
	struct open_call link = { call, -1, clock_now_ms(), NULL };
	SCOPED_FREE char *line = json_line(agent_request(cmd, args));

	call->stage = CALL_ENCODING;
	call->error = 0;
	if (line == NULL)
		fail(call->errmsg, "an argument is not valid UTF-8");
	else if (strlen(line) > CONTROL_LINE_MAX)
		fail(call->errmsg, "the arguments are too long");
	else if (connect_agent(&link) == 0 && send_line(&link, line) == 0)
		receive_lines(&link);
	file_close(link.fd);
	return link.result;
}

int
agent_pid(const char *run_dir)
{
	const int fd = connect_once(&(struct agent_call){ .run_dir = run_dir });
	struct ucred peer = { .pid = -1 };
	socklen_t len = sizeof(peer);

	if (fd >= 0) {
		(void)getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len);
		close(fd);
	}
	return peer.pid;
}
