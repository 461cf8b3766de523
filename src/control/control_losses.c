/*
 * control_losses.c - asks the nodes what would be lost by a change of the
 * primary.
 *
 * The primary is asked first, while it still serves its clients.  Standbys are
 * asked only if the primary has slots that they should have copied.  This check
 * must never refuse a command, or delay one during an outage.
 */
#include "control_losses.h"

#include <stdlib.h>
#include <string.h>

#include "control_internal.h"
#include "core/liveness.h"
#include "core/primary_health.h"
#include "lib/log.h"
#include "lib/workers.h"
#include "net/control.h"
#include "postgres/postgres_inventory.h"
#include "postgres/probe.h"

#define ANSWER_MS (INVENTORY_MS + 1000)

/* ---- one node's inventory ---- */

struct inventory_call {
	uv_work_t work;
	struct request *request;
	char node[NAME_MAX_LEN + 1];
	struct postgres pg;
	struct inventory_options options;
	json_t *result;
};

static json_t *
failed_inventory(const char *why)
{
	return json_pack("{s:s}", "error", why);
}

/*
 * Passes a node's inventory (its slots, unlogged tables and sessions) to the
 * waiting request.  Takes ownership of call and inventory.
 */
static void
deliver(struct inventory_call *call, json_t *inventory)
{
	struct request *r = call->request;

	if (request_release(r)) {
		json_decref(inventory);
	} else if (strcmp(r->cmd, "inventory") == 0) {
		request_result(r, EXIT_DONE, "", NULL, inventory);
	} else {
		json_object_set_new(r->losses.inventories, call->node,
		    inventory);
		r->losses.unanswered--;
		local_ask_turn(r->local, TURN_STEP);
	}
	free(call);
}

static void
inventory_run(uv_work_t *work)
{
	struct inventory_call *call = work->data;

	call->result = postgres_inventory(&call->pg, &call->options);
}

static void
inventory_done(uv_work_t *work, int status)
{
	struct inventory_call *call = work->data;

	deliver(call,
	    status == 0 ? call->result : failed_inventory(uv_strerror(status)));
}

static void
node_answered(void *arg, json_t *line)
{
	json_t *data = json_object_get(line, "data");

	deliver(arg,
	    json_is_object(data) ?
		json_incref(data) :
		failed_inventory(json_number_of(line, "exit") ==
			    EXIT_USAGE_ERROR ?
			"its agent runs an older version" :
			"its agent is not responding"));
}

/*
 * Starts listing the slots, unlogged tables and sessions of a node.  Returns
 * false if out of memory; deliver() is then not called.
 */
static bool
begin_inventory(struct request *r, const char *node, bool unlogged,
    bool empty_tables)
{
	struct inventory_call *call = calloc(1, sizeof(*call));

	if (call == NULL)
		return false;
	call->request = r;
	snprintf(call->node, sizeof(call->node), "%s", node);
	r->pending++;
	if (strcmp(node, r->local->conf.node) != 0) {
		control_ask_node(r->control, node, "inventory",
		    json_pack("{s:b,s:b}", "unlogged", unlogged, "empty_tables",
			empty_tables),
		    node_answered, call);
		return true;
	}
	if (r->server->probe == NULL || !guarded_is_running(r->server)) {
		deliver(call, failed_inventory("PostgreSQL is not running"));
		return true;
	}
	call->pg = r->server->pg;
	call->options.unlogged = unlogged;
	call->options.empty_tables = empty_tables;
	snprintf(call->options.database, sizeof(call->options.database), "%s",
	    probe_database(r->server->probe));
	call->work.data = call;
	if (workers_queue(r->local->loop, WORKERS_INSPECT, &call->work,
		inventory_run, inventory_done) != 0)
		inventory_done(&call->work, UV_ENOMEM);
	return true;
}

void
control_inventory(struct request *r)
{
	if (!begin_inventory(r, r->local->conf.node,
		request_flag_arg(r, "unlogged"),
		request_flag_arg(r, "empty_tables")))
		request_result(r, EXIT_CANNOT_TELL, "out of memory", NULL,
		    NULL);
}

/* ---- collecting inventories on the coordinator ---- */

static bool
is_primary_healthy(const struct request *r)
{
	return primary_is_healthy(&r->local->state, &r->coordinator->view,
	    r->local->now);
}

static void
await_inventories(struct request *r)
{
	if (request_starts_over(r))
		return;
	if (r->losses.unanswered == 0 || !is_primary_healthy(r) ||
	    monotime_diff_ms(r->local->now, r->losses.asked_at) > ANSWER_MS) {
		r->waiting = NULL;
		r->losses.again(r);
	}
}

/*
 * Asks a node for its inventory, the list of its data that is not in the WAL.
 * Returns false if the node was already asked.
 */
