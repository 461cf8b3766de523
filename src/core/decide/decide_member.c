/*
 * decide_member.c - who votes, and where the coordinator lives.
 *
 * Voters are kept odd in number: of two members only the first votes, a
 * third one makes both others voters, one right after the other.  The votes of
 * members that have long been silent move to others.  With sites,
 * decide_voters.c chooses the voters.
 */
#include <stdio.h>
#include <string.h>

#include "core/copies.h"
#include "core/corruption.h"
#include "core/damage.h"
#include "core/liveness.h"
#include "core/late_commits.h"
#include "core/mutant.h"
#include "core/quorum.h"
#include "core/reach.h"
#include "core/rejoin.h"
#include "core/remedy.h"
#include "core/shorten.h"
#include "core/sites.h"
#include "decide_internal.h"

static bool
server_action(struct decision *d, uint8_t action, uint32_t member_id)
{
	d->action = action;
	d->member_id = member_id;
	return true;
}

/* The primary asks each voter for its lease directly. */
static bool
is_cut_from_primary(const struct facts *f, uint32_t member_id)
{
	return f->primary_liveness == LIVENESS_FRESH &&
	    report_lacks_link(&f->primary->report, member_id) &&
	    !RULE_OFF("voters-reach-primary");
}

static bool
is_voter_to_be(const struct facts *f, const struct member *member)
{
	return member->phase >= MEMBER_READY && !member->leaving &&
	    !is_cut_from_primary(f, member->id) &&
	    decide_is_fresh(f, member->id);
}

/*
 * A member unknown to the consensus: it learns of nothing before.  Under a
 * seal as well, where voters are not changed: it may be the only one that has
 * the data, back under another number.
 */
bool
decide_learner(const struct facts *f, struct decision *d, struct trace *trace)
{
	const struct state *state = f->state;
	uint32_t i;

	for (i = 0; i < state->member_count; i++)
		if (raft_find_server(f->in->config, state->members[i].id) ==
		    NULL && !sites_awaits_identity(state, &state->members[i])) {
			trace_add(trace, "member %s is not in the consensus "
			    "group -> add it as a learner",
			    state->members[i].name);
			return server_action(d, DECIDE_ADD_LEARNER,
			    state->members[i].id);
		}
	return false;
}

/*
 * A server nobody knows.  may_vote: the voters have stood long enough to be
 * changed again.
 */
static bool
remove_strangers(const struct facts *f, struct decision *d, bool may_vote,
    struct trace *trace)
{
	const struct raft_config *config = f->in->config;
	const struct state *state = f->state;
	uint32_t i;

	for (i = 0; i < config->count; i++)
		if (state_member(state, config->servers[i].id) == NULL &&
		    (may_vote || !config->servers[i].voter)) {
			trace_add(trace, "server %u is no longer a member -> "
			    "remove it from the consensus group",
			    config->servers[i].id);
			return server_action(d, config->servers[i].voter &&
			    raft_voters(config) > 1 ? DECIDE_DEMOTE_VOTER :
			    DECIDE_REMOVE_SERVER, config->servers[i].id);
		}
	return false;
}

/* Who is missed least as a voter: silent ones first, never the primary. */
static const struct member *
spare_voter(const struct facts *f)
{
	const struct state *state = f->state;
	const struct member *best = NULL;
	bool fresh, best_fresh = false;
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (!member->voter || member->id == f->reign->primary_id ||
		    member->id == f->in->self)
			continue;
		fresh = decide_is_fresh(f, member->id);
		if (best == NULL || (best_fresh && !fresh) ||
		    (best_fresh == fresh && member->id > best->id)) {
			best = member;
			best_fresh = fresh;
		}
	}
	return best;
}

