/*
 * checksum_rule.c - takes the nodes without data checksums in turn.
 *
 * The work can take hours.  It never takes the last standby from the commits unless
 * the operator has allowed that, and it gives way to everything else.
 */
#include "core/checksum_rule.h"

#include "core/durability.h"
#include "core/mutant.h"
#include "core/remedy.h"
#include "core/schedule.h"
#include "core/sites.h"
#include "decide_internal.h"

uint8_t
checksum_state_of(const struct decide_input *input, uint32_t member_id)
{
	const struct hearing *hearing = view_of(input->view, member_id);

	return hearing != NULL ? hearing->report.more.checksums.state :
				 CHECKSUMS_UNREPORTED;
}

uint8_t
checksum_state_of_all(const struct decide_input *input)
{
	uint8_t all = CHECKSUMS_ON;

	for (uint32_t i = 0; i < input->state->member_count; i++) {
		const struct member *member = &input->state->members[i];
		const uint8_t own = checksum_state_of(input, member->id);

		if (own == CHECKSUMS_OFF && !RULE_OFF("checksums-not-mixed"))
			return CHECKSUMS_OFF;
		if (member->has_data && own != CHECKSUMS_ON)
			all = CHECKSUMS_UNKNOWN;
	}
	return all;
}

bool
checksum_agents_are_ready(const struct decide_input *input)
{
	for (uint32_t i = 0; i < input->state->member_count; i++)
		if (checksum_state_of(input, input->state->members[i].id) ==
		    CHECKSUMS_UNREPORTED)
			return false;
	return true;
}

/* An unnoticed bad page and its clone would outvote a sound primary. */
bool
checksum_allows_clone(const struct report *standby)
{
	return standby->more.checksums.state != CHECKSUMS_OFF ||
	    RULE_OFF("checksums-clone-source");
}

uint32_t
checksum_next_node(const struct decide_input *input)
{
	const struct state *state = input->state;
	const struct reign *reign = state_reign(state);
	uint32_t standby_id = 0;
	bool primary_lacks = false, standby_lacks = false;

	if (reign == NULL ||
	    state->settings.add_checksums == ADD_CHECKSUMS_OFF ||
	    !checksum_agents_are_ready(input))
		return 0;
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];
		const struct report_checksums *part =
		    &view_of(input->view, member->id)->report.more.checksums;

		if (member->has_data && part->state == CHECKSUMS_UNKNOWN)
			return 0;
		if (part->state != CHECKSUMS_OFF)
			continue;
		primary_lacks |= member->id == reign->primary_id;
		standby_lacks |= member->id != reign->primary_id;
		if (member->id != reign->primary_id && standby_id == 0 &&
		    part->error[0] == '\0')
			standby_id = member->id;
	}
	if (standby_lacks && !RULE_OFF("checksums-primary-last"))
		return standby_id;
	return primary_lacks && state_data_members(state) > 1 ?
	    reign->primary_id :
	    standby_id;
}

static bool
may_acknowledge(const struct state *state, const struct member *member)
{
	return member->has_data && member->phase == MEMBER_READY &&
	    member->id != state_reign(state)->primary_id &&
	    decide_may_acknowledge(member) &&
	    sites_prefer_to_list(state, member);
}

bool
checksum_can_spare(const struct state *state, uint32_t member_id)
{
	/* The primary's successor will acknowledge no more. */
	int64_t others = member_id == state_reign(state)->primary_id ? -1 : 0;

	for (uint32_t i = 0; i < state->member_count; i++)
		others += state->members[i].id != member_id &&
		    may_acknowledge(state, &state->members[i]);
	return others >= state->settings.sync_standbys ||
	    RULE_OFF("checksums-spare-standby");
}

enum checksum_time
checksum_time_of(const struct state *state, uint32_t member_id)
{
	const bool is_primary = member_id == state_reign(state)->primary_id;
	const bool can_spare = checksum_can_spare(state, member_id);

	if (state->settings.add_checksums == ADD_CHECKSUMS_AT_ONCE ||
	    (can_spare && !is_primary))
		return CHECKSUMS_NOW;
	if (window_is_on(state->settings.maintenance_window))
		return CHECKSUMS_IN_WINDOW;
	return can_spare ? CHECKSUMS_ON_SCHEDULE : CHECKSUMS_WITH_CONSENT;
}

