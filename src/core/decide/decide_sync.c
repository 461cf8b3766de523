/*
 * decide_sync.c - the synchronous set follows the living standbys.
 *
 * A list is begun (its union with the old one becomes the cover), taken into
 * force and confirmed by the primary's agent, and only then stands alone in
 * the cover.  Covers of older epochs go once the new epoch has proven that k
 * of its own standbys hold the switch.
 */
#include <stdio.h>
#include <string.h>

#include "core/mutant.h"
#include "core/reach.h"
#include "core/sites.h"
#include "core/tags.h"
#include "core/texts.h"
#include "decide_internal.h"

bool
decide_may_acknowledge(const struct member *member)
{
	return tag_may_acknowledge(member) && !member->unverified &&
	    (member->reclone == 0 || RULE_OFF("copied-uncounted"));
}

/* A primary that is restarted in place is down, or was a moment ago. */
static bool
is_restarting(const struct facts *f, int64_t leave_ms)
{
	return f->restart != NULL &&
	    f->restart->member_id == f->reign->primary_id &&
	    (f->restart->step == JOB_STEP_STOP ||
	    (f->restart->step == JOB_STEP_BACK &&
	    !decide_step_is_late(f, f->restart, leave_ms)));
}

/* Has the primary been read-write for so long? */
static bool
has_served(const struct facts *f, int64_t ms)
{
	monotime_t since = f->primary->serving_since;

	return (!monotime_is_never(since) &&
	    monotime_diff_ms(f->in->now, since) >= ms) ||
	    RULE_OFF("list-of-a-running");
}

/*
 * The latest of that time, the present phase and the primary's last start: a
 * new reign gives its followers that long to find it, and so does one that
 * goes on.
 */
static bool
lasts(const struct facts *f, monotime_t since)
{
	int64_t leave_ms = f->state->settings.sync_leave_ms;

	return !monotime_is_never(since) && !is_restarting(f, leave_ms) &&
	    has_served(f, leave_ms) &&
	    monotime_diff_ms(f->in->now, since) >= leave_ms &&
	    monotime_diff_ms(f->in->now, f->in->phase_since) >= leave_ms;
}

/*
 * Better without it, where there are others: it would have much to replay
 * before it could take over, clients could not reach it then, so that the
 * others should have all by themselves, or it is to stream from its upstream.
 */
static bool
is_reserve(const struct facts *f, const struct member *member,
    const struct hearing *hearing)
{
	return (hearing != NULL && hearing->report.replay_paused) ||
	    (!reach_is_settled(f->state, f->in->view, member->id,
	    f->in->now) && !RULE_OFF("unreached-leave")) ||
	    decide_upstream_is_ready(f, member);
}

/* Have too few of the listed standbys flushed anything for half of sync_leave? */
static bool
list_is_stalled(const struct facts *f)
{
	const struct sync_list *list = &f->state->sync;
	int i, stalled = 0;

	for (i = 0; i < list->count; i++) {
		const struct hearing *hearing = view_of(f->in->view,
		    list->names[i].member_id);

		stalled += hearing != NULL &&
		    !monotime_is_never(hearing->stalled_since) &&
		    monotime_diff_ms(f->in->now, hearing->stalled_since) >=
		    f->state->settings.sync_leave_ms / 2;
	}
	return stalled > 0 && list->count - stalled < list->k &&
	    !RULE_OFF("stalled-list-joined");
}

/*
 * Who flaps is kept waiting, because each time commits would wait for it.  Where
 * they are required to, and there are too few others, they wait for nobody
 * until it is back.  Nor is there anything to lose while they wait for a
 * stalled list, which would otherwise be emptied.
 */
static int64_t
join_ms(const struct facts *f, bool needed)
{
	return (needed && durability_in_force(f->state) == DURABILITY_REQUIRED) ||
	    list_is_stalled(f) ? 0 : f->state->settings.sync_join_ms;
}

/*
 * Is that member, by what was heard, to be in the set?  needed: there are too
 * few without the reserve and without those that have just come.
 */
static bool
belongs(const struct facts *f, const struct member *member, bool needed)
{
	const struct settings *s = &f->state->settings;
	const struct hearing *hearing = view_of(f->in->view, member->id);
	bool inside = sync_list_has(&f->state->sync, member->id,
	    member->incarnation);

	if (!member->has_data || member->phase != MEMBER_READY ||
	    member->leaving || member->id == f->reign->primary_id ||
	    !decide_may_acknowledge(member) ||
	    (!needed && is_reserve(f, member, hearing)))
		return false;
	if (hearing == NULL)	/* unknown: stays as it is, for a while */
		return inside && monotime_diff_ms(f->in->now,
		    f->in->leader_since) < s->sync_leave_ms;
	if (monotime_diff_ms(f->in->now, hearing->at) > s->sync_leave_ms)
		return RULE_OFF("silent-leave") && inside;
	if (hearing->report.leaving)
		return false;
	if (inside)
		return !lasts(f, hearing->unhealthy_since) &&
		    (!lasts(f, hearing->stalled_since) ||
		    RULE_OFF("stalled-leave"));
	return !monotime_is_never(hearing->healthy_since) &&
	    monotime_diff_ms(f->in->now, hearing->healthy_since) >=
	    join_ms(f, needed) &&
	    monotime_is_never(hearing->stalled_since) &&
	    report_stream_to(&f->primary->report, member->id,
		member->incarnation) != NULL;
}