/* Who is to leave and votes.  One that answers may be needed for the others. */
static const struct member *
leaving_voter(const struct facts *f)
{
	const struct state *state = f->state;
	const struct member *found = NULL;
	uint32_t i;

	for (i = 0; i < state->member_count; i++)
		if (state->members[i].leaving && state->members[i].voter &&
		    (found == NULL || decide_dispensability(f, found) <
		    decide_dispensability(f, &state->members[i])))
			found = &state->members[i];
	return found;
}

/*
 * The coordinator is the one that is to vote no more: it hands over first, so
 * that nobody has to wait for an election.
 */
static bool
make_way(const struct facts *f, struct decision *d, struct trace *trace)
{
	const struct state *state = f->state;
	const struct member *to = NULL;
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (member->voter && !member->leaving &&
		    member->id != f->in->self &&
		    decide_is_fresh(f, member->id) &&
		    (to == NULL || to->id == f->reign->primary_id))
			to = member;
	}
	if (to == NULL)
		return false;
	trace_add(trace, "the coordinator will lose its vote -> transfer its "
	    "role to %s",
	    to->name);
	return server_action(d, DECIDE_TRANSFER, to->id);
}

/*
 * Has it answered since the last entry?  One that was merely heard lately may
 * have died since, perhaps for ever.
 */
static bool
answers_now(const struct facts *f, uint32_t member_id)
{
	return decide_is_fresh(f, member_id) &&
	    (view_of(f->in->view, member_id)->report.applied_index >=
	    f->state->applied || RULE_OFF("answers-now"));
}

/* Do enough of the voters that would be left answer, to go on without it? */
static bool
others_suffice(const struct facts *f, uint32_t member_id)
{
	const struct raft_config *config = f->in->config;
	uint32_t i, left = 0, fresh = 0;

	for (i = 0; i < config->count; i++) {
		uint32_t id = config->servers[i].id;

		if (!config->servers[i].voter || id == member_id)
			continue;
		left++;
		fresh += (id == f->in->self || answers_now(f, id)) &&
		    !is_cut_from_primary(f, id);
	}
	return fresh >= quorum_majority(left) || RULE_OFF("others-suffice");
}

static bool
vote_no_more(const struct facts *f, struct decision *d,
    const struct member *member, struct trace *trace)
{
	uint32_t id = member == NULL ? f->in->self : member->id;

	if (!others_suffice(f, id)) {
		trace_add(trace, "-> waiting: too few of the other voters are "
		    "reporting");
		return false;
	}
	if (id == f->in->self)
		return make_way(f, d, trace);
	return server_action(d, DECIDE_DEMOTE_VOTER, member->id);
}

/* Neither a voter nor in a cover any more: the mark becomes a removal. */
static bool
remove_leaving(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	const struct state *state = f->state;
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (!member->leaving || member->voter ||
		    raft_is_voter(f->in->config, member->id) ||
		    member->id == f->reign->primary_id)
			continue;
		if (state_covers(state, member->id, member->incarnation))
			continue;
		trace_add(trace, "%s has no vote and no commit depends on it "
		    "-> removed", member->name);
		decide_command(f, d, CMD_MEMBER_REMOVE, "%s has left",
		    member->name);
		d->command.based_on = 0;
		d->command.u.member_id = member->id;
		return true;
	}
	return false;
}

/*
 * Clients of a new primary wait for its first standby: nothing that can wait
 * is to be in the way of that.
 */
static bool
is_beginning(const struct facts *f)
{
	return f->reign->record.cause != CAUSE_FOUNDED &&
	    f->reign->record.commit_ms == MS_UNKNOWN &&
	    monotime_diff_ms(f->in->now, f->in->phase_since) <
	    f->state->settings.promote_timeout_ms;
}

/*
 * Where there is but one vote, its loss stops all commits: so it belongs to the
 * primary, and a switchover takes it along.
 */
