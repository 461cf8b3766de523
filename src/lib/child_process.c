/*
 * child_process.c - starts a program and waits for it, without an event loop.
 *
 * Other threads may hold locks during a fork, so the child must not allocate
 * memory or use stdio before it executes the program.
 */
#include "lib/child_process.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/fail.h"
#include "lib/file.h"
#include "lib/reason.h"

#define FD_FALLBACK_MAX 1024
#define REASON_BYTES	((size_t)1024 * 1024)

/* ---- in the child ---- */

/* All three are copied first, because one may have the number of another. */
static bool
set_descriptors(const struct child_process *process)
{
	const int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	int copies[3];

	for (int i = 0; i < 3; i++)
		copies[i] = fcntl(process->fds[i] >= 0 ? process->fds[i] : null,
		    F_DUPFD_CLOEXEC, 3);
	for (int i = 0; i < 3; i++)
		if (copies[i] < 0 || dup2(copies[i], i) < 0)
			return false;
	if (!process->keeps_all_fds &&
	    close_range(3, ~0U, CLOSE_RANGE_CLOEXEC) != 0)
		for (int fd = 3; fd < FD_FALLBACK_MAX; fd++)
			(void)fcntl(fd, F_SETFD, FD_CLOEXEC);
	return process->kept_fd < 3 || fcntl(process->kept_fd, F_SETFD, 0) == 0;
}

/* Returns errno, or the negated PID of a daemon that it has forked. */
static int
become(const struct child_process *process, pid_t parent)
{
	char *const *argv, *const *env;
	sigset_t none;
	pid_t pid;

	if (process->has_own_session)
		(void)setsid();
	if (process->is_daemon && (pid = fork()) != 0)
		return pid > 0 ? -pid : errno;
	for (int sig = 1; sig < NSIG; sig++)
		(void)signal(sig, SIG_DFL);
	sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	if (process->dies_with_caller &&
	    (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent))
		return ESRCH;
	/* execvpe() changes neither array; its prototype is older than const. */
	memcpy((void *)&argv, (const void *)&process->argv, sizeof(argv));
	memcpy((void *)&env, (const void *)&process->env, sizeof(env));
	if (set_descriptors(process) &&
	    (process->directory == NULL || chdir(process->directory) == 0) &&
	    (process->prepare == NULL || process->prepare(process->arg) == 0))
		(void)execvpe(argv[0], argv, env != NULL ? env : environ);
	return errno;
}

/* ---- starting and waiting ---- */

/* Returns the PID, or -1 with errno.  A successful exec closes the pipe. */
static pid_t
fork_program(const struct child_process *process, const int report[2])
{
	const pid_t parent = getpid(), child = fork();
	int error = child < 0 ? errno : 0, word;
	pid_t pid = child;

	if (child == 0) {
		const int fd = report[1] > 2 ?
		    report[1] :
		    fcntl(report[1], F_DUPFD_CLOEXEC, 3);

		word = become(process, parent);
		_exit(write(fd, &word, sizeof(word)) < 0 ? 126 : 127);
	}
	(void)close(report[1]);
	while (read(report[0], &word, sizeof(word)) > 0)
		if (word < 0)
			pid = -word;
		else
			error = word;
	(void)close(report[0]);
	if (error != 0 || process->is_daemon)
		(void)child_wait(child);
	errno = error;
	return error == 0 ? pid : -1;
}

pid_t
child_spawn(const struct child_process *process, char *errmsg)
{
	sigset_t all, before;
	int report[2];
	pid_t pid = -1;

	/* An inherited SIG_IGN would discard the exit status. */
	(void)signal(SIGCHLD, SIG_DFL);
	/* None of the caller's signal handlers may run in the child. */
	sigfillset(&all);
	(void)pthread_sigmask(SIG_BLOCK, &all, &before);
	if (pipe2(report, O_CLOEXEC) != 0 ||
	    (pid = fork_program(process, report)) < 0)
		file_fail(errmsg, "run", process->argv[0]);
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
	return pid;
}

pid_t
child_spawn_logged(struct child_process process, const char *log, char *errmsg)
{
	const int fd = open(log, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC,
	    0600);
	pid_t pid;

	if (fd < 0)
		return file_fail(errmsg, "create file", log);
	process.fds[0] = -1;
	process.fds[1] = process.fds[2] = fd;
	pid = child_spawn(&process, errmsg);
	(void)close(fd);
	return pid;
}

