/*
 * catalog.c - lists the backups and the archived WAL of a repository.
 *
 * The WAL is taken from the actual file names, because pgBackRest's own summary
 * does not show gaps.
 */
#include "catalog.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/backup_outcome.h"
#include "core/mutant.h"
#include "lib/allocate.h"
#include "owner.h"

#define SEGMENT_NAME_LEN    24
#define USUAL_SEGMENT_BYTES (UINT32_C(16) * 1024 * 1024)

static const json_t *
below(const json_t *object, const char *key)
{
	return json_object_get(object, key);
}

/*
 * Guesses the WAL segment size: for every backup, the name of the first WAL
 * file must match the start LSN.
 */
static uint32_t
guess_segment_bytes(const json_t *backups)
{
	uint32_t bytes = USUAL_SEGMENT_BYTES, tries;
	struct wal_range file;
	const json_t *one;
	lsn_t start;
	size_t i;

	for (tries = 0; tries < 32; bytes = UINT32_C(1) << tries++) {
		json_array_foreach(backups, i, one)
			if (lsn_parse(json_text(below(one, "lsn"), "start"),
				&start) == 0 &&
			    (!wal_is_segment_size(bytes) ||
				wal_parse_name(json_text(below(one, "archive"),
						   "start"),
				    bytes, &file) != WAL_SEGMENT ||
				file.from.value !=
				    wal_segment_begin(start, bytes).value))
				break;
		if (i == json_array_size(backups))
			return bytes;
	}
	return USUAL_SEGMENT_BYTES;
}

/* Returns false for an offline backup, which has no WAL. */
static bool
read_backup(const json_t *one, uint32_t segment_bytes, struct backup *backup)
{
	const json_t *files = below(one, "archive"), *info = below(one, "info");
	struct wal_range first, last;

	if (wal_parse_name(json_text(files, "start"), segment_bytes, &first) !=
		WAL_SEGMENT ||
	    wal_parse_name(json_text(files, "stop"), segment_bytes, &last) !=
		WAL_SEGMENT)
		return false;
	snprintf(backup->label, sizeof(backup->label), "%s",
	    json_text(one, "label"));
	snprintf(backup->kind, sizeof(backup->kind), "%s",
	    json_text(one, "type"));
	snprintf(backup->node, sizeof(backup->node), "%s",
	    json_text(below(one, "annotation"), "node"));
	backup->begun_us = json_number_of(below(one, "timestamp"), "start") *
	    SECOND_US;
	/* pgBackRest truncates the time to whole seconds. */
	backup->ready_us = (json_number_of(below(one, "timestamp"), "stop") +
			       1) *
	    SECOND_US;
	backup->bytes = json_number_of(info, "size");
	backup->stored_bytes = json_number_of(below(info, "repository"),
	    "delta");
	backup->damaged = json_is_true(below(one, "error"));
	backup->timeline = last.timeline;
	backup->start = first.from;
	if (lsn_parse(json_text(below(one, "lsn"), "stop"), &backup->stop) != 0)
		backup->stop = last.to;
	return true;
}

/* Returns the database that repo.database asks for, or NULL. */
static const json_t *
choose_database(struct catalog *catalog, const json_t *list)
{
	const json_t *db = NULL;

	for (size_t i = 0; i < json_array_size(list); i++) {
		catalog->previous_database = json_number_of(db, "id");
		db = json_array_get(list, i);
		catalog->database = json_number_of(db, "id");
		if (catalog->database == catalog->repo.database)
			return db;
	}
	return catalog->repo.database == 0 ? db : NULL;
}

static uint64_t
cluster_identifier(const struct catalog *catalog, const char *key)
{
	return strtoull(json_text(catalog->repo.run->cluster, key), NULL, 10);
}

/* Returns the ID of the stanza's last database that is this cluster's, or 0. */
static json_int_t
find_own_database(const struct catalog *catalog, const json_t *list)
{
	for (size_t i = json_array_size(list); i-- > 0;) {
		const json_t *db = json_array_get(list, i);
		const uint64_t id = (uint64_t)json_number_of(db, "system-id");

		if (id == cluster_identifier(catalog, "system_identifier") ||
		    id == cluster_identifier(catalog, "previous_identifier"))
			return json_number_of(db, "id");
	}
	return 0;
}

static int
read_stanza(struct catalog *catalog, const json_t *stanza)
{
	const json_t *db = choose_database(catalog, below(stanza, "db"));
	const json_t *backups = below(stanza, "backup"), *one;
	struct backup_run *run = catalog->repo.run;
	size_t i;

	catalog->exists = db != NULL;
	catalog->count = 0;
	catalog->is_own = find_own_database(catalog, below(stanza, "db")) !=
		0 ||
	    RULE_OFF("backup-foreign-stanza");
	catalog->system_identifier = (uint64_t)json_number_of(db, "system-id");
	catalog->major = (unsigned)strtoul(json_text(db, "version"), NULL, 10);
	snprintf(catalog->directory, sizeof(catalog->directory), "%.8s-%d",
	    json_text(db, "version"), (int)json_number_of(db, "id"));
	catalog->segments.segment_bytes = (uint32_t)json_number_of(run->cluster,
	    "segment_bytes");
	if (catalog->segments.segment_bytes == 0)
		catalog->segments.segment_bytes = guess_segment_bytes(backups);
	catalog->backups = calloc(json_array_size(backups) + 1,
	    sizeof(*catalog->backups));
	if (catalog->backups == NULL)
		return fail(run->errmsg, "out of memory");
	json_array_foreach(backups, i, one)
		if (json_number_of(below(one, "database"), "id") ==
			json_number_of(db, "id") &&
		    read_backup(one, catalog->segments.segment_bytes,
			&catalog->backups[catalog->count]))
			catalog->count++;
	return 0;
}

