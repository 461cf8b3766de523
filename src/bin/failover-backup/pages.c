/*
 * pages.c - verifies the page checksums of given files in this node's database.
 *
 * pgBackRest finds corrupt pages only on the node that it copies.  This check
 * shows which other nodes have them, and when a node has been repaired.
 */
#include <stdlib.h>
#include <string.h>

#include "backup_run.h"
#include "lib/clock.h"
#include "postgres/page_scan.h"

#define REREAD_MS 100

/*
 * Verifies a file such as "base/5/16384.2".  Returns 1 if a page has failed twice,
 * 0 if none has, or -1 on error.
 */
static int
verify_file(struct backup_run *run, const char *name,
    const struct page_format *format)
{
	struct page_scan scan = { .budget = INT64_MAX };
	enum page_result result;
	int64_t failed = -1;

	if (name[0] == '\0' || strstr(name, "..") != NULL ||
	    strlen(name) >= sizeof(scan.place.file))
		return fail(run->errmsg,
		    "\"%s\" is not a file of the "
		    "database, so its page checksums cannot be verified",
		    name);
	memcpy(scan.place.file, name, strlen(name));
	while ((result = page_scan_file(run->pg.data_dir, format, &scan,
		    run->errmsg)) == PAGE_BAD &&
	    scan.place.block != failed) {
		failed = scan.place.block;
		clock_pause_ms(REREAD_MS);
	}
	return result == PAGE_FAILED ? -1 : result == PAGE_BAD;
}

static int
read_format(struct backup_run *run, struct page_format *format)
{
	PGconn *conn = postgres_connect(&run->pg, SESSION_MAINTENANCE,
	    run->errmsg);
	char text[64] = "", *rest;
	const int result = sql_value(conn,
	    "SELECT current_setting('block_size') || ' ' || setting"
	    " FROM pg_show_all_settings() WHERE name = 'segment_size'"
	    " AND current_setting('data_checksums') = 'on'",
	    NULL, text, sizeof(text), run->errmsg);

	PQfinish(conn);
	format->bytes = (uint32_t)strtoul(text, &rest, 10);
	format->per_file = (uint32_t)strtoul(rest, NULL, 10);
	format->has_checksums = true;
	if (result == 0 && format->bytes == 0)
		return fail(run->errmsg, "data checksums are not enabled on %s",
		    run->conf.node);
	return result;
}

/* Returns a page_check that names the first corrupt file of the request. */
json_t *
verb_pages(struct backup_run *run)
{
	struct page_format format;
	const char *name;
	json_t *unused;

	if (read_format(run, &format) != 0)
		return NULL;
	json_object_foreach(run->request.files, name, unused) {
		const int found = verify_file(run, name, &format);

		if (found != 0)
			return found < 0 ? NULL :
					   page_check_json(&(struct page_check){
					       .corrupt_file = name });
	}
	return page_check_json(&(struct page_check){ .corrupt_file = "" });
}
