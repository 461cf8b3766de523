/*
 * work_host_files.c - preserves the host's own files during a new clone.
 *
 * MARKER_HOST_FILES records the progress.  Its lines hold the state, the
 * directory that had the files, the directory where they are kept meanwhile,
 * and the rule that selects them.  Files of a partial copy must never be
 * mistaken for the host's.
 */
#include "work_host_files.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/fail.h"
#include "lib/file.h"
#include "lib/log.h"
#include "lib/marker.h"
#include "postgres/postgres_host_files.h"
#include "postgres/postgres_others.h"

/*
 * The host's files are in their original directory ("home"), or are being moved
 * out of it.
 */
#define AT_HOME "at-home"
#define WAITING "waiting" /* all the files are in "place" */
/*
 * The copy's versions of the host's files have been removed, and the host's
 * files are being moved back.
 */
#define RETURNING "returning"

#define RECORD_MAX (DATA_RULE_MAX + 2 * CONF_PATH_MAX + 32)
/* Free space that must remain on a disk to which the host's files are moved. */
#define ROOM_BYTES (UINT64_C(64) << 20)

struct host_files_record {
	char state[16]; /* "" if there is no record */
	char home[CONF_PATH_MAX];
	char place[CONF_PATH_MAX];
	struct data_rule rule;
};

static bool
is_in(const struct host_files_record *record, const char *state)
{
	return strcmp(record->state, state) == 0;
}

static const char *
take_line(const char *text, char *line, size_t size)
{
	const size_t len = strcspn(text, "\n");

	snprintf(line, size, "%.*s", (int)len, text);
	return text[len] == '\0' ? text + len : text + len + 1;
}

static int
read_record(const struct postgres *pg, struct host_files_record *record,
    char *errmsg)
{
	char text[RECORD_MAX];
	const int result = marker_read(pg->state_dir, MARKER_HOST_FILES, text,
	    sizeof(text), errmsg);
	const char *rest;

	memset(record, 0, sizeof(*record));
	if (result != 0)
		return result == FILE_MISSING ? 0 : -1;
	rest = take_line(text, record->state, sizeof(record->state));
	rest = take_line(rest, record->home, sizeof(record->home));
	rest = take_line(rest, record->place, sizeof(record->place));
	memcpy(record->rule.text, rest, strnlen(rest, DATA_RULE_MAX - 1));
	if (record->home[0] != '/' || record->place[0] != '/')
		return fail(errmsg, "file \"%s\" is damaged",
		    MARKER_PATH(pg->state_dir, MARKER_HOST_FILES));
	return 0;
}

static int
write_record(const struct postgres *pg, struct host_files_record *record,
    const char *state, char *errmsg)
{
	char text[RECORD_MAX];

	snprintf(record->state, sizeof(record->state), "%s", state);
	snprintf(text, sizeof(text), "%s\n%s\n%s\n%s", record->state,
	    record->home, record->place, record->rule.text);
	return marker_write(pg->state_dir, MARKER_HOST_FILES, text, errmsg);
}

int
host_files_write_rule(const struct postgres *pg, char *errmsg)
{
	struct data_rule rule;

	if (host_files_read_rule(pg, &rule, errmsg) != 0)
		return -1;
	return marker_write(pg->state_dir, MARKER_DATA_RULE, rule.text, errmsg);
}

/*
 * Prefers a directory next to the data directory, because the files can then be
 * moved by a rename, which also preserves their owners.
 */
