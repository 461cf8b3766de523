/*
 * rejoin_test.c - attach, rewind, re-clone or wait.
 *
 * As `obj/mutants/rejoin_test` it is what notices a rule that is switched off.
 */
#include "core/rejoin.h"

#include "cluster.h"

/* Where the node's history file says that its timeline began; 0 = unknown. */
static uint64_t begin;
static bool no_rewind;

static void
plans(uint32_t timeline, uint64_t end, enum rejoin want, uint64_t want_fork,
    const char *name)
{
	struct rejoin_wal wal = { timeline, LSN(begin), LSN(end), no_rewind };
	struct rejoin_found found = { LSN(1), NULL };
	enum rejoin got = rejoin_plan(&w.state, &wal, &found);

	if (!ok(got == want && found.fork.value == want_fork &&
	    found.why != NULL && found.why[0] != '\0', "%s", name))
		printf("# got %s, fork %llx, %s\n", rejoin_name(got),
		    (unsigned long long)found.fork.value,
		    found.why != NULL ? found.why : "no reason");
}

/* Promotes member id, whose WAL ends in epoch parent at lsn. */
static void
promote_at(uint64_t parent, uint64_t epoch, uint32_t id, uint64_t lsn)
{
	struct command c = promotion(epoch, id, 1, 1, 3);

	c.u.promote.position.epoch = parent;
	c.u.promote.position.lsn = LSN(lsn);
	apply(&c);
}

static void
promote_from(uint64_t parent, uint64_t epoch, uint32_t id)
{
	promote_at(parent, epoch, id, 1);
}

/* Epoch 1, then 2 opened at 1000, 3 burnt, 4 opened at 2000. */
static void
make_ledger(void)
{
	cluster_start(3);
	seal(2);
	promote_from(1, 2, 2);
	opened(2, 1000);
	seal(3);
	promote_from(2, 3, 3);
	seal(4);
	promote_from(2, 4, 1);
}

/*
 * Epoch 2 burnt, but its WAL is what 3 went on from, and that burnt as well;
 * 4 opened.
 */
static void
burnt_chain(void)
{
	cluster_start(3);
	seal(2);
	promote_at(1, 2, 2, 1000);
	seal(3);
	promote_at(2, 3, 3, 1200);
	seal(4);
	promote_at(3, 4, 2, 1300);
	plans(1, 1100, REJOIN_WAIT, 0, "nothing is open yet: wait");
	opened(4, 1300);
	plans(1, 1000, REJOIN_ATTACH, 1000, "a burnt epoch on the chain "
	    "began where it was promoted upon: attach");
	plans(1, 1001, REJOIN_REWIND, 1000, "beyond it: rewind");
	plans(2, 1200, REJOIN_ATTACH, 1200, "on the burnt one itself: attach");
	plans(2, 1201, REJOIN_REWIND, 1200, "beyond its end: rewind");
	plans(3, 1301, REJOIN_REWIND, 1300, "the next one: rewind");
	w.state.reigns[1].begin_lsn = LSN(0);
	plans(1, 1100, REJOIN_ATTACH, 1200, "where that is not known, the "
	    "next epoch's beginning counts");
	plans(1, 1201, REJOIN_REWIND, 1200, "beyond which it is certain");
	w.state.reigns[2].begin_lsn = LSN(0);
	plans(1, 1300, REJOIN_ATTACH, 1300, "or that of the first that "
	    "opened");
	w.state.reigns[3].begin_lsn = LSN(0);
	plans(1, 1100, REJOIN_WAIT, 0, "nothing known at all: wait");
}

static void
leads(uint64_t epoch, uint64_t lsn, uint64_t there, bool want,
    const char *name)
{
	struct position here = { epoch, LSN(lsn) };
	struct position end = { there, LSN(3000) };

	ok(rejoin_leads_to(&w.state, here, end) == want, "%s", name);
}

