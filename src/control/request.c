/*
 * request.c - helpers that many commands share: reading a request's arguments,
 * preparing a log entry for it, and adding lines of text to its answer.
 */
#include <string.h>

#include "control_internal.h"
#include "net/control.h"

const char *
request_text_arg(const struct request *r, const char *key)
{
	const char *text = json_string_value(json_object_get(r->args, key));

	return text != NULL ? text : "";
}

bool
request_flag_arg(const struct request *r, const char *key)
{
	return json_is_true(json_object_get(r->args, key));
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

bool
request_awaits_end(const struct request *r)
{
	return r->remote_node[0] == '\0' &&
	    !json_is_false(json_object_get(r->args, "wait"));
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
	/* `init` beside the other members would create a second cluster. */
	if (r->local->lost_state || r->local->link_count > 0) {
		request_result(r, EXIT_CANNOT_TELL,
		    "this node is not a member of a cluster yet: it has no "
		    "usable state, and waits for a coordinator to admit it",
		    "Run failoverctl status on another node. If no node with "
		    "data has its state, see AFTER A DISASTER in failover(7).",
		    NULL);
		return;
	}
	request_result(r, EXIT_CANNOT_TELL,
	    "this node is not a member of a cluster yet",
	    "Run failoverctl init on the first node, or failoverctl "
	    "clone-standby on a member.",
	    NULL);
}

json_t *
control_trace(const struct trace *trace)
{
	json_t *array = json_array();
	const char *line = trace->text, *end;

	while (*line != '\0' && (end = strchr(line, '\n')) != NULL) {
		json_array_append_new(array,
		    json_stringn(line, (size_t)(end - line)));
		line = end + 1;
	}
	return json_pack("{s:o}", "trace", array);
}
