/*
 * control_commands.c - what each request of control.h does.
 *
 * Checks on the coordinator, commits, answers with a job; the node that was
 * asked watches the job in its own copy of the state.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "bootstrap_backup.h"
#include "check.h"
#include "control.h"
#include "control_internal.h"
#include "control_pending.h"
#include "execute.h"
#include "explain.h"
#include "log.h"
#include "origins.h"
#include "provision.h"
#include "status.h"

#define INIT_DEADLINE_MS 60000
#define PAUSE_MAX_S	(30 * 24 * 3600)

typedef void command_fn(struct request *r);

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

/* ---- watching a job ---- */

static void
watch_job(struct request *r)
{
	const struct job *job = state_job(&r->local->state, r->job_id);
	char text[JOB_TEXT_MAX + 1], *hint;
	json_t *data;

	if (job == NULL) {
		if (monotime_diff_ms(r->local->now, r->waiting_since) > 5000)
			request_result(r, EXIT_BEGUN_FAILED, "the job is not "
			    "known here any more", "Run failoverctl jobs.",
			    NULL);
		return;
	}
	/* A second line is the hint. */
	memcpy(text, job->text, sizeof(text));
	hint = strchr(text, '\n');
	if (hint != NULL)
		*hint++ = '\0';
	if (job->status == JOB_RUNNING) {
		request_progress(r, text);
		return;
	}
	r->waiting = NULL;
	data = json_pack("{s:i}", "job", (int)job->id);
	request_result(r, job->status == JOB_DONE ? EXIT_DONE :
	    job->kind == JOB_CLONE && job->member_id == 0 ? EXIT_REFUSED :
	    EXIT_BEGUN_FAILED, text, hint, data);
}

void
request_watch_job(struct request *r, uint32_t job_id)
{
	r->job_id = job_id;
	r->waiting = watch_job;
	r->waiting_since = r->local->now;
}

/* Others may have begun since: a clone is known by its name. */
static const struct job *
job_of(const struct request *r)
{
	const struct state *state = &r->local->state;
	const char *name = request_text_arg(r, "name");
	uint32_t i;

	for (i = state->job_count; i > 0; i--) {
		const struct job *job = &state->jobs[i - 1];

		if (job->kind == JOB_CLONE ? strcmp(job->name, name) == 0 :
		    name[0] == '\0')
			return job;
	}
	return NULL;
}

/* The job's entry was applied, or had no effect. */
static void
job_started(void *arg, bool effect, const char *why)
{
	struct request *r = arg;
	const struct job *job;
	json_t *data;

	if (request_release(r))
		return;
	if (!effect) {
		request_result(r, EXIT_REFUSED, why, NULL, NULL);
		return;
	}
	job = job_of(r);
	if (job == NULL) {
		request_result(r, EXIT_BEGUN_FAILED, "outcome unknown", NULL,
		    NULL);
		return;
	}
	if (r->remote_node[0] == '\0' && !json_is_false(json_object_get(
	    r->args, "wait"))) {
		request_watch_job(r, job->id);
		return;
	}
	data = json_pack("{s:i}", "job", (int)job->id);
	request_result(r, EXIT_DONE, job->text, NULL, data);
}

void
request_start_job(struct request *r, const struct command *command)
{
	r->pending++;
	raftio_propose(r->local->raftio, command, job_started, r);
}

/* ---- init ---- */

json_t *
control_authorized_keys(const struct local *local)
{
	char key[CONF_PATH_MAX + 64], line[2048], errmsg[ERRMSG_MAX];

	conf_state_path(&local->conf, key, sizeof(key), "secrets/ssh_key.pub");
	if (provision_authorized_keys_line(key, local->conf.cluster, line,
	    sizeof(line), errmsg) != 0) {
		log_warning("init", "%s", errmsg);
		return json_null();
	}
	return json_string(line);
}

