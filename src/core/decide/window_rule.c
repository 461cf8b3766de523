/*
 * window_rule.c - begins and stops the round of a maintenance window, and begins
 * and ends turns.
 *
 * While a turn lasts, nothing else begins.  Time alone never ends a turn that was
 * taken, because its host may still go down.
 */
#include "core/window_rule.h"

#include <stdlib.h>
#include <string.h>

#include "core/checksum_rule.h"
#include "core/mutant.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "decide_internal.h"

#define KEY	      "round"
#define FIXED_NUMBERS 17
#define NUMBERS	      (FIXED_NUMBERS + 2 * MEMBERS_MAX)
#define TRIES_MAX     2

struct window_round {
	struct facts f;
	const struct window_facts *facts;
	struct window_record record;
	struct window_move *move;
	int64_t now_s;
};

/* The row has these numbers in this order, which is a stored format. */
static void
list_numbers(struct window_record *record, int64_t *numbers[NUMBERS])
{
	struct window_turn *turn = &record->turn;
	int64_t *const first[] = { &record->opens_s, &record->epoch,
		&record->first_job_id, &turn->member_id, &turn->ticket,
		&turn->boot, &turn->until_s, &turn->is_now,
		&turn->ends_with_boot, &turn->is_taken, &turn->is_done };
	int64_t *const last[] = { &record->failed_member_id,
		&record->failed_ticket, &record->checksums.of_all,
		&record->checksums.announced_s, &record->checksums.step,
		&record->checksums.begun_s };

	static_assert(COUNT_OF(first) + COUNT_OF(last) == FIXED_NUMBERS);
	memcpy(numbers, first, sizeof(first));
	numbers += COUNT_OF(first);
	for (size_t i = 0; i < MEMBERS_MAX; i++) {
		*numbers++ = &record->nodes[i].windows;
		*numbers++ = &record->nodes[i].tries;
	}
	memcpy(numbers, last, sizeof(last));
}

void
window_read_record(const struct state *state, struct window_record *record)
{
	int64_t *numbers[NUMBERS];
	struct section_row row;
	char *text = row.value;

	(void)section_find(&state->sections, SECTION_WINDOW, KEY, &row);
	list_numbers(record, numbers);
	for (size_t i = 0; i < NUMBERS; i++)
		*numbers[i] = strtoll(text, &text, 10);
	text = strchr(text, ';');
	shorten_copy(record->stopped, sizeof(record->stopped),
	    text != NULL ? text + 1 : "");
}

/* Stores the record with an event, unless the text is "".  Returns true. */
__attribute__((format(printf, 2, 3))) static bool
store(struct window_round *r, const char *format, ...)
{
	struct command *command = &r->move->command;
	struct section_row *row = &command->u.row;
	int64_t *numbers[NUMBERS];

	command->type = CMD_SECTION;
	*row = (struct section_row){ .tag = SECTION_WINDOW, .key = KEY };
	list_numbers(&r->record, numbers);
	for (size_t i = 0; i < NUMBERS; i++)
		text_append(row->value, sizeof(row->value), "%lld ",
		    (long long)*numbers[i]);
	text_append(row->value, sizeof(row->value), ";%s", r->record.stopped);
	SHORTEN_ARGUMENTS(command->why, sizeof(command->why), format);
	return true;
}

__attribute__((format(printf, 2, 3))) static bool
stop(struct window_round *r, const char *format, ...)
{
	SHORTEN_ARGUMENTS(r->record.stopped, sizeof(r->record.stopped), format);
	return store(r, "the round of the maintenance window has stopped: %s",
	    r->record.stopped);
}

/* ---- a turn ---- */

/* A maintenance that ends at another time than the turn is the operator's. */
static bool
has_own_maintenance(const struct window_turn *turn, const struct member *member)
{
	return member->maintenance_us == turn->until_s * 1000000;
}

static bool
end_turn(struct window_round *r, const struct member *member)
{
	struct command *command = &r->move->command;
	const char *name = state_name((uint32_t)r->record.turn.member_id,
	    r->f.state);

	if (member == NULL || !has_own_maintenance(&r->record.turn, member)) {
		r->record.turn = (struct window_turn){ 0 };
		return store(r, "the turn of %s has ended", name);
	}
	command->type = CMD_MEMBER_MAINTENANCE;
	command->based_on = r->f.state->version;
	command->u.maintenance.id = member->id;
	shorten_format(command->why, sizeof(command->why),
	    "maintenance of %s ended: it is back from its turn", name);
	return true;
}

