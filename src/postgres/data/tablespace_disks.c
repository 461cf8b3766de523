/*
 * tablespace_disks.c - finds the tablespaces whose disks are missing, or were.
 *
 * A tablespace that holds only temporary files may be on a disk that a reboot
 * empties, and must never keep a server from starting.
 */
#include "postgres/tablespace_disks.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/mutant.h"
#include "host/postgres_setting.h"
#include "lib/fail.h"
#include "lib/fingerprint.h"
#include "lib/json_text.h"
#include "postgres/postgres.h"
#include "postgres/tablespaces.h"

/* Returns an object with an entry for each OID, or NULL. */
static json_t *
load_marker(const struct postgres *pg)
{
	return json_load_file(MARKER_PATH(pg->state_dir, MARKER_DISKS), 0,
	    NULL);
}

/* Returns one more than the number of the file system, or 0 if that is unknown. */
static json_int_t
disk_number(const char *link)
{
	struct stat st;

	return stat(link, &st) == 0 ? (json_int_t)st.st_dev + 1 : 0;
}

static bool
is_listed(const struct data_catalog *catalog, const char *oid)
{
	for (uint32_t i = 0; i < catalog->count; i++)
		if (catalog->entries[i].tablespace == strtoul(oid, NULL, 10))
			return true;
	return false;
}

/* The names of temporary files and tables begin with a letter. */
static bool
has_permanent_files(const struct postgres *pg, const char *link)
{
	return directory_count(link,
		   PATH_FORMAT("%s/" MATCH_NUMBER "/" MATCH_NUMBER,
		       MATCH_VERSION(pg->major))) > 0;
}

/* While the server is stopped, its tablespaces may be moved to other disks. */
static json_t *
describe(const struct postgres *pg, const char *link, bool listed,
    const json_t *before)
{
	const json_int_t start =
	    (json_int_t)(fingerprint_file(PATH_JOIN(pg->data_dir,
			     "postmaster.opts")) >>
		1);
	const json_t *since_start = json_number_of(before, "start") == start ?
	    before :
	    NULL;
	const json_int_t first = json_number_of(since_start, "disk");
	const json_int_t now = listed ? disk_number(link) : 0;
	const bool had_files = json_flag(since_start, "has_files");
	const bool is_replaced = json_flag(before, "replaced") ||
	    (first != 0 && now != 0 && now != first &&
		entry_exists(pg->data_dir, "standby.signal") &&
		!RULE_OFF("tablespace-not-replaced"));

	return json_pack("{s:I,s:I,s:b,s:b,s:b}", "start", start, "disk",
	    first != 0 ? first : now, "listed", listed, "has_files",
	    !listed && (had_files || has_permanent_files(pg, link)), "replaced",
	    is_replaced);
}

int
tablespace_disks_watch(const struct postgres *pg,
    const struct data_catalog *catalog, char *errmsg)
{
	struct walk walk = directory_walk(pg->data_dir, MATCH_TABLESPACES,
	    errmsg);
	json_t *before = walk.count > 0 ? load_marker(pg) : NULL;
	json_t *now = json_object();
	char *text = NULL;

	while (walk_next(&walk))
		json_object_set_new(now, walk.name,
		    describe(pg, walk.path, is_listed(catalog, walk.name),
			json_object_get(before, walk.name)));
	if (json_object_size(now) > 0 && !json_equal(now, before) &&
	    (text = json_dumps(now, 0)) != NULL)
		walk.result = marker_write(pg->state_dir, MARKER_DISKS, text,
		    errmsg);
	free(text);
	json_decref(before);
	json_decref(now);
	return walk.result;
}

/* Without an entry, only the configuration says that some may be temporary. */
static bool
is_needed(const struct postgres *pg, const json_t *entry)
{
	json_auto_t *settings = NULL;

	if (entry != NULL)
		return json_flag(entry, "listed") ||
		    json_flag(entry, "has_files");
	settings = postgres_read_settings(json_object(), pg->config_file, NULL);
	postgres_read_settings(settings,
	    PATH_JOIN(pg->data_dir, POSTGRES_AUTO_CONF), NULL);
	return json_text(settings, "temp_tablespaces")[0] == '\0';
}

bool
tablespace_disks_is_needed(const struct postgres *pg, const char *path)
{
	json_auto_t *marker = load_marker(pg);
	const char *oid = path + strcspn(path, "0123456789");

	return is_needed(pg, json_object_getn(marker, oid, strcspn(oid, "/")));
}

int
tablespace_disks_check(const struct postgres *pg, char *errmsg)
{
	struct walk walk = directory_walk(pg->data_dir, MATCH_TABLESPACES,
	    NULL);
	json_t *marker = walk.count > 0 ? load_marker(pg) : NULL;
	const char *version = pg->major != 0 ? MATCH_VERSION(pg->major) :
					       "PG_*";
	int result = 0;

	while (walk_next(&walk)) {
		const json_t *entry = json_object_get(marker, walk.name);
		char target[PATH_BUFFER_SIZE] = "";

		if (readlink(walk.path, target, sizeof(target) - 1) <= 0)
			continue;
		if (json_flag(entry, "replaced"))
			result = fail(errmsg,
			    "tablespace directory \"%s\" was moved to another "
			    "disk during replay, so its files are incomplete",
			    target);
		else if (directory_count(walk.path, version) <= 0 &&
		    is_needed(pg, entry) && !RULE_OFF("tablespace-mounted"))
			result = fail(errmsg,
			    "tablespace directory \"%s\" is empty or cannot be "
			    "read, as if its disk were not mounted",
			    target);
	}
	json_decref(marker);
	return result;
}
