/*
 * archive_push_test.c - PostgreSQL's archiver and the agent never run the
 * archive command for the same file at the same time.
 *
 * A child process pushes first, and its command blocks.  This process pushes
 * second, and releases the child's command only once it has to wait for the
 * lock.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../../src/bin/failoverd-archive/archive_program.h"
#include "tap.h"

#define SEGMENT	      "000000030000000000000006"
#define NEXT_SEGMENT  "000000030000000000000007"
#define BEGUN_FD      8
#define GO_ON_FD      9
#define SLOW_COMMAND  "mkdir busy; echo >&8; read -r line <&9; rmdir busy"
#define QUICK_COMMAND "test ! -d busy"

typedef int (*push_fn)(const char *, const char *, const char *, const char *);

const char *mutant;

static char top[] = "/tmp/failoverd-push-XXXXXX";
static int go_on = -1;
static bool asked_while_busy, told_of_error;

static void
must(bool done)
{
	if (!done) {
		perror("Bail out! archive_push_test");
		exit(1);
	}
}

static void
end_slow_command(void)
{
	if (go_on != -1)
		(void)close(go_on);
	go_on = -1;
}

/* ---- stubs for the C library and the agent ---- */

int
flock(int fd, int operation)
{
	if (syscall(SYS_flock, fd, operation | LOCK_NB) == 0)
		return 0;
	end_slow_command();
	return (int)syscall(SYS_flock, fd, operation);
}

json_t *
agent_ask(const char *socket_path, const char *cmd, json_t *args)
{
	(void)socket_path;
	(void)cmd;
	json_decref(args);
	asked_while_busy = access("busy", F_OK) == 0;
	return json_pack("{s:b}", "push", true);
}

void
agent_tell(const char *socket_path, const char *cmd, json_t *args)
{
	(void)socket_path;
	(void)cmd;
	told_of_error = json_object_get(args, "error") != NULL;
	json_decref(args);
}

int
agent_check_lease(const char *socket_path)
{
	(void)socket_path;
	return 0;
}

int
complain(const char *format, ...)
{
	printf("# %s\n", format);
	return -1;
}

/* ---- the tests ---- */

/*
 * Starts a push in a child process, and returns once the child's archive
 * command is running.
 */
static pid_t
begin_slow_push(push_fn push)
{
	int begun[2], waits[2];
	char byte;
	pid_t pid;

	must(pipe2(begun, O_CLOEXEC) == 0 && pipe2(waits, O_CLOEXEC) == 0);
	pid = fork();
	must(pid != -1);
	if (pid == 0) {
		const int out = fcntl(begun[1], F_DUPFD_CLOEXEC, GO_ON_FD + 1);
		const int in = fcntl(waits[0], F_DUPFD_CLOEXEC, GO_ON_FD + 1);

		(void)close(waits[1]);
		must(dup2(out, BEGUN_FD) != -1 && dup2(in, GO_ON_FD) != -1);
		_exit(push(top, SEGMENT, SEGMENT, SLOW_COMMAND));
	}
	(void)close(begun[1]);
	(void)close(waits[0]);
	must(read(begun[0], &byte, 1) == 1);
	(void)close(begun[0]);
	go_on = waits[1];
	return pid;
}

/* Returns whether the second command ran after the first one had ended. */
static bool
takes_turns(push_fn first, push_fn second, const char *file)
{
	const pid_t pid = begin_slow_push(first);
	const int result = second(top, file, file, QUICK_COMMAND);
	int status;

	end_slow_command();
	must(waitpid(pid, &status, 0) == pid && status == 0);
	return result == 0;
}

static void
test_zeroed(void)
{
	const int fd = open(SEGMENT, O_WRONLY | O_CLOEXEC);

	must(fd != -1 && ftruncate(fd, 8192) == 0);
	ok(gate_push(top, SEGMENT, SEGMENT, "false") == 0 && told_of_error,
	    "a zeroed segment holds nothing up, and does not count as "
	    "archived");
	must(write(fd, "\x10\xd1", 2) == 2 && close(fd) == 0);
	ok(gate_push(top, SEGMENT, SEGMENT, "false") != 0,
	    "a segment with a header is never skipped");
}

int
main(void)
{
	mutant = getenv("MUTANT");
	must(mkdtemp(top) != NULL && chdir(top) == 0);
	must(close(creat(SEGMENT, 0600)) == 0 &&
	    close(creat(NEXT_SEGMENT, 0600)) == 0);
	ok(takes_turns(gate_push_overdue, gate_push, SEGMENT),
	    "the archiver waits for the agent");
	ok(!asked_while_busy, "... and asks about the lease only afterwards");
	ok(takes_turns(gate_push, gate_push_overdue, SEGMENT),
	    "the agent waits for the archiver");
	ok(!takes_turns(gate_push_overdue, gate_push, NEXT_SEGMENT),
	    "another file does not wait");
	test_zeroed();
	must(unlink(SEGMENT) == 0 && unlink(NEXT_SEGMENT) == 0 &&
	    rmdir(top) == 0);
	return done_testing();
}
