/*
 * decide_maintenance.c - planned work on nodes: who is worked on, and for how long.
 *
 * Never takes a primary down but by a switchover, and never for longer than
 * was asked for.
 */
#include <stdio.h>

#include "core/corruption.h"
#include "core/damage.h"
#include "decide_maintenance.h"
#include "core/mutant.h"
#include "core/reach.h"
#include "core/sites.h"
#include "core/space.h"
#include "decide_internal.h"

static bool
leaves_no_majority(const struct decide_input *input, bool unknown_stays)
{
	const struct state *state = input->state;
	const struct hearing *hearing = view_of(input->view,
	    state_reign(state)->primary_id);
	uint32_t i, voters = 0, staying = 0;

	if (hearing == NULL || !hearing->report.leaving)
		return false;
	for (i = 0; i < state->member_count; i++) {
		if (!state->members[i].voter)
			continue;
		voters++;
		hearing = view_of(input->view, state->members[i].id);
		if (hearing == NULL)
			staying += unknown_stays;
		else
			staying += !hearing->report.leaving &&
			    liveness_of(state, input->view, hearing->member_id,
			    input->now) != LIVENESS_SILENT;
	}
	return staying < quorum_majority(voters);
}

bool
decide_majority_is_leaving(const struct decide_input *input)
{
	/*
	 * A new coordinator has no reports at first.  A voter that has not
	 * reported yet is assumed to be running until the detect timeout ends.
	 */
	return leaves_no_majority(input, monotime_diff_ms(input->now,
	    input->view->since) < input->state->settings.detect_ms);
}

bool
decide_majority_may_be_leaving(const struct decide_input *input)
{
	return leaves_no_majority(input, false);
}

/* May it lead at all, and is it there to do so? */
static bool
may_succeed(const struct decide_input *input, const struct member *member,
    const struct hearing *hearing)
{
	return member->has_data && member->phase == MEMBER_READY &&
	    !member->no_failover && !member->leaving &&
	    member->apply_delay_ms == 0 && member->maintenance_us == 0 &&
	    hearing != NULL &&
	    member->id != state_reign(input->state)->primary_id &&
	    !hearing->report.leaving && !damage_is_reported(&hearing->report) &&
	    !collation_bars_promotion(input->state, member->id,
	    &hearing->report) &&
	    space_takes_wal(&hearing->report.space[SPACE_WAL],
	    hearing->report.wal_needed) && liveness_of(input->state,
	    input->view, member->id, input->now) <= LIVENESS_LATE &&
	    !decide_majority_is_leaving(input);
}

static bool
is_unreadable(const struct decide_input *input, uint32_t member_id)
{
	const struct hearing *hearing = view_of(input->view, member_id);

	return hearing != NULL && corruption_why_unreadable(input->state,
	    member_id, &hearing->report) != NULL;
}

/* A primary that could go on is not given up for one that answers wrongly. */
static bool
is_worse_than_primary(const struct decide_input *input, uint32_t member_id)
{
	return is_unreadable(input, member_id) && !is_unreadable(input,
	    state_reign(input->state)->primary_id);
}

uint32_t
decide_successor(const struct decide_input *input)
{
	const struct state *state = input->state;
	const struct hearing *hearing;
	uint32_t i, best = 0;
	unsigned flaws, best_flaws = 0;
	lsn_t most = { 0 };

	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		hearing = view_of(input->view, member->id);
		if (!may_succeed(input, member, hearing) ||
		    !hearing->report.receiver_streaming)
			continue;
		flaws = hearing->report.more.differences.epoch != 0;
		if (!site_has(sites_of_primary(state), member) &&
		    !RULE_OFF("successor-in-site"))
			flaws += 2;
		/* One that is paused may have much to replay first. */
		if (hearing->report.replay_paused != REPLAY_GOES_ON)
			flaws += 4;
		if (is_unreadable(input, member->id))
			flaws += 8;
		if (!reach_is_settled(state, input->view, member->id,
		    input->now) && !RULE_OFF("successor-reached"))
			flaws += 16;
		/* One that has just started may be as unreachable as before. */
		flaws = 2 * flaws + (!reach_port_answers(state, input->view,
		    member->id, input->now) && !RULE_OFF("successor-reached"));
		/* Among equals, one without a lasting backlog is ready sooner. */
		flaws = 2 * flaws +
		    (hearing->replay_ms >= state->settings.detect_ms);
		if (best == 0 || flaws < best_flaws || (flaws == best_flaws &&
		    hearing->report.receive_lsn.value > most.value)) {
			best = member->id;
			best_flaws = flaws;
			most = hearing->report.receive_lsn;
		}
	}
	return best;
}

