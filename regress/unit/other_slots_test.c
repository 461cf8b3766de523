/*
 * other_slots_test.c - tests the coordinator's orders about replication slots
 * that do not belong to failoverd, given the slots that the members report.
 */
#include "checks/other_slots.h"

#include <stdlib.h>

#include "tap.h"

static struct other_slots slots;

static void
heard(uint64_t epoch, const char *primary, const char *left, bool fresh)
{
	json_t *there = json_loads(primary, JSON_DECODE_ANY, NULL);
	json_t *others = json_loads(left, 0, NULL);

	other_slots_update(&slots, epoch, there, others, fresh);
	json_decref(there);
	json_decref(others);
}

static void
wants(bool primary, const char *text, const char *what)
{
	json_t *orders = other_slots_orders(&slots, primary);
	char *got = json_dumps(orders, JSON_COMPACT | JSON_SORT_KEYS);

	is_text(got, text, what);
	free(got);
	json_decref(orders);
}

int
main(void)
{
	wants(false, "{\"gone\":{},\"slots\":{}}", "nobody was heard");
	heard(1, "{\"a\":\"0/10\",\"b\":\"0/20\"}", "{}", true);
	wants(false, "{\"gone\":{},\"slots\":{\"a\":\"0/10\",\"b\":\"0/20\"}}",
	    "standbys are to have what the primary has");
	wants(true, "{\"gone\":{},\"slots\":{}}", "... which lacks nothing");
	heard(1, "null", "{\"a\":\"0/10\"}", true);
	wants(false, "{\"gone\":{},\"slots\":{\"a\":\"0/10\",\"b\":\"0/20\"}}",
	    "a primary that does not answer has dropped nothing");
	heard(1, "{\"a\":\"0/30\"}", "{\"a\":\"0/10\",\"b\":\"0/20\"}", true);
	wants(false, "{\"gone\":{\"b\":true},\"slots\":{\"a\":\"0/30\"}}",
	    "what it drops is dropped everywhere");
	wants(true, "{\"gone\":{\"b\":true},\"slots\":{}}",
	    "... and not made again");

	heard(2, "{}", "{\"a\":\"0/30\"}", true);
	wants(false, "{\"gone\":{},\"slots\":{}}",
	    "what a new primary lacks was not dropped");
	wants(true, "{\"gone\":{},\"slots\":{\"a\":\"0/30\"}}",
	    "... and it is to have it");
	heard(2, "{}", "{\"a\":\"0/30\"}", false);
	wants(true, "{\"gone\":{},\"slots\":{}}",
	    "but not one that is primary for long");
	heard(2, "{\"a\":\"0/30\"}", "{}", false);
	heard(2, "{}", "{\"a\":\"0/30\"}", false);
	heard(2, "{\"a\":\"0/40\"}", "{}", false);
	wants(false, "{\"gone\":{},\"slots\":{\"a\":\"0/40\"}}",
	    "one that is made again is there again");
	return done_testing();
}
