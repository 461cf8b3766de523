/*
 * window_steps.c - the steps of a maintenance window, and what holds each back.
 */

#include "core/forecast_change.h"
#include "core/mutant.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "core/window_rule.h"
#include "decide_internal.h"

const struct report_window *
window_report(const struct view *view, uint32_t member_id)
{
	static const struct report_window unknown;
	const struct hearing *hearing = view_of(view, member_id);

	return hearing != NULL ? &hearing->report.more.window : &unknown;
}

bool
window_patch_is_due(const struct view *view, uint32_t member_id)
{
	const struct report_window *host = window_report(view, member_id);

	return host->agent_is_old || host->server_is_old || host->needs_reboot;
}

static bool
has_pending(const struct decide_input *in, uint32_t member_id)
{
	const struct hearing *hearing = view_of(in->view, member_id);

	return hearing != NULL && hearing->report.pending_restart;
}

/* ---- the plan ---- */

static bool
spares_gateway(const struct decide_input *in, uint32_t member_id)
{
	return window_report(in->view, member_id)->has_gateway &&
	    !in->state->settings.maintenance_gateways &&
	    !RULE_OFF("window-spares-gateway");
}

static bool
offers_turn(const struct decide_input *in, const struct window_facts *facts,
    uint32_t member_id)
{
	return window_report(in->view, member_id)->wish == WISH_WINDOW &&
	    !spares_gateway(in, member_id) &&
	    (member_id != state_reign(in->state)->primary_id ||
		!facts->primary_is_refused);
}

static bool
is_due(const struct decide_input *in, const struct window_facts *facts,
    uint8_t kind, uint32_t id)
{
	const struct report_window *host = window_report(in->view, id);
	const bool takes_settings = in->state->settings.maintenance_pending;
	const bool has_turn = offers_turn(in, facts, id);
	struct window_record record;

	switch (kind) {
	case WINDOW_AGENT:
		return host->agent_is_old;
	case WINDOW_TURN:
		return host->needs_reboot || host->wish == WISH_WINDOW;
	case WINDOW_RESTART:
		return host->server_is_old && !has_turn &&
		    !(takes_settings && has_pending(in, id));
	case WINDOW_SETTINGS:
		for (uint32_t i = 0; i < in->state->member_count; i++)
			if (has_pending(in, in->state->members[i].id))
				return takes_settings;
		return false;
	default:
		window_read_record(in->state, &record);
		return in->state->settings.maintenance_drill && !has_turn &&
		    !host->server_is_old && state_data_members(in->state) > 1 &&
		    (record.opens_s != facts->times.opens_s ||
			(uint64_t)record.epoch ==
			    state_reign(in->state)->epoch);
	}
}

unsigned
window_plan(const struct decide_input *input, const struct window_facts *facts,
    struct window_step steps[WINDOW_STEPS_MAX])
{
	/* The primary is last, so that a round needs only one switchover. */
	static const struct {
		uint8_t kind;
		bool of_primary;
	} order[] = { { WINDOW_AGENT, false }, { WINDOW_AGENT, true },
		{ WINDOW_TURN, false }, { WINDOW_RESTART, false },
		{ WINDOW_SETTINGS, true }, { WINDOW_TURN, true },
		{ WINDOW_RESTART, true }, { WINDOW_DRILL, true } };
	const struct state *state = input->state;
	const struct reign *reign = state_reign(state);
	unsigned count = 0;

	for (size_t row = 0; reign != NULL && row < COUNT_OF(order); row++)
		for (uint32_t i = 0; i < state->member_count; i++) {
			const uint32_t id = state->members[i].id;
			const uint8_t kind = order[row].kind;
			const bool is_last = (id == reign->primary_id) !=
			    RULE_OFF("window-primary-last");

			if (is_last != order[row].of_primary ||
			    !is_due(input, facts, kind, id))
				continue;
			steps[count++] = (struct window_step){ .kind = kind,
				.member_id = id,
				.is_skipped = kind == WINDOW_TURN &&
				    !offers_turn(input, facts, id) };
		}
	return count;
}

char *
window_step_text(const struct decide_input *input, struct window_step step,
    char text[TEXT_MAX_LEN + 1])
{
	static const char *const texts[] = {
		[WINDOW_AGENT] = "restart the agent of ",
		[WINDOW_TURN] = "give a turn to ",
		[WINDOW_RESTART] = "restart PostgreSQL on ",
		[WINDOW_SETTINGS] =
		    "apply pending settings by a rolling restart",
		[WINDOW_DRILL] = "switch over, as a drill, from ",
		[WINDOW_CHECKSUMS] = "add data checksums to "
	};
	/* The timer that reboots a host never asks with --now. */
	const bool is_turn = step.kind == WINDOW_TURN && !step.is_now;
	const uint32_t id = step.member_id;

	if (step.kind == WINDOW_CHECKSUMS &&
	    id == state_reign(input->state)->primary_id) {
		shorten_format(text, TEXT_MAX_LEN + 1,
		    "switch over from %s, so that it can get data checksums",
		    state_name(id, input->state));
		return text;
	}
	shorten_format(text, TEXT_MAX_LEN + 1, "%s%s%s",
	    is_turn && window_report(input->view, id)->needs_reboot ?
		"reboot " :
		texts[step.kind],
	    step.kind != WINDOW_SETTINGS ? state_name(id, input->state) : "",
	    is_turn && spares_gateway(input, id) ?
		" only with maintenance_gateways=on, because it runs a "
		"gateway" :
		"");
	return text;
}

