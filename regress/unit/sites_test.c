/*
 * sites_test.c - the names of sites, and what the state allows with sites.
 */
#include "site_cluster.h"

static void
test_names(void)
{
	static const char *const bad[] = { "a b", "-a", "a\"b", "a,b",
		"s\xc3\xbc", "abcdefghijklmnopqrstuvwxyz0123456789" };
	char site[NAME_MAX_LEN + 1], errmsg[ERRMSG_MAX];

	is_int(site_parse(" EU-West_1.a ", site, errmsg), 0, "a name as typed");
	is_text(site, "eu-west_1.a", "... is stored in lower case");
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		ok(site_parse(bad[i], site, errmsg) != 0, "%s is refused",
		    bad[i]);
}

static void
test_effect(void)
{
	char names[SITE_TEXT_MAX];

	cluster_start(3);
	w.state.level = LEVEL_CONFIGURATION;
	ok(!set_site(1, "east"), "a site needs the format level");
	w.state.level = LEVEL_SITES;
	ok(set_site(1, "east") && !sites_in_effect(&w.state),
	    "one site has no effect");
	is_text(sites_missing(&w.state, names), "n2, n3", "the rest is named");
	ok(!set_line(SETTING_SYNC_SITE, "remote"), "remote needs all sites");
	ok(set_site(2, "east") && set_site(3, "east"), "all have a site");
	is_text(sites_of_primary(&w.state), "east", "the primary's site");
	is_int(add_member("n4", true), 0, "a new member needs a site");
}

static void
test_remote(void)
{
	sites_start("eee");
	ok(!set_line(SETTING_SYNC_SITE, "remote"), "remote needs another site");
	set_site(3, "w");
	ok(set_line(SETTING_SYNC_SITE, "remote"),
	    "one standby there is enough");
	ok(!set_setting("durability", DURABILITY_ASYNC), "async is refused");
	ok(!set_site(3, "e"), "the last remote standby cannot move");
	ok(!set_site(2, ""), "no member can lose its site");
	ok(!sites_list_is_remote(&w.state), "a list with n2 is not remote");
	sync_begin(1, 3, 0);
	ok(sites_list_is_remote(&w.state), "a list of n3 is");
	w.state.sync.names[0].member_id = 99;
	ok(!sites_list_is_remote(&w.state), "one of a former member ID is not");
}

static void
test_force(void)
{
	uint64_t epoch;
	uint32_t timeline;

	sites_start("eeww");
	set_line(SETTING_SYNC_SITE, "remote");
	ok(force(3, 2), "force-quorum on n3");
	is_int(w.state.member_count, 4, "the members stay");
	ok(member_of(1)->given_up && member_of(2)->given_up &&
		!member_of(4)->given_up,
	    "only the lost members are given up");
	ok(member_of(3)->voter && !member_of(1)->voter, "only n3 votes");
	ok(sites_awaits_identity(&w.state, member_of(4)) &&
		!sites_awaits_identity(&w.state, member_of(3)),
	    "the other survivor needs a new identity");
	ok(!sites_commit_remotely(&w.state, "w"),
	    "commits do not wait for a site that was given up");
	epoch = w.state.least_epoch;
	timeline = w.state.least_timeline;

	sites_start("eeww");
	force(2, 1);
	ok(w.state.least_epoch != epoch && w.state.least_timeline != timeline,
	    "the other site would go on with other numbers");
}

int
main(void)
{
	test_names();
	test_effect();
	test_remote();
	test_force();
	return done_testing();
}
