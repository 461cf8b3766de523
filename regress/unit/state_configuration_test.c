/*
 * state_configuration_test.c - which configuration changes are accepted.
 */
#include "cluster.h"

static bool
change(uint64_t version, bool taken_back, uint32_t first, uint32_t second)
{
	struct command c = command_of(CMD_CONFIGURATION);

	c.u.configuration = (struct configuration_change){ { version, { 1 },
							       taken_back },
		2, { first, second }, 2, { "one", "two" } };
	c.why[0] = '\0';
	return apply(&c);
}

static void
test_largest_entry(void)
{
	struct command c = command_of(CMD_CONFIGURATION);
	uint8_t bytes[ENTRY_DATA_MAX];
	struct buf buf;
	int i;

	memset(c.why, 'x', TEXT_MAX_LEN);
	c.u.configuration.holder_count = MEMBERS_MAX;
	c.u.configuration.event_count = CONFIGURATION_EVENTS_MAX;
	for (i = 0; i < CONFIGURATION_EVENTS_MAX; i++)
		memset(c.u.configuration.events[i], 'x', EVENT_TEXT_MAX);
	buf_init(&buf, bytes, sizeof(bytes));
	command_encode(&c, &buf);
	ok(!buf.failed, "the largest change fits in an entry");
}

int
main(void)
{
	uint64_t events;

	cluster_start(3);
	w.state.level = LEVEL_WATCH;
	ok(!change(1, false, 1, 2), "a change needs level 5");
	w.state.level = LEVEL_CONFIGURATION;
	ok(!change(1, true, 0, 0), "there is nothing to take back at first");
	ok(!change(1, false, 1, 1), "a holder counts once");
	ok(!change(1, false, 1, 9), "a stranger does not count");
	w.state.members[1].voter = false;
	ok(!change(1, false, 1, 2), "a member without a vote does not count");
	w.state.members[1].voter = true;
	events = w.state.last_event_id;
	ok(change(1, false, 1, 2), "two of three voters are enough");
	is_int(w.state.last_event_id, events + 2, "the events are recorded");
	ok(!change(1, false, 1, 2), "a version is agreed once");
	ok(!change(3, false, 1, 2), "no version is left out");
	ok(change(2, true, 0, 0), "taking back needs no new text");
	ok(!change(3, true, 0, 0), "a change is taken back once");
	test_largest_entry();
	return done_testing();
}
