/*
 * control_rotate_test.c - tests that a node does not report a key rotation as
 * complete before it has applied the log entry that orders the rotation.
 */
#define request_progress test_progress
#define request_result	 test_result
/* NOLINTNEXTLINE(bugprone-suspicious-include) */
#include "../../src/control/commands/control_rotate.c"

#include "tap.h"

static int answered = -1;

void
test_progress(struct request *r, const char *text)
{
	snprintf(r->last_progress, sizeof(r->last_progress), "%.100s", text);
}

void
test_result(struct request *r, int exit_status, const char *text,
    const char *hint, json_t *data)
{
	(void)hint;
	json_decref(data);
	test_progress(r, text);
	answered = exit_status;
}

int
main(void)
{
	static struct local here;
	static struct membership membership;
	struct request r = { .local = &here,
		.membership = &membership,
		.args = json_pack("{s:{s:[i],s:i}}", "rotation", "members", 2,
		    "entry", 7) };
	struct member *member = &here.state.members[here.state.member_count++];

	member->id = 2;
	here.state.applied = 6;
	watch(&r);
	is_int(answered, -1, "no answer before the order is applied here");
	member->key_ordered = here.state.applied = 7;
	watch(&r);
	is_int(answered, -1, "nor while it stands");
	member->key_ordered = 0;
	watch(&r);
	is_int(answered, EXIT_DONE, "but when the key is a new one");
	json_decref(r.args);
	return done_testing();
}
