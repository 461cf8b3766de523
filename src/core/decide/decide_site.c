/*
 * decide_site.c - what sites change in the coordinator's decisions: which node
 * is preferred, how long a failover waits, and which standby streams over the
 * link between two sites.
 *
 * These rules only choose among safe options, or delay one.  None of them may
 * allow a promotion that the promotion rule refuses.
 */
#include "decide_internal.h"

#include "core/mutant.h"
#include "core/rejoin.h"
#include "core/sites.h"
#include "core/tags.h"

/* A standby that lacks more WAL than this is not preferred for its site. */
#define LOCAL_BEHIND_MAX  (UINT64_C(16) << 20U)
#define SLOTS_PATIENCE_MS 5000

/* ---- a failover stays in the site ---- */

/* Writes do not wait for ever for the standby that has the logical slots. */
static bool
do_slots_differ(const struct facts *f)
{
	if (f->phase == REIGN_SEALING &&
	    monotime_diff_ms(f->in->now, f->in->phase_since) >
		SLOTS_PATIENCE_MS)
		return false;
	return decide_lacks_more_slots(f, NULL);
}

static bool
is_preferred(const struct facts *f, const struct member *member)
{
	const struct member *named = state_member(f->state, f->named_id);
	const char *site = sites_of_primary(f->state);
	const bool slots_differ = do_slots_differ(f);
	const bool is_named_ready = named != NULL &&
	    decide_why_not_promoted(f, named) == NULL;
	/* Standbys count a half-written last record, and so seem to be ahead. */
	const bool restarts = f->crashed && is_named_ready;

	if (site[0] == '\0' && !slots_differ && !restarts)
		return false;
	if (is_named_ready)
		return member == named;
	return (site[0] == '\0' || site_has(site, member)) &&
	    !(slots_differ && decide_lacks_more_slots(f, member));
}

bool
decide_is_local(const struct facts *f, const struct candidate *candidate,
    struct position greatest)
{
	return is_preferred(f, state_member(f->state, candidate->member_id)) &&
	    rejoin_bytes_behind(f->state, candidate->position, greatest) <=
	    LOCAL_BEHIND_MAX;
}

void
decide_mark_local(const struct facts *f, struct candidate *candidates,
    uint32_t count)
{
	struct position greatest = { 0 };

	for (uint32_t i = 0; i < count; i++)
		if (position_compare(candidates[i].position, greatest) > 0)
			greatest = candidates[i].position;
	for (uint32_t i = 0; i < count; i++)
		candidates[i].local = decide_is_local(f, &candidates[i],
		    greatest);
}

static bool
has_sealed(const struct facts *f, const struct member *member)
{
	return decide_why_not_counted(f, member) == NULL;
}

/* Returns a running standby of the primary's site that has yet to seal. */
static const struct member *
find_local_unsealed(const struct facts *f)
{
	const char *site = sites_of_primary(f->state);

	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];
		const struct hearing *hearing = view_of(f->in->view,
		    member->id);

		if (site_has(site, member) && member->has_data &&
		    member->id != f->reign->primary_id &&
		    member->phase == MEMBER_READY && !member->no_failover &&
		    member->apply_delay_ms == 0 &&
		    member->maintenance_us == 0 &&
		    decide_is_fresh(f, member->id) &&
		    hearing->report.pg_state == PG_RUNNING &&
		    !has_sealed(f, member))
			return member;
	}
	return NULL;
}

static bool
awaits_local_standby(const struct facts *f, const struct candidate *best,
    struct trace *trace)
{
	const struct member *local;

	if (best->local ||
	    monotime_diff_ms(f->in->now, f->in->phase_since) >=
		f->state->settings.detect_ms ||
	    RULE_OFF("local-awaited"))
		return false;
	local = find_local_unsealed(f);
	if (local != NULL)
		trace_add(trace,
		    "-> waiting: %s is in the primary's site, but is not "
		    "sealed yet",
		    local->name);
	return local != NULL;
}

const char *
decide_unlisted_site(const struct state *state, uint32_t primary_id)
{
	const char *site = state_member(state, primary_id)->site;

	return sites_commit_remotely(state, site) &&
		!RULE_OFF("promotion-lists-remote") ?
	    site :
	    "";
}

/* ---- leaving the site waits for the lease ---- */

/*
 * After a short cut of the link, a standby can be heard again before the primary
 * is.  That standby has had contact with the primary all along.
 */
static bool
misses_primary(const struct facts *f, const struct member *member)
{
	const struct hearing *hearing = view_of(f->in->view, member->id);

	return hearing != NULL &&
	    (hearing->report.primary_silence_ms >=
		    f->state->settings.detect_ms / 2 ||
		RULE_OFF("local-misses-primary"));
}

