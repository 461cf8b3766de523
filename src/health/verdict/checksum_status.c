/*
 * checksum_status.c - names the nodes without data checksums, and says when
 * they will get them.
 */
#include "consensus/coordinator.h"
#include "core/checksum_rule.h"
#include "health/assess.h"
#include "health/status_warn.h"
#include "lib/agent_parts.h"
#include "window/window_keeper.h"

#define LACKS                                                                  \
	"%s has no data checksums, so damage to its pages can go unnoticed"
#define AT_ONCE FAILOVERCTL("config set add_checksums=at_once")

/* Returns what holds the next step back, or "". */
static const char *
find_obstacle(const struct assessment *s, const struct decide_input *input,
    char text[TEXT_MAX_LEN + 1])
{
	const struct window_step step = { .kind = WINDOW_CHECKSUMS,
		.member_id = s->subject->id };
	const struct window_keeper *keeper = s->parts->window;

	if (window_holds(input, step, text))
		return text;
	return keeper != NULL && keeper->step.kind == step.kind &&
		keeper->step.member_id == step.member_id ?
	    keeper->refusal :
	    "";
}

static void
warn_of_next(struct assessment *s, const struct decide_input *input)
{
	static const char *const times[] = {
		[CHECKSUMS_NOW] = "once the cluster is healthy",
		[CHECKSUMS_IN_WINDOW] = "in the maintenance window",
		[CHECKSUMS_ON_SCHEDULE] =
		    "at verify_schedule, after a day's "
		    "notice",
		[CHECKSUMS_WITH_CONSENT] =
		    "only in a maintenance window or by "
		    "command, because commits lose a "
		    "standby meanwhile"
	};
	const char *name = s->subject->name;
	const enum checksum_time time = checksum_time_of(s->state,
	    s->subject->id);
	const char *how = s->subject->id == s->reign->primary_id ?
	    "by a switchover" :
	    "by a restart";
	char text[TEXT_MAX_LEN + 1];
	const char *obstacle = find_obstacle(s, input, text);

	if (obstacle[0] != '\0' || time == CHECKSUMS_NOW)
		status_warn(s, FINDING_no_checksums,
		    LACKS ". It gets them %s %s%s%s", name, how, times[time],
		    obstacle[0] != '\0' ? "; that waits, because " : "",
		    obstacle);
	else
		status_warn_run(s, FINDING_no_checksums, AT_ONCE,
		    LACKS ". It gets them %s %s", name, how, times[time]);
}

void
checksums_warn(struct assessment *s)
{
	struct decide_input input;
	const bool is_off = s->state->settings.add_checksums ==
	    ADD_CHECKSUMS_OFF;
	bool some_have = false;
	uint32_t next_id;

	if (s->stale)
		return;
	coordinator_input(s->parts->coordinator, &input);
	for (uint32_t i = 0; i < s->state->member_count; i++)
		some_have |= checksum_state_of(&input,
				 s->state->members[i].id) == CHECKSUMS_ON;
	if (is_off && !some_have)
		return;
	next_id = checksum_next_node(&input);
	for (uint32_t i = 0; i < s->state->member_count; i++) {
		const struct member *member = &s->state->members[i];
		const struct hearing *hearing = view_of(s->view, member->id);
		const struct report_checksums *part = hearing != NULL ?
		    &hearing->report.more.checksums :
		    NULL;

		if (part == NULL || part->state != CHECKSUMS_OFF ||
		    member->phase != MEMBER_READY)
			continue;
		s->subject = member;
		if (is_off)
			status_warn(s, FINDING_no_checksums,
			    LACKS
			    ". Other nodes have them, but add_checksums is "
			    "off",
			    member->name);
		else if (part->error[0] != '\0')
			status_warn(s, FINDING_no_checksums,
			    "%s could not get data checksums: %s. After the "
			    "cause is mended, failoverctl agent-restart on its "
			    "host tries again",
			    member->name, part->error);
		else if (member->id == next_id)
			warn_of_next(s, &input);
		else
			status_warn(s, FINDING_no_checksums, LACKS ". %s",
			    member->name,
			    state_data_members(s->state) > 1 ?
				"It gets them in its turn" :
				"It gets them once it has a standby");
	}
	s->subject = NULL;
}