/*
 * Somebody works on it, or it is about to be restarted: others acknowledge in
 * its place.  needed: there are too few others.  For a restart it stays then,
 * and commits wait for a moment.  What is required is not given up for work on
 * it either; what is preferred is, because nobody knows for how long.  Adding
 * data checksums is such work.
 */
static bool
is_away(const struct facts *f, const struct member *member, bool needed)
{
	const bool restarts = f->restart != NULL &&
	    f->restart->member_id == member->id &&
	    (f->restart->step == JOB_STEP_LEAVE ||
	    f->restart->step == JOB_STEP_DOWN);

	if (restarts && !needed)
		return true;
	return (member->maintenance_us != 0 ||
	    (restarts && f->restart->primary == RESTART_CHECKSUMS) ||
	    member->handover == HANDOVER_LEAVE) && (!needed ||
	    durability_in_force(f->state) == DURABILITY_PREFERRED);
}

/*
 * Is the member left out of a list of remote standbys?  For a restart, commits
 * that may fall back to local standbys do so rather than wait.
 */
static bool
is_not_remote(const struct facts *f, const struct member *member)
{
	return !sites_prefer_to_list(f->state, member) ||
	    (f->state->settings.durability == DURABILITY_PREFERRED &&
	    is_away(f, member, false));
}

enum need {
	NEED_NONE,
	NEED_RESERVE,	/* A given sync_standbys is not reached otherwise. */
	NEED_ANY	/* Commits would wait, or have no standby. */
};

/*
 * Which of those that belong there.  Whoever is in the list stays, whoever is
 * in the cover costs no room in it, and at most `room` others come.
 */
static void
choose(const struct facts *f, uint32_t room, enum need need, bool remote,
    struct sync_list *list)
{
	const bool needed = need != NEED_NONE;
	const struct state *state = f->state;
	const struct cover *cover = &state->covers[state->cover_count - 1];
	bool taken[MEMBERS_MAX] = { false };
	uint32_t i, pass, count = 0;

	memset(list, 0, sizeof(*list));
	for (pass = 0; pass < 3; pass++)
		for (i = 0; i < state->member_count; i++) {
			const struct member *member = &state->members[i];

			if (taken[i] || count == SYNC_MAX ||
			    !belongs(f, member, needed) ||
			    is_away(f, member, need == NEED_ANY) ||
			    (remote && is_not_remote(f, member)) ||
			    (pass == 0 &&
				!sync_list_has(&state->sync, member->id,
				    member->incarnation)) ||
			    (pass == 1 &&
				!cover_has(cover, member->id,
				    member->incarnation)) ||
			    (pass == 2 && room == 0))
				continue;
			if (pass == 2)
				room--;
			taken[i] = true;
			count++;
		}
	for (i = 0; i < state->member_count; i++)
		if (taken[i]) {
			list->names[list->count].member_id =
			    state->members[i].id;
			list->names[list->count].incarnation =
			    state->members[i].incarnation;
			list->count++;
		}
}

/*
 * Chooses only as many standbys as the cover has room for beside the old ones,
 * unless too few would then be left to acknowledge.
 */
static void
choose_enough(const struct facts *f, bool remote, struct sync_list *list)
{
	const struct state *state = f->state;

	choose(f, SYNC_MAX - state->covers[state->cover_count - 1].count,
	    NEED_NONE, remote, list);
	if (list->count < state->settings.sync_standbys)
		choose(f, SYNC_MAX, NEED_NONE, remote, list);
	if (list->count < state->settings.sync_standbys &&
	    state->settings.sync_standbys > durability_fewest_standbys(state))
		choose(f, SYNC_MAX, NEED_RESERVE, remote, list);
	if (list->count < durability_fewest_standbys(state))
		choose(f, SYNC_MAX, NEED_ANY, remote, list);
}

/*
 * A walsender outlasts its connection, and a standby that is listed in vain would
 * be missed by the next failover.  So one joins only if it has all WAL.
 */
