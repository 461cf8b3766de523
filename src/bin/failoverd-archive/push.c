/*
 * push.c - runs the cluster's archive_command for one file, as PostgreSQL
 * would.
 *
 * Must never report a file as archived unless the command succeeded, an
 * identical file is already in the archive, or the agent said that this node
 * should not push the file.
 */
#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "archive_program.h"
#include "core/archive_command.h"
#include "core/archived.h"
#include "core/backup_outcome.h"
#include "core/mutant.h"
#include "core/shorten.h"
#include "lib/conf.h"
#include "lib/json_text.h"

#define COMMAND_MAX    65536
#define STATUS_NOT_RUN 126
#define STATUS_SIGNAL  128

struct outcome {
	int status; /* exit status, as a shell would report it */
	/* file that captured the command's stderr, or -1 if not captured */
	int stderr_fd;
	struct pgbackrest_messages messages;
};

/*
 * Scans the command's captured stdout, forwards it, and closes stdout_fd.
 * Recent pgBackRest versions log even errors to stdout, so output that contains
 * an error is appended to the captured stderr.
 */
static void
read_output(int stdout_fd, struct outcome *outcome)
{
	char bytes[4096];
	ssize_t got;
	off_t at = 0;
	int to;

	pgbackrest_read_log(outcome->stderr_fd, &outcome->messages);
	pgbackrest_read_log(stdout_fd, &outcome->messages);
	to = outcome->messages.has_error ? outcome->stderr_fd : STDOUT_FILENO;
	while ((got = pread(stdout_fd, bytes, sizeof(bytes), at)) > 0 &&
	    write(to, bytes, (size_t)got) == got)
		at += got;
	close(stdout_fd);
}

/*
 * Runs the command and captures its output in memory files.  A pipe would not
 * do, because the command may leave behind a process that keeps writing.
 */
static struct outcome
run(const char *command)
{
	char shell[] = "sh", option[] = "-c", *text = strdup(command);
	char *const argv[] = { shell, option, text, NULL };
	struct outcome outcome = { .status = STATUS_NOT_RUN,
		.stderr_fd = memfd_create("stderr", MFD_CLOEXEC) };
	const int stdout_fd = memfd_create("stdout", MFD_CLOEXEC);
	posix_spawn_file_actions_t actions;
	int status;
	pid_t pid = -1;

	posix_spawn_file_actions_init(&actions);
	if (outcome.stderr_fd != -1)
		posix_spawn_file_actions_adddup2(&actions, outcome.stderr_fd,
		    STDERR_FILENO);
	if (stdout_fd != -1)
		posix_spawn_file_actions_adddup2(&actions, stdout_fd,
		    STDOUT_FILENO);
	if (text != NULL)
		pgbackrest_prepare(text);
	errno = text == NULL ?
	    ENOMEM :
	    posix_spawn(&pid, "/bin/sh", &actions, NULL, argv, environ);
	if (errno != 0 || waitpid(pid, &status, 0) != pid)
		complain("could not run archive_command: %s", strerror(errno));
	else
		outcome.status = WIFEXITED(status) ?
		    WEXITSTATUS(status) :
		    STATUS_SIGNAL + WTERMSIG(status);
	posix_spawn_file_actions_destroy(&actions);
	free(text);
	if (stdout_fd != -1)
		read_output(stdout_fd, &outcome);
	return outcome;
}

/*
 * Runs the archive command.  The command suggested in PostgreSQL's manual,
 * "test ! -f DEST && cp ...", fails if DEST exists.  An identical DEST is
 * treated as success here, and a truncated DEST left by a lost host is
 * replaced.
 */
static struct outcome
push(const char *path, const char *command)
{
	struct outcome outcome = run(command);
	enum likeness likeness = LIKENESS_UNKNOWN;
	char there[CONF_PATH_MAX];
	struct stat st;

	/*
	 * "test" fails silently with status 1.  Output on stderr means that the
	 * copy itself failed.
	 */
	if (outcome.status == 1 && fstat(outcome.stderr_fd, &st) == 0 &&
	    st.st_size == 0 &&
	    archive_tested_path(command, there, sizeof(there)))
		likeness = directory_compare(path, there);
	if (likeness == LIKENESS_SAME)
		outcome.status = 0;
	else if (likeness == LIKENESS_CUT_SHORT && unlink(there) == 0) {
		complain("\"%s\" is truncated, archiving the file again",
		    there);
		close(outcome.stderr_fd);
		outcome = run(command);
	} else if (likeness != LIKENESS_UNKNOWN)
		dprintf(outcome.stderr_fd,
		    "\"%s\" already exists and is not an identical copy of "
		    "this file\n",
		    there);
	return outcome;
}

/*
 * Copies the command's captured stderr to this program's stderr, and stores a
 * one-line summary in "last".  The summary is the last unindented line, or the
 * indented line after it if the former ends in a colon.
 */
static void
forward_stderr(struct outcome outcome, char last[TEXT_MAX_LEN + 1])
{
	FILE *captured = outcome.stderr_fd != -1 ?
	    fdopen(outcome.stderr_fd, "r") :
	    NULL;
	char *line = NULL;
	size_t size = 0, len;

	snprintf(last, TEXT_MAX_LEN + 1, "exit status %d", outcome.status);
	if (captured == NULL)
		return;
	rewind(captured);
	while (getline(&line, &size, captured) > 0) {
		fputs(line, stderr);
		line[strcspn(line, "\r\n")] = '\0';
		len = strlen(last);
		/*
		 * Skip the "command end" line that pgBackRest logs after an
		 * error.
		 */
		if (outcome.messages.has_error &&
		    strstr(line, " INFO: ") != NULL)
			continue;
		if (strchr(" \t", line[0]) == NULL)
			snprintf(last, TEXT_MAX_LEN + 1, "%s", line);
		else if (len > 0 && last[len - 1] == ':')
			snprintf(last, TEXT_MAX_LEN + 1, "%s",
			    line + strspn(line, " \t"));
	}
	free(line);
	fclose(captured);
	if (outcome.messages.dropped)
		shorten_copy(last, TEXT_MAX_LEN + 1, outcome.messages.warning);
}

