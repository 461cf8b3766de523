/*
 * message.c - one JSON object per line, read and written with deadlines.
 *
 * Must never print a secret: it prints whole messages, so none is put in one.
 */
#include "message.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/shorten.h"
#include "lib/clock.h"
#include "lib/json_text.h"

#define WRITE_TIMEOUT_MS	30000

int
problem_set(struct problem *problem, const char *format, ...)
{
	SHORTEN_ARGUMENTS(problem->text, sizeof(problem->text), format);
	problem->hint[0] = '\0';
	return -1;
}

int
problem_hint(struct problem *problem, const char *format, ...)
{
	SHORTEN_ARGUMENTS(problem->hint, sizeof(problem->hint), format);
	return -1;
}

char *
line_buffer_space(struct line_buffer *buffer, size_t *room)
{
	if (buffer->start > 0) {
		memmove(buffer->data, buffer->data + buffer->start,
		    buffer->len);
		buffer->start = 0;
	}
	*room = PROVISION_LINE_MAX - buffer->len;
	return buffer->data + buffer->len;
}

void
line_buffer_added(struct line_buffer *buffer, size_t len)
{
	buffer->len += len;
}

char *
line_buffer_take(struct line_buffer *buffer)
{
	char *line = buffer->data + buffer->start;
	char *end = memchr(line, '\n', buffer->len);

	if (end == NULL)
		return NULL;
	*end = '\0';
	buffer->len -= (size_t)(end + 1 - line);
	buffer->start += (size_t)(end + 1 - line);
	return line;
}

static int
wait_ready(int fd, short events, int64_t deadline)
{
	for (;;) {
		struct pollfd pfd = { .fd = fd, .events = events };
		int64_t left = deadline - clock_now_ms();
		int rc = poll(&pfd, 1, left < 0 ? 0 : (int)left);

		if (rc >= 0 || errno != EINTR)
			return rc;
	}
}

int
message_read_line(int fd, struct line_buffer *buffer, int timeout_ms,
    char **line, struct problem *problem)
{
	const int64_t deadline = clock_now_ms() + timeout_ms;
	char *space;
	size_t room;
	ssize_t n;

	for (;;) {
		*line = line_buffer_take(buffer);
		if (*line != NULL)
			return 1;
		space = line_buffer_space(buffer, &room);
		if (room == 0)
			return problem_set(problem, "a provisioning message is "
			    "longer than %d bytes", PROVISION_LINE_MAX);
		if (wait_ready(fd, POLLIN, deadline) == 0)
			return problem_set(problem, "no provisioning message "
			    "arrived within %d s", timeout_ms / 1000);
		n = read(fd, space, room);
		if (n == 0)
			return 0;
		if (n > 0)
			line_buffer_added(buffer, (size_t)n);
		else if (errno != EINTR && errno != EAGAIN)
			return problem_set(problem, "could not read a "
			    "provisioning message: %s", strerror(errno));
	}
}

json_t *
message_parse(const char *line, struct problem *problem)
{
	json_error_t error;
	json_t *message = json_loads(line, JSON_REJECT_DUPLICATES, &error);

	if (message == NULL) {
		problem_set(problem, "a provisioning message is not valid "
		    "JSON: %s at position %d", error.text, error.position);
		return NULL;
	}
	if (!json_is_object(message)) {
		json_decref(message);
		problem_set(problem, "a provisioning message is not a JSON "
		    "object");
		return NULL;
	}
	return message;
}

int
message_write(int fd, json_t *message)
{
	const int64_t deadline = clock_now_ms() + WRITE_TIMEOUT_MS;
	char *line = json_line(message);
	size_t len, done = 0;
	ssize_t n;

	if (line == NULL)
		return -1;
	len = strlen(line);
	while (done < len && wait_ready(fd, POLLOUT, deadline) == 1) {
		n = write(fd, line + done, len - done);
		if (n > 0)
			done += (size_t)n;
		else if (errno != EINTR && errno != EAGAIN)
			break;
	}
	free(line);
	return done == len ? 0 : -1;
}
