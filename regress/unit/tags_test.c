/*
 * tags_test.c - what an operator may say of a node, and what follows from it.
 */
#include "cluster.h"
#include "core/tags.h"

static char errmsg[ERRMSG_MAX];

static bool
mark(uint32_t id, uint8_t mark, uint8_t value)
{
	struct command c = command_of(CMD_MEMBER_MARK);

	c.u.mark.id = id;
	c.u.mark.mark = mark;
	c.u.mark.value = value;
	return apply(&c);
}

static void
test_texts(void)
{
	static const struct {
		const char *name, *text, *again;
		int64_t value;
	} good[] = {
		{ "priority", "7", "7", 7 }, { "priority", "-7", "-7", -7 },
		{ "no_failover", "on", "on", 1 },
		{ "no_sync", "off", "off", 0 },
		{ "upstream", "n2", "n2", 2 },
		{ "no_sync", "YES", "on", 1 }, { "upstream", "N2", "n2", 2 },
		{ "upstream", "primary", "primary", 0 },
		{ "apply_delay", "1 day", "24h", 86400000 },
		{ "apply_delay", "90min", "90min", 5400000 },
		{ "apply_delay", "2h", "2h", 7200000 },
		{ "apply_delay", "1500ms", "1500ms", 1500 },
		{ "apply_delay", "0", "0", 0 },
	};
	static const char *const bad[][2] = {
		{ "priority", "" }, { "priority", "high" },
		{ "priority", "--7" }, { "no_sync", "maybe" },
		{ "no_failover", "" }, { "upstream", "n9" },
		{ "upstream", "" }, { "apply_delay", "1" },
		{ "apply_delay", "-1h" }, { "apply_delay", "1 week" },
	};
	char text[TAG_TEXT_MAX];
	int64_t value;
	size_t i;

	cluster_start(3);
	for (i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
		unsigned tag = tag_find(good[i].name);

		ok(tag_parse(&w.state, tag, good[i].text, &value,
		    errmsg) == 0 && value == good[i].value, "%s=%s",
		    good[i].name, good[i].text);
		is_text(tag_format(&w.state, tag, value, text), good[i].again,
		    "  and back");
	}
	for (i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		ok(tag_parse(&w.state, tag_find(bad[i][0]), bad[i][1], &value,
		    errmsg) == -1, "%s=%s: %s", bad[i][0], bad[i][1], errmsg);
	is_int(tag_find("colour"), TAG_COUNT, "there are no others");
}

static void
refused(uint32_t id, uint8_t tag, int64_t value, const char *why)
{
	ok(!set_tag(id, tag, value), "refused");
	is_text(w.why, why, "  because");
}

static void
test_upstreams(void)
{
	const struct member *n3;
	uint32_t witness;

	cluster_start(4);
	witness = add_member("w1", false);
	set_phase(witness, MEMBER_READY, false);
	refused(3, TAG_UPSTREAM, 3, "n3 cannot stream from itself");
	refused(3, TAG_UPSTREAM, 9, "a former member is not a member");
	refused(3, TAG_UPSTREAM, witness, "w1 is a witness: it has no data to "
	    "stream");
	refused(witness, TAG_UPSTREAM, 2, "w1 is a witness, and witnesses have "
	    "no tags");
	ok(set_tag(3, TAG_UPSTREAM, 2), "n3 streams from n2");
	refused(2, TAG_UPSTREAM, 3, "n3 already streams from n2, directly or "
	    "indirectly, so this would create a cycle");
	ok(set_tag(4, TAG_UPSTREAM, 3), "n4 from n3");
	refused(2, TAG_UPSTREAM, 4, "n4 already streams from n2, directly or "
	    "indirectly, so this would create a cycle");

	n3 = state_member(&w.state, 3);
	is_int(tag_upstream_of(&w.state, n3), 1, "at first from the primary");
	ok(mark(3, MARK_DIRECT, DIRECT_NOT), "the coordinator sends it on");
	is_int(tag_upstream_of(&w.state, n3), 2, "then from its upstream");
	ok(!mark(3, MARK_DIRECT, DIRECT_NOT), "that is no news again");
	seal(2);
	promote(2, 4, 1, 2, 3);
	opened(2, HERE);
	is_int(tag_upstream_of(&w.state, n3), 4, "in a new epoch from the new "
	    "primary");
	is_int(tag_upstream_of(&w.state, state_member(&w.state, 4)), 0,
	    "which has no upstream, whatever its tag");
	mark(3, MARK_DIRECT, DIRECT_NOT);
	remove_member(2);
	member_of(2)->voter = false;
	w.state.cover_count = 0;
	ok(remove_member(2), "n2 goes");
	is_int(n3->upstream_id, 0, "and is nobody's upstream any more");
}

static void
test_enough(void)
{
	cluster_start(3);
	ok(set_tag(2, TAG_NO_SYNC, 1), "preferred: nobody has to acknowledge");
	ok(set_tag(3, TAG_APPLY_DELAY, 60000), "nobody at all");
	ok(!tag_may_acknowledge(state_member(&w.state, 3)),
	    "one that is delayed does not either");
	cluster_start(3);
	set_setting("durability", DURABILITY_REQUIRED);
	ok(set_tag(2, TAG_NO_SYNC, 1), "required: one is left");
	refused(3, TAG_NO_SYNC, 1, "durability is required, and without n3 "
	    "only 0 of 1 standbys could acknowledge: every commit would wait");
	refused(3, TAG_APPLY_DELAY, 1000, "durability is required, and "
	    "without n3 only 0 of 1 standbys could acknowledge: every commit "
	    "would wait");
	ok(set_tag(2, TAG_NO_SYNC, 0), "it may again");
	ok(set_tag(3, TAG_NO_SYNC, 1), "and then the other need not");
	refused(2, TAG_APPLY_DELAY, -1, "apply_delay must not be longer than "
	    "24 days (576h)");
	refused(2, TAG_PRIORITY, 1001, "priority must be between -1000 and "
	    "1000");
	refused(2, TAG_COUNT, 1, "unrecognized tag number 5");
}

int
main(void)
{
	test_texts();
	test_upstreams();
	test_enough();
	return done_testing();
}
