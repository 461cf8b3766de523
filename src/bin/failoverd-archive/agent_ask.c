/*
 * agent_ask.c - sends one request from failoverd-archive to the local agent.
 *
 * Must never wait long, because PostgreSQL's archiver is waiting for this
 * program.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "archive_program.h"
#include "lib/clock.h"
#include "lib/conf.h"
#include "lib/file.h"
#include "net/control.h"

#define DEADLINE_MS 3000
#define ANSWER_MAX  4096

int
complain(const char *format, ...)
{
	va_list ap;

	fputs("failoverd-archive: ", stderr);
	va_start(ap, format);
	vfprintf(stderr, format, ap);
	va_end(ap);
	fputc('\n', stderr);
	return -1;
}

/*
 * Reads one line from the agent.  Returns NULL on success, or an error message.
 */
static const char *
read_answer(int fd, char line[ANSWER_MAX])
{
	const int64_t until = clock_now_ms() + DEADLINE_MS;
	struct pollfd pfd = { .fd = fd, .events = POLLIN };
	size_t len = 0;
	int64_t left;
	ssize_t got;

	while (memchr(line, '\n', len) == NULL && len < ANSWER_MAX - 1) {
		left = until - clock_now_ms();
		if (left <= 0 || poll(&pfd, 1, (int)left) <= 0)
			return "the agent did not respond in time";
		got = read(fd, line + len, ANSWER_MAX - 1 - len);
		if (got <= 0)
			return "the agent closed the connection";
		len += (size_t)got;
	}
	line[len] = '\0';
	return NULL;
}

/*
 * Sends a request to the agent and reads the answer into line.  Takes ownership
 * of args.  Returns NULL on success, or an error message.
 */
static const char *
exchange(const char *socket_path, const char *cmd, json_t *args,
    char line[ANSWER_MAX])
{
	json_t *request = json_pack("{s:i,s:s,s:o}", "v", CONTROL_VERSION,
	    "cmd", cmd, "args", args);
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	size_t len = json_dumpb(request, line, ANSWER_MAX - 1, JSON_COMPACT);
	const char *why = "the agent cannot be reached";
	int fd;

	json_decref(request);
	if (len == 0 || len >= ANSWER_MAX)
		return "the file name is too long";
	line[len++] = '\n';
	if (strlen(socket_path) >= sizeof(address.sun_path))
		return "the path of the agent's socket is too long";
	memcpy(address.sun_path, socket_path, strlen(socket_path) + 1);
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd == -1)
		return why;
	if (connect(fd, (const struct sockaddr *)&address, sizeof(address)) ==
		0 &&
	    send(fd, line, len, MSG_NOSIGNAL) == (ssize_t)len)
		why = read_answer(fd, line);
	close(fd);
	return why;
}

/*
 * Prints why archiving was refused, but only once until archiving works again
 * (why is NULL), because PostgreSQL retries every few seconds and would log the
 * message each time.  A marker file next to the agent's socket records that the
 * reason has been printed.
 */
static void
print_refusal(const char *socket_path, const char *why)
{
	char directory[CONF_PATH_MAX], note[CONF_PATH_MAX + 32];
	int fd;

	file_directory_of(socket_path, directory, sizeof(directory));
	snprintf(note, sizeof(note), "%s/archive.refused", directory);
	if (why == NULL) {
		unlink(note);
		return;
	}
	fd = open(note, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd != -1 || errno != EEXIST)
		complain("file not archived, PostgreSQL will retry: %s", why);
	if (fd != -1)
		close(fd);
}

json_t *
agent_ask(const char *socket_path, const char *cmd, json_t *args)
{
	char line[ANSWER_MAX];
	const char *why = exchange(socket_path, cmd, args, line);
	json_t *answer = why != NULL ?
	    NULL :
	    json_loads(line, JSON_DISABLE_EOF_CHECK, NULL);
	const json_t *status = json_object_get(answer, "exit");
	const char *said = json_string_value(json_object_get(answer, "text"));
	json_t *data = json_object_get(answer, "data");

	if (why == NULL &&
	    (!json_is_integer(status) || data == NULL ||
		json_integer_value(status) != EXIT_DONE))
		why = said != NULL && said[0] != '\0' ?
		    said :
		    "unexpected answer from the agent";
	print_refusal(socket_path, why);
	data = why == NULL ? json_incref(data) : NULL;
	json_decref(answer);
	return data;
}

void
agent_tell(const char *socket_path, const char *cmd, json_t *args)
{
	char line[ANSWER_MAX];

	(void)exchange(socket_path, cmd, args, line);
}

int
agent_check_lease(const char *socket_path)
{
	json_t *lease;

	if (getenv(OVERDUE_VARIABLE) != NULL)
		return 0;
	lease = agent_ask(socket_path, "lease", json_object());
	if (lease == NULL)
		return -1;
	json_decref(lease);
	return 0;
}
