/*
 * server_log_test.c - tests that a container's log gets PostgreSQL's last line,
 * however the agent ends.
 */
#define service_is_container test_is_container
/* NOLINTNEXTLINE(bugprone-suspicious-include) */
#include "../../src/bin/failoverd/server_log.c"

#include <sys/wait.h>

#include "tap.h"

#define LAST_LINE "database system is shut down\n"

static struct conf node = { .has_postgresql = true,
	.state_dir = "/tmp/server_log_XXXXXX" };

bool
test_is_container(void)
{
	return true;
}

static void
end_at_once(int status)
{
	server_log_finish();
	_exit(status);
}

static bool
copies_last_line(void (*end)(int))
{
	const char *path = PATH_JOIN(node.state_dir, "postgresql.log");
	char text[sizeof(LAST_LINE)] = "", errmsg[ERRMSG_MAX];
	int fds[2];
	bool copied;

	if (pipe(fds) != 0 || fflush(NULL) != 0)
		return false;
	if (fork() == 0) {
		(void)dup2(fds[1], STDERR_FILENO);
		server_log_follow(&node);
		end(file_write_text(path, LAST_LINE, errmsg));
	}
	file_close(fds[1]);
	copied = wait(NULL) > 0 && read(fds[0], text, sizeof(text) - 1) > 0;
	file_close(fds[0]);
	return unlink(path) == 0 && copied && strcmp(text, LAST_LINE) == 0;
}

int
main(void)
{
	if (mkdtemp(node.state_dir) == NULL)
		return EXIT_FAILURE;
	ok(copies_last_line(exit), "the last line is copied at exit()");
	ok(copies_last_line(end_at_once), "... and before _exit()");
	(void)rmdir(node.state_dir);
	return done_testing();
}
