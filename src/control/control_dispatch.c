/*
 * control_dispatch.c - the table of commands, and the choice of the agent that
 * runs each command.
 *
 * A request that only the coordinator can answer is forwarded to the
 * coordinator, or waits until one is elected.  Each command is implemented in
 * the file that is named after it.
 */
#include <stdio.h>
#include <string.h>

#include "commands/control_sites.h"
#include "commands/control_upgrade.h"
#include "control_forecast.h"
#include "control_internal.h"
#include "control_losses.h"
#include "control_pending.h"
#include "lib/log.h"
#include "net/control.h"
#include "status/status.h"

typedef void command_fn(struct request *r);

/*
 * A key in an answer that tells the forwarding agent to retry with the current
 * coordinator.
 */
#define NOT_HERE "not_coordinator"

static const struct {
	const char *cmd;
	command_fn *run;
	bool coordinator; /* only the coordinator can answer */
	/* changes PostgreSQL, so it is refused for observed nodes */
	bool acts;
} commands[] = {
	{ "ping", control_ping, false, false },
	{ "agent-restart", control_agent_restart, false, false },
	{ "set", control_set, false, false },
	{ "support", control_support, false, false },
	{ "tag", control_tag, true, false },
	{ "lease", control_lease, false, false },
	{ "virtual-ip", control_virtual_ip, false, false },
	{ "archive", control_archive, false, false },
	{ "archived", control_archived, false, false },
	{ "status", control_status, true, false },
	{ "explain", control_explain, true, false },
	{ "events", control_events, false, false },
	{ "history", control_history, false, false },
	{ "haproxy", control_haproxy, false, false },
	{ "curves", control_curves, false, false },
	{ "alarm-test", control_alarm_test, false, false },
	{ "alarm-send", control_alarm_send, false, false },
	{ "alarm-state", control_alarm_state, false, false },
	{ "jobs", control_jobs, false, false },
	{ "init", control_init, false, false },
	{ "clone-standby", control_clone, true, false },
	{ "add-witness", control_clone, true, false },
	{ "cancel", control_cancel, true, false },
	{ "clone-facts", control_clone_facts, false, false },
	{ "detach", control_detach, false, false },
	{ "adopt", control_adopt, true, false },
	{ "adopt-look", control_adopt_look, false, false },
	{ "adopt-state", control_adopt_state, false, false },
	{ "address", control_address, true, false },
	{ "origin", control_origin, false, false },
	{ "promote", control_promote, true, true },
	{ "switchover", control_switchover, true, true },
	{ "failover", control_failover, true, true },
	{ "remove", control_remove, true, false },
	{ "rejoin", control_rejoin, true, true },
	{ "reclone", control_reclone, true, true },
	{ "invite", control_invite, true, false },
	{ "join", control_join, true, false },
	{ "rotate", control_rotate, true, false },
	{ "sign", control_sign, false, false },
	{ "secrets", control_secrets, false, false },
	{ "pause", control_pause, true, true },
	{ "resume", control_resume, true, false },
	{ "maintenance", control_maintenance, true, true },
	{ "stop-forecast", control_stop_forecast, true, false },
	/* Older agents would ignore "dry_run" in these three, and act. */
	{ "remove-dry-run", control_remove, true, false },
	{ "reclone-dry-run", control_reclone, true, true },
	{ "tag-dry-run", control_tag, true, false },
	{ "restart", control_restart, true, true },
	{ "pending", control_pending, false, false },
	{ "inventory", control_inventory, false, false },
	{ "reload", control_reload, false, true },
	{ "check", control_check, false, false },
	{ "tls-check", control_tls_check, false, false },
	{ "tls-look", control_tls_look, false, false },
	{ "config-show", control_config_show, false, false },
	{ "config-set", control_config_set, true, false },
	{ "config-state", control_config_state, true, false },
	{ "config-read", control_config_read, false, false },
	{ "config-store", control_config_store, false, false },
	{ "config-commit", control_config_commit, true, true },
	{ "config-install", control_config_install, false, false },
	{ "config-parameters", control_config_parameters, false, false },
	{ "config-summary", control_config_summary, false, false },
	{ "config-compare", control_config_compare, false, false },
	{ "config-differences", control_config_differences, true, false },
	{ "backup", control_backup, true, true },
	{ "backup-set", control_backup_set, true, true },
	{ "backup-state", control_backup_state, false, false },
	{ "backup-work", control_backup_work, false, false },
	{ "backup-secret", control_backup_secret, false, false },
	{ "backup-news", control_backup_news, false, false },
	{ "restore", control_restore, true, true },
	{ "restore-losses", control_restore_losses, true, true },
	{ "upgrade", control_upgrade, true, true },
	{ "upgrade-work", control_upgrade_work, false, true },
	{ "force-quorum", control_force_quorum, false, true },
	{ "force-look", control_force_look, false, false },
	{ "force-run", control_force_run, false, true },
};

