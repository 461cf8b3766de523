/*
 * control_rotate_test.c - tests that a node does not report a key rotation as
 * complete before it has applied the log entry that orders the rotation.
 */
#include "../../src/control/control_internal.h"

#include "tap.h"

static int answered = -1;

static void
take_answer(void *status, json_t *line)
{
	*(int *)status = (int)json_number_of(line, "exit");
}

int
main(void)
{
	static struct local here;
	static struct membership membership;
	struct request r = { .local = &here,
		.membership = &membership,
		.closed = true,
		.pending = 1,
		.done = take_answer,
		.done_arg = &answered,
		.begun = json_pack("{s:{s:[i],s:i}}", "rotation", "members", 2,
		    "entry", 7) };
	struct member *member = &here.state.members[here.state.member_count++];

	member->id = 2;
	here.state.applied = 6;
	follow_rotation(&r);
	is_int(answered, -1, "no answer before the order is applied here");
	member->key_ordered = here.state.applied = 7;
	follow_rotation(&r);
	is_int(answered, -1, "nor while it stands");
	member->key_ordered = 0;
	follow_rotation(&r);
	is_int(answered, EXIT_DONE, "but when the key is a new one");
	json_decref(r.begun);
	return done_testing();
}
