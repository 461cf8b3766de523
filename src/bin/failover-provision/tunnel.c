/*
 * tunnel.c - starts ssh(1) to carry a copy, and ends it.
 *
 * Must never let it trust another host key than the one that was judged, nor
 * read anybody's configuration, nor outlive this process.
 */
#include "tunnel.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/child_process.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "lib/reason.h"
#include "lib/tunables.h"

#define READY_MS	30000

/* What every processor with AES does quickest, then what others have. */
static const char ciphers[] = "Ciphers=aes128-gcm@openssh.com,"
    "aes256-gcm@openssh.com,chacha20-poly1305@openssh.com,aes128-ctr,"
    "aes256-ctr";

struct tunnel {
	pid_t pid;		/* of ssh */
	int in_fd, out_fd;	/* its standard input and output */
	int error_fd;		/* a file in memory, its standard error */
	struct line_buffer buffer;
};

/* A file of that one line, which ssh reads by way of our descriptor. */
static int
make_known_hosts(const char *host_line, struct problem *problem)
{
	int fd = memfd_create("known_hosts", MFD_CLOEXEC);

	if (fd >= 0 && dprintf(fd, "%s\n", host_line) > 0)
		return fd;
	problem_set(problem, "could not create an in-memory file: %s",
	    strerror(errno));
	file_close(fd);
	return -1;
}

static pid_t
spawn_ssh(const struct ssh_destination *to, const struct way *way,
    int known_fd, struct child_process process, char *errmsg)
{
	char known[64], from_to[ADDRESS_MAX_LEN + 64], port[16];
	const char *const argv[] = { "ssh", "-F", "none", "-T", "-a", "-x",
	    "-o", "BatchMode=yes", "-o", "LogLevel=ERROR",
	    "-o", "StrictHostKeyChecking=yes", "-o", known,
	    "-o", "GlobalKnownHostsFile=/dev/null",
	    "-o", "UpdateHostKeys=no", "-o", "IdentitiesOnly=yes",
	    "-o", "IdentityAgent=none", "-o", "ControlPath=none",
	    "-o", "ExitOnForwardFailure=yes", "-o", "ConnectTimeout=10",
	    "-o", "ServerAliveInterval=5", "-o", "ServerAliveCountMax=3",
	    "-o", ciphers, "-i", to->key_file, "-p", port, "-l", to->user,
	    "-R", from_to, "--", to->host, "failover-provision --target", NULL };

	snprintf(known, sizeof(known), "UserKnownHostsFile=/proc/%d/fd/%d",
	    (int)getpid(), known_fd);
	snprintf(from_to, sizeof(from_to), "127.0.0.1:%d:[%s]:%s", way->port,
	    way->host, way->host_port);
	snprintf(port, sizeof(port), "%d", to->port);
	process.argv = argv;
	process.dies_with_caller = true;
	return child_spawn(&process, errmsg);
}

static int
start(struct tunnel *tunnel, const struct ssh_destination *to,
    const struct way *way, int known_fd, struct problem *problem)
{
	char errmsg[ERRMSG_MAX];
	int in[2], out[2];

	tunnel->error_fd = memfd_create("stderr", MFD_CLOEXEC);
	if (tunnel->error_fd < 0)
		return problem_set(problem, "could not create an in-memory "
		    "file: %s", strerror(errno));
	if (pipe2(in, O_CLOEXEC) != 0)
		return problem_set(problem, "could not create a pipe: %s",
		    strerror(errno));
	if (pipe2(out, O_CLOEXEC) != 0) {
		close(in[0]);
		close(in[1]);
		return problem_set(problem, "could not create a pipe: %s",
		    strerror(errno));
	}
	/* What the administrator has set stays. */
	setenv(TUNABLES, TUNABLES_NO_REP_MOVSB, 0);
	tunnel->pid = spawn_ssh(to, way, known_fd, (struct child_process){
	    .fds = { in[0], out[1], tunnel->error_fd } }, errmsg);
	close(in[0]);
	close(out[1]);
	tunnel->in_fd = in[1];
	tunnel->out_fd = out[0];
	return tunnel->pid > 0 ? 0 : problem_set(problem, "%s", errmsg);
}

