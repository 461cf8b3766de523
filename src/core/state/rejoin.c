/*
 * rejoin.c - attach, rewind or re-clone?
 *
 * Walks the chain from the newest opened epoch to its parents until it meets
 * the epoch of the node's own timeline.  Must never take WAL for that of an
 * epoch which began elsewhere, nor for missing what may only be late.
 */
#include "core/rejoin.h"

#include "core/late_commits.h"
#include "core/mutant.h"
#include "core/tags.h"

const char *
rejoin_name(unsigned plan)
{
	static const char *const names[] = {
#define X(name, text) text,
		REJOIN_LIST(X)
#undef X
	};

	return plan < REJOIN_COUNT ? names[plan] : "unknown";
}

uint64_t
rejoin_epoch(const struct state *state, uint32_t timeline, lsn_t begin)
{
	uint64_t epoch = state_epoch_of_timeline(state, timeline);
	const struct reign *reign = state_reign_of(state, epoch);

	/* Of one that never opened the beginning is only what was meant. */
	if (reign != NULL && reign->opened && !reign->begin_moved &&
	    lsn_is_known(reign->begin_lsn) && lsn_is_known(begin) &&
	    reign->begin_lsn.value != begin.value &&
	    !RULE_OFF("timeline-begin"))
		return 0;
	return epoch;
}

/* The chain has left the epoch of this WAL at *begin. */
static enum rejoin
at_fork(lsn_t begin, lsn_t end, struct rejoin_found *found)
{
	found->fork = begin;
	if (begin.value == 0) {
		found->why = "the LSN at which the next primary took over is "
		    "not known";
		return REJOIN_WAIT;
	}
	if (end.value > begin.value && !RULE_OFF("fork-compared")) {
		found->why = "its WAL extends beyond the point where the next "
		    "primary took over";
		return REJOIN_REWIND;
	}
	found->why = "its WAL ends before the point where the next primary "
	    "took over";
	return REJOIN_ATTACH;
}

static enum rejoin
off_chain(const struct state *state, uint32_t timeline,
    struct rejoin_found *found)
{
	found->why = state_epoch_of_timeline(state, timeline) != 0 ?
	    "its timeline has the same number as one in the epoch history, but "
	    "a different starting point"
	    : "its timeline is not in the cluster's epoch "
	    "history";
	return REJOIN_RECLONE;
}

static enum rejoin
follow_chain(const struct state *state, const struct rejoin_wal *wal,
    struct rejoin_found *found)
{
	const struct reign *child = state_reign(state), *parent;
	uint64_t epoch = rejoin_epoch(state, wal->timeline, wal->begin);
	lsn_t begin = { 0 };

	found->fork = (lsn_t){ 0 };
	if (epoch == 0 || child == NULL)
		return off_chain(state, wal->timeline, found);
	/* Where an epoch that is not open yet will begin is not known. */
	if (!child->opened) {
		found->why = "the next primary does not accept writes yet";
		return epoch == child->epoch ? REJOIN_ATTACH : REJOIN_WAIT;
	}
	while (child->epoch > epoch) {
		parent = state_reign_of(state, child->parent);
		/* Where a burnt one began may not be known: the next's. */
		if (child->begin_lsn.value != 0)
			begin = child->begin_lsn;
		if (child->parent == epoch)
			return at_fork(begin, wal->end, found);
		/* Folded away: it was long ago. */
		if (parent == NULL)
			return off_chain(state, 0, found);
		child = parent;
	}
	/* Its own epoch is on the chain, or lies beside it. */
	found->why = child->epoch == epoch ? "it is on the cluster's timeline" :
	    "its timeline belongs to an epoch that the cluster has abandoned";
	return child->epoch == epoch ? REJOIN_ATTACH : REJOIN_REWIND;
}

enum rejoin
rejoin_plan(const struct state *state, const struct rejoin_wal *wal,
    struct rejoin_found *found)
{
	enum rejoin plan = follow_chain(state, wal, found);

	if (plan != REJOIN_REWIND || !wal->no_rewind)
		return plan;
	found->why = "its WAL has diverged, and a rewind needs data "
	    "checksums or wal_log_hints";
	return REJOIN_RECLONE;
}

bool
rejoin_skips_recovery(const struct state *state, const struct rejoin_wal *wal)
{
	struct rejoin_found found;

	return rejoin_plan(state, wal, &found) == REJOIN_REWIND ||
	    RULE_OFF("recovery-proves-end");
}

