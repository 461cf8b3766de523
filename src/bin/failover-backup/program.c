/*
 * program.c - runs child programs, and collects pgBackRest's warnings.
 *
 * Unlike the children of child.h, these stay in the parent's process group, so
 * that they are killed with it, and their stdout is kept apart from their
 * stderr.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "backup_run.h"
#include "core/backup_outcome.h"
#include "core/shorten.h"
#include "lib/file.h"
#include "pgbackrest/pgbackrest_log.h"

/* fds are the child's stdin, stdout and stderr; -1 stands for /dev/null. */
static pid_t
start(struct backup_run *run, const char *const *argv, const int fds[3])
{
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;
	char *const *words;
	sigset_t all;
	pid_t pid = -1;
	int i, error;

	posix_spawn_file_actions_init(&actions);
	for (i = 0; i < 3; i++)
		if (fds[i] != -1)
			posix_spawn_file_actions_adddup2(&actions, fds[i], i);
		else
			posix_spawn_file_actions_addopen(&actions, i,
			    "/dev/null", O_RDWR, 0);
	posix_spawnattr_init(&attributes);
	sigfillset(&all);
	posix_spawnattr_setsigdefault(&attributes, &all);
	posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF);
	memcpy((void *)&words, (const void *)&argv, sizeof(words));
	error = posix_spawnp(&pid, argv[0], &actions, &attributes, words,
	    environ);
	posix_spawnattr_destroy(&attributes);
	posix_spawn_file_actions_destroy(&actions);
	return error == 0 ?
	    pid :
	    fail(run->errmsg, "could not run %s: %s", argv[0], strerror(error));
}

/* Returns the whole contents of the file, and closes fd. */
static char *
take_text(int fd)
{
	const off_t size = lseek(fd, 0, SEEK_END);
	char *text = size >= 0 ? calloc(1, (size_t)size + 1) : NULL;

	if (text != NULL && pread(fd, text, (size_t)size, 0) != size) {
		free(text);
		text = NULL;
	}
	(void)close(fd);
	return text;
}

/*
 * Sets errmsg to the program's error message, on one line and without
 * pgBackRest's error number.
 */
static void
set_error_from_output(struct backup_run *run, const char *name,
    const char *message, int status)
{
	const char *error = strstr(message, "ERROR: [");
	size_t len = 0;

	if (error != NULL && strstr(error, "]: ") != NULL)
		message = strstr(error, "]: ") + strlen("]: ");
	for (; *message != '\0' && len + 1 < sizeof(run->errmsg); message++)
		if ((unsigned char)*message > ' ')
			run->errmsg[len++] = *message;
		else if (len > 0 && (unsigned char)message[1] > ' ')
			run->errmsg[len++] = ' ';
	run->errmsg[len] = '\0';
	if (len == 0)
		fail(run->errmsg, "%s terminated with %s %d", name,
		    WIFEXITED(status) ? "exit status" : "signal",
		    WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status));
}

/*
 * Newer versions of pgBackRest log to stdout until they have read their
 * options.  This removes those messages from the output and collects their
 * warnings.
 */
static void
take_early_warnings(struct backup_run *run, char *printed)
{
	const size_t len = pgbackrest_log_length(printed);
	const char first = printed[len];

	printed[len] = '\0';
	warnings_collect(run, printed);
	printed[len] = first;
	memmove(printed, printed + len, strlen(printed + len) + 1);
}

