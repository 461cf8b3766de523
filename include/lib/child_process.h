/*
 * child_process.h - starts a program and waits for it, without an event loop.
 *
 * child.h builds on this, and adds deadlines and output in lines.  A child gets
 * the default action for every signal, and only the descriptors that are named.
 */
#ifndef FAILOVERD_CHILD_PROCESS_H
#define FAILOVERD_CHILD_PROCESS_H

#include <sys/types.h>

/* As in a shell, this plus its number is the status for a signal. */
#define CHILD_SIGNAL_STATUS 128

struct child_process {
	const char *const *argv; /* A bare name is searched for in PATH. */
	const char *const *env;	 /* NULL = the caller's */
	const char *directory;	 /* NULL = the caller's */
	int fds[3];		 /* stdin, stdout and stderr; -1 = /dev/null */
	int kept_fd;		 /* is inherited too, if it is above 2 */
	bool keeps_all_fds;	 /* as system() does for an archive_command */
	bool has_own_session;
	bool dies_with_caller; /* gets SIGKILL when the calling thread ends */
	bool is_daemon; /* is adopted by init, and cannot be waited for */
	/* If set, this runs in the child.  It returns 0, or -1 with errno. */
	int (*prepare)(const void *arg);
	const void *arg;
};

/* Returns the PID once the program is executing, or -1 with errmsg. */
pid_t child_spawn(const struct child_process *process, char *errmsg);
/* Does the same without stdin, and with all output in a new file. */
pid_t child_spawn_logged(struct child_process process, const char *log,
    char *errmsg);
/* Returns the status as a shell would, or -1 if pid is -1 or no child. */
int child_wait(pid_t pid);

/*
 * Runs a program in the caller's process group and environment, and returns what
 * child_wait() does.  Unless that is 0, errmsg has the reason.  The caller frees
 * output, which is stdout and stderr; they can be NULL only if -1 is returned.
 */
int child_capture(const char *const *argv, char *output[2], char *errmsg);

/*
 * These two return the last bytes of a file as text that the caller frees, or
 * NULL.  What precedes "from" is left out, unless the log has been rotated.
 */
char *child_read_output(int fd, off_t from, size_t max_bytes);
char *child_read_log(const char *log, off_t from, size_t max_bytes);
/* Stores the reason for a failure that is in a log, and returns errmsg. */
const char *child_log_reason(const char *log, off_t from, char *errmsg);

/* Removes the environment variables whose names match a shell pattern. */
void child_unset_variables(const char *pattern);
/*
 * Keeps what this process has inherited from the agent away from its children:
 * the PG* variables, the socket to systemd and protection from the OOM killer.
 */
void child_leave_agent(void);

#endif
