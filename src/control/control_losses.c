/*
 * control_losses.c - asks the nodes what would be lost by a change of the
 * primary.
 *
 * The primary is asked first, while it still serves its clients.  Standbys are
 * asked only if the primary has slots that they should have copied.  This check
 * must never refuse a command, or delay one during an outage.
 */
#include "control_losses.h"

#include <string.h>

#include "control_internal.h"
#include "lib/allocate.h"
#include "lib/log.h"
#include "lib/text_buffer.h"
#include "postgres/postgres_inventory.h"
#include "postgres/probe.h"

#define ANSWER_MS (INVENTORY_MS + 1000)

/* ---- one node's inventory ---- */

struct inventory_call {
	struct postgres pg;
	struct inventory_options options;
	json_t *result;
};

static json_t *
failed_inventory(const char *why)
{
	return json_pack("{s:o}", "error", json_message(why));
}

static void
inventory_run(void *memory)
{
	struct inventory_call *call = memory;

	call->result = postgres_inventory(&call->pg, &call->options);
}

static void
inventory_done(struct request *r)
{
	const struct inventory_call *call = r->memory;

	request_data(r, call->result);
}

/* Lists the data on this node that is not in its WAL. */
void
control_inventory(struct request *r)
{
	struct inventory_call *call = request_memory(r, sizeof(*call));

	if (!request_has_postgres(r)) {
		request_data(r, failed_inventory("PostgreSQL is not running"));
		return;
	}
	call->pg = r->server->pg;
	call->options.unlogged = request_flag_arg(r, "unlogged");
	call->options.copies_slots =
	    r->local->state.settings.copy_logical_slots;
	call->options.empty_tables = request_flag_arg(r, "empty_tables");
	snprintf(call->options.database, sizeof(call->options.database), "%s",
	    probe_database(r->server->probe));
	request_in_worker(r, WORKERS_INSPECT, inventory_run, inventory_done);
}

/* ---- collecting inventories on the coordinator ---- */

static void
await_inventories(struct request *r)
{
	if (!request_lacks_answers(r, "inventory") ||
	    !raftio_may_decide(r->local->raftio) ||
	    !request_primary_is_healthy(r) || request_has_waited(r, ANSWER_MS))
		request_run(r);
}

static json_t *
inventory_of(const json_t *line)
{
	json_t *data = json_object_get(line, "data");

	if (json_is_object(data))
		return json_incref(data);
	if (strcmp(json_text(line, "type"), "awaited") == 0)
		return failed_inventory("timed out");
	return failed_inventory("its agent is not responding");
}

/*
 * Asks a node for its inventory, the list of its data that is not in the WAL.
 * Returns false if the node was already asked.
 */
static bool
ask_once(struct request *r, const char *node, bool unlogged, bool empty_tables)
{
	return request_ask(r, node, "inventory",
	    json_pack("{s:b,s:b}", "unlogged", unlogged, "empty_tables",
		empty_tables));
}

static bool
may_take_over(const struct request *r, enum losses_method method,
    const struct member *member)
{
	const struct report *report = request_report(r, member->id);

	return member->phase == MEMBER_READY && !member->no_failover &&
	    member->apply_delay_ms == 0 && member->maintenance_us == 0 &&
	    report != NULL &&
	    (report->receiver_streaming ||
		(method == LOSSES_COPIES && member->has_data));
}

bool
request_may_take_over(const struct request *r, const struct member *member)
{
	return may_take_over(r, LOSSES_SWITCHOVER, member);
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
	const json_t *line = json_object_get(request_answers(r, "inventory"),
	    primary);
	bool asked = false;

	if (ask_once(r, primary,
		method != LOSSES_IN_PLACE && method != LOSSES_COPIES,
		method == LOSSES_SCHEDULED || method == LOSSES_UPGRADE))
		return true;
	if (method == LOSSES_IN_PLACE ||
	    (!all && method != LOSSES_SWITCHOVER &&
		method != LOSSES_SCHEDULED &&
		!losses_depend_on_standbys(json_object_get(line, "data"))))
		return false;
	for (member = state->members;
	     member < state->members + state->member_count; member++)
		if (all ? member->has_data &&
			    request_report(r, member->id) != NULL :
			target != 0 ? member->id == target :
				      may_take_over(r, method, member))
			asked = ask_once(r, member->name, false, false) ||
			    asked;
	return asked;
}

bool
request_awaits_losses(struct request *r, enum losses_method method,
    uint32_t target)
{
	const struct reign *reign = state_reign(&r->local->state);
	const struct hearing *hearing = view_of(&r->coordinator->view,
	    reign->primary_id);
	const bool asks = method != LOSSES_FAILOVER &&
	    request_primary_is_healthy(r);
	json_t *inventories, *inventory, *line;
	const char *node;

	if (r->losses.epoch != reign->epoch)
		request_forget_answers(r, "inventory");
	r->losses.epoch = reign->epoch;
	if (asks && ask_nodes(r, method, reign->name, target)) {
		request_wait(r, await_inventories);
		return true;
	}
	inventories = json_object();
	json_object_foreach(request_answers(r, "inventory"), node, line)
		json_object_set_new(inventories, node, inventory_of(line));
	if (!asks)
		json_object_set_new(inventories, reign->name,
		    failed_inventory("the primary is not healthy"));
	inventory = json_object_get(inventories, reign->name);
	if (hearing != NULL &&
	    json_array_size(json_object_get(inventory, "items")) == 0)
		json_object_set_new(inventory, "reported_slots",
		    json_message(hearing->report.logical));
	json_decref(r->losses.report);
	r->losses.report = losses_report(method, reign->name, inventories);
	json_decref(inventories);
	return false;
}

/* ---- reporting to the operator ---- */

void
request_answer_dry_run(struct request *r, const char *text, json_t *data)
{
	struct text_buffer out = { 0 };
	SCOPED_FREE char *all = NULL;
	const json_t *message;
	size_t i;

	text_add(&out, "%s", text);
	json_array_foreach(json_object_get(r->losses.report, "messages"), i,
	    message)
		text_add(&out, "\n%s", json_string_value(message));
	all = text_finish(&out, NULL);
	request_result(r, EXIT_DONE, all != NULL ? all : text, NULL, data);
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
		if (!losses_was_shown(r->losses.report, message, r->args))
			request_notice(r, text);
	}
}

void
control_restore_losses(struct request *r)
{
	if (!request_awaits_losses(r, LOSSES_RESTORE, 0))
		request_data(r, NULL);
}

void
control_slot_copies(struct request *r)
{
	if (!request_awaits_losses(r, LOSSES_COPIES, 0))
		request_data(r, NULL);
}
