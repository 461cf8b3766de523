/*
 * programs.c - finds and runs the programs of a PostgreSQL version.
 *
 * Every program but a server inherits run->lock_fd, and passes it on to its own
 * children.  A later run can therefore tell when all of them have exited.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "host/layout.h"
#include "lib/file.h"
#include "upgrade_run.h"

#define VERSION_MS   30000
#define LOG_TAIL_MAX (4L * 1024 * 1024)

const char *
path_join(char *path, const char *directory, const char *name)
{
	/* A path that does not fit must not name another file. */
	if (snprintf(path, LONG_PATH_MAX, "%s/%s", directory, name) >=
	    (int)LONG_PATH_MAX)
		path[0] = '\0';
	return path;
}

int
path_error(struct upgrade_run *run, const char *what, const char *path)
{
	return fail(run->errmsg, "could not %s \"%s\": %s", what, path,
	    strerror(errno));
}

int
path_make(struct upgrade_run *run, const char *path)
{
	return mkdir(path, 0777) == 0 || errno == EEXIST ?
	    0 :
	    file_fail(run->errmsg, "create directory", path);
}

/* ---- finding the programs ---- */

const char *
programs_version(const char *bin_dir, char version[32])
{
	char output[256], errmsg[ERRMSG_MAX];
	const char *const argv[] = { PATH_JOIN(bin_dir, "postgres"), "-V",
		NULL };

	version[0] = '\0';
	if (child_run(argv, (const char *const *)environ, NULL, VERSION_MS,
		output, sizeof(output), errmsg) == 0)
		(void)sscanf(output, "postgres (PostgreSQL) %31s", version);
	return version;
}

static int
check_programs(struct upgrade_run *run, const struct upgrade_side *to)
{
	static const char *const names[] = { "postgres", "initdb", "pg_ctl",
		"pg_controldata", "pg_upgrade", "pg_resetwal", "pg_dump",
		"pg_dumpall", "pg_restore", "psql", "vacuumdb" };
	char path[PATH_BUFFER_SIZE], version[32];

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (access(path_format(path, "%s/%s", to->bin_dir, names[i]),
			X_OK) != 0)
			return file_fail(run->errmsg, "find program", path);
	if (strtoul(programs_version(to->bin_dir, version), NULL, 10) ==
	    to->major)
		return 0;
	if (version[0] == '\0')
		return fail(run->errmsg,
		    "program \"%s/postgres\" does not run on this host",
		    to->bin_dir);
	return fail(run->errmsg,
	    "the programs in \"%s\" are of PostgreSQL %s, not of %u",
	    to->bin_dir, version, to->major);
}

int
programs_find(struct upgrade_run *run)
{
	struct upgrade_side *to = &run->marker.to;
	char packaged[CONF_PATH_MAX];

	(void)layout_find_programs("", to->major, packaged);
	if (run->request.bin_dir[0] != '\0')
		memcpy(to->bin_dir, run->request.bin_dir, sizeof(to->bin_dir));
	else if (!upgrade_find_programs(&run->pg, to->major, to->bin_dir))
		return fail(run->errmsg,
		    "the programs of PostgreSQL %u are not installed",
		    to->major);
	to->conf_bin_dir[0] = '\0';
	if (run->conf.bin_dir[0] != '\0' || strcmp(to->bin_dir, packaged) != 0)
		memcpy(to->conf_bin_dir, to->bin_dir, sizeof(to->conf_bin_dir));
	return check_programs(run, to);
}

/* ---- running them ---- */

static void __attribute__((noreturn))
execute_child(const struct upgrade_run *run, const char *program,
    const char *const *argv, const char *log, bool is_server)
{
	const int in = open("/dev/null", O_RDONLY | O_CLOEXEC);
	const int out = open(log, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC,
	    0600);
	const char *words[64] = { program };

	if (is_server)
		(void)setsid();
	else {
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
		(void)fcntl(run->lock_fd, F_SETFD, 0);
	}
	(void)signal(SIGPIPE, SIG_DFL);
	for (size_t i = 1; argv[i] != NULL && i < 63; i++)
		words[i] = argv[i];
	if (dup2(in, STDIN_FILENO) >= 0 && dup2(out, STDOUT_FILENO) >= 0 &&
	    dup2(out, STDERR_FILENO) >= 0 && chdir(PATH_PARENT(log)) == 0)
		execv(program, (char *const *)(void *)words);
	perror(program);
	_exit(EXIT_FAILURE);
}

pid_t
programs_launch(struct upgrade_run *run, const char *bin_dir,
    const char *const *argv, const char *log, bool is_server)
{
	const pid_t pid = fork();

	if (pid == 0)
		execute_child(run, PATH_JOIN(bin_dir, argv[0]), argv, log,
		    is_server);
	if (pid < 0)
		return file_fail(run->errmsg, "start program", argv[0]);
	return pid;
}

char *
programs_read_log(const char *log)
{
	const int fd = open(log, O_RDONLY | O_CLOEXEC);
	const off_t size = fd >= 0 ? lseek(fd, 0, SEEK_END) : -1;
	const off_t len = size > LOG_TAIL_MAX ? LOG_TAIL_MAX : size;
	char *text = len >= 0 ? calloc(1, (size_t)len + 1) : NULL;

	if (text != NULL && pread(fd, text, (size_t)len, size - len) < 0)
		text[0] = '\0';
	if (fd >= 0)
		(void)close(fd);
	return text;
}

/* Returns the first line that names an error, or else the last line. */
static const char *
find_reason(char *text)
{
	const char *last = "", *line;

	while ((line = strsep(&text, "\n")) != NULL) {
		if (strstr(line, "error:") != NULL ||
		    strstr(line, "FATAL:") != NULL)
			return line;
		if (line[0] != '\0')
			last = line;
	}
	return last;
}

int
programs_run(struct upgrade_run *run, const char *bin_dir,
    const char *const *argv, const char *log)
{
	const pid_t pid = programs_launch(run, bin_dir, argv, log, false);
	int status = -1;
	char *text;

	if (pid < 0)
		return -1;
	while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
		continue;
	if (status == 0)
		return 0;
	text = programs_read_log(log);
	if (WIFSIGNALED(status))
		fail(run->errmsg, "%s was terminated by signal %d", argv[0],
		    WTERMSIG(status));
	else
		fail(run->errmsg, "%s failed: %s", argv[0], find_reason(text));
	free(text);
	return -1;
}
