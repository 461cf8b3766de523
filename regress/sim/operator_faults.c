/*
 * operator_faults.c - any command at any time, and disks that are lost without
 * regard for what the other nodes hold.
 */
#include "operator.h"

#include <stdio.h>
#include <string.h>

#include "machine_copy.h"
#include "model_upgrade.h"

static struct node *
anybody(void)
{
	return sim.nodes[sim_random() % sim.node_count];
}

/* ---- lost disks ---- */

void
operator_lose_disk(struct node *node, enum loss_kind kind)
{
	static const char *const lost[] = { "data", "state", "data and state",
		"whole installation" };

	sim_say(node, "loses its %s", lost[kind]);
	sim.counts.lost_disks++;
	node_crash_host(node);
	if (kind != LOSS_OF_STATE) {
		const struct pg_disk before = node->pgdisk;

		pg_no_data(&node->pgdisk);
		/* WAL that is on its way takes its history files from here. */
		memcpy(node->pgdisk.histories, before.histories,
		    sizeof(before.histories));
		node->pgdisk.history_count = before.history_count;
		node->rewound_at = sim.now;
		node->stage.exists = model_host(node)->copy.exists = false;
	}
	if (kind >= LOSS_OF_BOTH)
		node->rewind_marker = node->clone_marker = false;
	if (kind != LOSS_OF_DATA)
		store_model_wipe(node, sim_chance(700));
	if (kind == LOSS_OF_HOST)
		node->installed = false;
}

static void
boots(struct sim_event *event)
{
	node_boot_host(event->node);
}

static bool
has_other_copy(const struct node *node)
{
	for (uint32_t i = 0; i < sim.node_count; i++)
		if (sim.nodes[i] != node && sim.nodes[i]->joined &&
		    member_of_node(sim.nodes[i]) != NULL &&
		    sim.nodes[i]->pgdisk.exists && !sim.nodes[i]->pgdisk.broken)
			return true;
	return false;
}

static void
lose_disk(void)
{
	struct node *node = anybody();

	if (!node->installed || !has_other_copy(node))
		return;
	operator_lose_disk(node,
	    sim_chance(400) ? LOSS_OF_DATA : sim_random() % (LOSS_OF_HOST + 1));
	sim_plan(sim_between(50 * MS, 5 * SECOND), boots, node, LAYER_WORLD);
}

/* ---- commands ---- */

static void
force_quorum(void)
{
	/* The remaining generations are for the way back. */
	if (sim.generation <= 3)
		(void)operator_type(anybody(), "force-quorum");
}

/* The majority must be missing for a while, which other faults seldom bring. */
static void
split_and_force(void)
{
	const uint64_t sides = sim_random();
	uint64_t side[NODES_MAX];

	sim_say(NULL, "network splits in up to four");
	for (uint32_t i = 0; i < sim.node_count; i++)
		side[i] = sides >> 2 *
			    (sim.options.sites ?
				    (uint8_t)sim.nodes[i]->site[0] % 16U :
				    i) &
		    3;
	sim.healed_at = sim.now;
	for (uint32_t i = 0; i < sim.node_count; i++)
		for (uint32_t j = 0; j < sim.node_count; j++)
			sim.cut[i][j] = side[i] != side[j];
	do {
		sim_run_until(sim.now + sim_between(SECOND / 2, 4 * SECOND));
		force_quorum();
	} while (sim_chance(600));
}

/* Mostly the next step of what is under way, so that the later steps are reached. */
static void
replace_database(void)
{
	static const char *const lines[][3] = {
		{ "upgrade --to", "upgrade --to", "restore --to" },
		{ "restore --accept", "restore --accept --accept-data-loss",
		    "restore --cancel" },
		{ "upgrade --rollback --accept-data-loss", "upgrade --finish",
		    "upgrade --cancel" }
	};
	uint64_t stage = 0;
	const char *line;

	if (sim_chance(250))
		stage = sim_random() % 3;
	else if (sim.truth->restore.step != RESTORE_NONE)
		stage = 1;
	else if (state_kept_member(sim.truth) != NULL)
		stage = 2;
	line = lines[stage][sim_random() % 3];
	(void)operator_type(anybody(), "%s", line);
}

static void
type_any_command(void)
{
	/* The name of a node stands between two parts. */
	static const struct {
		const char *before, *after;
	} lines[] = { { "maintenance", "on" }, { "maintenance", "on" },
		{ "maintenance", "off" }, { "remove", "" }, { "remove", "" },
		{ "restart", "" }, { "restart --rolling", NULL },
		{ "reclone", "" }, { "rejoin", "" }, { "switchover", "" },
		{ "failover", "" }, { "failover --accept-data-loss", NULL },
		{ "pause", NULL }, { "resume", NULL },
		{ "set", "no_failover=on" }, { "set", "no_sync=on" },
		{ "clone-standby", "" }, { "clone-standby", "" },
		{ "rotate", NULL }, { "rotate certificate", "" } };
	const size_t at = sim_random() % (sizeof(lines) / sizeof(lines[0]));
	const bool has_node = lines[at].after != NULL;
	const char *name = anybody()->name;
	const char *option = sim_chance(300) ? " --force" : "";

	(void)operator_type(anybody(), "%s %s %s%s", lines[at].before,
	    has_node ? name : "", has_node ? lines[at].after : "", option);
}

void
operator_work_at_random(int64_t duration)
{
	const int64_t end = sim.now + duration;
	/* Each seed leaves some out, so that the others get further. */
	const bool loses_disks = sim_chance(600), forces = sim_chance(400);
	const bool replaces = sim_chance(400);

	while (!sim.failed && sim.now < end) {
		sim_run_until(sim.now + sim_between(20 * MS, 3 * SECOND));
		if (loses_disks && sim_chance(120))
			lose_disk();
		else if (forces && sim_chance(80))
			split_and_force();
		else if (forces && sim_chance(200))
			force_quorum();
		else if (replaces && sim_chance(600))
			replace_database();
		else if (sim_chance(40))
			(void)machine_copy_boot(anybody());
		else
			type_any_command();
	}
}
