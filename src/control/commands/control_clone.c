/*
 * control_clone.c - clone-standby and add-witness, and calling one off.
 *
 * Turns a request into a job of the coordinator, or says why not; the job is
 * decide_job.c's and clones.c's.
 */
#include <stdio.h>
#include <string.h>

#include "../control_forecast.h"
#include "clone/clone_options.h"
#include "clone/clones.h"
#include "control_sites.h"
#include "core/checksum_rule.h"
#include "core/corruption.h"
#include "core/node_commands.h"
#include "core/liveness.h"
#include "core/sites.h"
#include "lib/path.h"

/* A key of failoverd.conf that only a node with data has, or NULL. */
static const char *
data_key(const struct request *r)
{
	const char *key;
	json_t *value;

	json_object_foreach(clone_job_read(r->args).conf, key, value)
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
nearest_source(const struct request *r, const char *site)
{
	const struct state *state = &r->local->state;
	const struct member *source = close_standby(r, site);

	if (source != NULL || site_has(site, state_member(state,
	    state_reign(state)->primary_id)))
		return source;
	return close_standby(r, "");
}

/* pg_basebackup would find a corrupt page too, but only after the whole copy. */
static bool
is_whole_source(struct request *r, uint32_t id)
{
	const struct report *report = request_report(r, id);
	struct database_verdict verdict;
	struct decide_input input;

	coordinator_input(r->coordinator, &input);
	if (!node_judge_source(&input, id, &verdict))
		return request_refuse_verdict(r, &verdict);
	return report == NULL ||
	    report->more.integrity.pages != PAGES_CORRUPT ||
	    r->local->state.settings.copy_corrupt_pages ||
	    request_refuse(r, "To copy the damage too, run failoverctl config "
	    "set copy_corrupt_pages=on.", "every node has corrupt pages");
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
choose_backup(struct request *r, struct clone_copy *copy)
{
	const struct state *state = &r->local->state;
	const struct member *named = state_member_named(state, SOURCE_BACKUP);
	const char *wanted = copy->source != NULL ? copy->source : "";
	const bool asked = strcmp(wanted, SOURCE_BACKUP) == 0 &&
	    (named == NULL || !named->has_data);
	const bool needs_node = copy->max_rate[0] != '\0' ||
	    copy->tunnel_port != 0;

	if (asked && needs_node)
		return request_refuse(r, NULL, "--max-rate and --via ssh cannot "
		    "be used with \"--source backup\"");
	copy->from_backup = asked || (wanted[0] == '\0' && !needs_node &&
	    state->settings.clone_from_backup);
	if (copy->from_backup)
		copy->source = NULL;
	return !asked || request_checks_repository(r);
}

static bool
choose_source(struct request *r, struct clone_copy *copy, const char *site)
{
	const struct state *state = &r->local->state;
	const struct member *source;

	if (copy->source == NULL || strcmp(copy->source, "auto") == 0) {
		/* Through SSH it has to follow the primary, whoever that is. */
		source = copy->tunnel_port != 0 ? NULL : nearest_source(r, site);
		copy->source = source != NULL ? source->name : "";
		return source != NULL ||
		    is_whole_source(r, state_reign(state)->primary_id);
	}
	if (strcmp(copy->source, "command") == 0)
		return state->settings.clone_command[0] != '\0' ||
		    request_refuse(r,
		    "Run failoverctl config set clone_command=... first. Also "
		    "set restore_command, which fetches the WAL written since "
		    "the backup.",
		    "\"--source command\" requires the setting clone_command");
	source = state_member_named(state, copy->source);
	if (source != NULL && source->has_data &&
	    source->phase == MEMBER_READY)
		return is_whole_source(r, source->id);
	return request_refuse(r,
	    "Run failoverctl status to list the nodes, or omit --source.",
	    "\"%.64s\" is %s", copy->source,
	    source == NULL	  ? "not a member" :
		!source->has_data ? "a witness and has no data" :
				    "still being cloned itself");
}

/* ---- the job ---- */

static bool
plan_copy(struct request *r, struct clone_copy *copy, const char *site)
{
	char errmsg[ERRMSG_MAX];

	if (clone_options_check(copy, errmsg) != 0)
		return request_refuse(r, NULL, "%s", errmsg);
	/* An older server would copy all the same, but not compress. */
	if (copy->compress[0] != '\0' && strcmp(copy->compress, "none") != 0 &&
	    r->local->state.pg_major < 15)
		return request_refuse(r, "Omit --compress. Note that --via ssh "
		    "does not compress either.", "--compress requires PostgreSQL "
		    "15 or later, but this cluster runs %u",
		    r->local->state.pg_major);
	/* Below every ephemeral range; not the same twice in a row. */
	copy->tunnel_port = strcmp(copy->via, "ssh") != 0 ? 0 :
	    TUNNEL_PORT_FIRST + clock_wall_us() / 1000 % TUNNEL_PORTS;
	return choose_backup(r, copy) && choose_source(r, copy, site);
}

bool
request_plans_clone(struct request *r, struct clone_job asked, struct job *job)
{
	struct clone_copy copy = clone_copy_read(asked.copy);
	json_auto_t *copy_json = NULL;
	json_auto_t *args = NULL;
	char site[NAME_MAX_LEN + 1];
	size_t len;

	if (!job->witness && !asked.observe && r->local->state.watch.on)
		return request_refuse(r,
		    "To add an existing standby, use --observe DIR.",
		    "the cluster is only observed (monitored but not managed): "
		    "no standby can be cloned or adopted until the primary is "
		    "adopted");
	if (asked.has_token)
		copy.via = "";
	if (!request_new_site(r, site) ||
	    (!job->witness && !plan_copy(r, &copy, site)))
		return false;
	asked.copy = copy_json = job->witness ? NULL : clone_copy_json(&copy);
	asked.site = site[0] != '\0' ? site : NULL;
	asked.adopt |= asked.observe;
	args = clone_job_json(&asked);
	job->kind = JOB_CLONE;
	len = json_dumpb(args, job->args, JOB_ARGS_MAX, JSON_COMPACT);
	return len <= JOB_ARGS_MAX ||
	    request_refuse(r, "Put long --conf values into the node's "
	    "failoverd.conf afterwards.", "the request to add a node is too "
	    "long: %zu bytes, at most %d", len, JOB_ARGS_MAX);
}

/* ---- checking the host alone ---- */

static void
check_tells(struct clone_worker *worker, const json_t *line)
{
	const char *level = json_text(line, "level");
	const char *hint = json_text(line, "hint");

	request_progress(worker->arg, PATH_FORMAT("%s%s%s%s%s", level,
	    level[0] != '\0' ? ": " : "", json_text(line, "text"),
	    hint[0] != '\0' ? ". " : "", hint));
}

/* Returns the request if the host is fit, and otherwise answers it. */
static struct request *
take_check(const struct clone_worker *worker)
{
	struct request *r = worker->arg;

	if (request_release(r))
		return NULL;
	if (!worker->has_failed)
		return r;
	request_refuse(r, worker->hint, "%s", worker->text);
	return NULL;
}

static void
check_done(struct clone_worker *worker)
{
	struct request *r = take_check(worker);

	if (r != NULL)
		request_planned(r, "all checks passed",
		    json_incref(worker->adoption));
}

/* --dry-run: everything that is looked at before, and nothing of the rest. */
static void
check_only(struct request *r, const struct job *job,
    void (*ended)(struct clone_worker *))
{
	struct clones *clones = r->parts->clones;

	if (clones->check.phase != WORKER_IDLE) {
		request_result(r, EXIT_REFUSED, "another new node is being "
		    "checked or set up", "Run failoverctl jobs, and try again "
		    "later.", json_pack("{s:b}", "busy", 1));
		return;
	}
	r->pending++;
	clones->check = (struct clone_worker){ .clones = clones,
	    .operation = CLONE_CHECK, .job = *job, .ended = ended, .arg = r,
	    .tell = request_flag_arg(r, "quiet") ? NULL : check_tells };
	clone_worker_start(&clones->check);
}

void
control_host_key(struct request *r)
{
	json_t *keys = r->parts->clones->refused_keys;
	json_t *key = json_incref(json_object_get(keys,
	    request_text_arg(r, "name")));

	json_object_del(keys, request_text_arg(r, "name"));
	request_data(r, key);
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
replace_checked(struct clone_worker *worker)
{
	struct request *r = take_check(worker);
	const struct member *member;
	struct command command;

	if (r == NULL)
		return;
	member = state_member_named(&r->local->state, worker->job.name);
	if (member == NULL) {
		request_refuse(r, "Run the command again.",
		    "the node is no longer a member");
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
	struct clone_job asked = clone_job_read(r->args);
	struct command command;

	if (!check_newcomer(r, name, witness))
		return;
	if (known != NULL && !request_may_propose(r, &(struct command){
	    .type = CMD_MEMBER_REMOVE, .u.member_id = known->id }))
		return;
	request_new_command(&command, CMD_JOB_START);
	command.u.job.step = JOB_STEP_SSH;
	command.u.job.witness = witness;
	snprintf(command.u.job.name, sizeof(command.u.job.name), "%s", name);
	asked.has_token = false;
	if (!request_plans_clone(r, asked, &command.u.job))
		return;
	snprintf(command.u.job.text, sizeof(command.u.job.text),
	    "connecting to %.200s", asked.host);
	snprintf(command.why, sizeof(command.why), "%s %s started", r->cmd,
	    name);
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
	size_t line;

	if (job != NULL && job->status == JOB_RUNNING) {
		request_progress(r, PATH_FORMAT("job %u is being undone", id));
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

	if (r->proposal.command.type == CMD_JOB_END)
		request_done(r, NULL, "cancelled");
	else
		request_begun(r, PATH_FORMAT("job %u is being undone", id),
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
