/*
 * gateway_rule_test.c - which agent a gateway believes.
 */
#include "core/gateway_rule.h"

#include <stdio.h>

#include "tap.h"

#define LEASE_MS 5000

static struct gateway_belief belief;

static struct gateway_news
primary(const char *node, uint64_t generation, uint64_t epoch, uint64_t index)
{
	struct gateway_news news = { .generation = generation,
		.epoch = epoch,
		.index = index,
		.lease_ms = LEASE_MS,
		.is_open = true,
		.is_backed = true,
		.serves_writes = true };

	(void)snprintf(news.node, sizeof(news.node), "%s", node);
	(void)snprintf(news.primary, sizeof(news.primary), "%s", node);
	return news;
}

static bool
gets_writers(struct gateway_news news, int64_t now_ms)
{
	(void)gateway_believe(&belief, &news, now_ms);
	return gateway_may_write(&belief, &news);
}

static void
test_failover(void)
{
	struct gateway_news old = primary("n1", 1, 1, 10),
			    seal = primary("n1", 1, 1, 11);

	ok(gets_writers(old, 1000), "the first primary gets the writers");
	seal.is_open = seal.serves_writes = false;
	ok(gateway_believe(&belief, &seal, 2000) && !gets_writers(old, 2100),
	    "... until any agent tells of a seal");
	ok(gets_writers(primary("n2", 1, 2, 13), 2200),
	    "the next primary gets them");
	ok(!gets_writers(old, 2300),
	    "... although the former one still has its lease");
	ok(!gateway_believe(&belief, &seal, 60000),
	    "an agent that is behind is not believed, however long the others "
	    "are silent");
	ok(gets_writers(old, 60000),
	    "a majority that was reverted to snapshots is");
}

static void
test_force_quorum(void)
{
	struct gateway_news forced = primary("n3", 2, 3, 5),
			    rival = primary("n2", 2, 3, 900);

	forced.forced_by = 3;
	rival.forced_by = 2;
	ok(gets_writers(forced, 61000),
	    "a later generation counts, even with a shorter log");
	ok(!gets_writers(rival, 62000),
	    "writers are not split between two forced sides");
	ok(!gets_writers(primary("n1", 1, 9, 1000), 900000),
	    "the side that was given up never gets them again");
	ok(gets_writers(rival, 900000),
	    "the other forced side does, once the first is gone");
}

int
main(void)
{
	test_failover();
	test_force_quorum();
	return done_testing();
}
