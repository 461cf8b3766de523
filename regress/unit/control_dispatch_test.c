/*
 * control_dispatch_test.c - tests that a newly elected coordinator does not
 * treat nodes as missing before their first report arrives, and that an agent
 * that loses the coordinator role forwards the requests it could not carry out.
 */
#define control_promote	  test_promote
#define raftio_may_decide test_may_decide
#define raftio_raft	  test_raft
#define request_forward	  test_forward
#define request_result	  test_result
#define local_self	  test_self
#define local_coordinator test_coordinator
/* NOLINTNEXTLINE(bugprone-suspicious-include) */
#include "../../src/control/control_dispatch.c"
/* NOLINTNEXTLINE(bugprone-suspicious-include) */
#include "../../src/control/request.c"

#include "tap.h"

static struct local local;
static struct coordinator coordinator = { .local = &local };
static struct request request;
static struct raft raft;
static int runs, forwards, answered;
static bool in_office = true;

bool
test_may_decide(const struct raftio *raftio)
{
	return raftio == local.raftio && in_office;
}

const struct raft *
test_raft(const struct raftio *raftio)
{
	return raftio == local.raftio ? &raft : NULL;
}

uint32_t
test_self(const struct local *here)
{
	return here == &local;
}

uint32_t
test_coordinator(const struct local *here)
{
	return here == &local ? 2 : 0;
}

int
test_forward(struct request *r)
{
	forwards += r == &request;
	return 0;
}

void
test_result(struct request *r, int exit_status, const char *text,
    const char *hint, json_t *data)
{
	(void)r;
	(void)text;
	(void)hint;
	json_decref(data);
	answered = exit_status;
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
	raft.progress[0] = (struct raft_progress){ .id = 2,
		.acked_stamp = monotime_never() };
	raft.progress_count = 1;
	raft.election_ms = 1000;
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

static void
not_agreed(bool office, const char *why)
{
	in_office = office;
	answered = -1;
	forwards = 0;
	request_not_agreed(&request, why);
	turn_after(1);
}

static void
test_not_agreed(void)
{
	not_agreed(true, "n3 is no member");
	is_int(answered, EXIT_REFUSED, "what the state ignores is refused");
	not_agreed(false, raft_strerror(RAFT_E_BUSY));
	ok(answered == -1 && forwards == 1,
	    "what meets a transfer goes to the next coordinator");
	request.proposal.result = PROPOSAL_UNKNOWN;
	not_agreed(false, "this node lost the leadership");
	ok(answered == EXIT_BEGUN_FAILED && forwards == 0,
	    "what may be in the log is neither refused nor done twice");
}

int
main(void)
{
	static struct report report = { .member_id = 2 };

	state_init(&local.state);
	local.state.reign_count = 1;
	ask_after_election();
	is_int(runs, 1, "a node without a link is not waited for");

	local.links[local.link_count++].member_id = 2;
	ask_after_election();
	turn_after(1);
	is_int(runs, 0, "one with a link is");
	state_hear(&coordinator.view, &report, local.now);
	turn_after(1);
	is_int(runs, 0, "also when it has reported");
	raft.progress[0].acked_stamp = local.now;
	turn_after(1);
	turn_after(1);
	is_int(runs, 1, "until it has answered the log; the command runs once");

	ask_after_election();
	turn_after(local.state.settings.election_ms / 2);
	is_int(runs, 1, "or for half an election timeout");
	test_not_agreed();
	return done_testing();
}
