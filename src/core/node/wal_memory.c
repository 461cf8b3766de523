/*
 * wal_memory.c - detects a data directory that was reverted to an older state.
 *
 * A false alarm keeps a good node from serving, so no rule here may rely on a
 * position that could be lost in a crash.
 */
#include "core/wal_memory.h"

#include <string.h>

#include "core/mutant.h"

/* The smallest size that PostgreSQL allows for a WAL page. */
#define PAGE_BYTES_MIN 1024U

static const struct position nowhere = { 0, { 0 } };

void
wal_memory_forget_own(struct wal_memory *memory)
{
	memset(&memory->own, 0, sizeof(memory->own));
	memory->needed = nowhere;
	memory->conflict_end.value = 0;
	memory->in_doubt = false;
}

void
wal_memory_belongs_to(struct wal_memory *memory, const uint8_t cluster_id[16],
    uint32_t incarnation)
{
	if (memcmp(memory->cluster_id, cluster_id,
		sizeof(memory->cluster_id)) != 0) {
		memset(memory, 0, sizeof(*memory));
		memcpy(memory->cluster_id, cluster_id,
		    sizeof(memory->cluster_id));
	}
	/*
	 * An agent that is still replaying its log sees an older incarnation.
	 */
	if (incarnation > memory->incarnation) {
		if (!memory->in_doubt)
			wal_memory_forget_own(memory);
		memory->incarnation = incarnation;
	}
}

/* ---- the acknowledged position ---- */

/*
 * Returns flushed if it is certainly the end of a record, or else 0.  WAL is
 * flushed and sent up to the end of a record or of a page, and a page may end
 * in the middle of a record, which recovery would discard.
 */
static lsn_t
if_record_end(lsn_t flushed)
{
	return flushed.value % PAGE_BYTES_MIN != 0 ||
		RULE_OFF("whole-records") ?
	    flushed :
	    (lsn_t){ 0 };
}

/* Returns the LSN up to which a standby has flushed complete records, or 0. */
static lsn_t
flushed_by(const struct report *primary, uint32_t member_id,
    uint32_t incarnation)
{
	const struct walsender *sender = report_stream_to(primary, member_id,
	    incarnation);

	if (sender == NULL)
		return (lsn_t){ 0 };
	/*
	 * The primary's LSN was read before the standbys' LSNs, so it may be
	 * lower than theirs.
	 */
	if (sender->flush.value > primary->flush_lsn.value)
		return if_record_end(primary->flush_lsn);
	return lsn_max(if_record_end(sender->flush),
	    sender->replay.value <= sender->flush.value ? sender->replay :
							  (lsn_t){ 0 });
}

/* Returns the greatest LSN that k of the synchronous standbys have flushed. */
static lsn_t
flushed_by_quorum(const struct sync_list *list, const struct report *primary)
{
	lsn_t flushed[SYNC_MAX], best = { 0 };
	unsigned i, j, holders;

	for (i = 0; i < list->count; i++)
		flushed[i] = flushed_by(primary, list->names[i].member_id,
		    list->names[i].incarnation);
	for (i = 0; i < list->count; i++) {
		for (holders = 0, j = 0; j < list->count; j++)
			holders += flushed[j].value >= flushed[i].value;
		if (holders >= list->k)
			best = lsn_max(best, flushed[i]);
	}
	return best;
}

int
acknowledged_compare(struct acknowledged a, struct acknowledged b)
{
	if (a.position.epoch == b.position.epoch && a.revision != b.revision)
		return a.revision < b.revision ? -1 : 1;
	return position_compare(a.position, b.position);
}

void
wal_memory_receive(struct wal_memory *memory, struct acknowledged heard)
{
	if (acknowledged_compare(heard, memory->cluster) > 0)
		memory->cluster = heard;
}

bool
wal_memory_measure(struct wal_memory *memory, const struct state *state,
    const struct report *primary)
{
	const struct reign *reign = state_reign(state);
	struct acknowledged *known = &memory->cluster,
			    now = { nowhere, false, 0 };
	bool lacks;

	if (state_phase(state) != REIGN_OPEN || primary->probe != PROBE_OK ||
	    primary->pg_role != PG_ROLE_PRIMARY ||
	    !lsn_is_known(primary->flush_lsn))
		return false;
	lacks = known->position.epoch == reign->epoch &&
	    primary->flush_lsn.value < known->position.lsn.value &&
	    !RULE_OFF("position-lowered");
	/*
	 * Lower the acknowledged position, because a position that no node can
	 * reach would block all promotions.
	 */
	if (lacks) {
		known->position.lsn = reign->begin_lsn;
		known->revision++;
		memory->own = *known;
	}
	now.position.epoch = reign->epoch;
	now.position.lsn = state->sync.k == 0 ?
	    if_record_end(primary->flush_lsn) :
	    flushed_by_quorum(&state->sync, primary);
	now.promised = state->settings.durability != DURABILITY_ASYNC;
	now.revision = known->position.epoch == reign->epoch ? known->revision :
							       0;
	/*
	 * An LSN up to the start of this epoch belongs to the previous epoch.
	 */
	if (now.position.lsn.value > reign->begin_lsn.value)
		wal_memory_receive(memory, now);
	return lacks;
}

