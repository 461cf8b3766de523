/*
 * scenario_window.c - rounds of the maintenance window.
 *
 * The rule is the one that ships.  The script plays each host's reboot timer, and
 * turns the coordinator's steps into the entries that their requests propose.
 */
#include "scenario.h"

#include <string.h>

#include "consensus/coordinator.h"
#include "core/window_rule.h"

#define TICK_MS	    50
#define SHUTDOWN_MS 3000
#define BOOT_MS	    4000

static struct window_facts facts;
static unsigned steps_begun;
static struct {
	uint64_t old_life; /* of the server that runs an old program */
	int64_t stops_at, boots_at;
	bool stays_down;
} hosts[NODES_MAX];

static struct window_record
record(void)
{
	struct window_record found;

	window_read_record(sim.truth, &found);
	return found;
}

static void
open_window(void)
{
	facts = (struct window_facts){ .times = { 1600000000, 1800000000 } };
	steps_begun = 0;
	memset(hosts, 0, sizeof(hosts));
	for (uint32_t i = 0; i < sim.node_count; i++)
		sim.nodes[i]->window = (struct report_window){
			.is_known = true
		};
}

static void
patch(struct node *node)
{
	hosts[node->index].old_life = node->guard.life;
	node->window.server_is_old = true;
}

static void
need_reboot(struct node *node)
{
	node->window.needs_reboot = node->window.ends_with_boot = true;
	node->window.wish = WISH_WINDOW;
	node->window.ticket = node->id;
}

static void
play_host(struct node *node)
{
	const struct window_turn turn = record().turn;
	const struct member *member = state_member(sim.truth, node->id);
	int64_t *stops_at = &hosts[node->index].stops_at;
	int64_t *boots_at = &hosts[node->index].boots_at;

	if (node->guard.life != hosts[node->index].old_life)
		node->window.server_is_old = false;
	if (*stops_at != 0 && sim.now >= *stops_at) {
		node_crash_host(node);
		*stops_at = 0;
		*boots_at = sim.now + BOOT_MS * MS;
	} else if (*boots_at != 0 && sim.now >= *boots_at &&
	    !hosts[node->index].stays_down) {
		node->window = (struct report_window){ .is_known = true,
			.boot = node->window.boot + 1 };
		*boots_at = 0;
		node_boot_host(node);
		node_start_agent(node);
	}
	if (turn.member_id != node->id || node->window.wish == WISH_NONE)
		return;
	if (member->maintenance_us == 0 && coordinator() != NULL)
		propose(&(struct command){ .type = CMD_MEMBER_MAINTENANCE,
		    .u.maintenance = { node->id, turn.until_s * 1000000 } });
	else if (member->maintenance_us != 0 && is_open() &&
	    primary() != node && sim.truth->sync_settled &&
	    !sync_list_names(&sim.truth->sync, node->id)) {
		node->window.wish = WISH_NONE;
		*stops_at = sim.now + SHUTDOWN_MS * MS;
	}
}

static void
play_coordinator(void)
{
	struct command job = { .type = CMD_JOB_START,
		.u.job = { .kind = JOB_RESTART,
		    .step = JOB_STEP_NEXT,
		    .left_count = 1 } };
	struct decide_input input;
	struct window_move move;

	if (coordinator() == NULL)
		return;
	coordinator_input(&coordinator()->agent->coordinator, &input);
	if (input.raft->applied < raft_last_index(input.raft))
		return;
	window_decide(&input, &facts, &move);
	if (move.command.type != CMD_NONE)
		propose(&move.command);
	steps_begun += move.has_step;
	if (!move.has_step || move.step.kind < WINDOW_RESTART)
		return;
	job.u.job.left[0] = move.step.member_id;
	job.u.job.alone = decide_is_alone(input.state);
	if (move.step.member_id == primary()->id)
		job.u.job.primary = RESTART_HAND_OVER;
	else if (move.step.kind == WINDOW_CHECKSUMS)
		job.u.job.primary = RESTART_CHECKSUMS;
	propose(&job);
}

static bool
is_done(void)
{
	for (uint32_t i = 0; i < sim.node_count; i++)
		if (sim.nodes[i]->window.server_is_old ||
		    sim.nodes[i]->window.needs_reboot)
			return false;
	return record().turn.member_id == 0 &&
	    state_running_job(sim.truth, 0) == NULL;
}

/* Plays for that long, or until "is_over", which may be NULL. */
static void
play(int64_t ms, bool (*is_over)(void))
{
	for (; ms > 0 && !sim.failed && (is_over == NULL || !is_over());
	     ms -= TICK_MS) {
		unsigned away = 0;

		run_ms(TICK_MS);
		for (uint32_t i = 0; i < sim.node_count; i++) {
			play_host(sim.nodes[i]);
			away += !sim.nodes[i]->host_up ||
			    hosts[i].stops_at != 0;
		}
		expect(away <= 1, "only one host is away at a time");
		play_coordinator();
	}
}

/* The primary's host and another one reboot, and the third restarts its server. */
static void
window_round(uint32_t point)
{
	struct node *leader;

	world(3, DURABILITY_REQUIRED, FAILOVER_WAIT_SEAL);
	open_window();
	for (uint32_t i = 0; i < sim.node_count; i++)
		patch(sim.nodes[i]);
	need_reboot(primary());
	need_reboot(standby(point % 2));
	play(point * INT64_C(2500), is_done);
	/* An agent that is lost beside a rebooting host would take the majority. */
	leader = coordinator();
	if (leader != NULL && point > 0 && standby(0)->host_up &&
	    standby(1)->host_up) {
		node_kill_agent(leader);
		node_start_agent(leader);
	}
	play(120000, is_done);
	expect(is_done(), "any coordinator brings the round to its end");
	expect(epoch_now() == 2, "there was one switchover");
	end_well();
}

