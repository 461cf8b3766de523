/*
 * check_source.c - has this host what the data of the source need: room for
 * all of them, locales, time zones, libraries?
 *
 * What the source is like comes with the request ("facts"); what it does not
 * say is not checked.  Must never change anything on the host.
 */
#include "check.h"
#include "config.h"
#include "core/typed.h"

#include <inttypes.h>
#include <locale.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/directory.h"
#include "lib/json_text.h"

#define SPARE_BYTES	(UINT64_C(64) << 20)
#define MB		1048576.0
#define PLACES_MAX	256
#define CLOCK_FAIL_S	300
#define CLOCK_WARN_S	2
#define COPY_SENDERS	2	/* pg_basebackup: data and WAL */

/* ---- room ---- */

/* What goes to one file system. */
struct place {
	dev_t device;
	char dir[CONF_PATH_MAX];	/* one that exists there */
	uint64_t needed;
};

struct places {
	unsigned count;
	struct place place[PLACES_MAX];
};

static void
add_place(struct places *places, const char *path, uint64_t bytes)
{
	const char *dir = PATH_EXISTING(path);
	struct stat st;
	unsigned i;

	if (stat(dir, &st) != 0)
		return;
	for (i = 0; i < places->count; i++)
		if (places->place[i].device == st.st_dev)
			break;
	if (i == PLACES_MAX)
		return;
	if (i == places->count) {
		places->count++;
		places->place[i].device = st.st_dev;
		snprintf(places->place[i].dir, CONF_PATH_MAX, "%s", dir);
		places->place[i].needed = SPARE_BYTES;
	}
	places->place[i].needed += bytes + bytes / 10;
}

static void
check_place(const struct job *job, const struct place *place,
    struct findings *findings)
{
	char errmsg[ERRMSG_MAX];
	uint64_t free_bytes;

	if (file_free_space(place->dir, &free_bytes, NULL, errmsg) != 0)
		finding_fail(findings, NULL, "%s", errmsg);
	else if (free_bytes < place->needed)
		finding_fail(findings, job->by_agent ? "Free some disk space." :
		    "Free some disk space, or specify "
		    "directories on another file system with --data-dir, "
		    "--wal-dir or --tablespace-mapping.",
		    "\"%s\" has %.0f MB free, but the "
		    "copy needs %.0f MB", place->dir,
		    (double)free_bytes / MB, (double)place->needed / MB);
	else
		finding_pass(findings, "\"%s\" has %.0f MB free, the copy "
		    "needs %.0f MB", place->dir, (double)free_bytes / MB,
		    (double)place->needed / MB);
}

static uint64_t
bytes_of(const json_t *object, const char *key)
{
	double bytes = json_number_value(json_object_get(object, key));

	return bytes > 0 && bytes < 1e18 ? (uint64_t)bytes : 0;
}

/* A directory beside the data directory must be empty, or be made. */
static void
check_empty(const char *what, const char *option, const char *path,
    const struct job *job, struct findings *findings)
{
	char quoted[CONF_PATH_MAX];
	const char *dir = PATH_EXISTING(path);
	char hint[CONF_PATH_MAX + 160];
	int count = directory_count(path, MATCH_VISIBLE);

	snprintf(hint, sizeof(hint), "%s, or as root run \"install -d -o "
	    "postgres -g postgres -m 700 %s\".", job->by_agent ?
	    "Move its contents away" :
	    PATH_FORMAT("Specify another directory with %s", option),
	    typed_quote(path, quoted, sizeof(quoted)));
	if (count > 0 && !job->resumed)
		finding_fail(findings, hint, "%s \"%s\" is not empty", what,
		    path);
	else if (count < 0 && access(path, F_OK) == 0)
		finding_fail(findings, hint, "%s \"%s\" cannot be read", what,
		    path);
	else if (access(dir, W_OK | X_OK) != 0)
		finding_fail(findings, hint, "%s \"%s\": this user cannot "
		    "write to \"%s\"", what, path, dir);
	else
		finding_pass(findings, "%s \"%s\" can be used", what, path);
}

