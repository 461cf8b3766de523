/*
 * proof.c - decides which proofs a node owes, and whether each is fresh, failed
 * or missing.
 *
 * Evidence must never outlast its limit, nor the server that it was gathered of.
 */
#include "core/proof.h"

#include "core/commit_watch.h"
#include "core/shorten.h"

#define AGAIN_MS 500 /* the shortest pause after a failure */
/* The loss of the upstream, and each step of a failover, holds attempts back. */
#define HOLD_MS 250

const struct proof_row proof_rows[PROOF_COUNT] = {
#define X(symbol, name, debtor, every_s, limit_s, is_of_server, claim)         \
	{ name, OWED_BY_##debtor, (every_s)*INT64_C(1000),                     \
		(limit_s)*INT64_C(1000), is_of_server, claim },
	PROOF_LIST(X)
#undef X
};

const char *
proof_state_name(unsigned state)
{
	static const char *const names[] = { [PROOF_NOT_OWED] = "not-owed",
		[PROOF_AWAITED] = "awaited",
		[PROOF_HOLDS] = "holds",
		[PROOF_FAILED] = "failed",
		[PROOF_MISSING] = "missing" };

	return names[state];
}

/*
 * The agent's commit must not wait for a standby that is known to be missing, nor
 * be all that the standbys lack, nor get in the way of a planned change.
 */
static bool
may_commit(const struct state *state, const struct report *report)
{
	uint32_t streaming = 0, acknowledging = 0;

	for (uint32_t i = 0; i < report->walsender_count; i++) {
		const struct walsender *sender = &report->walsenders[i];

		streaming += sender->member_id != 0 && sender->streaming;
		acknowledging += commit_may_acknowledge(state, sender);
	}
	return acknowledging >= state->sync.k &&
	    (streaming > 0 || state_data_members(state) == 1) &&
	    report->lease_epoch != 0 && state_switching_job(state) == NULL &&
	    state_replacing_job(state) == NULL;
}

/* A verification waits for a backup or restore test, which may take hours. */
static bool
can_verify(const struct state *state)
{
	for (unsigned i = 0; repository_is_set(state, i); i++)
		if (state->repositories[i].run.backup_job != BACKUP_JOB_NONE &&
		    state->repositories[i].run.backup_job != BACKUP_JOB_VERIFY)
			return false;
	return state->repositories[0].backup.good_us != 0;
}

/* A server that does not run, serve or stream has a finding of its own. */
bool
proof_is_owed(enum proof_id id, const struct state *state,
    const struct report *report)
{
	const struct member *member = state_member(state, report->member_id);
	const struct reign *reign = state_reign(state);
	const enum proof_debtor debtor = proof_rows[id].debtor;

	if (member == NULL || reign == NULL || member->phase != MEMBER_READY)
		return false;
	if (debtor == OWED_BY_MEMBER)
		return true;
	if (debtor == OWED_BY_BACKED_UP &&
	    (member->id != reign->primary_id || !can_verify(state)))
		return false;
	if (!member->has_data || report->pg_state != PG_RUNNING ||
	    report->gated || report->more.proofs.shuts_down ||
	    state_phase(state) != REIGN_OPEN)
		return false;
	if (member->id == reign->primary_id)
		return report->pg_role == PG_ROLE_PRIMARY &&
		    debtor != OWED_BY_STREAMING &&
		    (id != PROOF_COMMIT || may_commit(state, report));
	return report->pg_role == PG_ROLE_STANDBY &&
	    debtor != OWED_BY_PRIMARY &&
	    (debtor == OWED_BY_SERVER || report->receiver_streaming);
}

static void
fill_proof(const struct proof_record *record, int64_t limit_ms, monotime_t now,
    struct proof *proof)
{
	const int64_t age_ms = monotime_diff_ms(now, record->since);

	*proof = (struct proof){ .state = record->state };
	if (record->state == PROOF_NOT_OWED)
		return;
	if (age_ms > limit_ms && record->state != PROOF_FAILED)
		proof->state = PROOF_MISSING;
	if (age_ms > 0)
		proof->age_ms = age_ms < UINT32_MAX ? (uint32_t)age_ms :
						      UINT32_MAX;
	if (proof->state >= PROOF_FAILED)
		shorten_copy(proof->reason, sizeof(proof->reason),
		    record->reason);
}

