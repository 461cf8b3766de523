/*
 * execute_clone.c - copying a data directory, of a newcomer and of a member
 * that cannot come back otherwise.
 *
 * The order of its steps, and those before and after the children of
 * execute_copy.c.  What they do to the disk is work_copy.c's.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "execute_archive.h"
#include "core/mutant.h"
#include "core/window_rule.h"
#include "execute/member_address.h"
#include "lib/log.h"
#include "rejoin_internal.h"

void
clone_forget(struct execute *ex)
{
	struct rejoin_part *part = ex->rejoin;

	if (part->clone.child != NULL)
		ex->local->world->stop_child(ex->local->world,
		    part->clone.child, true);
	memset(&part->clone, 0, sizeof(part->clone));
}

/*
 * The copy under way leaves the data directory alone: that is the other one
 * which may have some of it.
 */
bool
clone_is_staged(const struct execute *ex)
{
	return strcmp(ex->rejoin->clone.like, ex->server->pg.data_dir) == 0;
}

void
clone_interrupt(struct execute *ex)
{
	struct rejoin_part *part = ex->rejoin;

	if (!part->rewind.running) {
		/* Whatever comes now looks at what it has left. */
		if (clone_is_staged(ex))
			part->rewind.judged = false;
		clone_forget(ex);
	} else if (!part->rewind.copying || ex->local->leaving ||
	    ex->order.kind != ORDER_FOLLOW ||
	    ex->order.source_id != part->clone.source_id) {
		log_info("rejoin", "stopping the rewind; the data directory is "
		    "unchanged");
		clone_stop_child(ex);
	}
}

/* A member's own copy is tried again, ever more slowly; a job's is not. */
void
clone_give_up(struct execute *ex)
{
	struct clone_run *run = &ex->rejoin->clone;

	if (ex->order.kind == ORDER_CLONE)
		return;
	if (run->tries < 9)
		run->tries++;
	if (run->tries > 6 && !run->cost_wal)
		run->tries = 6;
	run->attempt = 0;
	run->step = CLONE_BEGIN;
	run->retry_at = monotime_add_ms(ex->local->now, 1000 << run->tries);
}

void
clone_fail(struct execute *ex, const char *what, const char *detail)
{
	execute_result(ex, ORDER_FAILED, "%.60s: %s", what, detail);
	clone_give_up(ex);
}

/*
 * With two data nodes the old data may be all that there is when the source is
 * lost, and so they are there until the copy needs it no more.  The same holds
 * after a restore or a rollback, when all standbys are copied at once.
 */
bool
clone_may_be_last(const struct execute *ex)
{
	const struct state *state = &ex->local->state;
	const struct member *self = state_member(state, local_self(ex->local));

	return state_data_members(state) <= 2 || (self != NULL &&
	    state_has_left_behind(state, self) && ex->server->control.exists &&
	    !RULE_OFF("replaced-stays-whole"));
}

/* ---- before ---- */

static void
prepare_done(struct work *work)
{
	const struct clone_work *clone = (struct clone_work *)work;
	struct execute *ex = work->ex;
	struct rejoin_part *part = ex->rejoin;

	ex->markers_known = false;
	archiver_kept(ex, &clone->keep);
	if (clone->wrong_major != 0) {
		execute_result(ex, ORDER_FAILED, "postgresql.bin_dir is of "
		    "PostgreSQL %u, but the cluster runs %u; correct it and "
		    "restart the agent, or run failoverctl remove %s, and add "
		    "the node again", clone->wrong_major, clone->major,
		    ex->local->conf.node);
		clone_give_up(ex);
		return;
	}
	if (work->task.result != 0) {
		clone_fail(ex, "clone", work->task.errmsg);
		return;
	}
	part->rewind.errors = 0;
	/* The marker of a stage is that of this copy. */
	part->rewind.judged = true;
	part->rewind.changed = false;
	part->clone.delta = clone->delta;
	memcpy(part->clone.like, clone->like, sizeof(clone->like));
	part->clone.step = CLONE_COPY;
}

/*
 * Of the job; a member that is copied again keeps its places, which is all
 * that still counts of the job that has made it.
 */
static void
read_options(struct execute *ex)
{
	struct clone_options *options = &ex->rejoin->clone.options;
	const struct job *job = state_job(&ex->local->state,
	    ex->order.job_id);
	const struct member *self = state_member(&ex->local->state,
	    local_self(ex->local));
	char args[JOB_ARGS_MAX + 1];
	struct text_look found = { .text = args, .size = sizeof(args) };

	if (ex->order.kind == ORDER_CLONE) {
		clone_options_read(job != NULL ? job->args : "", options);
		return;
	}
	if (execute_perform(ex, TASK_READ_CLONE_ARGS, &found.look) != 0)
		args[0] = '\0';
	clone_options_read(args, options);
	options->source[0] = '\0';
	options->backup = self == NULL ? BACKUP_BY_SETTING :
	    clone_choice_find(&ex->local->state, self, ex->order.reclone);
	options->tunnel_port = 0;
	options->replace = options->adopt = false;
}

