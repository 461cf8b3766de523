/*
 * decide_rule.c - may somebody be promoted, and who: see failover-rules(7).
 *
 * Never counts a node for what it was in an earlier life, for another seal, or
 * without a position; and never names one that lacks WAL which another sealed
 * node holds.
 */
#include "decide_internal.h"

#include <string.h>

#include "core/corruption.h"
#include "core/damage.h"
#include "core/doubt.h"
#include "core/mutant.h"
#include "core/reach.h"
#include "core/rejoin.h"

/* It is copied anew, into a stage beside its old data; or that has broken off. */
static bool
keeps_old_data(const struct state *state, const struct report *report)
{
	const struct member *member = state_member(state, report->member_id);

	if (report->more.copy_end.epoch == 0 || RULE_OFF("waits-copied"))
		return false;
	if (report->pg_state == PG_CLONING)
		return report->more.copy == COPY_KEPT;
	return report->pg_state == PG_FAILED && member != NULL &&
	    member->reclone != 0 && (report->more.copy == COPY_WHOLE ||
	    report->more.copy == COPY_KEPT);
}

/*
 * It is stopped, to be rewound, and that has overwritten nothing yet, or would
 * be ended without its source: under a seal it would be started.
 */
static bool
waits_whole(const struct state *state, const struct report *report)
{
	uint8_t copy = report->more.copy;

	if (keeps_old_data(state, report))
		return true;
	return report->plan == REJOIN_REWIND && report->end_timeline != 0 &&
	    (report->pg_state == PG_REWINDING ||
	    (report->pg_state == PG_STOPPED && (copy == COPY_WHOLE ||
	    copy == COPY_KEPT))) && !RULE_OFF("waits-whole");
}

/*
 * After a crash, a node that is being copied anew does not know where its old WAL
 * ends.  It is worth a seal only to an operator who accepts a loss.
 */
static bool
is_worth_starting(const struct facts *f, const struct report *report)
{
	const struct member *member = state_member(f->state, report->member_id);

	return decide_would_be_started(f->state, report) || (f->accept_loss &&
	    report->plan == REJOIN_RECLONE &&
	    (report->pg_state == PG_CLONING || report->pg_state == PG_FAILED) &&
	    (report->more.copy == COPY_KEPT || (report->more.copy == COPY_WHOLE &&
	    member != NULL && member->reclone != 0)));
}

bool
decide_would_be_started(const struct state *state, const struct report *report)
{
	return waits_whole(state, report) ||
	    doubt_of(state, report) != DOUBT_NONE;
}

/* A node with a fault or a doubt hides its position from older coordinators. */
static bool
has_position(const struct report *report)
{
	return report->has_position || ((report->more.wal_state.fault !=
	    WAL_FAULT_NONE || report->more.doubt.kind != DOUBT_NONE) &&
	    report->position.epoch != 0);
}

/*
 * The node has sealed on a timeline that the epoch history lacks.  It proves
 * nothing, but is the last choice of an operator who accepts a loss.
 */
static bool
is_last_choice(const struct facts *f, const struct report *report)
{
	return f->accept_loss && f->phase == REIGN_SEALING &&
	    !report->has_position && report->position.epoch == 0 &&
	    lsn_is_known(report->position.lsn);
}

static bool
has_wal_fault(const struct facts *f, uint32_t member_id)
{
	return view_of(f->in->view, member_id)->report.more.wal_state.fault !=
	    WAL_FAULT_NONE;
}

/* Where a node that is not sealed yet would stand. */
struct position
decide_likely_position(const struct state *state, const struct report *report)
{
	struct position position;

	if (has_position(report))
		return report->position;
	/* A node in doubt would not hold up a seal, and can send WAL after it. */
	if (waits_whole(state, report) && doubt_of(state, report) == DOUBT_NONE) {
		if (report->more.copy == COPY_KEPT ||
		    keeps_old_data(state, report))
			return report->more.copy_end;
		position.epoch = rejoin_epoch(state, report->end_timeline,
		    report->end_begin);
		position.lsn = report->end_lsn;
		return position;
	}
	position.epoch = state_epoch_of_timeline(state, report->timeline);
	position.lsn = lsn_max(report->receive_lsn, report->replay_lsn);
	return position;
}

/*
 * Was it the primary of the last epoch that opened, or of one behind it that
 * never did?  Nobody has led it anywhere else since: its WAL is whole.
 */
