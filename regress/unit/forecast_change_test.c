/*
 * forecast_change_test.c - which commands of an operator would stop writes or
 * lose the last copy of a commit.
 */
#include "cluster.h"
#include "core/forecast_change.h"
#include "core/tags.h"

static struct consequence found;

static uint8_t
harm_of(struct command command)
{
	forecast_change(&w.input, &(struct change){ .command = &command },
	    &found);
	return found.harm;
}

static uint8_t
harm_of_durability(int64_t durability, int64_t standbys)
{
	struct settings settings = w.state.settings;

	settings.durability = durability;
	settings.sync_standbys = standbys;
	forecast_change(&w.input, &(struct change){ .settings = &settings },
	    &found);
	return found.harm;
}

static struct command
maintenance(uint32_t id)
{
	struct command command = command_of(CMD_MEMBER_MAINTENANCE);

	command.u.maintenance.id = id;
	command.u.maintenance.until_us = INT64_MAX;
	return command;
}

static struct command
removal(uint32_t id)
{
	struct command command = command_of(CMD_MEMBER_REMOVE);

	command.u.member_id = id;
	return command;
}

static struct command
reclone(uint32_t id)
{
	struct command command = command_of(CMD_MEMBER_RECLONE);

	command.u.reclone.id = id;
	return command;
}

static struct command
tag(uint32_t id, uint8_t name)
{
	struct command command = command_of(CMD_MEMBER_TAG);

	command.u.tag.id = id;
	command.u.tag.tag = name;
	command.u.tag.value = 1;
	return command;
}

static struct command
switchover(uint32_t id)
{
	struct command command = command_of(CMD_JOB_START);

	command.u.job.kind = JOB_SWITCHOVER;
	command.u.job.step = JOB_STEP_PREPARE;
	command.u.job.member_id = id;
	return command;
}

static bool
is_free(struct command command)
{
	return harm_of(command) == HARM_NONE && found.text[0] == '\0';
}

static bool
warns(struct command command, const char *words)
{
	return harm_of(command) == HARM_NONE &&
	    strstr(found.text, words) != NULL;
}

static void
test_majority(void)
{
	cluster_start(3);
	ok(is_free(maintenance(1)) && is_free(maintenance(2)) &&
		is_free(removal(2)) && is_free(reclone(2)) &&
		is_free(switchover(2)),
	    "a healthy cluster can spare any one node");
	member_of(3)->maintenance_us = INT64_MAX;
	is_int(harm_of(maintenance(2)), HARM_NO_MAJORITY,
	    "a node in maintenance counts as stopped");
	ok(is_free(maintenance(3)), "its own maintenance can be extended");
	fall_silent(2, 10000);
	w.input.self = 1;
	is_int(harm_of(maintenance(3)), HARM_NO_MAJORITY,
	    "but not after another voter has failed");

	cluster_start(3);
	report_of(1)->more.links = (struct report_links){ 1, { 3 } };
	report_of(3)->more.links = (struct report_links){ 1, { 1 } };
	say_all();
	pass_ms(10000);
	say_all();
	is_int(harm_of(maintenance(2)), HARM_NO_MAJORITY,
	    "the only voter that the primary reaches must not stop");
	ok(is_free(maintenance(3)), "the one behind the cut link may");

	cluster_start(3);
	fall_silent(3, 10000);
	is_int(harm_of(maintenance(2)), HARM_NO_MAJORITY,
	    "the second of three voters must not stop");
	ok(strstr(found.text, "would be gone: n2; already missing: n3") != NULL,
	    "both are named");
	is_int(harm_of(maintenance(1)), HARM_NO_MAJORITY, "nor the primary");
	is_int(harm_of(removal(2)), HARM_NO_MAJORITY, "nor can it be removed");
	ok(is_free(removal(3)), "the failed node can be removed");
	ok(is_free(switchover(2)), "a switchover stops no agent");
}

static void
test_votes_move(void)
{
	const struct change east = { .stopped = {
					 .lost_count = 2, .lost = { 1, 2 } } };

	cluster_start(2);
	w.input.self = 1;
	ok(warns(maintenance(1), "only one node") && found.awaits_votes,
	    "the only voter may stop once its vote has moved");

	cluster_start(4);
	for (uint32_t id = 1; id <= 4; id++)
		snprintf(member_of(id)->site, sizeof(member_of(id)->site), "%s",
		    id <= 2 ? "east" : "west");
	seal(2);
	promote(2, 3, 1, 4, 0);
	opened(2, HERE);
	be_well_all();
	forecast_change(&w.input, &east, &found);
	ok(found.harm == HARM_NONE && found.awaits_votes,
	    "the old site is needed until the majority has moved");
	fall_silent(4, 10000);
	forecast_change(&w.input, &east, &found);
	ok(found.harm == HARM_NO_MAJORITY && !found.awaits_votes,
	    "the majority does not move to a single node");
}

