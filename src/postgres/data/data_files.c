/*
 * data_files.c - checks that the files which PostgreSQL needs are in place.
 *
 * The layout is described under "Database File Layout" in PostgreSQL's
 * documentation.  The check changes nothing, and must never report damage just
 * because the agent has run out of memory or file descriptors.
 */
#include "postgres/data_files.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "lib/directory.h"
#include "lib/log.h"
#include "postgres/postgres.h"
#include "postgres/tablespace_disks.h"
#include "postgres/tablespaces.h"

/* buffer size for a path relative to the data directory */
#define RELATIVE_SIZE 320

struct inspection {
	const struct postgres *pg;
	struct damage_finding *finding;
	/*
	 * flags to copy into the finding if the file being checked is damaged
	 */
	bool from_catalog, bars_sessions;
};

void
data_catalog_parse(struct data_catalog *catalog, const char *text,
    monotime_t read)
{
	unsigned long tablespace;
	char *end;

	catalog->read = read;
	for (catalog->count = 0; catalog->count < DATA_CATALOG_MAX;
	     catalog->count++) {
		tablespace = strtoul(text, &end, 10);
		if (*end != '/')
			return;
		catalog->entries[catalog->count].tablespace = (uint32_t)
		    tablespace;
		catalog->entries[catalog->count].database = (uint32_t)
		    strtoul(end + 1, &end, 10);
		text = end;
	}
}

/* Records a finding.  Always returns false, which stops the inspection. */
static bool
found(const struct inspection *in, enum damage_kind kind, const char *name,
    const char *what)
{
	struct damage_finding *finding = in->finding;
	char target[RELATIVE_SIZE] = "";

	/* It is the target of a link that has to be mounted or corrected. */
	(void)!readlink(PATH_JOIN(in->pg->data_dir, name), target,
	    sizeof(target) - 1);
	finding->kind = (uint8_t)kind;
	finding->from_catalog = in->from_catalog;
	finding->bars_sessions = in->bars_sessions;
	shorten_format(finding->text, sizeof(finding->text),
	    "\"%s\" in the data directory %s%s", name, what,
	    target[0] != '\0' ? PATH_FORMAT(" (its target is \"%s\")", target) :
				"");
	return false;
}

/*
 * Classifies the errno of a failed call.  Returns true if the error is not the
 * file's fault; otherwise records a finding and returns false.
 */
static bool
judge_error(const struct inspection *in, const char *name, int error)
{
	char what[100];
	struct stat st;

	if (error == ENOMEM || error == EMFILE || error == ENFILE ||
	    error == EINTR)
		return true;
	if (error != ENOENT && error != ENOTDIR) {
		snprintf(what, sizeof(what), "cannot be read: %s",
		    strerror(error));
		return found(in, DAMAGE_INACCESSIBLE, name, what);
	}
	if (lstat(PATH_JOIN(in->pg->data_dir, name), &st) == 0 &&
	    S_ISLNK(st.st_mode))
		return found(in, DAMAGE_INACCESSIBLE, name,
		    "links to a directory that does not exist");
	return found(in, DAMAGE_REMOVED, name, "is missing");
}

static bool
check_file(const struct inspection *in, const char *name, int mode)
{
	return access(PATH_JOIN(in->pg->data_dir, name), mode) == 0 ||
	    judge_error(in, name, errno);
}

/* Finds this version's directory in a tablespace.  Returns 0 or an errno. */
static int
find_version(const struct postgres *pg, const char *link,
    char version_dir[RELATIVE_SIZE])
{
	const char *own = MATCH_VERSION(pg->major);
	struct walk walk = directory_walk(PATH_JOIN(pg->data_dir, link),
	    pg->major != 0 ? own : "PG_*", NULL);

	while (walk_next(&walk))
		walk.result = 1;
	if (walk.result != 1)
		return walk.error != 0 ? walk.error : ENOENT;
	snprintf(version_dir, RELATIVE_SIZE, "%.40s/%.255s", link, walk.name);
	return 0;
}

