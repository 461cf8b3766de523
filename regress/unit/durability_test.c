/*
 * durability_test.c - the defaults follow the size of the cluster, and a value
 * that the operator has given stays.
 */
#include "cluster.h"
#include "core/durability.h"

/* Changes a setting as "config set" does, and returns the number of entries. */
static int
configure(const char *name, const char *text)
{
	struct settings wanted = w.state.settings;
	const struct setting_row *row;
	char errmsg[ERRMSG_MAX];
	int entries = 0;

	if (settings_set_text(&wanted, name, text, errmsg) != 0)
		return -1;
	for (; entries < 9 &&
	     (row = settings_next_change(&w.state.settings, &wanted)) != NULL;
	     entries++) {
		struct command command = command_of(CMD_SETTING);

		command_set_setting(&command, row, &w.state.settings, &wanted);
		apply(&command);
	}
	return entries;
}

static void
start(uint32_t count)
{
	cluster_start(count);
	w.state.level = LEVEL_RECOVERY;
}

static const char *
shown(const struct state *state, const char *name)
{
	static char text[SETTING_TEXT_MAX];

	return setting_text(setting_named(name), &state->settings, text);
}

static bool
goes_alone(void)
{
	return durability_lets_primary_go_alone(&w.state);
}

static void
test_who_counts(void)
{
	start(2);
	ok(goes_alone(), "of two data nodes, the primary goes on alone");
	cluster_make(3, true);
	ok(goes_alone(), "also beside a witness");
	start(3);
	ok(!goes_alone(), "of three, it does not");
	member_of(3)->maintenance_us = INT64_MAX;
	member_of(2)->reclone = 9;
	ok(!goes_alone(), "maintenance and a new clone change nothing");
	start(3);
	member_of(1)->no_sync = true;
	ok(!goes_alone(), "nor does a tag of the primary");
	for (int kind = 0; kind < 6; kind++) {
		struct member *third;

		start(3);
		third = member_of(3);
		third->no_sync = kind == 0;
		third->apply_delay_ms = kind == 1;
		third->leaving = kind == 2;
		third->given_up = kind == 3;
		third->phase = kind == 4 ? MEMBER_CLONING : MEMBER_READY;
		third->handover = kind == 5 ? HANDOVER_LEAVE : HANDOVER_NONE;
		ok(goes_alone(), "a standby of kind %d is not waited for",
		    kind);
	}
}

static void
test_already_alone(void)
{
	start(3);
	sync_begin(0, 0, 0);
	sync_done();
	ok(goes_alone(), "a primary that commits alone is not stopped");
	configure("durability", "required");
	ok(!goes_alone(), "unless the operator requires it");
	configure("durability", "auto");
	sync_begin(1, 2, 0);
	ok(!goes_alone(), "once a standby is listed, commits wait");
}

static void
test_standbys(void)
{
	static const uint8_t by_voters[] = { 0, 1, 1, 1, 1, 2, 2, 3 };

	start(7);
	for (uint32_t voters = 1; voters <= 7; voters++) {
		set_voters(voters);
		ok(durability_standbys_awaited(&w.state, 6) ==
			by_voters[voters],
		    "the standbys for %u voters", voters);
	}
	is_int(durability_standbys_awaited(&w.state, 2), 2, "two are left");
	is_int(durability_standbys_awaited(&w.state, 0), 1, "none is left");
	configure("sync_standbys", "1");
	is_int(durability_standbys_awaited(&w.state, 6), 1, "a given 1 stays");
	configure("sync_standbys", "4");
	is_int(durability_standbys_awaited(&w.state, 6), 4, "so does a 4");
	is_int(durability_standbys_awaited(&w.state, 2), 2, "while it can");
	configure("durability", "required");
	is_int(durability_standbys_awaited(&w.state, 2), 4, "or is required");
}

static void
test_given(void)
{
	static const char *const values[] = { "auto", "preferred", "required",
		"async" };
	static uint8_t bytes[SNAPSHOT_MAX];
	static struct state read;
	char errmsg[ERRMSG_MAX];

	start(3);
	is_text(shown(&w.state, "durability"), "auto", "the default");
	is_int(settings_level(&w.state.settings), 1, "needs no format level");
	for (size_t i = 0; i < 16; i++) {
		const char *from = values[i / 4], *to = values[i % 4];
		struct buf buf;
		int entries;

		configure("durability", from);
		entries = configure("durability", to);
		buf_init(&buf, bytes, sizeof(bytes));
		state_encode(&w.state, &buf);
		ok(entries <= 2 && (entries == 0) == (from == to) &&
			state_decode_at(&read, LEVEL_NEWEST,
			    &(struct reader){ .data = bytes, .size = buf.len },
			    errmsg) == 0 &&
			strcmp(shown(&read, "durability"), to) == 0,
		    "from %s to %s, and through a snapshot", from, to);
	}
	configure("durability", "Preferred");
	ok(goes_alone(), "a given preferred lets the primary go on alone");
	is_int(settings_level(&w.state.settings), LEVEL_RECOVERY,
	    "and needs the level of sections");
	is_int(configure("sync_standbys", "0"), -1, "0 does not mean auto");
	is_int(configure("clones", "auto"), -1, "other settings have no auto");
}

int
main(void)
{
	test_who_counts();
	test_already_alone();
	test_standbys();
	test_given();
	return done_testing();
}
