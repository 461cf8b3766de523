/*
 * scenario_restore.c - something crashes while a restored copy is being
 * accepted.  In the end, all nodes have either the restored database or the
 * previous database with every commit.
 */
#include "scenario.h"

#include <string.h>

#include "model_archive.h"
#include "model_restore.h"

#define ACCEPT_POINTS 64 /* four victims, at intervals of 120 ms */

static struct node *old, *holder;

static bool
has_archive(void)
{
	return lsn_is_known(sim.truth->archived.from) && is_settled();
}

static bool
is_making(void)
{
	return sim.truth->restore.step == RESTORE_MAKING;
}

static bool
is_ready(void)
{
	return sim.truth->restore.step == RESTORE_READY;
}

static bool
has_job(void)
{
	return state_running_job(sim.truth, JOB_RESTORE) != NULL;
}

static bool
is_decided(void)
{
	return !has_job() && sim.truth->restore.step != RESTORE_TAKEN &&
	    is_serving();
}

static bool
has_failed_over(void)
{
	return is_serving() && primary() != old;
}

static void
say(enum restore_change change, struct restore news)
{
	struct command c = { .type = CMD_RESTORE,
		.based_on = sim.truth->version,
		.time_us = 1 };

	news.timeline = sim.truth->restore.timeline;
	c.u.restore = (struct restore_update){ .change = (uint8_t)change,
		.restore = news };
	propose(&c);
}

/* Restores a copy of the database as it was two seconds ago. */
static void
make_copy(bool on_primary)
{
	uint32_t record;

	world_with(3, 0, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	model_archive_start();
	set_line("archive_command", "push %p");
	until(has_archive, 20000, "an archive");
	old = primary();
	holder = on_primary ? old : spare_standby();
	record = old->pgdisk.flushed;
	run_ms(2000);
	say(RESTORE_BEGIN, (struct restore){ .member_id = holder->id });
	until(is_making, 5000, "a timeline for the copy");
	model_restore_make(holder, record, sim.truth->restore.timeline);
	say(RESTORE_MADE,
	    (struct restore){ .parent = wal_get(record)->timeline,
		.fork = { wal_lsn(record) } });
	until(is_ready, 5000, "the copy");
}

static void
order_accept(void)
{
	struct command c = { .type = CMD_JOB_START };

	c.u.job = (struct job){ .kind = JOB_RESTORE,
		.step = JOB_STEP_PREPARE,
		.member_id = holder->id };
	propose(&c);
	until(has_job, 5000, "its job");
	if (has_job())
		say(RESTORE_CLOSE,
		    (struct restore){
			.closed_for =
			    state_running_job(sim.truth, JOB_RESTORE)->id });
}

static void
ends_alike(void)
{
	const bool taken = sim.truth->restore.epoch != 0;
	uint32_t i;

	end_well();
	for (i = 0; i < sim.node_count; i++)
		expect(wal_contains(sim.nodes[i]->pgdisk.flushed,
			   model_restore_tip(holder)) == taken,
		    "every node has the data that were decided on");
}

static void
accepted(uint32_t on_primary)
{
	make_copy(on_primary != 0);
	order_accept();
	until(is_decided, 10000, "the cluster serves again");
	expect(sim.truth->restore.epoch != 0 && primary() == holder,
	    "from the copy");
	ends_alike();
	run_ms(3000);
	expect(model_archive_lacks(true) == 0, "the archive has its WAL");
}

void
scenario_restore_accepted(void)
{
	sweep(2, accepted);
}

static void
interrupted(uint32_t point)
{
	struct node *leader;

	make_copy(false);
	order_accept();
	leader = coordinator();
	run_ms((int64_t)point / 4 * 120);
	if (point % 4 == 0)
		node_kill_agent(holder);
	else
		node_crash_host(point % 4 == 1		 ? holder :
			point % 4 == 2 || leader == NULL ? old :
							   leader);
	run_ms(8000);
	nemesis_end();
	until(is_decided, 120000, "the cluster serves again");
	ends_alike();
}

void
scenario_restore_interrupted(void)
{
	sweep(ACCEPT_POINTS, interrupted);
}

/* A restore is not accepted while the last commits cannot be archived. */
void
scenario_restore_archive_away(void)
{
	make_copy(false);
	model_archive.away = true;
	run_ms(300);
	order_accept();
	until(is_decided, 120000, "the cluster serves again");
	expect(sim.truth->restore.epoch == 0, "with the data of before");
	model_archive.away = false;
	ends_alike();
}

void
scenario_restore_outlives_failover(void)
{
	make_copy(false);
	node_crash_host(old);
	until(has_failed_over, 20000, "a failover");
	expect(state_reign(sim.truth)->timeline != sim.truth->restore.timeline,
	    "to another timeline than the copy's");
	nemesis_end();
	until(check_is_healthy, 60000, "a whole cluster");
	order_accept();
	until(is_decided, 10000, "the cluster serves again");
	expect(primary() == holder, "from the copy");
	ends_alike();
}
