/*
 * backups_secret.c - the key and the credentials of a repository: a file in
 * STATE_DIR/secrets that is named after its mark, and fetched from who has it.
 *
 * They travel only inside a link to a member, and on the program's stdin.
 */
#include "backups_internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "fail.h"
#include "file.h"
#include "json_text.h"
#include "log.h"
#include "password.h"

#define PATH_SIZE	(CONF_PATH_MAX + 64)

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
	if (mark == 0 || (file_read_text(path_of(conf, mark, path), secret,
	    REPOSITORY_SECRET_MAX, errmsg) == 0 && secrets_mark(secret) == mark))
		return 0;
	return fail(errmsg, "%s has not got the key and the credentials of the "
	    "repository yet", conf->node);
}

int
backups_keep_secret(const struct conf *conf, const char *secret, uint64_t *mark,
    char *errmsg)
{
	char path[PATH_SIZE];

	*mark = secrets_mark(secret);
	return *mark == 0 ? 0 : file_write_text(path_of(conf, *mark, path),
	    secret, errmsg);
}

void
backups_forget_secret(const struct conf *conf, uint64_t mark)
{
	char path[PATH_SIZE];

	(void)unlink(path_of(conf, mark, path));
}

/* Only what was agreed upon, whoever sends it. */
static void
fetched(void *arg, json_t *line)
{
	const char *secret = json_text(json_object_get(line, "data"), "secret");
	struct backups *backups = arg;
	const struct state *state = &backups->local->state;
	uint64_t mark = secrets_mark(secret);
	char errmsg[ERRMSG_MAX];

	if (mark == 0 || (mark != state->repositories[0].spec.secret &&
	    mark != state->repositories[1].spec.secret))
		return;
	if (backups_keep_secret(&backups->local->conf, secret, &mark,
	    errmsg) != 0) {
		log_error("backup", "%s", errmsg);
		return;
	}
	backups->files_again = backups->local->now;
	local_ask_turn(backups->local, TURN_STEP);
}

void
backups_fetch_secret(struct backups *backups, uint64_t mark)
{
	const struct local *local = backups->local;
	char text[20];

	if (local->link_count == 0)
		return;
	snprintf(text, sizeof(text), "%016" PRIx64, mark);
	node_ask(backups->asker,
	    local->links[backups->asks++ % local->link_count].node,
	    "backup-secret", json_pack("{s:s}", "mark", text), fetched, backups);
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
