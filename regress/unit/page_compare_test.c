/*
 * page_compare_test.c - which differences from another node's pages are damage,
 * and for how long.  The files of both nodes are real.
 */
#include "page_files.h"

/* A delayed node is not waited for. */
static const struct page_peer peer = { 2, true, "n2", "host=n2" };

static void
put_page(const struct postgres *node, uint32_t block, const uint8_t *page)
{
	const int fd = open(PATH_JOIN(node->data_dir, TABLE), O_WRONLY);

	if (fd == -1 || pwrite(fd, page, BYTES, (off_t)block * BYTES) != BYTES)
		abort();
	close(fd);
}

/* Gives a block a later LSN, and flips bits of the byte at that offset. */
static void
change(const struct postgres *node, uint32_t block, uint32_t lsn, size_t offset,
    uint8_t bits)
{
	uint8_t page[BYTES];

	make_page(page, block, true);
	page[offset] ^= bits;
	seal_page(page, block, lsn);
	put_page(node, block, page);
}

static void
zero(const struct postgres *node, uint32_t block)
{
	put_page(node, block, (const uint8_t[BYTES]){ 0 });
}

static void
cut(const struct postgres *node, off_t blocks)
{
	if (truncate(PATH_JOIN(node->data_dir, TABLE), blocks * BYTES) != 0)
		abort();
}

static void
begin(void)
{
	restart_agent();
	marker_remove(pg.state_dir, MARKER_PAGES, errmsg);
	write_file_of(&pg, TABLE, 0, -1);
	write_file_of(&other.pg, TABLE, 0, -1);
	other.is_down = other.lags = false;
	catalog_answer = 1;
}

static void
read_both(void)
{
	static struct page_record others;
	struct page_round round = facts;

	round.wanted = READ_REQUESTED;
	round.peer_count = 0;
	for (int i = 0; i < PAGE_STRIKES; i++, round.wanted = READ_NONE)
		page_record_advance(&others, &other.pg, &round, errmsg);
	after_read(1);
}

static int
after_comparison(int rounds)
{
	facts.compares = true;
	return after_rounds(rounds);
}

static int
after_verify(void)
{
	read_both();
	return after_comparison(PAGE_STRIKES);
}

static void
test_overwritten(void)
{
	char intact[LSN_TEXT_MAX];
	const char *text = PATH_FORMAT("a relation (file " TABLE
				       ", block 40, intact at %s)",
	    lsn_format(facts.redo, intact));

	facts.wrote_from.value = 800;
	facts.wrote_to.value = 850;
	for (uint32_t lsn = 790; lsn < 880; lsn += 40) {
		begin();
		zero(&pg, 40);
		after_verify();
		change(&pg, 40, lsn, ROW + 30, 1);
		after_rounds(1);
		is_text(record.comparison.overwritten, lsn == 830 ? text : "",
		    "only the node's own write to a lost page is reported");
		restart_agent();
		after_rounds(1);
		is_text(record.comparison.overwritten, lsn == 830 ? text : "",
		    "... also after a restart of the agent");
		facts.accepts_overwritten = true;
		after_rounds(1);
		facts.accepts_overwritten = false;
		restart_agent();
		after_rounds(1);
		is_text(record.comparison.overwritten, "",
		    "... until it is accepted");
	}
	begin();
	zero(&pg, 40);
	after_verify();
	record.pages[record.count++] = record.pages[0];
	shorten_copy(record.pages[1].relation, sizeof(record.pages[1].relation),
	    "table second");
	change(&pg, 40, 830, ROW + 30, 1);
	after_rounds(1);
	is_text(record.comparison.overwritten, text,
	    "of two such pages, one round names the first");
	after_rounds(1);
	is_text(record.comparison.overwritten,
	    PATH_FORMAT("table second%s and of those in earlier events",
		strstr(text, " (file")),
	    "... and the next one the second, with its whole LSN");
	facts.wrote_to.value = 0;
}

static void
test_digest(void)
{
	const uint16_t special = BYTES - sizeof(struct btree_special);
	const struct line_pointer pointer = { ROW, 1, 16 };
	struct btree_special deleted = { .flags = 4 };
	uint8_t page[BYTES];

	make_page(page, 1, true);
	memcpy(page + offsetof(struct page_header, special), &special,
	    sizeof(special));
	memcpy(page + ITEMS_OFFSET, &pointer, sizeof(pointer));
	ok(page_digest(&format, page) != 0, "a B-tree's entries are compared");
	memcpy(page + special, &deleted, sizeof(deleted));
	ok(page_digest(&format, page) == 0, "... but not on a deleted page");
}

