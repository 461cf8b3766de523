/*
 * progress_test.c - how far something is, in words.
 */
#include "lib/progress.h"

#include <string.h>

#include "tap.h"

int
main(void)
{
	static const struct {
		uint64_t done, total;
		int64_t ms;
		const char *text;
	} cases[] = {
		{ 0, 0, 0, "0 B" },
		{ 0, 2048, 0, "0 B of 2.0 kB, 0 %" },
		{ 0, 2048, 5000, "0 B of 2.0 kB, 0 %" },
		{ 512, 2048, 999, "512 B of 2.0 kB, 25 %" },
		{ UINT64_C(412) << 20, UINT64_C(1945) << 20, 4337,
		    "412 MB of 1.9 GB, 21 %, 95 MB/s, 17 s left" },
		{ 3000, 2000, 2000, "2.9 kB of 2.0 kB, 100 %, 1.5 kB/s" },
		{ 1000000, 0, 1000, "977 kB, 977 kB/s" },
		{ 1000, 301000, 1000,
		    "1000 B of 294 kB, 0 %, 1000 B/s, 5 min left" },
		{ 1000, 9001000, 1000,
		    "1000 B of 8.6 MB, 0 %, 1000 B/s, 2 h 30 min left" },
	};
	char text[PROGRESS_TEXT_MAX];
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		progress_format(cases[i].done, cases[i].total, cases[i].ms,
		    text);
		ok(strcmp(text, cases[i].text) == 0, "%s (%s)",
		    cases[i].text, text);
	}
	progress_format(UINT64_MAX - 1, UINT64_MAX, INT64_MAX, text);
	ok(strlen(text) < PROGRESS_TEXT_MAX - 1, "the longest fits: %s",
	    text);
	is_int(progress_percent(1, 0), -1, "no total, no share");
	is_int(progress_percent(5, 4), 100, "never more than all");
	return done_testing();
}
