/*
 * scale_core.c - what a coordinator does with the reports of many agents.
 *
 * The code that ships: each report is taken from its frame, heard, and the
 * table asked what is wanted, as in a coordinator's turn, for every report of
 * every agent at every heartbeat.  Left out are TLS and the sockets.  One line
 * a size: agents, microseconds a report, percent of one processor, and
 * microseconds from the frame that says that the primary's PostgreSQL has
 * ended to the encoded entry that seals its epoch (median).
 */
#include <string.h>
#include <time.h>

#include "net/wire.h"

#include "../unit/cluster.h"

#define BEATS	200
#define ROUNDS	101
#define VOTERS	9

static int64_t
clock_ns(clockid_t clock)
{
	struct timespec now;

	clock_gettime(clock, &now);
	return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

static void
make(uint32_t count)
{
	char name[16];
	uint32_t i, id;

	cluster_start(3);
	for (i = 4; i <= count; i++) {
		snprintf(name, sizeof(name), "n%u", i);
		id = add_member(name, true);
		set_phase(id, MEMBER_READY, false);
	}
	set_voters(count < VOTERS ? count | 1 : VOTERS);
	for (i = 1; i <= count; i++)
		be_well(i);
	/* Everybody streams from the primary, which says so. */
	report_of(1)->walsender_count = count - 1;
	for (i = 0; i + 1 < count; i++) {
		struct walsender *ws = &report_of(1)->walsenders[i];

		ws->member_id = i + 2;
		ws->incarnation = state_member(&w.state, i + 2)->incarnation;
		ws->streaming = true;
		ws->flush = ws->sent = ws->replay = LSN(HERE);
	}
	for (i = 1; i <= count; i++)
		say(i);
}

static size_t
put(uint32_t id, uint8_t *memory, size_t size)
{
	struct buf buf;

	report_of(id)->applied_index = w.state.applied;
	buf_init(&buf, memory, size);
	wire_put_report(&buf, report_of(id));
	if (buf.failed) {
		fprintf(stderr, "scale: a report does not fit\n");
		exit(1);
	}
	return buf.len;
}

static void
take(const uint8_t *memory, size_t len)
{
	struct reader reader;
	struct report report;

	reader_init(&reader, memory, len);
	if (wire_get_report(&reader, &report) != 0)
		exit(1);
	state_hear(&w.view, &report, w.now);
}

static int
compare(const void *a, const void *b)
{
	const int64_t *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

/* Nanoseconds of a report. */
static int64_t
busy(uint32_t count)
{
	static uint8_t frames[MEMBERS_MAX + 1][2 * sizeof(struct report)];
	size_t len[MEMBERS_MAX + 1];
	int64_t begin, beat;
	uint32_t i;

	for (i = 1; i <= count; i++)
		len[i] = put(i, frames[i], sizeof(frames[i]));
	begin = clock_ns(CLOCK_PROCESS_CPUTIME_ID);
	for (beat = 0; beat < BEATS; beat++) {
		w.now = w.input.now = monotime_add_ms(w.now,
		    w.state.settings.heartbeat_ms);
		for (i = 1; i <= count; i++) {
			take(frames[i], len[i]);
			(void)decides();
		}
	}
	return (clock_ns(CLOCK_PROCESS_CPUTIME_ID) - begin) / BEATS / count;
}

static int64_t
latency(uint32_t count)
{
	int64_t ns[ROUNDS], begin;
	uint8_t frame[2 * sizeof(struct report)], entry[ENTRY_DATA_MAX];
	struct buf buf;
	size_t len;
	int i;

	for (i = 0; i < ROUNDS; i++) {
		make(count);
		primary_dies();
		len = put(1, frame, sizeof(frame));
		begin = clock_ns(CLOCK_MONOTONIC);
		take(frame, len);
		if (wanted() != CMD_SEAL) {
			fprintf(stderr, "scale: no seal with %u agents\n",
			    count);
			exit(1);
		}
		buf_init(&buf, entry, sizeof(entry));
		command_encode(&w.decision.command, &buf);
		ns[i] = clock_ns(CLOCK_MONOTONIC) - begin;
	}
	qsort(ns, ROUNDS, sizeof(ns[0]), compare);
	return ns[ROUNDS / 2];
}

int
main(void)
{
	static const uint32_t counts[] = { 3, 8, 16, 32, 64 };
	size_t i;

	for (i = 0; i < sizeof(counts) / sizeof(counts[0]); i++) {
		uint32_t count = counts[i];
		double report;

		make(count);
		report = (double)busy(count) / 1000;
		printf("%u %.2f %.3f %.1f\n", count, report, report * count *
		    100 / (1000 * (double)w.state.settings.heartbeat_ms),
		    (double)latency(count) / 1000);
	}
	return 0;
}
