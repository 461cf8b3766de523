/*
 * verify_pages.c - keeps a copy from bringing a corrupt page to this node, and
 * from putting an older page over a newer one of the same history.
 *
 * A page that is corrupt here too is let through, because nothing is lost by it.
 */
#include "copy.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/mutant.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "postgres/control_file.h"

#define REREADS	  4
#define REREAD_MS 250

static const char *
own_directory(const struct copy *copy)
{
	return copy->like != NULL ? copy->like : copy->data_dir;
}

int
verify_read_formats(struct copy *copy, char *errmsg)
{
	PGresult *res = copy_ask(copy,
	    "SELECT current_setting('block_size'),"
	    " pg_size_bytes(current_setting('segment_size')) /"
	    "  current_setting('block_size')::int,"
	    " current_setting('data_checksums') = 'on', redo_lsn"
	    " FROM pg_control_checkpoint()",
	    0, NULL, false, errmsg);
	struct control_file own;
	char ignored[ERRMSG_MAX];
	lsn_t redo = { 0 };

	if (res == NULL)
		return -1;
	/* The source's files need not have later changes yet. */
	(void)lsn_parse(PQgetvalue(res, 0, 3), &redo);
	if (redo.value < copy->shared_end.value)
		copy->shared_end = redo;
	copy->format = (struct page_format){
		(uint32_t)strtoul(PQgetvalue(res, 0, 0), NULL, 10),
		(uint32_t)strtoul(PQgetvalue(res, 0, 1), NULL, 10),
		PQgetvalue(res, 0, 2)[0] == 't'
	};
	PQclear(res);
	copy->own_format = copy->format;
	if (control_file_read(own_directory(copy), &own, ignored) == 0 &&
	    control_file_parse(&own))
		copy->own_format.has_checksums = own.values.checksums;
	copy->drops_checksums = !copy->format.has_checksums ||
	    !copy->own_format.has_checksums;
	return 0;
}

static bool
is_bad_here(const struct copy *copy, const char *file, uint32_t block)
{
	struct page_scan scan = { .place.block = block, .budget = 1 };
	char ignored[ERRMSG_MAX];

	snprintf(scan.place.file, sizeof(scan.place.file), "%s", file);
	return page_scan_file(own_directory(copy), &copy->own_format, &scan,
		   ignored) == PAGE_BAD &&
	    scan.place.block == block;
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

/* ---- older pages ---- */

/* Returns true if this node has the page, sound and of the source's history. */
static bool
read_shared(const struct copy *copy, int fd, const struct entry *entry,
    uint64_t at, uint8_t page[COPY_PAGE])
{
	return pread(fd, page, COPY_PAGE, (off_t)at) == COPY_PAGE &&
	    page_lsn(page).value != 0 &&
	    (page_lsn(page).value <= copy->shared_end.value ||
		RULE_OFF("diverged-page-replaced")) &&
	    page_is_sound(&copy->own_format, entry->path,
		(uint32_t)(at / COPY_PAGE), page);
}

/*
 * Zeroes are right where VACUUM has cut the file off and it has grown again.  That
 * has not happened if a later page is the same on both nodes.  Returns 1 then.
 */
static int
has_same_page_after(struct copy *copy, int fd, struct entry *entry, uint64_t at,
    char *errmsg)
{
	const struct file_part part = { entry, at, COPY_CHUNK };
	PGresult *res = fetch_ask(copy, "", &part, 1, errmsg);
	uint8_t own[COPY_PAGE];
	int result = res != NULL ? RULE_OFF("truncated-page-replaced") : -1;

	for (int i = COPY_PAGE;
	     result == 0 && i + COPY_PAGE <= PQgetlength(res, 0, 0);
	     i += COPY_PAGE)
		result = read_shared(copy, fd, entry, at + (uint64_t)i, own) &&
		    page_lsn(own).value ==
			page_lsn(PQgetvalue(res, 0, 0) + i).value;
	PQclear(res);
	return result;
}

/* A page here that shares nothing with the source's may be from another file. */
static int
check_age(struct copy *copy, int fd, struct entry *entry, uint64_t at,
    const uint8_t *page, char *errmsg)
{
	const bool is_zeroed = page_lsn(page).value == 0;
	uint8_t own[COPY_PAGE];
	int is_lost;

	if (!read_shared(copy, fd, entry, at, own) ||
	    !page_is_behind(&copy->format, page, own))
		return 0;
	is_lost = is_zeroed ? has_same_page_after(copy, fd, entry, at, errmsg) :
			      page_shares_item(&copy->format, page, own);
	if (is_lost <= 0)
		return is_lost;
	copy->met_corrupt = true;
	return fail(errmsg,
	    "block %u of file \"%s\" is corrupt on the source, where it is %s",
	    (unsigned)(at / COPY_PAGE), entry->path,
	    is_zeroed ? "zeroed" : "older than here");
}

int
verify_fetched(struct copy *copy, const struct file_part *part, char *bytes,
    size_t len, char *errmsg)
{
	struct entry *entry = part->entry;
	char keys[PATH_BUFFER_SIZE];
	int rc = 0, fd = -1;

	if (copy->accepts_corrupt || RULE_OFF("fetched-verified") ||
	    tree_relation_suffix(entry->path) == NULL ||
	    (page_keys_file(entry->path, keys) != NULL &&
		tree_find(copy, keys) != NULL))
		return 0;
	if (lsn_is_known(copy->shared_end) &&
	    page_is_in_main_fork(entry->path) && !RULE_OFF("newer-page-kept"))
		fd = open(PATH_JOIN(own_directory(copy), entry->path),
		    O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	for (size_t at = 0; rc == 0 && copy->format.bytes == COPY_PAGE &&
	     at + COPY_PAGE <= len;
	     at += COPY_PAGE) {
		rc = verify_page(copy, entry,
		    (uint32_t)((part->at + at) / COPY_PAGE), bytes + at,
		    errmsg);
		if (rc == 0 && fd != -1)
			rc = check_age(copy, fd, entry, part->at + at,
			    (const uint8_t *)bytes + at, errmsg);
	}
	if (fd != -1)
		(void)close(fd);
	return rc;
}
