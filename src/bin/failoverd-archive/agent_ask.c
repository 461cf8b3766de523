/*
 * agent_ask.c - sends one request from failoverd-archive to the local agent.
 *
 * Must never wait long, because PostgreSQL's archiver is waiting for this
 * program.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "archive_program.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "net/control.h"

#define DEADLINE_MS 3000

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
 * Prints why archiving was refused, but only once until archiving works again
 * (why is NULL), because PostgreSQL retries every few seconds and would log the
 * message each time.  A marker file next to the agent's socket records that the
 * reason has been printed.
 */
static void
print_refusal(const char *socket_path, const char *why)
{
	const char *note = PATH_JOIN(PATH_PARENT(socket_path),
	    "archive.refused");
	int fd;

	if (why == NULL) {
		unlink(note);
		return;
	}
	fd = open(note, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd != -1 || errno != EEXIST)
		complain("file not archived, PostgreSQL will retry: %s", why);
	file_close(fd);
}

json_t *
agent_ask(const char *socket_path, const char *cmd, json_t *args)
{
	struct agent_call call = { .socket = socket_path,
		.timeout_ms = DEADLINE_MS };
	json_auto_t *answer = agent_call(&call, cmd, args);
	json_t *data = json_object_get(answer, "data");
	const char *why = NULL;

	if (answer == NULL)
		why = call.stage == CALL_CONNECTING ?
		    "the agent cannot be reached" :
		    call.errmsg;
	else if (!json_is_integer(json_object_get(answer, "exit")) ||
	    json_number_of(answer, "exit") != EXIT_DONE || data == NULL)
		why = json_text(answer, "text")[0] != '\0' ?
		    json_text(answer, "text") :
		    "unexpected answer from the agent";
	print_refusal(socket_path, why);
	return why == NULL ? json_incref(data) : NULL;
}

void
agent_tell(const char *socket_path, const char *cmd, json_t *args)
{
	struct agent_call call = { .socket = socket_path,
		.timeout_ms = DEADLINE_MS };

	json_decref(agent_call(&call, cmd, args));
}

int
agent_check_lease(const char *socket_path)
{
	json_auto_t *lease = NULL;

	if (getenv(OVERDUE_VARIABLE) != NULL)
		return 0;
	lease = agent_ask(socket_path, "lease", json_object());
	return lease != NULL ? 0 : -1;
}
