/*
 * page_compare.c - finds the pages that another node has, and this one has lost
 * or has with other contents.
 *
 * The lists only name pages to look at.  A page counts once both versions have been
 * read again and the catalog has its file.  Nothing is written on either node.
 */
#include "page_compare.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "core/mutant.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "page_catalog.h"
#include "postgres/postgres_agent_access.h"

#define ANSWER_MS   30000
#define PATIENCE_MS 5000
#define PAUSE_MS    50
#define FETCH_BYTES ((size_t)1024 * 1024)
/* A standby that once ran without wal_log_hints has other LSNs on all pages. */
#define HINTED_PAGES_MAX 64

/* A server that has left the cluster's history gets no WAL of its timeline. */
static const char position_sql[] =
    "SELECT system_identifier, CASE WHEN pg_is_in_recovery()"
    "  THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END,"
    " current_setting('data_checksums') = 'on' FROM pg_control_system()"
    " WHERE EXISTS (SELECT FROM pg_ls_dir('pg_wal', true, false) file"
    "  WHERE file ~ ('^' || $1 || '[0-9A-F]{16}$'))";

struct peer_session {
	const struct postgres *pg;
	const struct page_round *round;
	const struct page_peer *peer;
	PGconn *conn;
	struct page_format format; /* of the other node */
	lsn_t position;
	struct page_list_head head;
	int64_t fetched; /* bytes of its list */
	char errmsg[ERRMSG_MAX];
};

/* ---- the other node ---- */

static int
ask_position(struct peer_session *s)
{
	PGresult *row = sql_query_within(s->conn, position_sql,
	    PATH_FORMAT("%08X", s->round->timeline), ANSWER_MS, s->errmsg);
	int result = row != NULL ? 0 : -1;

	if (result == 0 &&
	    (PQntuples(row) != 1 ||
		strtoull(PQgetvalue(row, 0, 0), NULL, 10) !=
		    s->round->system_identifier ||
		lsn_parse(PQgetvalue(row, 0, 1), &s->position) != 0))
		result = fail(s->errmsg, "it is not on the present timeline");
	s->format = s->round->format;
	s->format.has_checksums = result == 0 &&
	    PQgetvalue(row, 0, 2)[0] == 't';
	PQclear(row);
	return result;
}

/* The caller ends the session, also after a failure. */
static int
open_peer(struct peer_session *s)
{
	struct sql_target target = { .conninfo = s->peer->conninfo,
		.password = s->round->password,
		.kind = SESSION_REPLICATION,
		.major = s->pg->major };

	if (target.conninfo[0] == '\0')
		return fail(s->errmsg, "its address is not known");
	s->conn = sql_connect(&target, s->errmsg);
	return ask_position(s);
}

/* Returns the number of bytes, PAGE_ABSENT, or -1.  Zeroes stand for the rest. */
static int
fetch(struct peer_session *s, const char *file, int64_t offset, void *bytes,
    size_t size)
{
	PGresult *row = sql_query_binary(s->conn,
	    PATH_FORMAT("SELECT pg_read_binary_file($1, %lld, %zu, true)",
		(long long)offset, size),
	    file, ANSWER_MS, s->errmsg);
	int len = PQntuples(row) == 1 ? PQgetlength(row, 0, 0) : -1;

	memset(bytes, 0, size);
	if (len > (int)size)
		len = fail(s->errmsg, "it sent more than was asked for");
	else if (len > 0)
		memcpy(bytes, PQgetvalue(row, 0, 0), (size_t)len);
	else if (len == 0 && PQgetisnull(row, 0, 0))
		len = PAGE_ABSENT;
	PQclear(row);
	return len;
}

/* ---- one page ---- */

struct page_pair {
	uint8_t own[PAGE_BYTES_MAX], other[PAGE_BYTES_MAX];
	int own_len, other_len;
};

static void
read_own(const struct peer_session *s, const struct page_place *place,
    struct page_pair *pair)
{
	char ignored[ERRMSG_MAX];

	pair->own_len = page_read(s->pg->data_dir, &s->round->format, place,
	    pair->own, ignored);
}