/* Returns how many single bits of a row's data the list's digest does not show. */
static int
count_missed_bits(unsigned len)
{
	const struct line_pointer pointer = { BYTES - 64, 1, len & 63U };
	const uint16_t upper = BYTES - 64;
	uint8_t page[BYTES];
	uint16_t digest;
	int missed = 0;

	make_page(page, 1, true);
	memcpy(page + offsetof(struct page_header, upper), &upper,
	    sizeof(upper));
	memcpy(page + ITEMS_OFFSET, &pointer, sizeof(pointer));
	digest = (uint16_t)page_digest(&format, page);
	for (size_t bit = 8 * ROW_DATA_OFFSET; bit < 8UL * len; bit++) {
		page[upper + bit / 8] ^= 1U << bit % 8;
		missed += (uint16_t)page_digest(&format, page) == digest;
		page[upper + bit / 8] ^= 1U << bit % 8;
	}
	return missed;
}

static void
test_every_bit(void)
{
	int missed = 0;

	for (unsigned len = 24; len < 48; len++)
		missed += count_missed_bits(len);
	is_int(missed, 0, "the list shows any bit of a row of any length");
}

static void
test_altered(void)
{
	static const struct page_peer twin[] = { { 3, true, "n3", "host=n3" },
		{ 2, true, "n2", "host=n2" } };
	static const struct page_peer rivals[] = { { 4, true, "n4", "host=n4" },
		{ 2, true, "n2", "host=n2" } };

	begin();
	change(&pg, 5, 500, ROW + offsetof(struct row_header, infomask), 1);
	is_int(after_verify(), PAGES_SOUND, "a hint bit alters no page");
	change(&pg, 5, 500, ROW + 31, 1);
	ok(after_verify() == PAGES_CORRUPT && compared.may_be_right,
	    "a byte of a row does, and of two nodes either may be right");
	is_text(part.text,
	    "a relation (file " TABLE
	    ", block 5 has other contents than on n2)",
	    "the page is named");
	facts.peers = rivals;
	facts.peer_count = 2;
	restart_agent();
	ok(after_rounds(1) == PAGES_CORRUPT && compared.is_disputed,
	    "a node that is alone keeps its version");
	ok(!compared.may_be_right && compared.peers[0].has_better,
	    "... but hands over if it is the primary");
	facts.peers = twin;
	is_int(after_rounds(1), PAGES_SOUND,
	    "the version of most nodes is sound");
	zero(&pg, 40);
	ok(after_verify() == PAGES_CORRUPT && strstr(part.text, "40") != NULL,
	    "... and hides no later damage in its file");
	facts.peers = &peer;
	facts.peer_count = 1;
}

static void
test_failure(void)
{
	const struct page_peer prompt = { 2, false, "n2", "host=n2" };

	begin();
	other.is_down = true;
	after_verify();
	ok(compared.gap[0] != '\0' && !compared.has_failed,
	    "a delayed standby may be left out");
	facts.peers = &prompt;
	after_verify();
	ok(compared.has_failed, "any other node may not");
	facts.peers = &peer;
}

static void
test_damage(void)
{
	begin();
	ok(after_verify() == PAGES_SOUND && compared.peers[0].list_us != 0 &&
		compared.gap[0] == '\0',
	    "equal nodes are compared");
	zero(&pg, 40);
	read_both();
	ok(after_comparison(2) == PAGES_SOUND && part.is_reading &&
		compared.peers[0].list_us == 0,
	    "a comparison does not count while a page is undecided");
	is_int(after_rounds(1), PAGES_CORRUPT, "a zeroed page is damage");
	is_text(part.text,
	    "a relation (file " TABLE ", block 40 is zeroed, but not on n2)",
	    "which is named");
	ok(compared.peers[0].has_better, "as is the node that has it");
	restart_agent();
	other.is_down = true;
	ok(after_rounds(3) == PAGES_CORRUPT && compared.peers[0].has_better,
	    "both outlast a restart, and the loss of that node");
	other.is_down = false;
	zero(&other.pg, 40);
	ok(after_rounds(3) == PAGES_CORRUPT && !compared.peers[0].has_better,
	    "the page stays corrupt if that node loses it too");
	write_file_of(&pg, TABLE, 0, -1);
	ok(after_rounds(1) == PAGES_SOUND && !compared.peers[0].has_better,
	    "until the page is back");

	begin();
	change(&other.pg, 3, 600, ROW + offsetof(struct row_header, xmax), 9);
	after_verify();
	is_text(part.text,
	    "a relation (file " TABLE ", block 3 is older than on n2)",
	    "a lost DELETE is damage");
	change(&pg, 3, 400, ROW, 0);
	change(&other.pg, 3, 400, ROW, 0);
	is_int(after_rounds(1), PAGES_SOUND,
	    "until a restore has set both back");
	begin();
	cut(&pg, 99);
	after_verify();
	is_text(part.text,
	    "a relation (file " TABLE " is missing or incomplete)",
	    "so is a short file");
	cut(&other.pg, 99);
	is_int(after_rounds(1), PAGES_SOUND,
	    "until VACUUM has cut off the rest");
	begin();
	cut(&pg, 50);
	lost_file = TABLE;
	ok(after_read(PAGE_STRIKES) == PAGES_CORRUPT &&
		compared.peers[0].has_better,
	    "a short segment that the node finds alone is sought on the "
	    "others");
	lost_file = "";
	begin();
	unlink(PATH_JOIN(pg.data_dir, TABLE));
	is_int(after_verify(), PAGES_CORRUPT, "and a missing one");
	catalog_answer = 0;
	is_int(after_rounds(1), PAGES_SOUND, "until its table is dropped");

	begin();
	write_file_of(&other.pg, TABLE, 0, 10);
	zero(&pg, 10);
	is_int(after_verify(), PAGES_SOUND, "a corrupt page proves nothing");
	zero(&pg, 11);
	is_int(after_verify(), PAGES_CORRUPT, "but the one behind it does");
}

