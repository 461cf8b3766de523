/*
 * gateway_rule_test.c - which agent a gateway believes.
 */
#include "core/gateway_rule.h"

#include <stdio.h>
#include <stdlib.h>

#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

#define LEASE_MS 5000

static struct gateway_knowledge known;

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
	(void)gateway_learn(&known, &news, now_ms);
	return gateway_may_write(&known, &news);
}

static void
test_failover(void)
{
	struct gateway_news old = primary("n1", 1, 1, 10),
			    seal = primary("n1", 1, 1, 11);

	ok(gets_writers(old, 1000), "the first primary gets the writers");
	seal.is_open = seal.serves_writes = false;
	ok(gateway_learn(&known, &seal, 2000) && !gets_writers(old, 2100),
	    "... until any agent tells of a seal");
	ok(gets_writers(primary("n2", 1, 2, 13), 2200),
	    "the next primary gets them");
	ok(!gets_writers(old, 2300),
	    "... although the former one still has its lease");
	ok(!gateway_learn(&known, &seal, 60000),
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

static void
test_replaced_machine(void)
{
	struct gateway_news news = primary("n2", 2, 4, 910);

	news.forced_by = 2;
	news.primary_id = 7;
	news.node_id = 2;
	ok(!gets_writers(news, 901000),
	    "a machine that has only the primary's name gets no writers");
	news.node_id = 7;
	ok(gets_writers(news, 901000), "the one that has its ID does");
	news.node_id = 0;
	ok(gets_writers(news, 901000), "so does an agent that sends no ID");
	ok(!gateway_is_same_member("n1", 0, "n2", 0),
	    "... which still needs the name");
}

/* Returns how many of so many gateways from one more address get a place. */
static unsigned
admit(struct gateway_places *places, unsigned count)
{
	for (places->of_source = 0;
	     places->of_source < count && gateway_has_place(places);
	     places->of_source++) {
		places->of_kind++;
		places->of_all++;
	}
	return places->of_source;
}

static void
test_places(void)
{
	struct gateway_places places = { .files_max = 65536 };

	is_int(admit(&places, 9999), 500, "one address gets 500 places");
	is_int(admit(&places, 201), 201, "... and leaves room for another");
	for (int i = 0; i < 9999; i++)
		(void)admit(&places, 1);
	is_int(places.of_kind, GATEWAY_PLACES, "many addresses fill one kind");
	places.of_kind = 0;
	is_int(admit(&places, 500), 500, "... but not the other");

	places = (struct gateway_places){ .files_max = 1024 };
	is_int(admit(&places, 9999), 500, "1024 files are enough for 500");
	(void)admit(&places, 9999);
	places.of_kind = 0;
	is_int(admit(&places, 9999), 256, "... and for some of the other kind");
	is_int(places.of_all, 768, "... and the agent keeps files for itself");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_failover();
	test_force_quorum();
	test_replaced_machine();
	test_places();
	return done_testing();
}
