/*
 * page_record.c - finds, confirms, names and remembers corrupt pages.
 */
#include "postgres/page_record.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/mutant.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "lib/clock.h"
#include "lib/marker.h"
#include "page_catalog.h"
#include "page_compare.h"
#include "page_marker.h"
#include "postgres/postgres_agent_access.h"
#include "postgres/tablespaces.h"

#define SEARCH_AGAIN_US 60000000

/* ---- the listed pages ---- */

/* The file's name has to do if the catalog cannot be read. */
static void
name_relation(const struct postgres *pg, struct bad_page *page)
{
	page->is_index = page_catalog_describe(pg, page->place.file,
	    page->relation, sizeof(page->relation));
	/* Such a file needs no copy, only another owner or mode. */
	if (access(PATH_JOIN(pg->data_dir, page->place.file), R_OK) != 0 &&
	    errno == EACCES && !page->is_index)
		text_append(page->relation, sizeof(page->relation),
		    "%s, which PostgreSQL's user has no permission to read",
		    page->relation[0] != '\0' ? "" : "a relation");
}

static enum page_result
bad_if(int answer)
{
	if (answer < 0)
		return PAGE_FAILED;
	return answer > 0 ? PAGE_BAD : PAGE_FILE_ENDED;
}

/*
 * A corrupt page stays listed while the node that has it does not answer.  One that
 * has changed in any way is compared anew, because a restore can make it older.
 */
static enum page_result
recheck_behind(const struct postgres *pg, const struct page_round *round,
    const struct bad_page *page, lsn_t *lsn)
{
	uint8_t bytes[PAGE_BYTES_MAX];
	char ignored[ERRMSG_MAX];
	const int len = page_read(pg->data_dir, &round->format, &page->place,
	    bytes, ignored);
	enum page_result in_catalog;

	if (len != -1 && page_lsn(bytes).value != page->found.value) {
		*lsn = page_lsn(bytes);
		return PAGE_FILE_ENDED;
	}
	if (page->verdict == PAGE_FILE_ENDED)
		return PAGE_FILE_ENDED;
	in_catalog = bad_if(page_catalog_is_replicated(pg, page->place.file));
	return in_catalog == PAGE_BAD ? page->verdict : in_catalog;
}

static enum page_result
look_again(const struct postgres *pg, const struct page_round *round,
    struct bad_page *page, lsn_t *bad_lsn)
{
	struct page_scan scan = { page->place, .budget = INT64_MAX };
	char ignored[ERRMSG_MAX];
	enum page_result result;

	if (lsn_is_known(page->wanted))
		return recheck_behind(pg, round, page, bad_lsn);
	if (page->is_lost)
		return bad_if(page_catalog_is_lost(pg, page->place.file));
	result = page_scan_file(pg->data_dir, &round->format, &scan, ignored);
	page->place = scan.place;
	*bad_lsn = scan.bad_lsn;
	return result;
}

static void
forget_comparisons(struct page_record *record)
{
	for (uint32_t i = 0; i < record->comparison.count; i++)
		record->comparison.peers[i].list_us = 0;
}

static void
want(struct page_record *record, int reason)
{
	if (reason > record->wanted)
		record->wanted = reason;
}

/* A text has room for one page, so each page gets a round and an event of its own. */
static bool
note_overwritten(struct page_record *record, const struct bad_page *page)
{
	char *text = record->comparison.overwritten;
	char lsn[LSN_TEXT_MAX];

	if (record->has_new_overwritten)
		return false;
	record->has_new_overwritten = true;
	shorten_format(text, TEXT_MAX_LEN + 1,
	    "%s (file %s, block %u, intact at %s)%s",
	    page->relation[0] != '\0' ? page->relation : "a relation",
	    page->place.file, page->place.block,
	    lsn_format(lsn_max(page->intact_at, page->wanted), lsn),
	    text[0] != '\0' ? " and of those in earlier events" : "");
	text_clean(text);
	return true;
}

