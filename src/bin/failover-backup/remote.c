/*
 * remote.c - connects pgBackRest on one member to pgBackRest on another, in
 * place of SSH, and serves incoming channels.
 *
 * The only program that a caller may start is this host's pgBackRest in its
 * remote role, and never through a shell.
 */
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "channel.h"
#include "core/texts.h"
#include "lib/allocate.h"
#include "pgbackrest.h"

#define WORDS_MAX 128

int
remote_call(struct backup_run *run, const char *host, const char *command)
{
	const char *at = strchr(host, '@');
	struct channel *channel = channel_dial(run, at != NULL ? at + 1 : host);
	const struct backup_request request = { .verb = VERB_ENGINE,
		.command = command };
	const char *error;
	json_auto_t *answer = NULL;
	int result = 0;

	if (channel == NULL)
		return -1;
	if (channel_send(channel, backup_request_json(&request)) == 0)
		answer = channel_receive(channel);
	error = backup_reply_read(answer).error;
	if (answer == NULL || error != NULL)
		result = fail(run->errmsg, "%s: %s", at != NULL ? at + 1 : host,
		    answer != NULL ? error :
				     "this node was not accepted as a member "
				     "of the cluster");
	else
		channel_relay(channel, STDIN_FILENO, STDOUT_FILENO);
	channel_close(channel);
	return result;
}

/*
 * Splits off the next word of a command, modifying the text.  pgBackRest puts
 * double quotes around values that contain spaces.
 */
static char *
next_word(char **text)
{
	char *word = *text + strspn(*text, " "), *from = word, *to = word;
	bool quoted = false;

	if (*word == '\0')
		return NULL;
	for (; *from != '\0' && (quoted || *from != ' '); from++)
		if (*from == '"')
			quoted = !quoted;
		else
			*to++ = *from;
	*text = from + (*from != '\0');
	*to = '\0';
	return word;
}

/*
 * Starts pgBackRest as a remote, without the caller's configuration and lock
 * paths, which do not apply to this host.  By default all remotes on a host
 * share a lock in /tmp, so one of two concurrent pushes would fail.  The caller
 * already holds the locks that matter.
 */
static pid_t
start_remote(struct backup_run *run, char *command, int fd)
{
	const char *argv[WORDS_MAX] = { PGBACKREST, "--no-config" };
	const char *word, *name;
	char lock[CONF_PATH_MAX];
	size_t count = 2;

	/*
	 * The lock path goes in the environment, because commands that take no
	 * lock would reject it as an option.
	 */
	if (run_scratch(run, "lock", lock) != 0 ||
	    setenv("PGBACKREST_LOCK_PATH", lock, 1) != 0)
		return -1;
	(void)next_word(&command);
	while ((word = next_word(&command)) != NULL && count + 1 < WORDS_MAX)
		if (!text_starts(word, "--config") &&
		    !text_starts(word, "--cmd") &&
		    !text_starts(word, "--no-config") &&
		    !text_starts(word, "--lock-path"))
			argv[count++] = word;
	name = strchr(argv[count - 1], ':');
	if (word != NULL || argv[count - 1][0] == '-' || name == NULL ||
	    strcmp(name, ":remote") != 0)
		return fail(run->errmsg,
		    "the requested command is not a pgBackRest remote command");
	return child_spawn(&(struct child_process){ .argv = argv,
			       .fds = { fd, fd, STDERR_FILENO } },
	    run->errmsg);
}

static int
serve_remote(struct backup_run *run)
{
	SCOPED_FREE char *command = allocate_text(run->request.command);
	int pair[2] = { -1, -1 };
	pid_t pid = -1;

	fail(run->errmsg, "out of memory or file descriptors");
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) == 0) {
		pid = start_remote(run, command, pair[1]);
		(void)close(pair[1]);
	}
	if (pid == -1)
		return channel_send(run->caller,
		    backup_reply_json(&(struct backup_reply){
			.error = run->errmsg }));
	if (channel_send(run->caller, json_object()) == 0)
		channel_relay(run->caller, pair[0], pair[0]);
	(void)close(pair[0]);
	/*
	 * A remote that is waiting for PostgreSQL would keep its lock, so the
	 * alarm ends this process, and with it the process group.
	 */
	(void)alarm(2);
	(void)child_wait(pid);
	run_end(run);
	return 0;
}

int
remote_serve(struct backup_run *run)
{
	json_t *answer;

	run->caller = channel_from_agent();
	run->request = backup_request_read(channel_receive(run->caller));
	if (run->request.verb == VERB_ENGINE)
		return serve_remote(run);
	answer = verbs_answer(run);
	run_end(run);
	(void)channel_send(run->caller, answer);
	return 0;
}