/*
 * The source may have died since the order, and the old data may then be needed.
 * Returns false if the source has no address.
 */
static bool
require_source(struct execute *ex, struct clone_work *clone)
{
	const char *number;

	if (!clone->again || !(clone->aside || clone->send_all) ||
	    !ex->server->control.exists || ex->rejoin->markers.clone_half ||
	    RULE_OFF("clone-asks-source"))
		return true;
	if (!clone_source(ex, clone->host, sizeof(clone->host), clone->port,
	    sizeof(clone->port)))
		return false;
	clone->source_id = ex->order.source_id;
	number = member_address_number(ex->server,
	    state_member(&ex->local->state, clone->source_id));
	if (number[0] != '\0')
		snprintf(clone->host, sizeof(clone->host), "%s", number);
	return true;
}

static bool
tries_repository(const struct execute *ex)
{
	const struct state *state = &ex->local->state;
	const struct rejoin_part *part = ex->rejoin;
	const bool has_old_data = ex->order.kind != ORDER_CLONE &&
	    ex->server->control.exists && !part->markers.clone_half;

	return !part->clone.repository_failed && part->clone.attempt == 0 &&
	    clone_tries_repository(state, state_member(state,
	    local_self(ex->local)), part->clone.options.backup,
	    has_old_data && clone_may_be_last(ex));
}

static void
prepare(struct execute *ex)
{
	struct rejoin_part *part = ex->rejoin;
	const struct job *job;
	struct clone_work *clone;
	char errmsg[ERRMSG_MAX], password[WORK_PASSWORD_MAX];

	/* The coordinator brings it over the link; without it we wait. */
	if (execute_read_password(ex, password, errmsg) != 0) {
		execute_result(ex, ORDER_RUNNING,
		    "waiting for the replication password");
		return;
	}
	clone = execute_work_new(ex, TASK_PREPARE_CLONE, sizeof(*clone));
	memcpy(clone->password, password, sizeof(password));
	clone->major = ex->local->state.pg_major;
	clone->replace = part->clone.options.replace;
	clone->job_id = ex->order.job_id;
	clone->again = ex->order.kind != ORDER_CLONE;
	/* force-quorum may have dropped an upgrade that this node took part in. */
	clone->checks_programs = clone->again &&
	    ex->local->state.generation > 1 &&
	    ex->local->conf.bin_dir[0] != '\0';
	clone->system_identifier = ex->local->state.system_identifier;
	part->clone.from_repository = tries_repository(ex);
	/* There is a manifest only of what is sent as a whole, and a backup is
	 * put into an empty place. */
	clone->send_all = part->clone.whole || part->clone.options.verify ||
	    backup_is_wanted(ex);
	memcpy(clone->copy_program, ex->server->copy_program,
	    sizeof(clone->copy_program));
	job = state_job(&ex->local->state, ex->order.job_id);
	if (!clone->again && job != NULL)
		snprintf(clone->args, sizeof(clone->args), "%s", job->args);
	clone->whole = clone->again && part->markers.clone &&
	    !part->markers.clone_half;
	/* Half rewound, by an older program, it is of no use to anybody. */
	clone->aside = clone->again && !clone_may_be_last(ex) &&
	    !(part->markers.rewind && part->rewind.changed);
	if (!require_source(ex, clone)) {
		free(clone);
		return;
	}
	if (clone->again)
		archiver_fill_keep(ex, &clone->keep);
	execute_work(&clone->work, "prepare the clone", prepare_done);
}

/* ---- after ---- */

/* What came from a backup may be somebody else's. */
static void
finish_failed(struct execute *ex, const char *error, bool spoiled)
{
	struct child_result result = { 0 };

	if ((!ex->rejoin->clone.from_backup && !spoiled) ||
	    ex->rejoin->rewind.running) {
		clone_fail(ex, "clone", error);
		return;
	}
	snprintf(result.error, sizeof(result.error), "%s", error);
	copy_failed(ex, &result);
}

static void
finish_done(struct work *work)
{
	struct execute *ex = work->ex;
	struct work_look locate = { 0 };

	if (work->task.result != 0) {
		finish_failed(ex, work->task.errmsg,
		    ((struct finish_work *)work)->spoiled);
		return;
	}
	/* The host's own configuration may have replaced the copy's. */
	if (execute_perform(ex, TASK_LOCATE, &locate) != 0)
		log_warning("clone", "%s", locate.task.errmsg);
	guarded_forget_control(ex->server);
	ex->markers_known = false;
	ex->history.known = ex->rejoin->had_conflict = false;
	relapse_forget(ex);
	if (ex->rejoin->clone.step == CLONE_FINISH &&
	    ex->rejoin->clone.from_repository)
		snprintf(ex->server->backup_event,
		    sizeof(ex->server->backup_event), "%s was restored from a "
		    "backup, and replays the archive", ex->local->conf.node);
	ex->rejoin->clone.step = CLONE_DONE;
	if (ex->order.kind == ORDER_CLONE)
		execute_result(ex, ORDER_DONE, "%s", "");
}

