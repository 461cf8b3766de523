/*
 * scenario_forced_again.c - what follows a force-quorum: new keys, the loss of the
 * forced side, and another force-quorum.
 */
#include "scenario_site.h"

#include <string.h>

static void
change_key(struct node *node)
{
	static const uint8_t changes[] = { KEY_ORDER, KEY_OFFER, KEY_TAKE };
	struct command command = { .type = CMD_MEMBER_KEY,
		.u.key.id = node->id };

	node->key_hash[KEY_HASH_LEN - 1]++;
	memcpy(command.u.key.hash, node->key_hash, KEY_HASH_LEN);
	for (size_t i = 0; i < sizeof(changes); i++) {
		command.u.key.change = changes[i];
		consensus_propose(node, &command, NULL);
		run_ms(200);
	}
}

static void
expect_only_writer(const struct node *writer)
{
	int64_t since;

	run_ms(6000);
	since = sim.now;
	run_ms(20000);
	for (uint32_t i = 1; i <= sim.node_count; i++)
		expect((acknowledged_by(N(i), since) > 0) == (N(i) == writer),
		    "one node to acknowledge commits");
}

void
end_with_rejoin(void)
{
	sim.clients_rest = false;
	for (uint32_t i = 1; i <= sim.node_count; i++)
		node_boot_host(N(i));
	net_heal();
	run_ms(15000);
	site_discard_late_commits();
	end_whole();
}

static void
expect_kept(struct node *node)
{
	const uint32_t last = node->pgdisk.flushed;

	node_boot_host(node);
	run_ms(30000);
	expect(site_holds_late_commits(node) &&
		wal_contains(node->pgdisk.flushed, last),
	    "the node to keep its commits");
}

static void
new_keys(uint32_t has_sites)
{
	if (has_sites)
		site_world("eew", DURABILITY_PREFERRED, true);
	else
		world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	isolate(N(3), true);
	force_on(N(3));
	until_serves(N(3), 15000);
	change_key(N(3));
	isolate(N(3), false);
	expect_only_writer(N(3));
}

void
scenario_forced_new_keys(void)
{
	sweep(2, new_keys);
}

/* ---- with sites ---- */

/* Returns how far n4 has come on its way into the new generation. */
static uint32_t
progress_of_n4(void)
{
	expect(N(4)->agent->local.generations.awaited == 0 ||
		N(4)->pg.run == PG_OFF,
	    "PostgreSQL to stop before its node asks for a member ID");
	if (N(4)->disk.identity.generation == 2 && N(4)->state->generation == 2)
		return 3;
	if (node_stored_generation(N(4)) == 2)
		return 2;
	return N(4)->superseded_by != 0;
}

/* The forced node dies at each step of n4, whose host may then restart. */
static void
node_lost(uint32_t point)
{
	struct node *asked;
	int64_t lost_at;

	site_world("eeww", DURABILITY_PREFERRED, true);
	asked = point >= 8 ? N(1) : N(4);
	tag(N(4), TAG_NO_FAILOVER, 1);
	site_settle();
	site_power_off('e');
	lost_at = sim.now;
	force_on(N(4));
	for (int i = 0; i < 9000 && progress_of_n4() < point % 4; i++)
		run_ms(1);
	isolate(N(3), true);
	node_crash_host(N(3));
	if (point >= 4) {
		node_crash_host(N(4));
		node_boot_host(N(4));
	}
	if (point >= 8)
		site_power_on('e');
	run_ms(12000);
	if (point == 11) {
		expect(site_force_patiently(asked) == FORCE_HAS_SUCCESSOR,
		    "a refusal, because n4 has the later state");
		asked = N(4);
	}
	force_on(asked);
	until(is_serving, 30000, "a primary");
	expect(check_site_has_commits(0, lost_at - 100 * MS), "every commit");
	/* A node that nobody has heard of comes back as a rival. */
	if (point % 4 != 0)
		end_with_rejoin();
}

static void
node_lost_if_known(uint32_t point)
{
	/* If n4 has heard nothing, east simply resumes with it. */
	node_lost(point < 8 ? point : point + 1);
}

void
scenario_forced_node_lost(void)
{
	sweep(11, node_lost_if_known);
}

/* East is forced before it has rejoined.  West's last epoch has no commit. */
void
scenario_forced_back(void)
{
	struct force_plan plan;

	site_world("eeww", DURABILITY_PREFERRED, true);
	site_cut('e', true);
	force_on(N(3));
	until_serves(N(3), 8000);
	site_cut('e', false);
	run_ms(20000);
	sim.clients_rest = true;
	run_ms(500);
	kill_postgres(N(3));
	run_ms(20000);
	site_power_off('w');
	run_ms(10000);
	site_force_plan(N(1), &plan);
	expect(force_plan_missing_epoch(N(1)->state, &plan) != NULL,
	    "the loss of whole epochs to be announced");
	force_on(N(1));
	run_ms(20000);
	expect_kept(N(4));
	end_with_rejoin();
}

/* Both nodes of west are forced at one LSN, and neither knows of the other. */
void
scenario_forced_in_one_site(void)
{
	site_world("eeww", DURABILITY_PREFERRED, true);
	site_power_off('e');
	run_ms(1000);
	node_crash_host(N(4));
	force_on(N(3));
	until_serves(N(3), 8000);
	node_crash_host(N(3));
	node_boot_host(N(4));
	force_on(N(4));
	until_serves(N(4), 8000);
	node_boot_host(N(3));
	expect_only_writer(N(4));
	force_on(N(4));
	expect_kept(N(3));
	end_with_rejoin();
}