static void
watch_init(struct request *r)
{
	struct report report;
	char text[ERRMSG_MAX];

	execute_fill_report(r->server->execute, &report);
	if (execute_order(r->server->execute)->kind == ORDER_PRIMARY &&
	    report.order_result == ORDER_DONE) {
		r->waiting = NULL;
		snprintf(text, sizeof(text), "the cluster is founded and its "
		    "primary accepts writes");
		if (!monotime_is_never(r->membership->bootstrap.adopt_stopped))
			snprintf(text + strlen(text), sizeof(text) -
			    strlen(text), "; service was interrupted for "
			    "%.1f s", (double)monotime_diff_ms(r->local->now,
			    r->membership->bootstrap.adopt_stopped) / 1000);
		if (request_text_arg(r, "from_backup")[0] != '\0')
			snprintf(text + strlen(text), sizeof(text) -
			    strlen(text), "; its system identifier is that of "
			    "the database which was backed up: if that one "
			    "lives on, let the two never archive to the same "
			    "place, nor a standby of one follow the other");
		request_result(r, EXIT_DONE, text, NULL, json_pack("{s:o}",
		    "authorized_keys", control_authorized_keys(r->local)));
		return;
	}
	request_progress(r, report.message);
	if (monotime_diff_ms(r->local->now, r->waiting_since) >
	    INIT_DEADLINE_MS) {
		r->waiting = NULL;
		request_result(r, EXIT_BEGUN_FAILED, report.message[0] != '\0'
		    ? report.message : "PostgreSQL did not become primary in "
		    "time", "Look at its log file and run failoverctl "
		    "status.", NULL);
	}
}

static void
founded(void *arg, int exit_status, const char *text, const char *hint)
{
	struct request *r = arg;

	if (request_release(r))
		return;
	if (exit_status != 0 || request_flag_arg(r, "dry_run")) {
		request_result(r, exit_status, text, hint, NULL);
		return;
	}
	r->waiting = watch_init;
	r->waiting_since = r->local->now;
}

static int
read_settings(struct request *r, struct settings *settings, char *errmsg)
{
	const char *name;
	json_t *value;

	settings_init(settings);
	json_object_foreach(json_object_get(r->args, "settings"), name,
	    value) {
		if (!json_is_string(value)) {
			snprintf(errmsg, ERRMSG_MAX, "setting \"%s\" must be "
			    "text", name);
			return -1;
		}
		if (settings_set_text(settings, name,
		    json_string_value(value), errmsg) != 0)
			return -1;
	}
	return settings_check(settings, errmsg);
}

static void
cmd_init(struct request *r)
{
	const char *until = request_text_arg(r, "from_backup");
	struct settings settings;
	char errmsg[ERRMSG_MAX];

	if (local_self(r->local) != 0) {
		snprintf(errmsg, sizeof(errmsg), "this node is a member of "
		    "cluster \"%s\" already", r->local->conf.cluster);
		request_result(r, EXIT_REFUSED, errmsg, NULL, NULL);
		return;
	}
	if (read_settings(r, &settings, errmsg) != 0) {
		request_result(r, EXIT_REFUSED, errmsg, NULL, NULL);
		return;
	}
	if (until[0] != '\0' && found_backup_check(until, &settings,
	    errmsg) != 0) {
		request_result(r, EXIT_REFUSED, errmsg, "Add --set "
		    "clone_command=... and --set restore_command=...; see "
		    "failover(7), THE ARCHIVE.", NULL);
		return;
	}
	r->pending++;
	found_cluster(&r->membership->bootstrap, &settings, request_flag_arg(r,
	    "adopt"), until, request_flag_arg(r, "external_ca"),
	    request_flag_arg(r, "dry_run"), founded, r);
}

/* ---- looking ---- */

/* May the primary of this node archive?  Of this node alone. */
static void
cmd_lease(struct request *r)
{
	if (!fence_is_fresh(r->server->lease)) {
		request_result(r, EXIT_REFUSED, execute_list_is_lost(
		    r->server->execute) ? "synchronous_standby_names of this "
		    "node is not that of failoverd" : r->server->armed ?
		    "no majority has renewed the lease of this node lately" :
		    "this node is not the primary", NULL, NULL);
		return;
	}
	request_result(r, EXIT_DONE, "", NULL, json_pack("{s:I,s:I}",
	    "epoch", (json_int_t)r->server->lease->holder.epoch, "left_ms",
	    (json_int_t)monotime_diff_ms(r->server->lease->holder.deadline,
	    monotime_now())));
}

