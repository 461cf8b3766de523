/*
 * pace_test.c - adapting the failure detection timeouts to the delays seen.
 */
#include "core/pace.h"

#include <string.h>

#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

static struct pace pace;
static struct settings settings;
static monotime_t now;

/* Records count consecutive gaps of gap_ms each. */
static void
hear(int count, int64_t gap_ms)
{
	for (; count > 0; count--) {
		now = monotime_add_ms(now, gap_ms);
		pace_note(&pace, gap_ms, now);
	}
}

static int64_t
detect(void)
{
	return pace_detect_ms(&pace, &settings, now);
}

static int64_t
hang(void)
{
	return pace_hang_ms(&pace, &settings, now);
}

static void
start(void)
{
	memset(&pace, 0, sizeof(pace));
	settings_init(&settings);
	now = monotime_from_ms(1000000);
}

static void
test_set_to_default(void)
{
	char errmsg[ERRMSG_MAX];

	ok(settings_set_text(&settings, "detect", "1.5s", errmsg) == 0 &&
		settings_set_text(&settings, "hang", "5s", errmsg) == 0,
	    "the operator asks for the very defaults");
	is_int(detect(), 1501, "and gets no less");
	is_int(hang(), 5001, "of either");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	start();
	is_int(detect(), 1500, "nothing is known: as is set");
	hear(50, 200);
	is_int(detect(), 1500, "nor after a moment");
	hear(1, 200);
	is_int(detect(), 700, "where each beat comes in time");
	is_int(hang(), 2000, "and part of `hang`");
	hear(1, 250);
	is_int(detect(), 700, "a beat may come a little late");
	hear(1, 400);
	is_int(detect(), 1000, "where one was lost: longer");
	hear(1, 500);
	is_int(detect(), 1300, "where hosts stand still for 300 ms: longer");
	is_int(hang(), 4250, "for both");
	hear(1, 900);
	is_int(detect(), 1500, "never longer than is set");
	is_int(hang(), 5000, "neither of them");
	hear(5 * 60 * 9, 200);
	is_int(detect(), 1500, "which is remembered for minutes");
	hear(5 * 60 * 2, 200);
	is_int(detect(), 700, "and not for ever");
	hear(1, 3600000);
	is_int(detect(), 1500, "an hour without a sign is a gap");
	hear(5 * 60 * 11, 200);
	is_int(detect(), 700, "like another");

	pace_heartbeat(&pace, 1, now);
	now = monotime_add_ms(now, 200);
	pace_heartbeat(&pace, 1, now);
	now = monotime_add_ms(now, 800);
	pace_heartbeat(&pace, 2, now);
	is_int(detect(), 700, "until another one is heard is no gap");
	now = monotime_add_ms(now, 400);
	pace_heartbeat(&pace, 2, now);
	is_int(detect(), 1000, "of the same one it is");

	settings.detect_ms = 1000;
	is_int(detect(), 1000, "what the operator has set is waited for");
	is_int(hang(), 3125, "and says nothing of the other");
	settings.hang_ms = 8000;
	is_int(hang(), 8000, "nor is that touched where it is set");
	test_set_to_default();
	return done_testing();
}