/* ---- the archive ---- */

/*
 * Parses an archived file's name, such as "00000002.history" or
 * "0000000100000000/000000010000000000000002-CHECKSUM.zst".
 */
static bool
read_name(char *path, uint32_t segment_bytes, struct wal_range *file)
{
	char *name = strrchr(path, '/') != NULL ? strrchr(path, '/') + 1 : path;
	const size_t len = strlen(name);

	if (len > strlen(".tmp") &&
	    strcmp(name + len - strlen(".tmp"), ".tmp") == 0)
		return false;
	if (len <= SEGMENT_NAME_LEN || name[SEGMENT_NAME_LEN] != '-')
		return wal_parse_name(name, segment_bytes, file) == WAL_HISTORY;
	name[SEGMENT_NAME_LEN] = '\0';
	return wal_parse_name(name, segment_bytes, file) == WAL_SEGMENT;
}

static int
read_segments(struct catalog *catalog, char *names, bool with_segments)
{
	struct archived_segments *segments = &catalog->segments;
	size_t count = 0, room = 1, i;
	char *line;

	for (line = names; *line != '\0'; line++)
		room += *line == '\n';
	segments->ranges = calloc(room, sizeof(*segments->ranges));
	if (segments->ranges == NULL)
		return fail(catalog->repo.run->errmsg, "out of memory");
	while ((line = strsep(&names, "\n")) != NULL) {
		uint32_t timeline = 0;

		/* A directory of segments is named after their timeline. */
		if (!with_segments && strlen(line) == DIRECTORY_NAME_LEN &&
		    strspn(line, "0123456789ABCDEF") == DIRECTORY_NAME_LEN)
			timeline = (uint32_t)(strtoull(line, NULL, 16) >> 32);
		if (timeline > catalog->newest)
			catalog->newest = timeline;
		count += read_name(line, segments->segment_bytes,
		    &segments->ranges[count]);
	}
	qsort(segments->ranges, count, sizeof(*segments->ranges),
	    wal_range_compare);
	for (i = 0; i < count; i++) {
		if (segments->ranges[i].timeline > catalog->newest)
			catalog->newest = segments->ranges[i].timeline;
		if (segments->count == 0 ||
		    !wal_range_join(&segments->ranges[segments->count - 1],
			segments->ranges[i]))
			segments->ranges[segments->count++] =
			    segments->ranges[i];
	}
	return 0;
}

static int
read_catalog(struct catalog *catalog, bool with_segments)
{
	json_auto_t *info = pgbackrest_info(&catalog->repo);
	char *names;
	int result;

	free(catalog->backups);
	free(catalog->segments.ranges);
	*catalog = (struct catalog){ .repo = catalog->repo };
	if (info == NULL)
		return -1;
	if (!with_segments)
		catalog->repo.database = find_own_database(catalog,
		    below(json_array_get(info, 0), "db"));
	if (read_stanza(catalog, json_array_get(info, 0)) != 0)
		return -1;
	if (!catalog->exists || (!with_segments && !catalog->is_own))
		return 0;
	names = pgbackrest_list(&catalog->repo, catalog->directory,
	    with_segments);
	result = names != NULL ? read_segments(catalog, names, with_segments) :
				 -1;
	free(names);
	return result;
}

int
catalog_read(struct catalog *catalog)
{
	return read_catalog(catalog, true);
}

int
catalog_read_timelines(struct catalog *catalog)
{
	return read_catalog(catalog, false);
}

struct wal_range
catalog_last_file(const struct catalog *catalog)
{
	const struct archived_segments *all = &catalog->segments;

	return all->count == 0 ?
	    wal_history(0) :
	    wal_last_file(all->ranges[all->count - 1], all->segment_bytes);
}

int
catalog_open(struct backup_run *run, size_t number, struct catalog *catalog)
{
	if (pgbackrest_open(run, number, &catalog->repo) != 0 ||
	    catalog_read(catalog) != 0)
		return -1;
	return catalog->exists ?
	    0 :
	    run_fail_hint(run,
		"Check that the repository's disk is mounted. If it was "
		"emptied, run \"failoverctl backup setup\" again.",
		"%s" OUTCOME_NO_STANZA "\"%s\"", catalog->repo.spec.place,
		catalog->repo.spec.stanza);
}

int
catalog_open_own(struct backup_run *run, struct catalog *catalog)
{
	if (catalog_open(run, (size_t)run->request.number, catalog) != 0)
		return -1;
	if (catalog->is_own)
		return owner_check(&catalog->repo) == 0 ? 0 : -1;
	return fail(run->errmsg,
	    "stanza \"%s\" contains backups of another database; mount the "
	    "right disk, or run \"failoverctl backup setup%s\" with a new "
	    "--stanza",
	    catalog->repo.spec.stanza,
	    run->request.number != 0 ? " --also" : "");
}

int
catalog_read_previous(struct catalog *catalog)
{
	if (catalog->previous_database == 0)
		return 0;
	catalog->repo.database = catalog->previous_database;
	return catalog_read(catalog) == 0 ? catalog->exists : -1;
}

bool
catalog_is_of_other_version(const struct catalog *catalog)
{
	const json_int_t major = json_number_of(catalog->repo.run->cluster,
	    "major");

	if (!catalog->exists || major == 0)
		return false;
	if (major != catalog->major)
		return true;
	/* Each attempt at an upgrade has a system identifier of its own. */
	return !RULE_OFF("backup-other-attempt") &&
	    catalog->system_identifier !=
	    cluster_identifier(catalog, "system_identifier");
}