/* ---- what holds a step back ---- */

static const char *
find_other_work(const struct facts *f)
{
	const struct state *state = f->state;

	if (f->phase != REIGN_OPEN)
		return "failoverd manages no primary at the moment";
	if (f->paused)
		return "the cluster is paused";
	if (state_running_job(state, 0) != NULL)
		return "a job is running";
	for (unsigned i = 0; i < REPOSITORIES_MAX; i++)
		if (state->repositories[i].run.backup_job != 0)
			return "a backup or its test is running";
	if (state->restore.step != RESTORE_NONE)
		return "there is a restored copy";
	return state_kept_member(state) != NULL ? "an upgrade is not finished" :
						  NULL;
}

static const char *
find_unrest(const struct facts *f, const struct member *member)
{
	const struct report_window *host = window_report(f->in->view,
	    member->id);

	if (member->phase != MEMBER_READY || member->leaving)
		return "is being added or removed";
	if (member->maintenance_us != 0)
		return "is in maintenance";
	if (!window_is_back(f, member) ||
	    (member->has_data && member->apply_delay_ms == 0 &&
		member->id != f->reign->primary_id &&
		!decide_has_streamed_long(f, member)))
		return "is down, or has only just come back";
	if (!host->is_known)
		return "has an agent that has just started";
	return host->is_installing ? "is installing packages" : NULL;
}

bool
window_is_back(const struct facts *f, const struct member *member)
{
	return decide_is_fresh(f, member->id) &&
	    !view_of(f->in->view, member->id)->report.leaving &&
	    (!member->has_data || decide_is_back(f, member));
}

/* The member must be reporting. */
static const char *
find_risk(const struct facts *f, struct window_step step,
    const struct member *member)
{
	const struct report *report = &view_of(f->in->view, member->id)->report;

	/* An operator may upgrade the standbys, as failover-upgrade(7) says. */
	if (step.kind == WINDOW_AGENT ||
	    (step.is_now && step.member_id != f->reign->primary_id))
		return NULL;
	if ((report->more.window.has_new_libc ||
		report->more.libraries.collations[0] != '\0') &&
	    !RULE_OFF("window-keeps-collations"))
		return "has a new library that may sort text in another order; "
		       "see failover-upgrade(7)";
	if (member->id == step.member_id && report->pending_restart &&
	    !step.is_now && !f->state->settings.maintenance_pending)
		return "has pending settings that its restart would apply, but "
		       "maintenance_pending is off";
	return NULL;
}

/* The request for a turn's maintenance makes this forecast by itself. */
static bool
stops_writes(const struct facts *f, struct window_step step,
    const struct member *member, char why[TEXT_MAX_LEN + 1])
{
	const struct command command = { .type = CMD_MEMBER_MAINTENANCE,
		.u.maintenance = { member->id, INT64_MAX } };
	struct consequence consequence;

	if (step.kind <= WINDOW_TURN || !member->has_data ||
	    (step.kind != WINDOW_SETTINGS && member->id != step.member_id) ||
	    /* Without a successor, the primary is restarted in place. */
	    (member->id == f->reign->primary_id &&
		decide_planned_successor(f->in) == 0))
		return false;
	forecast_change(f->in, &(struct change){ .command = &command },
	    &consequence);
	shorten_copy(why, TEXT_MAX_LEN + 1, consequence.text);
	return consequence.harm != HARM_NONE && !RULE_OFF("window-forecast");
}

bool
window_holds(const struct decide_input *input, struct window_step step,
    char why[TEXT_MAX_LEN + 1])
{
	const struct state *state = input->state;
	const char *text;
	struct facts f;

	decide_gather_facts(input, &f);
	if ((text = find_other_work(&f)) != NULL && !RULE_OFF("window-alone")) {
		shorten_copy(why, TEXT_MAX_LEN + 1, text);
		return true;
	}
	for (uint32_t i = 0; i < state->member_count; i++)
		if (((text = find_unrest(&f, &state->members[i])) != NULL ||
			(text = find_risk(&f, step, &state->members[i])) !=
			    NULL) &&
		    !RULE_OFF("window-all-well")) {
			shorten_format(why, TEXT_MAX_LEN + 1, "%s %s",
			    state->members[i].name, text);
			return true;
		}
	for (uint32_t i = 0; i < state->member_count; i++)
		if (stops_writes(&f, step, &state->members[i], why))
			return true;
	shorten_copy(why, TEXT_MAX_LEN + 1,
	    decide_sync_stands(&f) ? "" :
				     "the synchronous standbys are changing");
	return why[0] != '\0' && !RULE_OFF("window-all-well");
}