static bool
ask_once(struct request *r, const char *node, bool unlogged, bool empty_tables)
{
	if (json_object_get(r->losses.inventories, node) != NULL)
		return false;
	json_object_set_new(r->losses.inventories, node,
	    failed_inventory("timed out"));
	r->losses.asked_at = r->local->now;
	r->losses.unanswered++;
	r->waiting = await_inventories;
	(void)begin_inventory(r, node, unlogged, empty_tables);
	return true;
}

static bool
may_take_over(const struct request *r, const struct member *member)
{
	const struct view *view = &r->coordinator->view;
	const struct hearing *hearing = view_of(view, member->id);

	return member->phase == MEMBER_READY && !member->no_failover &&
	    member->apply_delay_ms == 0 && member->maintenance_us == 0 &&
	    hearing != NULL && hearing->report.receiver_streaming &&
	    liveness_of(&r->local->state, view, member->id, r->local->now) <=
	    LIVENESS_LATE;
}

/*
 * Asks the next nodes for their inventories.  Returns false if no node is left
 * to ask.
 */
static bool
ask_nodes(struct request *r, enum losses_method method, const char *primary,
    uint32_t target)
{
	const struct state *state = &r->local->state;
	const struct member *member;
	const bool all = losses_replace_standbys(method);
	bool asked = false;

	if (ask_once(r, primary, method != LOSSES_IN_PLACE,
		method == LOSSES_SCHEDULED || method == LOSSES_UPGRADE))
		return true;
	if (method == LOSSES_IN_PLACE ||
	    (!all &&
		!losses_depend_on_standbys(json_object_get(r->losses
							       .inventories,
		    primary))))
		return false;
	for (member = state->members;
	     member < state->members + state->member_count; member++)
		if (all ? member->has_data &&
			    liveness_is_reporting(state, &r->coordinator->view,
				member->id, r->local->now) :
			target != 0 ? member->id == target :
				      may_take_over(r, member))
			asked = ask_once(r, member->name, false, false) ||
			    asked;
	return asked;
}

bool
request_awaits_losses(struct request *r, enum losses_method method,
    uint32_t target, void (*again)(struct request *))
{
	const struct reign *reign = state_reign(&r->local->state);
	const struct hearing *hearing = view_of(&r->coordinator->view,
	    reign->primary_id);
	json_t *inventory;

	if (r->losses.inventories == NULL || r->losses.epoch != reign->epoch) {
		json_decref(r->losses.inventories);
		r->losses.inventories = json_object();
		r->losses.epoch = reign->epoch;
	}
	r->losses.again = again;
	if (method == LOSSES_FAILOVER || !is_primary_healthy(r))
		json_object_set_new(r->losses.inventories, reign->name,
		    failed_inventory("the primary is not healthy"));
	else if (ask_nodes(r, method, reign->name, target))
		return true;
	inventory = json_object_get(r->losses.inventories, reign->name);
	if (hearing != NULL &&
	    json_array_size(json_object_get(inventory, "items")) == 0)
		json_object_set_new(inventory, "reported_slots",
		    control_text(hearing->report.logical));
	json_decref(r->losses.report);
	r->losses.report = losses_report(method, reign->name,
	    r->losses.inventories);
	return false;
}

/* ---- reporting to the operator ---- */

void
request_answer_dry_run(struct request *r, const char *text, json_t *data)
{
	json_t *all = control_text(text), *longer, *message;
	size_t i;

	json_array_foreach(json_object_get(r->losses.report, "messages"), i,
	    message) {
		longer = json_sprintf("%s\n%s", json_string_value(all),
		    json_string_value(message));
		if (longer == NULL)
			break;
		json_decref(all);
		all = longer;
	}
	request_result(r, EXIT_DONE,
	    all != NULL ? json_string_value(all) : text, NULL, data);
	json_decref(all);
}

void
request_announce_losses(struct request *r)
{
	const json_t *message;
	size_t i;

	json_array_foreach(json_object_get(r->losses.report, "messages"), i,
	    message) {
		const char *text = json_string_value(message);

		/*
		 * Omit the leading "WARNING:" or "NOTICE:"; the log has its own
		 * levels.
		 */
		log_info("control", "%s:%s", r->cmd, text + strcspn(text, " "));
		if (!losses_was_shown(message,
			json_object_get(r->args, "shown")))
			request_progress(r, text);
	}
	/* Keep the last message from being repeated as a keepalive. */
	r->last_progress[0] = '\0';
}

void
control_restore_losses(struct request *r)
{
	if (state_reign(&r->local->state) == NULL)
		request_not_member(r);
	else if (!request_awaits_losses(r, LOSSES_RESTORE, 0,
		     control_restore_losses))
		request_result(r, EXIT_DONE, "", NULL, NULL);
}
