/*
 * errand.c - one run of failover-backup: for an order, or for a connection from
 * another node.
 *
 * The order is a line on its stdin, which stays open: it ends when that does.  It
 * prints lines of progress, which begin with "+", and then one JSON object.
 */
#include "backups_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/fail.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "postgres/child.h"

#define STREAMS_MAX	64U	/* at a time */

struct errand {
	struct backups *backups;
	struct child *child;
	const struct errand_callbacks *callbacks;
	void *arg;
	FILE *out;
	char *text;
	size_t size;
};

void
errand_abandon(struct errand *errand)
{
	if (errand == NULL)
		return;
	child_free(errand->child);
	if (errand->out != NULL)
		fclose(errand->out);
	free(errand->text);
	free(errand);
}

static void
on_line(void *arg, const char *line, bool is_error)
{
	struct errand *errand = arg;

	if (is_error || errand->out == NULL)
		log_warning("backup", "%s", line);
	else if (line[0] == BACKUP_PROGRESS_MARK)
		errand->callbacks->progress(errand->arg, line + 1);
	else
		fputs(line, errand->out);
}

static void
on_done(void *arg, const struct child_result *ended)
{
	struct errand *errand = arg;
	json_t *result = fflush(errand->out) == 0 ?
	    json_loadb(errand->text, errand->size, 0, NULL) : NULL;
	struct backup_reply reply = backup_reply_read(result);

	if (result == NULL)
		reply.error = ended->ok ?
		    "failover-backup has given no answer" : ended->error;
	errand->callbacks->done(errand->arg, &reply);
	json_decref(result);
	errand_abandon(errand);
}

struct errand *
errand_start(struct backups *backups, const struct backup_request *request,
    const struct errand_callbacks *callbacks, void *arg, char *errmsg)
{
	struct errand *errand = calloc(1, sizeof(*errand));
	const char *argv[3] = { NULL };
	const struct child_spec spec = { .argv = argv,
	    .env = (const char *const *)environ, .interactive = true,
	    .line = on_line, .done = on_done, .arg = errand };
	char *line = json_line(backup_request_json(request));

	fail(errmsg, "out of memory");
	if (errand != NULL && line != NULL) {
		*errand = (struct errand){ .backups = backups,
		    .callbacks = callbacks, .arg = arg };
		errand->out = open_memstream(&errand->text, &errand->size);
		if (errand->out != NULL &&
		    backups_prepare(backups, argv, errmsg) == 0)
			errand->child = child_start(backups->local->loop, &spec,
			    errmsg);
	}
	if (errand != NULL && (errand->child == NULL ||
	    child_write(errand->child, line) != 0)) {
		errand_abandon(errand);
		errand = NULL;
	}
	free(line);
	return errand;
}

/* ---- for another node ---- */

static void
on_served(void *arg, const struct child_result *ended)
{
	struct errand *errand = arg;

	(void)ended;
	errand->backups->streams--;
	errand_abandon(errand);
}

static const char *
start_serving(struct backups *backups, int fd)
{
	struct errand *errand = calloc(1, sizeof(*errand));
	const char *argv[4] = { NULL, NULL, "answer", NULL };
	const struct child_spec spec = { .argv = argv,
	    .env = (const char *const *)environ, .stdin_fd = fd,
	    .line = on_line, .done = on_served, .arg = errand };
	char errmsg[ERRMSG_MAX];

	if (errand == NULL)
		return "out of memory";
	errand->backups = backups;
	if (backups_prepare(backups, argv, errmsg) == 0)
		errand->child = child_start(backups->local->loop, &spec, errmsg);
	if (errand->child != NULL) {
		backups->streams++;
		return NULL;
	}
	log_warning("backup", "%s", errmsg);
	errand_abandon(errand);
	return "failover-backup could not be started";
}

/* Members ask also before there are backups: "backup setup" begins so. */
const char *
backups_serve(void *arg, const char *node,
    const uint8_t key_hash[KEY_HASH_LEN], int fd)
{
	struct backups *backups = arg;
	const struct member *member = state_member_named(&backups->local->state,
	    node);

	if (member == NULL ||
	    (memcmp(key_hash, member->key_hash, KEY_HASH_LEN) != 0 &&
	    memcmp(key_hash, member->next_key, KEY_HASH_LEN) != 0))
		return "it is no member, or not with the key that it has shown";
	if (backups->streams >= STREAMS_MAX)
		return "too many streams are open";
	return start_serving(backups, fd);
}
