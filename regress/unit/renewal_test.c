/*
 * renewal_test.c - when a node asks for a new certificate, and for which key.
 */
#include "core/renewal.h"

#include "tap.h"

#define DAY	(24 * 60 * 60)

int
main(void)
{
	struct renewal_facts f = { .begins_s = 1000 * DAY,
	    .ends_s = 1730 * DAY, .renewed_ms = -1 };

	f.now_s = 1001 * DAY;
	is_int(renewal_next(&f), RENEWAL_NOTHING, "a new one");
	f.now_s = 1486 * DAY;
	is_int(renewal_next(&f), RENEWAL_NOTHING, "before two thirds");
	f.now_s = 1487 * DAY;
	is_int(renewal_next(&f), RENEWAL_CERTIFICATE, "at two thirds");
	f.now_s = 2000 * DAY;
	is_int(renewal_next(&f), RENEWAL_CERTIFICATE, "long expired");
	f.renewed_ms = RENEWAL_PAUSE_MS - 1;
	is_int(renewal_next(&f), RENEWAL_NOTHING, "the clock of whoever signed "
	    "it is another: not again at once");
	f.renewed_ms = RENEWAL_PAUSE_MS;
	is_int(renewal_next(&f), RENEWAL_CERTIFICATE, "but an hour later");
	f.now_s = 900 * DAY;
	is_int(renewal_next(&f), RENEWAL_NOTHING, "a clock that is behind");
	f.old_issuer = true;
	f.renewed_ms = 0;
	is_int(renewal_next(&f), RENEWAL_CERTIFICATE, "another CA is in force");
	f.key_ordered = true;
	is_int(renewal_next(&f), RENEWAL_KEY, "a new key is ordered");
	f.key_is_new = true;
	is_int(renewal_next(&f), RENEWAL_CERTIFICATE, "it is in use");
	f.old_issuer = false;
	is_int(renewal_next(&f), RENEWAL_NOTHING, "nothing else");
	f.now_s = f.begins_s = f.ends_s = 0;
	f.renewed_ms = -1;
	is_int(renewal_next(&f), RENEWAL_NOTHING, "dates that are not known");
	return done_testing();
}
