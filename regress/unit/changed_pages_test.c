/*
 * changed_pages_test.c - which pages a rewind fetches for a diverged record,
 * and which files it compares.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../../src/bin/failover-copy/rewind.h"
#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

#define PAGES(n)	 ((uint64_t)(n)*COPY_PAGE)
#define PAGES_PER_FILE	 4
#define FIRST_NEW_XID	 1000
#define VISIBILITY_MAP	 2
#define INIT_FORK	 3
#define COUNT_OF(things) (sizeof(things) / sizeof((things)[0]))

/* The source's files, sorted by path, with their sizes in pages. */
static const struct {
	const char *path;
	unsigned pages;
} files[] = { { "base/5/100", 4 }, { "base/5/100.1", 2 }, { "base/5/1000", 1 },
	{ "base/5/1000_vm", 1 }, { "base/5/100_fsm", 3 },
	{ "base/5/100_vm", 1 }, { "base/55/100", 1 }, { "global/1262", 1 },
	{ "pg_tblspc/9/PG_17_202406281/5/200", 2 } };

static struct entry entries[COUNT_OF(files)];
static struct copy copy = { .entries = entries, .count = COUNT_OF(files) };
static struct rewind subject;
static char errmsg[ERRMSG_MAX];

/* This replaces the function that asks the source for its version. */
unsigned
copy_major(const struct copy *unused)
{
	(void)unused;
	return 17;
}

/* Gives this node the same files as the source has. */
static void
reset(void)
{
	for (size_t i = 0; i < copy.count; i++) {
		free(entries[i].path);
		free(entries[i].pages);
		entries[i] = (struct entry){ .path = strdup(files[i].path),
			.size = PAGES(files[i].pages),
			.is_here = true,
			.size_here = PAGES(files[i].pages) };
	}
	subject = (struct rewind){ .copy = &copy,
		.own.values = { .catalog_version = 202406281,
		    .block_bytes = COPY_PAGE,
		    .blocks_per_file = PAGES_PER_FILE },
		.checkpoint.next_xid = FIRST_NEW_XID,
		.facts.hints_logged = true };
}

/*
 * Describes the result with one word for each file: "?" if the file is
 * compared, and otherwise "F" for a page that is fetched and "." for one that
 * stays.
 */
static const char *
choice(void)
{
	static char text[128];
	size_t len = 0;

	for (size_t i = 0; i < copy.count; i++) {
		if (!entries[i].is_trusted)
			text[len++] = '?';
		for (unsigned page = 0;
		     entries[i].is_trusted && page < files[i].pages; page++)
			text[len++] = content_origin(&entries[i],
					  PAGES(page)) == PAGE_STAYS ?
			    '.' :
			    'F';
		text[len++] = ' ';
	}
	text[len - 1] = '\0';
	return text;
}

static const char *
after(struct decoded_record record)
{
	reset();
	if (changed_pages_by_size(&subject, errmsg) != 0 ||
	    changed_pages_by_record(&subject, &record, errmsg) != 0)
		return errmsg;
	return choice();
}

static const char *
after_block(struct record_block block)
{
	return after((struct decoded_record){
	    .type = RECORD_UPDATE, .block_count = 1, .blocks = { block } });
}

static const char *
after_numbers(enum record_type type, const uint32_t numbers[4])
{
	return after((struct decoded_record){ .type = type,
	    .main = { (const uint8_t *)numbers, 4 * sizeof(*numbers) } });
}

static void
test_sizes(void)
{
	reset();
	is_int(changed_pages_by_size(&subject, errmsg), 0, "sizes are read");
	is_text(choice(), ".... .. . . ... . . . ..",
	    "files of the same size stay");

	reset();
	entries[0].size_here = PAGES(1) + 1;
	entries[1].is_here = false;
	entries[2].size_here = PAGES(7);
	entries[4].size_here = PAGES(2);
	is_int(changed_pages_by_size(&subject, errmsg), 0, "sizes are read");
	is_text(choice(), ".FFF ? F ? ? . . . ..",
	    "a missing end is fetched; a missing file and a map are compared");

	reset();
	entries[1].size_here = PAGES(3);
	is_int(changed_pages_by_size(&subject, errmsg), 0, "sizes are read");
	is_text(choice(), "F... .. . . ? ? . . ..",
	    "a relation that gets shorter loses its first page and its maps");
}