int
child_wait(pid_t pid)
{
	int status;

	if (pid <= 0)
		return -1;
	while (waitpid(pid, &status, 0) < 0)
		if (errno != EINTR)
			return -1;
	return WIFEXITED(status) ? WEXITSTATUS(status) :
				   CHILD_SIGNAL_STATUS + WTERMSIG(status);
}

/* ---- output ---- */

/* Pipes would not do, because a process that is left behind may keep writing. */
int
child_capture(const char *const *argv, char *output[2], char *errmsg)
{
	const struct child_process process = { .argv = argv,
		.keeps_all_fds = true,
		.fds = { -1, memfd_create("stdout", MFD_CLOEXEC),
		    memfd_create("stderr", MFD_CLOEXEC) } };
	const int status = child_wait(child_spawn(&process, errmsg));
	struct reason reason = { 0 };

	for (int i = 0; i < 2; i++) {
		output[i] = child_read_output(process.fds[i + 1], 0, SIZE_MAX);
		(void)close(process.fds[i + 1]);
	}
	if (output[0] == NULL || output[1] == NULL)
		return fail(errmsg, "could not read the output of %s", argv[0]);
	if (status <= 0)
		return status;
	/* Recent versions of pgBackRest log even errors to stdout. */
	reason_add(&reason, output[0]);
	if (reason.rank < REASON_ERROR)
		memset(&reason, 0, sizeof(reason));
	reason_add(&reason, output[1]);
	if (reason.text[0] != '\0')
		fail(errmsg, "%s", reason.text);
	else if (status > CHILD_SIGNAL_STATUS &&
	    status < CHILD_SIGNAL_STATUS + NSIG)
		fail(errmsg, "%s was terminated by signal %d", argv[0],
		    status - CHILD_SIGNAL_STATUS);
	else
		fail(errmsg, "exit status %d of %s", status, argv[0]);
	return status;
}

char *
child_read_output(int fd, off_t from, size_t max_bytes)
{
	struct stat st;
	ssize_t got;
	size_t len, filled = 0;
	char *text;

	if (fd < 0 || fstat(fd, &st) != 0)
		return NULL;
	len = (size_t)(from <= st.st_size ? st.st_size - from : st.st_size);
	if (len > max_bytes)
		len = max_bytes;
	from = st.st_size - (off_t)len;
	/* The files in /proc have no size, and come a page at a time. */
	if (st.st_size == 0 && max_bytes != SIZE_MAX)
		len = max_bytes;
	text = calloc(1, len + 1);
	if (text == NULL)
		return NULL;
	while ((got = pread(fd, text + filled, len - filled,
		    from + (off_t)filled)) > 0)
		filled += (size_t)got;
	/* A crash can leave zeros in a log, which must not hide what follows. */
	for (size_t i = 0; i < filled; i++)
		if (text[i] == '\0')
			text[i] = '\n';
	if (got >= 0)
		return text;
	free(text);
	return NULL;
}

char *
child_read_log(const char *log, off_t from, size_t max_bytes)
{
	const int fd = open(log, O_RDONLY | O_CLOEXEC);
	char *text = child_read_output(fd, from, max_bytes);

	file_close(fd);
	return text;
}

const char *
child_log_reason(const char *log, off_t from, char *errmsg)
{
	char *text = child_read_log(log, from, REASON_BYTES);

	if (reason_find(text, errmsg, ERRMSG_MAX)[0] == '\0')
		fail(errmsg, "its log does not say why");
	free(text);
	return errmsg;
}

/* ---- the environment ---- */

void
child_unset_variables(const char *pattern)
{
	char name[256];

	for (size_t i = 0; environ != NULL && environ[i] != NULL;) {
		const char *entry = environ[i];

		snprintf(name, sizeof(name), "%.*s", (int)strcspn(entry, "="),
		    entry);
		if (fnmatch(pattern, name, 0) != 0 || unsetenv(name) != 0 ||
		    environ[i] == entry)
			i++;
	}
}

void
child_leave_agent(void)
{
	FILE *score = fopen("/proc/self/oom_score_adj", "we");

	child_unset_variables("PG*");
	(void)unsetenv("NOTIFY_SOCKET");
	if (score != NULL) {
		fputs("0\n", score);
		(void)fclose(score);
	}
}