bool
decide_site_awaits_lease(const struct facts *f, struct trace *trace)
{
	const char *site = sites_of_primary(f->state);

	if (!sites_are_far(f->state) || f->evidence.majority_clear ||
	    RULE_OFF("site-seal-waits"))
		return false;
	for (uint32_t i = 0; i < f->state->member_count; i++)
		if (site_has(site, &f->state->members[i]) &&
		    decide_why_not_promoted(f, &f->state->members[i]) == NULL &&
		    misses_primary(f, &f->state->members[i]))
			return false;
	trace_add(trace,
	    "-> waiting for the lease to end: no candidate in site %s reports "
	    "the loss of the primary",
	    site);
	return true;
}

/*
 * A failover begins before the lease has ended if a standby of the primary's
 * site answers.  If another site gets the promotion after all, it has to wait.
 */
static bool
leaves_site_too_early(const struct facts *f, const struct candidate *best,
    struct trace *trace)
{
	return f->state->sealing.cause == CAUSE_SILENCE &&
	    sites_are_far(f->state) &&
	    !site_has(sites_of_primary(f->state),
		state_member(f->state, best->member_id)) &&
	    !RULE_OFF("site-promotion-waits") &&
	    !decide_voters_sealed(f, true, trace);
}

/* ---- after force-quorum ---- */

bool
decide_is_forced_with_sites(const struct facts *f)
{
	return f->phase == REIGN_SEALING &&
	    f->state->sealing.cause == CAUSE_FORCED &&
	    state_member(f->state, f->state->forced.survivor_id) != NULL;
}

/* A node that crashed as a primary may restart before it can answer the seal. */
static bool
is_about_to_seal(const struct facts *f, const struct member *member)
{
	const struct hearing *hearing = view_of(f->in->view, member->id);

	return member->id != f->reign->primary_id &&
	    decide_is_reporting(f, member->id) &&
	    (hearing->report.pg_state == PG_RUNNING ||
		hearing->report.pg_state == PG_STOPPING ||
		hearing->report.pg_state == PG_UNKNOWN ||
		hearing->report.pg_state == PG_STOPPED ||
		hearing->report.pg_state == PG_STARTING) &&
	    !RULE_OFF("loss-awaits-starts");
}

/*
 * Any survivor may have acknowledged a commit that no other survivor has.  After
 * force-quorum, the survivors are all members that were not given up.
 */
static bool
awaits_survivors(const struct facts *f, struct trace *trace)
{
	if (monotime_diff_ms(f->in->now, f->in->phase_since) >=
		f->state->settings.promote_timeout_ms ||
	    RULE_OFF("survivors-awaited"))
		return false;
	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];

		if (!member->has_data || member->phase != MEMBER_READY ||
		    member->given_up || member->leaving ||
		    has_sealed(f, member) ||
		    !(decide_is_forced_with_sites(f) ||
			is_about_to_seal(f, member)))
			continue;
		trace_add(trace, "-> waiting: %s is not sealed yet",
		    member->name);
		return true;
	}
	return false;
}

bool
decide_site_delays_promotion(const struct facts *f,
    const struct candidate *best, struct trace *trace)
{
	if (decide_is_forced_with_sites(f))
		return awaits_survivors(f, trace);
	if (f->accept_loss && f->named_id == 0 && awaits_survivors(f, trace))
		return true;
	return sites_of_primary(f->state)[0] != '\0' &&
	    (awaits_local_standby(f, best, trace) ||
		leaves_site_too_early(f, best, trace));
}

/* A copy that has WAL of its own can connect, but cannot replay what it receives. */
static bool
replays_stream(const struct facts *f, const struct hearing *hearing)
{
	return !monotime_is_never(hearing->healthy_since) &&
	    (monotime_before(hearing->healthy_since, hearing->advanced) ||
		(f->primary != NULL &&
		    hearing->report.replay_lsn.value ==
			f->primary->report.flush_lsn.value));
}

static bool
has_returned(const struct facts *f, const struct member *member)
{
	const struct hearing *hearing = view_of(f->in->view, member->id);

	return (member->given_up || member->unverified) &&
	    decide_is_fresh(f, member->id) &&
	    hearing->report.incarnation == member->incarnation &&
	    (!member->has_data || member->id == f->reign->primary_id ||
		(hearing->report.receiver_streaming &&
		    (!member->unverified || replays_stream(f, hearing)) &&
		    hearing->report.timeline == f->reign->timeline));
}

