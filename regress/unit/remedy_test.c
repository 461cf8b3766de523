/*
 * remedy_test.c - which remedy a server gets, and when it gets none.
 *
 * n1 is the primary.  Each node's watch sees the report that the coordinator hears.
 */
#include "cluster.h"

#include "../../src/core/decide/decide_internal.h"
#include "core/decide_remedy.h"
#include "core/order.h"
#include "core/rejoin.h"

#define LOOK_MS 250

static struct node {
	struct remedy_watch watch;
	struct remedy_facts facts;
	struct order order;
	/* the seconds at which each remedy was first carried out or asked for */
	int64_t at_s[REMEDY_KINDS];
	unsigned count;
} nodes[4];
static int64_t elapsed_ms;
static lsn_t
    step; /* by which n2's replay and the primary's WAL move at each look */

static void
look(uint32_t id)
{
	struct node *node = &nodes[id];
	enum remedy remedy;

	state_order(&w.state, id, &node->order);
	node->facts.order = &node->order;
	node->facts.upstream_end = report_of(1)->flush_lsn;
	remedy_watch_look(&node->watch, &w.state, report_of(id), &node->facts,
	    w.now);
	remedy = remedy_take(&node->watch, &w.state, member_of(id));
	if (remedy_ends_shutdown(&node->watch, &w.state))
		remedy = REMEDY_RESTART;
	node->count += remedy != REMEDY_NONE;
	if (remedy_wants_clone(&node->watch, &w.state))
		remedy = REMEDY_CLONE;
	if (node->at_s[remedy] == 0)
		node->at_s[remedy] = elapsed_ms / 1000;
	report_of(id)->more.remedy = node->watch.found;
}

static void
run_ms(int64_t total_ms)
{
	struct facts facts;

	for (int64_t ms = 0; ms < total_ms; ms += LOOK_MS) {
		pass_ms(LOOK_MS);
		elapsed_ms += LOOK_MS;
		w.input.time_us += LOOK_MS * INT64_C(1000);
		report_of(1)->flush_lsn.value += step.value;
		report_of(2)->replay_lsn.value += step.value;
		for (uint32_t id = 1; id <= 3; id++)
			look(id);
		say_all();
		decide_gather_facts(&w.input, &facts);
		trace_reset(&w.trace);
		if (decide_remedy(&facts, &w.decision, &w.trace))
			(void)apply(&w.decision.command);
	}
}

static void
run_s(int64_t seconds)
{
	run_ms(seconds * 1000);
}

/* From now on n2 does not stream, while the primary has more WAL. */
static void
begin(void)
{
	cluster_start(3);
	memset(nodes, 0, sizeof(nodes));
	step.value = 0;
	run_s(100);
	elapsed_ms = 0;
	report_of(2)->receiver_streaming = false;
	report_of(1)->flush_lsn.value += 100;
	report_of(3)->replay_lsn = report_of(1)->flush_lsn;
	report_of(1)->walsenders[1].flush = report_of(1)->flush_lsn;
}

static enum remedy
strongest(uint32_t id)
{
	char key[SECTION_KEY_MAX + 1];

	return remedy_recall(&w.state, id, key).remedy;
}

static enum remedy_hold
hold_of(uint32_t id)
{
	enum remedy next;

	return remedy_next(&w.input, member_of(id), &next);
}

static void
test_order(void)
{
	begin();
	run_s(600);
	is_int(nodes[2].at_s[REMEDY_RECONNECT], 30, "reconnected after T/2");
	is_int(nodes[2].at_s[REMEDY_RESTART], 45, "restarted T/4 later");
	is_int(nodes[2].at_s[REMEDY_CLONE] / 5 * 5, 90, "cloned 3T/4 later");
	is_int(nodes[2].count, 2, "each only once");
	is_int(nodes[1].count + nodes[3].count, 0, "the others get nothing");
	is_int(hold_of(2), HOLD_TOP, "no remedy is left");
	run_s(3100);
	is_int(nodes[2].count, 2, "nor is one tried again after an hour");

	begin();
	run_s(50);
	be_well_all();
	run_s(50);
	is_int(strongest(2), REMEDY_RESTART, "a remedy is remembered");
	run_s(20);
	is_int(strongest(2), REMEDY_NONE, "until the node has been well for T");

	begin();
	run_s(50);
	memset(&nodes[2], 0, sizeof(nodes[2]));
	run_s(100);
	is_int(nodes[2].count, 0, "a new agent does not restart it again");
	is_int(strongest(2), REMEDY_CLONE, "but goes on from there");

	begin();
	while (strongest(2) != REMEDY_RESTART && elapsed_ms < 60000)
		run_ms(LOOK_MS);
	report_of(2)->replay_lsn.value++;
	run_s(600);
	ok(nodes[2].at_s[REMEDY_RESTART] > 60 &&
		nodes[2].at_s[REMEDY_RESTART] < nodes[2].at_s[REMEDY_CLONE],
	    "a restart that met a moment of progress is made before a clone");

	begin();
	report_of(3)->receiver_streaming = false;
	run_s(100);
	ok(nodes[3].at_s[REMEDY_RESTART] >= nodes[2].at_s[REMEDY_RESTART] + 15,
	    "two standbys are restarted in turn");
}

