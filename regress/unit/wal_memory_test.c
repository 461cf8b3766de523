/*
 * wal_memory_test.c - reverted data directories, and which node may then be
 * promoted.
 *
 * Built as `obj/mutants/wal_memory_test`, this test must detect a disabled
 * rule.
 */
#include "core/wal_memory.h"

#include "cluster.h"

#define EARLY	       (HERE + 0x100)
#define LATE	       (HERE + 0x900)
#define AT(epoch, lsn) ((struct position){ (epoch), LSN(lsn) })

static struct wal_memory memory;

static void
start(uint32_t self)
{
	cluster_start(3);
	memset(&memory, 0, sizeof(memory));
	wal_memory_belongs_to(&memory, w.state.cluster_id,
	    state_member(&w.state, self)->incarnation);
}

static void
hear(uint64_t epoch, uint64_t lsn)
{
	wal_memory_receive(&memory,
	    (struct acknowledged){ AT(epoch, lsn), true, 0 });
}

/*
 * Returns the acknowledged LSN after a probe of n1 with these flush positions.
 */
static uint64_t
measured(uint64_t own, uint64_t second, uint64_t third)
{
	struct report *primary = report_of(1);

	primary->flush_lsn = LSN(own);
	primary->walsenders[0].flush = LSN(second);
	primary->walsenders[1].flush = LSN(third);
	primary->walsenders[0].replay = primary->walsenders[1].replay = LSN(0);
	(void)wal_memory_measure(&memory, &w.state, primary);
	return memory.cluster.position.lsn.value;
}

static void
test_measure(void)
{
	start(1);
	is_int(measured(LATE + 64, EARLY, LATE), LATE,
	    "with ANY 1, the best standby's position is acknowledged");
	is_int(measured(HERE + 0x4000, HERE + 0x2000, LATE), LATE,
	    "the end of a page may be in the middle of a record");
	is_int(measured(EARLY, EARLY, EARLY), EARLY,
	    "a running primary takes back a position that it lacks");
	hear(1, LATE);
	is_int(memory.cluster.position.lsn.value, EARLY,
	    "and the earlier announcement does not return");
	start(1);
	sync_begin(2, 2, 3);
	is_int(measured(LATE, EARLY, LATE), EARLY,
	    "with ANY 2, the second best's");
	sync_begin(0, 0, 0);
	is_int(measured(LATE, EARLY, EARLY), LATE,
	    "without synchronous standbys, the primary's own");
}

static bool
may_follow(struct position end, enum wal_answer answer, int64_t waited_ms)
{
	return wal_memory_may_follow(&memory, &w.state, end, answer, waited_ms);
}

static void
test_may_follow(void)
{
	start(1);
	hear(1, LATE);
	wal_memory_note_own(&memory, &w.state, 1, report_of(1));
	ok(may_follow(AT(1, LATE), WAL_ANSWER_NO_LINK, 0),
	    "a standby with all its WAL streams without the primary's answer");
	ok(!may_follow(AT(1, EARLY), WAL_ANSWER_PENDING, 1999) &&
		may_follow(AT(1, EARLY), WAL_ANSWER_SAME, 0),
	    "a reverted standby waits until the primary has compared its WAL");
	ok(!may_follow(AT(1, EARLY), WAL_ANSWER_NO_LINK, 3600000),
	    "a reverted standby never streams while it cannot ask the primary");
	ok(may_follow(AT(1, EARLY), WAL_ANSWER_PENDING, 2000),
	    "a reverted standby streams if the primary cannot compare");
	ok(!may_follow(AT(0, 0), WAL_ANSWER_NO_LINK, 1999) &&
		may_follow(AT(0, 0), WAL_ANSWER_NO_LINK, 2000),
	    "a standby whose end of WAL is unknown waits for two seconds");
}

static void
test_went_back(void)
{
	struct report *probe = report_of(2);
	const uint8_t other_cluster[16] = { 1 };

	start(1);
	hear(1, LATE);
	wal_memory_note_own(&memory, &w.state, 1, report_of(1));
	ok(wal_memory_went_back(&memory, &w.state, AT(1, EARLY)) &&
		!wal_memory_went_back(&memory, &w.state, AT(1, LATE)),
	    "a primary must have all that anybody remembers");
	ok(!wal_memory_may_send(&memory, &w.state, AT(1, EARLY)) &&
		wal_memory_may_send(&memory, &w.state, AT(1, LATE)),
	    "nobody streams from a node that went back");
	memory.conflict_end = LSN(LATE);
	ok(!wal_memory_may_send(&memory, &w.state, AT(1, LATE)),
	    "nor from one whose WAL conflicts");
	start(2);
	hear(1, LATE);
	probe->receive_lsn = probe->replay_lsn = LSN(EARLY);
	wal_memory_note_own(&memory, &w.state, 2, probe);
	ok(!wal_memory_went_back(&memory, &w.state, AT(1, EARLY)) &&
		wal_memory_went_back(&memory, &w.state, AT(1, HERE)),
	    "a standby must have what it had, and may lag");
	wal_memory_belongs_to(&memory, w.state.cluster_id,
	    memory.incarnation + 1);
	ok(!wal_memory_went_back(&memory, &w.state, AT(1, HERE)) &&
		wal_memory_required(&memory, &w.state).lsn.value == LATE,
	    "a new copy has had nothing, but the cluster's position stays");
	wal_memory_belongs_to(&memory, other_cluster, 1);
	is_int(wal_memory_required(&memory, &w.state).epoch, 0,
	    "nothing is kept of another cluster");
}

