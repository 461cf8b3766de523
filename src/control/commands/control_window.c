/*
 * control_window.c - takes a host's request for its turn, and has the last word
 * before a step of the maintenance window is proposed.
 */
#include <string.h>

#include "../control_forecast.h"
#include "../control_internal.h"
#include "../losses.h"
#include "window/window_keeper.h"
#include "window/window_messages.h"

/* failoverctl repeats its request every second, and the timer every minute. */
#define WISH_MS	  10000
#define REBOOT_MS 100000

/* Of two callers on one host, the one with the greater wish is heard first. */
static void
take_wish(struct window_keeper *keeper, const struct turn_wish *wish,
    monotime_t now)
{
	if (wish->needs_reboot) {
		keeper->reboot_until = monotime_add_ms(now, REBOOT_MS);
		keeper->asked.has_gateway = wish->has_gateway;
	}
	if (wish->ticket != keeper->asked.ticket &&
	    wish->wish <= keeper->asked.wish &&
	    monotime_before(now, keeper->asked_until))
		return;
	keeper->asked.wish = (uint8_t)wish->wish;
	keeper->asked.ticket = wish->ticket;
	keeper->asked.ends_with_boot = wish->ends_with_boot;
	keeper->asked_until = monotime_add_ms(now, WISH_MS);
}

void
control_window_turn(struct request *r)
{
	struct window_keeper *keeper = r->parts->window;
	const struct state *state = &r->local->state;
	const struct window_times times = window_keeper_facts(keeper).times;
	const int64_t now_s = clock_wall_us() / 1000000;
	struct turn_wish wish = turn_wish_read(r->args);
	struct turn_answer answer = { .cluster = r->local->conf.cluster,
		.is_on = window_is_on(state->settings.maintenance_window),
		.is_open = window_is_open(times, clock_wall_us()) };
	struct window_record record;
	const struct window_turn *turn = &record.turn;

	if (wish.wish < WISH_NONE || wish.wish > WISH_FAILED) {
		request_refuse(r, NULL, "this agent does not know that wish");
		return;
	}
	window_read_record(state, &record);
	answer.has_turn = turn->member_id == local_self(r->local);
	answer.failed_node = state_name((uint32_t)record.failed_member_id,
	    state);
	answer.failed_ticket = record.failed_ticket;
	/* Another process than the one that began a turn may end it. */
	if (wish.wish >= WISH_END) {
		wish.ticket = turn->ticket;
		keeper->reboot_until = r->local->now;
	}
	if (wish.wish >= WISH_END && !answer.has_turn)
		keeper->asked.wish = WISH_NONE;
	else if (answer.is_on || wish.wish >= WISH_NOW ||
	    wish.ticket == keeper->asked.ticket)
		take_wish(keeper, &wish, r->local->now);
	if (answer.has_turn && turn->ticket == wish.ticket && !turn->is_taken &&
	    turn->until_s > now_s) {
		answer.maintenance = window_step_args(state,
		    (struct window_step){ .kind = WINDOW_TURN,
			.is_now = turn->is_now != 0,
			.member_id = local_self(r->local) });
		json_object_set_new(answer.maintenance, "for",
		    json_integer(turn->until_s - now_s));
	}
	request_data(r, turn_answer_json(&answer));
	json_decref(answer.maintenance);
}

/* A client of replication connects again, but everything else is a loss. */
static bool
refuses_losses(struct request *r)
{
	const json_t *report = r->losses.report, *item;
	size_t i;

	json_array_foreach(json_object_get(report, "lost"), i, item)
		if (strcmp(json_text(item, "kind"), "replication_client") != 0)
			return !request_refuse(r, NULL,
			    "a change of the primary would lose %s \"%s\"",
			    json_text(item, "kind"), json_text(item, "name"));
	if (report == NULL || losses_in_place(report) ||
	    (json_object_size(json_object_get(report, "omitted")) == 0 &&
		json_text(report, "error")[0] == '\0'))
		return false;
	return !request_refuse(r, NULL,
	    "could not check all that a switchover would lose");
}

bool
request_is_held_by_window(struct request *r)
{
	const json_t *given = json_object_get(r->args, "window");
	const struct window_order order = window_order_read(given);
	const struct window_step step = { .kind = (uint8_t)order.kind,
		.is_now = order.is_now,
		.member_id = (uint32_t)order.member_id };
	struct window_record record;
	struct decide_input input;
	char why[TEXT_MAX_LEN + 1] = "the turn is over";

	if (given == NULL)
		return false;
	coordinator_input(r->coordinator, &input);
	window_read_record(input.state, &record);
	if ((step.kind == WINDOW_TURN && !request_flag_arg(r, "dry_run") &&
		record.turn.member_id != step.member_id) ||
	    window_holds(&input, step, why))
		return !request_refuse(r, NULL, "%s", why);
	return refuses_losses(r);
}