static void
test_required(void)
{
	cluster_start(3);
	is_int(harm_of_durability(DURABILITY_REQUIRED, 2), HARM_NONE,
	    "two standbys can be required of two");
	is_int(harm_of_durability(DURABILITY_REQUIRED, 3), HARM_COMMITS_WAIT,
	    "three cannot");
	set_setting("durability", DURABILITY_REQUIRED);
	set_tag(3, TAG_UPSTREAM, 2);
	ok(is_free(maintenance(2)), "a cascading standby can step in");
	set_tag(3, TAG_NO_SYNC, 1);
	is_int(harm_of(maintenance(2)), HARM_COMMITS_WAIT,
	    "a standby that is tagged no_sync cannot");
	is_int(harm_of(removal(2)), HARM_COMMITS_WAIT, "nor after a removal");
	ok(warns(reclone(2), "until the clone"), "a clone ends by itself");
	set_tag(1, TAG_NO_SYNC, 1);
	is_int(harm_of(switchover(2)), HARM_COMMITS_WAIT,
	    "the next primary needs a standby too");

	cluster_start(3);
	set_setting("durability", DURABILITY_REQUIRED);
	report_of(3)->receiver_streaming = false;
	say(3);
	ok(is_free(tag(2, TAG_NO_SYNC)), "a standby gets time to reconnect");
	fall_silent(0, 60000);
	is_int(harm_of(tag(2, TAG_NO_SYNC)), HARM_COMMITS_WAIT,
	    "after that time it does not count");
	set_setting("sync_standbys", 3);
	is_int(harm_of_durability(DURABILITY_REQUIRED, 2), HARM_NONE,
	    "a partial repair is not refused");
}

static void
test_scheduled(void)
{
	struct command command;

	cluster_start(3);
	set_setting("durability", DURABILITY_REQUIRED);
	set_tag(1, TAG_NO_SYNC, 1);
	command = switchover(2);
	command.u.job.at_us = w.input.time_us;
	apply(&command);
	is_int(wanted(), CMD_JOB_STEP, "a scheduled switchover begins");
	fall_silent(3, 10000);
	is_int(wanted(), CMD_JOB_END, "unless commits would wait by then");
}

static void
test_last_copy(void)
{
	cluster_start(5);
	pause_until(INT64_MAX);
	primary_vanishes(10000, PORT_SILENT);
	is_int(harm_of(reclone(2)), HARM_LAST_COPY,
	    "without a primary, a synchronous standby keeps its data");
	is_int(harm_of(removal(2)), HARM_LAST_COPY, "and stays a member");
	is_int(harm_of(removal(4)), HARM_NONE, "another standby may go");
	w.input.site_waits = true;
	is_int(harm_of(removal(4)), HARM_LAST_COPY,
	    "unless its site may have taken over");
	w.input.site_waits = false;
	for (uint32_t id = 3; id <= 5; id++)
		set_tag(id, TAG_NO_FAILOVER, 1);
	is_int(harm_of(tag(2, TAG_NO_FAILOVER)), HARM_NO_PRIMARY,
	    "the last candidate is needed");

	cluster_start(3);
	report_of(3)->more.wal_state.fault = WAL_FAULT_CONFLICT;
	say(3);
	is_int(harm_of(removal(3)), HARM_LAST_COPY,
	    "diverged commits do not leave unnoticed");
	ok(warns(reclone(3), "would lose"),
	    "reclone is the command that discards them, and says so");
}

static void
test_handing_back(void)
{
	struct command leave;

	cluster_start(3);
	w.state.level = LEVEL_NEWEST;
	leave = command_of(CMD_HANDOVER);
	leave.u.handover.member_id = 3;
	leave.u.handover.change = CHANGE_LEAVE;
	ok(is_free(leave), "one of two standbys can be handed back");
	member_of(2)->no_sync = true;
	ok(warns(leave, "only one node"),
	    "handing back the last synchronous one is announced");
	w.state.settings.durability = DURABILITY_REQUIRED;
	ok(is_free(leave),
	    "a required one stays until another has taken its place");
}

int
main(void)
{
	test_majority();
	test_votes_move();
	test_required();
	test_scheduled();
	test_last_copy();
	test_handing_back();
	return done_testing();
}