/* Returns false if the file is no longer bad. */
static bool
recheck(struct page_record *record, const struct postgres *pg,
    const struct page_round *round, struct bad_page *page)
{
	const uint32_t block = page->place.block;
	const bool is_corrupt = page->strikes >= PAGE_STRIKES;
	lsn_t lsn = { 0 };
	const enum page_result result = look_again(pg, round, page, &lsn);

	/* The WAL has carried that version of the page to the standbys. */
	if (result == PAGE_FILE_ENDED && is_corrupt &&
	    lsn_is_known(page->wanted) && lsn.value > page->wanted.value &&
	    lsn.value >= round->wrote_from.value &&
	    lsn.value < round->wrote_to.value &&
	    !note_overwritten(record, page))
		return true;
	/* The page has kept the rest of its file from being compared. */
	if (result == PAGE_FILE_ENDED && is_corrupt)
		forget_comparisons(record);
	/* The damage may have moved with its file, as in a major upgrade. */
	if (result == PAGE_FILE_ENDED && (is_corrupt || record->overflowed))
		want(record,
		    record->overflowed ? READ_SUSPECTED : READ_ROUTINE);
	/* A page that cannot be judged must not keep the read from ending. */
	if (result == PAGE_FAILED && !is_corrupt)
		page->strikes = 0;
	if (result != PAGE_BAD)
		return result != PAGE_FILE_ENDED;
	page->intact_at = lsn_max(page->intact_at, round->redo);
	if (!is_corrupt && record->reading != READ_SUSPECTED &&
	    lsn.value >= round->redo.value && lsn.value <= round->end.value &&
	    !RULE_OFF("replayed-page-spared"))
		page->strikes = 0;
	else if (!is_corrupt && page->place.block != block)
		page->strikes = 1;
	else if (page->strikes < 2 * PAGE_STRIKES &&
	    ++page->strikes >= PAGE_STRIKES && page->relation[0] == '\0')
		name_relation(pg, page);
	if (!is_corrupt && page->strikes >= PAGE_STRIKES)
		record->found_us = record->since_us != 0 ? record->since_us :
							   clock_wall_us();
	return true;
}

void
page_record_note(struct page_record *record, const struct bad_page *page)
{
	struct bad_page *listed = record->pages;
	const struct bad_page *end = listed + record->count;

	while (listed < end &&
	    strcmp(listed->place.file, page->place.file) != 0)
		listed++;
	if (listed == record->pages + PAGE_FILES_MAX) {
		record->overflowed = true;
		return;
	}
	if (listed == end)
		record->count++;
	/* An altered page may turn out to be the other node's fault. */
	else if ((listed->strikes > 0 || !lsn_is_known(page->wanted)) &&
	    !(listed->is_altered && !page->is_altered &&
		listed->strikes < PAGE_STRIKES)) {
		if (page->place.block < listed->place.block &&
		    !lsn_is_known(page->wanted) &&
		    !lsn_is_known(listed->wanted))
			listed->place = page->place;
		return;
	}
	*listed = *page;
	listed->strikes = RULE_OFF("page-read-again") ? PAGE_STRIKES : 1;
}

static void
note_lost_file(void *record, const char *file)
{
	struct bad_page page = { .is_lost = true };

	shorten_copy(page.place.file, sizeof(page.place.file), file);
	page_record_note(record, &page);
}

/* One failure may be due to a dropped database or a conflict with recovery. */
static void
find_lost_files(struct page_record *record, const struct postgres *pg)
{
	record->unsearched_us = 0;
	for (int tries = 0; tries < 2; tries++) {
		record->unsearched[0] = '\0';
		if (page_catalog_find_lost(pg, note_lost_file, record,
			record->unsearched) == 0)
			return;
	}
	record->unsearched_us = clock_wall_us();
}

/* ---- the read ---- */

/*
 * Moves to the next file.  Names ascend, so a read can go on from its place after
 * a restart.  Returns 1 after the last file.
 */
static int
find_next_file(struct page_record *record, const struct postgres *pg,
    char *errmsg)
{
	const char *const patterns[] = { "base/" MATCH_NUMBER
					 "/" MATCH_RELATION,
		"global/" MATCH_RELATION,
		PATH_FORMAT("%s/" MATCH_NUMBER "/" MATCH_RELATION,
		    MATCH_TABLESPACE_DATA(pg->major)) };
	struct walk *walk = &record->walk;

	for (size_t i = 0;; i++) {
		while (walk_next(walk)) {
			const char *file = walk->path + walk->directory_len + 1;

			if (strcmp(file, record->next.file) <= 0)
				continue;
			if (page_may_be_encrypted(pg->data_dir, file)) {
				record->comparison.skips_encrypted = true;
				continue;
			}
			shorten_copy(record->next.file,
			    sizeof(record->next.file), file);
			record->next.block = 0;
			return 0;
		}
		if (i == COUNT_OF(patterns))
			return 1;
		*walk = directory_walk(pg->data_dir, patterns[i], errmsg);
		if (walk->result != 0)
			return -1;
	}
}

