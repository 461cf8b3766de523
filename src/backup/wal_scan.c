/*
 * wal_scan.c - finds a commit or a restore point in the archive, from its end
 * backwards, by pg_waldump.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "catalog.h"
#include "postgres_file.h"

#define SAY_EVERY	64	/* files */

struct scan {
	const struct era *era;
	enum sought sought;
	const char *which;
	lsn_t from, to;		/* records that begin elsewhere do not count */
	struct wal_record found;
	json_t *locations;	/* of tablespaces */
};

/* "2026-03-01 02:30:00.123456 UTC" */
static int64_t
read_time(const char *text)
{
	struct tm tm = { 0 };
	const char *rest = strptime(text, "%Y-%m-%d %H:%M:%S", &tm);

	return rest == NULL || *rest != '.' ? 0 :
	    (int64_t)timegm(&tm) * SECOND_US + strtol(rest + 1, NULL, 10);
}

/* What follows that word at the beginning of text; NULL: it is another. */
static const char *
behind(const char *text, const char *word)
{
	return strncmp(text, word, strlen(word)) == 0 ? text + strlen(word) : NULL;
}

/* "COMMIT TIME", "ABORT_PREPARED XID: TIME", "PREPARE ...". */
static void
note_transaction(struct scan *scan, lsn_t lsn, uint32_t xid, const char *desc)
{
	const bool commit = behind(desc, "COMMIT") != NULL;
	const char *rest = behind(desc, commit ? "COMMIT" : "ABORT");
	char *end;

	if (rest != NULL && behind(rest, "_PREPARED ") != NULL) {
		xid = (uint32_t)strtoul(behind(rest, "_PREPARED "), &end, 10);
		rest = end + (*end == ':');
	}
	if (scan->sought == SEEK_XID ? !commit ||
	    xid != (uint32_t)strtoull(scan->which, NULL, 10) :
	    rest == NULL && behind(desc, "PREPARE") == NULL)
		return;
	scan->found.lsn = lsn;
	if (rest != NULL && read_time(rest) > scan->found.at_us)
		scan->found.at_us = read_time(rest);
}

/* "CREATE OID "LOCATION""; in place it has none. */
static void
note_tablespace(struct scan *scan, const char *desc)
{
	const char *begin = strchr(desc, '"'), *end = strrchr(desc, '"');
	char location[PATH_SIZE];

	if (behind(desc, "CREATE") == NULL || begin == NULL || end <= begin + 1)
		return;
	snprintf(location, sizeof(location), "%.*s", (int)(end - begin - 1),
	    begin + 1);
	json_object_set_new_nocheck(scan->locations, location, json_true());
}

/* "rmgr: ... tx: 735, lsn: 0/040000D8, prev 0/04000060, desc: ..." */
static void
note_line(struct scan *scan, const char *line)
{
	const char *tx = strstr(line, "tx: "), *at = strstr(line, "lsn: ");
	const char *desc = strstr(line, "desc: "), *name;
	char word[LSN_TEXT_MAX];
	lsn_t lsn;

	if (tx == NULL || at == NULL || desc == NULL ||
	    sscanf(at, "lsn: %20[0-9A-F/]", word) != 1 ||
	    lsn_parse(word, &lsn) != 0 || lsn.value < scan->from.value ||
	    lsn.value >= scan->to.value)
		return;
	desc += strlen("desc: ");
	name = behind(desc, "RESTORE_POINT ");
	if (scan->sought == SEEK_TABLESPACES)
		note_tablespace(scan, desc);
	else if (scan->sought != SEEK_NAME)
		note_transaction(scan, lsn, (uint32_t)strtoul(tx + strlen("tx: "),
		    NULL, 10), desc);
	else if (name != NULL && strcmp(name, scan->which) == 0)
		scan->found.lsn = lsn;
}

/* It complains where the WAL ends, and of a file that is all one record. */
static bool
is_end(const char *complaint)
{
	return strstr(complaint, "error in WAL record") != NULL ||
	    strstr(complaint, "could not find") != NULL;
}

/* A record may end in the next file. */
static int
scan_file(struct scan *scan, const char *path, const char *next)
{
	static const char *const managers[] = { "Transaction", "Transaction",
		"XLOG", "Tablespace" };
	struct run *run = scan->era->catalog->engine.run;
	char program[CONF_PATH_MAX], *output = NULL, *rest, *line;
	const char *const argv[] = { "env", "TZ=UTC", "LC_ALL=C", program, "-r",
		managers[scan->sought], path, next[0] != '\0' ? next : path, NULL };
	int status;

	if (postgres_path(program, run->pg.bin_dir, "pg_waldump", run->errmsg) != 0)
		return -1;
	status = program_run(run, argv, &output);
	rest = output;
	while ((line = strsep(&rest, "\n")) != NULL)
		note_line(scan, line);
	free(output);
	return status == 0 || (status == 1 && is_end(run->errmsg)) ? 0 : -1;
}

/* All get the name of one timeline: pg_waldump follows no history. */
static int
fetch(const struct era *era, lsn_t at, char path[CONF_PATH_MAX])
{
	struct engine *engine = &era->catalog->engine;
	const uint32_t bytes = era->catalog->stock.segment_bytes;
	struct wal_range file = lineage_file(&era->lineage, at, bytes);
	char name[WAL_NAME_MAX], here[WAL_NAME_MAX];
	int result;

	wal_name(file, bytes, name);
	file.timeline = era->timeline;
	if (run_scratch(engine->run, wal_name(file, bytes, here), path) != 0)
		return -1;
	result = engine_get(engine, name, path);
	return result == 1 ? fail(engine->run->errmsg, "%s has just left the "
	    "archive", name) : result;
}

static int
scan_backwards(struct scan *scan)
{
	const struct era *era = scan->era;
	const uint32_t bytes = era->catalog->stock.segment_bytes;
	char path[CONF_PATH_MAX] = "", next[CONF_PATH_MAX] = "";
	unsigned files = 0;
	int result = 0;

	for (; result == 0 && !lsn_is_known(scan->found.lsn) &&
	    scan->to.value > scan->from.value; scan->to.value -= bytes) {
		if (++files % SAY_EVERY == 0)
			run_say(era->catalog->engine.run, "searching the archive, "
			    "%u files back", files);
		result = fetch(era, (lsn_t){ scan->to.value - bytes }, path);
		if (result == 0)
			result = scan_file(scan, path, next);
		(void)unlink(next);
		memcpy(next, path, sizeof(next));
	}
	(void)unlink(next);
	return result;
}

int
wal_seek(const struct era *era, const struct stretch *stretch,
    enum sought sought, const char *which, struct wal_record *found)
{
	struct scan scan = { .era = era, .sought = sought, .which = which,
	    .from = stretch->first->stop, .to = stretch->reach };
	const int result = scan_backwards(&scan);

	*found = scan.found;
	return result != 0 ? -1 : lsn_is_known(found->lsn);
}

json_t *
wal_tablespaces(const struct era *era, const struct stretch *stretch)
{
	struct scan scan = { .era = era, .sought = SEEK_TABLESPACES,
	    .from = stretch->first->start, .to = stretch->reach,
	    .locations = json_object() };

	if (scan_backwards(&scan) == 0)
		return scan.locations;
	json_decref(scan.locations);
	return NULL;
}
