/*
 * check_rows_test.c - tests how the rows of the check query become facts.
 */
#include "../../src/checks/check_rows.h"

#include <stddef.h>
#include <string.h>

#include "tap.h"

int
main(void)
{
	static struct check_facts facts;
	static const struct check_facts none;
	static const char *const often[] = { "slot", "other_slot", "slot_lost",
		"slot_behind", "archiver", "feedback", "commit_low",
		"subscription" };
	const size_t from = offsetof(struct check_facts, setting);
	const size_t to = offsetof(struct check_facts, login_without);

	for (size_t i = 0; i < sizeof(often) / sizeof(often[0]); i++)
		check_rows_take(&facts, often[i], "name", "+0/1 0");
	ok(memcmp((const char *)&facts + from, &none, to - from) == 0,
	    "what is asked for each time is not in the part that is kept");
	check_rows_take(&facts, "length", "listen_addresses", "511");
	check_rows_take(&facts, "count", "slots of other programs", "64");
	is_text(facts.beyond_limit, "", "a limit may be reached");
	check_rows_take(&facts, "count", "slots of other programs", "65");
	check_rows_take(&facts, "count", "databases and tablespaces", "1025");
	ok(strstr(facts.beyond_limit, "64 of 65") != NULL &&
		strstr(facts.beyond_limit, "1024 of 1025") != NULL,
	    "each one that is exceeded is named");
	return done_testing();
}
