/*
 * process_one.c - runs the agent as process 1 of a container.
 *
 * Process 1 inherits the guard, and any PostgreSQL processes left behind if the
 * guard dies.  It must never do more than reap children and forward signals,
 * because the kernel kills everything in the container when process 1 exits.
 */
#include "process_one.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/*
 * Reaps all exited children.  If the agent is among them, exits with the
 * agent's exit status.
 */
static void
reap(pid_t agent)
{
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG)) > 0)
		if (pid == agent && WIFEXITED(status))
			exit(WEXITSTATUS(status));
		else if (pid == agent && WIFSIGNALED(status))
			exit(128 + WTERMSIG(status));
}

/*
 * Returns true if a signal should be forwarded to the agent.  Terminal
 * job-control signals are not meant for a daemon.
 */
static int
is_for_agent(int sig)
{
	return sig > 0 && sig != SIGTSTP && sig != SIGTTIN && sig != SIGTTOU &&
	    sig != SIGCONT && sig != SIGWINCH;
}

void
process_one(void)
{
	sigset_t all, before;
	pid_t agent;
	int sig;

	if (getpid() != 1)
		return;
	signal(SIGCHLD, SIG_DFL);
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &before);
	agent = fork();
	if (agent == -1)
		fprintf(stderr, "failoverd: could not fork: %s\n",
		    strerror(errno));
	if (agent <= 0) {
		/*
		 * Give the agent its own session, so that Ctrl-C reaches it
		 * only once, forwarded by process 1.
		 */
		if (agent == 0)
			setsid();
		sigprocmask(SIG_SETMASK, &before, NULL);
		return;
	}
	for (;;) {
		sig = sigwaitinfo(&all, NULL);
		if (sig == SIGCHLD)
			reap(agent);
		else if (is_for_agent(sig))
			kill(agent, sig);
	}
}
