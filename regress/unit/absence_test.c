/*
 * absence_test.c - the events for lost nodes and lost majorities.
 */
#include "core/absence.h"

#include "cluster.h"

static struct node_absences known;

/* Lets time pass in which n3 may be silent, and records the event, if any. */
static const char *
event_after(int64_t ms, bool n3_reports)
{
	static struct command command;
	struct raft_entry entry;

	w.now = monotime_add_ms(w.now, ms);
	for (uint32_t id = 1; id <= (n3_reports ? 3U : 2U); id++)
		state_hear(&w.view, &w.reports[id], w.now);
	if (!absence_next_event(&known, &w.state, &w.view, w.now, &command))
		return "";
	make_entry(&command, &entry);
	(void)apply_entry(&entry);
	return command.why;
}

static void
elect(void)
{
	known = (struct node_absences){ 0 };
	view_reset(&w.view, w.now);
}

static void
test_nodes(void)
{
	cluster_start(3);
	is_text(event_after(0, true), "", "nodes that report are no event");
	is_text(event_after(2900, false), "", "nor is a short silence");
	is_text(event_after(100, false),
	    "n3 is unreachable: its agent has not reported for 3 s",
	    "a longer silence is");
	is_text(event_after(5000, false), "", "but only once");
	elect();
	is_text(event_after(100, false), "", "a new coordinator waits");
	is_text(event_after(5000, false), "", "and does not repeat the event");
	elect();
	is_text(event_after(100, true), "n3 is reachable again",
	    "yet it records the return");
	is_text(event_after(100, true), "", "also only once");
}

static void
test_majority(void)
{
	const struct settings *settings = &w.state.settings;
	struct majority_watch watch = { .heard_ms = 1000 };
	struct majority_gap gap;

	ok(!majority_watch_hear(&watch, settings, 9000, &gap),
	    "a slow election is no lost majority");
	watch.lacked = true;
	ok(!majority_watch_hear(&watch, settings, 9000, &gap) &&
		majority_watch_hear(&watch, settings, 56000, &gap) &&
		gap.from_ms == 9000 && gap.to_ms == 56000 && !gap.restarted,
	    "a gap runs from one contact with a coordinator to the next");
	watch.restarted = true;
	ok(!majority_watch_hear(&watch, settings, 57000, &gap),
	    "a quick restart is no gap");
}

int
main(void)
{
	test_nodes();
	test_majority();
	return done_testing();
}
