/*
 * status_warn_proofs.c - turns the proofs that a member lacks into findings.
 *
 * Each node judges its own evidence; see proof.h.
 */
#include "health/status_warn.h"

#include "core/proof.h"

/* A new copy cures every fault of a data directory, if there is a source. */
static void
warn_of_recovery(struct assessment *s, const char *reason)
{
	struct warning warning = { .id = FINDING_start_fails,
		.topic = proof_rows[PROOF_RECOVERY].name };

	if (state_reign(s->state)->primary_id != s->subject->id)
		warning.command = FAILOVERCTL("reclone %s", s->subject->name);
	else if (state_data_members(s->state) > 1)
		warning.command = FAILOVERCTL("switchover");
	status_add(s, warning,
	    "%s: PostgreSQL would not start again after a crash: %s",
	    s->subject->name, reason);
}

static void
warn_of_failure(struct assessment *s, enum proof_id id, const char *reason)
{
	const char *name = s->subject->name;

	switch (id) {
	case PROOF_COMMIT:
		status_warn(s, FINDING_commits_fail, "commits on %s fail: %s",
		    name, reason);
		break;
	case PROOF_START:
	case PROOF_AGENT:
		status_warn_about(s, FINDING_start_fails, proof_rows[id].name,
		    "%s: %s would not start again: %s", name,
		    id == PROOF_START ? "PostgreSQL" : "the agent", reason);
		break;
	case PROOF_RECOVERY:
		warn_of_recovery(s, reason);
		break;
	case PROOF_BACKUP:
		/* The finding repository_damaged has the same reason. */
		break;
	default:
		status_warn_about(s, FINDING_proof_failed, proof_rows[id].name,
		    "%s: it is not true that %s: %s", name,
		    proof_rows[id].claim, reason);
	}
}

/* Returns true if the finding "clients" or "not_streaming" says as much. */
static bool
is_explained(enum proof_id id, const struct report *report)
{
	if (id == PROOF_LOGIN)
		return report->more.clients == CLIENTS_REFUSED;
	return id == PROOF_REPLICATION && report->pg_role == PG_ROLE_STANDBY &&
	    !report->receiver_streaming &&
	    report->more.proofs.each[id].state != PROOF_FAILED;
}

void
status_warn_of_proofs(struct assessment *s, const struct report *report)
{
	for (enum proof_id id = 0; id < PROOF_COUNT; id++) {
		const struct proof *proof = &report->more.proofs.each[id];
		const struct proof_row *row = &proof_rows[id];
		struct warning warning = { .id = FINDING_proof_missing,
			.topic = row->name };

		if (is_explained(id, report))
			continue;
		if (proof->state == PROOF_FAILED)
			warn_of_failure(s, id, proof->reason);
		else if (proof->state == PROOF_MISSING)
			status_add(s, warning,
			    "%s: for %u s there has been no proof that %s%s%s",
			    s->subject->name, proof->age_ms / 1000, row->claim,
			    proof->reason[0] != '\0' ? ": " : "",
			    proof->reason);
		else if (proof->state == PROOF_AWAITED && row->is_of_server) {
			warning.progress = (struct status_progress){ true,
				proof->age_ms, s->subject->name };
			status_add(s, warning, "%s is testing whether %s",
			    s->subject->name, row->claim);
		}
	}
}