bool
decide_returned(const struct facts *f, struct decision *d, struct trace *trace)
{
	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];

		if (!has_returned(f, member))
			continue;
		decide_command(f, d, CMD_MEMBER_RETURNED,
		    "%s has rejoined the cluster%s", member->name,
		    member->given_up ? " after force-quorum" : "");
		trace_add(trace, "-> %s", d->command.why);
		d->command.u.member_id = member->id;
		return true;
	}
	return false;
}

/* No primary could start, so a failover would only use up epochs. */
bool
decide_site_waits(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	(void)d;
	if (!f->in->site_waits || RULE_OFF("waiting-decides-nothing"))
		return false;
	trace_add(trace,
	    "this site has not reached another site since it resumed -> no "
	    "action");
	return true;
}

/* ---- WAL crosses the link once ---- */

static bool
is_untagged_standby(const struct member *member)
{
	return member->has_data && member->phase == MEMBER_READY &&
	    member->upstream_id == 0 && !member->leaving && !member->given_up &&
	    member->reclone == 0;
}

static bool
may_be_upstream(const struct facts *f, const struct member *member)
{
	const struct hearing *hearing = view_of(f->in->view, member->id);

	return is_untagged_standby(member) && member->apply_delay_ms == 0 &&
	    member->maintenance_us == 0 &&
	    (f->restart == NULL || f->restart->member_id != member->id) &&
	    (hearing == NULL || !hearing->report.replay_paused);
}

static bool
has_followers(const struct state *state, const struct member *member)
{
	for (uint32_t i = 0; i < state->member_count; i++)
		if (state->members[i].site_upstream_id == member->id)
			return true;
	return false;
}

/* Returns how well the member suits as its site's upstream; 0 = not at all. */
static unsigned
fitness(const struct facts *f, const struct member *member)
{
	const bool chosen = has_followers(f->state, member);
	const bool is_direct = tag_upstream_of(f->state, member) ==
	    f->reign->primary_id;

	if (!may_be_upstream(f, member) ||
	    (chosen ? decide_upstream_is_away(f, member) :
		      !decide_has_streamed_long(f, member)))
		return 0;
	return 1U + (tag_may_acknowledge(member) ? 8U : 0) + (chosen ? 4U : 0) +
	    (is_direct ? 2U : 0) + (member->no_failover ? 0 : 1U);
}

/* Returns the standby that the others of the site stream from, or NULL. */
static const struct member *
choose_upstream(const struct facts *f, const char *site)
{
	const struct member *best = NULL;
	unsigned best_fitness = 0;

	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];
		const unsigned fit = site_has(site, member) ?
		    fitness(f, member) :
		    0;

		if (fit > best_fitness ||
		    (fit == best_fitness && best != NULL &&
			member->priority > best->priority)) {
			best = member;
			best_fitness = fit;
		}
	}
	return best;
}

/* An event follows when the standby really changes its upstream. */
static bool
set_upstream(const struct facts *f, struct decision *d,
    const struct member *member, const struct member *upstream,
    struct trace *trace)
{
	trace_add(trace, "-> %s in site %s is to stream from %s", member->name,
	    member->site, upstream != NULL ? upstream->name : "the primary");
	decide_command(f, d, CMD_SITE_UPSTREAM, "%s", "");
	d->command.u.site_upstream.id = member->id;
	d->command.u.site_upstream.upstream_id = upstream != NULL ?
	    upstream->id :
	    0;
	return true;
}

static bool
direct_site(const struct facts *f, struct decision *d, const char *site,
    struct trace *trace)
{
	const bool is_remote = !site_has(site,
	    state_member(f->state, f->reign->primary_id));
	const struct member *upstream = is_remote ? choose_upstream(f, site) :
						    NULL;

	if (upstream != NULL && upstream->site_upstream_id != 0)
		return set_upstream(f, d, upstream, NULL, trace);
	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];

		if (!site_has(site, member) || member == upstream)
			continue;
		if (!is_remote && member->site_upstream_id != 0)
			return set_upstream(f, d, member, NULL, trace);
		if (upstream != NULL && is_untagged_standby(member) &&
		    member->site_upstream_id != upstream->id)
			return set_upstream(f, d, member, upstream, trace);
	}
	return false;
}

bool
decide_site_upstream(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	const char *sites[MEMBERS_MAX];
	uint32_t count;

	if (!sites_in_effect(f->state) || !decide_primary_serves(f) ||
	    RULE_OFF("link-crossed-once"))
		return false;
	count = sites_list(f->state, sites);
	for (uint32_t i = 0; i < count; i++)
		if (direct_site(f, d, sites[i], trace))
			return true;
	return false;
}
