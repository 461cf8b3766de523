/*
 * replay_check_test.c - which WAL must not be replayed over newer files.
 */
#include "postgres/replay_check.h"

#include <stdlib.h>

#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

#define TEMPLATE 7
#define COPY	 8
#define SPACE	 1663
#define DATA(...)                                                              \
	{                                                                      \
		(const uint8_t *)(const uint32_t[4]){ __VA_ARGS__ }, 16        \
	}

static struct wal_reader reader;

static bool
is_hazard(const struct decoded_record *first,
    const struct decoded_record *second)
{
	struct replay_check check = { 0 };

	reader.decode_from = WAL_DECODE_NONE;
	replay_check_note(&check, &reader, first);
	replay_check_note(&check, &reader, second);
	return check.hazard != NULL;
}

static void
test_databases(void)
{
	const struct decoded_record copy = { .type = RECORD_COPY_DATABASE,
		.main = DATA(COPY, SPACE, TEMPLATE, SPACE) };
	const struct decoded_record move = { .type = RECORD_COPY_DATABASE,
		.main = DATA(COPY, 9, COPY, SPACE) };
	const struct decoded_record drop = { .type = RECORD_DROP_DATABASE,
		.main = DATA(TEMPLATE, 1, SPACE) };
	const struct decoded_record truncation = { .type = RECORD_TRUNCATE_FILE,
		.main = DATA(0, SPACE, TEMPLATE, 100) };
	struct decoded_record change = { .block_count = 1,
		.blocks = { { .database = TEMPLATE } } };

	ok(is_hazard(&move, NULL), "a database is moved");
	ok(is_hazard(&copy, &change), "a template changes after its copy");
	is_int(reader.decode_from.value, 0,
	    "for which all records are decoded");
	ok(is_hazard(&copy, &truncation), "a table of it is truncated");
	ok(is_hazard(&copy, &drop), "it is dropped");
	ok(!is_hazard(&change, &copy), "it may change before the copy");
	change.blocks[0].database = COPY;
	ok(!is_hazard(&copy, &change), "and the copy may change");
}

static void
test_tablespaces(void)
{
	const struct decoded_record create = {
		.type = RECORD_CREATE_TABLESPACE
	};
	const struct decoded_record drop = { .type = RECORD_DROP_TABLESPACE };

	ok(is_hazard(&drop, &create), "a directory may be used again");
	ok(!is_hazard(&create, &drop), "but not by an earlier tablespace");
}

static void
test_prepares(void)
{
	ok(replay_check_is_later_prepare("00000300", 0x300),
	    "the next XID is prepared by replay");
	ok(!replay_check_is_later_prepare("000002FF", 0x300),
	    "an earlier one needs its file");
	ok(!replay_check_is_later_prepare("00000001FFFFFFF0", 5),
	    "also before a wraparound");
	ok(replay_check_is_later_prepare("0000000200000005", 0xfffffff0),
	    "but not after one");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_databases();
	test_tablespaces();
	test_prepares();
	return done_testing();
}
