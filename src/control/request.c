/*
 * request.c - helpers that many commands share: reading a request's arguments,
 * finding its members, and answering it.
 */
#include <string.h>

#include "control_internal.h"
#include "core/liveness.h"
#include "core/primary_health.h"
#include "core/shorten.h"
#include "host/service.h"
#include "lib/allocate.h"
#include "lib/path.h"
#include "lib/text_buffer.h"
#include "membership/forming.h"

const char *
request_text_arg(const struct request *r, const char *key)
{
	return json_text(r->args, key);
}

bool
request_flag_arg(const struct request *r, const char *key)
{
	return json_flag(r->args, key);
}

const struct member *
request_member(const struct request *r)
{
	const char *node = request_text_arg(r, "node");

	if (node[0] == '\0')
		node = r->remote_node[0] != '\0' ? r->remote_node :
						   r->local->conf.node;
	return state_member_named(&r->local->state, node);
}

const struct member *
request_named_member(struct request *r)
{
	const char *node = request_text_arg(r, "node");
	const struct member *member = state_member_named(&r->local->state,
	    node);

	if (member == NULL)
		request_refuse(r, "Run failoverctl status to list the members.",
		    "\"%.64s\" is not a member", node);
	return member;
}

const struct report *
request_report(const struct request *r, uint32_t id)
{
	const struct view *view = &r->coordinator->view;

	if (!liveness_is_reporting(&r->local->state, view, id, r->local->now))
		return NULL;
	return &view_of(view, id)->report;
}

bool
request_primary_is_healthy(const struct request *r)
{
	return primary_is_healthy(&r->local->state, &r->coordinator->view,
	    r->local->now);
}

bool
request_is_primary(const struct request *r, const struct member *member)
{
	const struct reign *reign = state_reign(&r->local->state);

	return reign != NULL && reign->primary_id == member->id;
}

bool
request_has_postgres(const struct request *r)
{
	return r->server->probe != NULL && guarded_is_running(r->server);
}

bool
request_answer(struct request *r, int exit_status, const char *hint,
    const char *format, ...)
{
	char text[4 * ERRMSG_MAX];

	SHORTEN_ARGUMENTS(text, sizeof(text), format);
	request_result(r, exit_status, text, hint, json_incref(r->data));
	return false;
}

void
request_set_data(struct request *r, json_t *data)
{
	json_decref(r->data);
	r->data = data;
}

void
request_data(struct request *r, json_t *data)
{
	request_result(r, EXIT_DONE, "", NULL, data);
}

void
request_planned(struct request *r, const char *plan, json_t *data)
{
	const size_t len = strlen(plan);
	struct text_buffer out = { 0 };
	SCOPED_FREE char *text = NULL;

	text_add(&out, "%s", plan);
	if (!request_flag_arg(r, "preview"))
		text_add(&out, "%snothing was changed",
		    len > 0 && plan[len - 1] != '\n' ? "; " : "");
	text = text_finish(&out, NULL);
	request_result(r, EXIT_DONE, text != NULL ? text : plan, NULL, data);
}

void
request_relay(struct request *r, const json_t *line)
{
	request_result(r, (int)json_number_of(line, "exit"),
	    json_text(line, "text"), json_text(line, "hint"),
	    json_incref(json_object_get(line, "data")));
}

void
request_progress_of(void *request, const char *text)
{
	request_progress(request, text);
}

void
request_notice(struct request *r, const char *text)
{
	request_progress(r, text);
	r->last_progress[0] = '\0';
}

void
request_new_command(struct command *command, uint8_t type)
{
	memset(command, 0, sizeof(*command));
	command->type = type;
	command->time_us = clock_wall_us();
}

void
request_not_member(struct request *r)
{
	const struct forming *forming = r->parts->forming;

	if (forming_obstacle(forming) != NULL) {
		request_result(r, EXIT_CANNOT_TELL,
		    PATH_FORMAT("this node is not a member of a cluster yet: "
				"%s",
			forming_obstacle(forming)),
		    forming_hint(forming), NULL);
		return;
	}
	/* `init` beside the other members would create a second cluster. */
	if (r->local->lost_state || r->local->link_count > 0) {
		request_answer(r, EXIT_CANNOT_TELL,
		    "Run failoverctl status on another node. If no node with "
		    "data has its state, see AFTER A DISASTER in failover(7).",
		    "this node is not a member of a cluster yet: it has no "
		    "usable state, and waits for a coordinator to admit it");
		return;
	}
	request_answer(r, EXIT_CANNOT_TELL,
	    service_is_container() ?
		NO_JOIN_SECRET_HINT :
		"Run failoverctl init on the first node, or failoverctl "
		"clone-standby on a member.",
	    "this node is not a member of a cluster yet");
}

json_t *
control_trace(const struct trace *trace)
{
	return json_pack("{s:o}", "trace", control_lines(trace->text));
}