static void
ends_with(uint32_t id, enum remedy remedy, const char *name)
{
	run_s(600);
	is_int(strongest(id), remedy, name);
	begin();
}

static void
test_standby_limits(void)
{
	begin();
	report_of(2)->receive_lsn.value = report_of(1)->flush_lsn.value + 1;
	ends_with(2, REMEDY_RESTART, "WAL that the primary lacks is kept");
	report_of(2)->plan = REJOIN_REFUSE;
	ends_with(2, REMEDY_NONE, "so is WAL that conflicts");
	report_of(1)->more.health.barred = true;
	ends_with(2, REMEDY_NONE, "the primary is not healthy");
	nodes[2].facts.is_working = true;
	ends_with(2, REMEDY_NONE, "one record takes long to replay");
	step.value = 1;
	ends_with(2, REMEDY_NONE, "it replays from the archive");
	nodes[2].facts.is_blocked = true;
	ends_with(2, REMEDY_NONE, "replay waits for a query");
	nodes[2].facts.is_refused = true;
	ends_with(2, REMEDY_RECONNECT, "the upstream refuses it");
	report_of(2)->more.proofs.each[PROOF_START].state = PROOF_FAILED;
	ends_with(2, REMEDY_RECONNECT, "it would not start again");
	report_of(2)->space[SPACE_WAL].level = SPACE_OUT;
	ends_with(2, REMEDY_NONE, "it has no room");
	member_of(2)->maintenance_us = INT64_MAX;
	ends_with(2, REMEDY_NONE, "it is in maintenance");
	member_of(2)->apply_delay_ms = 1000;
	ends_with(2, REMEDY_NONE, "it is delayed");
	report_of(2)->pg_state = PG_HUNG;
	ends_with(2, REMEDY_RESTART, "a hang is no reason for a clone");
	report_of(2)->guard_present = false;
	ends_with(2, REMEDY_CLONE, "it does not start, for no known cause");
	report_of(2)->guard_present = false;
	nodes[2].facts.is_host_at_fault = true;
	ends_with(2, REMEDY_NONE, "it does not start because of its host");
	be_well_all();
	report_of(2)->more.proofs.each[PROOF_SEAL].state = PROOF_FAILED;
	step.value = 1;
	report_of(1)->walsenders[0].flush.value = UINT64_MAX;
	ends_with(2, REMEDY_CLONE, "it streams, but could not be sealed");

	w.state.settings.reclone = RECLONE_ASK;
	run_s(600);
	ok(strongest(2) == REMEDY_RESTART && hold_of(2) == HOLD_ASK,
	    "reclone = ask leaves the clone to the operator");

	begin();
	nodes[2].facts.is_blocked = true;
	run_s(600);
	nodes[2].facts.is_blocked = false;
	run_s(25);
	is_int(strongest(2), REMEDY_NONE,
	    "time that was excused does not count");
}

static void
fail_commits(void)
{
	be_well_all();
	report_of(1)->more.proofs.each[PROOF_COMMIT].state = PROOF_FAILED;
	nodes[1].facts.cannot_store = true;
}

static void
refuse_logins(void)
{
	be_well_all();
	report_of(1)->more.health.barred = true;
	nodes[1].facts.refuses_strangely = true;
}

static void
test_primary(void)
{
	begin();
	fail_commits();
	ends_with(1, REMEDY_REPLACE,
	    "a primary that cannot commit is replaced");
	fail_commits();
	nodes[1].facts.cannot_store = false;
	ends_with(1, REMEDY_NONE, "not for an error that may be replicated");
	fail_commits();
	step.value = 1;
	ends_with(1, REMEDY_NONE, "nor while other sessions write");
	be_well_all();
	report_of(1)->more.proofs.each[PROOF_COMMIT].state = PROOF_MISSING;
	ends_with(1, REMEDY_NONE, "nor if it is merely slow");
	refuse_logins();
	ends_with(1, REMEDY_RESTART, "one that refuses logins is restarted");
	refuse_logins();
	nodes[1].facts.refuses_strangely = false;
	ends_with(1, REMEDY_NONE, "not for a cause that is known");
	refuse_logins();
	step.value = 1;
	ends_with(1, REMEDY_NONE, "nor while open sessions write");
	refuse_logins();
	report_of(3)->more.clients = CLIENTS_REFUSED;
	ends_with(1, REMEDY_NONE, "nor if a standby refuses them too");

	be_well_all();
	w.state.settings.clone_timeout_ms = 3600000;
	report_of(1)->more.proofs.shuts_down = true;
	step.value = 1;
	run_s(20);
	is_int(nodes[1].at_s[REMEDY_RESTART], 15,
	    "a smart shutdown is completed after 15 s");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_order();
	test_standby_limits();
	test_primary();
	return done_testing();
}
