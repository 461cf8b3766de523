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

#include "core/mutant.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "execute/member_address.h"
#include "execute_archive.h"
#include "lib/log.h"
#include "lib/reason.h"
#include "postgres/disks.h"
#include "rejoin_internal.h"

#define REWIND_AGAIN_MS	2000
#define ROOM_AGAIN_MS	30000	/* when there was not enough room ... */
#define ROOM_LONGEST_MS	600000	/* ... and nothing has been freed since */
#define ROOM_FREED	524288	/* bytes; freeing this much ends the delay */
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
		if (doubt_holds(ex))
			server_note_cut_short(ex->server, "its files were "
			    "compared with the primary's, and now equal them");
		else
			log_info("rejoin", "rewound");
		part->rewind.errors = part->rewind.short_of_room = 0;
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
		execute_result(ex, ORDER_RUNNING, "rewind: %s; nothing was "
		    "changed, retrying", error[0] != '\0' ?
		    error : "interrupted");
}

static uint64_t
free_bytes(const struct execute *ex)
{
	struct report report;
	uint64_t sum = 0;
	unsigned i;

	memset(&report, 0, sizeof(report));
	disks_fill_report(&ex->server->disks, &report);
	for (i = 0; i < SPACE_COUNT; i++)
		sum += report.space[i].free_bytes;
	return sum;
}

/*
 * Working out the room may cost the source a checkpoint and a read of all its
 * files, so that is repeated ever more rarely until space is freed.
 */
static bool
is_too_early(const struct execute *ex)
{
	const struct rewind_run *run = &ex->rejoin->rewind;
	int64_t wait_ms = (int64_t)ROOM_AGAIN_MS * run->short_of_room;

	if (run->short_of_room == 0 ||
	    free_bytes(ex) > run->free_bytes + ROOM_FREED)
		wait_ms = REWIND_AGAIN_MS;
	/* The source was just promoted, and its commits may wait for this node. */
	if (run->source_is_early && monotime_diff_ms(ex->local->now,
	    ex->order_since) < REWIND_AGAIN_MS)
		wait_ms = REWIND_AGAIN_MS / 10;
	/* An attempt under an earlier order says nothing about this source. */
	return !monotime_is_never(run->ended) &&
	    monotime_diff_ms(run->ended, ex->order_since) >= 0 &&
	    monotime_diff_ms(ex->local->now, run->ended) <
	    (wait_ms < ROOM_LONGEST_MS ? wait_ms : ROOM_LONGEST_MS);
}

/* Once it has ended, or broken off, in whatever life of the agent. */
static void
judge(struct execute *ex)
{
	struct stage_work *stage = execute_work_new(ex, TASK_PLACE_STAGE,
	    sizeof(*stage));

	/* Nobody is to go by what the directory was. */
	guarded_forget_control(ex->server);
	ex->history.known = false;
	stage->stop = &ex->shutting_down;
	rejoin_begin_phase(ex, ex->rejoin->rewind.error[0] == '\0' ?
	    REJOINING_INSTALLING : REJOINING_NONE);
	execute_work(&stage->work, "install or discard the rewound files",
	    judged);
}

void
rewind_judge(struct execute *ex)
{
	if (!is_too_early(ex))
		judge(ex);
}

/* ---- the rewind itself ---- */

static void
rewound(void *arg, const struct child_result *result)
{
	struct execute *ex = arg;
	struct rejoin_part *part = ex->rejoin;

	clone_child_ended(ex);
	part->rewind.running = false;
	ex->busy = NULL;
	shorten_copy(part->rewind.error, sizeof(part->rewind.error),
	    result->ok ? "" : part->clone.error[0] != '\0' ? part->clone.error :
	    result->error);
	if (result->exit_status == COPY_EXIT_CORRUPT)
		ex->server->corrupt_source_id = part->clone.source_id;
	if (result->exit_status > 0 && !result->timed_out &&
	    !reason_may_pass(part->rewind.error))
		part->rewind.errors++;
	part->rewind.short_of_room = strstr(part->rewind.error,
	    strerror(ENOSPC)) != NULL ? part->rewind.short_of_room + 1 : 0;
	part->rewind.free_bytes = free_bytes(ex);
	part->rewind.judged = false;
	ex->markers_known = false;
	judge(ex);
}