static const struct member *
primary_to_vote(const struct facts *f, uint32_t voters, uint32_t wanted)
{
	const struct member *primary = state_member(f->state,
	    f->reign->primary_id);

	return voters == 1 && wanted == 1 && primary != NULL &&
	    !primary->voter && is_voter_to_be(f, primary) &&
	    answers_now(f, primary->id) && !is_beginning(f) &&
	    !RULE_OFF("vote-follows") ? primary : NULL;
}

/* Adds a voter before it removes one, so that no majority gets smaller. */
static bool
follow_sites(const struct facts *f, struct decision *d, bool may_remove,
    struct trace *trace)
{
	struct voter_changes changes;

	if (is_beginning(f) || monotime_diff_ms(f->in->now,
	    f->in->view->since) < f->state->settings.detect_ms)
		return false;
	decide_place_voters(f, &changes);
	if (changes.add != NULL && raft_voters(f->in->config) < VOTERS_MAX) {
		if (!answers_now(f, changes.add->id) ||
		    is_cut_from_primary(f, changes.add->id))
			return false;
		trace_add(trace, "site %s needs another vote -> %s becomes a "
		    "voter", changes.add->site, changes.add->name);
		return server_action(d, DECIDE_PROMOTE_VOTER, changes.add->id);
	}
	if (changes.remove == NULL || !may_remove)
		return false;
	trace_add(trace, "site %s has a vote too many -> %s loses its vote",
	    changes.remove->site, changes.remove->name);
	return vote_no_more(f, d, changes.remove, trace);
}

/*
 * Returns a long silent voter without which the cluster would survive more
 * failures, or NULL.  Its vote goes before another member gets one, so that no
 * step needs more of the living than the step before.
 */
static const struct member *
silent_voter(const struct facts *f)
{
	const struct member *found = NULL;
	uint32_t silent = 0, living = 0, spare = 0;

	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];

		if (!raft_is_voter(f->in->config, member->id))
			spare += is_voter_to_be(f, member);
		else if (liveness_is_long_silent(f->state, f->in->view,
		    member->id, f->in->now)) {
			silent++;
			found = member;
		} else
			living += !member->leaving;
	}
	return f->primary_liveness == LIVENESS_FRESH && living + spare >= 3 &&
	    silent + spare >= 2 && !RULE_OFF("silent-votes-move") ? found : NULL;
}

static bool
keep_voters_odd(const struct facts *f, struct decision *d, bool may_vote,
    struct trace *trace)
{
	const struct state *state = f->state;
	uint32_t i, voters = 0, possible = 0, wanted;
	const struct member *next = NULL, *gone, *primary;

	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (raft_is_voter(f->in->config, member->id)) {
			voters += !member->leaving;
			continue;
		}
		if (!is_voter_to_be(f, member))
			continue;
		possible++;
		if (next == NULL || member->id < next->id)
			next = member;
	}
	possible += voters;
	if (possible > VOTERS_MAX)
		possible = VOTERS_MAX;
	wanted = possible - (possible % 2 == 0 && possible > 0 ? 1 : 0);
	primary = primary_to_vote(f, voters, wanted);
	if (primary != NULL) {
		trace_add(trace, "the only voter is not the primary -> %s "
		    "becomes a voter", primary->name);
		return server_action(d, DECIDE_PROMOTE_VOTER, primary->id);
	}
	if (voters < wanted && next != NULL &&
	    raft_voters(f->in->config) < VOTERS_MAX) {
		trace_add(trace, "too few voters: %u of the %u members that "
		    "could vote -> %s becomes a voter",
		    voters, possible, next->name);
		return server_action(d, DECIDE_PROMOTE_VOTER, next->id);
	}
	if (!may_vote)
		return false;
	gone = leaving_voter(f);
	if (gone != NULL && voters > 0) {
		trace_add(trace, "%s is leaving -> loses its vote",
		    gone->name);
		return vote_no_more(f, d, gone, trace);
	}
	/* Even after a removal: with two voters either one's death stops all. */
	if (gone != NULL || voters <= wanted)
		return false;
	next = spare_voter(f);
	trace_add(trace, "the number of voters (%u) is even -> %s loses its "
	    "vote",
	    voters, next != NULL ? next->name : "the coordinator");
	return vote_no_more(f, d, next, trace);
}

