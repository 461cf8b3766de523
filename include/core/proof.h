/*
 * proof.h - what a node has to prove, and how old its evidence may be.
 *
 * A node is not healthy because no known fault was seen, but because it has
 * lately done what it will be needed for.  Each proof has a gatherer in the
 * agent, which calls proof_begin() in every iteration of the main loop and
 * proof_note() with each result.  A gatherer that stalls needs no timeout, because
 * its evidence ages.  The list of proofs is in report.h.
 */
#ifndef FAILOVERD_PROOF_H
#define FAILOVERD_PROOF_H

#include "core/monotime.h"
#include "core/report.h"
#include "core/state.h"

enum proof_debtor {
	OWED_BY_MEMBER, /* also a witness */
	OWED_BY_SERVER, /* the running primary and each running standby */
	OWED_BY_PRIMARY,
	/* the primary, while the repositories can be verified */
	OWED_BY_BACKED_UP,
	OWED_BY_STREAMING /* a standby that streams */
};

struct proof_row {
	const char *name;
	enum proof_debtor debtor;
	int64_t every_ms; /* between two attempts while the proof holds */
	int64_t limit_ms; /* older evidence counts as missing */
	/*
	 * The evidence is void after a start, a promotion or a change of upstream,
	 * and commands wait for the new one.
	 */
	bool is_of_server;
	const char *claim; /* completes "no proof that ..." */
};

extern const struct proof_row proof_rows[PROOF_COUNT];

/* The evidence of one node.  It is all zero at first. */
struct proof_log {
	struct proof_record {
		uint8_t state; /* enum proof_state */
		bool has_failed_once, is_hurried;
		monotime_t since;  /* see age_ms in struct proof */
		monotime_t wanted; /* earlier evidence is ignored */
		monotime_t due;
		char reason[PROOF_REASON_MAX + 1];
	} each[PROOF_COUNT];
	/* These describe the server of which the evidence was gathered. */
	int64_t postmaster_start_us;
	uint64_t epoch;
	uint32_t upstream_id;
	/*
	 * During a change of primary and just after it, the processors are left to
	 * the promotion and to the logins of the returning clients.
	 */
	enum reign_phase phase;
	monotime_t held_until;
	/* Tests shorten every_ms to this; 0 = they do not. */
	int64_t every_ms;
};

const char *proof_state_name(unsigned state);
bool proof_is_owed(enum proof_id id, const struct state *state,
    const struct report *report);
/*
 * Follows the role that the node's otherwise complete report shows, and adds the
 * proofs to the report.
 */
void proofs_report(struct proof_log *log, const struct state *state,
    struct report *report, monotime_t now);

/*
 * Returns true if an attempt is to begin now.  Unless it has a result, the next
 * one is due within seconds, so a gatherer that is busy must not call this.
 */
bool proof_begin(struct proof_log *log, enum proof_id id, monotime_t now);
/*
 * Takes the result of an attempt that began at "begun": PROOF_HOLDS, PROOF_FAILED,
 * or PROOF_MISSING if the attempt has shown nothing.  A failure counts once the
 * next attempt has confirmed it.
 */
void proof_note(struct proof_log *log, enum proof_id id,
    enum proof_state result, const char *reason, monotime_t begun);
/* Has a proof gathered anew.  The last result stands until then. */
void proof_hurry(struct proof_log *log, enum proof_id id, monotime_t now);
/* Returns true if a proof that was hurried has no new result yet. */
bool proofs_are_hurried(const struct proof_log *log);

#endif