/*
 * Waits until no other process is pushing this file, and returns the descriptor
 * that holds the lock.  If the file cannot be opened or locked, the archive
 * command runs without the lock.
 *
 * After a restore, PostgreSQL's archiver and the agent both push the WAL that
 * the restored copy wrote.  Two runs of pgBackRest would write to the same
 * temporary file, and an encrypted repository would end up with an unreadable
 * segment.
 */
static int
lock_file(const char *path)
{
	/* On NFS, an exclusive flock() needs a file opened for writing. */
	const int fd = open(path, O_RDWR | O_CLOEXEC);
	int result = fd;

	while (fd != -1 && !RULE_OFF("archive-in-turn") &&
	    (result = flock(fd, LOCK_EX)) != 0 && errno == EINTR)
		continue;
	/*
	 * A missing file is not reported here, because the callers report it.
	 */
	if (result == -1 && errno != ENOENT)
		complain(
		    "could not lock \"%s\", archiving the file without a lock: "
		    "%s",
		    path, strerror(errno));
	return fd;
}

static void
unlock_file(int fd)
{
	if (fd != -1)
		(void)close(fd);
}

static int
ask_and_push(const char *socket_path, const char *path, const char *name,
    const char *command)
{
	char last[TEXT_MAX_LEN + 1];
	struct outcome outcome, again;
	json_t *file, *answer;
	bool wanted, twice;
	struct stat st;

	if (stat(path, &st) != 0) {
		complain("could not find \"%s\": %s", path, strerror(errno));
		return 1;
	}
	file = json_pack("{s:o,s:I}", "file", control_text(name), "bytes",
	    (json_int_t)st.st_size);
	answer = agent_ask(socket_path, "archive", json_incref(file));
	wanted = !json_is_false(json_object_get(answer, "push"));
	twice = json_flag(answer, "twice");
	if (answer == NULL || !wanted) {
		json_decref(answer);
		json_decref(file);
		return wanted ? 1 : 0;
	}
	json_decref(answer);
	(void)setenv(SOCKET_VARIABLE, socket_path, 1);
	outcome = push(path, command);
	forward_stderr(outcome, last);
	if (outcome.messages.warning[0] != '\0')
		json_object_set_new(file, "warning",
		    control_text(outcome.messages.warning));
	/*
	 * If pgBackRest dropped the file, PostgreSQL may continue, but the
	 * agent must not count the file as archived.
	 */
	if (outcome.status != 0 || outcome.messages.dropped)
		json_object_set_new(file, "error", control_text(last));
	else if (twice) {
		again = push(path, command);
		json_object_set_new(file, "again",
		    json_boolean(again.status == 0));
		json_object_set_new(file, "command",
		    json_integer((json_int_t)archived_text_mark(command)));
		forward_stderr(again, last);
	}
	agent_tell(socket_path, "archived", file);
	/*
	 * An exit status above 125 would make PostgreSQL's archiver exit
	 * without counting a failure, so return 1 instead.
	 */
	return outcome.status < STATUS_NOT_RUN ? outcome.status : 1;
}

/*
 * Locks the WAL file before it asks the agent for permission to archive.  The
 * wait for the lock can be long, and this node may lose its lease meanwhile.
 */
int
gate_push(const char *socket_path, const char *path, const char *name,
    const char *command)
{
	const int lock = lock_file(path);
	const int status = ask_and_push(socket_path, path, name, command);

	unlock_file(lock);
	return status;
}

int
gate_push_overdue(const char *data_dir, const char *path, const char *name,
    const char *command)
{
	static char filled[COMMAND_MAX];
	char last[TEXT_MAX_LEN + 1];
	struct outcome outcome;
	int lock;

	if (chdir(data_dir) != 0 || setenv("PWD", data_dir, 1) != 0 ||
	    setenv(OVERDUE_VARIABLE, name, 1) != 0) {
		complain("could not change directory to \"%s\": %s", data_dir,
		    strerror(errno));
		return 1;
	}
	if (!archive_fill_in(command, path, name, filled, sizeof(filled))) {
		complain(
		    "archive_command is too long after substituting \"%s\"",
		    path);
		return 1;
	}
	lock = lock_file(path);
	outcome = push(path, filled);
	unlock_file(lock);
	forward_stderr(outcome, last);
	/*
	 * PostgreSQL renames a WAL file before recycling it.  If the file is
	 * gone, its contents may have changed during the copy.
	 */
	if (outcome.status == 0 && access(path, F_OK) != 0) {
		complain("\"%s\" was removed while it was being archived",
		    name);
		return 1;
	}
	if (outcome.messages.dropped)
		outcome.status = 1;
	if (outcome.status != 0)
		fprintf(stderr, "%s\n", last);
	else if (outcome.messages.warning[0] != '\0')
		fprintf(stderr, OUTCOME_WARNING "%s\n",
		    outcome.messages.warning);
	return outcome.status;
}
