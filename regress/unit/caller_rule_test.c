/*
 * caller_rule_test.c - which calling agent may take a member's place.
 */
#include "core/caller_rule.h"

#include "tap.h"

static void
test_beside_link(void)
{
	struct caller_facts f = {
		.from_usual_host = true, .is_linked = true, .link_age_ms = 60000
	};

	is_int(caller_judge(&f), CALLER_WAIT, "a first call replaces no link");
	f.calling_ms = CALLER_OVERLAP_MS;
	is_int(caller_judge(&f), CALLER_COPY,
	    "a later frame proves two agents");
	f.silence_ms = 1;
	is_int(caller_judge(&f), CALLER_WAIT, "an early frame does not");
	f.calling_ms = f.silence_ms = CALLER_PING_MS;
	is_int(caller_judge(&f), CALLER_CLOSE_LINK, "a silent link is closed");
	f.link_age_ms = 0;
	is_int(caller_judge(&f), CALLER_WAIT, "... unless it is new");
	f.silence_ms = 0;
	f.link_has_other_address = true;
	is_int(caller_judge(&f), CALLER_CLOSE_LINK,
	    "a link to a former address gives way");
}

static void
test_without_link(void)
{
	struct caller_facts f = { .from_usual_host = true, .lease_ms = 10000 };

	is_int(caller_judge(&f), CALLER_ADMIT, "a restart costs no time");
	f.from_usual_host = false;
	f.calling_ms = f.silence_ms = 3600000;
	is_int(caller_judge(&f), CALLER_WAIT,
	    "another host must answer a call");
	f.has_new_address = true;
	is_int(caller_judge(&f), CALLER_ADMIT, "... or announce a new address");
	f.silence_ms = 11999;
	is_int(caller_judge(&f), CALLER_WAIT, "a move waits for the lease");
	f.silence_ms = INT64_MAX;
	f.calling_ms = CALLER_CHECK_MS - 1;
	is_int(caller_judge(&f), CALLER_WAIT, "... and for the old address");
	f.from_usual_host = f.was_copy = true;
	is_int(caller_judge(&f), CALLER_COPY, "a known copy stays out");
}

int
main(void)
{
	test_beside_link();
	test_without_link();
	return done_testing();
}
