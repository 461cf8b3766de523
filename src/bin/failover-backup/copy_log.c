/*
 * copy_log.c - reads the server log of a restored copy to find out how far
 * recovery has got, why the server exited, and whether the cause can be fixed.
 */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "copy.h"
#include "core/wal_file.h"
#include "lib/child_process.h"

#define TAIL_SIZE  16384
#define FULL_BYTES (INT64_C(1024) * 1024)

/* Returns the end of the server log, or "" if there is no log. */
static char *
read_tail(const struct restored_copy *copy, char tail[TAIL_SIZE])
{
	char *text = child_read_log(PATH_JOIN(copy->place.dir, COPY_LOG), 0,
	    TAIL_SIZE - 1);

	snprintf(tail, TAIL_SIZE, "%s", text != NULL ? text : "");
	free(text);
	return tail;
}

/* Returns the text after the last occurrence of words in log, or NULL. */
static const char *
after_last(const char *log, const char *words)
{
	const char *found = NULL;

	while ((log = strstr(log, words)) != NULL)
		found = log += strlen(words);
	return found;
}

/* Copies text up to the next quotation mark. */
static char *
copy_quoted(const char *text, char name[PATH_BUFFER_SIZE])
{
	path_format(name, "%.*s", (int)strcspn(text, "\"\n"), text);
	return name;
}

/* ---- the progress of recovery ---- */

lsn_t
copy_log_position(const struct restored_copy *copy, uint64_t segment_bytes)
{
	char tail[TAIL_SIZE], name[PATH_BUFFER_SIZE];
	const char *at = after_last(read_tail(copy, tail),
	    "restored log file \"");
	struct wal_range file;

	if (at == NULL ||
	    wal_parse_name(copy_quoted(at, name), segment_bytes, &file) !=
		WAL_SEGMENT)
		return (lsn_t){ 0 };
	return file.from;
}

/*
 * PostgreSQL logs the time as "2026-03-01 02:30:07.25+05:30", regardless of
 * DateStyle.
 */
int64_t
copy_log_last_commit_us(const struct restored_copy *copy)
{
	char tail[TAIL_SIZE];
	const char *at = after_last(read_tail(copy, tail),
	    "last completed transaction was at log time ");
	struct tm tm = { 0 }, zone = { 0 };
	int64_t fraction_us = 0, digit_us = SECOND_US;

	if (at == NULL || (at = strptime(at, "%Y-%m-%d %H:%M:%S", &tm)) == NULL)
		return 0;
	if (*at == '.')
		while (isdigit((unsigned char)*++at))
			fraction_us += (*at - '0') * (digit_us /= 10);
	if (strptime(at, "%z", &zone) == NULL)
		return 0;
	return (timegm(&tm) - zone.tm_gmtoff) * SECOND_US + fraction_us;
}

/* ---- why the server exited ---- */

int
copy_log_explain_exit(struct restored_copy *copy)
{
	const int64_t room = free_bytes(copy->place.dir);
	char log[TAIL_SIZE];

	/* Replay also recreates a tablespace that was dropped during the backup. */
	copy->blocked = strstr(read_tail(copy, log), "Tablespace/CREATE: ") !=
		NULL ||
	    strstr(log, "could not create directory \"pg_tblspc/") != NULL ||
	    strstr(log, "could not create missing directory") != NULL;
	/*
	 * The log is on the same disk, so a full disk may have prevented the
	 * message.
	 */
	if (strstr(log, strerror(ENOSPC)) != NULL ||
	    (room >= 0 && room < FULL_BYTES))
		return fail(copy->run->errmsg,
		    "the disk of \"%s\" is full; free some space, or choose "
		    "another location with --data-dir",
		    copy->place.dir);
	return run_prefix_error(copy->run,
	    "the server of the restored copy exited");
}

/* ---- fixing the cause ---- */

/*
 * Removes the settings that PostgreSQL rejected.  A backup may contain a typo
 * that no restart has revealed yet, or a locale that is missing on this host.
 */
static bool
drop_refused_parameters(struct restored_copy *copy, const char *log)
{
	static const char words[] = "parameter \"";
	char name[PATH_BUFFER_SIZE];
	bool dropped = false;

	while ((log = strstr(log, words)) != NULL) {
		copy_quoted(log += strlen(words), name);
		for (char *at = name; *at != '\0'; at++)
			*at = (char)tolower((unsigned char)*at);
		if (json_object_del(copy->settings, name) != 0)
			continue;
		copy_note(copy,
		    "the backup's setting %s is invalid on this host and was "
		    "left out",
		    name);
		dropped = true;
	}
	return dropped;
}

/*
 * Removes a preloaded library that cannot be loaded.  This is safe, because
 * recovery stops if the WAL has records that need the library.
 */
static bool
drop_missing_library(struct restored_copy *copy, const char *log)
{
	const char *at = after_last(log, "FATAL:  could not access file \"");
	char name[PATH_BUFFER_SIZE];

	if (at == NULL)
		at = after_last(log, "FATAL:  could not load library \"");
	if (at == NULL ||
	    !copy_settings_drop_library(copy, copy_quoted(at, name)))
		return false;
	copy_note(copy, "library %s cannot be loaded on %s and was left out",
	    name, copy->run->conf.node);
	return true;
}

/*
 * On a new host, a tablespace that the WAL creates goes to its original path.
 */
static bool
make_tablespace_directory(struct restored_copy *copy, const char *log)
{
	const char *at = after_last(log, "FATAL:  directory \"");
	char path[PATH_BUFFER_SIZE];
	const char *const argv[] = { "mkdir", "-p", "--", path, NULL };

	return at != NULL && access(copy_quoted(at, path), F_OK) != 0 &&
	    program_run(copy->run, argv, NULL) == 0;
}

bool
copy_log_fix_cause(struct restored_copy *copy)
{
	char log[TAIL_SIZE], errmsg[ERRMSG_MAX];
	struct postgres_control control;

	if (strstr(read_tail(copy, log), "\" contains errors") != NULL)
		return drop_refused_parameters(copy, log);
	/* These two limits may have been raised after the backup. */
	if (strstr(log, "could not find free replication state") != NULL)
		return copy_settings_allow_more_origins(copy);
	if (strstr(log, "maximum number of prepared transactions") != NULL)
		return postgres_read_control(&copy->place.pg, &control,
			   errmsg) == 0 &&
		    copy_settings_raise(copy, &control);
	if (copy->blocked && !copy->beside)
		return make_tablespace_directory(copy, log);
	return drop_missing_library(copy, log);
}
