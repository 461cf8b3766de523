/*
 * agent_call.c - sends a request to the control socket and waits for its
 * result.
 */
#include "agent_call.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "lib/fail.h"
#include "lib/json_text.h"
#include "net/control.h"

/* Socket timeout.  It exceeds the longest possible heartbeat interval. */
static const struct timeval patience = { .tv_sec = 10 };

/*
 * Connects to the agent and sends a line.  Returns a stream for the answer, or
 * NULL with errno set.
 */
static FILE *
send_line(const struct sockaddr_un *to, const char *line)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	socklen_t size = sizeof(patience);
	FILE *stream = NULL;

	if (fd < 0)
		return NULL;
	if (setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, size) == 0 &&
	    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, size) == 0 &&
	    connect(fd, (const struct sockaddr *)to, sizeof(*to)) == 0 &&
	    send(fd, line, strlen(line), MSG_NOSIGNAL) > 0)
		stream = fdopen(fd, "r");
	if (stream == NULL)
		close(fd);
	return stream;
}

static json_t *
read_result(FILE *stream)
{
	json_t *line;

	while ((line = json_loadf(stream, JSON_DISABLE_EOF_CHECK, NULL)) &&
	    strcmp(json_text(line, "type"), "result") != 0)
		json_decref(line);
	return line;
}

json_t *
agent_call(const char *run_dir, const char *cmd, json_t *args, char *errmsg)
{
	char *line = json_line(json_pack("{s:i,s:s,s:o}", "v", CONTROL_VERSION,
	    "cmd", cmd, "args", args));
	struct sockaddr_un to = { .sun_family = AF_UNIX };
	json_t *result = NULL;
	FILE *stream = NULL;

	if (snprintf(to.sun_path, sizeof(to.sun_path), "%s/control.sock",
		run_dir) >= (int)sizeof(to.sun_path))
		errno = ENAMETOOLONG;
	else if (line != NULL)
		stream = send_line(&to, line);
	if (stream == NULL) {
		fail(errmsg, "could not reach the agent at \"%s\": %s",
		    to.sun_path, strerror(errno));
	} else {
		result = read_result(stream);
		(void)fclose(stream);
		if (result == NULL)
			fail(errmsg, "the agent did not respond");
	}
	free(line);
	return result;
}
