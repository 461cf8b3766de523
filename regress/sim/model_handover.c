/*
 * model_handover.c - simulates adopting an observed PostgreSQL and handing it
 * back.
 */
#include "model_handover.h"

#include "execute/work_handover.h"
#include "lib/fail.h"

#define PLAIN_PID 500000

pid_t
model_plain_postmaster(const struct node *node)
{
	return node->pg.run != PG_OFF && node->pg.plain ?
	    (pid_t)(PLAIN_PID + node->pg.life) :
	    0;
}

void
model_start_plain(struct node *node)
{
	pg_start(node);
	node->pg.plain = true;
	node->pg.epoch = state_reign(sim.truth)->epoch;
}

void
model_take_begins(struct node *node)
{
	if (model_host(node)->manager_runs)
		return;
	model_host(node)->moving_marker = true;
	pg_stop_fast(node);
}

static int
take(struct node *node, const struct take_work *work, char *errmsg)
{
	struct model_host *host = model_host(node);

	if (host->manager_runs)
		return fail(errmsg, "another manager runs");
	if (model_check_stopped(node, errmsg) != 0)
		return -1;
	if (work->timeline != 0 &&
	    (!node->pgdisk.shut_down ||
		node->pgdisk.timeline != work->timeline))
		return fail(errmsg, "it was not shut down on that timeline");
	model_write_files(node, &work->files);
	host->given = host->watched_marker = false;
	return 0;
}

/*
 * Restores the server's original configuration, which names the primary but has
 * no synchronous standbys and no name that failoverd recognizes.
 */
static int
give_back(struct node *node, const struct give_work *work)
{
	struct model_host *host = model_host(node);
	const struct ssn nobody = { .kind = SSN_EMPTY };

	host->watched_marker = true;
	if (host->given && !host->moving_marker)
		return 0;
	if (!host->given) {
		pg_kill(node);
		pg_write_files(node,
		    work->leads ? 0 : state_reign(sim.truth)->primary_id,
		    &nobody, 0);
		node->pgdisk.owner = 0;
		node->pgdisk.standby_signal = !work->leads;
		node->gate_marker = host->portless_marker = false;
		host->given = true;
	}
	if (node->pg.run == PG_OFF && !host->manager_runs)
		model_start_plain(node);
	host->moving_marker = false;
	return 0;
}

int
model_handover_task(struct node *node, struct task *task)
{
	struct model_host *host = model_host(node);
	struct postmaster_work *found = (void *)task;
	struct handover_look *markers = (void *)task;

	switch (task->kind) {
	case TASK_READ_HANDOVER:
		markers->watched = host->watched_marker;
		markers->moving = host->moving_marker;
		return 0;
	case TASK_FIND_POSTMASTER:
		found->pid = model_plain_postmaster(node);
		found->crashed = found->pid == 0 && !node->pgdisk.shut_down;
		return 0;
	case TASK_TAKE:
		return take(node, (void *)task, task->errmsg);
	case TASK_GIVE_BACK:
		return give_back(node, (void *)task);
	default:
		host->moving_marker = false;
		return 0;
	}
}
