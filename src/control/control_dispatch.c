/*
 * control_dispatch.c - chooses the agent that runs each command.
 *
 * A request that only the coordinator can answer is forwarded to the
 * coordinator, or waits until one is elected.  Each command is implemented in
 * the file that is named after it.
 */
#include <stdio.h>
#include <string.h>

#include "control_internal.h"
#include "core/texts.h"
#include "lib/log.h"
#include "membership/versions.h"
#include "status/status.h"

/*
 * A key in an answer that tells the forwarding agent to retry with the current
 * coordinator.
 */
#define NOT_HERE "not_coordinator"

static const struct {
	const char *cmd;
	request_fn *run;
	unsigned flags;
} commands[] = {
#define X(name, function, flags) { name, function, flags },
	REQUEST_LIST(X)
#undef X
};

const char *
control_command(unsigned number)
{
	return number < COUNT_OF(commands) ? commands[number].cmd : NULL;
}

/*
 * Returns true if a config-set request may have been partly applied.  Settings
 * are changed one at a time, by this agent or by the coordinator that the
 * request was forwarded to.
 */
static bool
may_be_half_done(const struct request *r)
{
	return strcmp(r->cmd, "config-set") == 0 &&
	    (r->committed > 0 || r->forwarded_to[0] != '\0');
}

void
control_without_coordinator(struct request *r)
{
	/* status works without a coordinator, and marks its answer as stale. */
	if (strcmp(r->cmd, "status") == 0 && r->remote_node[0] == '\0')
		control_status(r);
	else if (local_self(r->local) == 0)
		request_not_member(r);
	else if (local_was_removed(r->local))
		request_result(r, EXIT_CANNOT_TELL,
		    "this node was removed from the cluster; its data is kept",
		    "Run the command on a member's host, or select a member "
		    "with -S SOCKET.",
		    strcmp(r->cmd, "explain") == 0 ?
			json_pack("{s:b}", "removed", 1) :
			NULL);
	else
		request_result(r, EXIT_CANNOT_TELL,
		    "this node cannot reach a coordinator that has a majority",
		    may_be_half_done(r) ?
			"Some of the settings may have been changed. Run "
			"failoverctl config show once failoverctl status shows "
			"a coordinator." :
			strcmp(r->cmd, "remove") == 0 &&
			    !r->local->conf.has_postgresql ?
			"Run failoverctl status. If all data nodes are lost, "
			"run failoverctl detach --cluster-lost instead." :
			"Run failoverctl status to see which agents are "
			"missing. If they are permanently lost, see "
			"failover(7).",
		    r->remote_node[0] != '\0' ?
			json_pack("{s:b}", NOT_HERE, 1) :
			NULL);
}

static size_t
find_command(const char *cmd)
{
	size_t i;

	for (i = 0; i < COUNT_OF(commands); i++)
		if (strcmp(commands[i].cmd, cmd) == 0)
			break;
	return i;
}

/*
 * Returns true if the coordinator was just elected and is still waiting for the
 * first report of a connected member, or for its first answer to the log, which a slow
 * disk delays.  Until both have come, a forecast takes that member for missing.
 */
static bool
awaits_reports(const struct coordinator *coordinator)
{
	const struct local *local = coordinator->local;
	unsigned i;

	if (monotime_diff_ms(local->now, coordinator->leader_since) >=
	    local->state.settings.election_ms / 2)
		return false;
	for (i = 0; i < local->link_count; i++) {
		const uint32_t id = local->links[i].member_id;

		if (id != 0 &&
		    (view_of(&coordinator->view, id) == NULL ||
			!raft_is_answering(raftio_raft(local->raftio), id,
			    local->now)))
			return true;
	}
	return false;
}

static void
run(struct request *r)
{
	const struct state *state = &r->local->state;
	const struct member *member = state_member_named(state,
	    request_text_arg(r, "node"));
	const size_t i = find_command(r->cmd);
	const unsigned flags = commands[i].flags;
	char hint[NAME_MAX_LEN + 80];

	r->seeking_since = monotime_never();
	if ((flags & ACTS) &&
	    (state->watch.on ||
		(member != NULL && member->phase == MEMBER_WATCHED))) {
		snprintf(hint, sizeof(hint),
		    "Use its current cluster manager, or run failoverctl adopt "
		    "%s first.",
		    state->watch.on ? state_reign(state)->name : member->name);
		request_refuse(r, hint,
		    "%s is only observed (monitored but not managed), so "
		    "failoverd makes no changes to it",
		    state->watch.on ? "the cluster" : member->name);
	} else if ((flags & AT_NODE) && request_is_for_another(r))
		return;
	else if ((flags & NEEDS_STATE) && state_reign(state) == NULL)
		request_not_member(r);
	else if ((flags & ADDS_MEMBER) && conf_is_single(&r->local->conf))
		request_refuse(r,
		    "Create this container again with the same volume, "
		    "FAILOVERD_CLUSTER=postgres, FAILOVERD_PEERS and "
		    "FAILOVERD_JOIN_SECRET; see A SINGLE SERVER in "
		    "failover-deploy(7).",
		    "no other node can reach a single server");
	else
		commands[i].run(r);
}

/*
 * Returns true if the request may lead to a change of the primary.  For the
 * commands "maintenance" and "restart" only the dry run counts, because
 * failoverctl always sends a dry run first.
 */