static bool
follow_turn(struct window_round *r)
{
	struct window_turn *turn = &r->record.turn;
	const uint32_t id = (uint32_t)turn->member_id;
	const struct member *member = state_member(r->f.state, id);
	const struct report_window *host = window_report(r->f.in->view, id);
	const uint8_t wish = host->ticket == turn->ticket ? host->wish :
							    WISH_NONE;
	const bool has_booted = host->is_known && host->boot != turn->boot;
	const bool may_stop = !turn->is_now && r->record.stopped[0] == '\0';

	if (member == NULL)
		return end_turn(r, NULL);
	shorten_format(r->move->held, sizeof(r->move->held),
	    "it is the turn of %s", member->name);
	if (!turn->is_taken && has_own_maintenance(turn, member)) {
		turn->is_taken = true;
		return store(r, "%s", "");
	}
	if (wish == WISH_FAILED && r->record.failed_ticket != turn->ticket) {
		r->record.failed_member_id = id;
		r->record.failed_ticket = turn->ticket;
		if (may_stop)
			return stop(r, "the work on %s has failed",
			    member->name);
		return store(r,
		    "the work on %s has failed, so the hosts that wait for a "
		    "turn are refused",
		    member->name);
	}
	if (!turn->is_taken)
		return (r->now_s > turn->until_s || wish >= WISH_END ||
			   (host->is_known && wish == WISH_NONE)) &&
		    end_turn(r, member);
	if (!turn->is_done &&
	    (wish >= WISH_END ||
		(turn->ends_with_boot &&
		    (has_booted || RULE_OFF("window-awaits-boot"))))) {
		turn->is_done = true;
		return store(r, "%s", "");
	}
	if (turn->is_done && window_is_back(&r->f, member))
		return end_turn(r, member);
	return r->now_s > turn->until_s && may_stop &&
	    !RULE_OFF("window-stops") &&
	    stop(r, "%s did not return from its turn in time", member->name);
}

/* ---- a round ---- */

/* Counts the windows that each patch has seen, and forgets those that are in. */
static bool
keep_count(struct window_round *r, bool is_open)
{
	const struct state *state = r->f.state;
	struct window_record *record = &r->record;
	const bool begins = is_open &&
	    record->opens_s != r->facts->times.opens_s;
	bool has_changed = begins;

	for (uint32_t i = 0; i < state->member_count; i++) {
		const uint32_t id = state->members[i].id;
		struct window_node *node = &record->nodes[i];

		if (window_patch_is_due(r->f.in->view, id))
			node->windows += begins;
		else if (window_report(r->f.in->view, id)->is_known) {
			has_changed = has_changed || node->windows != 0;
			node->windows = 0;
		}
		if (begins)
			node->tries = 0;
	}
	if (begins) {
		record->opens_s = r->facts->times.opens_s;
		record->epoch = (int64_t)r->f.reign->epoch;
		record->first_job_id = state->next_job_id;
		record->stopped[0] = '\0';
	}
	return has_changed &&
	    store(r, "%s", begins ? "the maintenance window has opened" : "");
}

static bool
begin_step(struct window_round *r, struct window_step step)
{
	const struct state *state = r->f.state;
	const struct report_window *host = window_report(r->f.in->view,
	    step.member_id);
	const struct member *member = state_member(state, step.member_id);
	struct window_node *node = &r->record.nodes[member - state->members];
	char text[TEXT_MAX_LEN + 1];

	r->move->step = step;
	window_step_text(r->f.in, step, text);
	if (window_holds(r->f.in, step, r->move->held))
		return false;
	if (!step.is_now && (node->tries >> 2 * step.kind & 3) >= TRIES_MAX &&
	    !RULE_OFF("window-tries-twice"))
		return stop(r, "it has tried twice to %s", text);
	if (!step.is_now)
		node->tries += INT64_C(1) << 2 * step.kind;
	if (step.kind == WINDOW_TURN)
		r->record.turn = (struct window_turn){ step.member_id,
			host->ticket, host->boot,
			r->now_s +
			    state->settings.maintenance_timeout_ms / 1000,
			step.is_now, host->ends_with_boot, false, false };
	r->move->has_step = true;
	return store(r, "%s: going to %s",
	    step.is_now ? "turn --now" : "maintenance window", text);
}

