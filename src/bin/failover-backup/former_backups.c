/*
 * former_backups.c - records a lost cluster's backup setup, so that `backup
 * setup` can continue it in the restored cluster.
 *
 * A backup contains the schedule and retention as they were when it was taken;
 * a surviving witness knows of later changes.  The record contains no secrets,
 * only their marks.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "backup/backups.h"
#include "backup/kept_repositories.h"
#include "channel.h"
#include "lib/file.h"
#include "net/password.h"
#include "net/tls_stranger.h"
#include "new_cluster.h"

/* The file is in the data directory, so that every clone has it. */
#define FORMER_FILE "failoverd.former-backups"

/*
 * Returns the index of the repository that best matches the one restored from.
 * The new host may reach the repository under another name, or have a copy of
 * it.
 */
static size_t
find_restored(const json_t *list, const struct pgbackrest *repo)
{
	size_t i, best = 0, score, best_score = 0;
	char errmsg[ERRMSG_MAX];
	struct repository_location place;
	const json_t *one;

	json_array_foreach(list, i, one) {
		(void)repository_parse_location(json_text(one, "place"), &place,
		    errmsg);
		score = (size_t)((place.kind == LOCATION_STORE) ==
			    (repo->place.kind == LOCATION_STORE)) +
		    (strcmp(place.path, repo->place.path) == 0) +
		    (strcmp(place.host, repo->place.host) == 0) +
		    (strstr(repo->place.host, place.host) != NULL);
		if (score > best_score) {
			best = i;
			best_score = score;
		}
	}
	return best;
}

/*
 * Returns the location to use in `backup setup`.  A host such as
 * user@w1.example.org becomes w1, the name that add-witness gives it.
 */
static json_t *
place_for_setup(const struct pgbackrest *repo, const char *former)
{
	const char *at = strchr(repo->place.host, '@');
	const char *host = at != NULL ? at + 1 : repo->place.host;
	char errmsg[ERRMSG_MAX];
	struct repository_location place;

	if (repo->place.kind != LOCATION_STORE &&
	    repository_parse_location(former, &place, errmsg) == 0 &&
	    place.kind == LOCATION_HOST)
		return json_string(former);
	if (repo->place.kind != LOCATION_HOST)
		return control_text(repo->spec.place);
	return json_sprintf("%.*s:%s", (int)strcspn(host, "."), host,
	    repo->place.path);
}

static void
describe_restored(json_t *one, const struct pgbackrest *repo)
{
	json_t *options = json_deep_copy(json_object_get(repo->given,
	    "options"));

	/* These options were needed only for the restore. */
	json_object_del(options, "cmd-ssh");
	json_object_del(options, "host-port");
	json_object_del(options, "host-user");
	json_object_del(options, "process-max");
	json_object_set_new(one, "given_options", options);
	json_object_set_new(one, "given_place", control_text(repo->spec.place));
	json_object_set_new(one, "place",
	    place_for_setup(repo, json_text(one, "place")));
	json_object_set_new(one, "stanza", json_string(repo->spec.stanza));
	json_object_set_new(one, "mark",
	    json_sprintf("%016" PRIx64,
		secrets_mark(json_text(repo->given, "secret"))));
}

json_t *
former_backups_write(const struct catalog *catalog, const json_t *saved,
    int64_t saved_us)
{
	const struct pgbackrest *repo = &catalog->repo;
	const json_t *known = json_object_get(saved, "repositories");
	const size_t restored = find_restored(known, repo);
	json_t *list = json_pack("[{}]"), *one;
	char name[WAL_NAME_MAX], *text, *errmsg = repo->run->errmsg;
	size_t i;

	json_array_foreach(known, i, one)
		if (i == restored)
			json_object_update(json_array_get(list, 0), one);
		else
			json_array_append(list, one);
	describe_restored(json_array_get(list, 0), repo);
	text = json_line(json_pack("{s:O,s:I,s:O*,s:s}", "repositories", list,
	    "time_us", (json_int_t)saved_us, "members",
	    json_object_get(saved, "members"), "last_file",
	    wal_name(catalog_last_file(catalog),
		catalog->segments.segment_bytes, name)));
	fail(errmsg, "out of memory");
	if (text == NULL ||
	    file_write_text(PATH_JOIN(repo->run->conf.data_dir, FORMER_FILE),
		text, errmsg) != 0) {
		json_decref(list);
		list = NULL;
	}
	free(text);
	return list;
}

static json_t *
load(const char *dir, const char *name)
{
	json_t *object = json_load_file(PATH_JOIN(dir, name), 0, NULL);

	return object != NULL ? object : json_object();
}

json_t *
former_backups_read(const struct backup_run *run)
{
	return load(run->conf.data_dir, FORMER_FILE);
}

/* A new host may have the address and the name of a lost one, but not its key. */
const char *
former_running_node(const struct backup_run *run, const json_t *former)
{
	struct tls_stranger agent;
	const char *node;
	json_t *member;

	json_object_foreach(json_object_get(former, "members"), node, member)
		if (json_flag(member, "data") &&
		    tls_stranger_find(json_text(member, "address"), &agent) &&
		    strcmp(agent.node, node) == 0 &&
		    !channel_is_member_key(run, node, agent.key_hash))
			return node;
	return NULL;
}

json_t *
verb_kept(struct backup_run *run)
{
	return load(run->conf.state_dir, KEPT_DIRECTORY "/" KEPT_LIST);
}

static void
update_from_witness(struct backup_run *run, const char *node, json_t *former)
{
	json_auto_t *kept = verbs_ask(run, node,
	    &(struct backup_request){ .verb = VERB_KEPT });
	json_t *one, *newer;
	size_t i, j;

	if (json_number_of(kept, "time_us") >
		json_number_of(former, "time_us") &&
	    json_equal(json_object_get(kept, "system_identifier"),
		json_object_get(run->cluster, "system_identifier")))
		json_array_foreach(json_object_get(former, "repositories"), i,
		    one)
			json_array_foreach(json_object_get(kept,
					       "repositories"),
			    j, newer)
				if (strcmp(json_text(one, "place"),
					json_text(newer, "place")) == 0 &&
				    strcmp(json_text(one, "stanza"),
					json_text(newer, "stanza")) == 0)
					json_object_update(one, newer);
}

json_t *
verb_former(struct backup_run *run)
{
	json_t *former = former_backups_read(run), *one;
	char secret[REPOSITORY_SECRET_MAX];
	const char *node;
	size_t i;

	json_object_foreach(json_object_get(run->cluster, "members"), node, one)
		if (json_object_size(former) > 0 && !run_has_data(run, node))
			update_from_witness(run, node, former);
	json_array_foreach(json_object_get(former, "repositories"), i, one) {
		if (json_object_get(one, "options") == NULL)
			json_object_set_new(one, "options", json_object());
		json_object_update(json_object_get(one, "options"),
		    json_object_get(one, "given_options"));
		json_object_del(one, "given_options");
		/*
		 * Only the node that was restored has the repository's
		 * encryption key.
		 */
		if (run->caller != NULL ||
		    backups_read_secret(&run->conf,
			strtoull(json_text(one, "mark"), NULL, 16), secret,
			run->errmsg) != 0)
			json_object_del(one, "mark");
	}
	explicit_bzero(secret, sizeof(secret));
	return former;
}