static bool
is_last_primary(const struct state *state, const struct member *member)
{
	uint32_t i;

	for (i = state->reign_count; i > 0; i--) {
		const struct reign *reign = &state->reigns[i - 1];

		if (reign->primary_id == member->id &&
		    reign->primary_incarnation == member->incarnation)
			return true;
		if (reign->opened)
			break;
	}
	return false;
}

/* It answered lately: would it keep a seal, with a position? */
static bool
would_be_sealed(const struct facts *f, const struct member *member,
    const struct report *report)
{
	if (report->pg_state == PG_ABSENT)
		return false;
	if (member->id == f->reign->primary_id &&
	    member->incarnation == f->reign->primary_incarnation)
		/* A primary that lives on is not to be counted. */
		return f->died || f->named_id != 0 ||
		    f->phase == REIGN_PROMOTING ||
		    doubt_of(f->state, report) != DOUBT_NONE;
	if (f->phase == REIGN_PROMOTING && has_position(report) &&
	    report->sealed_epoch == f->state->seal)
		return true;
	return report->pg_state == PG_RUNNING || is_worth_starting(f, report);
}

/* What has been heard of it: is that sealed, or would it be? */
static const char *
why_not_sealed(const struct facts *f, bool likely,
    const struct member *member, const struct report *r)
{
	/* What an earlier life of it said is not its own. */
	if (r->incarnation != member->incarnation &&
	    !RULE_OFF("report-incarnation"))
		return "it has not reported since it was rewound or cloned";
	/* Its position says nothing about the WAL that the others have. */
	if (r->more.wal_state.fault == WAL_FAULT_CONFLICT &&
	    state_data_members(f->state) > 1 && !RULE_OFF("conflict-uncounted"))
		return "its WAL conflicts with the cluster's";
	if (likely && !would_be_sealed(f, member, r))
		return member->id == f->reign->primary_id ?
		    "it is the primary" : "PostgreSQL is not running";
	if (likely)
		return NULL;
	if (r->sealed_epoch != f->state->seal &&
	    !RULE_OFF("sealed-for-this"))
		return "it has not sealed yet";
	if (!has_position(r) && !is_last_choice(f, r))
		return "it has sealed, but does not yet know where its WAL "
		    "ends";
	if (r->position.epoch == 0 && member->id != f->named_id &&
	    f->state->sealing.cause == CAUSE_FORCED)
		return "its timeline is not in the cluster's epoch history";
	/* What is not on its disk a restart takes back. */
	if (r->promise < f->state->seal && !RULE_OFF("sealed-promised"))
		return "its seal is not stored on its disk yet";
	return NULL;
}

/*
 * The last round before a seal counts only nodes heard since the primary fell
 * silent.  The voters may have lost the primary later than the coordinator did,
 * so a seal for silence also needs a fresh report.
 */
static bool
misses_last_round(const struct facts *f, uint32_t member_id)
{
	if (f->phase != REIGN_OPEN || RULE_OFF("heard-since"))
		return false;
	return liveness_is_gone_with_primary(f->state, f->in->view, member_id,
	    f->in->now) || (f->silent && !decide_is_fresh(f, member_id));
}

/* NULL: a member of Q, see decide_collect_sealed(). */
static const char *
why_not_counted(const struct facts *f, bool likely,
    const struct member *member)
{
	const struct hearing *hearing = view_of(f->in->view, member->id);
	const char *why;

	if (!member->has_data)
		return "a witness has no data";
	if (member->phase == MEMBER_WATCHED)
		return "it is only observed, not managed";
	if (member->phase != MEMBER_READY)
		return "it is not a full member yet";
	if (member->unverified && !f->accept_loss &&
	    !RULE_OFF("unverified-uncounted"))
		return "it came with data but without state, and has not "
		    "streamed since";
	if (hearing == NULL)
		return "its agent has not reported to this coordinator";
	if (!decide_is_reporting(f, member->id))
		return "its agent is not reporting";
	if (likely && misses_last_round(f, member->id))
		return member->id == f->reign->primary_id ?
		    "its agent is not reporting" :
		    "its agent has not reported since contact with the primary "
		    "was lost";
	why = decide_why_doubt_not_counted(f, member);
	return why != NULL ? why :
	    why_not_sealed(f, likely, member, &hearing->report);
}

