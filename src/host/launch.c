/*
 * launch.c - starts an agent on a host without a service manager.
 *
 * Must never wait without a deadline, and never leave the agent tied to the
 * caller: own session, no descriptor and no SSH variable of the caller's.
 */
#include "host/launch.h"

#include <fcntl.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "host/directories.h"
#include "host/service.h"
#include "lib/agent_call.h"
#include "lib/child_process.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "lib/file.h"

#define LOOK_MS		50	/* between two looks at the socket */

/* Asked one after the other; the first that has a unit wins. */
static const char *const unit_dirs[] = {
	"/etc/systemd/system", "/run/systemd/system",
	"/usr/local/lib/systemd/system", "/usr/lib/systemd/system",
	"/lib/systemd/system"
};

void
launch_unit(const char *conf_file, char unit[UNIT_NAME_MAX])
{
	const char *name = basename(conf_file);
	size_t len = strlen(name);

	if (len > 5 && strcmp(name + len - 5, ".conf") == 0)
		len -= 5;
	if (len == 0 || (len == 9 && strncmp(name, "failoverd", len) == 0))
		snprintf(unit, UNIT_NAME_MAX, "failoverd");
	else
		snprintf(unit, UNIT_NAME_MAX, "failoverd@%.*s",
		    len < 64 ? (int)len : 64, name);
}

bool
launch_is_service_managed(const char *conf_file)
{
	size_t dir = (size_t)(strrchr(FAILOVERD_CONF_PATH, '/') -
	    FAILOVERD_CONF_PATH) + 1;
	bool first = strcmp(conf_file, FAILOVERD_CONF_PATH) == 0;

	if (!service_has_systemd() ||
	    strncmp(conf_file, FAILOVERD_CONF_PATH, dir) != 0 ||
	    strchr(conf_file + dir, '/') != NULL)
		return false;
	for (size_t i = 0; i < sizeof(unit_dirs) / sizeof(unit_dirs[0]); i++)
		if (access(PATH_JOIN(unit_dirs[i], first ? "failoverd.path" :
		    "failoverd@.path"), F_OK) == 0)
			return true;
	return false;
}

int
launch_find_program(const char *name, char *path, size_t size, char *errmsg)
{
	char own[CONF_PATH_MAX];
	const char *const dirs[] = { own, FAILOVERD_PKGLIBDIR,
	    FAILOVERD_SBINDIR, FAILOVERD_BINDIR };

	if (file_read_link("/proc/self/exe", own, sizeof(own)))
		path_parent(own);
	for (size_t i = 0; i < sizeof(dirs) / sizeof(dirs[0]); i++) {
		int n = snprintf(path, size, "%s/%s", dirs[i], name);

		if (n > 0 && (size_t)n < size && access(path, X_OK) == 0)
			return 0;
	}
	path[0] = '\0';
	return fail(errmsg, "could not find program \"%s\" in \"%s\", \"%s\", "
	    "\"%s\" or \"%s\"; install the failoverd package", name, own,
	    dirs[1], dirs[2], dirs[3]);
}

/*
 * 1 accepts, 0 not within the time, -1 the agent ended first.  pidfd -1 = no
 * agent to look at.
 */
static int
wait_accepting(const struct conf *conf, int pidfd, int timeout_ms)
{
	const int64_t deadline = clock_now_ms() + timeout_ms;

	for (;;) {
		struct pollfd pfd = { .fd = pidfd, .events = POLLIN };

		if (agent_pid(conf->run_dir) >= 0)
			return 1;
		if (clock_now_ms() >= deadline)
			return 0;
		if (poll(&pfd, pidfd < 0 ? 0 : 1, LOOK_MS) == 1)
			return agent_pid(conf->run_dir) >= 0 ? 1 : -1;
	}
}

int
launch_wait_socket(const struct conf *conf, int timeout_ms, char *errmsg)
{
	if (wait_accepting(conf, -1, timeout_ms) == 1)
		return 0;
	return fail(errmsg, "no agent accepted connections on "
	    "\"%s/control.sock\" within %d ms", conf->run_dir, timeout_ms);
}

/*
 * In the daemon to be.  PostgreSQL would connect with the PGOPTIONS, PGPASSWORD
 * and the like of the caller's shell.  PG_OOM_ADJUST_FILE is meant for it.
 */
static int
forget_caller(const void *unused)
{
	(void)unused;
	child_unset_variables("PG[!_]*");
	child_unset_variables("SSH_*");
	unsetenv("NOTIFY_SOCKET");
	unsetenv("JOURNAL_STREAM");
	umask(077);
	return 0;
}

static int
say_why(const struct conf *conf, const char *log_path, off_t log_start,
    int timeout_ms, bool ended, char *errmsg)
{
	char reason[ERRMSG_MAX];

	child_log_reason(log_path, log_start, reason);
	if (ended)
		return fail(errmsg, "failoverd exited right after it was "
		    "started: %s; see \"%s\"", reason, log_path);
	return fail(errmsg, "failoverd did not accept connections on "
	    "\"%s/control.sock\" within %d ms: %s; see \"%s\"", conf->run_dir,
	    timeout_ms, reason, log_path);
}

int
launch_agent(const struct conf *conf, int timeout_ms, char *errmsg)
{
	const char *log_path = PATH_JOIN(conf->state_dir, "failoverd.log");
	char program[CONF_PATH_MAX];
	const char *const argv[] = { program, "-c", conf->file, NULL };
	int log_fd, pidfd, rc;
	off_t log_start;
	pid_t pid;

	if (launch_find_program("failoverd", program, sizeof(program),
	    errmsg) != 0 ||
	    directories_check(conf, geteuid(), true, errmsg) != 0)
		return -1;
	log_fd = open(log_path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC,
	    0600);
	if (log_fd < 0)
		return file_fail(errmsg, "open file", log_path);
	log_start = lseek(log_fd, 0, SEEK_END);
	pid = child_spawn(&(struct child_process){ .argv = argv,
	    .directory = "/", .fds = { -1, log_fd, log_fd },
	    .has_own_session = true, .is_daemon = true,
	    .prepare = forget_caller }, errmsg);
	close(log_fd);
	if (pid < 0)
		return -1;
	/* Gone already: then there is nothing to wait for. */
	pidfd = (int)syscall(SYS_pidfd_open, pid, 0);
	rc = wait_accepting(conf, pidfd, pidfd < 0 ? 0 : timeout_ms);
	if (rc != 1)
		say_why(conf, log_path, log_start, timeout_ms,
		    rc < 0 || pidfd < 0, errmsg);
	file_close(pidfd);
	return rc == 1 ? 0 : -1;
}
