/*
 * window_keeper.c - reports what is due on this host, and on the coordinator
 * carries out the steps of the maintenance window.
 *
 * A step is first tried as a dry run, then recorded in the log, and then begun.
 * Nothing that this file remembers is needed by the next coordinator.
 */
#include "window/window_keeper.h"

#include <string.h>

#include "consensus/coordinator.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "execute/server.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "net/control.h"
#include "outages/outage_keeper.h"
#include "window/window_messages.h"

#define LOOK_MS	   3000
#define STALE_MS   30000
#define DECIDE_MS  500
#define REFUSED_MS 30000

/* ---- this host ---- */

static bool
has_looked(const struct window_keeper *keeper)
{
	return strcmp(keeper->look.setting,
		   keeper->parts->local->state.settings.maintenance_window) ==
	    0;
}

static void
look_done(void *job, const char *error)
{
	const struct window_look *look = job;

	if (error == NULL)
		look->keeper->look = *look;
	else if (look->keeper->looks.error_is_new)
		log_info("check", "could not look for old programs: %s", error);
}

static void
look_at_host(struct window_keeper *keeper)
{
	const struct server *server = keeper->parts->server;
	const struct local *local = keeper->parts->local;
	const char *setting = local->state.settings.maintenance_window;
	struct window_look look;

	if (!window_is_on(setting) ||
	    !background_is_due(&keeper->looks, local->now,
		has_looked(keeper) ? LOOK_MS : DECIDE_MS))
		return;
	look = keeper->look;
	look.keeper = keeper;
	if (!has_looked(keeper))
		look.hour = 0;
	memcpy(look.setting, setting, sizeof(look.setting));
	if (look.postmaster != server_postmaster(server))
		look.libc_inode = 0;
	look.postmaster = server_postmaster(server);
	look.pg = server->pg;
	background_start(local->loop, &keeper->looks, WORKERS_INSPECT,
	    window_look_run, look_done, &look, sizeof(look));
}

void
window_keeper_fill_report(const struct window_keeper *keeper,
    struct report *report)
{
	const struct local *local = keeper->parts->local;
	const bool is_on =
	    window_is_on(local->state.settings.maintenance_window);
	const bool is_current = is_on &&
	    keeper->look.postmaster ==
		server_postmaster(keeper->parts->server) &&
	    background_age_ms(&keeper->looks, local->now) < STALE_MS;
	struct report_window *host = &report->more.window;

	*host = is_current ? keeper->look.host : (struct report_window){ 0 };
	host->is_known = (is_current || !is_on) &&
	    !monotime_is_never(keeper->begun) &&
	    monotime_diff_ms(local->now, keeper->begun) >= WINDOW_SETTLE_MS;
	host->boot = (int64_t)(fnv_add_text(FNV_BEGIN,
				   keeper->parts->outages->boot_id) >>
	    1);
	host->needs_reboot = monotime_before(local->now, keeper->reboot_until);
	host->has_gateway = host->needs_reboot && keeper->asked.has_gateway;
	if (!monotime_before(local->now, keeper->asked_until))
		return;
	host->wish = keeper->asked.wish;
	host->ticket = keeper->asked.ticket;
	host->ends_with_boot = keeper->asked.ends_with_boot;
}

struct window_facts
window_keeper_facts(const struct window_keeper *keeper)
{
	struct window_facts facts = {
		.primary_is_refused = monotime_before(keeper->parts->local->now,
		    keeper->primary_refused_until)
	};

	if (has_looked(keeper))
		facts.times = keeper->look.times;
	return facts;
}

/* ---- the coordinator ---- */

json_t *
window_step_args(const struct state *state, struct window_step step)
{
	const bool names_node = step.kind <= WINDOW_TURN;

	return json_pack("{s:s*,s:b,s:b,s:b,s:b,s:o}", "node",
	    names_node ? state_name(step.member_id, state) : NULL, "on", true,
	    "pending", step.kind == WINDOW_SETTINGS, "switchover",
	    step.kind >= WINDOW_DRILL, "wait", step.kind == WINDOW_TURN,
	    "window",
	    MESSAGE_JSON_OF(window_order, .kind = step.kind,
		.member_id = step.member_id, .is_now = step.is_now));
}

static void
rest(struct window_keeper *keeper, int64_t ms)
{
	keeper->is_busy = false;
	keeper->due = monotime_add_ms(keeper->parts->local->now, ms);
}