/*
 * One that says that its WAL ends before its own epoch does not know where it
 * ends: it would stand behind others and still count as proof for them.
 */
static bool
knows_own_epoch(const struct state *state, const struct member *member,
    struct position position)
{
	uint32_t i;

	for (i = state->reign_count; i > 0; i--) {
		const struct reign *reign = &state->reigns[i - 1];

		if (reign->opened && reign->primary_id == member->id &&
		    reign->primary_incarnation == member->incarnation)
			return position.epoch >= reign->epoch ||
			    RULE_OFF("own-epoch-known");
	}
	return true;
}

uint32_t
decide_collect_sealed(const struct facts *f, bool likely,
    struct sealed_node *q)
{
	const struct state *state = f->state;
	uint32_t i, count = 0;

	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (why_not_counted(f, likely, member) != NULL)
			continue;
		q[count].member_id = member->id;
		q[count].incarnation = member->incarnation;
		q[count].position = decide_likely_position(state,
		    &view_of(f->in->view, member->id)->report);
		q[count].went_back = has_wal_fault(f, member->id) &&
		    !RULE_OFF("went-back-uncounted");
		if (is_last_choice(f, &view_of(f->in->view,
		    member->id)->report)) {
			q[count].position.epoch = 0;
			q[count].went_back = true;
		}
		q[count].was_primary = is_last_primary(state, member) &&
		    !q[count].went_back &&
		    (likely || knows_own_epoch(state, member,
		    q[count].position));
		count++;
	}
	if (likely)
		decide_place_named_primary(f, q, count);
	return count;
}

void
decide_narrate_others(const struct facts *f, bool likely, struct trace *trace)
{
	const char *why;
	uint32_t i;

	for (i = 0; i < f->state->member_count; i++) {
		why = why_not_counted(f, likely, &f->state->members[i]);
		if (why != NULL)
			trace_add(trace, "not a candidate: %s: %s",
			    f->state->members[i].name, why);
	}
}

static bool
covers_met(const struct facts *f, const struct sealed_node *q,
    uint32_t count, struct trace *trace)
{
	const struct state *state = f->state;
	bool met = true;
	uint32_t i;

	for (i = 0; i < state->cover_count; i++)
		if (!quorum_cover_is_met(&state->covers[i], q, count, trace,
		    state_name, state) && !RULE_OFF("cover-met"))
			met = false;
	return met;
}

/*
 * A lease rested on a majority, so any majority that still knows what it
 * heard, and hears nothing more, knows how far the primary was; a voter that
 * has forgotten does not, nor does a report of some time ago.
 */
static uint32_t
voters_that_heard(const struct facts *f, bool likely, uint64_t epoch)
{
	const struct raft_config *config = f->in->config;
	const struct hearing *hearing;
	uint32_t i, count = 0;

	for (i = 0; i < config->count; i++) {
		hearing = view_of(f->in->view, config->servers[i].id);
		if (!config->servers[i].voter || hearing == NULL ||
		    (likely ? liveness_of(f->state, f->in->view,
		    config->servers[i].id, f->in->now) > LIVENESS_LATE ||
		    misses_last_round(f, config->servers[i].id) :
		    hearing->report.promise < f->state->seal))
			continue;
		count += hearing->report.primary_heard.epoch >= epoch;
	}
	return count;
}

/* durability async: how far may the winner be behind? */
static bool
lag_allowed(const struct facts *f, bool likely, struct position best,
    struct trace *trace)
{
	const struct state *state = f->state;
	struct position known = { 0, { 0 } };
	uint32_t i, heard, voters = raft_voters(f->in->config);
	const struct reign *open = state_last_opened(state);
	uint64_t behind, last_open = open != NULL ? open->epoch : 0;

