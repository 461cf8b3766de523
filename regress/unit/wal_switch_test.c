/*
 * wal_switch_test.c - a WAL switch and an unknown position are no lag, while
 * WAL that a standby lacks is.
 */
#include "core/wal_switch.h"

#include "cluster.h"
#include "core/lag.h"

#define MB	UINT64_C(1048576)
#define SEGMENT (16 * MB)

static struct wal_switches switches;
static uint64_t segment_bytes;
static struct lag lag;

/* Probes the primary 200 ms later, and finds its WAL "bytes" past HERE. */
static void
probe_at(uint64_t bytes)
{
	struct report *primary = report_of(1);

	pass_ms(200);
	primary->flush_lsn = LSN(HERE + bytes);
	wal_switch_note(&switches, primary->flush_lsn, segment_bytes, w.now);
	wal_switch_fill_report(&switches, w.now, &primary->more.padding);
	say_all();
}

/* Returns the replay lag of n2 when the primary sees it "bytes" past HERE. */
static uint64_t
lag_at(uint64_t bytes)
{
	struct walsender *sender = &report_of(1)->walsenders[0];

	sender->write = sender->flush = sender->replay = LSN(HERE + bytes);
	say_all();
	lag_of(&w.state, &w.view, 2, &lag);
	return lag.replay.bytes;
}

static void
start(uint64_t size_bytes)
{
	cluster_start(3);
	memset(&switches, 0, sizeof(switches));
	segment_bytes = size_bytes;
	probe_at(1000);
}

static void
test_switch(void)
{
	start(SEGMENT);
	probe_at(SEGMENT);
	is_int(lag_at(1000), 0, "a switch is no lag");
	ok(lag.write.bytes == 0 && lag.flush.bytes == 0 && lag.replay.ms == 0,
	    "... of any kind");
	is_int(lag_at(8 * MB), 0, "... nor is the rest of its padding");
	is_int(lag_at(400), 600, "WAL before the switch counts");
	probe_at(SEGMENT + 300);
	is_int(lag_at(1000), 300, "so does WAL after the switch");
	probe_at(2 * SEGMENT + 50);
	is_int(lag_at(1000), 350, "a second switch is followed by a record");
	is_int(lag_at(2 * SEGMENT), 50,
	    "padding that has arrived is not subtracted");
	pass_ms(WAL_SWITCH_MS);
	probe_at(2 * SEGMENT + 50);
	is_int(lag_at(1000), 2 * SEGMENT - 950,
	    "a standby that stays behind has its full lag");

	start(64 * MB);
	probe_at(SEGMENT);
	is_int(lag_at(1000), 0,
	    "a segment of 64 MB ends at a multiple of 64 MB");
	probe_at(2 * SEGMENT);
	is_int(lag_at(SEGMENT), SEGMENT, "... and nowhere else");
}

static void
test_writes(void)
{
	start(SEGMENT);
	probe_at(20 * MB);
	is_int(lag_at(1000), 20 * MB - 1000, "a burst across a segment is lag");
	probe_at(2 * SEGMENT + 100);
	is_int(lag_at(20 * MB), 12 * MB + 100,
	    "so is a steady load that pauses just behind a segment");

	start(0);
	probe_at(SEGMENT);
	is_int(lag_at(1000), SEGMENT - 1000,
	    "nothing is guessed without the size of a segment");
}

static void
test_positions(void)
{
	struct walsender *sender = &report_of(1)->walsenders[0];

	start(SEGMENT);
	sender->write = sender->flush = sender->replay = LSN(0);
	say_all();
	lag_of(&w.state, &w.view, 2, &lag);
	ok(lag.known && lag.write.bytes == 1000 && lag.flush.bytes == 1000 &&
		lag.replay.bytes == 1000,
	    "until a new walsender has positions, the standby's own count");

	sender->write = sender->flush = LSN(HERE);
	sender->replay = LSN(HERE + 900);
	say_all();
	lag_of(&w.state, &w.view, 2, &lag);
	ok(lag.write.bytes == 100 && lag.flush.bytes == 100,
	    "a standby that receives a segment again has what it has replayed");
}

int
main(void)
{
	test_switch();
	test_writes();
	test_positions();
	return done_testing();
}
