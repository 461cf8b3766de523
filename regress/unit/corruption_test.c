/*
 * corruption_test.c - whose turn it is to verify its pages, which node may be
 * copied, read or promoted, and for how long damage by another collation is remembered.
 */
#include "core/corruption.h"

#include "cluster.h"
#include "core/rejoin.h"

#define DAY_US	    INT64_C(86400000000)
#define SATURDAY_US INT64_C(1798250400000000) /* 2026-12-26 02:00 UTC */

static struct report_integrity *
part_of(uint32_t id)
{
	return &report_of(id)->more.integrity;
}

static void
begin(void)
{
	cluster_start(3);
	for (uint32_t id = 1; id <= 3; id++)
		*part_of(id) = (struct report_integrity){ .pages = PAGES_SOUND,
			.asked_us = SATURDAY_US - DAY_US };
}

static uint32_t
reader_at(int64_t now_us)
{
	say_all();
	return corruption_next_reader(&w.state, &w.view, w.input.now, now_us, 0)
	    .member_id;
}

static void
test_turns(void)
{
	begin();
	is_int(reader_at(SATURDAY_US - 1), 0, "nobody reads before the time");
	is_int(reader_at(SATURDAY_US), 1, "then the first node does");
	part_of(1)->asked_us = SATURDAY_US;
	part_of(1)->is_reading = true;
	is_int(reader_at(SATURDAY_US + 1), 0, "and the others wait for it");
	part_of(1)->is_reading = false;
	part_of(2)->pages = PAGES_UNKNOWN;
	is_int(reader_at(SATURDAY_US + 1), 3, "an older agent is left out");
	strcpy(w.state.settings.verify_schedule, "off");
	is_int(reader_at(SATURDAY_US + 1), 0, "off means never");
	part_of(1)->pages = PAGES_CORRUPT;
	part_of(1)->is_reading = true;
	part_of(1)->found_us = SATURDAY_US + 1;
	is_int(reader_at(SATURDAY_US + 2), 3,
	    "unless another node has found corrupt pages");
	part_of(1)->pages = PAGES_SOUND;
	is_int(reader_at(SATURDAY_US + 2), 3, "or reads after a power cut");
	ok(!corruption_read_must_wait(&w.state), "a read goes on");
	w.state.members[1].reclone = 7;
	ok(corruption_read_must_wait(&w.state), "but not during a clone");
}

static bool
is_refused(uint32_t source_id)
{
	const struct member *sound;

	say_all();
	return corruption_refuses_copy(&w.state, &w.view, w.input.now,
	    source_id, &sound);
}

static void
test_sources(void)
{
	begin();
	part_of(1)->pages = PAGES_SUSPECTED;
	ok(is_refused(1) && !is_refused(2), "a suspected node is not copied");
	w.state.settings.copy_corrupt_pages = 1;
	ok(!is_refused(1), "unless the operator says so");
	w.state.settings.copy_corrupt_pages = 0;
	part_of(2)->pages = PAGES_CORRUPT;
	say_all();
	is_int(decide_successor(&w.input), 3,
	    "the sound standby is the successor");
	report_of(3)->more.copy = COPY_BROKEN;
	ok(!is_refused(1), "half a copy is no sound node");
}

/* Every node has a list, and has compared it with those of the others. */
static void
begin_compared(void)
{
	begin();
	for (uint32_t id = 1; id <= 3; id++) {
		struct report_comparison *part =
		    &report_of(id)->more.comparison;

		part->list_us = part_of(id)->verified_us = SATURDAY_US + id;
		part->count = 3;
		for (uint32_t other = 1; other <= 3; other++)
			part->peers[other - 1] = (struct peer_pages){ other,
				false, SATURDAY_US + other };
		report_of(id)->plan = REJOIN_ATTACH;
	}
	pass_ms(5000);
}

static struct peer_pages *
primary_about(uint32_t id)
{
	return &report_of(1)->more.comparison.peers[id - 1];
}

static int
next_command(void)
{
	say_all();
	return wanted();
}

static void
find_corrupt(uint32_t id)
{
	part_of(id)->pages = PAGES_CORRUPT;
	part_of(id)->found_us = SATURDAY_US;
}

static void
test_primary(void)
{
	begin_compared();
	find_corrupt(1);
	is_int(next_command(), CMD_NONE,
	    "a corrupt primary stays if no standby has the page");
	primary_about(2)->has_better = primary_about(3)->has_better = true;
	part_of(2)->is_reading = part_of(3)->is_reading = true;
	is_int(next_command(), CMD_JOB_START,
	    "otherwise it hands over, before their reads have ended");
	report_of(2)->more.slots.lacking = 1;
	is_int(next_command(), CMD_NONE,
	    "but not at the cost of a logical slot");
	report_of(2)->more.slots.lacking = 0;
	report_of(1)->more.comparison.may_be_right = true;
	is_int(next_command(), CMD_NONE, "nor if its own page may be right");
	report_of(1)->more.comparison.may_be_right = false;
	find_corrupt(2);
	find_corrupt(3);
	is_int(next_command(), CMD_NONE,
	    "nor to a standby that is corrupt too");
	ok(is_refused(1), "which is not overwritten either");

	begin_compared();
	find_corrupt(1);
	primary_about(2)->has_better = primary_about(3)->has_better = true;
	pause_until(INT64_MAX);
	is_int(next_command(), CMD_NONE, "a pause holds the switchover back");
}

static bool
is_to_compare(uint32_t id)
{
	say_all();
	return corruption_is_to_compare(&w.state, &w.view, w.input.now,
	    member_of(id));
}

