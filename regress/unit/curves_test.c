/*
 * curves_test.c - tests the graph data: the ring buffer, the measurements, and
 * their display in a terminal.
 */
#include "../../src/status/curves.h"

#include "../../src/bin/failoverctl/table/table.h"
#include "../../src/status/curves_measure.h"
#include "cluster.h"

#define NOW INT64_C(30000000) /* the minute 2027-01-15 08:00 UTC */

static struct curves curves, other;
static struct curve_meter meter;
static struct commit_wait commits;
static int64_t values[CURVE_COUNT];

static const char *
text_of(const char *key, int64_t now, int64_t minutes)
{
	static char text[16384];
	json_t *all = curves_json(&curves, now, minutes);

	text[json_dumpb(json_object_get(all, key), text, sizeof(text) - 1,
	    JSON_COMPACT)] = '\0';
	json_decref(all);
	return text;
}

static void
test_ring(void)
{
	int64_t minute;
	json_t *all;

	is_text(text_of("lag_ms", NOW, 0), "[null]",
	    "at first nothing is known");
	curves_note(&curves, NOW, NOW - 2, CURVE_LAG_MS, 7);
	curves_note(&curves, NOW, NOW - 2, CURVE_LAG_MS, 3);
	curves_note(&curves, NOW, NOW, CURVE_LAG_MS, 0);
	curves_note(&curves, NOW, NOW + 1, CURVE_LAG_MS, 9);
	curves_note(&curves, NOW, NOW - CURVE_MINUTES, CURVE_LAG_MS, 9);
	is_text(text_of("lag_ms", NOW, 0), "[7,null,0]",
	    "the highest of each minute of this day, and null is not 0");
	is_text(text_of("lag_ms", NOW, 2), "[0]", "the last minutes");
	is_text(text_of("lag_ms", NOW - 1, 0), "[7,null]",
	    "a clock is set back");
	is_text(text_of("lag_ms", NOW + CURVE_MINUTES, 0), "[null]",
	    "a day later none of it shows");

	for (minute = NOW; minute < NOW + 4000; minute++)
		curves_note(&other, minute, minute, CURVE_LAG_BYTES,
		    minute % 1000);
	all = curves_json(&other, minute - 1, 0);
	is_int(json_array_size(json_object_get(all, "lag_bytes")),
	    CURVE_MINUTES, "of days, one is kept");
	memset(&curves, 0, sizeof(curves));
	curves_note(&curves, minute, minute - 2, CURVE_LAG_BYTES, 5000);
	curves_merge(&curves, minute - 1, all);
	curves_merge(&curves, minute - 1, all);
	is_text(text_of("lag_bytes", minute - 1, 3), "[997,5000,999]",
	    "of two agents the higher counts, however often it is merged");
	json_decref(all);

	memset(&curves, 0, sizeof(curves));
	curves_note_outage(&curves, NOW, (NOW - 2) * 60000 + 50000, 80000);
	is_text(text_of("no_commit_ms", NOW, 0), "[10000,70000,80000]",
	    "an outage grows through its minutes");
}

static int64_t
measured(enum curve curve)
{
	curves_measure(&meter, &commits, &w.state, &w.view, w.now, values);
	return values[curve];
}

static void
start(void)
{
	cluster_start(3);
	memset(&meter, 0, sizeof(meter));
	memset(&commits, 0, sizeof(commits));
	report_of(1)->flush_lsn = LSN(HERE);
	say_all();
}

/*
 * Advances one second, and puts the WAL positions of the primary and its two
 * standbys the given numbers of bytes past HERE.
 */
static void
write_on(uint64_t primary, uint64_t first, uint64_t second, uint32_t lag_ms)
{
	struct walsender *sender = report_of(1)->walsenders;
	uint32_t i;

	pass_ms(1000);
	report_of(1)->flush_lsn = LSN(HERE + primary);
	for (i = 0; i < 2; i++, sender++) {
		sender->write = sender->flush = sender->replay = LSN(HERE +
		    (i == 0 ? first : second));
		sender->sync = SYNC_QUORUM;
		sender->replay_lag_ms = lag_ms;
	}
	say_all();
}

static void
test_standbys(void)
{
	start();
	write_on(0, 0, 0, 0);
	ok(measured(CURVE_LAG_BYTES) == 0 && values[CURVE_NO_COMMIT_MS] == 0 &&
		values[CURVE_UNACKNOWLEDGED_BYTES] == 0,
	    "idle is no outage");
	write_on(100, 90, 10, 60000);
	is_int(measured(CURVE_LAG_BYTES), 90, "lag is that of the slowest");
	is_int(values[CURVE_UNACKNOWLEDGED_BYTES], 10,
	    "at risk is what none has");
	is_int(values[CURVE_LAG_MS], 0, "a pause in the writes is no lag");
	write_on(200, 190, 20, 60000);
	is_int(measured(CURVE_NO_COMMIT_MS), 0,
	    "one standby that moves is enough");
	is_int(values[CURVE_LAG_MS], 1000,
	    "lag in time counts once it is seen");
	write_on(300, 190, 20, 0);
	is_int(measured(CURVE_NO_COMMIT_MS), 1000, "none moves: commits wait");
	write_on(300, 190, 20, 0);
	is_int(measured(CURVE_NO_COMMIT_MS), 2000, "... and go on waiting");
	write_on(300, 190, 300, 0);
	is_int(measured(CURVE_NO_COMMIT_MS), 0, "... until one has it");

	w.state.sync.k = 0;
	write_on(400, 190, 300, 0);
	measured(CURVE_NO_COMMIT_MS);
	write_on(400, 190, 300, 0);
	is_int(measured(CURVE_NO_COMMIT_MS), 0,
	    "asynchronous commits never wait");
	is_int(values[CURVE_UNACKNOWLEDGED_BYTES], 100, "... but are at risk");
	w.state.members[1].apply_delay_ms = 60000;
	report_of(1)->walsenders[0].flush = LSN(HERE + 400);
	say_all();
	is_int(measured(CURVE_LAG_BYTES), 100, "a delay on purpose is no lag");

	start();
	write_on(8192, 8192, 8192, 3000);
	report_of(1)->walsenders[0].replay = LSN(HERE + 8100);
	say_all();
	is_int(measured(CURVE_LAG_BYTES), 0, "nor is half a record");
	write_on(8200, 8200, 8200, 3000);
	report_of(1)->walsenders[0].replay = LSN(HERE + 8100);
	say_all();
	is_int(measured(CURVE_LAG_BYTES), 100, "... until it is whole");
}