/* Returns true if the file has a block after the one that could not be verified. */
static bool
skip_bad_page(const struct postgres *pg, const struct page_format *format,
    struct page_place *place)
{
	struct stat st;

	place->block++;
	return stat(PATH_JOIN(pg->data_dir, place->file), &st) == 0 &&
	    (off_t)place->block * format->bytes < st.st_size;
}

/* The pages behind a bad one may be the only good ones, so they are listed too. */
static enum page_result
read_file(struct page_record *record, const struct postgres *pg,
    const struct page_format *format, int64_t *budget, char *errmsg)
{
	struct page_summary pages[PAGE_LSNS_MAX];
	struct page_scan scan = { record->next, *budget, .summaries = pages };
	const enum page_result result = page_scan_file(pg->data_dir, format,
	    &scan, errmsg);

	if (scan.count > 0 && record->list_bytes > 0 &&
	    page_is_in_main_fork(scan.place.file))
		record->list_bytes = page_list_add(pg->data_dir,
		    record->list_bytes, &record->next, pages, scan.count,
		    record->unlisted);
	record->next = scan.place;
	*budget = scan.budget - (result == PAGE_BAD ? format->bytes : 0);
	if (result != PAGE_BAD)
		return result;
	page_record_note(record, &(struct bad_page){ .place = scan.place });
	return skip_bad_page(pg, format, &record->next) ? PAGE_BUDGET_SPENT :
							  PAGE_FILE_ENDED;
}

/* Returns 1 once all files have been read, else 0 or -1. */
static int
read_on(struct page_record *record, const struct postgres *pg,
    const struct page_round *round, char *errmsg)
{
	int64_t budget = round->budget;
	int ended = 0;

	if (record->next.file[0] == '\0' && budget > 0)
		find_lost_files(record, pg);
	while (ended == 0 && budget > 0) {
		const enum page_result result = record->next.file[0] == '\0' ?
		    PAGE_FILE_ENDED :
		    read_file(record, pg, &round->format, &budget, errmsg);

		if (result == PAGE_FAILED)
			return -1;
		if (result != PAGE_BUDGET_SPENT)
			ended = find_next_file(record, pg, errmsg);
	}
	return ended;
}

static bool
has_strikes(const struct page_record *record, int least, int most)
{
	for (size_t i = 0; i < record->count; i++)
		if (record->pages[i].strikes >= least &&
		    record->pages[i].strikes <= most)
			return true;
	return false;
}

/* Queries go on failing on a known page, and that is no reason to read again. */
static void
note_sign(struct page_record *record, json_int_t *seen_us, int64_t at_us)
{
	if (at_us == 0 || at_us == *seen_us)
		return;
	*seen_us = at_us;
	if (!has_strikes(record, PAGE_STRIKES, INT_MAX))
		want(record, READ_SUSPECTED);
}

/*
 * Only pages from before the last checkpoint can be compared, so a read that is
 * waited for begins with one.  It goes on if that fails.
 */
static lsn_t
run_checkpoint(const struct postgres *pg, lsn_t redo)
{
	char text[LSN_TEXT_MAX], ignored[ERRMSG_MAX];
	PGconn *conn = postgres_connect(pg, SESSION_MAINTENANCE, ignored);
	lsn_t later;

	(void)sql_value(conn,
	    "CHECKPOINT; SELECT redo_lsn FROM pg_control_checkpoint()", NULL,
	    text, sizeof(text), ignored);
	PQfinish(conn);
	return lsn_parse(text, &later) == 0 ? later : redo;
}

static bool
is_unproved(const struct postgres *pg)
{
	char ignored[ERRMSG_MAX];

	return marker_exists(pg->state_dir, MARKER_UNPROVED, ignored) == 1;
}

