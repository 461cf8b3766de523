/*
 * backup_corruption_test.c - tests which backups expire after a damaged backup,
 * and how often a replacement is attempted.
 */
/* NOLINTNEXTLINE(bugprone-suspicious-include) */
#include "../../src/bin/failover-backup/corruption.c"

#include <stdlib.h>

#include "tap.h"

const char *mutant;

/*
 * Builds a catalog with one backup per letter, oldest first: "s" is intact, "d"
 * was damaged today, and "D" was damaged earlier.
 */
static const struct catalog *
catalog_of(const char *kinds)
{
	static struct backup backups[8];
	static struct catalog catalog = { .backups = backups };

	for (catalog.count = 0; *kinds != '\0'; kinds++)
		backups[catalog.count++] = (struct backup){ .damaged = *kinds !=
			    's',
			.ready_us = *kinds == 'd' ? clock_wall_us() : 0 };
	return &catalog;
}

int
main(void)
{
	mutant = getenv("MUTANT");
	ok(!corruption_allows_expiry(catalog_of("sDd")),
	    "nothing expires after a damaged backup");
	ok(corruption_allows_expiry(catalog_of("sds")),
	    "... until it is replaced");
	ok(corruption_allows_expiry(catalog_of("Dd")),
	    "... or if none is sound");
	ok(may_try_again(catalog_of("sdd"), 3), "a third node is tried");
	ok(!may_try_again(catalog_of("sddd"), 3), "... and then no more");
	ok(may_try_again(catalog_of("sDDDd"), 3), "... until the next day");
	ok(!may_try_again(catalog_of("ds"), 3),
	    "a sound backup needs no other");
	return done_testing();
}