static void
test_unacknowledged(void)
{
	struct report *primary = report_of(1);

	start();
	primary->walsenders[0].flush = primary->walsenders[0].replay = LSN(0);
	primary->walsender_count = 1;
	report_of(3)->replay_lsn = LSN(0);
	say_all();
	is_int(measured(CURVE_UNACKNOWLEDGED_BYTES), 0,
	    "a standby that has just connected does not lack all WAL");
	is_int(values[CURVE_LAG_BYTES], 0, "... and does not lag");

	start();
	write_on(9000, 9000, 0, 0);
	measured(CURVE_UNACKNOWLEDGED_BYTES);
	report_of(2)->pg_role = PG_ROLE_UNKNOWN;
	write_on(9050, 9000, 0, 0);
	is_int(measured(CURVE_UNACKNOWLEDGED_BYTES), 50,
	    "WAL stays acknowledged while its standby restarts");

	start();
	primary->more.padding = (struct report_padding){ 1,
		{ { LSN(HERE), LSN(HERE + 0x1000000) } } };
	write_on(0x1000000 + 70, 0, 0, 0);
	is_int(measured(CURVE_UNACKNOWLEDGED_BYTES), 70,
	    "the padding of a WAL switch is not at risk");
	is_int(values[CURVE_LAG_BYTES], 70, "... and is no lag");
}

static void
test_primary(void)
{
	struct record *record = &w.state.reigns[0].record;

	start();
	fall_silent(1, w.state.settings.detect_ms);
	is_int(measured(CURVE_NO_COMMIT_MS), CURVE_UNKNOWN,
	    "a silent agent's PostgreSQL may still commit");
	report_of(2)->primary_silence_ms = report_of(3)->primary_silence_ms =
	    99000;
	fall_silent(1, w.state.settings.lease_ms);
	measured(CURVE_NO_COMMIT_MS);
	fall_silent(1, 700);
	is_int(measured(CURVE_NO_COMMIT_MS), 700,
	    "... but not beyond its lease");
	is_int(values[CURVE_LAG_BYTES], CURVE_UNKNOWN, "no primary, no lag");

	start();
	seal(2);
	measured(CURVE_NO_COMMIT_MS);
	pass_ms(300);
	is_int(measured(CURVE_NO_COMMIT_MS), 300,
	    "a sealed epoch is an outage");

	start();
	w.state.watch.on = true;
	report_of(1)->lease_epoch = 0;
	write_on(50, 50, 20, 0);
	ok(measured(CURVE_LAG_BYTES) == 30 && values[CURVE_NO_COMMIT_MS] == 0,
	    "an observed primary needs no lease");

	memset(&curves, 0, sizeof(curves));
	*record = (struct record){ .cause = CAUSE_CRASH,
		.begun_us = NOW * 60000000,
		.detect_ms = MS_UNKNOWN,
		.seal_ms = 50,
		.promote_ms = 60,
		.commit_ms = 7,
		.followers_ms = 900 };
	curves_note_history(&curves, &w.state, NOW);
	is_text(text_of("no_commit_ms", NOW, 0), "[117]",
	    "a failover between two beats is known from the history");
}

static void
test_terminal(void)
{
	const struct table_style style = { .width = 80 };
	char screen[2048];
	FILE *out = fmemopen(screen, sizeof(screen), "w");
	json_t *all;
	int i;

	setenv("TZ", "UTC0", 1);
	memset(&curves, 0, sizeof(curves));
	for (i = 0; i < CURVE_MINUTES; i++)
		if (i < 700 || i > 800)
			curves_note(&curves, NOW, NOW - i, CURVE_LAG_BYTES,
			    i == 60 ? 16 * 1024 * 1024 : i == 1000);
	all = curves_json(&curves, NOW, 0);
	table_curves(out, all, &style);
	fclose(out);
	json_decref(all);
	*strstr(screen, "Lag in time") = '\0';
	is_text(screen,
	    "Since 2027-01-14 08:01, 19 min per column:\n"
	    "Lag in bytes, highest 16 MB at 2027-01-15 07:00\n"
	    "  |_______________________.__________    "
	    "__________________________________#___|\n",
	    "a day in 80 columns keeps a spike, a speck and a gap");
}

int
main(void)
{
	test_ring();
	test_standbys();
	test_unacknowledged();
	test_primary();
	test_terminal();
	return done_testing();
}