	for (i = 0; i < MEMBERS_MAX; i++)
		if (position_compare(
		    f->in->view->hearings[i].report.primary_heard, known) > 0)
			known = f->in->view->hearings[i].report.primary_heard;
	heard = voters_that_heard(f, likely, last_open);
	if (known.epoch < last_open || (heard < quorum_majority(voters) &&
	    !RULE_OFF("heard-by-majority"))) {
		trace_add(trace, "async: only %u of %u voters know the last "
		    "WAL position of epoch %llu -> assumed to be too far "
		    "behind", heard, voters,
		    (unsigned long long)last_open);
		return false;
	}
	if (best.epoch < state->restore.epoch &&
	    !RULE_OFF("restore-not-undone")) {
		trace_add(trace, "async: the best node has the database from "
		    "before the restore -> too far behind");
		return false;
	}
	behind = rejoin_bytes_behind(state, best, known);
	trace_add(trace, "async: %llu bytes behind the primary's last known "
	    "position, and max_lag_bytes is %lld -> %s",
	    (unsigned long long)behind,
	    (long long)state->settings.max_lag_bytes,
	    behind <= (uint64_t)state->settings.max_lag_bytes ? "allowed" :
	    "too far behind");
	return behind <= (uint64_t)state->settings.max_lag_bytes;
}

static const char *
why_not_candidate(const struct facts *f, bool likely,
    const struct member *member, const struct report *report)
{
	const struct state *state = f->state;
	bool waits = likely && is_worth_starting(f, report);

	if (member->no_failover)
		return "tagged no_failover";
	/* Whoever leads still is worked on only when another one does. */
	if (member->maintenance_us != 0 && !is_last_primary(state, member))
		return "in maintenance";
	if (doubt_of(state, report) != DOUBT_NONE) {
		if (!decide_doubted_is_last_resort(f, member) &&
		    !RULE_OFF("doubted-not-promoted"))
			return damage_in_short(report);
	/* A rewind would then remove those files from the other nodes too. */
	} else if (damage_is_reported(report) &&
	    !is_last_primary(state, member) && !RULE_OFF("damaged-not-promoted"))
		return damage_in_short(report);
	if (member->apply_delay_ms != 0 && member->id != f->named_id &&
	    !RULE_OFF("delayed-if-named"))
		return "its replay is delayed, and the operator did not "
		    "request it";
	if (member->id != f->named_id &&
	    collation_bars_promotion(state, member->id, report))
		return COLLATION_DIFFERS;
	if (f->crashed && member->id == f->reign->primary_id &&
	    state->settings.on_crash == ON_CRASH_FAILOVER)
		return "it has crashed, and on_crash is failover";
	if (report->pg_state != PG_RUNNING && !waits)
		return "PostgreSQL is not running";
	if (report->pg_role != PG_ROLE_STANDBY && !waits)
		return "not a standby";
	if (!space_takes_wal(&report->space[SPACE_WAL], report->wal_needed))
		return "its disk has no free space for WAL";
	/* An order of before the seal is over, whatever became of it. */
	if (state->seal > f->reign->epoch &&
	    report->order_index >= state->seal_index &&
	    report->order_result == ORDER_FAILED)
		return "its last order failed";
	return NULL;
}

const char *
decide_why_not_counted(const struct facts *f, const struct member *member)
{
	return why_not_counted(f, f->phase != REIGN_SEALING, member);
}

const char *
decide_why_not_promoted(const struct facts *f, const struct member *member)
{
	const char *why = decide_why_not_counted(f, member);

	return why != NULL ? why : why_not_candidate(f,
	    f->phase != REIGN_SEALING, member,
	    &view_of(f->in->view, member->id)->report);
}

static void
fill_candidate(const struct facts *f, bool likely,
    const struct sealed_node *node, struct candidate *c)
{
	const struct member *member = state_member(f->state, node->member_id);
	const struct report *report = &view_of(f->in->view,
	    node->member_id)->report;

	memset(c, 0, sizeof(*c));
	c->member_id = member->id;
	c->why_not = why_not_candidate(f, likely, member, report);
	c->eligible = c->why_not == NULL;
	c->position = node->position;
	c->named = member->id == f->named_id;
	c->reached = c->named || reach_is_given(f->state, f->in->view,
	    member->id, f->in->now);
	c->corrupt = !c->named && (corruption_is_reported(report) ||
	    collation_differs(f->state, member->id, report));
	c->backlog_bytes = c->position.lsn.value > report->replay_lsn.value ?
	    c->position.lsn.value - report->replay_lsn.value : 0;
	c->priority = member->priority;
	c->differs = report->more.differences.epoch != 0;
	c->cascaded = member->site_upstream_id != 0;
}