static void
cmd_status(struct request *r)
{
	int exit_status = EXIT_CANNOT_TELL;
	json_t *data = status_json(r->parts, &exit_status);
	char text[NAME_MAX_LEN + 80];

	if (data == NULL)
		request_result(r, EXIT_CANNOT_TELL, "this node is not a "
		    "member of a cluster yet", "Run failoverctl init on the "
		    "first node, or failoverctl clone-standby on a member.",
		    NULL);
	else if (json_is_true(json_object_get(data, "stale"))) {
		snprintf(text, sizeof(text), "no coordinator answers; this "
		    "is what %s itself knows.", r->local->conf.node);
		request_result(r, exit_status, text, NULL, data);
	} else {
		if (request_flag_arg(r, "verbose"))
			json_object_set_new(data, "next",
			    explain_next(r->coordinator, false));
		request_result(r, exit_status, json_string_value(
		    json_object_get(data, "health")), NULL, data);
	}
}

static void
cmd_explain(struct request *r)
{
	const char *node = request_text_arg(r, "node");
	const struct member *member = state_member_named(&r->local->state,
	    node);
	char text[ERRMSG_MAX] = "";
	json_t *data, *next;

	if (node[0] != '\0' && member == NULL) {
		snprintf(text, sizeof(text), "\"%.64s\" is not a member",
		    node);
		request_result(r, EXIT_REFUSED, text,
		    "Run failoverctl status to see the names.", NULL);
		return;
	}
	data = explain_json(r->coordinator, member != NULL ? member->id : 0);
	if (data == NULL)
		request_result(r, EXIT_CANNOT_TELL,
		    "this node is not a member of a cluster yet", NULL, NULL);
	else {
		/* The answer first, then the reasons. */
		if (member == NULL && state_phase(&r->local->state) ==
		    REIGN_OPEN) {
			next = explain_next(r->coordinator, true);
			snprintf(text, sizeof(text), "If %s died now: %s.",
			    state_name(state_reign(&r->local->state)->
			    primary_id, &r->local->state), json_string_value(
			    json_object_get(next, "text")));
			json_decref(next);
		}
		request_result(r, EXIT_DONE, text, NULL, data);
	}
}

static void
cmd_events(struct request *r)
{
	const struct state *state = &r->local->state;
	json_int_t after = json_integer_value(json_object_get(r->args,
	    "after"));
	json_t *events = json_array();
	uint32_t i;

	for (i = 0; i < state->event_count; i++) {
		const struct event *event = &state->events[
		    (state->event_first + i) % EVENTS_MAX];

		if ((json_int_t)event->id > after)
			json_array_append_new(events, json_pack(
			    "{s:I,s:f,s:o}", "id", (json_int_t)event->id,
			    "time", (double)event->time_us / 1e6, "text",
			    control_text(event->text)));
	}
	request_result(r, EXIT_DONE, "", NULL, json_pack("{s:o}", "events",
	    events));
}

static const char *
job_kind_name(const struct job *job)
{
	if (job->kind == JOB_CLONE)
		return job->witness ? "witness" : "clone";
	if (job->kind == JOB_RESTART)
		return "restart";
	return job->kind == JOB_SWITCHOVER ? "switchover" : "failover";
}

static const char *
job_step_name(unsigned step)
{
	static const char *const names[] = {
		"", "ssh", "join", "copy", "stream", "undo", "at",
		"prepare", "pause", "stop", "seal", "promote", "next",
		"leave", "down", "back", "hand-over", "end"
	};

	return step < sizeof(names) / sizeof(names[0]) ? names[step] : "";
}

static void
cmd_jobs(struct request *r)
{
	const struct state *state = &r->local->state;
	json_t *jobs = json_array();
	uint32_t i;

	for (i = 0; i < state->job_count; i++) {
		const struct job *job = &state->jobs[i];

		json_array_append_new(jobs, json_pack(
		    "{s:i,s:s,s:s,s:s,s:s,s:o,s:I}", "id", (int)job->id, "kind",
		    job_kind_name(job), "node", job->kind == JOB_CLONE ?
		    job->name : state_name(job->member_id, state), "step",
		    job_step_name(job->step), "state", job->step ==
		    JOB_STEP_AT ? "waiting" : job->status ==
		    JOB_RUNNING ? "running" : job->status == JOB_DONE ?
		    "done" : "failed", "text", control_text(job->text),
		    "at_us", (json_int_t)job->at_us));
	}
	request_result(r, EXIT_DONE, "", NULL, json_pack("{s:o}", "jobs",
	    jobs));
}