static bool
check_cluster(const struct inspection *in)
{
	static const char *const directories[] = { "global", "base", "pg_wal",
		"pg_xact" };
	static const char *const files[] = { "PG_VERSION", "global/pg_control",
		"global/pg_filenode.map" };

	for (size_t i = 0; i < COUNT_OF(directories); i++)
		if (!check_file(in, directories[i], R_OK | X_OK))
			return false;
	for (size_t i = 0; i < COUNT_OF(files); i++)
		if (!check_file(in, files[i], R_OK))
			return false;
	/*
	 * A server without any database cannot be queried for its list of
	 * databases, so detect that case from the directories.
	 */
	if (directory_count(in->pg->data_dir, "base/" MATCH_VISIBLE) == 0 &&
	    directory_count(in->pg->data_dir, MATCH_TABLESPACES) == 0)
		return found(in, DAMAGE_REMOVED, "base", "is empty");
	return true;
}

static bool
check_database(const struct inspection *in, const char *parent, uint32_t oid)
{
	static const char *const files[] = { "", "/PG_VERSION",
		"/pg_filenode.map" };
	char name[RELATIVE_SIZE + 32];

	for (size_t i = 0; i < COUNT_OF(files); i++) {
		snprintf(name, sizeof(name), "%s/%u%s", parent, oid, files[i]);
		if (!check_file(in, name, R_OK))
			return false;
	}
	return true;
}

/*
 * Checks one tablespace or database.  An empty tablespace directory is reported
 * as inaccessible, because the mount point of an unmounted disk looks the same.
 */
static bool
check_entry(const struct inspection *in, uint32_t tablespace, uint32_t database)
{
	char link[32], version_dir[RELATIVE_SIZE];
	int error;

	if (tablespace == DEFAULT_TABLESPACE)
		return check_database(in, "base", database);
	snprintf(link, sizeof(link), "pg_tblspc/%u", tablespace);
	error = find_version(in->pg, link, version_dir);
	if (error == ENOENT)
		return found(in, DAMAGE_INACCESSIBLE, link,
		    "does not point to the files of its tablespace");
	if (error != 0)
		return judge_error(in, link, error);
	if (database == 0)
		return check_file(in, version_dir, R_OK | X_OK);
	return check_database(in, version_dir, database);
}

void
data_files_check(const struct postgres *pg, const struct data_catalog *catalog,
    struct damage_finding *finding)
{
	struct inspection in = {
		.pg = pg, .finding = finding, .bars_sessions = true
	};

	memset(finding, 0, sizeof(*finding));
	if (!check_cluster(&in))
		return;
	in.from_catalog = true;
	for (uint32_t i = 0; i < catalog->count; i++) {
		in.bars_sessions = catalog->entries[i].database != 0;
		if (!check_entry(&in, catalog->entries[i].tablespace,
			catalog->entries[i].database))
			return;
	}
}

/* ---- state kept between checks ---- */

void
data_files_learn(struct data_files *files, bool running,
    const struct data_catalog *catalog)
{
	files->running = running;
	if (running && monotime_before(files->catalog.read, catalog->read))
		files->catalog = *catalog;
}

void
data_files_forget(struct data_files *files)
{
	const uint32_t generation = files->generation;

	memset(files, 0, sizeof(*files));
	files->generation = generation + 1;
}

void
data_files_begin(const struct data_files *files, struct data_files_look *look)
{
	memset(&look->seen, 0, sizeof(look->seen));
	look->wanted = files->running ||
	    files->damage.certain.kind != DAMAGE_NONE;
	look->generation = files->generation;
	look->catalog = files->catalog;
	look->seen.running = files->running;
	look->seen.catalog_read = files->catalog.read;
}

void
data_files_look(const struct postgres *pg, struct data_files_look *look)
{
	struct damage_finding *finding = &look->seen.finding;
	char errmsg[ERRMSG_MAX];

	if (!look->wanted)
		return;
	data_files_check(pg, &look->catalog, finding);
	/* The next look tries again. */
	if (look->seen.running && !monotime_is_never(look->catalog.read))
		(void)tablespace_disks_watch(pg, &look->catalog, errmsg);
	if (finding->kind != DAMAGE_NONE ||
	    tablespace_disks_check(pg, errmsg) == 0)
		return;
	*finding = (struct damage_finding){ .kind = DAMAGE_INACCESSIBLE,
		.from_catalog = true };
	shorten_copy(finding->text, sizeof(finding->text), errmsg);
}

bool
data_files_end(struct data_files *files, const struct data_files_look *look,
    monotime_t now)
{
	if (look->generation != files->generation ||
	    !damage_note(&files->damage, &look->seen, now))
		return false;
	if (files->damage.certain.kind != DAMAGE_NONE)
		log_error("look", "%s", files->damage.certain.text);
	else
		log_info("look",
		    "the files in the data directory are present and readable "
		    "again");
	return true;
}