/* Only n4 has streamed through a failover, of which west's agents know nothing. */
void
scenario_forced_beside_unknown_timeline(void)
{
	site_world("eeeww", DURABILITY_PREFERRED, false);
	tag(N(3), TAG_NO_FAILOVER, 1);
	tag(N(4), TAG_UPSTREAM, N(3)->id);
	site_settle();
	node_crash_host(N(5));
	run_ms(4000);
	deafen(N(4));
	kill_postgres(N(1));
	until_serves(N(2), 12000);
	run_ms(3000);
	site_power_off('e');
	sim.script = NULL;
	node_boot_host(N(5));
	run_ms(8000);
	force_on(N(5));
	expect_kept(N(4));
}

/* ---- without sites ---- */

static void
rivals_alone(uint32_t point)
{
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	node_crash_host(N(2));
	isolate(N(3), true);
	force_on(N(1));
	until_serves(N(1), 15000);
	force_on(N(3));
	until_serves(N(3), 15000);
	isolate(N(3), false);
	expect_only_writer(N(3));
	force_on(N(1 + 2 * point));
	expect_only_writer(N(1 + 2 * point));
}

void
scenario_forced_rivals_alone(void)
{
	sweep(2, rivals_alone);
}

/* The dropped members have heard of the survivor, which is then lost. */
void
scenario_forced_survivor_lost(void)
{
	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	isolate(N(3), true);
	force_on(N(3));
	isolate(N(3), false);
	expect_only_writer(N(3));
	expect(site_force_patiently(N(1)) == FORCE_HAS_SUCCESSOR,
	    "a refusal while the survivor answers");
	node_crash_host(N(3));
	run_ms(15000);
	force_on(N(1));
	until_serves(N(1), 15000);
	node_boot_host(N(3));
	expect_only_writer(N(1));
}

/* The majority removes the node that was forced, and then does not believe it. */
static void
survivor_removed(void)
{
	struct command remove = { .type = CMD_MEMBER_REMOVE };

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	remove.u.member_id = N(3)->id;
	isolate(N(3), true);
	run_ms(5000);
	propose(&remove);
	run_ms(15000);
	force_on(N(3));
	until_serves(N(3), 15000);
	isolate(N(3), false);
	expect_only_writer(N(1));
}

/*
 * The survivor removes the lost nodes and changes its port, so they cannot call it.
 * In the second case they have removed it too, and do not stop, so the survivor must.
 */
static void
removed_return(uint32_t is_mutual)
{
	struct command remove = { .type = CMD_MEMBER_REMOVE };

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	remove.u.member_id = N(3)->id;
	isolate(N(3), true);
	run_ms(5000);
	if (is_mutual)
		propose(&remove);
	run_ms(15000);
	force_on(N(3));
	until_serves(N(3), 15000);
	for (uint32_t i = 1; i <= 2; i++) {
		remove.u.member_id = N(i)->id;
		consensus_propose(N(3), &remove, NULL);
		run_ms(200);
	}
	expect(N(3)->state->dropped_count == 0, "both nodes to be removed");
	node_crash_host(N(3));
	snprintf(N(3)->address, sizeof(N(3)->address), "10.0.0.3:9000");
	memcpy(N(3)->advertise, N(3)->address, sizeof(N(3)->advertise));
	node_boot_host(N(3));
	until_serves(N(3), 15000);
	N(3)->agent->local.conf.peer_count = 0;
	links_set_targets(&N(3)->agent->links);
	isolate(N(3), false);
	run_ms(10000);
	expect_only_writer(N(is_mutual ? 1 : 3));
}

static void
one_side_removed(uint32_t point)
{
	if (point == 2)
		survivor_removed();
	else
		removed_return(point);
}

void
scenario_forced_and_removed(void)
{
	sweep(3, one_side_removed);
}

/*
 * The primary's host returns, and is forced after the others have failed over and are
 * lost.  A restore follows the newest timeline, which must be the survivor's.
 */
void
scenario_forced_primary_has_backups(void)
{
	uint32_t other_timeline, last;

	world(3, DURABILITY_PREFERRED, FAILOVER_WAIT_SEAL);
	set_line("archive_command", "push %p");
	propose(&(struct command){ .type = CMD_REPOSITORY,
	    .u.repository.spec = { .place = "/backups", .stanza = "c" } });
	run_ms(1000);
	expect(repository_is_set(sim.truth, 0) && primary() == N(1),
	    "a repository, and n1 as the primary");
	node_crash_host(N(1));
	run_ms(20000);
	expect(is_serving() && primary() != N(1), "a failover");
	other_timeline = primary()->pgdisk.timeline;
	node_crash_host(N(2));
	node_crash_host(N(3));
	last = N(1)->pgdisk.flushed;
	node_boot_host(N(1));
	run_ms(5000);
	force_on(N(1));
	until_serves(N(1), 15000);
	expect(N(1)->pgdisk.timeline > other_timeline,
	    "the survivor to have the newest timeline");
	expect(wal_contains(N(1)->pgdisk.flushed, last),
	    "the survivor to keep its WAL");
}