/* Returns true if the request was refused, and keeps the reason for status. */
static bool
is_refused(struct window_keeper *keeper, const json_t *line)
{
	const char *text = json_text_or(line, "text", "there was no answer");

	if (line != NULL && json_number_of(line, "exit") == EXIT_DONE)
		return false;
	if (strcmp(keeper->refusal, text) != 0)
		log_info("decide", "a step of the window does not begin: %s",
		    text);
	shorten_copy(keeper->refusal, sizeof(keeper->refusal), text);
	return true;
}

static void
checked(void *arg, json_t *line)
{
	struct window_keeper *keeper = arg;
	const struct local *local = keeper->parts->local;
	const struct window_step step = keeper->step;

	keeper->is_checked = !is_refused(keeper, line);
	if (keeper->is_checked)
		keeper->refusal[0] = '\0';
	/* The primary may still be restarted in place. */
	else if (step.kind == WINDOW_TURN &&
	    step.member_id == state_reign(&local->state)->primary_id)
		keeper->primary_refused_until = monotime_add_ms(local->now,
		    REFUSED_MS);
	if (!keeper->is_checked && step.is_now)
		shorten_copy(keeper->held, sizeof(keeper->held),
		    keeper->refusal);
	rest(keeper, keeper->is_checked ? 0 : WINDOW_SETTLE_MS);
}

static void
begun(void *arg, json_t *line)
{
	(void)is_refused(arg, line);
	/* An agent first checks its new program, and only then stops reporting. */
	rest(arg, WINDOW_SETTLE_MS);
}

static void
ask(struct window_keeper *keeper, bool dry_run)
{
	const struct control_calls *calls = keeper->parts->calls;
	const uint8_t kind = keeper->step.kind;
	json_t *args = window_step_args(&keeper->parts->local->state,
	    keeper->step);

	json_object_set_new(args, "dry_run", json_boolean(dry_run));
	calls->ask(calls->arg,
	    kind == WINDOW_AGENT    ? (dry_run ? "ping" : "agent-restart") :
		kind == WINDOW_TURN ? "maintenance" :
				      "restart",
	    args, dry_run ? checked : begun, keeper);
}

static void
recorded(void *arg, enum proposal_result result, const char *why)
{
	struct window_keeper *keeper = arg;
	/* The host itself begins the maintenance of its turn. */
	const bool asks = keeper->is_checked &&
	    keeper->step.kind != WINDOW_TURN;

	keeper->is_checked = false;
	if (result != PROPOSAL_APPLIED)
		log_info("decide",
		    "a decision for the window had no effect: %s", why);
	if (result == PROPOSAL_APPLIED && asks)
		ask(keeper, false);
	else
		rest(keeper, result == PROPOSAL_APPLIED ? 0 : WINDOW_SETTLE_MS);
}

static bool
is_healthy(struct window_keeper *keeper, uint8_t kind)
{
	const bool is_well = keeper->finds_health(keeper);

	if (!is_well && kind != WINDOW_CHECKSUMS)
		shorten_copy(keeper->held, sizeof(keeper->held),
		    "the cluster is not healthy");
	return is_well;
}

static void
lead(struct window_keeper *keeper)
{
	const struct window_facts facts = window_keeper_facts(keeper);
	const bool was_checked = keeper->is_checked;
	struct decide_input input;
	struct window_move move;

	coordinator_input(keeper->parts->coordinator, &input);
	if (input.raft->applied < raft_last_index(input.raft))
		return;
	window_decide(&input, &facts, &move);
	rest(keeper, DECIDE_MS);
	keeper->is_checked = false;
	shorten_copy(keeper->held, sizeof(keeper->held), move.held);
	if (!move.has_step)
		keeper->step_due_since = input.now;
	if (move.command.type == CMD_NONE ||
	    (move.has_step && !is_healthy(keeper, move.step.kind)))
		return;
	keeper->is_busy = true;
	if (move.has_step &&
	    (!was_checked || move.step.kind != keeper->step.kind ||
		move.step.member_id != keeper->step.member_id)) {
		keeper->step = move.step;
		ask(keeper, true);
		return;
	}
	keeper->is_checked = move.has_step;
	raftio_propose(keeper->parts->local->raftio, &move.command, recorded,
	    keeper);
}

void
window_keeper_turn(struct window_keeper *keeper)
{
	const struct local *local = keeper->parts->local;

	if (monotime_is_never(keeper->begun))
		keeper->begun = local->now;
	if (state_reign(&local->state) == NULL)
		return;
	look_at_host(keeper);
	if (keeper->is_busy)
		return;
	if (!raftio_may_decide(local->raftio) || local->leaving)
		keeper->is_checked = false;
	else if (!monotime_before(local->now, keeper->due))
		lead(keeper);
}
