/*
 * last_service_test.c - the outage that follows from what the agents know.
 *
 * In every case the primary begins to accept commits at 100 s.
 */
#include "core/last_service.h"

#include "cluster.h"

static struct service_evidence evidence;
static struct service_start resumed;
static struct outage_entry entry;

static void
start(int64_t postmaster_start_us)
{
	cluster_start(3);
	evidence.count = 0;
	resumed = (struct service_start){ .epoch = 1,
		.postmaster_start_us = postmaster_start_us,
		.watch.changed = { 100000, 100000, 100000 } };
}

/* The member knows that the first postmaster served at that time. */
static struct service_memory *
knows(uint32_t member_id, uint8_t end, int64_t at_ms, int64_t due_ms)
{
	struct service_memory memory = { .last = { .period = { 1, 77, 1 },
					     .postmaster_start_us = 1 } };

	last_service_extend(&memory.last, &w.state.settings, at_ms, due_ms);
	if (end == SERVICE_PORT_SILENT)
		last_service_note_port(&memory.last, &w.state.settings,
		    PORT_SILENT, false, at_ms + 1000);
	if (end == SERVICE_STOPPED)
		memory.last.until = time_bounds_between(at_ms, at_ms);
	memory.last.end = end;
	service_evidence_add(&evidence, member_id, &memory);
	return &evidence.memories[evidence.count - 1];
}

static bool
has_outage(void)
{
	return service_evidence_outage(&evidence, &w.state, &resumed, &entry);
}

static void
test_no_outage(void)
{
	start(1);
	ok(!has_outage(), "the first start ends no outage");
	(void)knows(1, SERVICE_OWN_AGENT, 97000, 1000);
	ok(!has_outage(), "nor does the restart of an agent");
	(void)knows(2, SERVICE_PORT_SILENT, 20000, 200);
	ok(!has_outage(), "whatever a node says that was cut off long before");
	(void)knows(3, SERVICE_PORT_SILENT, 97100, 200);
	ok(has_outage() && entry.length_ms == 2900 &&
		entry.cause == OUTAGE_SILENCE,
	    "but a host that stood still with its agent had an outage");

	start(2);
	knows(2, SERVICE_UNHEARD, 50000, 0)->last.period.agent_start = 0;
	ok(!has_outage(),
	    "nothing is made up about a primary with an old agent");
}

static void
test_lengths(void)
{
	start(2);
	(void)knows(1, SERVICE_OWN_AGENT, 52500, 1000);
	(void)knows(2, SERVICE_UNHEARD, 10000, 1000);
	(void)knows(3, SERVICE_PORT_SILENT, 53000, 200);
	ok(has_outage() && entry.length_ms == 47000 &&
		entry.least_ms == 47000 && entry.most_ms == 47000,
	    "a node that stayed up knows the length");
	is_int(entry.begun_us, 53000000, "and the beginning");

	start(2);
	(void)knows(1, SERVICE_OWN_AGENT, 60000, 10000);
	(void)knows(2, SERVICE_UNHEARD, 58000, 10000);
	ok(has_outage() && entry.most_ms == 40000 && entry.least_ms == 25000,
	    "the stamps give bounds, with a lease for PostgreSQL to live on");

	start(1);
	(void)knows(2, SERVICE_UNHEARD, 90400, 200);
	knows(1, SERVICE_STOPPED, 90000, 0)->last.cause = OUTAGE_STANDBY;
	ok(has_outage() && entry.length_ms == 10000 &&
		entry.cause == OUTAGE_STANDBY,
	    "the end that the primary saw counts before its last good report");
}

static void
test_late_crash(void)
{
	start(2);
	w.state.reigns[1] = (struct reign){ .epoch = 2,
		.record = { .cause = CAUSE_CRASH, .seal_ms = 1500 } };
	w.state.reign_count = 2;
	resumed.epoch = 2;
	knows(1, SERVICE_STOPPED, 0, 0)->last.until = time_bounds_between(96400,
	    98500);
	ok(has_outage() && entry.least_ms == 1500 && entry.most_ms == 3600,
	    "the record does not replace the bounds of a crash that was seen "
	    "late");
}

static void
test_majority(void)
{
	start(2);
	knows(1, SERVICE_STOPPED, 50000, 0)->gap = (struct majority_gap){ 50000,
		99000, true };
	ok(has_outage() && entry.prolonged_by == OUTAGE_UNKNOWN &&
		entry.cause == OUTAGE_UNKNOWN,
	    "one voter that was away is no lost majority");
	knows(2, SERVICE_UNHEARD, 10000, 1000)->gap = (struct majority_gap){
		10000, 99000, true
	};
	ok(has_outage() && entry.cause == OUTAGE_ALL_DOWN,
	    "two of three are, and both were down");
	knows(3, SERVICE_STOPPED, 50000, 0)->gap = (struct majority_gap){ 50000,
		99000, false };
	ok(has_outage() && entry.cause == OUTAGE_NO_MAJORITY,
	    "not all were down if the third kept running");
}

static int64_t
length_after_answer(bool serves)
{
	struct last_service *last;

	start(2);
	last = &knows(2, SERVICE_UNHEARD, 95400, 200)->last;
	last_service_note_port(last, &w.state.settings, PORT_ANSWERS, serves,
	    99500);
	last_service_note_port(last, &w.state.settings, PORT_REFUSED, false,
	    99700);
	return has_outage() ? entry.length_ms : 0;
}

static void
test_port(void)
{
	is_int(length_after_answer(true), 700, "PostgreSQL outlives its agent");
	is_int(length_after_answer(false), 4600,
	    "a port that answers at a new address shortens no outage");
}

int
main(void)
{
	test_no_outage();
	test_lengths();
	test_late_crash();
	test_majority();
	test_port();
	return done_testing();
}
