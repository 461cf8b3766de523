/*
 * decide_upstream.c - who streams from whom, and who is too far behind.
 *
 * A member with an upstream streams from the primary while that upstream is
 * not well, or while commits need its acknowledgement; and never goes to an
 * upstream before it has left the synchronous set, since from there the
 * primary does not hear it.
 */
#include "core/lag.h"
#include "core/mutant.h"
#include "core/sites.h"
#include "core/tags.h"
#include "decide_internal.h"

/* One that could not stream from there tries again after that. */
#define AGAIN_US	INT64_C(600000000)

static const struct hearing *
fresh(const struct facts *f, uint32_t member_id)
{
	return decide_is_reporting(f, member_id) ?
	    view_of(f->in->view, member_id) : NULL;
}

static bool
lasts(const struct facts *f, monotime_t since, int64_t ms)
{
	return !monotime_is_never(since) &&
	    monotime_diff_ms(f->in->now, since) >= ms;
}

/* Does that member stream what the primary writes now? */
static bool
is_well(const struct facts *f, const struct member *upstream)
{
	const struct hearing *hearing = fresh(f, upstream->id);

	return upstream->phase == MEMBER_READY && !upstream->leaving &&
	    hearing != NULL && !hearing->report.leaving &&
	    hearing->report.incarnation == upstream->incarnation &&
	    hearing->report.timeline == f->reign->timeline &&
	    !monotime_is_never(hearing->healthy_since);
}

bool
decide_has_streamed_long(const struct facts *f, const struct member *standby)
{
	return is_well(f, standby) && lasts(f, view_of(f->in->view,
	    standby->id)->healthy_since, f->state->settings.sync_join_ms);
}

bool
decide_upstream_is_ready(const struct facts *f, const struct member *member)
{
	const struct member *upstream = state_member(f->state,
	    tag_wanted_upstream(member));

	return upstream != NULL && upstream->id != f->reign->primary_id &&
	    decide_has_streamed_long(f, upstream) &&
	    (member->direct != DIRECT_FAILED ||
	    f->in->time_us - member->direct_us >= AGAIN_US ||
	    f->in->time_us < member->direct_us);
}

/* Too few acknowledge, and this one could. */
static bool
is_needed(const struct facts *f, const struct member *member)
{
	const struct state *state = f->state;
	const char *site = sites_of_primary(state);
	const uint32_t listed = sites_commit_remotely(state, site) &&
	    !site_has(site, member) ? sites_listed_elsewhere(state) :
	    state->sync.count;

	return state->settings.durability != DURABILITY_ASYNC &&
	    listed < state->settings.sync_standbys &&
	    tag_may_acknowledge(member);
}

/* The upstream is away for as long as a standby may be, or for good. */
bool
decide_upstream_is_away(const struct facts *f, const struct member *upstream)
{
	const struct hearing *hearing = view_of(f->in->view, upstream->id);
	int64_t leave_ms = f->state->settings.sync_leave_ms;

	if (is_well(f, upstream))
		return false;
	if (hearing == NULL)
		return lasts(f, f->in->leader_since, leave_ms);
	return upstream->leaving || hearing->report.leaving ||
	    lasts(f, hearing->at, leave_ms) ||
	    lasts(f, hearing->unhealthy_since, leave_ms) ||
	    (!monotime_is_never(hearing->healthy_since) &&
	    hearing->report.timeline != f->reign->timeline);
}

/* The upstream is well, and nothing that this node does is in the way. */
static bool
has_failed(const struct facts *f, const struct member *member)
{
	const struct hearing *hearing = fresh(f, member->id);
	int64_t timeout_ms = f->state->settings.clone_timeout_ms;

	return hearing != NULL && member->apply_delay_ms == 0 &&
	    hearing->report.pg_state == PG_RUNNING &&
	    !hearing->report.replay_paused &&
	    lasts(f, hearing->unhealthy_since, timeout_ms) &&
	    lasts(f, f->in->phase_since, timeout_ms);
}

static enum direct
why_direct(const struct facts *f, const struct member *member,
    const struct member *upstream)
{
	if (decide_upstream_is_away(f, upstream))
		return RULE_OFF("upstream-replaced") ? DIRECT_NOT :
		    DIRECT_UPSTREAM;
	if (is_needed(f, member))
		return DIRECT_NEEDED;
	return has_failed(f, member) ? DIRECT_FAILED : DIRECT_NOT;
}