/* Makes the given member open epoch 2 at the LSN EARLY. */
static void
fork_early(uint32_t id, bool lossy)
{
	struct command c;

	seal(2);
	c = promotion(2, id, 1, 3, 0);
	c.u.promote.position = AT(1, EARLY);
	c.u.promote.lossy = lossy;
	apply(&c);
	opened(2, EARLY);
}

static bool
is_kept(uint64_t had, uint64_t replayed)
{
	const struct rejoin_wal wal = { 1, LSN(0), LSN(LATE), false };

	memory.own = (struct acknowledged){ AT(1, had), true, 0 };
	return wal_memory_forbids_rewind(&memory, &w.state, &wal,
	    LSN(replayed));
}

static void
test_rewind(void)
{
	start(3);
	fork_early(2, false);
	ok(is_kept(LATE, LATE), "acknowledged commits are not rewound");
	ok(!is_kept(EARLY, LATE), "commits that were never acknowledged are");
	memory.own.position = AT(2, LATE);
	ok(wal_memory_forbids_rewind(&memory, &w.state,
	       &(struct rejoin_wal){ 2, LSN(EARLY + 8), LSN(LATE), false },
	       LSN(LATE)),
	    "those of an epoch whose number was used again are not");
	start(3);
	fork_early(1, false);
	ok(is_kept(EARLY, LATE),
	    "records that the primary itself lost are not");
	ok(!is_kept(EARLY, EARLY), "half a record is");
	start(3);
	hear(1, LATE);
	fork_early(2, true);
	ok(!is_kept(LATE, LATE) &&
		!wal_memory_went_back(&memory, &w.state, AT(1, EARLY)) &&
		wal_memory_required(&memory, &w.state).epoch == 0,
	    "nothing is demanded once the loss is accepted");
}

static void
test_comparisons(void)
{
	const struct wal_tail early = { 1, LSN(0), LSN(EARLY), 5 },
			      none = { 0 };
	const struct wal_tail other = { 1, LSN(0), LSN(EARLY), 6 };
	const struct wal_tail late = { 1, LSN(0), LSN(LATE), 7 };
	struct wal_comparison list[] = { { LSN(EARLY), WAL_MATCH_SAME },
		{ LSN(LATE), WAL_MATCH_DIFFERENT } };

	is_int(wal_tail_match(&early, &late, &early), WAL_MATCH_SAME,
	    "the same");
	is_int(wal_tail_match(&early, &late, &other), WAL_MATCH_DIFFERENT,
	    "another record in the same place");
	is_int(wal_tail_match(&late, &early, &early), WAL_MATCH_MISSING,
	    "missing");
	is_int(wal_tail_match(&early, &late, &none), WAL_MATCH_UNKNOWN,
	    "a recycled segment proves nothing");
	ok(wal_comparisons_judge(list, 2) == &list[1],
	    "a standby that differs forbids the start");
	list[0].end = LSN(LATE);
	ok(wal_comparisons_judge(list, 2) == NULL,
	    "unless one with as much WAL agrees");
	ok(wal_primary_response(2, 2, 0) == WAL_RESPONSE_YIELD &&
		wal_primary_response(2, 1, 0) == WAL_RESPONSE_WAIT &&
		wal_primary_response(2, 1, 1) == WAL_RESPONSE_GO_ON,
	    "a running primary yields only if no standby follows it");
}

static void
seal_with_fault(uint32_t id, uint64_t lsn, uint8_t fault)
{
	keep_seal(id, 1, lsn);
	report_of(id)->has_position = false;
	report_of(id)->more.wal_state.fault = fault;
	say(id);
}

static void
begin_seal(void)
{
	start(2);
	primary_dies();
	seal(2);
	new_phase();
	pass_ms(400);
}

static uint32_t
promoted(void)
{
	return wanted() == CMD_PROMOTE ?
	    w.decision.command.u.promote.primary_id :
	    0;
}

static void
test_promotion(void)
{
	begin_seal();
	seal_with_fault(1, HERE, WAL_FAULT_WENT_BACK);
	keep_seal(2, 1, EARLY);
	is_int(promoted(), 0,
	    "a primary that went back does not meet its cover");
	keep_seal(3, 1, LATE);
	is_int(promoted(), 3, "both standbys do");
	begin_seal();
	seal_with_fault(2, HERE, WAL_FAULT_WENT_BACK);
	keep_seal(3, 1, EARLY);
	is_int(promoted(), 0, "nor does a standby that went back count");
	keep_seal(2, 1, HERE);
	report_of(2)->more.wal_state.fault = WAL_FAULT_NONE;
	say(2);
	is_int(promoted(), 3, "one that cannot tell does count");
	w.input.acknowledged = AT(1, LATE);
	is_int(promoted(), 0, "unless the agents remember more");
	keep_seal(3, 1, LATE);
	seal_with_fault(1, LATE + 0x100, WAL_FAULT_CONFLICT);
	is_int(promoted(), 3, "conflicting WAL does not win by its length");
}

static void
test_last_primary(void)
{
	begin_seal();
	ok(wal_must_be_compared(&w.state, 1, 0),
	    "the last primary is compared when its agent has just started");
	ok(!wal_must_be_compared(&w.state, 1, 1),
	    "but not when its agent has seen it write");
	ok(!wal_must_be_compared(&w.state, 2, 0), "and a standby is not");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_measure();
	test_went_back();
	test_may_follow();
	test_rewind();
	test_comparisons();
	test_promotion();
	test_last_primary();
	return done_testing();
}