/* ---- changing ---- */

void
request_new_command(struct command *command, uint8_t type)
{
	memset(command, 0, sizeof(*command));
	command->type = type;
	command->time_us = clock_wall_us();
}

/* "until 2026-03-01 02:30", in the time zone of this node. */
static void
until_text(int64_t until_us, char *text, size_t size)
{
	time_t seconds = (time_t)(until_us / 1000000);
	struct tm tm;

	if (localtime_r(&seconds, &tm) == NULL || strftime(text, size,
	    "until %Y-%m-%d %H:%M", &tm) == 0)
		text[0] = '\0';
}

static void
pause_changed(void *arg, bool effect, const char *why)
{
	struct request *r = arg;
	int64_t until_us = r->local->state.paused_until_us;
	char until[64], text[128];

	if (request_release(r))
		return;
	if (!effect) {
		request_result(r, EXIT_REFUSED, why, NULL, NULL);
		return;
	}
	until_text(until_us, until, sizeof(until));
	if (until_us != 0)
		snprintf(text, sizeof(text), "no automatic failover %s, or "
		    "until \"failoverctl resume\"", until);
	else
		snprintf(text, sizeof(text), "automatic failover again");
	request_result(r, EXIT_DONE, text, NULL, NULL);
}

/* Voters change a lease apart, and the others must have answered. */
#define REMOVAL_GRACE_MS	60000

/*
 * Until it is no member any more.  The agent of that very node may never hear
 * of it, but is told so by the others.
 */
static void
watch_removal(struct request *r)
{
	const struct member *member = state_member(&r->local->state, r->job_id);
	const char *stage;
	char text[ERRMSG_MAX];

	if (member == NULL || r->local->removed) {
		r->waiting = NULL;
		request_result(r, EXIT_DONE, "removed; its data are kept",
		    NULL, NULL);
		return;
	}
	stage = member->voter ? "it has a vote still, which is taken when "
	    "enough of the others answer" : state_counts_on(&r->local->state,
	    member->id, member->incarnation) ? "what it has acknowledged is "
	    "counted on still" : "it is taken out now";
	snprintf(text, sizeof(text), "%s is leaving: %s", member->name,
	    stage);
	request_progress(r, text);
	if (monotime_diff_ms(r->local->now, r->waiting_since) <
	    REMOVAL_GRACE_MS + 3 * r->local->state.settings.lease_ms)
		return;
	r->waiting = NULL;
	request_result(r, EXIT_BEGUN_FAILED, text, "It goes as soon as that "
	    "is over; run failoverctl status to see whether it has.", NULL);
}

static void
await_removal(struct request *r, uint32_t member_id)
{
	r->job_id = member_id;
	r->waiting = watch_removal;
	r->waiting_since = r->local->now;
}

static void
removal_begun(void *arg, bool effect, const char *why)
{
	struct request *r = arg;

	if (request_release(r))
		return;
	if (!effect)
		request_result(r, EXIT_REFUSED, why, NULL, NULL);
	else if (r->remote_node[0] != '\0' ||
	    json_is_false(json_object_get(r->args, "wait")))
		request_result(r, EXIT_DONE, "it is leaving; \"failoverctl "
		    "status\" shows when it has gone", NULL,
		    json_pack("{s:i}", "leaving", (int)r->job_id));
	else
		await_removal(r, r->job_id);
}

static void
cmd_remove(struct request *r)
{
	const struct state *state = &r->local->state;
	const struct reign *reign = state_reign(state);
	const struct member *member = state_member_named(state,
	    request_text_arg(r, "node"));
	struct command command;
	char text[ERRMSG_MAX];

	if (member == NULL) {
		snprintf(text, sizeof(text), "\"%.64s\" is not a member",
		    request_text_arg(r, "node"));
		request_result(r, EXIT_REFUSED, text,
		    "Run failoverctl status to see the names.", NULL);
		return;
	}
	if (reign != NULL && reign->primary_id == member->id) {
		snprintf(text, sizeof(text), "%s is the primary",
		    member->name);
		request_result(r, EXIT_REFUSED, text, "Run failoverctl "
		    "switchover first.", NULL);
		return;
	}
	request_new_command(&command, CMD_MEMBER_REMOVE);
	command.u.member_id = member->id;
	snprintf(command.why, sizeof(command.why), "%s is to be removed, by "
	    "order of the operator", member->name);
	r->job_id = member->id;
	r->pending++;
	raftio_propose(r->local->raftio, &command, removal_begun, r);
}