const char *
control_command(unsigned number)
{
	return number < sizeof(commands) / sizeof(commands[0]) ?
	    commands[number].cmd :
	    NULL;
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
	else if (r->local->removed ||
	    state_member(&r->local->state, local_self(r->local)) == NULL)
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

	for (i = 0; i < sizeof(commands) / sizeof(commands[0]); i++)
		if (strcmp(commands[i].cmd, cmd) == 0)
			break;
	return i;
}

/*
 * Returns true if the coordinator was just elected and is still waiting for the
 * first report of a connected member.
 */
static bool
awaits_reports(const struct coordinator *coordinator)
{
	const struct local *local = coordinator->local;
	unsigned i;

	if (monotime_diff_ms(local->now, coordinator->leader_since) >=
	    local->state.settings.election_ms / 2)
		return false;
	for (i = 0; i < local->link_count; i++)
		if (local->links[i].member_id != 0 &&
		    view_of(&coordinator->view, local->links[i].member_id) ==
			NULL)
			return true;
	return false;
}

static void
run(struct request *r)
{
	const struct state *state = &r->local->state;
	const struct member *member = state_member_named(state,
	    request_text_arg(r, "node"));
	char text[NAME_MAX_LEN + 128], hint[NAME_MAX_LEN + 80];
	size_t i = find_command(r->cmd);

	if (!commands[i].acts ||
	    (!state->watch.on &&
		(member == NULL || member->phase != MEMBER_WATCHED))) {
		commands[i].run(r);
		return;
	}
	snprintf(text, sizeof(text),
	    "%s is only observed (monitored but not managed), so failoverd "
	    "makes no changes to it",
	    state->watch.on ? "the cluster" : member->name);
	snprintf(hint, sizeof(hint),
	    "Use its current cluster manager, or run failoverctl adopt %s "
	    "first.",
	    state->watch.on ? state_reign(state)->name : member->name);
	request_result(r, EXIT_REFUSED, text, hint, NULL);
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
request_run_at_coordinator(struct request *r)
{
	r->waiting = NULL;
	if (!raftio_may_decide(r->local->raftio)) {
		if (request_forward(r) != 0)
			control_await_coordinator(r);
	} else if (awaits_reports(r->coordinator)) {
		r->waiting = request_run_at_coordinator;
	} else if (!may_change_primary(r) ||
	    !request_names_differences(r, request_run_at_coordinator)) {
		run(r);
	}
}

bool
request_starts_over(struct request *r)
{
	if (raftio_may_decide(r->local->raftio) &&
	    !awaits_reports(r->coordinator))
		return false;
	r->waiting_since = monotime_never();
	request_run_at_coordinator(r);
	return true;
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
	bool late = monotime_diff_ms(r->local->now, r->waiting_since) >=
	    (strcmp(r->cmd, "status") == 0 ? 1 : 2) *
		r->local->state.settings.election_ms;

	r->waiting = NULL;
	if (raftio_may_decide(r->local->raftio))
		request_run_at_coordinator(r);
	else if ((!late || !was_asked(r)) && request_forward(r) == 0)
		return;
	else if (late)
		control_without_coordinator(r);
	else
		r->waiting = watch_coordinator;
}

/*
 * Returns true if this node is connected to enough voters to elect a
 * coordinator.
 */
static bool
has_majority(const struct local *local)
{
	return status_linked_voters(local) >=
	    (int)quorum_majority(raft_voters(&raftio_raft(local->raftio)
						  ->config));
}

/*
 * Makes a request that has had no effect yet wait for a coordinator.  A status
 * request waits only for a brief leadership transfer, not for missing agents.
 */
void
control_await_coordinator(struct request *r)
{
	if (r->remote_node[0] != '\0' || local_self(r->local) == 0 ||
	    (strcmp(r->cmd, "status") == 0 && !has_majority(r->local))) {
		control_without_coordinator(r);
		return;
	}
	if (monotime_is_never(r->waiting_since))
		r->waiting_since = r->local->now;
	r->waiting = watch_coordinator;
}

void
request_not_agreed(struct request *r, const char *why)
{
	if (raftio_outcome_is_unknown(why)) {
		request_result(r, EXIT_BEGUN_FAILED, why,
		    "The command may still take effect. Check failoverctl "
		    "events before you run it again.",
		    NULL);
	} else if (raftio_may_decide(r->local->raftio)) {
		request_result(r, EXIT_REFUSED, why, NULL, NULL);
	} else {
		r->waiting_since = monotime_never();
		control_await_coordinator(r);
	}
}

static void
level_raised(void *arg, bool effect, const char *why)
{
	struct request *r = arg;

	if (request_release(r))
		return;
	if (effect || r->local->state.level >= r->job_id)
		request_run_at_coordinator(r);
	else
		request_not_agreed(r, why);
}

bool
request_awaits_level(struct request *r, uint32_t level)
{
	struct command command;

	if (r->local->state.level >= level)
		return false;
	if (!decide_level_is_understood(&r->local->state, &r->coordinator->view,
		level)) {
		request_result(r, EXIT_REFUSED,
		    "all members must be reachable and run this version of "
		    "failoverd before this command can be used",
		    "Run failoverctl status --verbose to see the state and "
		    "version of each member.",
		    NULL);
		return true;
	}
	if (request_flag_arg(r, "dry_run"))
		return false;
	request_new_command(&command, CMD_LEVEL);
	r->job_id = command.u.level = level;
	snprintf(command.why, sizeof(command.why),
	    "the cluster state now uses format level %u, which older versions "
	    "of failoverd cannot read",
	    level);
	r->pending++;
	raftio_propose(r->local->raftio, &command, level_raised, r);
	return true;
}

void
control_forward_answered(struct request *r, json_t *line)
{
	json_t *data = json_object_get(line, "data");
	json_t *job = json_object_get(data, "job");
	json_t *leaving = json_object_get(data, "leaving");
	json_t *cancelled = json_object_get(data, "cancelled");
	json_t *rotation = json_object_get(data, "rotation");
	json_t *maintenance = json_object_get(data, "maintenance");
	int exit_status = (int)json_integer_value(json_object_get(line,
	    "exit"));
	const char *text = json_string_value(json_object_get(line, "text"));
	const char *hint = json_string_value(json_object_get(line, "hint"));

	if (json_is_true(json_object_get(data, NOT_HERE))) {
		control_await_coordinator(r);
		return;
	}
	json_decref(r->losses.report);
	r->losses.report = json_incref(json_object_get(data, "losses"));
	if (exit_status == EXIT_DONE &&
	    !json_is_false(json_object_get(r->args, "wait"))) {
		if (json_is_integer(job)) {
			request_watch_job(r, (uint32_t)json_integer_value(job));
			return;
		}
		if (json_is_integer(cancelled)) {
			control_await_cancel(r,
			    (uint32_t)json_integer_value(cancelled));
			return;
		}
		if (json_is_object(rotation)) {
			control_await_rotation(r, rotation);
			return;
		}
		if (json_is_integer(maintenance)) {
			control_await_maintenance(r,
			    (uint32_t)json_integer_value(maintenance));
			return;
		}
		if (json_is_integer(leaving)) {
			control_await_removal(r,
			    (uint32_t)json_integer_value(leaving));
			return;
		}
	}
	request_result(r, exit_status, text != NULL ? text : "", hint,
	    json_incref(data));
}

void
control_dispatch(struct request *r, json_t *line)
{
	const char *cmd = json_string_value(json_object_get(line, "cmd"));
	json_t *args = json_object_get(line, "args");
	char text[ERRMSG_MAX];
	size_t i;

	r->args = json_is_object(args) ? json_incref(args) : json_object();
	if (json_integer_value(json_object_get(line, "v")) != CONTROL_VERSION) {
		request_result(r, EXIT_USAGE_ERROR,
		    "this agent supports only version 1 of the control "
		    "protocol",
		    NULL, NULL);
		return;
	}
	if (cmd == NULL)
		cmd = "";
	i = find_command(cmd);
	if (i == sizeof(commands) / sizeof(commands[0])) {
		snprintf(text, sizeof(text),
		    "this agent does not know the command \"%.40s\"", cmd);
		request_result(r, EXIT_USAGE_ERROR, text, NULL, NULL);
		return;
	}
	/* A host that is not a member yet may only ask to join. */
	if (strcmp(cmd, "join") != 0 && r->remote_node[0] != '\0' &&
	    guests_find(&r->membership->guests, r->remote_node) != NULL) {
		request_result(r, EXIT_NOT_PERMITTED,
		    "a join token can only be used to join the cluster, not to "
		    "run other commands",
		    NULL, NULL);
		return;
	}
	snprintf(r->cmd, sizeof(r->cmd), "%s", cmd);
	if (strstr(cmd, "-dry-run") != NULL)
		json_object_set_new(r->args, "dry_run", json_true());
	log_debug("control", "%s%s%s", cmd,
	    r->remote_node[0] != '\0' ? ", forwarded by " : "", r->remote_node);
	if (commands[i].coordinator && !control_rotates_here(r))
		request_run_at_coordinator(r);
	else
		run(r);
}