static void
test_blocks(void)
{
	struct record_block block = {
		.tablespace = 1663, .database = 5, .file = 100, .number = 2
	};

	is_text(after_block(block), "F.F. .. . . ? ? . . ..",
	    "a block and the first one are fetched, and the maps are compared");
	block.number = PAGES_PER_FILE + 1;
	is_text(after_block(block), "F... .F . . ? ? . . ..",
	    "a block in the second segment");
	block.number = 3 * PAGES_PER_FILE;
	is_text(after_block(block), "F... .. . . ? ? . . ..",
	    "a block that the source does not have");
	block.number = 0;
	block.fork = VISIBILITY_MAP;
	is_text(after_block(block), ".... .. . . ? ? . . ..", "a map's block");
	is_text(after_block((struct record_block){
		    .tablespace = GLOBAL_TABLESPACE, .file = 1262 }),
	    ".... .. . . ... . . F ..", "a shared catalog");
	is_text(after_block((struct record_block){
		    .tablespace = 9, .database = 5, .file = 200, .number = 1 }),
	    ".... .. . . ... . . . FF", "a relation in a tablespace");
}

static void
test_whole_files(void)
{
	is_text(after_numbers(RECORD_TRUNCATE_FILE,
		    (const uint32_t[]){ 3, 1663, 5, 100 }),
	    "F..F FF . . ? ? . . ..",
	    "all blocks after a truncation are fetched, in every segment");
	is_text(after_numbers(RECORD_CREATE_FILE,
		    (const uint32_t[]){ 1663, 5, 100, 0 }),
	    "FFFF FF . . ? ? . . ..",
	    "a relation that both nodes have created is fetched whole");
	is_text(after_numbers(RECORD_CREATE_FILE,
		    (const uint32_t[]){ 1663, 5, 100, INIT_FORK }),
	    "F... .. . . ? ? . . ..", "a new fork is compared");
	is_text(after_numbers(RECORD_COPY_DATABASE,
		    (const uint32_t[]){ 5, 1663, 1, 1663 }),
	    "? ? ? ? ? ? . . ?",
	    "a created database is compared in every tablespace");
	is_text(after_numbers(RECORD_DROP_DATABASE,
		    (const uint32_t[]){ 55, 1, 1663, 0 }),
	    ".... .. . . ... . ? . ..", "so is a dropped one");
}

static bool
is_old(enum record_type type, uint32_t xid)
{
	(void)after((struct decoded_record){ .type = type, .xid = xid });
	return subject.facts.ends_old_transaction;
}

static void
test_facts(void)
{
	ok(is_old(RECORD_COMMIT, FIRST_NEW_XID - 1),
	    "a commit of a transaction from before the checkpoint is noted");
	ok(is_old(RECORD_COMMIT, UINT32_MAX), "also across a wraparound");
	ok(!is_old(RECORD_COMMIT, FIRST_NEW_XID), "that of a later one is not");
	ok(!is_old(RECORD_ABORT, FIRST_NEW_XID - 1), "nor is an abort");
	(void)after((struct decoded_record){ .type = RECORD_PARAMETER_CHANGE });
	ok(!subject.facts.hints_logged,
	    "wal_log_hints is not trusted after a change of settings");
	ok(!subject.facts.unknown_record, "that record is understood");
	(void)after((struct decoded_record){ .changes_files = true });
	ok(subject.facts.unknown_record, "an unknown change of files is noted");
}

static void
test_source(void)
{
	static const uint32_t file[] = { 1663, 5, 100, 0 };
	const struct decoded_record creation = { .type = RECORD_CREATE_FILE,
		.main = { (const uint8_t *)file, sizeof(file) } };

	(void)after(creation);
	changed_pages_check_source(&subject, &creation);
	ok(!subject.facts.file_name_reused, "both nodes may create a file");
	(void)after((struct decoded_record){ 0 });
	changed_pages_check_source(&subject, &creation);
	ok(subject.facts.file_name_reused,
	    "unless this node has lost its record");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_sizes();
	test_blocks();
	test_whole_files();
	test_facts();
	test_source();
	return done_testing();
}