static void
set_pause(struct request *r, int64_t until_us, const char *why)
{
	struct command command;

	request_new_command(&command, CMD_PAUSE);
	command.u.paused_until_us = until_us;
	snprintf(command.why, sizeof(command.why), "%s", why);
	r->pending++;
	raftio_propose(r->local->raftio, &command, pause_changed, r);
}

static void
cmd_pause(struct request *r)
{
	json_int_t seconds = json_integer_value(json_object_get(r->args,
	    "for"));

	if (seconds <= 0)
		seconds = 2 * 3600;
	if (seconds > PAUSE_MAX_S) {
		request_result(r, EXIT_REFUSED, "a pause must not be longer "
		    "than 30 days", NULL, NULL);
		return;
	}
	set_pause(r, clock_wall_us() + seconds * 1000000,
	    "automatic failover paused");
}

static void
cmd_resume(struct request *r)
{
	set_pause(r, 0, "automatic failover resumed");
}

/* ---- the table ---- */

/* In an answer to another agent: ask whoever is coordinator now. */
#define NOT_HERE	"not_coordinator"

static const struct {
	const char *cmd;
	command_fn *run;
	bool coordinator;	/* only it can answer */
} commands[] = {
	{ "ping", control_ping, false },
	{ "agent-restart", control_agent_restart, false },
	{ "set", control_set, false },
	{ "support", control_support, false },
	{ "tag", control_tag, true },
	{ "lease", cmd_lease, false },
	{ "status", cmd_status, true },
	{ "explain", cmd_explain, true },
	{ "events", cmd_events, false },
	{ "history", control_history, false },
	{ "jobs", cmd_jobs, false },
	{ "init", cmd_init, false },
	{ "clone-standby", control_clone, true },
	{ "add-witness", control_clone, true },
	{ "cancel", control_cancel, true },
	{ "clone-facts", control_clone_facts, false },
	{ "detach", control_detach, false },
	{ "address", control_address, true },
	{ "origin", control_origin, false },
	{ "promote", control_promote, true },
	{ "switchover", control_switchover, true },
	{ "failover", control_failover, true },
	{ "remove", cmd_remove, true },
	{ "rejoin", control_rejoin, true },
	{ "reclone", control_reclone, true },
	{ "invite", control_invite, true },
	{ "join", control_join, true },
	{ "rotate", control_rotate, true },
	{ "sign", control_sign, false },
	{ "secrets", control_secrets, false },
	{ "pause", cmd_pause, true },
	{ "resume", cmd_resume, true },
	{ "maintenance", control_maintenance, true },
	{ "restart", control_restart, true },
	{ "pending", control_pending, false },
	{ "reload", control_reload, false },
	{ "check", control_check, false },
	{ "config-show", control_config_show, false },
	{ "config-set", control_config_set, true },
	{ "force-quorum", control_force_quorum, false },
};

const char *
control_command(unsigned number)
{
	return number < sizeof(commands) / sizeof(commands[0]) ?
	    commands[number].cmd : NULL;
}

/* Settings are changed one by one, here or by the coordinator that was asked. */
static bool
may_be_half_done(const struct request *r)
{
	return strcmp(r->cmd, "config-set") == 0 &&
	    (r->committed > 0 || r->forwarded_to[0] != '\0');
}

