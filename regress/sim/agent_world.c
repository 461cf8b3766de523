/*
 * agent_world.c - the world of a simulated agent: the table of world.h.
 *
 * Its clock is the node's, its alarms are events; disk and peers are those of
 * store_model.c and peers_model.c.  A dead agent gets nothing from it.
 */
#include "sim.h"

#include <assert.h>

struct node *
world_node(struct world *world)
{
	return (struct node *)world;
}

/* ---- clock ---- */

static monotime_t
now(struct world *world)
{
	return (monotime_t){ node_local(world_node(world)) };
}

static int64_t
wall_us(struct world *world)
{
	return 1700000000000000 + world_node(world)->wall_us + sim.now / 1000;
}

static uint64_t
chance(struct world *world)
{
	(void)world;
	return sim_random();
}

static void
ring(struct sim_event *event)
{
	struct alarm *alarm = event->subject;

	alarm->handle = NULL;
	alarm->ring(alarm->arg);
}

static void
drop_alarm(struct world *world, struct alarm *alarm)
{
	/* The events of a dead agent are void, and may be gone. */
	if (alarm->handle != NULL && world_node(world)->agent_up)
		sim_cancel(alarm->handle);
	alarm->handle = NULL;
}

static void
set_alarm(struct world *world, struct alarm *alarm, int64_t in_ms)
{
	struct node *node = world_node(world);
	struct sim_event *event = alarm->handle;
	bool idle = in_ms == ALARM_WHEN_IDLE;

	if (!node->agent_up || (idle && event != NULL && event->a != 0))
		return;
	drop_alarm(world, alarm);
	event = sim_plan(idle ? MS / 50 : node_until(node, node_local(node) +
	    in_ms * MS), ring, node, LAYER_AGENT);
	event->subject = alarm;
	event->a = idle;
	alarm->handle = event;
}

/* ---- tasks ---- */

static int
begin(struct world *world, struct task *task)
{
	assert(task->kind == TASK_SAVE_STORE);
	store_model_begin(world_node(world), (struct store_save_task *)task);
	return 0;
}

static int
perform(struct world *world, struct task *task)
{
	task->result = store_model_perform(world_node(world), task);
	return task->result;
}

static void
abandon(struct world *world, struct task *task)
{
	assert(task->kind == TASK_SAVE_STORE);
	store_model_cut_short(world_node(world));
}

void
agent_world_init(struct node *node)
{
	node->world = (struct world){
		.level = node->level,

		.now = now,
		.wall_us = wall_us,
		.random = chance,
		.set_alarm = set_alarm,
		.drop_alarm = drop_alarm,

		.begin = begin,
		.perform = perform,
		.abandon = abandon,

		.send = peers_model_send,
		.close_link = peers_model_close,
		.drop_link = peers_model_drop,
		.set_hello = peers_model_set_hello,
		.set_targets = peers_model_set_targets,
	};
}
