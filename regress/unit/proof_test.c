/*
 * proof_test.c - who owes which proof, and when evidence is fresh, failed or
 * missing.
 */
#include "core/proof.h"

#include <string.h>

#include "tap.h"

static struct state state;
static struct report report;
static struct proof_log evidence;
static monotime_t now;

static void
begin(uint32_t member_id)
{
	memset(&evidence, 0, sizeof(evidence));
	state = (struct state){
		.member_count = 2, .reign_count = 1, .seal = 1
	};
	for (uint32_t i = 0; i < 2; i++)
		state.members[i] = (struct member){
			.id = i + 1, .has_data = true, .phase = MEMBER_READY
		};
	state.reigns[0] = (struct reign){
		.epoch = 1, .primary_id = 1, .opened = true
	};
	state.sync.k = 1;
	report = (struct report){ .member_id = member_id,
		.pg_state = PG_RUNNING,
		.pg_role = member_id == 1 ? PG_ROLE_PRIMARY : PG_ROLE_STANDBY,
		.receiver_streaming = member_id != 1,
		.lease_epoch = member_id == 1,
		.walsender_count = member_id == 1,
		.walsenders = { { .member_id = 2,
		    .streaming = true,
		    .sync = SYNC_QUORUM } } };
	now = monotime_from_ms(1000);
	proofs_report(&evidence, &state, &report, now);
}

static int
after(int64_t ms, enum proof_id id)
{
	now = monotime_add_ms(now, ms);
	proofs_report(&evidence, &state, &report, now);
	return report.more.proofs.each[id].state;
}

static void
note(enum proof_state result, const char *reason)
{
	proof_note(&evidence, PROOF_SEAL, result, reason, now);
}

static void
test_debts(void)
{
	begin(1);
	is_int(after(0, PROOF_COMMIT), PROOF_AWAITED, "the primary commits");
	is_int(after(0, PROOF_SEAL), PROOF_NOT_OWED, "... and is not sealed");
	report.walsenders[0].sync = SYNC_ASYNC;
	is_int(after(0, PROOF_COMMIT), PROOF_NOT_OWED,
	    "no commit waits for a missing standby");
	state.sync.k = 0;
	report.walsender_count = 0;
	is_int(after(0, PROOF_COMMIT), PROOF_NOT_OWED,
	    "no commit is all that the standbys lack");
	state.member_count = 1;
	is_int(after(0, PROOF_COMMIT), PROOF_AWAITED, "a single node commits");
	state.members[0].phase = MEMBER_WATCHED;
	for (enum proof_id id = 0; id < PROOF_COUNT; id++)
		is_int(after(0, id), PROOF_NOT_OWED,
		    "an observed node owes nothing");
	begin(2);
	is_int(after(0, PROOF_COMMIT), PROOF_NOT_OWED, "no standby commits");
	report.receiver_streaming = false;
	is_int(after(0, PROOF_SEAL), PROOF_NOT_OWED, "the seal needs a stream");
	is_int(after(0, PROOF_REPLICATION), PROOF_AWAITED,
	    "the login does not");
}

static void
test_ages(void)
{
	const struct proof *proof = &report.more.proofs.each[PROOF_SEAL];
	const int64_t limit_ms = proof_rows[PROOF_SEAL].limit_ms;

	begin(2);
	ok(proof_begin(&evidence, PROOF_SEAL, now),
	    "a new proof is due at once");
	ok(!proof_begin(&evidence, PROOF_SEAL, now), "... and once");
	is_int(after(limit_ms + 1, PROOF_SEAL), PROOF_MISSING,
	    "a gatherer that never answers leaves it missing");
	note(PROOF_HOLDS, "");
	is_int(after(limit_ms, PROOF_SEAL), PROOF_HOLDS, "evidence lasts");
	is_int(proof->age_ms, limit_ms, "... and ages");
	note(PROOF_MISSING, "timed out");
	is_int(after(1, PROOF_SEAL), PROOF_MISSING, "a timeout renews nothing");
	is_text(proof->reason, "timed out", "... but is the reason");
	note(PROOF_HOLDS, "");
	note(PROOF_FAILED, "no");
	is_int(after(500, PROOF_SEAL), PROOF_HOLDS,
	    "one failure does not count");
	ok(proof_begin(&evidence, PROOF_SEAL, now), "... but is tried again");
	note(PROOF_FAILED, "no");
	is_int(after(2 * limit_ms, PROOF_SEAL), PROOF_FAILED,
	    "the second does");
	note(PROOF_FAILED, "still no");
	after(0, PROOF_SEAL);
	is_int(proof->age_ms, 2 * limit_ms, "the age is that of the fault");
}

static void
test_changes(void)
{
	monotime_t before;

	begin(2);
	note(PROOF_HOLDS, "");
	before = now;
	report.upstream_id++;
	is_int(after(1, PROOF_SEAL), PROOF_AWAITED, "a new upstream voids it");
	proof_note(&evidence, PROOF_SEAL, PROOF_HOLDS, "", before);
	is_int(after(0, PROOF_SEAL), PROOF_AWAITED, "... and earlier attempts");
	note(PROOF_HOLDS, "");
	report.postmaster_start_us++;
	is_int(after(1, PROOF_SEAL), PROOF_AWAITED, "so does a start");
	note(PROOF_HOLDS, "");
	proof_hurry(&evidence, PROOF_SEAL, now);
	ok(proof_begin(&evidence, PROOF_SEAL, now), "a hurried proof is due");
	note(PROOF_FAILED, "no");
	ok(proofs_are_hurried(&evidence), "... until its result is certain");
	note(PROOF_FAILED, "no");
	ok(!proofs_are_hurried(&evidence), "... and no longer");
}

static bool
begins_after(int64_t ms)
{
	(void)after(ms, PROOF_START);
	proof_hurry(&evidence, PROOF_START, now);
	return proof_begin(&evidence, PROOF_START, now);
}

static void
test_clients_go_first(void)
{
	begin(2);
	report.upstream_id = 1;
	ok(begins_after(0), "a new agent or upstream holds no attempt back");
	report.upstream_id = 0;
	ok(!begins_after(1), "the loss of the upstream does");
	ok(begins_after(1000), "... for a moment");
	state.reigns[0].opened = false;
	(void)after(1, PROOF_START);
	(void)after(1000, PROOF_START);
	ok(proof_begin(&evidence, PROOF_AGENT, now),
	    "a failover that does not end stops no proof");
	state.reigns[0].opened = true;
	ok(!begins_after(1) && !begins_after(100),
	    "the clients of a new primary log in first");
	ok(begins_after(1000), "... and then the agent");
}

int
main(void)
{
	test_debts();
	test_ages();
	test_changes();
	test_clients_go_first();
	return done_testing();
}