static void
backdate_list(void)
{
	const int64_t begun_us = 1;

	write_at(pg.data_dir, offsetof(struct page_list_head, begun_us),
	    &begun_us, sizeof(begun_us), errmsg);
}

static void
test_no_damage(void)
{
	begin();
	zero(&other.pg, 5);
	cut(&other.pg, 50);
	is_int(after_verify(), PAGES_SOUND,
	    "the other node's damage is not ours");
	begin();
	change(&other.pg, 3, 901, ROW + 30, 1);
	read_both();
	facts.redo.value = 950;
	is_int(after_comparison(PAGE_STRIKES), PAGES_SOUND,
	    "a change after the checkpoint need not be in the file");
	facts.redo.value = 900;
	begin();
	change(&other.pg, 3, 600,
	    ROW + offsetof(struct row_header, infomask) + 1, 1);
	is_int(after_verify(), PAGES_SOUND, "a hint bit is no change");

	begin();
	cut(&pg, 50);
	other.lags = true;
	is_int(after_verify(), PAGES_SOUND,
	    "a node that lags may not have replayed a truncation");
	is_text(compared.gap,
	    "not compared with n2: it has not replayed far enough yet",
	    "which is said");
	other.lags = false;
	cut(&other.pg, 50);
	ok(after_comparison(PAGE_STRIKES) == PAGES_SOUND &&
		compared.peers[0].list_us != 0,
	    "and its list does not count against its files");

	begin();
	cut(&pg, 0);
	read_both();
	backdate_list();
	file_replace(PATH_JOIN(pg.data_dir, "base/5/PG_VERSION"), "15", 0600,
	    errmsg);
	is_int(after_comparison(PAGE_STRIKES), PAGES_SOUND,
	    "a list says nothing about a database that is newer");
	unlink(PATH_JOIN(pg.data_dir, "base/5/PG_VERSION"));

	begin();
	cut(&pg, 0);
	catalog_answer = 0;
	read_both();
	after_comparison(1);
	is_int(record.count, 0,
	    "a file without a table takes no room in the record");
	catalog_answer = -1;
	ok(after_verify() == PAGES_SOUND && compared.peers[0].list_us == 0,
	    "without the catalog's word, the comparison is incomplete");
}

static void
test_dispute(void)
{
	static const struct page_peer both[] = { { 3, true, "n3", "host=n3" },
		{ 2, true, "n2", "host=n2" } };

	begin();
	facts.peers = both;
	facts.peer_count = 2;
	zero(&pg, 3);
	ok(after_verify() == PAGES_CORRUPT && !compared.is_disputed,
	    "zeroes are wrong even if two nodes have them");
	begin();
	change(&other.pg, 3, 600, ROW + 30, 9);
	ok(after_verify() == PAGES_CORRUPT && compared.is_disputed,
	    "but the older version of two nodes may be right");
	facts.peers = &peer;
	facts.peer_count = 1;
	restart_agent();
	after_rounds(1);
	is_text(part.text,
	    "a relation (file " TABLE
	    ", block 3 is as on n3, but n2 has another)",
	    "also after a restart, and without the third node");
	write_file_of(&other.pg, TABLE, 0, -1);
	is_int(after_rounds(1), PAGES_SOUND, "until the other node has it too");
}

