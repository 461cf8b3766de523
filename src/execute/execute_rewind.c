/*
 * execute_rewind.c - mending a data directory that has left the chain.
 *
 * What a rewind changes is fetched before anything is overwritten, so that the
 * directory is what it was for as long as its source is needed.  Then it is put
 * in place, which may be broken off and gone on with at any time.  A marker
 * outside PGDATA stands from before the first until after the second.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "execute_internal.h"
#include "file.h"
#include "log.h"
#include "password.h"
#include "postgres_others.h"
#include "postgres_stage.h"
#include "progress.h"
#include "stage.h"

#define REWIND_AGAIN_MS	2000
#define ROOM_AGAIN_MS	30000	/* after the disk was full */
#define REWIND_ERRORS	5	/* in a row, with a source that answers */

bool
rewind_is_hopeless(const struct execute *ex)
{
	/* The directory is what it was, and of use in any other order. */
	return ex->order.kind == ORDER_FOLLOW &&
	    ex->rewind.errors >= REWIND_ERRORS;
}

/* ---- what has become of it? ---- */

/* The marker's second line is what the directory looked like. */
static bool
is_as_before(struct work *work, const char *marker)
{
	char look[POSTGRES_LOOK_MAX], others[CONF_PATH_MAX];
	const char *before = strchr(marker, '\n');

	return postgres_look_of(&work->pg, look, others, work->errmsg) == 0 &&
	    before != NULL && strncmp(before + 1, look, strlen(look)) == 0 &&
	    strcmp(before + 1 + strlen(look), "\n") == 0;
}

/* Half of what is put in place is gone on with when it is asked again. */
static bool
may_go_on(void *arg)
{
	const struct execute *ex = arg;

	return !__atomic_load_n(&ex->shutting_down, __ATOMIC_RELAXED);
}

static int
judge_run(struct work *work)
{
	char text[2 * POSTGRES_LOOK_MAX];
	int whole;

	if (postgres_end_copiers(&work->pg, work->errmsg) != 0 ||
	    file_read_text(work->path, text, sizeof(text),
	    work->errmsg) != 0)
		return -1;
	whole = stage_is_whole(work->pg.data_dir, work->errmsg);
	if (whole < 0)
		return -1;
	work->whole = whole == 1;
	if (work->whole)
		return stage_put_in_place(work->pg.data_dir, may_go_on,
		    work->ex, work->errmsg);
	if (strstr(text, STAGE_MARK) == NULL && !is_as_before(work, text)) {
		work->changed = true;
		return 0;
	}
	return stage_forget(work->pg.data_dir, work->errmsg) != 0 ? -1 :
	    execute_remove_marker(work);
}

static void
judged(struct work *work)
{
	struct execute *ex = work->ex;
	const char *error = ex->rewind.error;

	ex->markers_known = false;
	ex->rewind.judged = work->changed;
	ex->rewind.changed = work->changed;
	if (work->changed) {
		log_warning("rejoin", "the rewind that broke off had begun to "
		    "write%s%s", work->errmsg[0] != '\0' ? ", or may have: " :
		    "", work->errmsg);
		return;
	}
	if (work->result == 0 && work->whole) {
		log_info("rejoin", "rewound");
		ex->rewind.errors = 0;
		clone_finish(ex, "rewind", "rewind: finish");
		return;
	}
	ex->rewind.ended = ex->local->now;
	if (work->result != 0)
		execute_result(ex, ORDER_RUNNING, "%s: %.200s", work->whole ?
		    "what was fetched for its rewind is not in place yet" :
		    "a rewind that broke off is still in the way",
		    work->errmsg);
	else
		execute_result(ex, ORDER_RUNNING, "pg_rewind: %.120s; nothing "
		    "was changed, it is tried again", error[0] != '\0' ?
		    error : "it was interrupted");
}

static bool
is_too_early(const struct execute *ex)
{
	bool full = strstr(ex->rewind.error, strerror(ENOSPC)) != NULL;

	return !monotime_is_never(ex->rewind.ended) && monotime_diff_ms(
	    ex->local->now, ex->rewind.ended) < (full ? ROOM_AGAIN_MS :
	    REWIND_AGAIN_MS);
}

