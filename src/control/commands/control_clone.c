/*
 * control_clone.c - clone-standby and add-witness, and calling one off.
 *
 * Turns a request into a job of the coordinator, or says why not; the job is
 * decide_job.c's and clone_worker.c's.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../control_forecast.h"
#include "control_sites.h"
#include "core/checksum_rule.h"
#include "core/corruption.h"
#include "core/node_commands.h"
#include "core/liveness.h"
#include "core/sites.h"
#include "execute/clone_options.h"

/* A key of failoverd.conf that only a node with data has, or NULL. */
static const char *
data_key(const struct request *r)
{
	const char *key;
	json_t *value;

	json_object_foreach(json_object_get(r->args, "conf"), key, value)
		if (strncmp(key, "postgresql.", 11) == 0)
			return key;
	return NULL;
}

/* Why this member must not be taken for one that is gone; NULL = it may. */
static const char *
hindrance(const struct coordinator *coordinator, const struct member *member)
{
	const struct reign *reign = state_reign(&coordinator->local->state);
	enum liveness liveness;

	if (reign != NULL && reign->primary_id == member->id)
		return "is the primary";
	/* A new coordinator has to wait for it first. */
	liveness = liveness_of(&coordinator->local->state, &coordinator->view,
	    member->id, coordinator->local->now);
	if (liveness != LIVENESS_SILENT &&
	    (liveness != LIVENESS_UNKNOWN ||
		monotime_diff_ms(
		    coordinator->local->now, coordinator->leader_since) <
		    2 * coordinator->local->state.settings.detect_ms))
		return "is not known to be down: its agent is still "
		    "responding, or has not been silent for long enough";
	return NULL;
}

bool
request_checks_name(struct request *r, const char *name)
{
	return conf_is_name(name) ||
	    request_refuse(r, NULL,
		"\"%.64s\" is not a valid node name: it must start with a "
		"letter and have at most 31 letters, digits and \"-\"",
		name);
}

/* Returns false if the request for a new node has been refused. */
static bool
check_newcomer(struct request *r, const char *name, bool witness)
{
	const struct member *known = state_member_named(&r->local->state,
	    name);

	if (!request_checks_name(r, name))
		return false;
	if (known != NULL && !request_flag_arg(r, "replace_node"))
		return request_refuse(r,
		    "If that node is permanently lost, add --replace-node; "
		    "otherwise run failoverctl remove first.",
		    "\"%s\" is already a member%s", name,
		    member_has_postgresql(known) ? "" : " (a witness)");
	if (known != NULL && hindrance(r->coordinator, known) != NULL)
		return request_refuse(r,
		    "Use --replace-node only for a node that is permanently "
		    "lost.",
		    "%s %s", name, hindrance(r->coordinator, known));
	if (witness && data_key(r) != NULL)
		return request_refuse(r,
		    "Run failoverctl clone-standby to add a data node.",
		    "a witness runs no PostgreSQL and does not accept the key "
		    "\"%.100s\"",
		    data_key(r));
	return true;
}

/* ---- where from ---- */

#define CLOSE_BYTES	(UINT64_C(16) << 20)
#define TUNNEL_PORT_FIRST	10000
#define TUNNEL_PORTS	7000

/*
 * A standby that is close to the primary, so that the primary goes on in
 * peace: the one with the most WAL, the smallest id among equals; 0 = none.
 * Unless site is "", the standby must be in that site.
 */
static const struct member *
close_standby(const struct request *r, const char *site)
{
	const struct state *state = &r->local->state;
	const struct hearing *primary = view_of(&r->coordinator->view,
	    state_reign(state)->primary_id);
	const struct member *best = NULL;
	lsn_t best_lsn = { 0 };

	for (uint32_t i = 0; i < state->member_count && primary != NULL; i++) {
		const struct member *m = &state->members[i];
		const struct report *report = request_report(r, m->id);

		if (!m->has_data || m->phase != MEMBER_READY || m->leaving ||
		    request_is_primary(r, m) || report == NULL ||
		    (site[0] != '\0' && !site_has(site, m)) ||
		    !report->receiver_streaming || report->leaving ||
		    corruption_is_reported(report) ||
		    !checksum_allows_clone(report) ||
		    report->replay_lsn.value + CLOSE_BYTES <
			primary->report.flush_lsn.value ||
		    report->replay_lsn.value <= best_lsn.value)
			continue;
		best = m;
		best_lsn = report->replay_lsn;
	}
	return best;
}