bool
decide_membership(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	const struct state *state = f->state;
	/* Two majorities a voter apart must not both be granting leases. */
	bool may_vote = monotime_diff_ms(f->in->now, f->in->config_since) >=
	    state->lease_longest_ms * 6 / 5 || RULE_OFF("voters-apart");
	/*
	 * An even number is left at once by one more: a new voter calls nothing
	 * clear for 1.2 leases, and the others are no majority without one that
	 * has granted.  With one less they could be, so that has to wait.
	 */
	bool may_join = may_vote || raft_voters(f->in->config) % 2 == 0;
	const struct member *silent;

	if (decide_learner(f, d, trace) ||
	    remove_strangers(f, d, may_vote, trace) ||
	    remove_leaving(f, d, trace))
		return true;
	if (!may_join)
		return false;
	if (sites_in_effect(state) && !RULE_OFF("voters-by-site"))
		return follow_sites(f, d, may_vote, trace);
	/* An even number is the middle of a change, which is completed first. */
	if (may_vote && raft_voters(f->in->config) % 2 == 1 &&
	    (silent = silent_voter(f)) != NULL) {
		trace_add(trace, "%s has long been silent -> loses its vote",
		    silent->name);
		if (vote_no_more(f, d, silent, trace))
			return true;
	}
	return keep_voters_odd(f, d, may_vote, trace);
}

/* Until then somebody's old data may be all there is. */
bool
decide_primary_can_be_copied(const struct facts *f)
{
	/* Its standbys may have the only copies of the files that it lacks. */
	if (f->primary != NULL && damage_is_reported(&f->primary->report) &&
	    !RULE_OFF("damaged-not-copied"))
		return false;
	return f->primary != NULL &&
	    ((f->primary_liveness == LIVENESS_FRESH &&
	    f->primary->report.pg_state == PG_RUNNING &&
	    f->primary->report.pg_role == PG_ROLE_PRIMARY) ||
	    RULE_OFF("reclone-with-primary"));
}

/* It says that it waits to be rewound, under a name that is counted on. */
static bool
waits_for_rewind(const struct facts *f, const struct member *member)
{
	const struct hearing *hearing = view_of(f->in->view, member->id);

	return member->phase == MEMBER_READY && hearing != NULL &&
	    member->id != f->reign->primary_id &&
	    hearing->report.incarnation == member->incarnation &&
	    hearing->report.pg_state == PG_REWINDING &&
	    state_counts_on(f->state, member->id, member->incarnation);
}

/*
 * The other one may never come to its end, and this one is needed.  The time in
 * which the member was primary, or was down, is no part of its wait.
 */
static bool
has_waited(const struct facts *f, const struct member *member)
{
	const struct hearing *hearing = view_of(f->in->view, member->id);

	return monotime_diff_ms(f->in->now, RULE_OFF("own-wait-counts") ?
	    hearing->unhealthy_since : hearing->diverged.since) >=
	    f->state->settings.clone_timeout_ms;
}

/* Does it hold its data back, for the sake of others? */
static bool
is_held(const struct facts *f, const struct member *member,
    struct trace *trace)
{
	char text[COPIES_TEXT_MAX];

	if (copies_hold_rewind(f->state, f->in->view, member, f->in->now,
	    text)[0] == '\0' || has_waited(f, member))
		return false;
	trace_add(trace, "%s is waiting to be rewound: %s", member->name, text);
	return true;
}

/*
 * What it has acknowledged is counted under its incarnation, and the rewind
 * may take it back: from then on it is another one, which no older cover
 * names.  Not before there is somebody to be rewound to.
 */