/* Epoch 2 began at 1000, 4 on top of it at 2000; 3 came to nothing. */
static void
test_leads(void)
{
	make_ledger();
	leads(2, 2000, 4, false, "what has not been confirmed proves nothing");
	opened(4, 2000);
	leads(4, 2500, 4, true, "less of the same epoch is its beginning");
	leads(4, 3000, 4, true, "so is as much");
	leads(4, 3001, 4, false, "more is not");
	leads(2, 2000, 4, true, "the parent's, up to the fork");
	leads(2, 2001, 4, false, "not beyond it");
	leads(1, 1000, 4, true, "so with its parent");
	leads(1, 1001, 4, false, "not beyond that fork");
	leads(3, 1, 4, false, "a burnt epoch leads nowhere");
	leads(4, 2000, 2, false, "nor does a later one");
	leads(1, 1, 7, false, "an epoch of no ledger is reached by nobody");
}

static void
lacks_bytes(uint64_t epoch, uint64_t lsn, uint64_t want, const char *name)
{
	struct position here = { epoch, LSN(lsn) }, there = { 4, LSN(3000) };

	ok(rejoin_bytes_behind(&w.state, here, there) == want, "%s", name);
}

/* By whatever epochs lie in between. */
static void
test_behind(void)
{
	make_ledger();
	opened(4, 2000);
	lacks_bytes(4, 2500, 500, "behind in the same epoch");
	lacks_bytes(4, 3000, 0, "not behind");
	lacks_bytes(5, 1, 0, "nor is whoever is in a later epoch");
	lacks_bytes(2, 1800, 1200, "behind by the end of the parent as well");
	lacks_bytes(2, 2500, 1000, "WAL beyond the fork is not the other's");
	lacks_bytes(1, 900, 2100, "two epochs behind");
	lacks_bytes(3, 2000, UINT64_MAX, "beside the chain: not known");
	w.state.reigns[3].begin_lsn = LSN(0);
	lacks_bytes(2, 1800, UINT64_MAX, "nor where a beginning is not");
}

/* Two nodes promoted apart from each other took the same number. */
static void
same_number(void)
{
	uint32_t i;

	make_ledger();
	opened(4, 2000);
	begin = 1000;
	plans(2, 1500, REJOIN_ATTACH, 2000, "the timeline of the ledger, "
	    "begun where it says: attach");
	is_int((long long)rejoin_epoch(&w.state, 2, LSN(1000)), 2,
	    "it is that epoch's");
	begin = 999;
	plans(2, 1500, REJOIN_RECLONE, 0, "the same number, begun earlier: "
	    "re-clone");
	begin = 1001;
	plans(2, 900, REJOIN_RECLONE, 0, "begun later: re-clone, wherever it "
	    "ends");
	plans(4, 9000, REJOIN_RECLONE, 0, "the present number, begun "
	    "elsewhere: re-clone");
	is_int((long long)rejoin_epoch(&w.state, 2, LSN(1001)), 0,
	    "it is no epoch's");
	begin = 2;
	plans(3, 10, REJOIN_REWIND, 0, "an epoch that never opened: only what "
	    "was meant is known of its beginning");
	begin = 77;
	plans(1, 500, REJOIN_ATTACH, 1000, "the first timeline began nowhere");
	begin = 1001;
	for (i = 0; i < w.state.reign_count; i++)
		w.state.reigns[i].begin_moved = true;
	plans(2, 1500, REJOIN_ATTACH, 2000, "the ledger has folded an epoch "
	    "into that one, and where it began went with it");
	begin = 0;
}

static void
without_rewind(void)
{
	make_ledger();
	opened(4, 2000);
	no_rewind = true;
	plans(2, 2001, REJOIN_RECLONE, 2000, "neither checksums nor "
	    "wal_log_hints: re-clone instead of rewind");
	plans(2, 2000, REJOIN_ATTACH, 2000, "which attaching does not need");
	no_rewind = false;
}

/* ---- WAL that nobody has any more ---- */

static bool
lacks(void)
{
	return rejoin_lacks_wal(&w.state, &w.view, member_of(3), w.now, 0) !=
	    NULL;
}

/* n3 stands at HERE and does not stream; the WAL of n1 begins at from. */
static void
stand(uint64_t from, int64_t for_ms)
{
	report_of(1)->wal_from = LSN(from);
	report_of(3)->receiver_streaming = false;
	report_of(3)->end_timeline = 1;
	report_of(3)->end_lsn = LSN(HERE);
	say_all();
	pass_ms(for_ms);
	say_all();
}