/* Once it has ended, or broken off, in whatever life of the agent. */
static void
judge(struct execute *ex)
{
	struct work *work = execute_work_new(ex);

	if (work == NULL)
		return;
	/* Nobody is to go by what the directory was. */
	guarded_forget_control(ex->server);
	ex->history.known = false;
	execute_marker_path(ex, "rewind", work->path, sizeof(work->path));
	execute_work(work, "rewind: put in place", judge_run, judged);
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
	const char *said = strstr(result->error, "error: ");

	child_free(ex->clone.child);
	ex->clone.child = NULL;
	ex->rewinding = false;
	ex->busy = NULL;
	ex->local->now = monotime_now();
	said = said != NULL ? said + strlen("error: ") : result->error;
	snprintf(ex->rewind.error, sizeof(ex->rewind.error), "%.200s",
	    ex->clone.error[0] != '\0' ? ex->clone.error : said);
	if (result->exit_status > 0 && !is_absence(result->error))
		ex->rewind.errors++;
	ex->rewind.judged = false;
	ex->markers_known = false;
	judge(ex);
}

static void
rewind_line(void *arg, const char *line, bool is_error)
{
	struct execute *ex = arg;

	(void)is_error;
	if (strstr(line, "need to copy") != NULL)
		ex->rewind_copies = true;
	/* What it does next here: looks for the last common checkpoint, reads
	 * the target's files and WAL, has all on the disk. */
	ex->clone.syncing = strstr(line, "servers diverged") != NULL ||
	    strstr(line, "target") != NULL ||
	    strstr(line, PROGRESS_SYNCING) != NULL;
	ex->clone.heard = monotime_now();
	log_info("rejoin", "%s", line);
}

/* A source that hangs keeps its connection open. */
void
rewind_watch(struct execute *ex)
{
	struct clone_run *run = &ex->clone;
	int64_t limit_ms = clone_silence_ms(ex);

	if (!ex->rewinding || run->syncing ||
	    monotime_diff_ms(ex->local->now, run->heard) < limit_ms)
		return;
	snprintf(run->error, sizeof(run->error), "its source has sent nothing "
	    "for %lld s", (long long)limit_ms / 1000);
	run->heard = ex->local->now;
	child_stop(run->child);
}

static void
start_child(struct execute *ex)
{
	char host[ADDRESS_MAX_LEN + 1], port[16], errmsg[ERRMSG_MAX];

	if (!clone_source(ex, host, sizeof(host), port, sizeof(port)))
		return;
	if (postgres_rewind_child(&ex->server->pg, host, port,
	    ex->rewind.restores, &ex->clone.spec, errmsg) != 0 ||
	    postgres_stage_child(&ex->server->pg, ex->server->copy_program,
	    &ex->clone.spec, errmsg) != 0) {
		execute_result(ex, ORDER_FAILED, "rewind: %.200s", errmsg);
		return;
	}
	ex->rewind_copies = ex->clone.syncing = false;
	ex->clone.error[0] = '\0';
	ex->clone.heard = ex->local->now;
	ex->clone.source_id = ex->order.source_id;
	if (!clone_start_child(ex, rewind_line, rewound))
		return;
	ex->rewinding = true;
	ex->busy = "pg_rewind";
	ex->busy_since = ex->local->now;
}

/* ---- before: the WAL kept, the marker written ---- */

/*
 * Until its checkpoint after the promotion is over, the new primary has the
 * timeline before in pg_control, and pg_rewind would make this one end there.
 */
static int
ask_source(struct work *work)
{
	uint32_t timeline;

	if (postgres_source_timeline(&work->pg, work->host, work->port,
	    &timeline, work->errmsg) != 0) {
		work->unasked = true;
		return -1;
	}
	work->early = timeline != work->timeline;
	return 0;
}

static int
mark_run(struct work *work)
{
	char look[POSTGRES_LOOK_MAX], text[2 * POSTGRES_LOOK_MAX];

	if (postgres_write_passfile(&work->pg, work->password,
	    work->errmsg) != 0 || postgres_write_rewind_conf(&work->pg,
	    work->restore_command, work->errmsg) != 0)
		return -1;
	if (ask_source(work) != 0)
		return -1;
	if (work->early)
		return 0;
	postgres_tidy(&work->pg);
	if (postgres_look_of(&work->pg, look, work->like, work->errmsg) != 0)
		return -1;
	if (work->like[0] != '\0')
		return 0;
	if (!work->again)
		postgres_keep_wal(&work->pg, &work->divergence);
	snprintf(text, sizeof(text), STAGE_MARK "\n%s\n", look);
	return execute_make_marker(work, text);
}