/* It streams, the upstream is well, and no commit waits for it any more. */
static bool
may_go_back(const struct facts *f, const struct member *member)
{
	const struct hearing *hearing = fresh(f, member->id);

	return hearing != NULL && hearing->report.receiver_streaming &&
	    decide_upstream_is_ready(f, member) && !is_needed(f, member) &&
	    ((!sync_list_names(&f->state->sync, member->id) &&
		 f->state->sync_settled) ||
		RULE_OFF("leaves-set-first"));
}

static bool
mark_direct(const struct facts *f, struct decision *d,
    const struct member *member, enum direct direct, struct trace *trace)
{
	const char *upstream = state_name(tag_wanted_upstream(member),
	    f->state);

	if (direct == DIRECT_NOT)
		decide_command(f, d, CMD_MEMBER_MARK, "%s now streams from its "
		    "upstream %s", member->name, upstream);
	else
		decide_command(f, d, CMD_MEMBER_MARK, "%s now streams from the "
		    "primary instead of %s: %s", member->name, upstream,
		    direct == DIRECT_UPSTREAM ? "the upstream is not healthy" :
		    direct == DIRECT_NEEDED ? "it is needed to acknowledge "
		    "commits" :
		    "streaming from the upstream failed");
	trace_add(trace, "-> %s", d->command.why);
	d->command.u.mark.id = member->id;
	d->command.u.mark.mark = MARK_DIRECT;
	d->command.u.mark.value = (uint8_t)direct;
	return true;
}

bool
decide_upstream(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	const struct member *upstream;
	enum direct direct;
	uint32_t i;

	if (!decide_primary_serves(f))
		return false;
	for (i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];

		upstream = state_member(f->state, tag_wanted_upstream(member));
		if (upstream == NULL || member->phase != MEMBER_READY ||
		    member->id == f->reign->primary_id ||
		    upstream->id == f->reign->primary_id)
			continue;
		if (member->direct != DIRECT_NOT) {
			if (may_go_back(f, member))
				return mark_direct(f, d, member, DIRECT_NOT,
				    trace);
			continue;
		}
		direct = why_direct(f, member, upstream);
		if (direct != DIRECT_NOT)
			return mark_direct(f, d, member, direct, trace);
	}
	return false;
}

/* ---- who lags ---- */

/* Seldom enough not to drive everything else out of the events. */
#define LAG_EVENT_US	INT64_C(10000000)

static bool
mark_lagging(const struct facts *f, struct decision *d,
    const struct member *member, const struct lag *lag, bool lagging,
    struct trace *trace)
{
	const struct lag_part *part = member->apply_delay_ms != 0 ?
	    &lag->flush : &lag->replay;

	trace_add(trace, "%s is %llu bytes behind -> %s", member->name,
	    (unsigned long long)part->bytes, lagging ? "it is lagging" :
	    "it has caught up");
	if (lagging)
		decide_command(f, d, CMD_MEMBER_MARK, "%s is lagging: %llu kB, "
		    "%llu.%llu s behind the primary", member->name,
		    (unsigned long long)(part->bytes + 1023) / 1024,
		    (unsigned long long)(part->ms == MS_UNKNOWN ? 0 :
		    part->ms) / 1000, (unsigned long long)(part->ms ==
		    MS_UNKNOWN ? 0 : part->ms) % 1000 / 100);
	else
		decide_command(f, d, CMD_MEMBER_MARK, "%s is no longer lagging",
		    member->name);
	d->command.u.mark.id = member->id;
	d->command.u.mark.mark = MARK_LAGGING;
	d->command.u.mark.value = lagging;
	return true;
}

bool
decide_lag(const struct facts *f, struct decision *d, struct trace *trace)
{
	enum lag_verdict verdict;
	struct lag lag;
	uint32_t i;

	if (!decide_primary_serves(f))
		return false;
	for (i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];
		int64_t since_us = f->in->time_us - member->lagging_us;

		if (member->phase != MEMBER_READY || !member->has_data ||
		    (since_us >= 0 && since_us < LAG_EVENT_US))
			continue;
		lag_of(f->state, f->in->view, member->id, &lag);
		/* A primary is behind nobody. */
		if (member->id == f->reign->primary_id)
			verdict = LAG_SMALL;
		else if (lag.known && fresh(f, member->id) != NULL)
			verdict = lag_judge(f->state, member, &lag);
		else
			continue;
		if (verdict == (member->lagging ? LAG_SMALL : LAG_GREAT))
			return mark_lagging(f, d, member, &lag,
			    !member->lagging, trace);
	}
	return false;
}