static bool
may_change_primary(const struct request *r)
{
	const struct reign *reign = state_reign(&r->local->state);
	const char *node = request_text_arg(r, "node");

	if (strcmp(r->cmd, "maintenance") == 0)
		return request_flag_arg(r, "dry_run") && reign != NULL &&
		    strcmp(node, reign->name) == 0;
	if (strcmp(r->cmd, "restart") == 0)
		return request_flag_arg(r, "dry_run") && node[0] == '\0';
	return strcmp(r->cmd, "switchover") == 0 ||
	    strcmp(r->cmd, "promote") == 0;
}

void
request_run(struct request *r)
{
	r->waiting = NULL;
	if (!(commands[find_command(r->cmd)].flags & AT_COORDINATOR) ||
	    control_rotates_here(r)) {
		run(r);
		return;
	}
	if (!raftio_may_decide(r->local->raftio)) {
		if (request_forward(r) != 0)
			control_await_coordinator(r);
	} else if (awaits_reports(r->coordinator))
		request_wait(r, request_run);
	else if (!may_change_primary(r) || !request_names_differences(r))
		run(r);
}

/*
 * Returns true if the request was already forwarded to the current coordinator,
 * which then denied having that role or did not answer.
 */
static bool
was_asked(const struct request *r)
{
	const char *node = local_member_name(r->local,
	    local_coordinator(r->local));

	return node != NULL && strcmp(node, r->forwarded_to) == 0;
}

/*
 * Retries a request until there is a coordinator.  A leadership transfer takes
 * a moment and an election a little longer, so an agent that has just given up
 * the role, or has not quite assumed it, is asked again.
 */
static void
watch_coordinator(struct request *r)
{
	bool late = monotime_diff_ms(r->local->now, r->seeking_since) >=
	    (strcmp(r->cmd, "status") == 0 ? 1 : 2) *
		r->local->state.settings.election_ms;

	r->waiting = NULL;
	if (raftio_may_decide(r->local->raftio))
		request_run(r);
	else if ((!late || !was_asked(r)) && request_forward(r) == 0)
		return;
	else if (late)
		control_without_coordinator(r);
	else
		request_wait(r, watch_coordinator);
}

/*
 * Makes a request that has had no effect yet wait for a coordinator.  A status
 * request waits only for a brief leadership transfer, not for missing agents.
 */
void
control_await_coordinator(struct request *r)
{
	if (r->remote_node[0] != '\0' || local_self(r->local) == 0 ||
	    (strcmp(r->cmd, "status") == 0 && !status_has_majority(r->local))) {
		control_without_coordinator(r);
		return;
	}
	if (monotime_is_never(r->seeking_since))
		r->seeking_since = r->local->now;
	request_wait(r, watch_coordinator);
}

void
request_not_agreed(struct request *r, const char *why)
{
	if (r->proposal.result == PROPOSAL_UNKNOWN)
		request_fail(r,
		    "The command may still take effect. Check failoverctl "
		    "events before you run it again.",
		    "%s", why);
	else if (raftio_may_decide(r->local->raftio))
		request_refuse(r, NULL, "%s", why);
	else
		control_await_coordinator(r);
}

void
control_forward_answered(struct request *r, json_t *line)
{
	json_t *data = json_object_get(line, "data");

	if (json_flag(data, NOT_HERE)) {
		control_await_coordinator(r);
		return;
	}
	json_decref(r->losses.report);
	r->losses.report = json_incref(json_object_get(data, "losses"));
	if (json_number_of(line, "exit") != EXIT_DONE ||
	    !request_follows(r, data))
		request_relay(r, line);
}

bool
request_refuses_mixed_versions(struct request *r)
{
	const struct agent_link *other = versions_find_other(r->local);

	if (other == NULL || r->remote_node[0] != '\0' || r->done != NULL)
		return false;
	request_set_data(r, json_pack("{s:b}", "mixed_versions", 1));
	request_refuse(r,
	    "Install the same version on all nodes, and run failoverctl "
	    "agent-restart --rolling.",
	    "this command cannot be used until the upgrade of failoverd is "
	    "complete: %s runs version " FAILOVERD_VERSION ", and %s runs %s",
	    r->local->conf.node, other->node, other->version);
	return true;
}

void
control_dispatch(struct request *r, json_t *line)
{
	const char *cmd = json_text(line, "cmd");
	const size_t i = find_command(cmd);
	json_t *args = json_object_get(line, "args");

	r->args = json_is_object(args) ? json_incref(args) : json_object();
	if (json_number_of(line, "v") != CONTROL_VERSION) {
		request_answer(r, EXIT_USAGE_ERROR, NULL,
		    "this agent supports only version 1 of the control "
		    "protocol");
		return;
	}
	if (i == COUNT_OF(commands)) {
		request_answer(r, EXIT_USAGE_ERROR, NULL,
		    "this agent does not know the command \"%.40s\"", cmd);
		return;
	}
	snprintf(r->cmd, sizeof(r->cmd), "%s", cmd);
	if (strstr(cmd, "-dry-run") != NULL)
		json_object_set_new(r->args, "dry_run", json_true());
	/* A support bundle reads the log until a request finds no new line. */
	if (strcmp(cmd, "support") != 0)
		log_debug("control", "%s%s%s", cmd,
		    r->remote_node[0] != '\0' ? ", forwarded by " : "",
		    r->remote_node);
	if (!(commands[i].flags & ONE_VERSION) ||
	    !request_refuses_mixed_versions(r))
		request_run(r);
}