static int
fetch_other(struct peer_session *s, const struct page_place *place,
    struct page_pair *pair)
{
	pair->other_len = fetch(s, place->file,
	    (int64_t)place->block * s->format.bytes, pair->other,
	    s->format.bytes);
	return pair->other_len == -1 ? -1 : 0;
}

static bool
other_is_sound(const struct peer_session *s, const struct page_place *place,
    const struct page_pair *pair)
{
	return pair->other_len == (int)s->format.bytes &&
	    page_lsn(pair->other).value != 0 &&
	    page_is_sound(&s->format, place->file, place->block, pair->other);
}

static bool
is_behind(const struct peer_session *s, const struct page_place *place,
    const struct page_pair *pair, lsn_t redo)
{
	return pair->own_len != -1 && other_is_sound(s, place, pair) &&
	    page_lsn(pair->other).value <= redo.value &&
	    page_is_behind(&s->format, pair->own, pair->other);
}

static bool
is_altered(const struct peer_session *s, const struct page_place *place,
    const struct page_pair *pair)
{
	return pair->own_len == (int)s->format.bytes &&
	    other_is_sound(s, place, pair) &&
	    page_is_sound(&s->round->format, place->file, place->block,
		pair->own) &&
	    page_lsn(pair->own).value == page_lsn(pair->other).value &&
	    page_digest(&s->format, pair->own) !=
	    page_digest(&s->format, pair->other) &&
	    !RULE_OFF("contents-compared");
}

static bool
other_is_better(const struct peer_session *s, const struct bad_page *page,
    const struct page_pair *pair)
{
	if (page->is_altered)
		return is_altered(s, &page->place, pair);
	if (lsn_is_known(page->wanted))
		return is_behind(s, &page->place, pair,
		    lsn_max(page->wanted, s->round->redo));
	return page->is_lost ? pair->other_len > pair->own_len :
			       other_is_sound(s, &page->place, pair);
}

/* ---- the pages of the record ---- */

static bool
has_peer(const struct page_round *round, const char *name)
{
	for (uint32_t i = 0; i < round->peer_count; i++)
		if (strcmp(round->peers[i].name, name) == 0)
			return true;
	return false;
}

static struct peer_pages *
find_result(struct report_comparison *results, uint32_t member_id)
{
	for (uint32_t i = 0; i < results->count; i++)
		if (results->peers[i].member_id == member_id)
			return &results->peers[i];
	return NULL;
}

/* Makes the results match the present members, place by place. */
static void
align_results(struct page_record *record, const struct page_round *round)
{
	struct report_comparison before = record->comparison;

	record->comparison.count = round->peer_count;
	for (uint32_t i = 0; i < round->peer_count; i++) {
		const uint32_t id = round->peers[i].member_id;
		const struct peer_pages *old = find_result(&before, id);

		record->comparison.peers[i] = old != NULL ?
		    *old :
		    (struct peer_pages){ .member_id = id };
	}
}

/* A file that is lost is looked at where it ends here. */
static struct page_place
place_to_look(const struct peer_session *s, const struct bad_page *page)
{
	struct page_place place = page->place;
	struct stat st;

	if (page->is_lost && !lsn_is_known(page->wanted) &&
	    stat(PATH_JOIN(s->pg->data_dir, place.file), &st) == 0)
		place.block = (uint32_t)(st.st_size / s->format.bytes);
	return place;
}

/*
 * The node that had the page has it no more.  That does not make a corrupt page
 * sound, unless VACUUM has cut it off on both, or a dispute was settled.
 */
static bool
is_cleared(const struct bad_page *page, const struct page_pair *pair,
    bool is_twin)
{
	if (pair->own_len == -1)
		return false;
	return page->strikes < PAGE_STRIKES ||
	    RULE_OFF("lost-page-remembered") ||
	    (pair->own_len <= 0 && pair->other_len <= 0) ||
	    (is_twin && page->ally[0] != '\0');
}

