/*
 * act_member.c - as execute_clone.c: a copy is made, kept, taken back; and
 * leaving.
 *
 * The marker stands from before the first byte until the copy is a member's;
 * half a copy is never started.
 */
#include "sim.h"

#include <string.h>

#include "mutant.h"
#include "step.h"

#define SOURCE_WAIT	(15 * SECOND)

void
act_member_facts(struct node *node, struct step_facts *f)
{
	const struct member *self = state_member(node->state, node->id);

	/* Once removed, what it was last decides whose the data are. */
	if (self != NULL)
		node->newcomer = self->phase != MEMBER_READY;
	f->newcomer = node->newcomer;
	f->clone_marker = node->clone_marker;
	f->clone_half = node->clone_marker && node->pgdisk.broken;
	f->reclone_wanted = node->act.order.reclone != 0 &&
	    (f->clone_half || !node->clone_marker ||
	    node->cloned != node->act.order.reclone);
}

void
act_member_order(const struct node *node, struct order *order)
{
	if (node->superseded_by != 0 && !RULE_OFF("superseded-stops"))
		order->kind = ORDER_RETIRE;
	else if (node->agent->local.removed)
		order->kind = ORDER_LEAVE;
	else
		return;
	order->index = node->state->applied;
}

/* ---- the copy ---- */

static bool
is_readable(const struct node *source, const struct node *node)
{
	return source != NULL && source->pg.run == PG_OPEN &&
	    pg_answers(source) && !net_is_cut(source, node) &&
	    !net_is_cut(node, source);
}

static void
copied(struct node *node, uint64_t source_index)
{
	const struct node *source = sim.nodes[source_index];
	struct pg_disk *disk = &node->pgdisk;

	node->control_known = false;
	/* It was another order's: killed with that. */
	if (node->act.order.kind != ORDER_CLONE &&
	    node->act.order.reclone != node->act.copying)
		return;
	if (!is_readable(source, node) || (!sim.calm && !sim.options.quiet &&
	    sim_chance(150))) {
		sim_say(node, "pg_basebackup breaks off");
		act_result(node, ORDER_FAILED, "pg_basebackup failed");
		return;
	}
	memset(disk, 0, sizeof(*disk));
	disk->exists = disk->standby_signal = true;
	disk->incarnation = state_member(node->state, node->id) != NULL ?
	    state_member(node->state, node->id)->incarnation : 0;
	disk->upstream = source->id;
	disk->ssn.kind = SSN_DUMMY;
	disk->flushed = disk->min_recovery = source->pgdisk.flushed;
	disk->timeline = source->pgdisk.timeline;
	disk->min_recovery_timeline = wal_get(disk->flushed)->timeline;
	disk->history_count = source->pgdisk.history_count;
	memcpy(disk->histories, source->pgdisk.histories,
	    sizeof(disk->histories));
	memset(&node->act.relapse, 0, sizeof(node->act.relapse));
	node->rewound_at = sim.now;
	node->cloned = node->act.copying;
	sim_say(node, "copied from n%u", source->index + 1);
	if (node->act.order.kind == ORDER_CLONE)
		act_result(node, ORDER_DONE, "");
}

/* Before a failover came between, or by an earlier agent. */
static bool
is_made(const struct node *node)
{
	const struct member *self = state_member(node->state, node->id);

	return node->clone_marker && node->pgdisk.exists &&
	    !node->pgdisk.broken && self != NULL &&
	    node->pgdisk.incarnation == self->incarnation;
}

static void
copy_data(struct node *node)
{
	struct node *source = node_of(node->act.order.source_id);
	bool again = node->act.order.kind != ORDER_CLONE;

	if (node->act.result == ORDER_DONE && !again)
		return;
	if (!again && is_made(node)) {
		act_result(node, ORDER_DONE, "");
		return;
	}
	if (state_member(node->state, node->act.order.source_id) == NULL) {
		act_result(node, ORDER_FAILED, "the source has no address");
		return;
	}
	if (node->pgdisk.exists && !node->clone_marker) {
		/* `replace`: what was there is set aside. */
		sim_say(node, "sets an older data directory aside");
		node->pgdisk.exists = false;
	}
	if (!is_readable(source, node)) {
		/* Refused at once: tried again for a while. */
		if (!again &&
		    node->now.ns - node->act.order_since > SOURCE_WAIT)
			act_result(node, ORDER_FAILED, "no connection");
		return;
	}
	check_copied_over(node);
	check_overwritten(node);
	act_result(node, ORDER_RUNNING, "copying");
	node->clone_marker = true;
	node->rewind_marker = node->stage.exists = false;
	node->act.copying = node->act.order.reclone;
	pg_no_data(&node->pgdisk);
	node->pgdisk.exists = node->pgdisk.broken = true;
	act_begin(node, "clone", 300 * MS, 4 * SECOND, NULL, copied,
	    source->index);
}

/* ---- keeping it, or not ---- */

static void
ended(struct node *node, uint64_t keep)
{
	if (!keep && (node->guarded || !node->clone_marker))
		return;
	if (!keep) {
		pg_no_data(&node->pgdisk);
		sim_say(node, "removes its copy");
	}
	node->clone_marker = false;
	node->control_known = false;
	node_read_control(node);
}

static void
end_clone(struct node *node, bool keep)
{
	act_begin(node, "clone: end", 2 * MS, 300 * MS, NULL, ended, keep);
}

bool
act_member_step(struct node *node, unsigned step)
{
	switch (step) {
	case STEP_CLONE:
	case STEP_RECLONE:
		copy_data(node);
		return true;
	case STEP_KEEP_CLONE:
		end_clone(node, true);
		return true;
	case STEP_UNDO_CLONE:
		if (node->guarded)
			guard_stop(node);
		else
			end_clone(node, false);
		return true;
	default:
		return false;
	}
}
