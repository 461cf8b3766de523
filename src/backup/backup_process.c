/*
 * backup_process.c - runs failover-backup as a child process, for a request or
 * for a connection from another node.
 *
 * The request is one line on the child's stdin.  The pipe stays open, and the
 * child exits when it is closed.  The child prints lines of progress, which
 * start with "+", and then one JSON object.
 */
#include "backups_internal.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/allocate.h"
#include "lib/child.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "lib/text_buffer.h"

#define STREAMS_MAX 64U /* concurrent connections */

struct backup_process {
	struct backups *backups;
	struct child *child;
	const struct backup_process_callbacks *callbacks;
	void *arg;
	struct text_buffer out;
};

void
backup_process_kill(struct backup_process *process)
{
	if (process == NULL)
		return;
	child_free(process->child);
	free(process->out.text);
	free(process);
}

static void
on_line(void *arg, const char *line, bool is_error)
{
	struct backup_process *process = arg;

	if (is_error)
		log_warning("backup", "%s", line);
	else if (line[0] != BACKUP_PROGRESS_MARK)
		text_add(&process->out, "%s", line);
	else if (process->callbacks->progress != NULL)
		process->callbacks->progress(process->arg, line + 1);
}

static void
on_done(void *arg, const struct child_result *ended)
{
	struct backup_process *process = arg;
	json_t *result = process->out.failed ?
	    NULL :
	    json_loads(process->out.text, 0, NULL);
	struct backup_reply reply = backup_reply_read(result);

	if (result == NULL)
		reply.error = ended->ok ? "the helper program failover-backup "
					  "returned no result" :
					  ended->error;
	process->callbacks->done(process->arg, &reply);
	json_decref(result);
	backup_process_kill(process);
}

struct backup_process *
backup_process_start(struct backups *backups,
    const struct backup_request *request,
    const struct backup_process_callbacks *callbacks, void *arg, char *errmsg)
{
	struct backup_process *process = allocate(sizeof(*process));
	const char *argv[3] = { NULL };
	const struct child_spec spec = { .argv = argv,
		.env = (const char *const *)environ,
		.interactive = true,
		.line = on_line,
		.done = on_done,
		.arg = process };
	SCOPED_FREE char *line = json_line(backup_request_json(request));

	fail(errmsg, "out of memory");
	*process = (struct backup_process){
		.backups = backups, .callbacks = callbacks, .arg = arg
	};
	if (line != NULL && backups_prepare(backups, argv, errmsg) == 0)
		process->child = child_start(backups->local->loop, &spec,
		    errmsg);
	if (process->child != NULL && child_write(process->child, line) == 0)
		return process;
	backup_process_kill(process);
	return NULL;
}

/* ---- connections from other nodes ---- */

static void
on_served(void *arg, const struct child_result *ended)
{
	struct backup_process *process = arg;

	(void)ended;
	process->backups->streams--;
	backup_process_kill(process);
}

static const char *
start_serving(struct backups *backups, int fd)
{
	struct backup_process *process = allocate(sizeof(*process));
	const char *argv[4] = { NULL, NULL, "answer", NULL };
	const struct child_spec spec = { .argv = argv,
		.env = (const char *const *)environ,
		.stdin_fd = fd,
		.line = on_line,
		.done = on_served,
		.arg = process };
	char errmsg[ERRMSG_MAX];

	process->backups = backups;
	if (backups_prepare(backups, argv, errmsg) == 0)
		process->child = child_start(backups->local->loop, &spec,
		    errmsg);
	if (process->child != NULL) {
		backups->streams++;
		return NULL;
	}
	log_warning("backup", "%s", errmsg);
	backup_process_kill(process);
	return "could not start failover-backup";
}

/*
 * Members may connect before any repository is configured, because "backup
 * setup" starts by checking every node.
 */
const char *
backups_serve(void *arg, const char *node, const uint8_t key_hash[KEY_HASH_LEN],
    int fd)
{
	struct backups *backups = arg;
	const struct member *member = state_member_named(&backups->local->state,
	    node);

	if (member == NULL ||
	    (memcmp(key_hash, member->key_hash, KEY_HASH_LEN) != 0 &&
		memcmp(key_hash, member->next_key, KEY_HASH_LEN) != 0))
		return "the node is not a member of the cluster, or presented "
		       "the wrong key";
	if (backups->streams >= STREAMS_MAX)
		return "too many streams are open for backup transfers between "
		       "nodes";
	return start_serving(backups, fd);
}