static void
begin_read(struct page_record *record, const struct postgres *pg,
    const struct page_round *round)
{
	const int64_t now_us = clock_wall_us();
	char ignored[ERRMSG_MAX];

	if (record->wanted > record->reading)
		record->reading = record->wanted;
	record->wanted = READ_NONE;
	record->overflowed = record->comparison.skips_encrypted = false;
	record->next = (struct page_place){ 0 };
	record->walk.result = 1;
	(void)walk_next(&record->walk);
	record->since_us = now_us;
	/* The others read too, so that there is something to compare with. */
	if (record->reading == READ_SUSPECTED || is_unproved(pg))
		record->found_us = now_us;
	if (is_unproved(pg))
		(void)marker_remove(pg->state_dir, MARKER_UNPROVED, ignored);
	record->list_bytes = page_list_begin(pg->data_dir,
	    record->reading == READ_REQUESTED ?
		run_checkpoint(pg, round->redo) :
		round->redo,
	    now_us, record->unlisted);
}

/*
 * A stronger reason starts the read anew, and any other waits for its end.  A read
 * also starts anew if a copy has removed its list.  A corrupt node needs a list,
 * because it is not repaired before the primary has compared itself with that.
 */
static void
plan_read(struct page_record *record, const struct postgres *pg,
    const struct page_round *round)
{
	const bool is_corrupt = has_strikes(record, PAGE_STRIKES, INT_MAX);
	struct page_list_head head;
	const int64_t bytes = page_list_read_head(pg->data_dir, &head);
	const bool has_lost_list = record->list_bytes == 0 ||
	    (record->list_bytes > 0 && bytes < record->list_bytes);

	note_sign(record, &record->failure_us, round->failure_us);
	note_sign(record, &record->backup_us, round->backup_us);
	if (round->wanted != READ_SUSPECTED || !is_corrupt)
		want(record, round->wanted);
	if (is_corrupt && has_lost_list && record->reading == READ_NONE)
		want(record, READ_REQUESTED);
	if (round->is_scheduled && is_unproved(pg))
		want(record, READ_ROUTINE);
	if (round->asked_us > record->asked_us)
		record->asked_us = round->asked_us;
	if (record->wanted > record->reading ||
	    (record->reading != READ_NONE && has_lost_list))
		begin_read(record, pg, round);
}

/* Whatever was compared with another list has to be compared again. */
static void
note_list(struct page_record *record, const struct postgres *pg)
{
	struct page_list_head head;
	int64_t list_us;

	(void)page_list_read_head(pg->data_dir, &head);
	list_us = page_list_is_complete(&head) ? head.ended_us : 0;
	if (list_us == 0 && record->list_bytes >= 0)
		shorten_copy(record->unlisted, sizeof(record->unlisted),
		    "it has not read its own pages yet");
	if (list_us == record->comparison.list_us)
		return;
	record->comparison.list_us = list_us;
	record->comparison.gap[0] = '\0';
	record->comparison.has_failed = false;
	record->listed_at.value = 0;
	forget_comparisons(record);
}

static void
recheck_all(struct page_record *record, const struct postgres *pg,
    const struct page_round *round)
{
	size_t kept = 0;

	record->has_new_overwritten = false;
	if (record->count > 0)
		page_compare_listed(record, pg, round);
	for (size_t i = 0; i < record->count; i++)
		if (recheck(record, pg, round, &record->pages[i]))
			record->pages[kept++] = record->pages[i];
	record->count = kept;
}

int
page_record_advance(struct page_record *record, const struct postgres *pg,
    const struct page_round *round, char *errmsg)
{
	bool saves = round->rechecks, was_reading;
	int ended = 0;

	if (!record->is_loaded)
		page_marker_load(record, pg->state_dir);
	if (round->accepts_overwritten) {
		record->comparison.overwritten[0] = '\0';
		if (page_marker_save(record, pg->state_dir, errmsg) != 0)
			return -1;
	}
	if (round->format.bytes == 0)
		return 0;
	if (round->has_new_database)
		(void)run_checkpoint(pg, round->redo);
	if (round->rechecks)
		recheck_all(record, pg, round);
	plan_read(record, pg, round);
	if (record->unsearched_us != 0 &&
	    llabs(clock_wall_us() - record->unsearched_us) >= SEARCH_AGAIN_US)
		find_lost_files(record, pg);
	was_reading = record->reading != READ_NONE;
	if (was_reading && (ended = read_on(record, pg, round, errmsg)) < 0)
		return -1;
	if (ended == 1 && !has_strikes(record, 1, PAGE_STRIKES - 1)) {
		record->reading = READ_NONE;
		record->verified_us = clock_wall_us();
		saves = true;
	}
	if (was_reading && saves && record->list_bytes > 0)
		record->list_bytes = page_list_sync(pg->data_dir,
		    record->list_bytes,
		    record->reading == READ_NONE ? record->verified_us : 0,
		    record->unlisted);
	note_list(record, pg);
	record->wants_comparison |= round->compares;
	if (record->wants_comparison && record->reading == READ_NONE) {
		record->wants_comparison = false;
		page_compare_lists(record, pg, round);
	}
	return saves ? page_marker_save(record, pg->state_dir, errmsg) : 0;
}

