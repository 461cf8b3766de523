/*
 * execute_rewind.c - mending a data directory that has left the chain.
 *
 * What a rewind changes is fetched before anything is overwritten, so that the
 * directory is what it was for as long as its source is needed.  Then it is put
 * in place, which may be broken off and gone on with at any time.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../archive/execute_archive.h"
#include "core/mutant.h"
#include "core/shorten.h"
#include "lib/log.h"
#include "lib/progress.h"
#include "rejoin_internal.h"

#define REWIND_AGAIN_MS	2000
#define ROOM_AGAIN_MS	30000	/* after the disk was full */
#define REWIND_ERRORS	5	/* in a row, with a source that answers */

bool
rewind_is_hopeless(const struct execute *ex)
{
	/* The directory is what it was, and of use in any other order. */
	return ex->order.kind == ORDER_FOLLOW &&
	    ex->rejoin->rewind.errors >= REWIND_ERRORS;
}

/* ---- what has become of it? ---- */

static void
judged(struct work *work)
{
	const struct stage_work *stage = (struct stage_work *)work;
	struct execute *ex = work->ex;
	struct rejoin_part *part = ex->rejoin;
	const char *error = part->rewind.error;

	ex->markers_known = false;
	part->rewind.judged = stage->changed;
	part->rewind.changed = stage->changed;
	if (stage->changed) {
		log_warning("rejoin", "the interrupted rewind had already "
		    "modified the data directory%s%s",
		    work->task.errmsg[0] != '\0' ?
		    ", or may have done so: " : "", work->task.errmsg);
		return;
	}
	if (work->task.result == 0 && stage->whole) {
		log_info("rejoin", "rewound");
		part->rewind.errors = 0;
		part->rewind.done = part->rewind.kept;
		clone_finish(ex, "configure the rewound data directory");
		return;
	}
	part->rewind.ended = ex->local->now;
	if (work->task.result != 0)
		execute_result(ex, ORDER_RUNNING, "%s: %s", stage->whole ?
		    "could not install the data fetched for the rewind" :
		    "could not clean up after an interrupted rewind",
		    work->task.errmsg);
	else
		execute_result(ex, ORDER_RUNNING, "pg_rewind: %s; nothing was "
		    "changed, retrying", error[0] != '\0' ?
		    error : "interrupted");
}

static bool
is_too_early(const struct execute *ex)
{
	const struct rejoin_part *part = ex->rejoin;
	bool full = strstr(part->rewind.error, strerror(ENOSPC)) != NULL;

	return !monotime_is_never(part->rewind.ended) && monotime_diff_ms(
	    ex->local->now, part->rewind.ended) < (full ? ROOM_AGAIN_MS :
	    REWIND_AGAIN_MS);
}

/* Once it has ended, or broken off, in whatever life of the agent. */
static void
judge(struct execute *ex)
{
	struct stage_work *stage = execute_work_new(ex, TASK_PLACE_STAGE,
	    sizeof(*stage));

	if (stage == NULL)
		return;
	/* Nobody is to go by what the directory was. */
	guarded_forget_control(ex->server);
	ex->history.known = false;
	stage->stop = &ex->shutting_down;
	execute_work(&stage->work, "install or discard the rewound files",
	    judged);
}

void
rewind_judge(struct execute *ex)
{
	if (!is_too_early(ex))
		judge(ex);
}

/* ---- pg_rewind ---- */

static bool
is_absence(const char *error)
{
	return strstr(error, "connection to server") != NULL ||
	    strstr(error, "could not connect") != NULL ||
	    strstr(error, "connection slots are reserved") != NULL ||
	    strstr(error, "too many c") != NULL ||
	    strstr(error, "max_wal_senders") != NULL ||
	    strstr(error, "Is the server running") != NULL ||
	    strstr(error, "server closed the connection") != NULL ||
	    strstr(error, "terminating connection") != NULL ||
	    strstr(error, "did not end within") != NULL ||
	    strstr(error, strerror(ENOSPC)) != NULL ||
	    strstr(error, "the database system is") != NULL;
}

static void
rewound(void *arg, const struct child_result *result)
{
	struct execute *ex = arg;
	struct rejoin_part *part = ex->rejoin;
	const char *said = strstr(result->error, "error: ");

	clone_child_ended(ex);
	part->rewind.running = false;
	ex->busy = NULL;
	said = said != NULL ? said + strlen("error: ") : result->error;
	shorten_copy(part->rewind.error, sizeof(part->rewind.error),
	    part->clone.error[0] != '\0' ? part->clone.error : said);
	if (result->exit_status > 0 && !is_absence(result->error))
		part->rewind.errors++;
	part->rewind.judged = false;
	ex->markers_known = false;
	judge(ex);
}