/* Returns 1 if the other node has a better version of a corrupt page, 0 or -1. */
static int
judge_listed(struct peer_session *s, struct page_record *record)
{
	struct page_pair pair;
	int has_better = 0;

	for (size_t i = 0; i < record->count; i++) {
		struct bad_page *page = &record->pages[i];
		const struct page_place place = place_to_look(s, page);
		bool is_twin;

		read_own(s, &place, &pair);
		if (fetch_other(s, &place, &pair) != 0)
			return -1;
		is_twin = other_is_sound(s, &place, &pair) &&
		    page_lsn(pair.other).value == page_lsn(pair.own).value &&
		    !is_altered(s, &place, &pair);
		page->twins += is_twin;
		if (is_twin)
			page->twin = s->peer;
		if (other_is_better(s, page, &pair)) {
			page->rivals++;
			page->verdict = PAGE_BAD;
			if (page->peer[0] == '\0')
				shorten_copy(page->peer, sizeof(page->peer),
				    s->peer->name);
			has_better |= page->strikes >= PAGE_STRIKES - 1;
		} else if (page->verdict == PAGE_FAILED &&
		    strcmp(page->peer, s->peer->name) == 0 &&
		    is_cleared(page, &pair, is_twin))
			page->verdict = PAGE_FILE_ENDED;
	}
	return has_better;
}

/*
 * A page of another file, or of a test copy, can have a newer LSN too, and it must
 * not replace the version of two nodes.  The dispute outlasts the ally's absence.
 */
static void
note_ally(struct bad_page *page)
{
	if (lsn_is_known(page->wanted) && page->verdict == PAGE_BAD &&
	    page->twin != NULL && !RULE_OFF("stray-page-disputed"))
		shorten_copy(page->ally, sizeof(page->ally), page->twin->name);
}

/*
 * Contents that most nodes have are taken for sound.  They may still be those of one
 * bad page and its clones, so any other version is disputed.
 */
static void
judge_altered(struct bad_page *page)
{
	if (page->twins + page->rivals == 0)
		return;
	page->verdict = page->twins >= page->rivals ? PAGE_FILE_ENDED :
						      PAGE_BAD;
	if (!RULE_OFF("altered-page-disputed"))
		shorten_copy(page->ally, sizeof(page->ally), page->peer);
}

/* A node that does not answer still has the page that it was seen to have. */
static bool
had_better(const struct page_record *record, const char *name)
{
	for (size_t i = 0; i < record->count; i++)
		if (record->pages[i].strikes >= PAGE_STRIKES &&
		    strcmp(record->pages[i].peer, name) == 0)
			return true;
	return false;
}

void
page_compare_listed(struct page_record *record, const struct postgres *pg,
    const struct page_round *round)
{
	align_results(record, round);
	for (size_t i = 0; i < record->count; i++) {
		struct bad_page *page = &record->pages[i];

		page->verdict = has_peer(round, page->peer) ||
			page->strikes >= PAGE_STRIKES ?
		    PAGE_FAILED :
		    PAGE_FILE_ENDED;
		page->twin = NULL;
		page->twins = page->rivals = 0;
	}
	for (uint32_t i = 0; i < round->peer_count; i++) {
		struct peer_session s = { pg, round, .peer = &round->peers[i] };
		const int has_better = open_peer(&s) == 0 ?
		    judge_listed(&s, record) :
		    -1;

		record->comparison.peers[i].has_better = has_better >= 0 ?
		    has_better > 0 :
		    had_better(record, s.peer->name);
		PQfinish(s.conn);
	}
	for (size_t i = 0; i < record->count; i++)
		if (record->pages[i].is_altered)
			judge_altered(&record->pages[i]);
		else
			note_ally(&record->pages[i]);
}

/* ---- the lists ---- */

static ssize_t
fetch_list(void *arg, char *bytes, size_t size)
{
	struct peer_session *s = arg;
	const int len = fetch(s, PAGE_LIST_FILE, s->fetched, bytes, size);

	s->fetched += len > 0 ? len : 0;
	return len < 0 ? -1 : len;
}

/*
 * A page may be missing here because VACUUM has cut it off.  The other node has
 * then lost it too once it has replayed as far as this one had.
 */
