/*
 * database_orders.c - issues the commands of upgrade and restore, and plays
 * failover-backup's part in a restore.
 */
#include "database_orders.h"

#include "model_restore.h"
#include "model_upgrade.h"
#include "scenario.h"

#define MAX_PAUSE_MS   20000
#define RESTORER_EVERY (100 * MS)

static struct decide_input in;
static struct database_verdict verdict;

static bool
ask_coordinator(void)
{
	if (coordinator() == NULL)
		return false;
	coordinator_input(&coordinator()->agent->coordinator, &in);
	return state_reign(in.state) != NULL && !in.state->watch.on;
}

static bool
submit(bool accepted)
{
	if (accepted)
		propose(&verdict.command);
	else
		sim_say(NULL, "refused: %s", verdict.text);
	return accepted;
}

bool
order_upgrade_start(const char *keep)
{
	const struct upgrade_plan plan = { .major = MODEL_NEW_MAJOR,
		.max_pause_ms = MAX_PAUSE_MS };

	if (!ask_coordinator() ||
	    !submit(upgrade_judge_start(&in, &plan, keep, &verdict)))
		return false;
	upgrade_make_job(&in, 0, &verdict);
	return submit(true);
}

bool
order_upgrade_finish(void)
{
	return ask_coordinator() && submit(upgrade_judge_finish(&in, &verdict));
}

bool
order_upgrade_rollback(void)
{
	return ask_coordinator() &&
	    submit(upgrade_judge_rollback(&in, &verdict));
}

/* ---- restore ---- */

static bool
change_restore(enum restore_change change, struct restore news)
{
	news.timeline = in.state->restore.timeline;
	verdict.command = (struct command){ .type = CMD_RESTORE,
		.based_on = in.state->version,
		.time_us = in.time_us,
		.u.restore = { .change = (uint8_t)change, .restore = news } };
	return submit(true);
}

static void
make_copy(const struct node *node)
{
	const struct pg_disk *copy = &model_host(node)->copy;
	uint32_t record;

	if (!copy->exists || copy->timeline != in.state->restore.timeline) {
		if (!is_serving())
			return;
		record = primary()->pgdisk.flushed;
		for (int i = 0; i < 20 && wal_get(record)->depth > 1 &&
		     wal_get(wal_get(record)->parent)->timeline ==
			 wal_get(record)->timeline;
		     i++)
			record = wal_get(record)->parent;
		model_restore_make(node, record, in.state->restore.timeline);
	}
	record = wal_get(copy->flushed)->parent;
	(void)change_restore(RESTORE_MADE,
	    (struct restore){ .parent = wal_get(record)->timeline,
		.fork = { wal_lsn(record) } });
}

static void
restorer(struct sim_event *event)
{
	struct node *node = event->node;
	const struct job *job;

	if (sim.truth->restore.step != RESTORE_NONE ||
	    sim.now < (int64_t)event->a)
		sim_plan(RESTORER_EVERY, restorer, node, LAYER_WORLD)->a =
		    event->a;
	if (!ask_coordinator() || !node_agent_runs(node) ||
	    in.state->restore.member_id != node->id)
		return;
	job = state_running_job(in.state, JOB_RESTORE);
	if (in.state->restore.step == RESTORE_MAKING)
		make_copy(node);
	else if (job != NULL && in.state->restore.closed_for != job->id &&
	    model_host(node)->copy.exists)
		(void)change_restore(RESTORE_CLOSE,
		    (struct restore){ .closed_for = job->id });
}

bool
order_restore_begin(struct node *node)
{
	if (!ask_coordinator() || in.state->restore.step != RESTORE_NONE)
		return false;
	sim_plan(RESTORER_EVERY, restorer, node, LAYER_WORLD)->a =
	    (uint64_t)(sim.now + 30 * SECOND);
	return change_restore(RESTORE_BEGIN,
	    (struct restore){ .member_id = node->id });
}

bool
order_restore_accept(bool accept_data_loss)
{
	return ask_coordinator() &&
	    submit(restore_judge_accept(&in, accept_data_loss, &verdict));
}

enum database_remedy
order_advised(struct database_advice *advice)
{
	return ask_coordinator() && database_advise(&in, advice) ?
	    advice->remedy :
	    ADVICE_NONE;
}