static bool
go_on_with_round(struct window_round *r)
{
	const struct state *state = r->f.state;
	struct window_step steps[WINDOW_STEPS_MAX];
	const unsigned count = window_plan(r->f.in, r->facts, steps);

	if (r->record.stopped[0] != '\0' && !RULE_OFF("window-stops"))
		return false;
	for (uint32_t i = 0; i < state->job_count; i++) {
		const struct job *job = &state->jobs[i];

		if (job->id >= r->record.first_job_id &&
		    job->status == JOB_FAILED &&
		    job->primary != RESTART_CHECKSUMS &&
		    (job->kind == JOB_RESTART || job->kind == JOB_SWITCHOVER))
			return stop(r, "%.*s", (int)strcspn(job->text, "\n"),
			    job->text);
	}
	if (r->now_s + WINDOW_MARGIN_S > r->facts->times.closes_s &&
	    !RULE_OFF("window-closes"))
		return false;
	for (unsigned i = 0; i < count; i++)
		if (!steps[i].is_skipped)
			return begin_step(r, steps[i]);
	return false;
}

/* Only the coordinator gets reports, but a clone and a hand-back depend on this. */
static bool
note_checksums(struct window_round *r)
{
	const uint8_t state = checksum_state_of_all(r->f.in);

	if (state <= CHECKSUMS_UNKNOWN || r->f.phase != REIGN_OPEN ||
	    r->record.checksums.of_all == state ||
	    !checksum_agents_are_ready(r->f.in))
		return false;
	r->record.checksums.of_all = state;
	r->record.checksums.announced_s = 0;
	return store(r, "%s", "");
}

static bool
add_checksums(struct window_round *r, bool is_open)
{
	const struct decide_input *in = r->f.in;
	const struct window_step step = { .kind = WINDOW_CHECKSUMS,
		.member_id = checksum_next_node(in) };
	int64_t *announced_s = &r->record.checksums.announced_s;
	char text[TEXT_MAX_LEN + 1], schedule[SETTING_TEXT_MAX];

	if (step.member_id == 0)
		return false;
	if (checksum_time_of(in->state, step.member_id) ==
		CHECKSUMS_ON_SCHEDULE &&
	    *announced_s == 0) {
		*announced_s = r->now_s;
		return store(r,
		    "%s has no data checksums; at verify_schedule (%s), but "
		    "not "
		    "within the next day, it will switch over to get them",
		    r->f.reign->name,
		    setting_text(setting_named("verify_schedule"),
			&in->state->settings, schedule));
	}
	if (!checksum_is_due(in, &r->record,
		is_open && r->record.stopped[0] == '\0' &&
		    r->now_s + WINDOW_MARGIN_S <= r->facts->times.closes_s,
		step.member_id) ||
	    window_holds(in, step, text))
		return false;
	checksum_note_step(in, &r->record, step.member_id);
	r->move->step = step;
	r->move->has_step = true;
	return store(r, "going to %s", window_step_text(in, step, text));
}

void
window_decide(const struct decide_input *input,
    const struct window_facts *facts, struct window_move *move)
{
	struct window_round r = {
		.facts = facts, .move = move, .now_s = input->time_us / 1000000
	};
	const bool is_open = window_is_open(facts->times, input->time_us);
	struct window_step urgent = { .kind = WINDOW_TURN, .is_now = true };

	memset(move, 0, sizeof(*move));
	move->command.time_us = input->time_us;
	decide_gather_facts(input, &r.f);
	window_read_record(input->state, &r.record);
	if (r.f.reign == NULL || note_checksums(&r))
		return;
	if (r.record.turn.member_id != 0) {
		(void)follow_turn(&r);
		return;
	}
	if (monotime_diff_ms(input->now, input->leader_since) <
		WINDOW_SETTLE_MS ||
	    keep_count(&r, is_open))
		return;
	for (uint32_t i = 0; i < input->state->member_count; i++) {
		const uint32_t id = input->state->members[i].id;

		if (window_report(input->view, id)->wish == WISH_NOW &&
		    liveness_is_reporting(input->state, input->view, id,
			input->now) &&
		    (urgent.member_id == 0 ||
			urgent.member_id == r.f.reign->primary_id))
			urgent.member_id = id;
	}
	if (urgent.member_id != 0)
		(void)begin_step(&r, urgent);
	else if (!is_open || (!go_on_with_round(&r) && move->held[0] == '\0'))
		(void)add_checksums(&r, is_open);
}