static void
check_space(const struct job *job, struct findings *findings)
{
	const json_t *tablespaces = json_object_get(job->facts, "tablespaces");
	const char *wal_dir = job->copy.wal_dir;
	uint64_t data = bytes_of(job->facts, "data_bytes"), there;
	uint64_t wal = bytes_of(job->facts, "wal_bytes");
	struct places places = { 0 };
	const json_t *entry;
	char path[CONF_PATH_MAX];
	size_t i;

	json_array_foreach(tablespaces, i, entry) {
		if (job_tablespace(job, entry, path) != 0)
			continue;
		there = bytes_of(entry, "bytes");
		data -= there < data ? there : data;
		add_place(&places, path, there);
		check_empty("tablespace directory",
		    "--tablespace-mapping OLD=NEW", path, job, findings);
	}
	if (wal_dir[0] != '\0') {
		add_place(&places, wal_dir, wal);
		check_empty("WAL directory", "--wal-dir", wal_dir, job,
		    findings);
	} else
		data += wal;
	add_place(&places, job->conf.data_dir, data);
	for (i = 0; i < places.count; i++)
		check_place(job, &places.place[i], findings);
}

/* A mapping of what is no tablespace is a slip of the pen. */
static void
check_mappings(const struct job *job, struct findings *findings)
{
	const json_t *tablespaces = json_object_get(job->facts, "tablespaces");
	const json_t *entry;
	const char *old;
	json_t *new;
	size_t i;

	if (tablespaces == NULL)
		return;
	json_object_foreach(job->copy.tablespaces, old,
	    new) {
		json_array_foreach(tablespaces, i, entry)
			if (strcmp(json_text(entry, "location"), old) == 0)
				break;
		if (i == json_array_size(tablespaces))
			finding_fail(findings, "Run \\db in psql on the source "
			    "to list the tablespace locations.",
			    "\"%s\" is not the "
			    "location of a tablespace on the source", old);
	}
}

/* ---- what the system of this host has to know ---- */

static void
check_locales(const struct job *job, struct findings *findings)
{
	const json_t *entry;
	size_t i;

	json_array_foreach(json_object_get(job->facts, "locales"), i, entry) {
		const char *name = json_string_value(entry);
		locale_t locale;

		if (name == NULL || name[0] == '\0')
			continue;
		locale = newlocale(LC_ALL_MASK, name, (locale_t)0);
		if (locale == (locale_t)0) {
			finding_fail(findings, "As root run \"dpkg-reconfigure "
			    "locales\" on Debian, or \"localedef\" on other "
			    "systems.", "locale \"%s\", which a database "
			    "on the source uses, is not available on this host",
			    name);
			continue;
		}
		finding_pass(findings, "locale \"%s\" is available", name);
		freelocale(locale);
	}
}

static bool
has_zone(const char *bin_dir, const char *name)
{
	static const char *const below[] = { "/usr/share/zoneinfo",
	    "share/timezone", "share/postgresql/timezone" };
	char path[PATH_BUFFER_SIZE];

	for (size_t i = 0; i < sizeof(below) / sizeof(below[0]); i++)
		if (access(PATH_JOIN(path_from(path, PATH_JOIN(bin_dir, ".."),
		    below[i]), name), R_OK) == 0)
			return true;
	return false;
}

static void
check_zones(const struct job *job, const char *bin_dir,
    struct findings *findings)
{
	const json_t *entry;
	size_t i;

	json_array_foreach(json_object_get(job->facts, "timezones"), i,
	    entry) {
		const char *name = json_string_value(entry);

		/* Only names have a file; "<+02>-02" and the like do not. */
		if (name == NULL || strchr(name, '/') == NULL ||
		    strstr(name, "..") != NULL || name[0] == '/' ||
		    has_zone(bin_dir, name))
			continue;
		finding_fail(findings, "As root install the time zone data, "
		    "on Debian with \"apt-get install tzdata\".",
		    "time zone \"%s\", which the source uses, is not available "
		    "on this host", name);
	}
}

static bool
has_library(const char *bin_dir, const char *name)
{
	if (strncmp(name, "$libdir/", 8) == 0)
		name += 8;
	return access(PATH_FORMAT("%s%s%s", strchr(name, '/') != NULL ? "" :
	    PATH_JOIN(bin_dir, "../lib/"), name,
	    strstr(name, ".so") != NULL ? "" : ".so"), R_OK) == 0;
}

static void
check_libraries(const struct job *job, const char *bin_dir,
    struct findings *findings)
{
	const json_t *entry;
	size_t i;