static bool
streams_unheard(const struct facts *f, const struct member *member)
{
	const struct hearing *hearing = view_of(f->in->view, member->id);
	const struct walsender *sender = f->primary == NULL ? NULL :
	    report_stream_to(&f->primary->report, member->id,
	    member->incarnation);

	if (sender == NULL || (hearing != NULL && (hearing->report.leaving ||
	    monotime_diff_ms(f->in->now, hearing->at) <=
	    f->state->settings.sync_leave_ms)))
		return false;
	if (sync_list_has(&f->state->sync, member->id, member->incarnation))
		return hearing == NULL || !lasts(f, hearing->stalled_since);
	return sender->flush.value >= f->primary->report.flush_lsn.value ||
	    RULE_OFF("unheard-has-all");
}

/*
 * A standby whose agent is not heard cannot be sealed, but it is a second copy.
 * So it acknowledges where commits would otherwise wait.
 */
static void
add_unheard(const struct facts *f, struct sync_list *list)
{
	const struct state *state = f->state;

	for (uint32_t i = 0; i < state->member_count && list->count < SYNC_MAX;
	     i++) {
		const struct member *member = &state->members[i];

		if (member->phase != MEMBER_READY || member->leaving ||
		    !decide_may_acknowledge(member) ||
		    !streams_unheard(f, member) ||
		    sync_list_names(list, member->id) ||
		    (state->settings.durability == DURABILITY_REQUIRED &&
		    !sites_prefer_to_list(state, member)) ||
		    RULE_OFF("unheard-acknowledges"))
			continue;
		list->names[list->count].member_id = member->id;
		list->names[list->count++].incarnation = member->incarnation;
	}
}

static bool
has_working_standby(const struct facts *f, const struct sync_list *list)
{
	for (uint8_t i = 0; i < list->count; i++) {
		const struct hearing *hearing = view_of(f->in->view,
		    list->names[i].member_id);

		if (hearing == NULL || monotime_is_never(hearing->stalled_since))
			return true;
	}
	return false;
}

void
decide_wanted_list(const struct facts *f, struct sync_list *list)
{
	const struct state *state = f->state;
	uint8_t k = durability_fewest_standbys(state);
	bool remote = sites_commit_remotely(state, sites_of_primary(state));

	memset(list, 0, sizeof(*list));
	if (state->settings.durability == DURABILITY_ASYNC ||
	    state->cover_count == 0)
		return;
	choose_enough(f, remote, list);
	if (remote && list->count < k && (state->settings.durability ==
	    DURABILITY_PREFERRED || RULE_OFF("required-stays-remote")))
		choose_enough(f, false, list);
	list->k = durability_standbys_awaited(state, list->count);
	if (list->count < k && !durability_lets_primary_go_alone(state))
		add_unheard(f, list);
	/* A smaller k would weaken the cover, and let no commit through. */
	if (list->k < state->sync.k && !has_working_standby(f, list) &&
	    !RULE_OFF("failing-list-keeps-k"))
		list->k = durability_standbys_awaited(state, state->sync.k);
	if (list->count < k && durability_lets_primary_go_alone(state)) {
		memset(list, 0, sizeof(*list));
		if (state->sync.k >= k && reach_is_in_doubt(state,
		    f->in->view, f->in->now))
			*list = state->sync;
	} else if (list->count < k && !durability_has_second_copy(state))
		memset(list, 0, sizeof(*list));
}

/* In whatever order: ANY k (a, b) is ANY k (b, a). */
static bool
same_list(const struct sync_list *a, const struct sync_list *b)
{
	uint8_t i;

	if (a->k != b->k || a->count != b->count)
		return false;
	for (i = 0; i < a->count; i++)
		if (!sync_list_has(b, a->names[i].member_id,
			a->names[i].incarnation))
			return false;
	return true;
}

static void
describe(const struct facts *f, const struct sync_list *list, char *text,
    size_t size)
{
	uint8_t i;

	if (list->k == 0) {
		snprintf(text, size, "none: commits are not replicated "
		    "synchronously");
		return;
	}
	if (list->count == 0) {
		snprintf(text, size, "no standby can acknowledge: commits "
		    "wait");
		return;
	}
	snprintf(text, size, "any %u of ", list->k);
	for (i = 0; i < list->count; i++)
		text_append(text, size, "%s%s", i > 0 ? ", " : "",
		    state_name(list->names[i].member_id, f->state));
	if (list->count < list->k)
		text_append(text, size, ", too few: commits wait");
}

/*
 * A list that is not ours was in force: nobody knows who has what was
 * acknowledged, until k of ours have flushed what was written since.
 */
static bool
is_lost(const struct facts *f)
{
	const struct cover *cover = state_cover(f->state);

	return f->primary->report.sync_lost && cover != NULL &&
	    cover->k > 0 && !RULE_OFF("lost-is-alone");
}

static bool
begin_list(const struct facts *f, struct decision *d,
    const struct sync_list *list, const char *text)
{
	decide_command(f, d, CMD_SYNC_BEGIN, "synchronous standbys: %s",
	    text);
	d->command.u.sync_begin.epoch = f->reign->epoch;
	d->command.u.sync_begin.list = *list;
	return true;
}

