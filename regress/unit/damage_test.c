/*
 * damage_test.c - when a missing file is certain to be damage.
 */
#include "core/damage.h"

#include <stdlib.h>

#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

static const struct damage_finding whole = { 0 };
static const struct damage_finding no_base = { DAMAGE_REMOVED, true, false,
	"base is missing" };
static const struct damage_finding no_database = { DAMAGE_REMOVED, true, true,
	"base/16384 is missing" };
static const struct damage_finding no_disk = { DAMAGE_INACCESSIBLE, false, true,
	"pg_tblspc/16385 leads nowhere" };

static struct damage damage;
static struct report_health health;

/* Records a check with the given times, and returns the damage reported. */
static uint8_t
look(const struct damage_finding *finding, bool running, int64_t catalog_s,
    int64_t now_s)
{
	const struct damage_check seen = { running,
		monotime_from_ms(catalog_s * 1000), *finding };

	(void)damage_note(&damage, &seen, monotime_from_ms(now_s * 1000));
	memset(&health, 0, sizeof(health));
	damage_fill_report(&damage, &health);
	return health.damage;
}

static void
test_running(void)
{
	is_int(look(&no_base, true, 0, 10), DAMAGE_SUSPECTED, "one look");
	ok(!health.barred, "... bars nobody");
	is_int(look(&no_base, true, 0, 12), DAMAGE_SUSPECTED, "two looks");
	is_int(look(&no_base, true, 0, 14), DAMAGE_REMOVED,
	    "the third is certain, without any catalog");
	ok(health.barred, "... and bars clients");
	is_text(health.damage_text, "base is missing",
	    "... and names the file");
	is_int(look(&whole, true, 0, 16), DAMAGE_NONE, "the files are back");

	is_int(look(&no_database, true, 19, 20), DAMAGE_SUSPECTED,
	    "a database is missing");
	is_int(look(&no_database, true, 19, 90), DAMAGE_SUSPECTED,
	    "... but may have been dropped since the catalog was read");
	is_int(look(&no_database, true, 91, 92), DAMAGE_REMOVED,
	    "... until a newer catalog lists it");
}

static void
test_stopped(void)
{
	is_int(look(&no_database, false, 91, 94), DAMAGE_REMOVED,
	    "damage outlasts the server");
	ok(damage_prevents_start(&damage, true), "... which does not follow");
	ok(!damage_prevents_start(&damage, false), "... but may send its WAL");
	(void)look(&whole, false, 91, 96);
	(void)look(&no_base, false, 91, 98);
	is_int(look(&no_base, false, 91, 110), DAMAGE_NONE,
	    "files of a stopped server may be under a rewind or a copy");

	(void)look(&no_disk, true, 119, 120);
	is_int(look(&no_disk, true, 124, 125), DAMAGE_INACCESSIBLE,
	    "a tablespace is gone");
	ok(!health.barred, "... which sessions do not need");
	ok(damage_prevents_start(&damage, false), "... but recovery does");
	is_int(look(&no_database, false, 124, 200), DAMAGE_NONE,
	    "it is back, and an old catalog does not keep the server down");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_running();
	test_stopped();
	return done_testing();
}