/* Another manager, or an agent that does not report them, would mix both kinds. */
static bool
may_add_checksums(const struct state *state)
{
	struct window_record record;

	window_read_record(state, &record);
	return state->settings.add_checksums != ADD_CHECKSUMS_OFF &&
	    state_watched_members(state) == 0 &&
	    record.checksums.of_all != CHECKSUMS_UNREPORTED;
}

void
clone_finish(struct execute *ex, const char *name)
{
	struct ssn ssn = ssn_of_standby();
	struct work_look locate = { 0 };
	struct finish_work *finish;

	/* Only now is there a version to know, and its configuration. */
	if (execute_perform(ex, TASK_LOCATE, &locate) != 0) {
		clone_fail(ex, name, locate.task.errmsg);
		return;
	}
	finish = execute_work_new(ex, TASK_FINISH_COPY, sizeof(*finish));
	start_fill(&finish->work, &finish->files, ex->order.upstream_id, &ssn);
	/* Nobody is to go by what the directory was. */
	guarded_forget_control(ex->server);
	finish->conf = ex->local->conf;
	finish->cloned = ex->rejoin->clone.step == CLONE_FINISH;
	ex->checksums.error[0] = '\0';
	if (finish->cloned && may_add_checksums(&ex->local->state))
		finish->checksums = checksums_begin(ex);
	/* A renewal for a rewind may have been committed after the order. */
	finish->incarnation = ex->order.reclone != 0 ? ex->order.reclone :
	    finish->files.self_incarnation;
	finish->system_identifier = ex->local->state.system_identifier;
	execute_work(&finish->work, name, finish_done);
}

/* Before a failover came between, or by an earlier agent. */
static bool
is_made(const struct execute *ex)
{
	const struct rejoin_part *part = ex->rejoin;
	const struct member *self = state_member(&ex->local->state,
	    local_self(ex->local));

	return ex->order.kind == ORDER_CLONE && part->clone.step ==
	    CLONE_BEGIN && part->markers.clone && !part->markers.clone_half &&
	    self != NULL && part->markers.cloned == self->incarnation;
}

void
clone_turn(struct execute *ex)
{
	struct rejoin_part *part = ex->rejoin;
	uint64_t index = ex->order.kind == ORDER_CLONE ? ex->order.index :
	    ex->order.reclone;

	if (part->clone.step == CLONE_DONE && part->clone.index == index) {
		/* Report it again: a step that waits resets the result. */
		if (ex->order.kind == ORDER_CLONE)
			execute_result(ex, ORDER_DONE, "%s", "");
		return;
	}
	if (part->clone.index != index) {
		clone_forget(ex);
		part->clone.index = index;
		part->clone.begun = ex->local->now;
		read_options(ex);
	}
	if (monotime_before(ex->local->now, part->clone.retry_at))
		return;
	if (is_made(ex)) {
		part->clone.step = CLONE_DONE;
		execute_result(ex, ORDER_DONE, "%s", "");
		return;
	}
	if (part->clone.options.adopt) {
		adopt_begin(ex);
		return;
	}
	switch (part->clone.step) {
	case CLONE_BEGIN:
		prepare(ex);
		break;
	case CLONE_COPY:
		clone_start_copy(ex);
		break;
	case CLONE_COPYING:
		/* clone_command is the user's, and need not print anything. */
		if (!part->clone.from_backup || part->clone.from_repository)
			clone_stop_if_silent(ex, part->clone.done_bytes == 0);
		break;
	case CLONE_VERIFY:
		clone_start_verify(ex);
		break;
	case CLONE_FINISH:
		clone_finish(ex, "configure the cloned data directory");
		break;
	default:
		break;
	}
}

/* ---- taking it back, and being done with it ---- */

static void
remove_done(struct work *work)
{
	if (work->task.result != 0)
		log_error("clone", "%s", work->task.errmsg);
	work->ex->markers_known = false;
	guarded_forget_control(work->ex->server);
	if (work->task.kind == TASK_END_CLONE)
		guarded_read_control(work->ex->server);
}

void
rejoin_conclude(struct execute *ex, bool keep)
{
	const bool adopted = ex->rejoin->markers.adopt;
	struct end_work *end = execute_work_new(ex,
	    adopted ? TASK_END_ADOPTION : TASK_END_CLONE, sizeof(*end));

	end->major = ex->local->state.pg_major;
	end->keep = keep;
	if (adopted)
		adopt_fill_servers(ex, &end->servers);
	execute_work(&end->work, adopted ? "finish adoption" :
	    "finalize or undo the clone", remove_done);
}