/* ---- the report ---- */

static void
describe(const struct bad_page *page, char text[TEXT_MAX_LEN + 1])
{
	shorten_format(text, TEXT_MAX_LEN + 1, "%s (file %s",
	    page->relation[0] != '\0' ? page->relation : "a relation",
	    page->place.file);
	if (page->is_lost)
		text_append(text, TEXT_MAX_LEN + 1,
		    " is missing or incomplete)");
	else if (!lsn_is_known(page->wanted))
		text_append(text, TEXT_MAX_LEN + 1, ", block %u)",
		    page->place.block);
	else if (page->is_altered)
		text_append(text, TEXT_MAX_LEN + 1,
		    ", block %u has other contents than on %s)",
		    page->place.block, page->peer);
	else if (page->ally[0] != '\0')
		text_append(text, TEXT_MAX_LEN + 1,
		    ", block %u is as on %s, but %s has another)",
		    page->place.block, page->ally, page->peer);
	else
		text_append(text, TEXT_MAX_LEN + 1, ", block %u is %s on %s)",
		    page->place.block,
		    page->found.value == 0 ? "zeroed, but not" : "older than",
		    page->peer);
}

/* A comparison does not count while one of its pages is undecided. */
static void
report_comparison(const struct page_record *record,
    struct report_comparison *comparison)
{
	bool is_undecided = false;

	*comparison = record->comparison;
	for (size_t i = 0; i < record->count; i++) {
		const struct bad_page *page = &record->pages[i];

		is_undecided |= page->strikes < PAGE_STRIKES &&
		    lsn_is_known(page->wanted);
		if (page->ally[0] == '\0' ||
		    (page->is_altered && page->strikes < PAGE_STRIKES))
			continue;
		comparison->is_disputed = true;
		comparison->may_be_right |= !page->is_altered ||
		    page->twins > 0 || page->rivals < 2;
	}
	for (uint32_t i = 0; i < comparison->count; i++) {
		comparison->peers[i].has_better &= has_strikes(record,
		    PAGE_STRIKES, INT_MAX);
		if (is_undecided)
			comparison->peers[i].list_us = 0;
	}
}

void
page_record_report(const struct page_record *record,
    struct report_integrity *part, struct report_comparison *comparison)
{
	const struct bad_page *first = NULL;
	unsigned count = 0;

	report_comparison(record, comparison);
	part->is_reading = record->reading + record->wanted != READ_NONE ||
	    has_strikes(record, 1, PAGE_STRIKES - 1);
	part->asked_us = record->asked_us;
	part->verified_us = record->verified_us;
	part->found_us = record->found_us;
	part->only_indexes = !record->overflowed;
	part->text[0] = '\0';
	for (size_t i = 0; i < record->count; i++) {
		const struct bad_page *page = &record->pages[i];

		if (page->strikes < PAGE_STRIKES)
			continue;
		part->only_indexes &= page->is_index;
		if (count++ == 0)
			first = page;
	}
	if (first != NULL)
		describe(first, part->text);
	if (count > 1)
		text_append(part->text, sizeof(part->text), " and %s%u more",
		    record->overflowed ? "over " : "", count - 1);
	if (first != NULL && part->only_indexes)
		text_append(part->text, sizeof(part->text),
		    "; on the primary, run REINDEX INDEX%s",
		    strchrnul(first->relation, ' '));
	if (count > 0)
		part->pages = PAGES_CORRUPT;
	else if (record->reading == READ_SUSPECTED ||
	    record->wanted == READ_SUSPECTED)
		part->pages = PAGES_SUSPECTED;
	else
		part->pages = PAGES_SOUND;
	if (count == 0 && record->unsearched[0] != '\0')
		shorten_format(part->text, sizeof(part->text),
		    "could not look for missing files in %s",
		    record->unsearched);
	text_clean(part->text);
}