void
wal_memory_note_own(struct wal_memory *memory, const struct state *state,
    uint32_t self_id, const struct report *probe)
{
	struct acknowledged own = memory->cluster;
	const struct reign *reign = state_reign_of(state, own.position.epoch);

	if (reign == NULL || !reign->opened)
		return;
	if (reign->primary_id != self_id ||
	    reign->primary_incarnation != memory->incarnation ||
	    RULE_OFF("primary-had-all")) {
		if (probe->probe != PROBE_OK || !probe->receiver_streaming ||
		    probe->timeline != reign->timeline)
			return;
		if (probe->receive_lsn.value < own.position.lsn.value)
			own.position.lsn = probe->replay_lsn;
		if (own.position.lsn.value <= reign->begin_lsn.value ||
		    own.position.lsn.value > memory->cluster.position.lsn.value)
			return;
	}
	if (position_compare(own.position, memory->own.position) > 0)
		memory->own = own;
}

/* ---- positions that a node must have reached ---- */

/*
 * Returns position, or 0 if the operator accepted data loss in a later epoch.
 */
static struct position
unless_given_up(const struct state *state, struct position position)
{
	uint32_t i;

	for (i = 0; i < state->reign_count; i++)
		if (state->reigns[i].lossy &&
		    state->reigns[i].epoch > position.epoch)
			return nowhere;
	return position;
}

struct position
wal_memory_required(const struct wal_memory *memory, const struct state *state)
{
	const struct reign *open = state_last_opened(state);

	/*
	 * Only a position in the last open epoch counts; WAL missing from
	 * earlier epochs is already lost.
	 */
	if (open == NULL || open->epoch != memory->cluster.position.epoch ||
	    memory->cluster.position.lsn.value <= open->begin_lsn.value)
		return nowhere;
	return unless_given_up(state, memory->cluster.position);
}

struct position
wal_memory_expected(const struct wal_memory *memory, const struct state *state)
{
	const struct position own = unless_given_up(state,
	    memory->own.position);
	const struct position needed = unless_given_up(state, memory->needed);

	return position_compare(own, needed) >= 0 ? own : needed;
}

bool
wal_memory_went_back(const struct wal_memory *memory, const struct state *state,
    struct position end)
{
	return end.epoch != 0 && !RULE_OFF("went-back") &&
	    position_compare(end, wal_memory_expected(memory, state)) < 0;
}

bool
wal_memory_may_send(const struct wal_memory *memory, const struct state *state,
    struct position end)
{
	return RULE_OFF("doubtful-wal-kept-in") ||
	    (!lsn_is_known(memory->conflict_end) &&
		!wal_memory_went_back(memory, state, end));
}

bool
wal_memory_may_follow(const struct wal_memory *memory,
    const struct state *state, struct position end, enum wal_answer answer,
    int64_t waited_ms)
{
	const bool went_back = wal_memory_went_back(memory, state, end);

	if (memory->in_doubt)
		return false;
	if (!went_back && (end.epoch != 0 || RULE_OFF("unknown-end-compared")))
		return true;
	if (went_back && answer == WAL_ANSWER_NO_LINK)
		return RULE_OFF("primary-link-awaited");
	/* The primary cannot compare a record whose segment it has recycled. */
	return answer == WAL_ANSWER_SAME || waited_ms >= WAL_ANSWER_WAIT_MS;
}

/* ---- WAL that must not be rewound ---- */

/*
 * Returns true if the next epoch was started by the same primary as its parent
 * epoch.  A standby receives only flushed WAL, so it can have records beyond
 * the start of such an epoch only if the primary had lost them.
 */
static bool
primary_forked_at(const struct state *state, const struct reign *parent,
    lsn_t fork)
{
	uint32_t i;

	for (i = 0; i < state->reign_count; i++) {
		const struct reign *child = &state->reigns[i];

		if (child->opened && !child->begin_moved &&
		    child->parent == parent->epoch &&
		    child->begin_lsn.value == fork.value)
			return child->primary_id == parent->primary_id &&
			    child->primary_incarnation ==
			    parent->primary_incarnation;
	}
	return false;
}