/* A copy should not cross the link between sites.  NULL = the primary. */
static const struct member *
nearest_source(const struct request *r)
{
	const struct state *state = &r->local->state;
	const char *site = request_text_arg(r, "site");
	const struct member *source = close_standby(r, site);

	if (source != NULL || site_has(site, state_member(state,
	    state_reign(state)->primary_id)))
		return source;
	return close_standby(r, "");
}

static bool
request_checks_source(struct request *r, uint32_t source_id)
{
	struct database_verdict verdict;
	struct decide_input input;

	coordinator_input(r->coordinator, &input);
	return node_judge_source(&input, source_id, &verdict) ||
	    request_refuse_verdict(r, &verdict);
}

/* pg_basebackup would find a corrupt page too, but only after the whole copy. */
static int
check_whole_source(struct request *r, uint32_t id)
{
	const struct report *report = request_report(r, id);

	if (!request_checks_source(r, id))
		return -1;
	if (report == NULL || report->more.integrity.pages != PAGES_CORRUPT ||
	    r->local->state.settings.copy_corrupt_pages)
		return 0;
	request_refuse(r, "To copy the damage too, run failoverctl config set "
	    "copy_corrupt_pages=on.", "every node has corrupt pages");
	return -1;
}

bool
request_checks_repository(struct request *r)
{
	return repository_is_set(&r->local->state, 0) ||
	    request_refuse(r, "Run failoverctl backup setup first, or omit "
	    "--source.", "\"--source backup\" requires a backup repository");
}

/*
 * "source" remains the node that is copied if the restore fails.  A data node
 * that is named "backup" is still meant by that name.  Returns false if the
 * request has been refused.
 */
static bool
choose_backup(struct request *r, json_t *copy)
{
	const struct state *state = &r->local->state;
	const struct member *named = state_member_named(state, SOURCE_BACKUP);
	const char *wanted = json_text(copy, "source");
	const bool asked = strcmp(wanted, SOURCE_BACKUP) == 0 &&
	    (named == NULL || !named->has_data);
	const bool needs_node = json_object_get(copy, "max_rate") != NULL ||
	    strcmp(json_text(copy, "via"), "ssh") == 0;

	if (asked && needs_node)
		return request_refuse(r, NULL, "--max-rate and --via ssh cannot "
		    "be used with \"--source backup\"");
	if (asked || (wanted[0] == '\0' && !needs_node &&
	    state->settings.clone_from_backup)) {
		json_object_del(copy, "source");
		json_object_set_new(copy, "from_backup", json_true());
	}
	return !asked || request_checks_repository(r);
}