void
proofs_report(struct proof_log *log, const struct state *state,
    struct report *report, monotime_t now)
{
	const struct reign *reign = state_reign(state);
	const uint64_t epoch = reign != NULL ? reign->epoch : 0;
	const bool is_other_server = log->epoch != epoch ||
	    log->postmaster_start_us != report->postmaster_start_us ||
	    log->upstream_id != report->upstream_id;

	if ((log->epoch != 0 && log->phase != state_phase(state)) ||
	    (log->upstream_id != 0 && report->upstream_id == 0))
		log->held_until = monotime_add_ms(now, HOLD_MS);
	log->phase = state_phase(state);
	log->epoch = epoch;
	log->postmaster_start_us = report->postmaster_start_us;
	log->upstream_id = report->upstream_id;
	for (enum proof_id id = 0; id < PROOF_COUNT; id++) {
		struct proof_record *record = &log->each[id];

		if (!proof_is_owed(id, state, report))
			*record = (struct proof_record){ 0 };
		else if (record->state == PROOF_NOT_OWED ||
		    (is_other_server && proof_rows[id].is_of_server))
			*record = (struct proof_record){ .state = PROOF_AWAITED,
				.since = now,
				.wanted = now,
				.due = now };
		fill_proof(record, proof_rows[id].limit_ms, now,
		    &report->more.proofs.each[id]);
	}
}

/*
 * A fault that passes soon is seen to, and one that lasts fills no log.  An attempt
 * without an answer may leave a process waiting in the server, so those are rarer.
 */
static monotime_t
retry_time(const struct proof_log *log, enum proof_id id, monotime_t now)
{
	const int64_t longest_ms = proof_rows[id].every_ms /
	    (log->each[id].state == PROOF_FAILED ? 4 : 2);
	int64_t ms = monotime_diff_ms(now, log->each[id].since) / 2;

	if (ms > longest_ms)
		ms = longest_ms;
	if (log->every_ms != 0 && ms > log->every_ms)
		ms = log->every_ms;
	return monotime_add_ms(now, ms > AGAIN_MS ? ms : AGAIN_MS);
}

bool
proof_begin(struct proof_log *log, enum proof_id id, monotime_t now)
{
	struct proof_record *record = &log->each[id];

	if (record->state == PROOF_NOT_OWED ||
	    monotime_before(now, record->due) ||
	    monotime_before(now, log->held_until))
		return false;
	record->due = retry_time(log, id, now);
	return true;
}

void
proof_note(struct proof_log *log, enum proof_id id, enum proof_state result,
    const char *reason, monotime_t begun)
{
	struct proof_record *record = &log->each[id];
	const int64_t every_ms = log->every_ms != 0 ? log->every_ms :
						      proof_rows[id].every_ms;

	if (record->state == PROOF_NOT_OWED ||
	    monotime_before(begun, record->wanted))
		return;
	shorten_line(record->reason, sizeof(record->reason), reason);
	if (result == PROOF_FAILED && !record->has_failed_once) {
		record->has_failed_once = true;
		record->due = monotime_add_ms(begun, AGAIN_MS);
		return;
	}
	record->is_hurried = false;
	if (result == PROOF_MISSING)
		return;
	if (result == PROOF_HOLDS || record->state != PROOF_FAILED)
		record->since = begun;
	record->state = (uint8_t)result;
	record->has_failed_once = result == PROOF_FAILED;
	record->due = result == PROOF_FAILED ? retry_time(log, id, begun) :
					       monotime_add_ms(begun, every_ms);
}

void
proof_hurry(struct proof_log *log, enum proof_id id, monotime_t now)
{
	struct proof_record *record = &log->each[id];

	if (record->state == PROOF_NOT_OWED || record->is_hurried)
		return;
	record->is_hurried = true;
	record->wanted = record->due = now;
}

bool
proofs_are_hurried(const struct proof_log *log)
{
	for (enum proof_id id = 0; id < PROOF_COUNT; id++)
		if (log->each[id].is_hurried)
			return true;
	return false;
}