static void
rewind_line(void *arg, const char *line, bool is_error)
{
	static const char error[] = "failover-copy: error: ";
	struct execute *ex = arg;
	struct rejoin_part *part = ex->rejoin;

	(void)is_error;
	part->clone.heard = local_clock(ex->local);
	if (!rejoin_note_line(ex, line))
		log_info("rejoin", "%s", line);
	if (text_starts(line, error))
		shorten_copy(part->clone.error, sizeof(part->clone.error),
		    line + strlen(error));
	part->rewind.copying = part->progress.phase >= REJOINING_COMPARING;
	/* These phases do not depend on the source, and may be silent. */
	part->clone.syncing = part->progress.phase == REJOINING_READING_WAL ||
	    part->progress.phase == REJOINING_SYNCING;
}

static void
start_child(struct execute *ex, const struct rewind_work *rewind)
{
	char errmsg[ERRMSG_MAX];
	/* The server at this very address has proved to be the primary. */
	const struct postgres_copy from = { .host = rewind->host,
	    .address = rewind->number, .port = rewind->port,
	    .compares = doubt_holds(ex) && !RULE_OFF("doubted-compared"),
	    .shared_end = plan_shared_end(ex),
	    .accepts_corrupt = ex->local->state.settings.copy_corrupt_pages };
	struct spawn spawn = { .kind = SPAWN_REWIND, .copy = &from,
	    .source_id = rewind->source_id,
	    .staged = !RULE_OFF("rewind-fetched-first"),
	    .line = rewind_line, .done = rewound };

	if (rewind->source_id != ex->order.source_id)
		return;
	ex->rejoin->rewind.copying = false;
	if (clone_spawn(ex, &spawn, errmsg) != 0) {
		execute_result(ex, ORDER_FAILED, "rewind: %s", errmsg);
		return;
	}
	ex->rejoin->rewind.running = true;
	ex->busy = "rewind";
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

	if (doubt_holds(ex))
		execute_result(ex, ORDER_RUNNING, "comparing its files with the "
		    "primary's, because %s", ex->server->files.reason);
	else if (lsn_is_known(part->found.fork))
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
	if (!reason_may_pass(errmsg))
		part->rewind.errors++;
	part->rewind.ended = ex->local->now;
	if (!rewind->again)
		part->rewind.kept.timeline = 0;
	execute_result(ex, ORDER_RUNNING, "cannot rewind until the timeline of "
	    "%s is known: %s", state_name(ex->order.source_id,
	    &ex->local->state), errmsg);
}

static void
marked(struct work *work)
{
	const struct rewind_work *rewind = (struct rewind_work *)work;
	struct execute *ex = work->ex;
	struct rejoin_part *part = ex->rejoin;

	ex->markers_known = false;
	archiver_kept(ex, &rewind->keep);
	guarded_take_verdict(ex->server, &rewind->verdict);
	part->rewind.source_is_early = rewind->early;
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
	if (rewind->early) {
		execute_result(ex, ORDER_RUNNING, "waiting to rewind until %s "
		    "is on the cluster's timeline",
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
	start_child(ex, rewind);
}

void
rewind_begin(struct execute *ex)
{
	struct rejoin_part *part = ex->rejoin;
	struct rewind_work *rewind;
	char errmsg[ERRMSG_MAX];

	if (is_too_early(ex))
		return;
	rewind = execute_work_new(ex, TASK_PREPARE_REWIND, sizeof(*rewind));
	if (!clone_source(ex, rewind->host, sizeof(rewind->host), rewind->port,
	    sizeof(rewind->port))) {
		free(rewind);
		return;
	}
	rewind->source_id = ex->order.source_id;
	shorten_copy(rewind->number, sizeof(rewind->number),
	    member_address_number(ex->server, state_member(&ex->local->state,
	    rewind->source_id)));
	rewind->timeline = ex->order.timeline;
	rewind->has_just_ended = guarded_has_just_ended(ex->server);
	rewind->verdict = ex->server->files;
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
	rejoin_begin_phase(ex, REJOINING_PREPARING);
	execute_work(&rewind->work, "prepare the rewind", marked);
}