/* "" for the primary; -1: the request has been refused. */
static int
choose_source(struct request *r, json_t *copy)
{
	const char *wanted = json_string_value(json_object_get(copy,
	    "source"));
	const struct state *state = &r->local->state;
	const struct member *source;
	const char *via = json_string_value(json_object_get(copy, "via"));
	bool via_ssh = via != NULL && strcmp(via, "ssh") == 0;

	/* Below every ephemeral range; not the same twice in a row. */
	if (via_ssh)
		json_object_set_new(copy, "tunnel_port", json_integer(
		    TUNNEL_PORT_FIRST + clock_wall_us() / 1000 %
		    TUNNEL_PORTS));
	if (wanted == NULL || strcmp(wanted, "auto") == 0) {
		/* Through SSH it has to follow the primary, whoever that is. */
		source = via_ssh ? NULL : nearest_source(r);
		json_object_set_new(copy, "source", json_string(source !=
		    NULL ? source->name : ""));
		return source != NULL ? 0 :
		    check_whole_source(r, state_reign(state)->primary_id);
	}
	if (strcmp(wanted, "command") == 0) {
		if (state->settings.clone_command[0] != '\0')
			return 0;
		request_refuse(r,
		    "Run failoverctl config set clone_command=... first. Also "
		    "set restore_command, which fetches the WAL written since "
		    "the backup.",
		    "\"--source command\" requires the setting clone_command");
		return -1;
	}
	source = state_member_named(state, wanted);
	if (source != NULL && source->has_data &&
	    source->phase == MEMBER_READY)
		return check_whole_source(r, source->id);
	request_refuse(r,
	    "Run failoverctl status to list the nodes, or omit --source.",
	    "\"%.64s\" is %s", wanted,
	    source == NULL	  ? "not a member" :
		!source->has_data ? "a witness and has no data" :
				    "still being cloned itself");
	return -1;
}

/* ---- the job ---- */

/* An older server would copy all the same, but not compress. */
static bool
may_compress(struct request *r, const json_t *copy)
{
	const char *how = json_string_value(json_object_get(copy,
	    "compress"));

	if (how == NULL || strcmp(how, "none") == 0 ||
	    r->local->state.pg_major >= 15)
		return true;
	return request_refuse(r,
	    "Omit --compress. Note that --via ssh does not compress either.",
	    "--compress requires PostgreSQL 15 or later, but this cluster runs "
	    "%u",
	    r->local->state.pg_major);
}

/* True: the request has its answer. */
static bool
minds_watching(struct request *r, bool witness)
{
	if (witness || request_flag_arg(r, "observe") || !r->local->state.watch.on)
		return false;
	request_refuse(r, "To add an existing standby, use --observe DIR.",
	    "the cluster is only observed (monitored but not managed): no "
	    "standby can be cloned or adopted until the primary is adopted");
	return true;
}

json_t *
control_copy_options(struct request *r, bool witness)
{
	char errmsg[ERRMSG_MAX], site[NAME_MAX_LEN + 1];
	json_t *copy;

	if (minds_watching(r, witness) || !request_new_site(r, site))
		return NULL;
	json_object_set_new(r->args, "site", json_string(site));
	copy = json_deep_copy(json_object_get(r->args, "copy"));
	if (!json_is_object(copy)) {
		json_decref(copy);
		copy = json_object();
	}
	if (clone_options_check(copy, errmsg) != 0)
		request_refuse(r, NULL, "%s", errmsg);
	else if (witness || (may_compress(r, copy) && choose_backup(r, copy) &&
	    choose_source(r, copy) == 0))
		return copy;
	json_decref(copy);
	return NULL;
}

char *
control_job_args(struct request *r, json_t *args)
{
	char *dump;

	if (request_text_arg(r, "site")[0] != '\0')
		json_object_set(args, "site", json_object_get(r->args, "site"));
	/* Last: by that job_observes() knows it. */
	if (request_flag_arg(r, "observe"))
		json_object_set_new(args, "observe", json_true());
	dump = args != NULL ? json_dumps(args, JSON_COMPACT) : NULL;
	json_decref(args);
	if (dump == NULL)
		request_refuse(r, NULL, "the request to add a node is missing "
		    "host, port or user");
	else if (strlen(dump) > JOB_ARGS_MAX)
		request_refuse(r, "Put long --conf values into the node's "
		    "failoverd.conf afterwards.", "the request to add a node is "
		    "too long: %zu bytes, at most %d", strlen(dump), JOB_ARGS_MAX);
	else
		return dump;
	free(dump);
	return NULL;
}

