/*
 * generation_claim_test.c - who is believed about a force-quorum, and how long a
 * dropped member is remembered.
 */
#include "core/generation.h"

#include "site_cluster.h"

static const uint8_t new_key[32] = { 99 }, old_key[32] = { 77 };

static void
test_unknown_key(void)
{
	struct generation_claim claim = { .node = "n9",
		.key_hash = new_key,
		.forced_by = 3,
		.is_present = { true, true } };

	sites_start("eew");
	ok(generation_is_believed(&w.state, &claim),
	    "a new host is believed while the forced member is missing");
	claim.is_present[2] = true;
	ok(!generation_is_believed(&w.state, &claim),
	    "... but not while that member answers");
	claim.is_present[2] = false;
	claim.is_expired = true;
	ok(!generation_is_believed(&w.state, &claim),
	    "... nor with an expired certificate");
	claim.is_expired = false;
	memcpy(w.state.revoked[w.state.revoked_count++], new_key, 32);
	ok(!generation_is_believed(&w.state, &claim),
	    "... nor with the key of a removed member");
	ok(generation_yields(1, 3) != generation_yields(3, 1),
	    "exactly one of two rivals stops writing");
}

static void
drop_all_but_n3(uint32_t level)
{
	struct command c = command_of(CMD_GENERATION);

	cluster_start(3);
	w.state.level = level;
	memcpy(w.state.members[0].key_hash, old_key, 32);
	strcpy(w.state.members[1].address, "second");
	c.based_on = 0;
	c.u.generation.generation = 2;
	c.u.generation.survivor_id = 3;
	ok(apply(&c), "n3 goes on alone");
}

static void
test_dropped(void)
{
	const struct generation_claim claim = {
		.node = "n1", .key_hash = old_key, .forced_by = 1
	};
	struct command c;

	drop_all_but_n3(LEVEL_UPGRADE);
	is_int(w.state.dropped_count, 0, "older levels remember nobody");
	drop_all_but_n3(LEVEL_RECOVERY);
	ok(generation_is_believed(&w.state, &claim),
	    "a dropped member is believed");
	c = command_of(CMD_MEMBER_ADD);
	strcpy(c.u.member.name, "n1");
	strcpy(c.u.member.address, "second");
	ok(apply(&c) && state_dropped_named(&w.state, "n2") == NULL,
	    "a new member at its address replaces it");
	ok(state_dropped_named(&w.state, "old-n1") != NULL,
	    "a new member of its name does not");
	c = command_of(CMD_MEMBER_REMOVE);
	c.u.member_id = 1;
	ok(apply(&c) && !generation_is_believed(&w.state, &claim),
	    "once it is removed, it is no longer believed");
}

static void
test_lost_addresses(void)
{
	struct command c = command_of(CMD_SECTION);
	struct section_row *row = &c.u.row;

	sites_start("eew");
	strcpy(w.state.members[0].address, "a:1");
	strcpy(w.state.members[1].address, "a:10");
	strcpy(w.state.members[2].address, "c:1");
	generation_add_lost(&w.state, 3, c.time_us, row);
	is_text(row->value, "a:1 a:10 ", "the other members are called");
	w.state.level = LEVEL_RECOVERY;
	ok(apply(&c), "the addresses are stored");
	generation_add_lost(&w.state, 1, c.time_us, row);
	is_text(row->value, "a:10 c:1 ", "a second force-quorum repeats none");
	ok(!generation_forget_lost(row, "a:1") &&
		!generation_forget_lost(row, ""),
	    "only a whole address is forgotten");
	ok(generation_forget_lost(row, "a:10") &&
		strcmp(row->value, "c:1 ") == 0,
	    "... and the others stay");
	generation_lost_addresses(&w.state, row->until_us, row);
	is_text(row->value, "", "after a year nobody is called");

	memset(row->value, 'x', SECTION_VALUE_MAX);
	row->value[SECTION_VALUE_MAX - 1] = row->value[100] = ' ';
	row->until_us = INT64_MAX;
	ok(apply(&c), "the row is full");
	generation_add_lost(&w.state, 3, c.time_us, row);
	is_text(strchr(row->value, ' '), " a:1 a:10 ",
	    "... and gives up its oldest address");
}

static void
test_removal(void)
{
	struct command c = command_of(CMD_SECTION);

	sites_start("eew");
	ok(!generation_yields_to_removal(&w.state, "n1", c.time_us),
	    "a cluster that was never forced yields to nobody");
	w.state.members[0].given_up = true;
	ok(generation_yields_to_removal(&w.state, "n1", c.time_us) &&
		!generation_yields_to_removal(&w.state, "n2", c.time_us),
	    "a forced side yields to the member that it gave up");
	w.state.members[0].given_up = false;

	strcpy(w.state.members[0].address, "a:1");
	generation_add_lost(&w.state, 3, c.time_us, &c.u.row);
	w.state.level = LEVEL_RECOVERY;
	ok(apply(&c) && generation_yields_to_removal(&w.state, "n9", c.time_us),
	    "... and to a removed one, while it knows the lost addresses");
	ok(!generation_yields_to_removal(&w.state, "n9", c.u.row.until_us),
	    "... but no longer");

	drop_all_but_n3(LEVEL_RECOVERY);
	ok(generation_yields_to_removal(&w.state, "n1", c.time_us),
	    "... and to a member that it dropped");
}

int
main(void)
{
	test_removal();
	test_lost_addresses();
	test_unknown_key();
	test_dropped();
	return done_testing();
}