bool
rejoin_leads_to(const struct state *state, struct position here,
    struct position there)
{
	const struct reign *child = state_reign_of(state, there.epoch);

	if (position_compare(here, there) > 0)
		return false;
	for (; child != NULL && child->epoch > here.epoch;
	    child = state_reign_of(state, child->parent))
		if (!child->opened || (child->parent == here.epoch &&
		    here.lsn.value > child->begin_lsn.value))
			return false;
	return child != NULL && child->epoch == here.epoch;
}

bool
rejoin_has_left(const struct state *state, struct position here,
    struct position there)
{
	const struct reign *child = state_reign_of(state, there.epoch);

	for (; child != NULL && child->epoch > here.epoch;
	    child = state_reign_of(state, child->parent))
		if (child->parent == here.epoch)
			return child->opened && here.lsn.value >
			    child->begin_lsn.value;
	return false;
}

uint64_t
rejoin_bytes_behind(const struct state *state, struct position here,
    struct position there)
{
	const struct reign *child = state_reign_of(state, there.epoch);
	lsn_t shared = there.lsn;

	if (position_compare(here, there) >= 0)
		return 0;
	for (; child != NULL && child->epoch > here.epoch &&
	    lsn_is_known(child->begin_lsn);
	    child = state_reign_of(state, child->parent))
		if (child->begin_lsn.value < shared.value)
			shared = child->begin_lsn;
	if (child == NULL || child->epoch != here.epoch ||
	    (here.epoch != there.epoch && RULE_OFF("behind-by-epochs")))
		return UINT64_MAX;
	return there.lsn.value - (here.lsn.value < shared.value ?
	    here.lsn.value : shared.value);
}

/* ---- WAL that nobody has any more ---- */

/* Longer than two looks at the disk of a primary that has just begun. */
#define WAL_GONE_MS	5000

static bool
is_slot_lost(const struct state *state, const struct report *primary,
    const struct member *member, int64_t time_us)
{
	/* While it was away nobody kept any. */
	if (member->slot == SLOT_REMADE && time_us - member->away_us >=
	    state->settings.clone_timeout_ms * 1000)
		return true;
	return id_is_among(member->id, primary->lost_slots,
	    primary->lost_slot_count);
}

/*
 * It has been at the end of its WAL, and what follows is not on the primary,
 * which may have been cloned while this one was away.
 */
static bool
is_wal_gone(const struct report *primary, const struct hearing *standby,
    monotime_t now)
{
	return standby->report.end_timeline != 0 &&
	    lsn_is_known(standby->report.end_lsn) &&
	    (standby->report.end_lsn.value < primary->wal_from.value ||
	    RULE_OFF("lacks-wal")) &&
	    !monotime_is_never(standby->parched_since) &&
	    (monotime_diff_ms(now, standby->parched_since) >= WAL_GONE_MS ||
	    RULE_OFF("lacks-wal-long"));
}

const char *
rejoin_lacks_wal(const struct state *state, const struct view *view,
    const struct member *member, monotime_t now, int64_t time_us)
{
	const struct reign *reign = state_reign(state);
	const struct hearing *primary = reign != NULL ? view_of(view,
	    reign->primary_id) : NULL;
	const struct hearing *standby = view_of(view, member->id);
	bool archived = state->settings.restore_command[0] != '\0';

	/* What an old primary said last is nothing about a standby. */
	if (primary == NULL || standby == NULL || primary == standby ||
	    standby->report.pg_role != PG_ROLE_STANDBY ||
	    standby->report.receiver_streaming ||
	    !late_commits_allow_clone(member, &standby->report) ||
	    standby->report.pg_state != PG_RUNNING)
		return NULL;
	/* The archive may have what its upstream has no more. */
	if (archived && monotime_diff_ms(now, standby->end_since) <
	    state->settings.clone_timeout_ms && !RULE_OFF("lacks-archive"))
		return NULL;
	/* The slot may be the one whose loss has asked for the copy. */
	if (member->reclone == 0 &&
	    is_slot_lost(state, &primary->report, member, time_us))
		return archived ? "its replication slot was lost, and the "
		    "archive does not have the WAL that it needs" :
		    "its replication slot was lost, along with WAL that it "
		    "needs";
	if (tag_upstream_of(state, member) == reign->primary_id &&
	    is_wal_gone(&primary->report, standby, now))
		return archived ? "neither the primary nor the archive has the "
		    "WAL that it needs" : "the primary does not have the WAL "
		    "that it needs";
	return NULL;
}
