/*
 * backups_secret.c - stores the key and the credentials of a repository, and
 * fetches them from other members.
 *
 * Each secret is a file in STATE_DIR/secrets, named after its mark (a hash).
 * Secrets are sent only over links between members and to failover-backup's
 * stdin.
 */
#include "backups_internal.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/fail.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "lib/workers.h"
#include "net/password.h"

#define PATH_SIZE (CONF_PATH_MAX + 64)

static const char *
path_of(const struct conf *conf, uint64_t mark, char path[PATH_SIZE])
{
	snprintf(path, PATH_SIZE, "%s/secrets/repository-%016" PRIx64,
	    conf->state_dir, mark);
	return path;
}

int
backups_read_secret(const struct conf *conf, uint64_t mark,
    char secret[REPOSITORY_SECRET_MAX], char *errmsg)
{
	char path[PATH_SIZE];

	secret[0] = '\0';
	if (mark == 0)
		return 0;
	if (file_read_text(path_of(conf, mark, path), secret,
		REPOSITORY_SECRET_MAX, errmsg) != 0 &&
	    errno == ETIMEDOUT)
		return -ETIMEDOUT;
	if (secrets_mark(secret) == mark)
		return 0;
	return fail(errmsg,
	    "%s has not yet received the repository's key and credentials",
	    conf->node);
}

/* A worker's task: write the file of a secret, or remove it if secret is "". */
struct secret_file {
	uv_work_t work;
	char path[PATH_SIZE], secret[REPOSITORY_SECRET_MAX];
	uint64_t mark;
	backups_kept_fn *done; /* may be NULL */
	void *arg;
	int result;
	char errmsg[ERRMSG_MAX];
};

static void
file_run(uv_work_t *work)
{
	struct secret_file *file = work->data;

	if (file->secret[0] == '\0')
		(void)unlink(file->path);
	else
		file->result = file_write_text(file->path, file->secret,
		    file->errmsg);
}

static void
file_done(uv_work_t *work, int status)
{
	struct secret_file *file = work->data;

	if (status != 0)
		file->result = fail(file->errmsg,
		    "could not start a worker thread");
	if (file->done != NULL)
		file->done(file->arg, file->mark,
		    file->result != 0 ? file->errmsg : NULL);
	explicit_bzero(file, sizeof(*file));
	free(file);
}

static void
change_file(struct backups *backups, uint64_t mark, const char *secret,
    backups_kept_fn *done, void *arg)
{
	struct secret_file *file = calloc(1, sizeof(*file));
	int error;

	if (file == NULL) {
		if (done != NULL)
			done(arg, mark, "out of memory");
		return;
	}
	file->work.data = file;
	path_of(&backups->local->conf, mark, file->path);
	snprintf(file->secret, sizeof(file->secret), "%s", secret);
	file->mark = mark;
	file->done = done;
	file->arg = arg;
	error = workers_queue(backups->local->loop, WORKERS_STATE, &file->work,
	    file_run, file_done);
	if (error != 0)
		file_done(&file->work, error);
}

void
backups_keep_secret(struct backups *backups, const char *secret,
    backups_kept_fn *done, void *arg)
{
	uint64_t mark = secrets_mark(secret);

	if (mark == 0)
		done(arg, 0, NULL);
	else
		change_file(backups, mark, secret, done, arg);
}

void
backups_forget_secret(struct backups *backups, uint64_t mark)
{
	change_file(backups, mark, "", NULL, NULL);
}

static void
fetched_is_kept(void *arg, uint64_t mark, const char *error)
{
	struct backups *backups = arg;

	(void)mark;
	backups->keeping = false;
	if (error != NULL) {
		log_error("backup", "%s", error);
		return;
	}
	backups->files_again = backups->local->now;
	local_ask_turn(backups->local, TURN_STEP);
}

/*
 * Accepts a secret from any sender, but only if the replicated state has its
 * mark.
 */
static void
fetched(void *arg, json_t *line)
{
	const char *secret = json_text(json_object_get(line, "data"), "secret");
	struct backups *backups = arg;
	const struct state *state = &backups->local->state;
	uint64_t mark = secrets_mark(secret);

	if (mark == 0 || backups->keeping ||
	    (mark != state->repositories[0].spec.secret &&
		mark != state->repositories[1].spec.secret))
		return;
	backups->keeping = true;
	backups_keep_secret(backups, secret, fetched_is_kept, backups);
}

void
backups_fetch_secret(struct backups *backups, uint64_t mark)
{
	const struct local *local = backups->local;
	char text[20];

	if (local->link_count == 0 || backups->keeping)
		return;
	snprintf(text, sizeof(text), "%016" PRIx64, mark);
	node_ask(backups->asker,
	    local->links[backups->asks++ % local->link_count].node,
	    "backup-secret", json_pack("{s:s}", "mark", text), fetched,
	    backups);
}

json_t *
backups_repositories(const struct local *local, char *errmsg)
{
	char secret[REPOSITORY_SECRET_MAX];
	const struct repository_spec *spec;
	json_t *list = json_array(), *one;
	unsigned i;

	for (i = 0; repository_is_set(&local->state, i); i++) {
		spec = &local->state.repositories[i].spec;
		if (backups_read_secret(&local->conf, spec->secret, secret,
			errmsg) != 0) {
			json_decref(list);
			return NULL;
		}
		one = repository_spec_json(spec);
		json_object_set_new(one, "secret", json_string(secret));
		json_array_append_new(list, one);
	}
	explicit_bzero(secret, sizeof(secret));
	return list;
}