bool
decide_renewal(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	const struct state *state = f->state;
	uint32_t i;

	if (!decide_primary_can_be_copied(f))
		return false;
	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (!waits_for_rewind(f, member) || is_held(f, member, trace))
			continue;
		trace_add(trace, "%s needs a rewind, but commits still depend "
		    "on copy %u of its data directory -> treat the rewound "
		    "data as a new copy", member->name,
		    member->incarnation);
		decide_command(f, d, CMD_MEMBER_PHASE, "%s is to be %s; "
		    "its data directory will count as a new copy",
		    member->name, view_of(f->in->view,
		    member->id)->report.more.doubt.kind != DOUBT_NONE ?
		    "compared with the primary" : "rewound");
		d->command.u.phase.id = member->id;
		d->command.u.phase.phase = MEMBER_READY;
		d->command.u.phase.new_incarnation = true;
		return true;
	}
	return false;
}

/*
 * The copies that are wanted of one member come ever more slowly, until commits
 * wait for it again: what happens to it after that is another matter.
 */
bool
decide_reclone_is_due(const struct facts *f, const struct member *member)
{
	int64_t wait_us, since_us = f->in->time_us - member->reclone_us;
	uint32_t more = member->reclone_tries;

	if (member->reclone_us == 0 || since_us < 0)
		return true;
	more = more == 0 ? 0 : more < 8 ? more - 1 : 8;
	wait_us = INT64_C(15000000) << more;
	return since_us >= (wait_us < RECLONE_HOUR_US ? wait_us :
	    RECLONE_HOUR_US);
}

static void
word_reclone(char event[TEXT_MAX_LEN + 1], const char *why)
{
	shorten_format(event, TEXT_MAX_LEN + 1,
	    "is cloned again, under a "
	    "new incarnation: %s", why);
}

static bool
want_reclone(const struct facts *f, struct decision *d,
    const struct member *member, uint32_t done, const char *event)
{
	decide_command(f, d, CMD_MEMBER_RECLONE, "%s %s", member->name,
	    event);
	d->command.u.reclone.id = member->id;
	d->command.u.reclone.done = done;
	return true;
}

/* The copy is made, and does not get well either. */
static bool
is_in_vain(const struct member *member, const struct report *report,
    bool lacks_wal)
{
	return report->cloned == member->reclone &&
	    (report->plan == REJOIN_RECLONE || lacks_wal) &&
	    report->pg_state != PG_CLONING && !RULE_OFF("copied-in-vain");
}

/*
 * A copy that has left the same pages corrupt is not made again.  A delayed standby
 * would lose the past that it is kept for.
 */
static bool
has_pages_to_repair(const struct facts *f, const struct member *member,
    const struct report *report)
{
	return report->more.integrity.pages == PAGES_CORRUPT &&
	    report->more.integrity.found_us > member->reclone_us &&
	    member->maintenance_us == 0 && member->apply_delay_ms == 0 &&
	    f->job == NULL && (durability_lets_primary_go_alone(f->state) ||
	    !decide_commits_need(f, member)) &&
	    corruption_may_overwrite(&f->primary->report, report) &&
	    !RULE_OFF("corrupt-standby-repaired");
}

/* Returns why the member is cloned again, which may be stored in text. */
static const char *
reclone_cause(const struct report *report, const char *lacks,
    char text[TEXT_MAX_LEN + 1])
{
	if (damage_is_reported(report) && report->more.doubt.kind == DOUBT_NONE)
		return report->more.health.damage_text;
	if (lacks != NULL)
		return lacks;
	if (report->plan != REJOIN_RECLONE) {
		shorten_format(text, TEXT_MAX_LEN + 1, "it has corrupt pages in %s",
		    report->more.integrity.text);
		return text;
	}
	return report->order_result != ORDER_FAILED &&
	    report->more.remedy.trouble != TROUBLE_NONE ?
	    "it makes no progress, and nothing else has helped" :
	    report->message;
}

