/*
 * control_node.c - what one agent answers, whichever agent was asked.
 *
 * A request with "node" is handed to the agent of that member and its answer
 * is given as it came.  Nothing here concerns PostgreSQL or the cluster.
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "control_internal.h"
#include "core/typed.h"
#include "lib/log.h"
#include "lib/path.h"
#include "lib/version.h"

/* The other agent's words, or that there are none. */
static void
answered(void *arg, json_t *line)
{
	struct request *r = arg;

	if (request_release(r))
		return;
	if (line != NULL)
		request_relay(r, line);
	else
		request_answer(r, EXIT_CANNOT_TELL,
		    "Run failoverctl status to see whether the node is "
		    "reporting.",
		    "the agent of %s is not responding",
		    request_text_arg(r, "node"));
}

bool
request_is_for_another(struct request *r)
{
	const char *node = request_text_arg(r, "node");

	if (node[0] == '\0' || strcmp(node, r->local->conf.node) == 0)
		return false;
	if (request_named_member(r) == NULL)
		return true;
	if (r->remote_node[0] != '\0') {
		request_refuse(r, NULL, "this node is not %s", node);
		return true;
	}
	r->pending++;
	control_ask_node(r->control, node, r->cmd, json_incref(r->args),
	    answered, r);
	return true;
}

void
control_ping(struct request *r)
{
	const char *failure =
	    r->parts->calls->replace_failure(r->parts->calls->arg);

	request_data(r,
	    json_pack("{s:s,s:s,s:i,s:b,s:s,s:s?,s:I,s:o}", "node",
		r->local->conf.node, "cluster", r->local->conf.cluster, "pid",
		(int)getpid(), "initialized", local_self(r->local) != 0,
		"version", FAILOVERD_VERSION, "commit",
		version_commit[0] != '\0' ? version_commit : NULL, "start",
		(json_int_t)r->local->start_ns, "failure",
		failure[0] != '\0' ? control_text(failure) : json_null()));
}

/*
 * The answer leaves before the program does: what becomes of it is seen by
 * who asks again.
 */
void
control_agent_restart(struct request *r)
{
	const struct control_calls *calls = r->parts->calls;

	if (r->local->leaving) {
		request_refuse(r, NULL, "this agent is shutting down");
		return;
	}
	calls->replace(calls->arg);
	request_done(r, NULL, "the agent of %s is being restarted",
	    r->local->conf.node);
}

static void
refuse_to_set(struct request *r, const char *key, const char *value)
{
	char pasted[700];

	if (setting_named(key) != NULL)
		request_refuse(r, PATH_FORMAT("To change it, run: failoverctl "
		    "config set %s", typed_quote(PATH_FORMAT("%.64s=%.400s",
		    key, value), pasted, sizeof(pasted))),
		    "\"%.64s\" is a cluster-wide setting", key);
	else
		request_refuse(r, "Run failoverctl set --help to list the "
		    "tags. Change anything else in the node's failoverd.conf, "
		    "then run failoverctl agent-restart.",
		    "\"%.64s\" cannot be set while the agent is running; only "
		    "log_level and node tags can", key);
}

void
control_set(struct request *r)
{
	const char *key, *value;
	enum log_level level;

	key = request_text_arg(r, "key");
	value = request_text_arg(r, "value");
	if (strcmp(key, "log_level") != 0) {
		refuse_to_set(r, key, value);
		return;
	}
	if (log_level_parse(value, &level) != 0) {
		request_refuse(r, NULL,
		    "\"%.64s\" is not one of error, warning, info, debug",
		    value);
		return;
	}
	log_set_level(level);
	/* As the file's would be, so that SIGHUP says that it is another. */
	snprintf(r->local->conf.log_level, sizeof(r->local->conf.log_level),
	    "%s", value);
	log_info("conf", "log_level set to %s by failoverctl", value);
	request_done(r, NULL,
	    "%s: log_level is %s until the agent restarts or reloads its "
	    "configuration",
	    r->local->conf.node, value);
}