static void
rewind_line(void *arg, const char *line, bool is_error)
{
	struct execute *ex = arg;
	struct rejoin_part *part = ex->rejoin;

	(void)is_error;
	log_info("rejoin", "%s", line);
	part->clone.heard = local_clock(ex->local);
	/* A warning of the server says nothing about the progress. */
	if (strncmp(line, "WARNING: ", 9) == 0 ||
	    strncmp(line, "DETAIL: ", 8) == 0 || strncmp(line, "HINT: ", 6) == 0)
		return;
	if (strstr(line, "need to copy") != NULL)
		part->rewind.copying = true;
	/* What it does next here: looks for the last common checkpoint, reads
	 * the target's files and WAL, has all on the disk. */
	part->clone.syncing = strstr(line, "servers diverged") != NULL ||
	    strstr(line, "target") != NULL ||
	    strstr(line, PROGRESS_SYNCING) != NULL;
}

/* A source that hangs keeps its connection open. */
void
rewind_watch(struct execute *ex)
{
	struct clone_run *run = &ex->rejoin->clone;
	int64_t limit_ms = clone_silence_ms(ex);

	if (!ex->rejoin->rewind.running || run->syncing ||
	    monotime_diff_ms(ex->local->now, run->heard) < limit_ms)
		return;
	snprintf(run->error, sizeof(run->error), "the source has sent nothing "
	    "for %lld s", (long long)limit_ms / 1000);
	run->heard = ex->local->now;
	clone_stop_child(ex);
}

static void
start_child(struct execute *ex, bool restores)
{
	char host[ADDRESS_MAX_LEN + 1], port[16], errmsg[ERRMSG_MAX];
	const struct postgres_copy from = { .host = host, .port = port };
	struct spawn spawn = { .kind = SPAWN_REWIND, .copy = &from,
	    .source_id = ex->order.source_id, .restores = restores,
	    .staged = !RULE_OFF("rewind-fetched-first"),
	    .line = rewind_line, .done = rewound };

	if (!clone_source(ex, host, sizeof(host), port, sizeof(port)))
		return;
	ex->rejoin->rewind.copying = false;
	if (clone_spawn(ex, &spawn, errmsg) != 0) {
		execute_result(ex, ORDER_FAILED, "rewind: %s", errmsg);
		return;
	}
	ex->rejoin->rewind.running = true;
	ex->busy = "pg_rewind";
	ex->busy_since = ex->local->now;
}

/* ---- before it ---- */

static void
note_divergence(struct execute *ex, const struct postgres_divergence *d)
{
	struct rejoin_part *part = ex->rejoin;

	if (!lsn_is_known(d->from) || d->to.value <= d->from.value)
		return;
	part->rewind.count++;
	part->rewind.diverged_us = local_wall_us(ex->local);
	part->rewind.bytes = d->to.value - d->from.value;
	part->rewind.commits = d->commits;
	part->rewind.counted = d->counted;
	if (d->kept[0] != '\0')
		log_warning("rejoin", "the diverged WAL is saved in \"%s\"",
		    d->kept);
	else
		log_warning("rejoin", "could not save the diverged WAL: %s",
		    d->why_not);
}

static void
say_rewinding(struct execute *ex)
{
	struct rejoin_part *part = ex->rejoin;
	char from[LSN_TEXT_MAX], to[LSN_TEXT_MAX];

	if (lsn_is_known(part->found.fork))
		execute_result(ex, ORDER_RUNNING, "rewinding: the local WAL "
		    "ends at %s, but the cluster left that timeline at %s "
		    "(%llu bytes never reached the new primary)",
		    lsn_format(part->end.end, from),
		    lsn_format(part->found.fork, to), (unsigned long long)
		    (part->end.end.value - part->found.fork.value));
	else
		execute_result(ex, ORDER_RUNNING, "rewinding: timeline %u is "
		    "not in the current primary's history", part->end.timeline);
}