static void
test_lacks(void)
{
	cluster_start(3);
	ok(!lacks(), "a standby that streams lacks nothing");
	stand(HERE, 60000);
	ok(!lacks(), "nor one whose next byte the primary still has");
	cluster_start(3);
	stand(HERE + 1, 4999);
	ok(!lacks(), "one that the primary has just begun without: wait");
	pass_ms(1);
	ok(lacks(), "for five seconds: it is gone");
	cluster_start(3);
	stand(HERE + 1, 3000);
	report_of(3)->receiver_streaming = true;
	say(3);
	report_of(3)->receiver_streaming = false;
	say(3);
	pass_ms(2000);
	ok(lacks(), "a moment of streaming that brought nothing is none");
	report_of(3)->end_lsn = LSN(0);
	say(3);
	ok(!lacks(), "who does not know where it ends says nothing");
	cluster_start(3);
	stand(HERE, 0);
	report_of(1)->lost_slots[0] = 3;
	report_of(1)->lost_slot_count = 1;
	say(1);
	ok(lacks(), "its slot was lost: at once");
	cluster_start(3);
	set_line("restore_command", "cp /archive/%f %p");
	stand(HERE + 1, w.state.settings.clone_timeout_ms - 1);
	ok(!lacks(), "an archive may have it: as long as it might go on");
	pass_ms(1);
	ok(lacks(), "nor has the archive");
}

static void
test_crash_recovery(void)
{
	struct rejoin_wal wal = { 2, LSN(1000), LSN(2001), false };

	make_ledger();
	ok(!rejoin_skips_recovery(&w.state, &wal),
	    "a crashed primary recovers while the fork is not known");
	opened(4, 2000);
	ok(rejoin_skips_recovery(&w.state, &wal),
	    "with WAL beyond the fork it is rewound at once");
	wal.no_rewind = true;
	ok(!rejoin_skips_recovery(&w.state, &wal),
	    "it is never cloned again without a recovery");
	wal = (struct rejoin_wal){ 2, LSN(1000), LSN(2000), false };
	ok(!rejoin_skips_recovery(&w.state, &wal),
	    "nor does it follow without one");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	cluster_start(3);
	plans(1, 500, REJOIN_ATTACH, 0, "the present timeline: attach");
	plans(7, 500, REJOIN_RECLONE, 0, "a timeline of no ledger: re-clone");
	seal(2);
	plans(1, 500, REJOIN_ATTACH, 0, "a seal alone changes nothing");
	promote_from(1, 2, 2);
	plans(1, 500, REJOIN_WAIT, 0, "promoted, not open yet: wait");
	opened(2, 1000);
	plans(1, 999, REJOIN_ATTACH, 1000, "ends before the fork: attach");
	plans(1, 1000, REJOIN_ATTACH, 1000, "ends at the fork: attach");
	plans(1, 1001, REJOIN_REWIND, 1000, "one byte behind it: rewind");
	plans(2, 5000, REJOIN_ATTACH, 0, "on the new timeline: attach");

	make_ledger();
	plans(3, 10, REJOIN_WAIT, 0, "a burnt epoch before the next is open: "
	    "wait");
	plans(1, 500, REJOIN_WAIT, 0, "nobody follows before it is open");
	opened(4, 2000);
	plans(3, 10, REJOIN_REWIND, 0, "a burnt epoch has left nothing on "
	    "the chain: rewind, wherever it ends");
	plans(2, 2000, REJOIN_ATTACH, 2000, "burnt epochs are stepped over");
	plans(2, 2001, REJOIN_REWIND, 2000, "behind the fork from there: "
	    "rewind");
	plans(1, 1500, REJOIN_REWIND, 1000, "two epochs behind, past the "
	    "first fork: rewind");
	plans(4, 9000, REJOIN_ATTACH, 0, "the present timeline: attach");
	seal(5);
	promote_from(1, 5, 3);
	opened(5, 700);
	plans(2, 1500, REJOIN_REWIND, 0, "an opened epoch that the chain has "
	    "stepped over: rewind");
	plans(4, 9000, REJOIN_REWIND, 0, "and what followed it");
	plans(1, 700, REJOIN_ATTACH, 700, "its parent's end: attach");
	plans(0, 9000, REJOIN_RECLONE, 0, "no timeline at all: re-clone");
	burnt_chain();
	test_leads();
	test_behind();
	same_number();
	without_rewind();
	test_lacks();
	test_crash_recovery();
	return done_testing();
}