/* Returns true if the older one of two empty index pages lacks a flipped bit. */
static bool
lacks_bit(uint32_t lsn, uint16_t type, size_t offset)
{
	const struct page_header header = {
		.lower = ITEMS_OFFSET, .upper = BYTES - 8, .special = BYTES - 8
	};
	uint8_t a[BYTES] = { 0 }, b[BYTES];

	memcpy(a, &header, sizeof(header));
	memcpy(a + BYTES - sizeof(type), &type, sizeof(type));
	memcpy(b, a, BYTES);
	b[offset] ^= 1;
	seal_page(a, 0, lsn);
	seal_page(b, 0, 600);
	return page_is_behind(&format, a, b);
}

static void
test_indexes(void)
{
	const uint16_t spgist = 0xFF82;

	ok(lacks_bit(500, spgist, BYTES - 8), "an index page's links count");
	ok(!lacks_bit(500, spgist, 100), "its free space does not");
	ok(lacks_bit(500, BRIN_PAGETYPE_REVMAP, 100),
	    "unless BRIN has its map there");
	ok(!lacks_bit(0, spgist, BYTES - 8),
	    "an empty page may be initialized anew");
}

static void
test_power_cut(void)
{
	begin();
	marker_write(pg.state_dir, MARKER_UNPROVED, "", errmsg);
	after_rounds(1);
	is_int(part.verified_us, 0,
	    "without a schedule, a power cut causes no read");
	facts.is_scheduled = true;
	after_rounds(1);
	ok(part.verified_us != 0 && part.found_us != 0 && !is_unproved(&pg),
	    "with one it does, once, and on the other nodes too");
}

static void
test_lists(void)
{
	const char *path = PATH_JOIN(other.pg.data_dir, PAGE_LIST_FILE);
	struct page_list_head head;
	int64_t bytes;

	begin();
	zero(&pg, 99);
	read_both();
	bytes = page_list_read_head(other.pg.data_dir, &head);
	ok(truncate(path, bytes - 3) == 0 &&
		after_comparison(1) == PAGES_SOUND &&
		strstr(compared.gap, "could not read") != NULL &&
		compared.peers[0].list_us == 0,
	    "a list that is cut short does not count");
	unlink(path);
	after_comparison(1);
	is_text(compared.gap,
	    "not compared with n2: it has not read its pages yet",
	    "nor does a node without one");

	begin();
	zero(&pg, 10);
	read_both();
	facts.budget = 32L * BYTES;
	after_read(1);
	restart_agent();
	after_rounds(1);
	is_int(record.next.block, 64, "a read and its list outlast a restart");
	unlink(PATH_JOIN(pg.data_dir, PAGE_LIST_FILE));
	after_rounds(1);
	is_int(record.next.block, 32, "it begins anew if the list is gone");
	facts.budget = INT64_MAX;
	is_int(after_comparison(PAGE_STRIKES), PAGES_CORRUPT,
	    "and is compared");
	unlink(PATH_JOIN(pg.data_dir, PAGE_LIST_FILE));
	after_rounds(1);
	ok(compared.list_us != 0, "a corrupt node makes a new list by itself");
}

/* The lists come from another host, and the pages from a disk that may be bad. */
static void
test_noise(void)
{
	uint8_t a[BYTES], b[BYTES], list[1024];
	unsigned seed = 99, behind = 0, failed = 0;

	for (int round = 0; round < 2000; round++) {
		struct page_cursor own = { .has_ended = true }, noisy = { 0 };

		make_page(a, 0, true);
		for (int i = 0; i < 4; i++)
			a[8 + rand_r(&seed) % 24] = (uint8_t)rand_r(&seed);
		memcpy(b, a, BYTES);
		seal_page(b, 0, 600);
		behind += page_is_behind(&format, a, b) &&
		    !page_shares_item(&format, a, b);
		for (size_t i = 0; i < sizeof(list); i++)
			list[i] = rand_r(&seed) % 2 ? 0 :
						      (uint8_t)rand_r(&seed);
		noisy.stream = fmemopen(list, sizeof(list), "r");
		while (page_list_find_newer(&own, &noisy,
		    (lsn_t){ UINT64_MAX }))
			if (strlen(noisy.place.file) >=
			    sizeof(noisy.place.file))
				abort();
		failed += noisy.has_failed;
		fclose(noisy.stream);
	}
	ok(behind > 0 && behind < 2000, "garbled headers are judged");
	ok(failed > 1990,
	    "and garbled lists are refused, unless valid by chance");
}

int
main(void)
{
	make_node(&pg);
	make_node(&other.pg);
	facts.peers = &peer;
	facts.peer_count = 1;
	test_damage();
	test_overwritten();
	test_failure();
	test_digest();
	test_every_bit();
	test_altered();
	test_no_damage();
	test_dispute();
	test_indexes();
	test_lists();
	test_power_cut();
	test_noise();
	entry_remove(pg.data_dir, errmsg);
	entry_remove(other.pg.data_dir, errmsg);
	return done_testing();
}