void
scenario_window_round(void)
{
	sweep(12, window_round);
}

void
scenario_window_host_lost(void)
{
	struct node *lost;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	open_window();
	lost = standby(0);
	need_reboot(lost);
	need_reboot(primary());
	hosts[lost->index].stays_down = true;
	play(20000, NULL);
	expect(!lost->host_up && steps_begun == 1,
	    "the standby has had its turn");
	for (uint32_t i = 0; i < sim.node_count; i++)
		sim.nodes[i]->wall_us += INT64_C(3600000000);
	play(5000, NULL);
	hosts[lost->index].stays_down = false;
	play(30000, NULL);
	expect(record().turn.member_id == 0, "its turn ends when it is back");
	expect(steps_begun == 1 && epoch_now() == 1, "the round has stopped");
	facts.times.opens_s++;
	play(60000, is_done);
	expect(is_done(), "the next window goes on");
	end_well();
}

/* With two data nodes, every commit needs both. */
void
scenario_window_keeps_writes(void)
{
	world_with(3, 1, DURABILITY_REQUIRED, FAILOVER_WAIT_SEAL);
	open_window();
	patch(standby(0));
	play(15000, NULL);
	expect(steps_begun == 0, "the only standby is not restarted");
	set("durability", DURABILITY_PREFERRED);
	play(30000, is_done);
	expect(is_done(), "... until commits can do without it");
	end_well();
}

void
scenario_window_waits(void)
{
	struct node *one, *other;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	open_window();
	one = standby(0);
	other = standby(1);
	need_reboot(one);
	one->window.has_gateway = true;
	play(12000, NULL);
	expect(steps_begun == 0, "a host with a gateway is not rebooted");
	other->window.has_new_libc = true;
	run_ms(1000);
	patch(one);
	play(3000, NULL);
	expect(steps_begun == 0, "nothing is restarted into a new C library");
	other->window = (struct report_window){ 0 };
	play(3000, NULL);
	expect(steps_begun == 0,
	    "... or beside an agent of an earlier release");
	propose(&(struct command){
	    .type = CMD_PAUSE, .u.paused_until_us = INT64_MAX });
	other->window.is_known = true;
	play(3000, NULL);
	expect(steps_begun == 0, "... or in a paused cluster");
	facts.times.closes_s = one->world.wall_us(&one->world) / 1000000 + 50;
	propose(&(struct command){ .type = CMD_PAUSE });
	play(3000, NULL);
	expect(steps_begun == 0, "... or in the last minute of the window");
	facts.times.closes_s += 3600;
	play(30000, NULL);
	expect(steps_begun == 1 && !one->window.server_is_old,
	    "then it is restarted");
	other->window.agent_is_old = true;
	play(3000, NULL);
	expect(steps_begun == 3 && record().stopped[0] != '\0',
	    "a step that has no effect is tried only twice");
	end_well();
}

static void
lack_checksums(void)
{
	world(3, DURABILITY_REQUIRED, FAILOVER_WAIT_SEAL);
	open_window();
	for (uint32_t i = 0; i < sim.node_count; i++)
		sim.nodes[i]->checksums = CHECKSUMS_OFF;
}

static bool
standbys_have_checksums(void)
{
	return is_done() && standby(0)->checksums == CHECKSUMS_ON &&
	    standby(1)->checksums == CHECKSUMS_ON;
}

static void
checksums_round(uint32_t point)
{
	struct node *leader;

	lack_checksums();
	play(point * INT64_C(1500), standbys_have_checksums);
	leader = coordinator();
	if (leader != NULL && point > 0) {
		node_kill_agent(leader);
		node_start_agent(leader);
	}
	play(120000, standbys_have_checksums);
	expect(standbys_have_checksums(), "both standbys get checksums");
	expect(epoch_now() == 1, "the primary stays until its time has come");
	end_well();
}

void
scenario_checksums_round(void)
{
	sweep(10, checksums_round);
}

static bool
is_adding_checksums(void)
{
	const struct job *job = state_running_job(sim.truth, JOB_RESTART);

	return job != NULL && job->step == JOB_STEP_DOWN;
}

/* The other standby is lost at point 0, and the primary at point 1. */
static void
checksums_give_way(uint32_t point)
{
	struct node *stopped, *other;

	lack_checksums();
	standby(0)->adds_checksums_slowly = true;
	standby(1)->adds_checksums_slowly = true;
	play(60000, is_adding_checksums);
	run_ms(60000);
	expect(is_adding_checksums(), "the job has its time");
	if (sim.failed)
		return;
	stopped = standby(standby(1)->id ==
	    state_running_job(sim.truth, JOB_RESTART)->member_id);
	other = standby(stopped == standby(0));
	node_crash_host(point == 0 ? other : primary());
	run_ms(20000);
	expect(is_serving() && !is_adding_checksums() &&
		sync_list_names(&sim.truth->sync, stopped->id) !=
		    (primary() == stopped),
	    "commits go on with the standby that was stopped");
	end_well();
}

void
scenario_checksums_give_way(void)
{
	sweep(2, checksums_give_way);
}