/* The arguments of the job, as text to be freed; NULL: refused. */
static char *
make_args(struct request *r, bool witness)
{
	json_t *copy = control_copy_options(r, witness);

	if (copy == NULL)
		return NULL;
	return control_job_args(r, json_pack(
	    "{s:O,s:O,s:O,s:O?,s:O?,s:o,s:b,s:b}",
	    "host", json_object_get(r->args, "host"),
	    "port", json_object_get(r->args, "port"),
	    "user", json_object_get(r->args, "user"),
	    "accept_host_key", json_object_get(r->args, "accept_host_key"),
	    "conf", json_object_get(r->args, "conf"), "copy", copy,
	    "replace", request_flag_arg(r, "replace"),
	    "adopt", request_flag_arg(r, "adopt") || request_flag_arg(r, "observe")));
}

static void
check_done(void *arg, bool good, const char *text, const char *hint,
    json_t *data)
{
	struct request *r = arg;

	if (request_release(r))
		return;
	if (!good)
		request_refuse(r, hint, "%s", text);
	else
		request_result(r, EXIT_DONE, "all checks passed; nothing was "
		    "changed", NULL, json_incref(data));
}

/* --dry-run: everything that is looked at before, and nothing of the rest. */
static void
check_only(struct request *r, const struct job *job, clone_done_fn *done)
{
	r->pending++;
	if (clone_worker_check(&r->membership->clones, job,
		request_flag_arg(r, "quiet") ? NULL : request_progress_of, done,
		r) == 0)
		return;
	(void)request_release(r);
	request_result(r, EXIT_REFUSED, "another new node is being checked or "
	    "set up", "Run failoverctl jobs, and try again later.",
	    json_pack("{s:b}", "busy", 1));
}

/* ---- instead of one that is gone ---- */

#define GONE_MS		90000	/* a vote is taken a lease after another */

/* Its name is free again: the rest is as for any other new node. */
static void
watch_gone(struct request *r)
{
	const char *name = request_text_arg(r, "name");
	const int64_t limit_ms = GONE_MS +
	    3 * r->local->state.settings.lease_ms;

	if (state_member_named(&r->local->state, name) == NULL)
		request_run(r);
	else
		request_still_waits(r,
		    raftio_may_decide(r->local->raftio) ? limit_ms : 0,
		    "Run the command again when failoverctl status no longer "
		    "lists the node.",
		    "%s is being removed so that it can be replaced", name);
}

static void
gone_marked(struct request *r)
{
	request_wait(r, watch_gone);
}

/* The host is fit: only now something is given up for it. */
static void
replace_checked(void *arg, bool good, const char *text, const char *hint,
    json_t *data)
{
	struct request *r = arg;
	const struct member *member = state_member_named(&r->local->state,
	    request_text_arg(r, "name"));
	struct command command;

	(void)data;
	if (request_release(r))
		return;
	if (!good || member == NULL) {
		request_result(r, EXIT_REFUSED, good ? "the node is no longer "
		    "a member" : text, good ? "Run the command again." : hint,
		    NULL);
		return;
	}
	request_new_command(&command, CMD_MEMBER_REMOVE);
	command.u.member_id = member->id;
	snprintf(command.why, sizeof(command.why), "replacement of %s "
	    "requested by the operator", member->name);
	request_propose(r, &command, gone_marked);
}

void
control_clone(struct request *r)
{
	const char *name = request_text_arg(r, "name");
	bool witness = strcmp(r->cmd, "add-witness") == 0;
	const struct member *known = state_member_named(&r->local->state, name);
	struct command command;
	char *args;

	if (!check_newcomer(r, name, witness))
		return;
	if (known != NULL && !request_may_propose(r, &(struct command){
	    .type = CMD_MEMBER_REMOVE, .u.member_id = known->id }))
		return;
	args = make_args(r, witness);
	if (args == NULL)
		return;
	request_new_command(&command, CMD_JOB_START);
	command.u.job.kind = JOB_CLONE;
	command.u.job.step = JOB_STEP_SSH;
	command.u.job.witness = witness;
	snprintf(command.u.job.name, sizeof(command.u.job.name), "%s", name);
	snprintf(command.u.job.args, sizeof(command.u.job.args), "%s", args);
	snprintf(command.u.job.text, sizeof(command.u.job.text),
	    "connecting to %.200s", request_text_arg(r, "host"));
	snprintf(command.why, sizeof(command.why), "%s %s started", r->cmd,
	    name);
	free(args);
	if (request_flag_arg(r, "dry_run"))
		check_only(r, &command.u.job, check_done);
	else if (known != NULL)
		check_only(r, &command.u.job, replace_checked);
	else
		request_start_job(r, &command);
}

