/*
 * late_commits.c - decides whether a node that was given up keeps its data.
 *
 * When in doubt, the data is kept.
 */
#include "core/late_commits.h"

#include "core/mutant.h"
#include "core/sites.h"

bool
late_commits_are_assumed(const struct member *member)
{
	return member != NULL && member->unverified &&
	    !member->discards_commits && member->reclone == 0 &&
	    !RULE_OFF("unverified-kept");
}

bool
late_commits_matter(const struct member *member)
{
	return member != NULL && member->given_up &&
	    !member->discards_commits && member->reclone == 0 &&
	    !RULE_OFF("late-commits-kept");
}

bool
late_commits_withdraw_clone(const struct state *state,
    const struct member *member, struct command *command)
{
	*command = (struct command){ .type = CMD_MEMBER_RECLONE,
		.based_on = state->version,
		.u.reclone = { member->id, member->reclone } };
	return member->given_up && member->reclone != 0 &&
	    sites_awaits_identity(state, member) &&
	    !RULE_OFF("old-clone-withdrawn");
}

bool
late_commits_are_held(const struct member *member, const struct report *report)
{
	return (late_commits_matter(member) ||
		   late_commits_are_assumed(member)) &&
	    report->more.site.late == LATE_COMMITS_HELD;
}

bool
late_commits_allow_clone(const struct member *member,
    const struct report *report)
{
	if (late_commits_are_assumed(member))
		return false;
	if (member->given_up && !member->discards_commits &&
	    report->more.site.late != LATE_COMMITS_NONE &&
	    !RULE_OFF("late-not-recloned"))
		return false;
	/* WAL that conflicts may hold acknowledged commits. */
	if (report->more.wal_state.fault == WAL_FAULT_CONFLICT &&
	    report->more.copy != COPY_BROKEN)
		return false;
	return report->plan == REJOIN_ATTACH ||
	    report->plan == REJOIN_RECLONE || RULE_OFF("clone-awaits-plan");
}

void
late_commits_plan(const struct state *state, uint32_t timeline, lsn_t begin,
    struct late_search *search)
{
	/* The node's WAL may go on beyond what pg_control says. */
	const struct rejoin_wal wal = { timeline, begin, { UINT64_MAX },
		false };
	struct rejoin_found found;
	const enum rejoin plan = rejoin_plan(state, &wal, &found);
	const struct reign *reign = state_reign_of(state,
	    rejoin_epoch(state, timeline, begin));
	const bool is_abandoned = plan == REJOIN_REWIND &&
	    !lsn_is_known(found.fork) && reign != NULL && reign->opened &&
	    !RULE_OFF("abandoned-epoch-kept");

	*search = (struct late_search){ .timeline = timeline,
		.after_us = state->forced.last_heard_us +
		    state->settings.lease_ms * 1000,
		.is_foreign = plan == REJOIN_RECLONE || is_abandoned };
	if (plan != REJOIN_ATTACH)
		search->from = lsn_is_known(found.fork) ?
		    found.fork :
		    lsn_max(begin, (lsn_t){ 1 });
}

bool
late_commits_plan_unknown(const struct state *state,
    const struct member *member, const struct rejoin_wal *wal,
    struct late_search *search)
{
	/* An older timeline has only dropped out of the epoch history. */
	if (member == NULL || member->given_up || member->reclone != 0 ||
	    state->reign_count == 0 ||
	    wal->timeline <= state->reigns[0].timeline ||
	    rejoin_epoch(state, wal->timeline, wal->begin) != 0 ||
	    RULE_OFF("history-commits-kept"))
		return false;
	*search = (struct late_search){ .timeline = wal->timeline,
		.from = lsn_max(wal->begin, (lsn_t){ 1 }),
		.is_foreign = state_epoch_of_timeline(state,
				  wal->timeline - 1) == 0 };
	return true;
}

void
late_commits_judge(const struct late_search *search,
    const struct late_found *found, struct report_site *report)
{
	const bool held = found->commits > 0 ||
	    (!found->is_complete && !RULE_OFF("unread-wal-kept")) ||
	    (search->is_foreign && !RULE_OFF("foreign-timeline-kept"));

	report->late = held ? LATE_COMMITS_HELD : LATE_COMMITS_NONE;
	report->late_commits = 0;
	/* The parent of a foreign timeline has not been searched. */
	if (held)
		report->late_commits = found->is_complete &&
			!search->is_foreign ?
		    found->commits :
		    COMMITS_UNCOUNTED;
}
