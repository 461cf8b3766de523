/*
 * way_back.c - finds out which members can still start the database that the
 * cluster has left, and whether any can serve the present one.
 */
#include "database_internal.h"

#include "core/mutant.h"

const struct report_way_back *
way_back_report(const struct decide_input *in, const struct member *member)
{
	const struct hearing *hearing = view_of(in->view, member->id);

	return hearing != NULL &&
		liveness_is_reporting(in->state, in->view, member->id,
		    in->now) &&
		hearing->report.incarnation == member->incarnation &&
		hearing->report.more.way_back.applied_index != 0 ?
	    &hearing->report.more.way_back :
	    NULL;
}

const struct member *
way_back_find(const struct decide_input *in)
{
	const struct member *best = NULL;
	struct position best_end = { 0 };

	for (uint32_t i = 0; i < in->state->member_count; i++) {
		const struct member *member = &in->state->members[i];
		const struct report_way_back *report = way_back_report(in,
		    member);
		struct position end;

		if (report == NULL || report->error[0] != '\0')
			continue;
		if (member->kept)
			return member;
		/* Timelines ascend as epochs do. */
		end = (struct position){ report->timeline, report->lsn };
		if (position_compare(end, best_end) > 0) {
			best = member;
			best_end = end;
		}
	}
	return best;
}

uint32_t
way_back_major(const struct decide_input *in, const struct member *member)
{
	const struct report_way_back *report = way_back_report(in, member);

	return report != NULL &&
		report->system_identifier == in->state->system_identifier ?
	    in->state->pg_major :
	    in->state->upgrade.previous.major;
}

bool
way_back_may_serve(const struct decide_input *in, const struct member *member)
{
	const struct state *state = in->state;
	const struct hearing *hearing = view_of(in->view, member->id);
	const struct report *report;
	monotime_t since = in->phase_since;

	if (!member->has_data || member->phase != MEMBER_READY)
		return false;
	if (hearing == NULL)
		return monotime_diff_ms(in->now, in->view->since) <
		    state->settings.detect_ms;
	if (!liveness_is_reporting(state, in->view, member->id, in->now))
		return false;
	report = &hearing->report;
	if (report->pg_state == PG_RUNNING ||
	    report->incarnation != member->incarnation)
		return true;
	if ((member->reclone != 0 && way_back_report(in, member) != NULL) ||
	    report->more.copy == COPY_BROKEN)
		return false;
	if (state_phase(state) == REIGN_OPEN)
		since = member->id == state_reign(state)->primary_id ?
		    hearing->idle_since :
		    hearing->unhealthy_since;
	return monotime_is_never(since) ||
	    monotime_diff_ms(in->now, since) <
	    state->settings.promote_timeout_ms;
}

bool
way_back_is_needed(const struct decide_input *in)
{
	for (uint32_t i = 0; i < in->state->member_count; i++)
		if (way_back_may_serve(in, &in->state->members[i]) &&
		    !RULE_OFF("rollback-undone-in-need"))
			return false;
	return true;
}