/* ---- calling one off ---- */

/* Until everything is as it was: the job has ended, one way or another. */
void
follow_cancel(struct request *r)
{
	const uint32_t id = (uint32_t)json_number_of(r->begun, "cancelled");
	const struct job *job = state_job(&r->local->state, id);
	char text[JOB_TEXT_MAX + 64];
	size_t line;

	if (job != NULL && job->status == JOB_RUNNING) {
		snprintf(text, sizeof(text), "job %u is being undone",
		    job->id);
		request_progress(r, text);
		return;
	}
	line = job != NULL ? strcspn(job->text, "\n") : 0;
	request_answer(r,
	    job != NULL && job->status == JOB_DONE ? EXIT_REFUSED : EXIT_DONE,
	    job != NULL && job->text[line] != '\0' ? job->text + line + 1 :
						     NULL,
	    "job %u has ended: %.*s", id, (int)line,
	    job != NULL ? job->text : "");
}

static void
called_off(struct request *r)
{
	const uint32_t id = r->proposal.command.u.job_step.id;
	char text[80];

	snprintf(text, sizeof(text), "job %u is being undone", id);
	if (r->proposal.command.type == CMD_JOB_END)
		request_done(r, NULL, "cancelled");
	else
		request_begun(r, text,
		    json_pack("{s:i}", "cancelled", (int)id));
}

/*
 * Only a clone has to be undone.  A job that waits for its time has done nothing
 * yet, and a restart leaves whoever is down to be started again.
 */
static void
call_off(struct request *r, const struct job *job)
{
	const bool undoes = job_has_step(job, JOB_STEP_UNDO);
	struct command command;

	request_new_command(&command, undoes ? CMD_JOB_STEP : CMD_JOB_END);
	command.u.job_step.id = job->id;
	snprintf(command.u.job_step.text, sizeof(command.u.job_step.text),
	    "cancelled by the operator%s",
	    undoes ? "; its changes are being undone" : "");
	if (undoes) {
		command.u.job_step.step = JOB_STEP_UNDO;
		snprintf(command.why, sizeof(command.why),
		    "job %u (%s) cancelled by the operator", job->id,
		    job->name);
	} else {
		command.u.job_step.status = JOB_FAILED;
		snprintf(command.why, sizeof(command.why),
		    "job %u cancelled by the operator", job->id);
	}
	request_propose(r, &command, called_off);
}

void
control_cancel(struct request *r)
{
	json_int_t id = json_number_of(r->args, "job");
	const struct job *job = id > 0 && id <= UINT32_MAX ?
	    state_job(&r->local->state, (uint32_t)id) : NULL;
	const char *hint = "Run failoverctl jobs to list the jobs.";

	if (job == NULL)
		request_refuse(r, hint, "there is no job %lld", (long long)id);
	else if (job->status != JOB_RUNNING)
		request_refuse(r, hint, "job %u has already ended", job->id);
	else if (job->step == JOB_STEP_AT || job->kind == JOB_RESTART ||
	    job->kind == JOB_CLONE)
		call_off(r, job);
	else if (job->kind == JOB_UPGRADE)
		request_refuse(r, hint,
		    "job %u is an upgrade, which failoverctl upgrade --cancel "
		    "cancels",
		    job->id);
	else
		request_refuse(r, hint,
		    "job %u is not a clone and cannot be cancelled; it is "
		    "rolled back automatically if it fails",
		    job->id);
}
