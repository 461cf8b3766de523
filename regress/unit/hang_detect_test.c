/*
 * hang_detect_test.c - hung, or busy?
 */
#include "core/hang_detect.h"

#include <string.h>

#include "core/report.h"
#include "tap.h"

#define TURN_MS	200

static struct hang hang;
static struct hang_facts facts;
static struct settings settings;
static monotime_t now;

static void
start(void)
{
	memset(&hang, 0, sizeof(hang));
	memset(&facts, 0, sizeof(facts));
	settings_init(&settings);
	now = monotime_from_ms(1000000);
	facts.door = PORT_ANSWERS;
	hang_turn(&hang, &facts, &settings, now);
}

static void
turn_after(int64_t ms)
{
	now = monotime_add_ms(now, ms);
	hang_turn(&hang, &facts, &settings, now);
}

static void
run_ms(int64_t ms)
{
	for (; ms > 0; ms -= TURN_MS)
		turn_after(TURN_MS);
}

static void
is_verdict(enum hang_why wanted, const char *what)
{
	is_int(hang_verdict(&hang, &settings), wanted, what);
}

static void
test_silence(void)
{
	int i;

	start();
	facts.silent = true;
	facts.door = PORT_SILENT;
	facts.silent_ms = 1500;
	run_ms(3600);
	is_verdict(HANG_NOT, "silence is no hang before `hang`");
	run_ms(200);
	is_verdict(HANG_SILENT, "then it is, the first look's wait counted");
	is_int((int)hang_elapsed_ms(&hang, &settings), 5100,
	    "and how long it was");
	facts.silent = false;
	facts.door = PORT_ANSWERS;
	turn_after(TURN_MS);
	is_verdict(HANG_NOT, "one answer ends it");

	start();
	facts.silent = true;
	facts.silent_ms = 200;
	run_ms(14800);
	is_verdict(HANG_NOT, "silent sessions where new connections are "
	    "taken: it may only be starved");
	run_ms(200);
	is_verdict(HANG_SILENT, "but not for ever");

	start();
	facts.silent = true;
	facts.silent_ms = 60000;
	facts.door = PORT_SILENT;
	turn_after(60000);
	is_verdict(HANG_NOT, "the sleep of this host is nobody's silence");
	run_ms(1600);
	turn_after(60000);
	is_verdict(HANG_NOT, "nor is it later");
	run_ms(1800);
	is_verdict(HANG_NOT, "nobody's");
	run_ms(200);
	is_verdict(HANG_SILENT, "and the rest is counted");

	start();
	facts.silent = true;
	facts.silent_ms = 1500;
	facts.door = PORT_SILENT;
	for (i = 0; i < 40; i++)
		turn_after(700);
	is_verdict(HANG_NOT, "a host without CPU to give: 28 s are not enough");
	for (i = 0; i < 40; i++)
		turn_after(700);
	is_verdict(HANG_SILENT, "a minute is");
}

/* The host has kept time for minutes. */
static void
test_sooner(void)
{
	start();
	hang.soon_ms = 2000;
	facts.silent = true;
	facts.silent_ms = 1500;
	facts.door = PORT_SILENT;
	run_ms(600);
	is_verdict(HANG_NOT, "no life at all: not at once");
	run_ms(200);
	is_verdict(HANG_SILENT, "but sooner than `hang`");
	start();
	hang.soon_ms = 2000;
	facts.silent = true;
	facts.silent_ms = 200;
	run_ms(14000);
	is_verdict(HANG_NOT, "not where a new connection is taken");
	start();
	hang.soon_ms = 2000;
	facts.wal_waits = true;
	facts.flush.value = 1000;
	run_ms(4800);
	is_verdict(HANG_NOT, "nor for a disk that takes its time");
	hang.soon_ms = 9000;
	run_ms(400);
	is_verdict(HANG_WAL, "which has `hang`, and no longer");
}

static void
test_door(void)
{
	uint64_t i;

	start();
	facts.door = PORT_SILENT;
	facts.activity = 77;
	run_ms(5000);
	is_verdict(HANG_NOT, "the first of two equal looks does not count");
	run_ms(200);
	is_verdict(HANG_DOOR, "a stopped postmaster with living sessions");

	start();
	facts.door = PORT_REFUSED;
	for (i = 0; i < 100; i++) {
		facts.activity = 78 + i;
		turn_after(TURN_MS);
	}
	is_verdict(HANG_NOT, "a full queue of a postmaster that works");
	run_ms(4800);
	is_verdict(HANG_NOT, "it stops: not yet");
	run_ms(200);
	is_verdict(HANG_DOOR, "it has not moved");

	start();
	facts.door = PORT_SILENT;
	facts.activity = 0;
	run_ms(20000);
	is_verdict(HANG_NOT, "what it has used is not known");
	start();
	facts.door = PORT_NOT_TRIED;
	facts.activity = 77;
	run_ms(20000);
	is_verdict(HANG_NOT, "nobody has tried");
}

static void
test_wal(void)
{
	int i;

	start();
	facts.wal_waits = true;
	facts.flush.value = 1000;
	run_ms(5000);
	is_verdict(HANG_NOT, "the first look has nothing to compare with");
	run_ms(200);
	is_verdict(HANG_WAL, "WAL that is waited for and does not become "
	    "durable");
	facts.wal_waits = false;
	turn_after(TURN_MS);
	is_verdict(HANG_NOT, "nobody waits any more");

	start();
	facts.wal_waits = true;
	for (i = 0; i < 100; i++) {
		facts.flush.value += i % 20 == 0;
		turn_after(TURN_MS);
	}
	is_verdict(HANG_NOT, "a disk that is slow: each write takes 4 s");
}

int
main(void)
{
	unsigned why;

	test_silence();
	test_sooner();
	test_door();
	test_wal();
	for (why = 0; why < HANG_COUNT; why++)
		ok(hang_text(why)[0] != '\0', "%s", hang_text(why));
	return done_testing();
}
