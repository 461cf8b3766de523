/*
 * slot_copy_rule_test.c - a copy of a logical slot that could skip a change is
 * never offered.  Single cases come first, and then a simulated primary that
 * removes every catalog row that nothing keeps.
 */
#include "core/slot_copy_rule.h"

#include <stdlib.h>

#include "checks/xmin_holders.h"
#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

#define SEEDS	300
#define SECONDS 3000

static void
test_cases(void)
{
	struct slot_position original = { 1, { 100 }, { 200 }, 50 },
			     copy = original;
	struct slot_feedback feedback = { .route = 1, .catalog_xmin = 50 };
	struct slot_proof proof = { 0 };
	struct slot_mark mark = { .kind = SLOT_MARK_ORIGINAL };

	is_int(slot_copy_judge(&proof, &feedback, &original, &copy),
	    SLOT_COPY_NEEDS_ADVANCE, "a copy needs its WAL");
	proof.has_wal = true;
	is_int(slot_copy_judge(&proof, &feedback, &original, &copy),
	    SLOT_COPY_USABLE, "then it is usable");
	original.confirmed.value--;
	is_int(slot_copy_judge(&proof, &feedback, &original, &copy),
	    SLOT_COPY_USELESS, "but not if the slot falls behind it");
	feedback.route++;
	is_int(slot_copy_judge(&proof, &feedback, &original, &copy),
	    SLOT_COPY_USABLE, "a new primary's slot may be behind");
	original.identity++;
	is_int(slot_copy_judge(&proof, &feedback, &original, &copy),
	    SLOT_COPY_USELESS, "another plugin makes another slot");
	ok(slot_may_be_offered(&mark, &(struct slot_wal_end){ 1, true, 0, 0 }),
	    "a restarted primary keeps its slots");
	ok(!slot_may_be_offered(&mark,
	       &(struct slot_wal_end){ 2, false, 0, 0 }),
	    "but not once it has followed another primary");
	mark.kind = SLOT_MARK_NEW;
	ok(!slot_may_be_offered(&mark, &(struct slot_wal_end){ 1, true, 0, 0 }),
	    "nor a copy that it got after a rewind");
	mark = (struct slot_mark){ SLOT_MARK_PROVEN, 1, 1000 };
	ok(slot_may_be_offered(&mark,
	       &(struct slot_wal_end){ 1, false, 90000, 2000 }),
	    "late WAL does no harm if the primary stopped in time");
	ok(!slot_may_be_offered(&mark,
	       &(struct slot_wal_end){ 1, false, 90000, 80000 }),
	    "but it does if the primary went on");
	ok(!slot_version_can_copy(150012) && slot_version_can_copy(150013) &&
		slot_version_can_copy(180000),
	    "old minor versions keep no copy");
}

static void
test_overtaken(void)
{
	struct slot_position original = { 1, { 100 }, { 200 }, 50 },
			     copy = original;

	ok(slot_copy_is_overtaken(51, &original, &copy),
	    "feedback that has passed an unread slot must begin again");
	ok(!slot_copy_is_overtaken(50, &original, &copy) &&
		!slot_copy_is_overtaken(0, &original, &copy),
	    "but not before it has");
	original.catalog_xmin = 51;
	ok(!slot_copy_is_overtaken(51, &original, &copy),
	    "nor for a copy that can catch up");
}

/* A position in the WAL counts seconds, with one transaction in each. */
struct model {
	uint64_t random, epoch;
	int64_t away_until, away_since, agent_back;
	uint32_t first_xid, horizon, replayed_horizon, held;
	struct slot_position original, copy;
	struct slot_proof proof;
	struct slot_mark mark;
	struct slot_wal_end end;
	lsn_t replayed;
};

static uint32_t
draw(struct model *m, uint32_t below)
{
	m->random = m->random * UINT64_C(6364136223846793005) + 1;
	return (uint32_t)(m->random >> 33) % below;
}

static void
move_to(const struct model *m, struct slot_position *slot, lsn_t lsn)
{
	slot->confirmed = lsn;
	slot->catalog_xmin = m->first_xid + 2 * (uint32_t)lsn.value;
}

static void
run_servers(struct model *m, int64_t now)
{
	uint32_t kept;

	if (draw(m, 100) == 0) {
		m->epoch++;
		m->held = 0;
	}
	if (now > m->away_until && draw(m, 60) == 0) {
		m->away_since = now;
		m->away_until = now + draw(m, 60);
	}
	if (now < m->away_until && (now - m->away_since) * 1000 >= XMIN_AWAY_MS)
		m->held = 0;
	if (draw(m, 4) == 0)
		move_to(m, &m->original, (lsn_t){ (uint64_t)now });
	kept = m->held != 0 &&
		(int32_t)(m->held - m->original.catalog_xmin) < 0 ?
	    m->held :
	    m->original.catalog_xmin;
	if ((int32_t)(kept - m->horizon) > 0)
		m->horizon = kept;
	if (now < m->away_until)
		return;
	m->replayed.value = (uint64_t)now;
	m->replayed_horizon = m->horizon;
	m->end = (struct slot_wal_end){ m->epoch, false, now * 1000, 0 };
	if (draw(m, 3) == 0)
		m->held = m->copy.catalog_xmin;
}

static void
run_agent(struct model *m, int64_t now)
{
	const struct slot_feedback feedback = { m->epoch, m->held, now * 1000 };

	if (draw(m, 100) == 0)
		m->agent_back = now + draw(m, 40);
	if (now < m->away_until || now < m->agent_back)
		return;
	m->mark = (struct slot_mark){ slot_copy_judge(&m->proof, &feedback,
					  &m->original,
					  &m->copy) == SLOT_COPY_USABLE ?
		    SLOT_MARK_PROVEN :
		    SLOT_MARK_UNPROVEN,
		m->epoch, now * 1000 };
	if (draw(m, 2) == 0)
		move_to(m, &m->copy,
		    slot_copy_target(&m->original, &m->copy, m->replayed));
}

static void
test_simulation(void)
{
	unsigned offered = 0, harmful = 0;

	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		/* The transaction IDs are odd, and wrap around halfway. */
		struct model m = { .random = seed,
			.epoch = 1,
			.first_xid = UINT32_MAX - SECONDS,
			.original.identity = 1,
			.proof.has_wal = true,
			.mark.kind = SLOT_MARK_NEW };

		move_to(&m, &m.original, (lsn_t){ 0 });
		m.copy = m.original;
		m.horizon = m.replayed_horizon = m.first_xid;
		for (int64_t now = 1; now < SECONDS; now++) {
			run_servers(&m, now);
			run_agent(&m, now);
			if (!slot_may_be_offered(&m.mark, &m.end))
				continue;
			offered++;
			harmful += m.copy.confirmed.value >
				m.original.confirmed.value ||
			    (int32_t)(m.replayed_horizon -
				m.copy.catalog_xmin) > 0;
		}
	}
	is_int(harmful, 0,
	    "no promotion would offer a copy that skips changes");
	ok(offered > SEEDS * SECONDS / 2,
	    "most promotions would keep the slot");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_cases();
	test_overtaken();
	test_simulation();
	return done_testing();
}
