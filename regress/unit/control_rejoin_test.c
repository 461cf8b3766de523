/*
 * control_rejoin_test.c - tests that an order to clone a node again is not
 * refused merely because the coordinator was committing another log entry,
 * whereas a command that could then lose other commits is.
 */
#define coordinator_input	test_input
#define raftio_propose		test_propose
#define request_propose_checked test_propose_checked
#define request_run		test_run
#define request_result		test_result
#define request_not_agreed	test_not_agreed
/* NOLINTBEGIN(bugprone-suspicious-include) */
#include "../../src/control/commands/control_rejoin.c"
#include "../../src/control/request.c"
#include "../../src/control/request_wait.c"
/* NOLINTEND(bugprone-suspicious-include) */

#include "cluster.h"

static struct local local;
static struct coordinator coordinator = { .local = &local };
static struct request request = {
	.local = &local, .coordinator = &coordinator, .cmd = "reclone"
};
static struct command proposal;
static int answered;
static char answer[ERRMSG_MAX];

void
test_input(const struct coordinator *from, struct decide_input *input)
{
	*input = (struct decide_input){
		.state = &local.state, .view = &from->view, .now = local.now
	};
}

void
test_propose(struct raftio *raftio, const struct command *command,
    raftio_done_fn *done, void *arg)
{
	if (raftio == local.raftio && done == proposal_ended && arg == &request)
		proposal = *command;
}

void
test_propose_checked(struct request *r, const struct command *command,
    request_fn *then)
{
	request_propose(r, command, then);
}

void
test_run(struct request *r)
{
	control_reclone(r);
}

void
test_not_agreed(struct request *r, const char *why)
{
	request_refuse(r, NULL, "%s", why);
}

void
test_result(struct request *r, int exit_status, const char *text,
    const char *hint, json_t *data)
{
	(void)r;
	(void)hint;
	json_decref(data);
	answered = exit_status;
	snprintf(answer, sizeof(answer), "%s", text);
}

static void
agent_looks(void)
{
	local.state = w.state;
	coordinator.view = w.view;
	local.now = w.now;
}

static void
ask(void)
{
	cluster_start(3);
	agent_looks();
	answered = -1;
	request.proposal.tries = 0;
	control_reclone(&request);
}

static void
commit_proposal(void)
{
	bool effect = apply(&proposal);

	agent_looks();
	proposal_ended(&request, effect ? PROPOSAL_APPLIED : PROPOSAL_REFUSED,
	    "overtaken");
}

static void
is_not_repeated(uint8_t type)
{
	ask();
	request.proposal.command.type = type;
	sync_begin(1, 2, 0);
	sync_done();
	commit_proposal();
	ok(answered == EXIT_REFUSED, "an overtaken \"%s\" is refused",
	    command_name(type));
}

int
main(void)
{
	request.args = json_pack("{s:s}", "node", "n3");
	ask();
	sync_begin(1, 2, 0);
	sync_done();
	commit_proposal();
	is_int(answered, -1, "overtaken by a new list, it is not refused");
	commit_proposal();
	is_int(answered, EXIT_DONE, "but ordered again");
	ok(member_of(3)->reclone != 0, "and agreed");

	ask();
	apply(&proposal);
	sync_begin(1, 2, 0);
	say_all();
	commit_proposal();
	is_text(answer, "n3 is already being cloned again",
	    "what has changed meanwhile is the reason of a refusal");

	ask();
	sync_begin(1, 2, 0);
	agent_looks();
	proposal_ended(&request, PROPOSAL_UNKNOWN, "outcome unknown");
	is_text(answer, "outcome unknown",
	    "an entry that may be in the log is not proposed twice");

	is_not_repeated(CMD_JOB_START);
	is_not_repeated(CMD_RESTORE);
	is_not_repeated(CMD_UPGRADE);
	is_not_repeated(CMD_DISCARD_COMMITS);
	return done_testing();
}