uint32_t
decide_better_unsealed(const struct facts *f, const struct candidate *best)
{
	struct sealed_node q[MEMBERS_MAX];
	uint32_t i, count = decide_collect_sealed(f, true, q);
	struct candidate other;
	int rule;

	for (i = 0; i < count; i++) {
		const uint32_t id = q[i].member_id;

		if (view_of(f->in->view, id)->report.sealed_epoch ==
		    f->state->seal || id == best->member_id ||
		    !decide_is_fresh(f, id))
			continue;
		fill_candidate(f, true, &q[i], &other);
		other.local = decide_is_local(f, &other, best->position);
		/* The last rule only breaks a tie. */
		if (candidate_compare(&other, best, &rule) < 0 &&
		    candidate_rule(rule + 1) != NULL)
			return id;
	}
	return 0;
}

/* Ranks Q, best first, and narrates. */
static void
rank_candidates(const struct facts *f, bool likely,
    const struct sealed_node *q, uint32_t count, struct candidate *ranked,
    struct trace *trace)
{
	char lsn[LSN_TEXT_MAX], problem[TEXT_MAX_LEN + 1];
	uint32_t i;
	int rule = 0;

	for (i = 0; i < count; i++)
		fill_candidate(f, likely, &q[i], &ranked[i]);
	decide_mark_local(f, ranked, count);
	candidate_rank(ranked, count);
	for (i = 0; i < count; i++) {
		if (i + 1 < count)
			candidate_compare(&ranked[i], &ranked[i + 1], &rule);
		trace_add(trace, "candidate %u: %s at epoch %llu, %s, "
		    "%llu bytes to replay%s%s%s", i + 1,
		    state_name(ranked[i].member_id, f->state),
		    (unsigned long long)ranked[i].position.epoch,
		    lsn_format(ranked[i].position.lsn, lsn),
		    (unsigned long long)ranked[i].backlog_bytes,
		    ranked[i].named ? ", requested" : "",
		    ranked[i].why_not != NULL ? ", not eligible: " : "",
		    ranked[i].why_not != NULL ? ranked[i].why_not : "");
		if (!ranked[i].reached)
			trace_add(trace, "  %s", reach_problem(f->state,
			    f->in->view, ranked[i].member_id, f->in->now,
			    problem));
		if (i + 1 < count)
			trace_add(trace, "  ranks above the next by rule %d: "
			    "%.*s",
			    rule, (int)strcspn(candidate_rule(rule), ":"),
			    candidate_rule(rule));
	}
}

/* A standby that runs sends what it has. */
static bool
can_send(const struct facts *f, const struct candidate *c)
{
	const struct hearing *hearing = view_of(f->in->view, c->member_id);

	return hearing->report.pg_state == PG_RUNNING &&
	    hearing->report.pg_role == PG_ROLE_STANDBY;
}

/* Whoever holds the greatest position, a source of WAL before others. */
static const struct candidate *
find_greatest(const struct facts *f, const struct candidate *ranked,
    uint32_t count)
{
	const struct candidate *greatest = &ranked[0];
	uint32_t i;
	int order;

	for (i = 1; i < count; i++) {
		order = position_compare(ranked[i].position,
		    greatest->position);
		if (order > 0 || (order == 0 && !can_send(f, greatest) &&
		    can_send(f, &ranked[i])))
			greatest = &ranked[i];
	}
	return greatest;
}

/*
 * Who is to fetch the rest from the greatest?  One that has tried in vain gives
 * way to the next: it may be the link between the two that is cut.  NULL:
 * nobody can.
 */
static const struct candidate *
find_fetcher(const struct facts *f, const struct candidate *ranked,
    uint32_t count, const struct candidate *greatest)
{
	const struct state *state = f->state;
	const struct candidate *tried = NULL;
	uint32_t i;

	for (i = 0; i < count && ranked[i].eligible; i++) {
		/* A node that went back may have been written to since. */
		if (ranked[i].member_id == greatest->member_id ||
		    has_wal_fault(f, ranked[i].member_id) ||
		    !rejoin_leads_to(state, ranked[i].position,
		    greatest->position))
			continue;
		if (state->fetch.target_id != ranked[i].member_id ||
		    state->fetch.source_id != greatest->member_id ||
		    RULE_OFF("fetch-in-turn"))
			return &ranked[i];
		tried = &ranked[i];
	}
	return tried;
}

