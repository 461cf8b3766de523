/*
 * control_rejoin_test.c - tests that an order to clone a node again is not
 * refused merely because the coordinator was committing another log entry.
 */
#define raftio_is_leader	test_is_leader
#define request_propose_checked test_propose
#define request_release		test_release
#define request_result		test_result
#define request_text_arg	test_text_arg
#define request_flag_arg	test_flag_arg
/* NOLINTNEXTLINE(bugprone-suspicious-include) */
#include "../../src/control/commands/control_rejoin.c"

#include "cluster.h"

static struct local local;
static struct coordinator coordinator = { .local = &local };
static struct request request = {
	.local = &local, .coordinator = &coordinator, .cmd = "reclone"
};
static struct command proposal;
static int answered;
static char answer[ERRMSG_MAX];

bool
test_is_leader(const struct raftio *raftio)
{
	return raftio == local.raftio;
}

void
test_propose(struct request *r, const struct command *command,
    raftio_done_fn *done)
{
	r->pending++;
	if (done == ordered && r == &request)
		proposal = *command;
}

bool
test_release(struct request *r)
{
	r->pending--;
	return false;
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

const char *
test_text_arg(const struct request *r, const char *key)
{
	return r == &request && strcmp(key, "node") == 0 ? "n3" : "";
}

bool
test_flag_arg(const struct request *r, const char *key)
{
	return test_text_arg(r, key)[0] != '\0';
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
	request.committed = 0;
	control_reclone(&request);
}

static void
commit_proposal(void)
{
	bool effect = apply(&proposal);

	agent_looks();
	ordered(&request, effect, "overtaken");
}

int
main(void)
{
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
	return done_testing();
}
