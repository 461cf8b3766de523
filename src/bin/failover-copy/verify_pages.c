/*
 * verify_pages.c - keeps a copy from bringing a corrupt page to this node.
 *
 * A page that is corrupt here too is let through, because nothing is lost by it.
 */
#include "copy.h"

#include <stdlib.h>
#include <string.h>

#include "core/mutant.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "postgres/postgres.h"

#define REREADS	  4
#define REREAD_MS 250

static int
read_format(struct copy *copy, char *errmsg)
{
	PGresult *res = copy_ask(copy,
	    "SELECT current_setting('block_size'),"
	    " pg_size_bytes(current_setting('segment_size')) /"
	    "  current_setting('block_size')::int,"
	    " current_setting('data_checksums') = 'on'",
	    0, NULL, false, errmsg);

	if (res == NULL)
		return -1;
	copy->format = (struct page_format){
		(uint32_t)strtoul(PQgetvalue(res, 0, 0), NULL, 10),
		(uint32_t)strtoul(PQgetvalue(res, 0, 1), NULL, 10),
		PQgetvalue(res, 0, 2)[0] == 't'
	};
	PQclear(res);
	return 0;
}

static bool
is_bad_here(const struct copy *copy, const char *file, uint32_t block)
{
	struct page_place place = { .block = block };
	char ignored[ERRMSG_MAX];
	int64_t budget = 1;
	lsn_t lsn;

	snprintf(place.file, sizeof(place.file), "%s", file);
	return page_scan_file(copy->like != NULL ? copy->like : copy->data_dir,
		   &copy->format, &place, &budget, &lsn, ignored) == PAGE_BAD &&
	    place.block == block;
}

/* If the page is gone by now, replay removes it here too. */
static int
verify_page(struct copy *copy, struct entry *entry, uint32_t block, char *page,
    char *errmsg)
{
	const struct file_part part = { entry, (uint64_t)block * COPY_PAGE,
		COPY_PAGE };

	for (int count = 0;
	     !page_is_sound(&copy->format, entry->path, block, page); count++) {
		PGresult *res;

		if (is_bad_here(copy, entry->path, block))
			return 0;
		copy->met_corrupt = count == REREADS;
		if (copy->met_corrupt)
			return fail(errmsg,
			    "block %u of file \"%s\" is corrupt on the source",
			    block, entry->path);
		clock_pause_ms((int64_t)count * REREAD_MS);
		res = fetch_ask(copy, "", &part, 1, errmsg);
		if (res == NULL)
			return -1;
		memset(page, 0, COPY_PAGE);
		if (PQgetlength(res, 0, 0) == COPY_PAGE)
			memcpy(page, PQgetvalue(res, 0, 0), COPY_PAGE);
		PQclear(res);
	}
	return 0;
}

int
verify_fetched(struct copy *copy, const struct file_part *part, char *bytes,
    size_t len, char *errmsg)
{
	int rc = 0;

	if (copy->accepts_corrupt || RULE_OFF("fetched-verified") ||
	    tree_relation_suffix(part->entry->path) == NULL)
		return 0;
	if (copy->format.bytes == 0)
		rc = read_format(copy, errmsg);
	for (size_t at = 0; rc == 0 && copy->format.bytes == COPY_PAGE &&
	     at + COPY_PAGE <= len;
	     at += COPY_PAGE)
		rc = verify_page(copy, part->entry,
		    (uint32_t)((part->at + at) / COPY_PAGE), bytes + at,
		    errmsg);
	return rc;
}