static void
note_divergence(struct execute *ex, const struct postgres_divergence *d)
{
	if (!lsn_is_known(d->from) || d->to.value <= d->from.value)
		return;
	ex->rewind.count++;
	ex->rewind.bytes = d->to.value - d->from.value;
	ex->rewind.commits = d->commits;
	ex->rewind.counted = d->counted;
	if (d->kept[0] != '\0')
		log_warning("rejoin", "the WAL that is rewound is kept in "
		    "\"%s\"", d->kept);
	else
		log_warning("rejoin", "the WAL that is rewound is not kept: "
		    "%s", d->why_not);
}

static void
say_rewinding(struct execute *ex)
{
	char from[LSN_TEXT_MAX], to[LSN_TEXT_MAX];

	if (lsn_is_known(ex->found.fork))
		execute_result(ex, ORDER_RUNNING, "rewinding: its WAL ends at "
		    "%s, the cluster left that timeline at %s (%llu bytes "
		    "were never on the new primary)",
		    lsn_format(ex->end.end, from),
		    lsn_format(ex->found.fork, to), (unsigned long long)
		    (ex->end.end.value - ex->found.fork.value));
	else
		execute_result(ex, ORDER_RUNNING, "rewinding: its timeline %u "
		    "is none of the present primary's", ex->end.timeline);
}

/* Nothing was kept, marked or begun: it is asked again. */
static void
source_is_silent(struct execute *ex, const struct work *work)
{
	snprintf(ex->rewind.error, sizeof(ex->rewind.error), "%.200s",
	    work->errmsg);
	if (!is_absence(work->errmsg))
		ex->rewind.errors++;
	ex->rewind.ended = ex->local->now;
	if (!work->again)
		ex->rewind.kept.timeline = 0;
	execute_result(ex, ORDER_RUNNING, "before it is rewound, the timeline "
	    "of %s has to be known: %.120s", state_name(ex->order.source_id,
	    &ex->local->state), work->errmsg);
}

/* Copying what differs leaves it alone; the operator may rather move it. */
static void
cannot_pass(struct execute *ex, const char *directory)
{
	snprintf(ex->rewind.error, sizeof(ex->rewind.error), "it cannot be "
	    "rewound, because \"%.100s\" is not PostgreSQL's", directory);
	log_warning("rejoin", "%s", ex->rewind.error);
	ex->rewind.errors = REWIND_ERRORS;
}

static void
marked(struct work *work)
{
	struct execute *ex = work->ex;

	ex->markers_known = false;
	if (work->unasked) {
		source_is_silent(ex, work);
		return;
	}
	if (work->result != 0) {
		execute_result(ex, ORDER_FAILED, "rewind: %.200s",
		    work->errmsg);
		ex->rewind.ended = ex->local->now;
		return;
	}
	if (work->like[0] != '\0') {
		cannot_pass(ex, work->like);
		return;
	}
	if (work->early) {
		execute_result(ex, ORDER_RUNNING, "it is rewound as soon as "
		    "%s has written a checkpoint on its timeline",
		    state_name(ex->order.source_id, &ex->local->state));
		ex->rewind.ended = ex->local->now;
		if (!work->again)
			ex->rewind.kept.timeline = 0;
		return;
	}
	say_rewinding(ex);
	if (!work->again)
		note_divergence(ex, &work->divergence);
	ex->rewind.judged = ex->rewind.changed = false;
	ex->rewind.restores = postgres_rewind_restores(&work->pg,
	    work->restore_command);
	start_child(ex);
}

void
rewind_begin(struct execute *ex)
{
	struct work *work;

	if (is_too_early(ex))
		return;
	work = execute_work_new(ex);
	if (work == NULL)
		return;
	if (!clone_source(ex, work->host, sizeof(work->host), work->port,
	    sizeof(work->port))) {
		free(work);
		return;
	}
	work->timeline = ex->order.timeline;
	snprintf(work->restore_command, sizeof(work->restore_command), "%s",
	    ex->local->state.settings.restore_command);
	/* The same WAL is kept and counted once. */
	work->again = ex->rewind.kept.timeline == ex->end.timeline &&
	    ex->rewind.kept.end.value == ex->end.end.value;
	ex->rewind.kept = ex->end;
	work->divergence.timeline = ex->end.timeline;
	work->divergence.from = ex->found.fork;
	work->divergence.to = ex->end.end;
	work->divergence.segment_bytes =
	    ex->server->control.segment_bytes;
	execute_marker_path(ex, "rewind", work->path, sizeof(work->path));
	if (password_read(&ex->local->conf, work->password,
	    sizeof(work->password), work->errmsg) != 0) {
		execute_result(ex, ORDER_FAILED, "rewind: %.200s",
		    work->errmsg);
		free(work);
		return;
	}
	execute_work(work, "rewind: marker", mark_run, marked);
}