static bool
reclone_member(const struct facts *f, struct decision *d,
    const struct member *member, const struct hearing *hearing,
    struct trace *trace)
{
	const struct report *report = &hearing->report;
	const char *lacks = rejoin_lacks_wal(f->state, f->in->view, member,
	    f->in->now, f->in->time_us);
	char event[TEXT_MAX_LEN + 1], cause[TEXT_MAX_LEN + 1];
	char hold[COPIES_TEXT_MAX];
	const struct member *sound;
	const bool is_refused = corruption_refuses_copy(f->state, f->in->view,
	    f->in->now, f->reign->primary_id, &sound);

	/* With its old data it may stream again, be compared, and take over. */
	if ((is_refused || report->more.comparison.has_refused_copy) &&
	    member->reclone != 0 &&
	    report->cloned != member->reclone &&
	    report->order_result == ORDER_FAILED &&
	    (report->more.copy == COPY_WHOLE || report->more.copy == COPY_KEPT) &&
	    !state_has_left_behind(f->state, member))
		return want_reclone(f, d, member, member->reclone,
		    "keeps its data, because the primary has corrupt pages");
	if (member->reclone != 0 &&
	    !is_in_vain(member, report, lacks != NULL)) {
		if (report->cloned != member->reclone ||
		    !report->receiver_streaming ||
		    report->timeline != f->reign->timeline)
			return false;
		trace_add(trace, "%s was cloned again and is streaming -> done",
		    member->name);
		return want_reclone(f, d, member, report->cloned,
		    "was cloned again and is streaming");
	}
	if ((report->plan != REJOIN_RECLONE && lacks == NULL &&
	    !has_pages_to_repair(f, member, report)) ||
	    f->state->settings.reclone != RECLONE_AUTOMATIC || f->paused)
		return false;
	if (is_refused) {
		trace_add(trace, "the primary has corrupt pages, unlike %s "
		    "-> %s is not cloned again", sound->name, member->name);
		return false;
	}
	if (!late_commits_allow_clone(member, report)) {
		trace_add(trace, "%s may have commits that the primary lacks "
		    "-> it is not cloned again", member->name);
		return false;
	}
	if (report->more.remedy.taken_us != 0 && decide_commits_need(f, member)) {
		trace_add(trace, "commits depend on %s -> it is not cloned "
		    "again", member->name);
		return false;
	}
	if (!decide_reclone_is_due(f, member)) {
		trace_add(trace, "%s cannot rejoin by itself, but its last "
		    "clone was ordered only %lld s ago -> the next clone is "
		    "postponed",
		    member->name, (long long)(f->in->time_us -
		    member->reclone_us) / 1000000);
		return false;
	}
	if (copies_hold_copy(f->state, f->in->view, member, f->in->now,
	    hold)[0] != '\0') {
		trace_add(trace, "%s cannot rejoin by itself -> cloning is "
		    "postponed: %s", member->name, hold);
		return false;
	}
	trace_add(trace, "%s cannot rejoin by itself -> clone it again",
	    member->name);
	word_reclone(event, reclone_cause(report, lacks, cause));
	return want_reclone(f, d, member, 0, event);
}

/*
 * A member whose data lead nowhere gets a copy of the primary's.  Only while
 * that primary is there to be copied: until then its data may be all there is.
 */
bool
decide_reclone(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	const struct state *state = f->state;
	const struct hearing *hearing;
	uint32_t i;

	/* What removed a standby's files may have run on the primary too. */
	if (!decide_primary_can_be_copied(f) ||
	    (f->primary->report.more.health.damage == DAMAGE_SUSPECTED &&
	    !RULE_OFF("suspect-not-copied")))
		return false;
	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		hearing = view_of(f->in->view, member->id);
		if (member->phase != MEMBER_READY || !member->has_data ||
		    member->leaving || hearing == NULL ||
		    member->id == f->reign->primary_id ||
		    hearing->report.incarnation != member->incarnation ||
		    !decide_is_fresh(f, member->id))
			continue;
		if (reclone_member(f, d, member, hearing, trace))
			return true;
	}
	return false;
}