static bool
is_on_schedule(const struct decide_input *input, int64_t announced_s)
{
	struct schedule schedule = { 0 };
	char text[SETTING_TEXT_MAX];
	int64_t last_s;

	(void)schedule_parse(setting_text(setting_named("verify_schedule"),
				 &input->state->settings, text),
	    &schedule);
	last_s = schedule_last_us(schedule, input->time_us, input->zone_s) /
	    1000000;
	return announced_s != 0 && last_s >= announced_s + CHECKSUM_NOTICE_S &&
	    input->time_us / 1000000 < last_s + CHECKSUM_SCHEDULE_S;
}

/* A node has one step as the primary, and another as a standby. */
static int64_t
step_number(const struct state *state, uint32_t member_id)
{
	return 2 * (int64_t)member_id +
	    (member_id == state_reign(state)->primary_id);
}

bool
checksum_is_due(const struct decide_input *input,
    const struct window_record *record, bool is_window_open, uint32_t member_id)
{
	const int64_t since_s = input->time_us / 1000000 -
	    record->checksums.begun_s;

	if (record->checksums.step == step_number(input->state, member_id) &&
	    since_s >= 0 && since_s < CHECKSUM_AGAIN_S)
		return false;
	switch (checksum_time_of(input->state, member_id)) {
	case CHECKSUMS_NOW:
		return true;
	case CHECKSUMS_IN_WINDOW:
		return is_window_open;
	case CHECKSUMS_ON_SCHEDULE:
		return is_on_schedule(input, record->checksums.announced_s);
	default:
		return false;
	}
}

void
checksum_note_step(const struct decide_input *input,
    struct window_record *record, uint32_t member_id)
{
	record->checksums.step = step_number(input->state, member_id);
	record->checksums.begun_s = input->time_us / 1000000;
}

/* ---- the job ---- */

static bool
is_needed(const struct facts *f, const struct job *job)
{
	int64_t streaming = 0, away = 0;

	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];
		const struct hearing *hearing = view_of(f->in->view,
		    member->id);

		if (member->maintenance_us != 0 ||
		    (hearing != NULL && member->id != job->member_id &&
			hearing->report.more.remedy.trouble != TROUBLE_NONE))
			return true;
		if (member->id == job->member_id ||
		    !may_acknowledge(f->state, member))
			continue;
		/* A new coordinator has not heard of anybody yet. */
		if (decide_is_back(f, member) ||
		    (hearing == NULL &&
			liveness_of(f->state, f->in->view, member->id,
			    f->in->now) != LIVENESS_SILENT))
			streaming++;
		else
			away++;
	}
	if (durability_in_force(f->state) == DURABILITY_REQUIRED &&
	    streaming < durability_fewest_standbys(f->state))
		return true;
	return (away > 0 || !job->alone) &&
	    streaming < f->state->settings.sync_standbys;
}

const char *
decide_why_checksums_stop(const struct facts *f, const struct job *job)
{
	const struct hearing *hearing = view_of(f->in->view, job->member_id);

	if (job->epoch != f->reign->epoch)
		return "the primary has changed";
	if (f->state->settings.add_checksums == ADD_CHECKSUMS_OFF)
		return "add_checksums is off";
	if (f->paused)
		return "the cluster is paused";
	if (f->scheduled != NULL && f->scheduled->at_us <= f->in->time_us)
		return "a scheduled job is due";
	if (is_needed(f, job) && !RULE_OFF("checksums-give-way"))
		return "the cluster needs the node";
	if (liveness_of(f->state, f->in->view, job->member_id, f->in->now) ==
	    LIVENESS_SILENT)
		return "its agent is not reporting";
	for (unsigned i = 0; hearing != NULL && i < SPACE_COUNT; i++)
		if (hearing->report.space[i].level == SPACE_STUCK)
			return "one of its disks does not respond";
	if (hearing != NULL && job->step == JOB_STEP_DOWN &&
	    decide_step_result(f, job, job->member_id) == ORDER_FAILED)
		return hearing->report.more.checksums.error;
	return NULL;
}
