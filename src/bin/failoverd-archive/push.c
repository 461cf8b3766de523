/*
 * push.c - runs the cluster's archive_command for one file, as PostgreSQL
 * would.
 *
 * Must never report a file as archived unless the command succeeded, an
 * identical file is already in the archive, or the agent said that this node
 * should not push the file.  Only PostgreSQL, and not the agent, may be told so of
 * a segment that no recovery could read.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "archive_program.h"
#include "core/archive_command.h"
#include "core/archived.h"
#include "core/backup_outcome.h"
#include "core/mutant.h"
#include "core/shorten.h"
#include "lib/allocate.h"
#include "lib/child_process.h"
#include "lib/conf.h"
#include "lib/file.h"
#include "lib/harmless.h"
#include "lib/json_text.h"

#define COMMAND_MAX    65536
#define STATUS_NOT_RUN 126
#define HEADER_BYTES   40 /* of the first page of a segment */

struct outcome {
	int status;	/* exit status, as a shell would report it */
	bool is_silent; /* The command wrote nothing to stderr. */
	char reason[TEXT_MAX_LEN + 1];
	struct pgbackrest_messages messages;
};

/* Runs the command, and passes its output on without the secrets of the command. */
static struct outcome
run(const char *command)
{
	SCOPED_FREE char *text = allocate_text(command);
	const char *const argv[] = { "/bin/sh", "-c", text, NULL };
	struct outcome outcome = { 0 };
	char reason[ERRMSG_MAX] = "", *output[2];

	pgbackrest_prepare(text);
	outcome.status = child_capture(argv, output, reason);
	if (outcome.status < 0) {
		complain("could not run archive_command: %s", reason);
		outcome.status = STATUS_NOT_RUN;
	} else {
		pgbackrest_read_log(output[1], &outcome.messages);
		pgbackrest_read_log(output[0], &outcome.messages);
		outcome.is_silent = output[1][0] == '\0';
		harmless_output(output[0], command);
		harmless_output(output[1], command);
		harmless_output(outcome.messages.warning, command);
		if (outcome.status != 0)
			harmless_output(reason, command);
		fputs(output[0], stdout);
		(void)fflush(stdout);
		fputs(output[1], stderr);
	}
	shorten_copy(outcome.reason, sizeof(outcome.reason),
	    outcome.messages.dropped ? outcome.messages.warning : reason);
	free(output[0]);
	free(output[1]);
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

	/*
	 * "test" fails silently with status 1.  Output on stderr means that the
	 * copy itself failed.
	 */
	if (outcome.status == 1 && outcome.is_silent &&
	    archive_tested_path(command, there, sizeof(there)))
		likeness = directory_compare(path, there);
	if (likeness == LIKENESS_SAME)
		outcome.status = 0;
	else if (likeness == LIKENESS_CUT_SHORT && unlink(there) == 0) {
		complain("\"%s\" is truncated, archiving the file again",
		    there);
		outcome = run(command);
	} else if (likeness != LIKENESS_UNKNOWN) {
		shorten_format(outcome.reason, sizeof(outcome.reason),
		    "\"%s\" already exists and is not an identical copy of "
		    "this file",
		    there);
		fprintf(stderr, "%s\n", outcome.reason);
	}
	return outcome;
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

/*
 * A segment without a header can never be replayed.  If the command refuses it, all
 * later WAL would pile up behind it for ever.  So it is left to the agent, which has
 * a standby archive its copy, or records a gap.
 */
static bool
is_zeroed_segment(const char *path, const char *name)
{
	static const char zeroes[HEADER_BYTES];
	char head[HEADER_BYTES + 1];

	return strchr(name, '.') == NULL &&
	    file_read_head(path, head, sizeof(head)) == HEADER_BYTES &&
	    (memcmp(head, zeroes, HEADER_BYTES) == 0 ||
		RULE_OFF("archive-skips-zeroed"));
}

static int
ask_and_push(const char *socket_path, const char *path, const char *name,
    const char *command)
{
	struct outcome outcome, again;
	json_auto_t *file = NULL;
	json_auto_t *answer = NULL;
	struct stat st;

	if (stat(path, &st) != 0) {
		complain("could not find \"%s\": %s", path, strerror(errno));
		return 1;
	}
	file = json_pack("{s:o,s:I}", "file", control_text(name), "bytes",
	    (json_int_t)st.st_size);
	answer = agent_ask(socket_path, "archive", json_incref(file));
	if (answer == NULL)
		return 1;
	if (json_is_false(json_object_get(answer, "push")))
		return 0;
	(void)setenv(SOCKET_VARIABLE, socket_path, 1);
	outcome = push(path, command);
	if (outcome.status != 0 && is_zeroed_segment(path, name)) {
		complain("skipping \"%s\", which begins with zeroes", name);
		outcome.status = 0;
		outcome.messages.dropped = true;
	}
	if (outcome.messages.warning[0] != '\0')
		json_object_set_new(file, "warning",
		    control_text(outcome.messages.warning));
	/*
	 * If pgBackRest dropped the file, PostgreSQL may continue, but the
	 * agent must not count the file as archived.
	 */
	if (outcome.status != 0 || outcome.messages.dropped)
		json_object_set_new(file, "error",
		    control_text(outcome.reason));
	else if (json_flag(answer, "twice")) {
		again = push(path, command);
		json_object_set_new(file, "again",
		    json_boolean(again.status == 0));
		json_object_set_new(file, "command",
		    json_integer((json_int_t)archived_text_mark(command)));
	}
	agent_tell(socket_path, "archived", json_incref(file));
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

	file_close(lock);
	return status;
}

int
gate_push_overdue(const char *data_dir, const char *path, const char *name,
    const char *command)
{
	static char filled[COMMAND_MAX];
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
	file_close(lock);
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
		fprintf(stderr, "%s\n", outcome.reason);
	else if (outcome.messages.warning[0] != '\0')
		fprintf(stderr, OUTCOME_WARNING "%s\n",
		    outcome.messages.warning);
	return outcome.status;
}