/* Nothing was kept, marked or begun: it is asked again. */
static void
source_is_silent(struct execute *ex, const struct rewind_work *rewind)
{
	struct rejoin_part *part = ex->rejoin;
	const char *errmsg = rewind->work.task.errmsg;

	shorten_copy(part->rewind.error, sizeof(part->rewind.error), errmsg);
	if (!is_absence(errmsg))
		part->rewind.errors++;
	part->rewind.ended = ex->local->now;
	if (!rewind->again)
		part->rewind.kept.timeline = 0;
	execute_result(ex, ORDER_RUNNING, "cannot rewind until the timeline of "
	    "%s is known: %s", state_name(ex->order.source_id,
	    &ex->local->state), errmsg);
}

/* Copying what differs leaves it alone; the operator may rather move it. */
static void
cannot_pass(struct execute *ex, const char *directory)
{
	struct rejoin_part *part = ex->rejoin;

	shorten_format(part->rewind.error, sizeof(part->rewind.error),
	    "cannot rewind because \"%s\" does not belong to PostgreSQL",
	    directory);
	log_warning("rejoin", "%s", part->rewind.error);
	part->rewind.errors = REWIND_ERRORS;
}

static void
marked(struct work *work)
{
	const struct rewind_work *rewind = (struct rewind_work *)work;
	struct execute *ex = work->ex;
	struct rejoin_part *part = ex->rejoin;

	ex->markers_known = false;
	archiver_kept(ex, &rewind->keep);
	if (rewind->unasked) {
		source_is_silent(ex, rewind);
		return;
	}
	if (work->task.result != 0) {
		execute_result(ex, ORDER_FAILED, "rewind: %s",
		    work->task.errmsg);
		part->rewind.ended = ex->local->now;
		return;
	}
	if (rewind->foreign[0] != '\0') {
		cannot_pass(ex, rewind->foreign);
		return;
	}
	if (rewind->early) {
		execute_result(ex, ORDER_RUNNING, "waiting to rewind until %s "
		    "has written a checkpoint on its timeline",
		    state_name(ex->order.source_id, &ex->local->state));
		part->rewind.ended = ex->local->now;
		if (!rewind->again)
			part->rewind.kept.timeline = 0;
		return;
	}
	say_rewinding(ex);
	if (!rewind->again)
		note_divergence(ex, &rewind->divergence);
	part->rewind.judged = part->rewind.changed = false;
	start_child(ex, postgres_rewind_restores(&work->pg,
	    rewind->restore_command));
}

/*
 * Before version 16 pg_rewind takes the timeline of its target from the last
 * checkpoint.  It then finds nothing to do for a primary that crashed right after
 * its promotion, if the cluster went on from the timeline before.
 */
static bool
gives_up_unchanged(struct execute *ex)
{
	struct rejoin_part *part = ex->rejoin;
	struct rewind_run *run = &part->rewind;

	if (run->done.timeline != part->end.timeline ||
	    run->done.end.value != part->end.end.value)
		return false;
	run->done.timeline = 0;
	snprintf(run->error, sizeof(run->error), "pg_rewind reported success, "
	    "but did not remove the diverged WAL");
	log_warning("rejoin", "%s", run->error);
	run->errors = REWIND_ERRORS;
	execute_again(ex, 0);
	return true;
}

void
rewind_begin(struct execute *ex)
{
	struct rejoin_part *part = ex->rejoin;
	struct rewind_work *rewind;
	char errmsg[ERRMSG_MAX];

	if (is_too_early(ex) || gives_up_unchanged(ex))
		return;
	rewind = execute_work_new(ex, TASK_PREPARE_REWIND, sizeof(*rewind));
	if (rewind == NULL)
		return;
	if (!clone_source(ex, rewind->host, sizeof(rewind->host), rewind->port,
	    sizeof(rewind->port))) {
		free(rewind);
		return;
	}
	rewind->source_id = ex->order.source_id;
	rewind->timeline = ex->order.timeline;
	snprintf(rewind->restore_command, sizeof(rewind->restore_command), "%s",
	    ex->local->state.settings.restore_command);
	/* The same WAL is kept and counted once. */
	rewind->again = part->rewind.kept.timeline == part->end.timeline &&
	    part->rewind.kept.end.value == part->end.end.value;
	part->rewind.kept = part->end;
	rewind->divergence.timeline = part->end.timeline;
	rewind->divergence.from = part->found.fork;
	rewind->divergence.to = part->end.end;
	rewind->divergence.segment_bytes = ex->server->control.segment_bytes;
	archiver_fill_keep(ex, &rewind->keep);
	if (execute_read_password(ex, rewind->password, errmsg) != 0) {
		execute_result(ex, ORDER_FAILED, "rewind: %s", errmsg);
		free(rewind);
		return;
	}
	execute_work(&rewind->work, "prepare the rewind", marked);
}