bool
decide_primary_stops(const struct facts *f)
{
	return (f->job != NULL && job_switches(f->job) &&
		   f->job->step >= JOB_STEP_STOP) ||
	    (f->restart != NULL && f->restart->step == JOB_STEP_STOP);
}

/*
 * Nobody else can say what is in force.  Not while it stops or has yet to
 * start: nothing is acknowledged then, and that no standby streams from it must
 * not make it the only one that counts.
 */
bool
decide_primary_serves(const struct facts *f)
{
	return f->primary != NULL && f->primary_liveness == LIVENESS_FRESH &&
	    f->primary->report.lease_epoch == f->reign->epoch &&
	    has_served(f, 0) && !decide_primary_stops(f);
}

bool
decide_sync_stands(const struct facts *f)
{
	struct sync_list want;

	if (!decide_primary_serves(f) || f->primary->report.sync_lost)
		return false;
	decide_wanted_list(f, &want);
	return same_list(&want, &f->state->sync) && f->state->sync_settled;
}

bool
decide_sync(const struct facts *f, struct decision *d, struct trace *trace)
{
	struct sync_list want;
	char text[160];

	if (!decide_primary_serves(f))
		return false;
	decide_wanted_list(f, &want);
	describe(f, &want, text, sizeof(text));
	if (is_lost(f)) {
		trace_add(trace, "synchronous_standby_names on %s was changed "
		    "outside failoverd -> only that node is known to have all "
		    "acknowledged commits until the correct setting is "
		    "restored: %s",
		    state_name(f->reign->primary_id, f->state),
		    text);
		(void)begin_list(f, d, &want, text);
		d->command.u.sync_begin.lost = true;
		snprintf(d->command.why, sizeof(d->command.why),
		    "synchronous_standby_names on %s was changed outside "
		    "failoverd: failover is unsafe until the setting is "
		    "restored",
		    state_name(f->reign->primary_id, f->state));
		return true;
	}
	if (!same_list(&want, &f->state->sync)) {
		trace_add(trace, "synchronous standbys: %s -> change", text);
		return begin_list(f, d, &want, text);
	}
	if (!f->state->sync_settled && !f->primary->report.sync_lost &&
	    f->primary->report.sync_version == f->state->sync_version) {
		trace_add(trace, "synchronous standbys: %s -> confirmed",
		    text);
		decide_command(f, d, CMD_SYNC_DONE, "%s", "");
		d->command.u.sync_done.epoch = f->reign->epoch;
		d->command.u.sync_done.version = f->state->sync_version;
		return true;
	}
	return false;
}

/* The record of this epoch is complete; and in the events it is said. */
static void
end_record(const struct facts *f, struct decision *d)
{
	struct record record = f->reign->record;

	d->command.u.cover_drop.commit_ms = decide_phase_ms(f);
	if (record.cause == CAUSE_FOUNDED || record.commit_ms != MS_UNKNOWN)
		return;
	record.commit_ms = d->command.u.cover_drop.commit_ms;
	record_sentence(&record, state_name(f->reign->primary_id, f->state),
	    d->command.why, sizeof(d->command.why));
}

/*
 * Nothing to drop after a promotion that overrode it: only noted.  What nobody
 * measured when the others were dropped stays unknown.
 */
static bool
is_to_be_noted(const struct facts *f)
{
	return f->reign->lossy &&
	    f->reign->record.commit_ms == MS_UNKNOWN &&
	    decide_phase_ms(f) != MS_UNKNOWN;
}

bool
decide_cover_drop(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	const struct state *state = f->state;
	const struct walsender *ws;
	uint32_t i, hold = 0;

	if ((state->cover_count < 2 && !is_to_be_noted(f)) ||
	    !state->sync_settled ||
	    f->primary == NULL || f->primary->report.sync_version !=
	    state->sync_version)
		return false;
	for (i = 0; i < state->member_count; i++) {
		if (!sync_list_has(&state->sync, state->members[i].id,
			state->members[i].incarnation))
			continue;
		ws = report_stream_to(&f->primary->report, state->members[i].id,
		    state->members[i].incarnation);
		if (ws != NULL && ws->flush.value > f->reign->begin_lsn.value)
			hold++;
	}
	if (hold < state->sync.k && !RULE_OFF("cover-drop"))
		return false;
	trace_add(trace, "epoch %llu has %u synchronous standbys of its own "
	    "and needs %u -> covers of older epochs are dropped",
	    (unsigned long long)f->reign->epoch, hold, state->sync.k);
	decide_command(f, d, CMD_COVER_DROP, "%s", "");
	d->command.u.cover_drop.epoch = f->reign->epoch - 1;
	end_record(f, d);
	return true;
}
