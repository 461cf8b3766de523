/*
 * window_status.c - the findings of the maintenance window, and its part of status.
 */
#include "consensus/coordinator.h"
#include "core/shorten.h"
#include "health/assess.h"
#include "health/status_warn.h"
#include "lib/clock.h"
#include "lib/json_text.h"
#include "window/window_keeper.h"

#define COPIES_MS 30000

static void
warn_of_node(struct assessment *s, const struct window_record *record,
    uint32_t i)
{
	const struct window_keeper *keeper = s->parts->window;
	const struct window_times times = window_keeper_facts(keeper).times;
	const uint32_t id = s->subject->id;
	const int64_t windows = record->nodes[i].windows -
	    (window_is_open(times, clock_wall_us()) &&
		record->opens_s == times.opens_s);
	const char *name = s->subject->name;

	if (record->turn.member_id == id &&
	    clock_wall_us() / 1000000 > record->turn.until_s)
		status_warn(s, FINDING_turn_overdue,
		    "%s has not returned from its turn, so no other node gets "
		    "one; if its work is over, run failoverctl turn end on its "
		    "host",
		    name);
	if (window_report(s->view, id)->lacks_zone)
		status_warn(s, FINDING_window_stopped,
		    "%s does not know the time zone of maintenance_window; "
		    "install the package tzdata there",
		    name);
	if (times.opens_s != 0 && windows >= 2 &&
	    window_patch_is_due(s->view, id))
		status_warn(s, FINDING_patch_overdue,
		    "%s has waited for a %s through %lld maintenance "
		    "windows%s%s",
		    name,
		    window_report(s->view, id)->needs_reboot ? "reboot" :
							       "restart",
		    (long long)windows, keeper->refusal[0] != '\0' ? ": " : "",
		    keeper->refusal);
}

void
window_warn(struct assessment *s)
{
	const struct window_keeper *keeper = s->parts->window;
	const bool is_on = window_is_on(s->state->settings.maintenance_window);
	bool is_due = s->state->settings.maintenance_drill;
	struct window_record record;

	if (s->stale || keeper == NULL)
		return;
	window_read_record(s->state, &record);
	for (uint32_t i = 0; i < s->state->member_count; i++) {
		s->subject = &s->state->members[i];
		warn_of_node(s, &record, i);
		is_due = is_due || window_patch_is_due(s->view, s->subject->id);
	}
	s->subject = NULL;
	if (is_on && is_due && record.stopped[0] != '\0')
		status_warn(s, FINDING_window_stopped,
		    "the round of the last maintenance window has stopped: %s",
		    record.stopped);
}

/* Lists the steps that are left.  "held" says what is in the way of the first. */
static json_t *
plan_json(const struct assessment *s, const struct window_facts *facts,
    char held[TEXT_MAX_LEN + 1])
{
	struct window_step steps[WINDOW_STEPS_MAX];
	struct decide_input input;
	json_t *plan = json_array();
	unsigned count;

	coordinator_input(s->parts->coordinator, &input);
	count = window_plan(&input, facts, steps);
	for (unsigned i = 0; i < count; i++)
		json_array_append_new(plan,
		    json_message(window_step_text(&input, steps[i], held)));
	if (count > 0 && !window_holds(&input, steps[0], held))
		shorten_copy(held, TEXT_MAX_LEN + 1, s->parts->window->refusal);
	if (!window_is_open(facts->times, input.time_us))
		return plan;
	for (unsigned i = 0; i < count && held[0] == '\0'; i++)
		if (steps[i].is_skipped &&
		    window_report(s->view, steps[i].member_id)->wish ==
			WISH_NONE)
			shorten_format(held, TEXT_MAX_LEN + 1,
			    "%s has not asked for its reboot; run \"journalctl "
			    "-u failoverd-reboot\" there",
			    state_name(steps[i].member_id, s->state));
	return plan;
}

json_t *
window_status_json(const struct assessment *s)
{
	const struct window_keeper *keeper = s->parts->window;
	const char *setting = s->state->settings.maintenance_window;
	const bool is_on = window_is_on(setting);
	char held[TEXT_MAX_LEN + 1] = "";
	struct window_record record;
	struct window_facts facts;
	json_t *plan;
	uint32_t turn_id;

	if (keeper == NULL || (!is_on && (s->stale || keeper->held[0] == '\0')))
		return NULL;
	facts = window_keeper_facts(keeper);
	window_read_record(s->state, &record);
	turn_id = (uint32_t)record.turn.member_id;
	plan = is_on && !s->stale ? plan_json(s, &facts, held) : NULL;
	if (!s->stale && keeper->held[0] != '\0')
		shorten_copy(held, sizeof(held), keeper->held);
	if (record.opens_s != facts.times.opens_s)
		record.stopped[0] = '\0';
	return json_pack("{s:s,s:o,s:o,s:b,s:o?,s:s?,s:o,s:o}", "setting",
	    is_on ? setting : "off", "opens",
	    json_known((uint64_t)facts.times.opens_s, 0), "closes",
	    json_known((uint64_t)facts.times.closes_s, 0), "open",
	    window_is_open(facts.times, clock_wall_us()), "steps", plan, "turn",
	    turn_id != 0 ? state_name(turn_id, s->state) : NULL, "held",
	    json_message_or_null(held), "stopped",
	    json_message_or_null(record.stopped));
}

/*
 * A primary that runs old programs may be unable to load the new output plugin.  Its
 * consumers then cannot go on, and no standby gets a copy of their slots until that
 * primary is restarted.  The forecast of each step still protects the slots.
 */
static bool
awaits_copies_in_vain(const struct window_keeper *keeper,
    const struct assessment *s)
{
	WARNING_EACH(s, one)
		if (one->severity >= SEVERITY_DEGRADED &&
		    one->id != CHECK_LOGICAL)
			return false;
	return s->warning_count > 0 &&
	    window_report(s->view, s->reign->primary_id)->server_is_old &&
	    monotime_diff_ms(s->local->now, keeper->step_due_since) >=
	    COPIES_MS;
}

bool
window_finds_health(const struct window_keeper *keeper)
{
	struct assessment s;
	const bool is_well = assess_cluster(keeper->parts, &s) &&
	    (s.health == HEALTH_HEALTHY || awaits_copies_in_vain(keeper, &s));

	assessment_free(&s);
	return is_well;
}