int
program_run(struct backup_run *run, const char *const *argv, char **output)
{
	const int fds[3] = { -1, memfd_create("output", MFD_CLOEXEC),
		memfd_create("errors", MFD_CLOEXEC) };
	const pid_t pid = start(run, argv, fds);
	char *printed, *message;
	int status = 0, result = -1;

	while (pid != -1 && waitpid(pid, &status, 0) == -1 && errno == EINTR)
		continue;
	printed = take_text(fds[1]);
	message = take_text(fds[2]);
	if (printed == NULL || message == NULL)
		fail(run->errmsg, "could not read the output of %s", argv[0]);
	else if (pid != -1) {
		take_early_warnings(run, printed);
		warnings_collect(run, message);
		if (status != 0)
			set_error_from_output(run, argv[0],
			    strstr(printed, "ERROR: [") != NULL ? printed :
								  message,
			    status);
		result = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
	}
	free(message);
	if (output != NULL)
		*output = printed;
	else
		free(printed);
	return result;
}

pid_t
program_launch(struct backup_run *run, const char *const *argv, const char *log,
    int (*before)(const void *arg), const void *arg)
{
	const int fd = open(log, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC,
	    0600);
	const pid_t pid = fd != -1 ? fork() : -1;
	char *const *words;

	if (pid == 0) {
		memcpy((void *)&words, (const void *)&argv, sizeof(words));
		if (setsid() != -1 && dup2(fd, STDOUT_FILENO) != -1 &&
		    dup2(fd, STDERR_FILENO) != -1 &&
		    dup2(open("/dev/null", O_RDONLY | O_CLOEXEC),
			STDIN_FILENO) != -1 &&
		    (before == NULL || before(arg) == 0))
			(void)execv(argv[0], words);
		(void)dprintf(fd, "FATAL:  could not run %s: %s\n", argv[0],
		    strerror(errno));
		_exit(EXIT_FAILURE);
	}
	if (pid == -1)
		file_fail(run->errmsg, "start a server with log file", log);
	if (fd != -1)
		(void)close(fd);
	return pid;
}

pid_t
program_attach(struct backup_run *run, const char *const *argv, int fd)
{
	const int fds[3] = { fd, fd, STDERR_FILENO };

	return start(run, argv, fds);
}

/* ---- warnings of pgBackRest ---- */

void
warnings_add(struct backup_run *run, const char *text)
{
	static const char more[] = "further warnings were omitted\n";
	const size_t len = strlen(run->warnings);
	const size_t room = sizeof(run->warnings) - len;

	if (strstr(run->warnings, text) != NULL)
		return;
	/* The agent copies this program's stderr to its log. */
	fprintf(stderr, OUTCOME_WARNING "%s\n", text);
	if (strstr(run->warnings, more) != NULL)
		return;
	if (strlen(text) + 1 + sizeof(more) <= room)
		snprintf(run->warnings + len, room, "%s\n", text);
	else
		snprintf(run->warnings + len, room, "%s", more);
}

void
warnings_collect(struct backup_run *run, const char *log)
{
	char text[PGBACKREST_WARNING_MAX];

	while (pgbackrest_next_warning(&log, text))
		if (!pgbackrest_is_harmless(text))
			warnings_add(run, text);
}

json_t *
warnings_json(const struct backup_run *run)
{
	char text[PGBACKREST_WARNING_MAX];
	json_t *list = json_array();
	const char *at, *end;

	for (at = run->warnings; (end = strchr(at, '\n')) != NULL;
	     at = end + 1) {
		snprintf(text, sizeof(text), "%.*s", (int)(end - at), at);
		json_array_append_new(list, control_text(text));
	}
	return list;
}

const char *
warnings_summary(const struct backup_run *run, char text[ERRMSG_MAX])
{
	const size_t len = strcspn(run->warnings, "\n");
	const char *hint = memmem(run->warnings, len,
	    " HINT: ", strlen(" HINT: "));
	const bool more = len > 0 && run->warnings[len + 1] != '\0';

	text[0] = '\0';
	if (len > 0)
		shorten_format(text, ERRMSG_MAX, OUTCOME_WARNING "%.*s%s%s",
		    hint != NULL ? (int)(hint - run->warnings) : (int)len,
		    run->warnings,
		    more ? "; more warnings are in the log of " : "",
		    more ? run->conf.node : "");
	return text;
}