uint32_t
decide_planned_successor(const struct decide_input *input)
{
	const uint32_t id = decide_successor(input);

	return id != 0 && !reach_refuses_unlike_primary(input->state,
	    input->view, id) && !is_worse_than_primary(input, id) ? id : 0;
}

uint32_t
decide_heir(const struct decide_input *input, lsn_t end)
{
	const struct state *state = input->state;
	const char *site = sites_of_primary(state);
	uint32_t i, best = 0;

	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];
		const struct hearing *hearing = view_of(input->view,
		    member->id);
		const struct report *report;

		if (!may_succeed(input, member, hearing) ||
		    is_worse_than_primary(input, member->id))
			continue;
		report = &hearing->report;
		if (report->pg_state != PG_RUNNING ||
		    report->replay_paused != REPLAY_GOES_ON ||
		    report->timeline != state_reign(state)->timeline ||
		    lsn_max(report->receive_lsn, report->replay_lsn).value <
		    end.value)
			continue;
		if (best == 0 || (reach_is_settled(state, input->view,
		    member->id, input->now) && (site_has(site, member) ||
		    !site_has(site, state_member(state, best)))))
			best = member->id;
	}
	return best;
}

bool
decide_begin_switchover(const struct facts *f, struct decision *d,
    uint32_t target, const char *what_for)
{
	const char *from = state_name(f->reign->primary_id, f->state);
	const char *to = state_name(target, f->state);

	decide_command(f, d, CMD_JOB_START, "switchover from %s to %s started: "
	    "%s", from, to, what_for);
	d->command.based_on = 0;
	d->command.u.job.kind = JOB_SWITCHOVER;
	d->command.u.job.step = JOB_STEP_PREPARE;
	d->command.u.job.member_id = target;
	snprintf(d->command.u.job.text, sizeof(d->command.u.job.text),
	    "running checkpoints on %s and %s", from, to);
	return true;
}

static bool
end_maintenance(const struct facts *f, struct decision *d,
    const struct member *member, const char *why)
{
	decide_command(f, d, CMD_MEMBER_MAINTENANCE, "maintenance of %s ended: "
	    "%s", member->name, why);
	d->command.u.maintenance.id = member->id;
	return true;
}

/*
 * A primary hands over first.  Whoever could take over may not have been heard
 * yet, but is not waited for: nobody expects a switchover hours later.
 */
static bool
free_primary(const struct facts *f, struct decision *d,
    const struct member *member, struct trace *trace)
{
	uint32_t target = decide_planned_successor(f->in);

	if (state_running_job(f->state, 0) != NULL)
		return false;
	if (target != 0) {
		trace_add(trace, "%s is entering maintenance -> switchover to "
		    "%s",
		    member->name, state_name(target, f->state));
		return decide_begin_switchover(f, d, target, "maintenance");
	}
	if (monotime_diff_ms(f->in->now, f->in->leader_since) <
	    f->state->settings.hang_ms)
		return false;
	trace_add(trace, "%s is entering maintenance, but no standby can take "
	    "over -> maintenance is cancelled", member->name);
	return end_maintenance(f, d, member, "it is the primary, and no "
	    "standby can take over");
}

bool
decide_maintenance(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	const struct state *state = f->state;
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (member->maintenance_us == 0)
			continue;
		if (f->in->time_us >= member->maintenance_us) {
			trace_add(trace, "maintenance of %s has expired",
			    member->name);
			return end_maintenance(f, d, member, "the time limit "
			    "was reached");
		}
		if (f->phase == REIGN_OPEN &&
		    member->id == f->reign->primary_id &&
		    free_primary(f, d, member, trace))
			return true;
	}
	return false;
}