static bool
could_coordinate(const struct facts *f, const struct member *member)
{
	return member->voter && !member->leaving &&
	    member->id != f->in->self && decide_is_fresh(f, member->id) &&
	    view_of(f->in->view, member->id)->report.applied_index + 16 >=
	    f->state->applied;
}

/*
 * Who could take over now: the smallest id; the primary's node at last.
 * hearing_primary: only one that hears it.
 */
static const struct member *
next_coordinator(const struct facts *f, bool hearing_primary)
{
	const struct state *state = f->state;
	const struct hearing *hearing;
	const struct member *best = NULL;
	uint32_t i;

	if (raft_voters(f->in->config) < 3 ||
	    monotime_diff_ms(f->in->now, f->in->leader_since) <
	    2 * state->settings.election_ms)
		return NULL;
	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (!could_coordinate(f, member))
			continue;
		hearing = view_of(f->in->view, member->id);
		/* One that went silent just now is silent for everybody. */
		if (hearing_primary && 2 * (int64_t)
		    hearing->report.primary_silence_ms >
		    5 * state->settings.heartbeat_ms)
			continue;
		if (best == NULL || best->id == f->reign->primary_id ||
		    (member->id != f->reign->primary_id &&
		    member->id < best->id))
			best = member;
	}
	return best;
}

/*
 * A stall can fake silence, but not the word of a guard.  Nor does it matter to a
 * failover that began after it: every stall lasts for two heartbeats.
 */
static bool
stall_is_irrelevant(const struct facts *f)
{
	if (f->phase == REIGN_OPEN)
		return f->died || f->dying;
	return f->phase != REIGN_WATCHED &&
	    f->state->sealing.cause == CAUSE_CRASH &&
	    monotime_diff_ms(f->in->now, f->in->phase_since) <
	    2 * f->state->settings.heartbeat_ms;
}

bool
decide_late(const struct facts *f, struct decision *d, struct trace *trace)
{
	const struct member *next;

	if (f->in->often_late && (next = next_coordinator(f, false)) != NULL) {
		trace_add(trace, "this coordinator is repeatedly stalled -> "
		    "transfer its role to %s", next->name);
		return server_action(d, DECIDE_TRANSFER, next->id);
	}
	if (!f->in->late || stall_is_irrelevant(f) ||
	    RULE_OFF("late-decides-nothing"))
		return false;
	trace_add(trace, "this coordinator was stalled, so its reports are "
	    "stale -> no action for two heartbeats");
	return true;
}

/*
 * What is decided here does not reach the primary by way of its reports, and
 * without them no list of standbys can follow: its commits may be waiting.
 */
static bool
is_unheard(const struct facts *f)
{
	int64_t detect_ms = f->state->settings.detect_ms;

	return f->in->self != f->reign->primary_id &&
	    !RULE_OFF("unheard-moves") &&
	    (f->primary_liveness == LIVENESS_SILENT ||
	    (f->primary_liveness == LIVENESS_UNKNOWN &&
	    monotime_diff_ms(f->in->now, f->in->leader_since) >= detect_ms));
}

bool
decide_transfer(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	const struct member *best;

	if (is_unheard(f) && (best = next_coordinator(f, true)) != NULL) {
		trace_add(trace, "this coordinator cannot reach primary %s, "
		    "but %s can -> make that node the coordinator",
		    state_name(f->reign->primary_id, f->state), best->name);
		return server_action(d, DECIDE_TRANSFER, best->id);
	}
	if (f->in->self != f->reign->primary_id || f->job != NULL ||
	    is_beginning(f) || (best = next_coordinator(f, false)) == NULL)
		return false;
	trace_add(trace, "the coordinator is on the primary's node -> transfer "
	    "its role to %s", best->name);
	return server_action(d, DECIDE_TRANSFER, best->id);
}