static int
choose_place(const struct postgres *pg, uint64_t bytes,
    char place[CONF_PATH_MAX], char *errmsg)
{
	char parent[CONF_PATH_MAX];
	struct stat data, there;
	uint64_t room;

	if (postgres_aside_path(pg, MARKER_HOST_FILES, place, errmsg) != 0)
		return -1;
	file_directory_of(place, parent, sizeof(parent));
	if (stat(pg->data_dir, &data) != 0)
		return file_fail(errmsg, "stat", pg->data_dir);
	if (access(parent, W_OK) == 0 && access(place, F_OK) != 0 &&
	    stat(parent, &there) == 0 && there.st_dev == data.st_dev)
		return 0;
	if (stat(pg->state_dir, &there) == 0 && there.st_dev != data.st_dev &&
	    file_free_space(pg->state_dir, &room, NULL, NULL) == 0 &&
	    room < bytes + ROOM_BYTES)
		return fail(errmsg,
		    "\"%s\" does not have enough free space for the %llu bytes "
		    "of logs and other host files in the data directory; move "
		    "large files out of the data directory",
		    pg->state_dir, (unsigned long long)bytes);
	return path_store(place, pg->state_dir, MARKER_HOST_FILES, errmsg);
}

int
host_files_note(const struct postgres *pg, const char *suffix, char *errmsg)
{
	struct host_files_record record;
	uint64_t bytes;
	int count;

	if (host_files_forget(pg, errmsg) != 0 ||
	    read_record(pg, &record, errmsg) != 0 ||
	    (is_in(&record, "") &&
		host_files_read_rule(pg, &record.rule, errmsg) != 0))
		return -1;
	count = host_files_count(&record.rule, pg->data_dir, &bytes, errmsg);
	if (count <= 0)
		return count;
	if (is_in(&record, "") &&
	    choose_place(pg, bytes, record.place, errmsg) != 0)
		return -1;
	if (suffix == NULL)
		memcpy(record.home, pg->data_dir, sizeof(record.home));
	else if (postgres_aside_path(pg, suffix, record.home, errmsg) != 0)
		return -1;
	else if (access(record.home, F_OK) == 0)
		return fail(errmsg,
		    "an earlier data directory already exists at \"%s\"",
		    record.home);
	return write_record(pg, &record, AT_HOME, errmsg);
}

int
host_files_take(const struct postgres *pg, bool is_marked, char *errmsg)
{
	struct host_files_record record;
	bool is_aside;

	if (read_record(pg, &record, errmsg) != 0)
		return -1;
	/*
	 * Files that were returned to an unfinished copy are moved out again.
	 */
	if (is_in(&record, RETURNING) && is_marked) {
		memcpy(record.home, pg->data_dir, sizeof(record.home));
		if (host_files_return(pg, errmsg) < 0 ||
		    write_record(pg, &record, AT_HOME, errmsg) != 0)
			return -1;
	}
	if (!is_in(&record, AT_HOME))
		return 0;
	is_aside = strcmp(record.home, pg->data_dir) != 0;
	if (is_aside ? access(record.home, F_OK) != 0 : !is_marked)
		return 0;
	if (host_files_move(&record.rule, record.home, record.place, errmsg) !=
		0 ||
	    write_record(pg, &record, WAITING, errmsg) != 0)
		return -1;
	log_info("clone",
	    "this host's configuration, logs and other files are kept in "
	    "\"%s\" until the copy is complete",
	    record.place);
	if (is_aside)
		host_files_copy_small(&record.rule, record.place, record.home);
	return 0;
}

int
host_files_return(const struct postgres *pg, char *errmsg)
{
	struct host_files_record record;

	if (read_record(pg, &record, errmsg) != 0)
		return -1;
	if (is_in(&record, "") ||
	    (is_in(&record, AT_HOME) && access(record.place, F_OK) != 0))
		return 0;
	if (is_in(&record, WAITING) && data_rule_is_configured(&record.rule) &&
	    host_files_remove(&record.rule, pg->data_dir, errmsg) != 0)
		return -1;
	if (write_record(pg, &record, RETURNING, errmsg) != 0 ||
	    host_files_move(&record.rule, record.place, pg->data_dir, errmsg) !=
		0)
		return -1;
	(void)rmdir(record.place);
	return 1;
}

int
host_files_forget(const struct postgres *pg, char *errmsg)
{
	struct host_files_record record;

	if (read_record(pg, &record, errmsg) != 0)
		return -1;
	if (is_in(&record, "") || (rmdir(record.place) != 0 && errno != ENOENT))
		return 0;
	return marker_remove(pg->state_dir, MARKER_HOST_FILES, errmsg);
}
