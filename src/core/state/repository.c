/*
 * repository.c - parses repository locations and looks up repositories in the
 * replicated state.  Nothing here changes the state.
 */
#include "core/repository.h"

#include <string.h>

#include "core/shorten.h"
#include "core/state.h"

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

static int
refuse(const char *why, char *errmsg)
{
	/* The location is not quoted, because a wrong one may have a key in it. */
	shorten_format(errmsg, ERRMSG_MAX, "invalid repository: %s", why);
	return -1;
}

/* pgBackRest puts the location between quotes without escaping anything. */
static bool
is_plain(const char *text)
{
	for (; *text != '\0'; text++)
		if ((unsigned char)*text < ' ' || strchr("\"\\", *text) != NULL)
			return false;
	return true;
}

static bool
read_type(const char *text, size_t len, struct repository_location *place)
{
	static const char *const types[] = { "s3", "azure", "gcs", "sftp" };
	size_t i;

	if (len == 2 && strncmp(text, "gs", len) == 0) {
		text = "gcs";
		len = 3;
	}
	for (i = 0; i < sizeof(types) / sizeof(types[0]); i++)
		if (strlen(types[i]) == len &&
		    strncmp(text, types[i], len) == 0) {
			memcpy(place->type, text, len);
			return true;
		}
	return false;
}

/* Copies a path, removing repeated and trailing slashes. */
static void
copy_path(const char *from, char *path)
{
	size_t len = 0;

	for (; *from != '\0'; from++)
		if (*from != '/' || (from[1] != '/' && from[1] != '\0'))
			path[len++] = *from;
	if (len == 0)
		path[len++] = '/';
	path[len] = '\0';
}

int
repository_parse_location(const char *text, struct repository_location *place,
    char *errmsg)
{
	const size_t before = strcspn(text, "/");
	const char *host = text, *path = text + before;
	size_t host_len = before > 0 ? before - 1 : 0;

	memset(place, 0, sizeof(*place));
	if (strlen(text) > PLACE_MAX_LEN || !is_plain(text))
		return refuse(
		    "it is too long, or contains a double quote, a backslash "
		    "or a control character",
		    errmsg);
	if (*path != '/' || (before > 0 && text[host_len] != ':'))
		return refuse(
		    "use NODE:/directory, /directory or s3://bucket/path",
		    errmsg);
	place->kind = before == 0 ? LOCATION_MOUNTED : LOCATION_HOST;
	if (before > 0 && path[1] == '/') {
		if (!read_type(text, host_len, place))
			return refuse(
			    "the supported storage types are s3, azure, gcs "
			    "and sftp; set an endpoint with --option "
			    "s3-endpoint=HOST",
			    errmsg);
		place->kind = LOCATION_STORE;
		host = path + 2;
		host_len = strcspn(host, "/");
		path = host + host_len;
	}
	memcpy(place->host, host, host_len);
	if (place->kind != LOCATION_MOUNTED &&
	    (host_len == 0 || host[0] == '-' ||
		strspn(place->host, LETTERS "-_.@") != host_len))
		return refuse("the host or bucket name is not valid", errmsg);
	copy_path(path, place->path);
	if (place->kind != LOCATION_STORE && place->path[1] == '\0')
		return refuse("the root directory cannot be used", errmsg);
	return 0;
}

bool
repository_is_stanza(const char *name)
{
	const size_t len = strlen(name);

	return len > 0 && len <= STANZA_MAX_LEN &&
	    strchr("-.", *name) == NULL && strspn(name, LETTERS "-_.") == len;
}

bool
repository_is_set(const struct state *state, unsigned number)
{
	return number < REPOSITORIES_MAX &&
	    state->repositories[number].spec.place[0] != '\0';
}

const struct member *
repository_host(const struct state *state, unsigned number)
{
	char errmsg[ERRMSG_MAX];
	struct repository_location place;

	if (!repository_is_set(state, number) ||
	    repository_parse_location(state->repositories[number].spec.place,
		&place, errmsg) != 0 ||
	    place.kind != LOCATION_HOST)
		return NULL;
	return state_member_named(state, place.host);
}

/*
 * Copying resumes earlier if a later epoch branched before the copied position.
 */
lsn_t
repository_to_feed(const struct state *state, struct position fed)
{
	const uint32_t bytes = state->archived.segment_bytes;
	const struct reign *reign;
	uint32_t i;

	if (!lsn_is_known(fed.lsn) || bytes == 0)
		return state->archived.from;
	for (i = 0; i < state->reign_count; i++) {
		reign = &state->reigns[i];
		if (reign->epoch > fed.epoch &&
		    lsn_is_known(reign->begin_lsn) &&
		    reign->begin_lsn.value < fed.lsn.value)
			fed.lsn = wal_segment_begin(reign->begin_lsn, bytes);
	}
	return fed.lsn;
}

const char *
backup_job_name(unsigned backup_job)
{
	static const char *const names[BACKUP_JOB_COUNT] = { "nothing",
		"full backup", "incremental backup", "test of a restore",
		"walk through the repository" };

	return names[backup_job < BACKUP_JOB_COUNT ? backup_job :
						     BACKUP_JOB_NONE];
}

const char *
backup_job_text(unsigned backup_job)
{
	if (backup_job == BACKUP_JOB_TEST)
		return "restore test";
	return backup_job == BACKUP_JOB_VERIFY ? "repository verification" :
						 backup_job_name(backup_job);
}
