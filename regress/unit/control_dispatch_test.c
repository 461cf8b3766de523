/*
 * control_dispatch_test.c - a coordinator that has just been elected does not
 * take nodes for missing whose first report is on its way.
 */
#define control_promote		test_promote
#define raftio_may_decide	test_may_decide
/* NOLINTNEXTLINE(bugprone-suspicious-include) */
#include "../../src/control/control_dispatch.c"

#include "tap.h"

static struct local local;
static struct coordinator coordinator = { .local = &local };
static struct request request;
static int runs;

bool
test_may_decide(const struct raftio *raftio)
{
	return raftio == local.raftio;
}

void
test_promote(struct request *r)
{
	runs += r == &request;
}

static void
ask_after_election(void)
{
	json_t *line = json_pack("{s:i,s:s}", "v", CONTROL_VERSION, "cmd",
	    "promote");

	coordinator.leader_since = local.now = monotime_from_ms(5000);
	view_reset(&coordinator.view, local.now);
	json_decref(request.args);
	request = (struct request){ .local = &local,
		.coordinator = &coordinator };
	runs = 0;
	control_dispatch(&request, line);
	json_decref(line);
}

static void
turn_after(int64_t ms)
{
	local.now = monotime_add_ms(local.now, ms);
	if (request.waiting != NULL)
		request.waiting(&request);
}

int
main(void)
{
	static struct report report = { .member_id = 2 };

	state_init(&local.state);
	ask_after_election();
	is_int(runs, 1, "a node without a link is not waited for");

	local.links[local.link_count++].member_id = 2;
	ask_after_election();
	turn_after(1);
	is_int(runs, 0, "one with a link is");
	state_hear(&coordinator.view, &report, local.now);
	turn_after(1);
	turn_after(1);
	is_int(runs, 1, "until it has reported; the command runs once");

	ask_after_election();
	turn_after(local.state.settings.election_ms / 2);
	is_int(runs, 1, "or for half an election timeout");
	return done_testing();
}