static void
test_standby(void)
{
	begin_compared();
	ok(!is_to_compare(1), "lists are compared only once");
	find_corrupt(3);
	is_int(next_command(), CMD_MEMBER_RECLONE,
	    "a corrupt standby is cloned again");
	primary_about(3)->list_us--;
	is_int(next_command(), CMD_NONE,
	    "but not before the primary is compared with its last read");
	ok(is_to_compare(1) && !is_to_compare(2), "which is asked for");
	primary_about(3)->list_us++;
	part_of(1)->verified_us = SATURDAY_US - 1;
	is_int(next_command(), CMD_NONE, "nor before the primary has read");
	is_int(reader_at(SATURDAY_US - 1), 1, "which is asked for too");
	part_of(1)->verified_us = SATURDAY_US;
	member_of(3)->apply_delay_ms = 1000;
	ok(next_command() != CMD_MEMBER_RECLONE,
	    "a delayed standby keeps its past");
	member_of(3)->apply_delay_ms = 0;
	report_of(3)->more.comparison.is_disputed = true;
	is_int(next_command(), CMD_NONE, "and a disputed page stays");
	report_of(3)->more.comparison.is_disputed = false;
	w.state.settings.reclone = RECLONE_ASK;
	is_int(next_command(), CMD_NONE, "and reclone=ask holds");
	w.state.settings.reclone = RECLONE_AUTOMATIC;
	report_of(2)->receiver_streaming = false;
	member_of(2)->no_sync = true;
	w.state.settings.durability = DURABILITY_REQUIRED;
	ok(next_command() != CMD_MEMBER_RECLONE,
	    "commits do not stop for a repair");
	begin_compared();
	find_corrupt(3);
	member_of(3)->reclone_us = SATURDAY_US + 9;
	is_int(next_command(), CMD_NONE,
	    "a clone that has not helped is the last");
}

static bool
is_remembered(void)
{
	struct collation_damage damage;

	say_all();
	while (wanted() == CMD_SECTION)
		carry_out(CMD_SECTION);
	return collation_damage_find(&w.state, &damage);
}

static void
test_collations(void)
{
	struct report_integrity *part = part_of(1);

	begin();
	report_of(1)->postmaster_start_us = 1;
	part_of(2)->sorts_otherwise = true;
	ok(!is_remembered(), "a standby damages nothing");
	part->sorts_otherwise = true;
	ok(is_remembered(), "a primary does");
	*part = (struct report_integrity){ .first_index_file = 20000,
		.last_index_file = 20005 };
	ok(is_remembered(), "an incomplete scan proves nothing");
	part->index_epoch = 1;
	ok(!is_remembered(), "REFRESH VERSION is the operator's word");

	part->sorts_otherwise = true;
	(void)is_remembered();
	part->sorts_otherwise = false;
	report_of(1)->postmaster_start_us = 2;
	ok(is_remembered(), "another library is not");
	part->first_index_file = 20005;
	part->last_index_file = 20010;
	ok(is_remembered(), "one old index is enough");
	part->first_index_file = 20006;
	ok(!is_remembered(), "until all are rebuilt");
}

static bool
is_unreadable(uint32_t id)
{
	return corruption_why_unreadable(&w.state, id, report_of(id)) != NULL;
}

static bool
is_barred(uint32_t id)
{
	return collation_bars_promotion(&w.state, id, report_of(id));
}

static uint32_t
promoted(uint32_t named_id)
{
	say_all();
	trace_reset(&w.trace);
	return decide_dry_run(&w.input, named_id, false, &w.trace);
}

static void
test_corrupt_successor(void)
{
	begin();
	part_of(2)->pages = PAGES_CORRUPT;
	part_of(3)->pages = PAGES_SUSPECTED;
	say_all();
	ok(!is_unreadable(1) && is_unreadable(2) && is_unreadable(3),
	    "corrupt pages keep readers away");
	is_int(decide_planned_successor(&w.input), 0,
	    "a sound primary does not hand over to such a node");
	is_int(decide_heir(&w.input, LSN(0)), 0, "nor does it inherit");
	part_of(1)->pages = PAGES_CORRUPT;
	say_all();
	ok(decide_planned_successor(&w.input) != 0, "a corrupt primary does");
}

static void
test_upgraded_standbys(void)
{
	begin();
	part_of(2)->sorts_otherwise = true;
	ok(is_unreadable(2) && is_barred(2),
	    "without a comparison, the recorded versions count");
	is_int(promoted(0), 3, "the other standby is promoted");
	report_of(3)->more.sorting = (struct report_sorting){ 1, true, false };
	ok(is_unreadable(3) && is_barred(3),
	    "a comparison needs no recorded version");
	is_int(promoted(0), 0, "neither is promoted");
	is_int(decide_successor(&w.input), 0, "or handed over to");
	is_int(promoted(3), 3, "unless the operator names it");
	report_of(2)->more.sorting.epoch = 1;
	ok(!is_unreadable(2) && promoted(0) == 2,
	    "a standby that sorts like the primary does no harm");
}

static void
test_upgraded_primary(void)
{
	begin();
	report_of(1)->postmaster_start_us = 1;
	part_of(1)->sorts_otherwise = part_of(3)->sorts_otherwise = true;
	ok(is_remembered() && !is_unreadable(1) && !is_unreadable(3),
	    "before the rebuild, hosts like the primary's serve readers");
	ok(!is_unreadable(2), "a standby without a scan is not suspected");
	part_of(2)->index_epoch = 1;
	ok(is_unreadable(2) && !is_barred(2),
	    "an old host gets no readers, but is a way back");
	is_int(promoted(0), 3, "which is the last choice");
}

int
main(void)
{
	test_turns();
	test_sources();
	test_primary();
	test_standby();
	test_collations();
	test_corrupt_successor();
	test_upgraded_standbys();
	test_upgraded_primary();
	return done_testing();
}