static bool
misses_somebody(const struct facts *f)
{
	uint32_t i;

	for (i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];

		if (member->has_data && member->phase == MEMBER_READY &&
		    liveness_of(f->state, f->in->view, member->id,
		    f->in->now) > LIVENESS_LATE)
			return true;
	}
	return false;
}

/* The next id, and after the greatest the smallest: each has its turn. */
static const struct member *
next_in_turn(const struct facts *f)
{
	const struct member *next = NULL;
	uint32_t i;

	for (i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];

		if (could_coordinate(f, member) && (next == NULL ||
		    (member->id > f->in->self) > (next->id > f->in->self) ||
		    ((member->id > f->in->self) == (next->id > f->in->self) &&
		    member->id < next->id)))
			next = member;
	}
	return next;
}

/*
 * Returns true if the new primary's first commit waits, and this coordinator does
 * not hear a standby that is running.  That one has not learnt whom to follow.
 */
static bool
misses_first_standby(const struct facts *f)
{
	const struct state *state = f->state;

	if (f->phase != REIGN_OPEN || state->cover_count < 2 ||
	    state->sync.count >= state->sync.k || f->primary == NULL ||
	    f->primary_liveness != LIVENESS_FRESH ||
	    monotime_diff_ms(f->in->now, f->in->leader_since) <
	    state->settings.hang_ms ||
	    monotime_diff_ms(f->in->now, f->in->phase_since) <
	    state->settings.hang_ms || RULE_OFF("passed-on-for-standby"))
		return false;
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (member->id != f->reign->record.from_id &&
		    decide_may_acknowledge(member) && liveness_of(state,
		    f->in->view, member->id, f->in->now) > LIVENESS_LATE &&
		    reach_from(&f->primary->report, member->id) == REACH_ANSWERS)
			return true;
	}
	return false;
}

static bool
pass_on(const struct facts *f, struct decision *d, struct trace *trace)
{
	const struct member *next = next_in_turn(f);

	if (next == NULL)
		return false;
	trace_add(trace, "this coordinator cannot reach all nodes -> transfer "
	    "its role to %s, which may reach more", next->name);
	return server_action(d, DECIDE_TRANSFER, next->id);
}

/*
 * There is no primary, and what this coordinator hears does not suffice for
 * another.  Whoever it misses may be there, and only the link between the two
 * cut: then another coordinator hears enough.  The longer it lasts, the more
 * seldom that is tried.
 */
bool
decide_pass_on(const struct facts *f, struct decision *d, struct trace *trace)
{
	const struct hearing *own = view_of(f->in->view, f->in->self);
	struct ruling ruling;
	struct trace unsaid;
	bool sealing = f->phase == REIGN_SEALING;

	if (misses_first_standby(f))
		return pass_on(f, d, trace);
	if ((!sealing && !f->died && !f->silent && !f->renewed && !f->idle) ||
	    f->paused || own == NULL || raft_voters(f->in->config) < 3 ||
	    monotime_diff_ms(f->in->now, f->in->leader_since) <
	    f->state->settings.hang_ms + own->report.primary_silence_ms / 8 ||
	    !misses_somebody(f) || RULE_OFF("passed-on"))
		return false;
	trace_reset(&unsaid);
	/* The nodes that it does hear need a moment to answer a new seal. */
	if (sealing && monotime_diff_ms(f->in->now, f->in->phase_since) <
	    f->state->settings.detect_ms &&
	    decide_rule(f, true, &ruling, &unsaid) != RULING_REFUSED)
		return false;
	return decide_rule(f, !sealing, &ruling, &unsaid) == RULING_REFUSED &&
	    (!sealing || f->state->fetch.target_id == 0) && pass_on(f, d, trace);
}
