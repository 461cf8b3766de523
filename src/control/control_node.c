/*
 * control_node.c - what one agent answers, whichever agent was asked.
 *
 * A request with "node" is handed to the agent of that member and its answer
 * is given as it came.  Nothing here concerns PostgreSQL or the cluster.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control_internal.h"
#include "core/typed.h"
#include "lib/log.h"
#include "lib/version.h"
#include "net/control.h"

static const char *
text_arg(const struct request *r, const char *key)
{
	const char *text = json_string_value(json_object_get(r->args, key));

	return text != NULL ? text : "";
}

/* The other agent's words, or that there are none. */
static void
answered(void *arg, json_t *line)
{
	struct request *r = arg;
	const char *text = json_string_value(json_object_get(line, "text"));
	char silence[NAME_MAX_LEN + 64];

	if (request_release(r))
		return;
	if (line == NULL) {
		snprintf(silence, sizeof(silence), "the agent of %.*s is not "
		    "responding", NAME_MAX_LEN, text_arg(r, "node"));
		request_result(r, EXIT_CANNOT_TELL, silence,
		    "Run failoverctl status to see whether the node is "
		    "reporting.",
		    NULL);
		return;
	}
	request_result(r, (int)json_integer_value(json_object_get(line,
	    "exit")), text != NULL ? text : "", json_string_value(
	    json_object_get(line, "hint")), json_incref(json_object_get(line,
	    "data")));
}

bool
request_is_for_another(struct request *r)
{
	const char *node = text_arg(r, "node");
	char text[ERRMSG_MAX];

	if (node[0] == '\0' || strcmp(node, r->local->conf.node) == 0)
		return false;
	if (r->remote_node[0] != '\0' ||
	    state_member_named(&r->local->state, node) == NULL) {
		snprintf(text, sizeof(text), "\"%.64s\" is not a member",
		    node);
		request_result(r, EXIT_REFUSED, text,
		    "Run failoverctl status to list the members.", NULL);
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
	const char *failure;

	if (request_is_for_another(r))
		return;
	failure = r->parts->calls->replace_failure(r->parts->calls->arg);
	request_result(r, EXIT_DONE, "", NULL, json_pack(
	    "{s:s,s:s,s:i,s:b,s:s,s:s?,s:I,s:o}", "node", r->local->conf.node,
	    "cluster", r->local->conf.cluster, "pid", (int)getpid(),
	    "initialized", local_self(r->local) != 0, "version",
	    FAILOVERD_VERSION, "commit", version_commit[0] != '\0' ?
	    version_commit : NULL, "start", (json_int_t)r->local->start_ns,
	    "failure", failure[0] != '\0' ? control_text(failure) :
	    json_null()));
}

/*
 * The answer leaves before the program does: what becomes of it is seen by
 * who asks again.
 */
void
control_agent_restart(struct request *r)
{
	const struct control_calls *calls = r->parts->calls;
	char text[NAME_MAX_LEN + 64];

	if (request_is_for_another(r))
		return;
	if (r->local->leaving || !calls->replace(calls->arg)) {
		request_result(r, EXIT_REFUSED, r->local->leaving ?
		    "this agent is shutting down"
		    : "this agent is starting", NULL,
		    NULL);
		return;
	}
	snprintf(text, sizeof(text), "the agent of %s is being restarted",
	    r->local->conf.node);
	request_result(r, EXIT_DONE, text, NULL, NULL);
}

static void
refuse_to_set(struct request *r, const char *key, const char *value)
{
	char text[ERRMSG_MAX], hint[ERRMSG_MAX], word[512], pasted[700];

	if (setting_named(key) != NULL) {
		snprintf(text, sizeof(text), "\"%.64s\" is a cluster-wide "
		    "setting", key);
		snprintf(word, sizeof(word), "%.64s=%.400s", key, value);
		snprintf(hint, sizeof(hint), "To change it, run: failoverctl "
		    "config set %s", typed_quote(word, pasted,
		    sizeof(pasted)));
	} else {
		snprintf(text, sizeof(text), "\"%.64s\" cannot be set while "
		    "the agent is running; only log_level and node tags can",
		    key);
		snprintf(hint, sizeof(hint), "Run failoverctl set --help to "
		    "list the tags. Change anything else in the node's "
		    "failoverd.conf, then run failoverctl agent-restart.");
	}
	request_result(r, EXIT_REFUSED, text, hint, NULL);
}

void
control_set(struct request *r)
{
	const char *key, *value;
	enum log_level level;
	char text[ERRMSG_MAX];

	if (request_is_for_another(r))
		return;
	key = text_arg(r, "key");
	value = text_arg(r, "value");
	if (strcmp(key, "log_level") != 0) {
		refuse_to_set(r, key, value);
		return;
	}
	if (log_level_parse(value, &level) != 0) {
		snprintf(text, sizeof(text), "\"%.64s\" is not one of error, "
		    "warning, info, debug", value);
		request_result(r, EXIT_REFUSED, text, NULL, NULL);
		return;
	}
	log_set_level(level);
	/* As the file's would be, so that SIGHUP says that it is another. */
	snprintf(r->local->conf.log_level, sizeof(r->local->conf.log_level),
	    "%s", value);
	log_info("conf", "log_level set to %s by failoverctl", value);
	snprintf(text, sizeof(text), "%s: log_level is %s until the agent "
	    "restarts or reloads its configuration", r->local->conf.node,
	    value);
	request_result(r, EXIT_DONE, text, NULL, NULL);
}
