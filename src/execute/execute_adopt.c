/*
 * execute_adopt.c - a standby that is there already becomes a member's.
 *
 * Only asks for it: the steps are work_adopt.c's.
 */
#include <string.h>

#include "rejoin_internal.h"

static void
adopted(struct work *work)
{
	struct execute *ex = work->ex;

	ex->markers_known = false;
	guarded_forget_control(ex->server);
	ex->history.known = false;
	if (work->task.result == 0)
		execute_result(ex, ORDER_DONE, "%s", "");
	else
		execute_result(ex, ORDER_FAILED, "%s", work->task.errmsg);
}

void
adopt_begin(struct execute *ex)
{
	struct ssn ssn = ssn_of_standby();
	struct work_look locate = { 0 };
	struct adopt_work *adopt;

	if (ex->result == ORDER_DONE)
		return;
	if (execute_perform(ex, TASK_LOCATE, &locate) != 0) {
		execute_result(ex, ORDER_FAILED, "%s", locate.task.errmsg);
		return;
	}
	adopt = execute_work_new(ex, TASK_ADOPT, sizeof(*adopt));
	adopt->state = ex->local->state;
	start_fill(&adopt->work, &adopt->files, ex->order.upstream_id, &ssn);
	execute_work(&adopt->work, "adopt", adopted);
}

void
adopt_fill_servers(const struct execute *ex, struct former_servers *servers)
{
	const struct state *state = &ex->local->state;
	uint32_t i, pass;

	for (pass = 0; pass < 2; pass++)
		for (i = 0; i < state->member_count; i++) {
			const struct member *member = &state->members[i];

			if (member->has_data && member->phase == MEMBER_READY &&
			    member->id != local_self(ex->local) &&
			    (member->id != state_reign(state)->primary_id) == pass &&
			    servers->count < VOTERS_MAX)
				memcpy(servers->addresses[servers->count++],
				    member->pg_address, sizeof(member->pg_address));
		}
}