static int
await_peer(struct peer_session *s, lsn_t position)
{
	const int64_t begun_ms = clock_now_ms();

	while (fetch(s, PAGE_LIST_FILE, 0, &s->head, sizeof(s->head)) != -1) {
		if (s->head.begun_us == 0)
			return fail(s->errmsg, "it has not read its pages yet");
		if (!page_list_is_complete(&s->head))
			fail(s->errmsg, "it is still reading its pages");
		else if (s->position.value < position.value &&
		    !RULE_OFF("lagging-node-awaited"))
			fail(s->errmsg, "it has not replayed far enough yet");
		else
			return 0;
		if (s->peer->is_delayed ||
		    clock_now_ms() - begun_ms >= PATIENCE_MS)
			break;
		clock_pause_ms(PAUSE_MS);
		if (ask_position(s) != 0)
			break;
	}
	return -1;
}

/* What the pages before the present one have shown of its file. */
struct file_progress {
	char file[sizeof((struct page_place){ 0 }.file)];
	/* A sorted build leaves the LSN 1 on the primary's pages of a GiST index. */
	unsigned hinted, built;
	bool is_settled, has_altered;
};

/* Returns -1 if the catalog cannot tell whether the file matters. */
static int
note_page(struct peer_session *s, struct page_record *record,
    const struct page_place *place, const struct page_pair *pair, lsn_t redo)
{
	const int is_replicated = RULE_OFF("orphan-not-compared") ?
	    1 :
	    page_catalog_is_replicated(s->pg, place->file);
	struct bad_page page = { .place = *place,
		.wanted = page_lsn(pair->other),
		.intact_at = redo,
		.is_lost = pair->own_len < (int)s->format.bytes,
		.found = page_lsn(pair->own),
		.is_altered = is_altered(s, place, pair) };

	if (is_replicated < 0)
		return fail(s->errmsg,
		    "file %s differs, but its database does not answer",
		    place->file);
	shorten_copy(page.peer, sizeof(page.peer), s->peer->name);
	if (is_replicated > 0)
		page_record_note(record, &page);
	return 0;
}

static int
look_at(struct peer_session *s, struct page_record *record,
    const struct page_cursor *listed, lsn_t redo, struct file_progress *file)
{
	const struct page_place *place = &listed->place;
	struct page_pair pair;
	unsigned *harmless;
	lsn_t own;

	read_own(s, place, &pair);
	own = page_lsn(pair.own);
	harmless = own.value == 1 ? &file->built : &file->hinted;
	if (own.value == listed->lsn.value ? file->has_altered ||
		    (uint16_t)page_digest(&s->format, pair.own) ==
			listed->digest :
					     own.value > listed->lsn.value ||
		    (*harmless >= HINTED_PAGES_MAX && own.value != 0))
		return 0;
	if (fetch_other(s, place, &pair) != 0)
		return -1;
	file->is_settled = pair.other_len <= 0;
	if (is_altered(s, place, &pair)) {
		file->has_altered = true;
		file->is_settled = note_page(s, record, place, &pair, redo) !=
		    0;
		return file->is_settled ? -1 : 0;
	}
	if (!is_behind(s, place, &pair, redo)) {
		*harmless += page_lsn(pair.other).value == listed->lsn.value;
		return 0;
	}
	file->is_settled = true;
	return note_page(s, record, place, &pair, redo);
}

/* CREATE DATABASE can copy old pages, of which an earlier list knows nothing. */
static bool
is_in_newer_database(const struct postgres *pg, const char *file,
    const struct page_list_head *own)
{
	struct stat st;

	return stat(PATH_JOIN(PATH_PARENT(PATH_JOIN(pg->data_dir, file)),
			"PG_VERSION"),
		   &st) == 0 &&
	    st.st_mtime > own->begun_us / 1000000 &&
	    st.st_mtime <= clock_wall_us() / 1000000;
}

/* Goes on after a file that cannot be judged, so that the others are. */
static int
merge_lists(struct peer_session *s, struct page_record *record,
    struct page_cursor *own, struct page_cursor *other,
    const struct page_list_head *own_head)
{
	const lsn_t redo = RULE_OFF("unflushed-page-spared") ?
	    (lsn_t){ UINT64_MAX } :
	    own_head->redo;
	struct file_progress file = { 0 };
	struct page_list_head head;
	int result = 0;

	while (page_list_find_newer(own, other, redo)) {
		if (strcmp(file.file, other->place.file) != 0) {
			file = (struct file_progress){ 0 };
			shorten_copy(file.file, sizeof(file.file),
			    other->place.file);
			file.is_settled = is_in_newer_database(s->pg, file.file,
			    own_head);
		}
		if (file.is_settled ||
		    look_at(s, record, other, redo, &file) == 0)
			continue;
		if (!file.is_settled)
			return -1;
		result = -1;
	}
	if (fetch(s, PAGE_LIST_FILE, 0, &head, sizeof(head)) == -1)
		return -1;
	if (head.ended_us != s->head.ended_us)
		return fail(s->errmsg, "it is reading its pages again");
	if (own->has_failed || other->has_failed)
		return fail(s->errmsg, "could not read file \"%s\" %s",
		    PAGE_LIST_FILE, own->has_failed ? "here" : "there");
	return result;
}