void
control_without_coordinator(struct request *r)
{
	/* Looking is still possible, and says that it is stale. */
	if (strcmp(r->cmd, "status") == 0 && r->remote_node[0] == '\0')
		cmd_status(r);
	else if (local_self(r->local) == 0)
		request_result(r, EXIT_CANNOT_TELL, "this node is not a "
		    "member of a cluster yet", "Run failoverctl init on the "
		    "first node, or failoverctl clone-standby on a member.",
		    NULL);
	else if (r->local->removed || state_member(&r->local->state,
	    local_self(r->local)) == NULL)
		request_result(r, EXIT_CANNOT_TELL, "this node was removed "
		    "from the cluster, its data are kept", "Ask a node that "
		    "is a member, with -S SOCKET or on its host.", NULL);
	else
		request_result(r, EXIT_CANNOT_TELL, "no coordinator with a "
		    "majority can be reached from this node",
		    may_be_half_done(r) ? "Some of the settings may have been "
		    "changed: run failoverctl config show once failoverctl "
		    "status names a coordinator." :
		    "Run failoverctl status to see which agents are missing; "
		    "failover(7) says what to do if they are lost for ever.",
		    r->remote_node[0] != '\0' ? json_pack("{s:b}", NOT_HERE,
		    1) : NULL);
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

/* Just elected, it has yet to get the first report of somebody who is there. */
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
		    view_of(&coordinator->view,
		    local->links[i].member_id) == NULL)
			return true;
	return false;
}

static void
run_at_coordinator(struct request *r)
{
	r->waiting = NULL;
	if (!raftio_may_decide(r->local->raftio)) {
		if (request_forward(r) != 0)
			control_await_coordinator(r);
	} else if (awaits_reports(r->coordinator)) {
		r->waiting = run_at_coordinator;
	} else {
		commands[find_command(r->cmd)].run(r);
	}
}

/* It has said already that it is not the one, or has not answered. */
static bool
was_asked(const struct request *r)
{
	const char *node = local_member_name(r->local,
	    local_coordinator(r->local));

	return node != NULL && strcmp(node, r->forwarded_to) == 0;
}

/*
 * The office changes hands in a moment, an election takes a little longer.
 * Whoever has just given it away, or has not quite got it, is asked again.
 */
static void
watch_coordinator(struct request *r)
{
	bool late = monotime_diff_ms(r->local->now, r->waiting_since) >=
	    (strcmp(r->cmd, "status") == 0 ? 1 : 2) *
	    r->local->state.settings.election_ms;

	r->waiting = NULL;
	if (raftio_may_decide(r->local->raftio))
		run_at_coordinator(r);
	else if ((!late || !was_asked(r)) && request_forward(r) == 0)
		return;
	else if (late)
		control_without_coordinator(r);
	else
		r->waiting = watch_coordinator;
}

/* Can one be elected, by those that this node is connected to? */
static bool
has_majority(const struct local *local)
{
	return status_linked_voters(local) >= (int)quorum_majority(
	    raft_voters(&raftio_raft(local->raftio)->config));
}

/*
 * Nothing has been done yet.  Whoever only looks is kept waiting for the
 * moment of a hand-over, not for agents that are missing.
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
			await_removal(r,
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
	if (json_integer_value(json_object_get(line, "v")) !=
	    CONTROL_VERSION) {
		request_result(r, EXIT_USAGE_ERROR, "this agent speaks "
		    "version 1 of the control protocol", NULL, NULL);
		return;
	}
	i = find_command(cmd != NULL ? cmd : "");
	if (i == sizeof(commands) / sizeof(commands[0])) {
		snprintf(text, sizeof(text), "this agent does not know the "
		    "command \"%.40s\"", cmd != NULL ? cmd : "");
		request_result(r, EXIT_USAGE_ERROR, text, NULL, NULL);
		return;
	}
	/* Whoever is no member yet may ask to be one, and nothing else. */
	if (strcmp(cmd, "join") != 0 && r->remote_node[0] != '\0' &&
	    guests_find(&r->membership->guests, r->remote_node) != NULL) {
		request_result(r, EXIT_NOT_PERMITTED, "a token is good for "
		    "joining alone", NULL, NULL);
		return;
	}
	snprintf(r->cmd, sizeof(r->cmd), "%s", cmd);
	log_debug("control", "%s%s%s", cmd, r->remote_node[0] != '\0' ?
	    ", asked by way of " : "", r->remote_node);
	if (commands[i].coordinator && !control_rotates_here(r))
		run_at_coordinator(r);
	else
		commands[i].run(r);
}