/* What is sealed, or would be, and how its candidates rank. */
struct sealed_set {
	struct sealed_node nodes[MEMBERS_MAX];
	struct candidate ranked[MEMBERS_MAX];
	uint32_t count;
	bool likely;
};

/*
 * A cover trusts every node to have what it once had.  A node that was reverted
 * together with its agent's state cannot tell, but the other agents remember.
 */
static bool
reaches_acknowledged(const struct facts *f, const struct sealed_set *q,
    struct trace *trace)
{
	const struct position wanted = f->in->acknowledged;
	char lsn[LSN_TEXT_MAX];

	/* The positions of nodes that are not sealed yet may be outdated. */
	if (q->likely || q->count == 0 || position_compare(find_greatest(f,
	    q->ranked, q->count)->position, wanted) >= 0 ||
	    RULE_OFF("acknowledged-reached"))
		return true;
	trace_add(trace, "commits were acknowledged up to %s in epoch %llu, and "
	    "no sealed node has that much WAL -> not met",
	    lsn_format(wanted.lsn, lsn), (unsigned long long)wanted.epoch);
	return false;
}

/*
 * A promotion that accepts a loss drops the older covers, but the operator has
 * given up only what that node lacked.  Its standbys may lack much more.
 */
static bool
reaches_accepted(const struct facts *f, const struct sealed_set *q,
    struct trace *trace)
{
	struct position wanted = { 0, { 0 } };
	char lsn[LSN_TEXT_MAX];
	uint32_t i;

	for (i = 0; i < f->state->reign_count; i++)
		if (f->state->reigns[i].lossy) {
			wanted.epoch = f->state->reigns[i].parent;
			wanted.lsn = f->state->reigns[i].begin_lsn;
		}
	if (q->likely || q->count == 0 || position_compare(find_greatest(f,
	    q->ranked, q->count)->position, wanted) >= 0 ||
	    RULE_OFF("accepted-reached"))
		return true;
	trace_add(trace, "a loss was accepted only beyond %s in epoch %llu, and "
	    "no sealed node has that much WAL -> not met",
	    lsn_format(wanted.lsn, lsn), (unsigned long long)wanted.epoch);
	return false;
}

/* Names the nodes that went back; true if the last primary is one of them. */
static bool
tell_went_back(const struct facts *f, const struct sealed_set *q,
    struct trace *trace)
{
	bool primary = false;
	uint32_t i;

	for (i = 0; i < q->count; i++) {
		const uint32_t id = q->nodes[i].member_id;

		if (!q->nodes[i].went_back || !has_wal_fault(f, id))
			continue;
		trace_add(trace, "the data directory of %s is older than it "
		    "was before, so its WAL position is not trusted",
		    state_name(id, f->state));
		primary = primary || is_last_primary(f->state,
		    state_member(f->state, id));
	}
	return primary;
}

static bool
is_durable(const struct facts *f, const struct sealed_set *q,
    struct trace *trace)
{
	const bool primary_went_back = tell_went_back(f, q, trace);

	if (f->state->settings.durability != DURABILITY_ASYNC)
		return covers_met(f, q->nodes, q->count, trace) &&
		    reaches_acknowledged(f, q, trace) &&
		    reaches_accepted(f, q, trace);
	if (primary_went_back && f->in->acknowledged.epoch != 0)
		return reaches_acknowledged(f, q, trace);
	return q->count > 0 && (decide_has_last_open_primary(f, q->nodes,
	    q->count) || lag_allowed(f, q->likely, find_greatest(f, q->ranked,
	    q->count)->position, trace));
}

/*
 * Do those that clients can reach prove by themselves that nothing acknowledged
 * is lost, with the best one ahead of them all?  Then the others may be left
 * out, like nodes that are down, whatever they have more.
 */
static bool
is_durable_without_unreached(const struct facts *f,
    const struct sealed_set *q)
{
	struct sealed_set rest = { .likely = q->likely };
	struct trace unsaid;
	uint32_t i, j;

	for (i = 0; i < q->count; i++) {
		if (!q->ranked[i].reached)
			continue;
		if (position_compare(q->ranked[i].position,
		    q->ranked[0].position) > 0)
			return false;
		for (j = 0; q->nodes[j].member_id !=
		    q->ranked[i].member_id; j++)
			;
		rest.nodes[rest.count] = q->nodes[j];
		rest.ranked[rest.count++] = q->ranked[i];
	}
	/* What could still be fetched is not given up, even where it may be. */
	if (f->state->settings.durability == DURABILITY_ASYNC &&
	    reach_port_answers(f->state, f->in->view, find_greatest(f,
	    q->ranked, q->count)->member_id, f->in->now))
		return false;
	trace_reset(&unsaid);
	return is_durable(f, &rest, &unsaid) || RULE_OFF("unreached-counted");
}