static int
compare_list(struct peer_session *s, struct page_record *record)
{
	struct page_cursor own = { 0 }, other = { 0 };
	const char *path = PATH_JOIN(s->pg->data_dir, PAGE_LIST_FILE);
	SCOPED_FREE char *buffer = allocate(FETCH_BYTES);
	struct page_list_head head;
	int result;

	s->fetched = sizeof(head);
	own.stream = fopen(path, "re");
	other.stream = fopencookie(s, "r",
	    (cookie_io_functions_t){ .read = fetch_list });
	if (own.stream == NULL || other.stream == NULL ||
	    setvbuf(other.stream, buffer, _IOFBF, FETCH_BYTES) != 0 ||
	    fread(&head, sizeof(head), 1, own.stream) != 1)
		result = file_fail(s->errmsg, "read file", path);
	else
		result = merge_lists(s, record, &own, &other, &head);
	if (own.stream != NULL)
		(void)fclose(own.stream);
	if (other.stream != NULL)
		(void)fclose(other.stream);
	return result;
}

static int
compare_with(struct peer_session *s, struct page_record *record,
    struct peer_pages *result)
{
	if (open_peer(s) != 0 || await_peer(s, record->listed_at) != 0)
		return -1;
	if (result->list_us == s->head.ended_us)
		return 0;
	if (s->head.begun_us > record->since_us)
		record->since_us = s->head.begun_us;
	if (compare_list(s, record) != 0)
		return -1;
	result->list_us = s->head.ended_us;
	return 0;
}

/* Keeps the first position, which a delayed standby reaches in the end. */
static int
note_own_position(struct peer_session *s, struct page_record *record)
{
	struct peer_session own = { s->pg, s->round, .peer = NULL };
	int result;

	own.conn = postgres_connect(s->pg, SESSION_SUPERUSER, own.errmsg);
	result = ask_position(&own);
	PQfinish(own.conn);
	if (result != 0)
		return fail(s->errmsg, "on this node: %s", own.errmsg);
	if (!lsn_is_known(record->listed_at))
		record->listed_at = own.position;
	return 0;
}

/* A conflict with recovery ends a session, so a quick failure gets a second try. */
static int
try_peer(struct peer_session *s, struct page_record *record,
    struct peer_pages *results)
{
	const int64_t begun_ms = clock_now_ms();
	int result = -1;

	for (int tries = 0; tries < 2 && result != 0 &&
	     clock_now_ms() - begun_ms < PATIENCE_MS;
	     tries++) {
		result = note_own_position(s, record) == 0 ?
		    compare_with(s, record, results) :
		    -1;
		PQfinish(s->conn);
		s->conn = NULL;
	}
	return result;
}

void
page_compare_lists(struct page_record *record, const struct postgres *pg,
    const struct page_round *round)
{
	struct report_comparison *results = &record->comparison;

	align_results(record, round);
	results->gap[0] = '\0';
	results->has_failed = results->list_us == 0 && round->peer_count > 0;
	if (results->has_failed)
		shorten_format(results->gap, sizeof(results->gap),
		    "not compared with any node: %s", record->unlisted);
	for (uint32_t i = 0; i < round->peer_count && results->list_us != 0;
	     i++) {
		struct peer_session s = { pg, round, .peer = &round->peers[i] };

		if (try_peer(&s, record, &results->peers[i]) == 0)
			continue;
		results->has_failed |= !s.peer->is_delayed;
		text_join(results->gap, sizeof(results->gap), "; ",
		    "not compared with %s: %s", s.peer->name, s.errmsg);
	}
	text_clean(results->gap);
}