/*
 * Returns true if this node had acknowledged commits in an epoch whose timeline
 * begins elsewhere in the cluster.  A reverted majority has then used the numbers of
 * that epoch and timeline again.
 */
static bool
is_epoch_reused(const struct wal_memory *memory, const struct state *state,
    const struct rejoin_wal *wal)
{
	const uint64_t epoch =
	    unless_given_up(state, memory->own.position).epoch;

	return memory->own.promised && epoch != 0 &&
	    state_epoch_of_timeline(state, wal->timeline) == epoch &&
	    rejoin_epoch(state, wal->timeline, wal->begin) == 0 &&
	    !RULE_OFF("history-epoch-reused");
}

bool
wal_memory_forbids_rewind(const struct wal_memory *memory,
    const struct state *state, const struct rejoin_wal *wal, lsn_t replayed)
{
	const struct position end = {
		rejoin_epoch(state, wal->timeline, wal->begin), wal->end
	};
	const struct reign *reign = state_reign_of(state, end.epoch);
	struct rejoin_wal rewindable = *wal;
	struct rejoin_found found;

	if (memory->in_doubt) {
		const enum rejoin plan = rejoin_plan(state, wal, &found);

		return plan == REJOIN_REWIND || plan == REJOIN_RECLONE;
	}
	if (is_epoch_reused(memory, state, wal))
		return true;
	rewindable.no_rewind = false;
	if (reign == NULL || unless_given_up(state, end).epoch == 0 ||
	    state->settings.durability == DURABILITY_ASYNC ||
	    rejoin_plan(state, &rewindable, &found) != REJOIN_REWIND)
		return false;
	if (memory->own.promised && memory->own.position.epoch == end.epoch &&
	    memory->own.position.lsn.value > found.fork.value &&
	    !RULE_OFF("acknowledged-kept"))
		return true;
	return replayed.value > found.fork.value &&
	    primary_forked_at(state, reign, found.fork) &&
	    !RULE_OFF("beyond-primary-kept");
}

/* ---- comparing a standby's last record with the primary's WAL ---- */

bool
wal_must_be_compared(const struct state *state, uint32_t self_id,
    uint64_t served_epoch)
{
	const struct reign *reign = state_reign(state);

	return reign != NULL && reign->opened && reign->primary_id == self_id &&
	    served_epoch != reign->epoch && state_data_members(state) > 1 &&
	    !RULE_OFF("last-primary-compared");
}

void
wal_chain_of(const struct state *state, struct wal_chain *chain)
{
	const struct reign *reign = state_reign(state);

	for (chain->count = 0;
	     reign != NULL && reign->opened && chain->count < WAL_CHAIN_MAX;
	     chain->count++) {
		chain->list[chain->count].timeline = reign->timeline;
		chain->list[chain->count].begin = reign->begin_lsn;
		reign = reign->begin_moved ?
		    NULL :
		    state_reign_of(state, reign->parent);
	}
}

enum wal_match
wal_tail_match(const struct wal_tail *standby, const struct wal_tail *own,
    const struct wal_tail *found)
{
	if (own->timeline < standby->timeline ||
	    own->end.value < standby->end.value)
		return WAL_MATCH_MISSING;
	if (found->end.value == standby->end.value &&
	    (found->crc == standby->crc || RULE_OFF("records-compared")))
		return WAL_MATCH_SAME;
	return lsn_is_known(found->end) ? WAL_MATCH_DIFFERENT :
					  WAL_MATCH_UNKNOWN;
}

const struct wal_comparison *
wal_comparisons_judge(const struct wal_comparison *list, uint32_t count)
{
	const struct wal_comparison *worst = NULL;
	lsn_t agreed = { 0 };
	uint32_t i;

	for (i = 0; i < count; i++)
		if (list[i].match == WAL_MATCH_SAME)
			agreed = lsn_max(agreed, list[i].end);
	for (i = 0; i < count; i++) {
		if (list[i].match < WAL_MATCH_MISSING ||
		    list[i].end.value <= agreed.value)
			continue;
		if (worst == NULL || list[i].match > worst->match ||
		    (list[i].match == worst->match &&
			list[i].end.value > worst->end.value))
			worst = &list[i];
	}
	return RULE_OFF("standbys-asked") ? NULL : worst;
}

enum wal_response
wal_primary_response(uint32_t listed, uint32_t ahead, uint32_t following)
{
	if (following > 0 || ahead == 0 || RULE_OFF("running-went-back"))
		return WAL_RESPONSE_GO_ON;
	return ahead == listed ? WAL_RESPONSE_YIELD : WAL_RESPONSE_WAIT;
}
