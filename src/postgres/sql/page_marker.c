/*
 * page_marker.c - keeps the record of corrupt pages in MARKER_PAGES.
 *
 * The keys outside LAYOUT, and those of a page, may be missing.
 */
#include "page_marker.h"

#include <stdlib.h>

#include "core/mutant.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "lib/marker.h"

#define LAYOUT "{s:i,s:i,s:b,s:I,s:I,s:I,s:I,s:I,s:I,s:s,s:i,s:o}"
#define MEMBERS(at, r, overflowed, file, block, pages)                         \
	"reading", at(r)->reading, "wanted", at(r)->wanted, "overflowed",      \
	    overflowed, "asked_us", at(r)->asked_us, "verified_us",            \
	    at(r)->verified_us, "found_us", at(r)->found_us, "failure_us",     \
	    at(r)->failure_us, "backup_us", at(r)->backup_us, "unsearched_us", \
	    at(r)->unsearched_us, "file", file, "block", block, "pages", pages

/* A marker that cannot be understood may have listed corrupt pages. */
void
page_marker_load(struct page_record *record, const char *state_dir)
{
	char text[8192], errmsg[ERRMSG_MAX];
	const int found = marker_read(state_dir, MARKER_PAGES, text,
	    sizeof(text), errmsg);
	json_t *all = json_loads(found == 0 ? text : "", 0, NULL),
	       *pages = NULL, *entry;
	const char *file = "";
	int overflowed = 0;

	record->asked_us = clock_wall_us();
	if (found != FILE_MISSING &&
	    json_unpack(all, LAYOUT,
		MEMBERS(&, record, &overflowed, &file, &record->next.block,
		    &pages)) != 0)
		record->wanted = READ_SUSPECTED;
	record->overflowed = overflowed;
	record->list_bytes = json_number_of(all, "list_bytes");
	shorten_copy(record->comparison.overwritten,
	    sizeof(record->comparison.overwritten),
	    json_text(all, "overwritten"));
	shorten_copy(record->next.file, sizeof(record->next.file), file);
	json_object_foreach(pages, file, entry) {
		struct bad_page *page = &record->pages[record->count];

		if (record->count == PAGE_FILES_MAX)
			break;
		shorten_copy(page->place.file, sizeof(page->place.file), file);
		page->place.block = (uint32_t)json_number_of(entry, "block");
		page->strikes = json_flag(entry, "corrupt") ? PAGE_STRIKES : 0;
		page->is_lost = json_flag(entry, "lost");
		page->is_altered = json_flag(entry, "altered");
		page->found.value = (uint64_t)json_number_of(entry, "found");
		page->wanted.value = (uint64_t)json_number_of(entry, "wanted");
		page->intact_at.value = (uint64_t)json_number_of(entry,
		    "intact_at");
		shorten_copy(page->peer, sizeof(page->peer),
		    json_text(entry, "peer"));
		shorten_copy(page->ally, sizeof(page->ally),
		    json_text(entry, "ally"));
		record->count++;
	}
	json_decref(all);
	record->is_loaded = true;
}

int
page_marker_save(struct page_record *record, const char *state_dir,
    char *errmsg)
{
	json_t *pages = json_object(), *all;
	char *text;
	int result = 0;

	for (size_t i = 0; i < record->count; i++) {
		const struct bad_page *page = &record->pages[i];

		json_object_set_new(pages, page->place.file,
		    json_pack("{s:b,s:b,s:i,s:b,s:I,s:I,s:I,s:s,s:s}",
			"altered", page->is_altered, "lost", page->is_lost,
			"block", page->place.block, "corrupt",
			page->strikes >= PAGE_STRIKES, "found",
			(json_int_t)page->found.value, "wanted",
			(json_int_t)page->wanted.value, "intact_at",
			(json_int_t)page->intact_at.value, "peer", page->peer,
			"ally", page->ally));
	}
	all = json_pack(LAYOUT,
	    MEMBERS(, record, record->overflowed, record->next.file,
		record->next.block, pages));
	json_object_set_new(all, "list_bytes",
	    json_integer(record->list_bytes));
	if (!RULE_OFF("overwritten-remembered"))
		json_object_set_new(all, "overwritten",
		    control_text(record->comparison.overwritten));
	text = json_dumps(all, 0);
	if (text == NULL)
		result = fail(errmsg, "out of memory");
	else if (fnv_add_text(FNV_BEGIN, text) != record->saved_hash &&
	    (result = marker_write(state_dir, MARKER_PAGES, text, errmsg)) == 0)
		record->saved_hash = fnv_add_text(FNV_BEGIN, text);
	free(text);
	json_decref(all);
	return result;
}
