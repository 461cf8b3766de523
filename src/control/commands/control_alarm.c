/*
 * control_alarm.c - the requests "alarm-test", "alarm-send" and "alarm-state".
 */
#include "../control_internal.h"
#include "alarms/alarm.h"
#include "execute/hooks.h"

static void
hook_ended(void *arg, json_t *programs, const char *problem)
{
	struct request *r = arg;

	if (request_release(r))
		return;
	request_data(r,
	    json_pack("{s:O?,s:o}", "programs", programs, "problem",
		control_text(problem)));
}

void
control_alarm_test(struct request *r)
{
	r->pending++;
	hooks_run_alarm(r->server->hooks, alarm_test_input(r->local), NULL,
	    hook_ended, r);
}

/* Returns true, and answers the request, unless another agent has sent it. */
static bool
refuses_client(struct request *r)
{
	if (r->remote_node[0] != '\0' && r->parts->alarms != NULL)
		return false;
	request_refuse(r, "To send a test, run " ALARM_TEST_COMMAND ".",
	    "only another agent can make this request");
	return true;
}

void
control_alarm_send(struct request *r)
{
	if (refuses_client(r))
		return;
	r->pending++;
	hooks_run_alarm(r->server->hooks,
	    json_incref(json_object_get(r->args, "input")),
	    json_object_get(r->args, "skip"), hook_ended, r);
}

void
control_alarm_state(struct request *r)
{
	if (!refuses_client(r))
		request_data(r,
		    alarms_exchange(r->parts->alarms, r->remote_node, r->args));
}