#define FETCH_PATIENCE_MS	5000

/*
 * It has more WAL than the best one and could be promoted itself, were it not
 * that clients cannot reach it.  Does it take too long, or make no sense, to
 * have another one fetch the rest from it?
 */
static bool
is_better_than_none(const struct facts *f, const struct candidate *greatest)
{
	/* After a long crash recovery, the first attempt is still to come. */
	if (f->crashed && greatest->reached && f->state->fetch.target_id == 0)
		return false;
	return greatest->eligible && ((!reach_port_answers(f->state,
	    f->in->view, greatest->member_id, f->in->now) &&
	    !decide_is_fetching(f)) || (f->phase == REIGN_SEALING &&
	    !decide_is_fetching(f) && monotime_diff_ms(f->in->now,
	    f->in->phase_since) > FETCH_PATIENCE_MS));
}

/*
 * The one that would be promoted must hold the greatest position of all, or
 * fetch what it lacks first.
 */
static enum ruling_kind
find_winner(const struct facts *f, const struct sealed_set *q,
    struct ruling *ruling, struct trace *trace)
{
	const struct state *state = f->state;
	const struct candidate *best = &q->ranked[0], *greatest, *fetcher;

	if (q->count == 0 || !best->eligible) {
		trace_add(trace, "no eligible candidate");
		return RULING_REFUSED;
	}
	greatest = find_greatest(f, q->ranked, q->count);
	ruling->best = *best;
	ruling->reach = greatest->position;
	if (position_compare(greatest->position, best->position) <= 0 ||
	    RULE_OFF("holds-all"))
		return RULING_MET;
	if (best->reached && !greatest->reached &&
	    is_durable_without_unreached(f, q)) {
		trace_add(trace, "%s has more WAL but is unreachable for "
		    "clients; the promotion rule is met without that node",
		    state_name(greatest->member_id, state));
		return RULING_MET;
	}
	if (is_better_than_none(f, greatest)) {
		ruling->best = *greatest;
		trace_add(trace, "only %s has all the WAL, and no other node "
		    "can fetch the missing part",
		    state_name(greatest->member_id, state));
		return RULING_MET;
	}
	fetcher = can_send(f, greatest) && !RULE_OFF("rest-fetched") ?
	    find_fetcher(f, q->ranked, q->count, greatest) : NULL;
	/* If the preferred standby cannot fetch the missing WAL, promote its holder. */
	if (greatest->eligible && greatest->reached &&
	    (greatest->corrupt && !best->corrupt ?
	    fetcher == NULL || fetcher->corrupt :
	    best->local && (fetcher == NULL || !fetcher->local))) {
		ruling->best = *greatest;
		trace_add(trace, "%s cannot fetch the WAL that it lacks from %s",
		    state_name(best->member_id, state),
		    state_name(greatest->member_id, state));
		return RULING_MET;
	}
	if (fetcher != NULL) {
		ruling->best = *fetcher;
		ruling->source_id = greatest->member_id;
		trace_add(trace, "%s has more WAL but %s -> %s fetches the "
		    "rest from it first",
		    state_name(greatest->member_id, state),
		    !greatest->eligible ? "cannot be promoted" :
		    !greatest->reached ? "clients cannot reach it" :
		    greatest->corrupt ? "has corrupt pages or sorts otherwise" :
		    fetcher->named ? "was not requested" :
		    decide_lacks_more_slots(f, state_member(state,
		    greatest->member_id)) ? "lacks a logical slot" :
		    "is in another site",
		    state_name(fetcher->member_id, state));
		return RULING_FETCH;
	}
	trace_add(trace, "%s has more WAL than %s but cannot be promoted, and "
	    "the missing WAL cannot be fetched -> refused",
	    state_name(greatest->member_id, state),
	    state_name(best->member_id, state));
	return RULING_REFUSED;
}