	/* Another layout than those that are known: nothing can be told. */
	if (access(PATH_JOIN(bin_dir, "../lib/plpgsql.so"), R_OK) != 0)
		return;
	json_array_foreach(json_object_get(job->facts, "libraries"), i,
	    entry) {
		const char *name = json_string_value(entry);

		if (name == NULL || name[0] == '\0' ||
		    has_library(bin_dir, name))
			continue;
		finding_fail(findings, "Install that extension's package for "
		    "the same PostgreSQL version.", "library \"%s\", which the "
		    "source loads at startup, is not installed on this host",
		    name);
	}
}

/*
 * Files and directories elsewhere that its configuration names: PostgreSQL does
 * not start without them.  It makes a directory for its log itself.
 */
static void
check_files(const struct job *job, struct findings *findings)
{
	char quoted[PATH_BUFFER_SIZE], hint[PATH_BUFFER_SIZE];
	const json_t *entry;
	bool log, there;
	size_t i;

	json_array_foreach(json_object_get(job->facts, "files"), i, entry) {
		const char *name = json_text(entry, "setting");
		const char *path = json_text(entry, "path");

		log = strcmp(name, "log_directory") == 0;
		there = access(log && access(path, F_OK) != 0 ?
		    PATH_PARENT(path) : path,
		    log ? W_OK | X_OK : R_OK) == 0;
		path_format(hint, log ? "As root run \"install -d "
		    "-o postgres -g postgres %s\"." : "Copy this file from "
		    "the source and make it readable by the PostgreSQL user: "
		    "%s",
		    typed_quote(path, quoted, sizeof(quoted)));
		if (there)
			finding_pass(findings, "\"%s\" (%s) can be used on "
			    "this host", path,
			    name);
		else
			finding_fail(findings, hint, "the source's "
			    "configuration refers to \"%s\" (%s), which this "
			    "user cannot %s on this host",
			    path, name, log ? "write to" : "read");
	}
}

/* ---- what the source itself has to spare ---- */

static void
check_spare(const struct job *job, struct findings *findings)
{
	const json_t *senders = json_object_get(job->facts,
	    "walsenders_free");
	const json_t *slots = json_object_get(job->facts, "slots_free");

	if (json_is_integer(senders) &&
	    json_integer_value(senders) < COPY_SENDERS)
		finding_fail(findings, "Raise max_wal_senders on the primary. "
		    "The change requires a restart; use a switchover to "
		    "restart the primary.", "the primary has %d "
		    "free WAL senders, but the copy needs %d",
		    (int)json_integer_value(senders), COPY_SENDERS);
	if (json_is_integer(slots) && json_integer_value(slots) < 1)
		finding_fail(findings, "Drop unused replication slots, or "
		    "raise max_replication_slots.", "the primary has no free "
		    "replication slot");
}

void
check_clock(const struct job *job, struct findings *findings)
{
	const int64_t off = clock_wall_us() / 1000000 - job->now_us / 1000000;

	if (job->now_us == 0)
		return;
	if (off <= CLOCK_WARN_S && off >= -CLOCK_WARN_S)
		finding_pass(findings, "this host's clock agrees with the "
		    "coordinator's clock");
	else if (off <= CLOCK_FAIL_S && off >= -CLOCK_FAIL_S)
		finding_warn(findings, "Synchronize the clock with chrony or "
		    "another NTP client.", "this host's clock is %" PRId64 " s "
		    "%s the coordinator's clock",
		    off > 0 ? off : -off, off > 0 ?
		    "ahead of" : "behind");
	else
		finding_fail(findings, "Synchronize the clock with chrony or "
		    "another NTP client.", "this host's clock is %" PRId64 " s "
		    "%s the coordinator's clock, so certificates would not be "
		    "valid",
		    off > 0 ? off : -off, off > 0 ? "ahead of" : "behind");
}

void
check_source(const struct job *job, struct findings *findings)
{
	char bin_dir[CONF_PATH_MAX];

	if (bytes_of(job->facts, "data_bytes") == 0)
		finding_warn(findings, "Run \"failoverctl status\".",
		    "the primary has not reported its data size, so the free "
		    "disk space for the new standby was not checked");
	check_spare(job, findings);
	check_mappings(job, findings);
	check_space(job, findings);
	check_locales(job, findings);
	if (config_is_of_source(job))
		check_files(job, findings);
	if (job_find_bin_dir(job, bin_dir) != 0)
		return;
	check_zones(job, bin_dir, findings);
	check_libraries(job, bin_dir, findings);
}
