/*
 * scenario_gateway.c - a gateway that hears both sides of a split cluster.
 *
 * The rule is the real one.  A node counts as serving writes for as long as it
 * acknowledges commits.
 */
#include "scenario_site.h"

#include "core/gateway_rule.h"
#include "core/shorten.h"

static struct gateway_knowledge known;

static bool
gets_writers(const struct node *node)
{
	const struct state *state = node->state;
	const struct reign *reign = state_reign(state);
	struct gateway_news news = { .generation = state->generation,
		.forced_by = node->disk.identity.forced_by,
		.index = state->applied,
		.epoch = reign->epoch,
		.lease_ms = (uint32_t)state->settings.lease_ms,
		.is_open = state_phase(state) == REIGN_OPEN };
	const int64_t since = sim.now;

	shorten_copy(news.primary, sizeof(news.primary),
	    state_name(reign->primary_id, state));
	shorten_copy(news.node, sizeof(news.node), state_name(node->id, state));
	for (int i = 0; i < 100 && acknowledged_by(node, since) == 0; i++)
		run_ms(10);
	expect(acknowledged_by(node, since) > 0, "each side to commit");
	news.serves_writes = news.is_backed = true;
	(void)gateway_learn(&known, &news, sim.now / MS);
	return gateway_may_write(&known, &news);
}

/* The majority runs on, and the gateway then loses the node that was forced. */
void
scenario_gateway_leaves_given_up(void)
{
	known = (struct gateway_knowledge){ 0 };
	site_world("eew", DURABILITY_PREFERRED, true);
	expect(gets_writers(N(1)), "writers to go to the primary");
	isolate(N(3), true);
	force_on(N(3));
	until_serves(N(3), 15000);
	run_ms(15000);
	expect(gets_writers(N(3)), "writers to go to the forced node");
	for (int i = 0; i < 10; i++) {
		expect(!gets_writers(N(1)), "no writer to return");
		run_ms(1000);
	}
	end_with_rejoin();
}

void
scenario_gateway_between_rivals(void)
{
	struct node *rival;

	known = (struct gateway_knowledge){ 0 };
	site_world("eeww", DURABILITY_PREFERRED, true);
	site_power_off('e');
	site_cut('e', true);
	force_on(N(3));
	until_serves(N(3), 8000);
	site_power_on('e');
	force_on(N(1));
	run_ms(15000);
	rival = acknowledged_by(N(1), sim.now - 1000 * MS) > 0 ? N(1) : N(2);
	for (int i = 0; i < 20; i++)
		expect(gets_writers(N(3)) && !gets_writers(rival),
		    "writers to stay on one side");
}