static void
end(struct tunnel *tunnel)
{
	file_close(tunnel->in_fd);
	file_close(tunnel->out_fd);
	file_close(tunnel->error_fd);
	if (tunnel->pid > 0) {
		kill(tunnel->pid, SIGKILL);
		(void)child_wait(tunnel->pid);
	}
	free(tunnel);
}

static int
explain_end(const struct tunnel *tunnel, struct problem *problem)
{
	char *text = child_read_output(tunnel->error_fd, 0, ERRMSG_MAX);
	char errors[ERRMSG_MAX];

	reason_find(text, errors, sizeof(errors));
	free(text);
	return problem_set(problem, "%s", errors[0] != '\0' ? errors :
	    "ssh exited unexpectedly");
}

/* The next line has to be a message of that type from the new host. */
static int
expect(struct tunnel *tunnel, const char *type, struct problem *problem)
{
	struct problem ignored;
	json_t *message;
	char *line;
	int rc;

	rc = message_read_line(tunnel->out_fd, &tunnel->buffer, READY_MS,
	    &line, problem);
	if (rc <= 0)
		return rc < 0 ? rc : explain_end(tunnel, problem);
	message = message_parse(line, &ignored);
	rc = strcmp(json_text(message, "type"), type);
	json_decref(message);
	if (rc == 0)
		return 0;
	text_clean(line);
	return problem_set(problem, "%s", line);
}

/*
 * sshd does things in the order in which it is asked: when the program there
 * says something, the port is open.
 */
static int
await(struct tunnel *tunnel, struct problem *problem)
{
	if (expect(tunnel, "hello", problem) != 0)
		return -1;
	if (message_write(tunnel->in_fd, json_pack("{s:s}", "op",
	    "hold")) != 0)
		return explain_end(tunnel, problem);
	return expect(tunnel, "held", problem);
}

static struct tunnel *
open_at(const struct ssh_destination *to, const struct way *way,
    int known_fd, struct problem *problem)
{
	struct tunnel *tunnel = allocate(sizeof(*tunnel));

	tunnel->in_fd = tunnel->out_fd = tunnel->error_fd = -1;
	if (start(tunnel, to, way, known_fd, problem) == 0 &&
	    await(tunnel, problem) == 0)
		return tunnel;
	end(tunnel);
	return NULL;
}

struct tunnel *
tunnel_open(const struct ssh_destination *to, const char *host_line,
    const struct way *way, struct problem *problem)
{
	int known_fd = make_known_hosts(host_line, problem), i;
	struct problem why = { .text = "forwarding failed" };
	struct tunnel *tunnel = NULL;
	struct way next = *way;

	if (known_fd < 0)
		return NULL;
	for (i = 0; i < PROVISION_TUNNEL_PORTS && tunnel == NULL &&
	    strstr(why.text, "forwarding failed") != NULL; i++) {
		next.port = way->port + i;
		tunnel = open_at(to, &next, known_fd, &why);
	}
	close(known_fd);
	if (tunnel != NULL)
		return tunnel;
	problem_set(problem, "could not open an SSH tunnel for the copy from "
	    "port %d of host \"%s\": %s", way->port, to->host, why.text);
	problem_hint(problem, "Check that ssh is installed on this node. On "
	    "the new host, check that sshd does not set AllowTcpForwarding to "
	    "\"no\" or \"local\", and that the key's line in authorized_keys "
	    "includes \"port-forwarding\".");
	return NULL;
}

/* What it complains of later goes to the log; false: it has ended. */
static bool
pass_on(int fd)
{
	char text[512];
	ssize_t n = read(fd, text, sizeof(text));

	if (n > 0)
		fprintf(stderr, "%.*s", (int)n, text);
	return n > 0 || (n < 0 && errno == EINTR);
}

int
tunnel_run(struct tunnel *tunnel, int stop_fd, struct problem *problem)
{
	struct pollfd fds[] = {
		{ .fd = stop_fd, .events = POLLIN },
		{ .fd = tunnel->out_fd, .events = POLLIN }
	};
	bool lives = true;

	while (lives && fds[0].revents == 0) {
		if (poll(fds, 2, -1) < 0 && errno != EINTR)
			break;
		if (fds[1].revents != 0)
			lives = pass_on(tunnel->out_fd);
	}
	end(tunnel);
	if (fds[0].revents != 0)
		return 0;
	problem_set(problem, "the SSH tunnel for the copy was lost");
	return problem_hint(problem, "Check the sshd log on the new host.");
}