bool
decide_is_fetching(const struct facts *f)
{
	const struct fetch *fetch = &f->state->fetch;
	const struct hearing *hearing = view_of(f->in->view,
	    fetch->target_id);

	return decide_is_reporting(f, fetch->target_id) &&
	    hearing->report.pg_state == PG_RUNNING &&
	    (hearing->report.order_index < fetch->index ||
	    hearing->report.order_result == ORDER_RUNNING);
}

bool
decide_has_last_open_primary(const struct facts *f,
    const struct sealed_node *q, uint32_t count)
{
	const struct reign *open = state_last_opened(f->state);
	uint32_t i;

	for (i = 0; i < count; i++)
		if (open != NULL && q[i].was_primary &&
		    q[i].member_id == open->primary_id &&
		    q[i].incarnation == open->primary_incarnation)
			return true;
	return false;
}

/* Names the obstacle, given that the promotion is refused. */
static uint8_t
obstacle_of(const struct facts *f, const struct sealed_set *q, bool durable)
{
	if (q->count == 0 || !q->ranked[0].eligible)
		return OBSTACLE_NO_CANDIDATE;
	if (durable)
		return OBSTACLE_NO_FETCH;
	return f->state->settings.durability == DURABILITY_ASYNC ?
	    OBSTACLE_LAG : OBSTACLE_UNPROVEN;
}

enum ruling_kind
decide_rule(const struct facts *f, bool likely, struct ruling *ruling,
    struct trace *trace)
{
	struct sealed_set q = { .likely = likely };
	const struct state *state = f->state;
	enum ruling_kind kind;
	bool durable;

	memset(ruling, 0, sizeof(*ruling));
	q.count = decide_collect_sealed(f, likely, q.nodes);
	rank_candidates(f, likely, q.nodes, q.count, q.ranked, trace);
	durable = is_durable(f, &q, trace);
	/* The lost site may have changed the cover after it was cut off. */
	ruling->overridden = f->accept_loss && (!durable ||
	    (decide_is_forced_with_sites(f) && !RULE_OFF("forced-is-lossy")));
	if (ruling->overridden) {
		trace_add(trace, "overridden by --accept-data-loss");
		durable = true;
	}
	/*
	 * Whoever is merely likely may still have to be started; and once a
	 * promotion has failed there is no primary that a seal could harm.
	 */
	if (likely && q.count > 0 && (f->phase == REIGN_PROMOTING ||
	    (f->died && !q.ranked[0].eligible && !(f->crashed &&
	    state->settings.on_crash == ON_CRASH_FAILOVER)))) {
		ruling->best = q.ranked[0];
		kind = durable ? RULING_MET : RULING_REFUSED;
	} else
		kind = durable ? find_winner(f, &q, ruling, trace) :
		    RULING_REFUSED;
	if (kind != RULING_REFUSED &&
	    decide_would_drop_manual_commits(f, ruling, trace)) {
		kind = RULING_REFUSED;
		durable = false;
	}
	if (kind == RULING_REFUSED)
		ruling->obstacle = obstacle_of(f, &q, durable);
	return kind;
}

bool
decide_voters_sealed(const struct facts *f, bool wait_clear,
    struct trace *trace)
{
	const struct raft_config *config = f->in->config;
	const struct state *state = f->state;
	const struct hearing *hearing;
	uint32_t i, voters = 0, sealed = 0, clear = 0;
	bool good;

	/* The consensus's own list: a removed member may still grant. */
	for (i = 0; i < config->count; i++) {
		if (!config->servers[i].voter)
			continue;
		voters++;
		hearing = view_of(f->in->view, config->servers[i].id);
		if (hearing == NULL ||
		    hearing->report.promise < state->seal)
			continue;
		sealed++;
		/* Before its promise it may have granted again since. */
		if (hearing->report.clear)
			clear++;
	}
	wait_clear = wait_clear || state_waits_for_lease(state);
	good = (sealed >= quorum_majority(voters) ||
	    RULE_OFF("voters-sealed")) && (!wait_clear ||
	    clear >= quorum_majority(voters) || RULE_OFF("lease-clear"));
	trace_add(trace, "voters sealed %u of %u%s%s -> %s", sealed, voters,
	    wait_clear ? ", old lease has expired on " : "",
	    !wait_clear ? "" : clear >= quorum_majority(voters) ?
	    "a majority" : "too few", good ? "majority" : "not yet");
	return good;
}
