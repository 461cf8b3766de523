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
#include <string.h>
#include <unistd.h>

#include "lib/background.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "net/password.h"

#define SECRET_PATH "%s/" REPOSITORY_SECRET_FILE

int
backups_read_secret(const struct conf *conf, uint64_t mark,
    char secret[REPOSITORY_SECRET_MAX], char *errmsg)
{
	secret[0] = '\0';
	if (mark == 0)
		return 0;
	if (file_read_text(PATH_FORMAT(SECRET_PATH, conf->state_dir, mark),
		secret, REPOSITORY_SECRET_MAX, errmsg) != 0 &&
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
	char directory[PATH_BUFFER_SIZE], path[PATH_BUFFER_SIZE];
	char secret[REPOSITORY_SECRET_MAX];
	uint64_t mark;
	backups_kept_fn *done; /* may be NULL */
	void *arg;
};

static int
file_run(void *job, char *errmsg)
{
	const struct secret_file *file = job;

	if (file->secret[0] == '\0') {
		(void)unlink(file->path);
		return 0;
	}
	/* A node that joins may get this secret before any other. */
	if (directory_make(file->directory, 0700, errmsg) != 0)
		return -1;
	return file_write_text(file->path, file->secret, errmsg);
}

static void
file_done(void *job, const char *error)
{
	const struct secret_file *file = job;

	if (file->done != NULL)
		file->done(file->arg, file->mark, error);
}

static void
change_file(struct backups *backups, uint64_t mark, const char *secret,
    backups_kept_fn *done, void *arg)
{
	struct secret_file file = { .mark = mark, .done = done, .arg = arg };

	path_format(file.directory, "%s/secrets",
	    backups->local->conf.state_dir);
	path_format(file.path, SECRET_PATH, backups->local->conf.state_dir,
	    mark);
	snprintf(file.secret, sizeof(file.secret), "%s", secret);
	background_start(backups->local->loop, NULL, WORKERS_STATE, file_run,
	    file_done, &file, sizeof(file));
	explicit_bzero(file.secret, sizeof(file.secret));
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
