/*
 * control_answers_test.c - a support bundle gets the log in whole lines, and a
 * removed node does not take its own removal for that of another member.
 */
#define local_self	  test_self
#define request_answer	  test_answer
#define request_in_worker test_in_worker
/* NOLINTBEGIN(bugprone-suspicious-include) */
#include "../../src/control/commands/control_remove.c"
#include "../../src/control/commands/control_support.c"
/* NOLINTEND(bugprone-suspicious-include) */

#include "cluster.h"

static struct local local;
static struct request request = { .local = &local };
static int answered;

uint32_t
test_self(const struct local *here)
{
	return here == &local ? 2 : 0;
}

bool
test_answer(struct request *r, int exit_status, const char *hint,
    const char *format, ...)
{
	(void)r;
	(void)hint;
	(void)format;
	answered = exit_status;
	return false;
}

bool
test_in_worker(struct request *r, enum workers_kind kind,
    void (*run)(void *memory), request_fn *then)
{
	const struct part *part = r->memory;

	(void)kind;
	(void)run;
	(void)then;
	ok(part->len > PART_MAX / 2 && part->len < PART_MAX,
	    "a long log is cut before the line that does not fit");
	ok(strlen(part->log) == part->next, "and no part of that line is sent");
	return true;
}

static int
removal_status(int id)
{
	answered = -1;
	request.begun = json_pack("{s:i}", "leaving", id);
	follow_removal(&request);
	json_decref(request.begun);
	return answered;
}

int
main(void)
{
	log_init("test", LOG_LEVEL_INFO);
	for (int i = 0; i < 60; i++)
		log_info("control", "%0700d", i);
	request.args = json_pack("{s:s}", "file", "recent.log");
	control_support(&request);

	cluster_start(3);
	local.state = w.state;
	local.removed = true;
	is_int(removal_status(2), EXIT_DONE, "a node sees its own removal");
	is_int(removal_status(3), EXIT_BEGUN_FAILED, "but no later one");
	return done_testing();
}
