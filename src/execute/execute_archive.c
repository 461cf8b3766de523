/*
 * execute_archive.c - archive_command and restore_command of this node.
 *
 * When a standby is fed from the archive is core/archive.c's to say.  Must
 * never leave either command in force between a seal and the end of the
 * promotion that follows it.
 */
#include <stdio.h>
#include <string.h>

#include "archive_internal.h"
#include "core/archive.h"
#include "core/mutant.h"
#include "core/texts.h"
#include "lib/log.h"

#define RELOADS_RESTORE	14	/* before, restore_command takes a start */
#define SLOTS_EVERY_MS	1000

void
archive_forget(struct execute *ex)
{
	struct archive_part *part = ex->archive;

	memset(&part->slots, 0, sizeof(part->slots));
	part->tried_command = 0;
	part->run.moved = monotime_never();
	part->archiver.slot.at = (lsn_t){ 0 };
}

bool
archive_is_feeding(const struct execute *ex)
{
	return ex->archive->run.feeds;
}

void
archive_stop_feeding(struct execute *ex)
{
	ex->archive->run.feeds = false;
	ex->archive->run.moved = ex->local->now;
}

static bool
is_counted(const struct execute *ex)
{
	const struct state *state = &ex->local->state;
	const struct member *self = state_member(state, local_self(ex->local));
	const struct cover *cover = state_cover(state);

	return cover != NULL && self != NULL && cover_has(cover, self->id,
	    self->incarnation);
}

static void
fill_facts(const struct execute *ex, uint32_t timeline,
    struct archive_facts *f)
{
	const struct archive_run *run = &ex->archive->run;

	f->is_set = ex->local->state.settings.restore_command[0] != '\0';
	f->follows = ex->order.kind == ORDER_FOLLOW &&
	    raftio_kept_promise(ex->local->raftio) <= ex->order.epoch;
	f->feeds = run->feeds;
	f->counted = is_counted(ex);
	f->on_timeline = timeline == ex->order.timeline;
	f->detect_ms = ex->local->state.settings.detect_ms;
}

/* Before a start: where its WAL ends is in pg_control. */
static void
decide_start(struct execute *ex)
{
	const struct postgres_control *control = &ex->server->control;
	struct archive_facts facts = { .unfinished = control->backup_label };

	fill_facts(ex, control->timeline, &facts);
	ex->archive->run.feeds = archive_feeds(&facts);
}

/*
 * Whoever asks for WAL that is gone streams for a moment at every attempt;
 * that counts for nothing.
 */
static void
note_progress(struct archive_run *run, const struct report *report,
    monotime_t now)
{
	lsn_t end = lsn_max(report->receive_lsn, report->replay_lsn);

	if (!report->receiver_streaming)
		run->broken = now;
	if (end.value == run->end.value && !monotime_is_never(run->moved))
		return;
	run->end = end;
	run->moved = now;
}

/* Replay has been at the end of its WAL: not of what has come since. */
static void
doubt_end(struct execute *ex)
{
	ex->server->seal.has_parked = false;
	probe_forget_parked(ex->server->probe);
}

/* Returns the switchover or restart that is running, or NULL. */
static const struct job *
stopping_job(const struct state *state)
{
	const struct job *job = state_switching_job(state);

	return job != NULL ? job : state_running_job(state, JOB_RESTART);
}

/*
 * While a job keeps the primary stopped, no standby can stream.  That is no sign
 * that the primary has removed WAL which the standby needs.
 */
static bool
is_primary_stopped_by_job(const struct execute *ex)
{
	const struct job *job = stopping_job(&ex->local->state);

	return job != NULL && job->epoch == ex->order.epoch &&
	    job->step == JOB_STEP_STOP && !RULE_OFF("archive-primary-stopped");
}

bool
archive_turn(struct execute *ex, const struct report *report)
{
	struct archive_run *run = &ex->archive->run;
	struct archive_facts facts = { 0 };
	lsn_t before = run->end;
	bool fed = run->feeds;

	note_progress(run, report, ex->local->now);
	facts.streams = monotime_is_never(run->broken) || monotime_diff_ms(
	    ex->local->now, run->broken) >= ARCHIVE_STEADY_MS;
	if (facts.streams || is_primary_stopped_by_job(ex))
		run->moved = ex->local->now;
	facts.still_ms = monotime_diff_ms(ex->local->now, run->moved);
	fill_facts(ex, report->timeline, &facts);
	run->feeds = !report->replay_paused && archive_feeds(&facts);
	if (fed && !facts.streams && run->end.value != before.value)
		doubt_end(ex);
	if (!archive_is_due(ex))
		return false;
	if (run->feeds && !fed) {
		log_info("act", "%s no longer has the WAL that this node "
		    "needs; fetching it from the archive with restore_command",
		    state_name(ex->order.upstream_id, &ex->local->state));
		if (ex->server->pg.major < RELOADS_RESTORE) {
			guarded_stop(ex->server);
			return true;
		}
	}
	return false;
}

/* ---- what the files are to say ---- */

/* A PostgreSQL that is asked to stop waits until its archiver is through. */
static bool
is_to_stop(const struct execute *ex)
{
	const struct state *state = &ex->local->state;
	const struct job *job = stopping_job(state);

	/* A restore or an upgrade needs the primary's last WAL in the archive. */
	return archived_is_kept(state) && job != NULL &&
	    job != state_replacing_job(state) &&
	    (ex->order.kind == ORDER_PRIMARY || ex->order.kind == ORDER_STOP) &&
	    job->epoch == ex->order.epoch && job->step >= JOB_STEP_PREPARE &&
	    job->step <= JOB_STEP_STOP;
}

/* Of the cluster, or "" for now; false: it is the user's. */
static bool
archive_line(const struct execute *ex, const char **line)
{
	const char *wanted = ex->local->state.settings.archive_command;

	*line = ex->order.kind == ORDER_SEAL ||
	    ex->order.kind == ORDER_PROMOTE || is_to_stop(ex) ? "" : wanted;
	return wanted[0] != '\0';
}

/*
 * An upgraded standby begins on timeline 1 again.  Until it has left that, it
 * would fail on the previous version's history files in the archive.
 */
static bool
is_on_first_timeline(const struct execute *ex)
{
	return ex->local->state.upgrade.epoch != 0 &&
	    (ex->server->guarded ? ex->server->looked.timeline :
	    ex->server->control.timeline) <= 1;
}

/*
 * PostgreSQL follows the last of an unbroken series of history files.  In the user's
 * archive, those after the cluster's own are somebody else's.
 */
static const char *
restore_line(const struct execute *ex, uint32_t upstream_id,
    char line[RESTORE_LINE_SIZE])
{
	const struct state *state = &ex->local->state;

	if (upstream_id == 0 || ex->order.kind != ORDER_FOLLOW ||
	    !ex->archive->run.feeds || is_on_first_timeline(ex))
		return "";
	if (repository_is_set(state, 0) ||
	    state->settings.restore_command[0] == '\0')
		return state->settings.restore_command;
	snprintf(line, RESTORE_LINE_SIZE, "test %%f != %08X.history || exit 1; %s",
	    ex->order.timeline + 1, state->settings.restore_command);
	return line;
}

static uint64_t
lines_hash(const struct execute *ex, uint32_t upstream_id)
{
	char restore[RESTORE_LINE_SIZE];
	const char *line;
	uint64_t hash = archive_line(ex, &line) ? 2 : 1;

	hash += archived_is_kept(&ex->local->state) +
	    2U * repository_is_set(&ex->local->state, 0);
	return fnv_add_text(fnv_add_text(hash, line),
	    restore_line(ex, upstream_id, restore));
}

bool
archive_is_due(const struct execute *ex)
{
	return ex->in_force.sync.known && ex->in_force.lines_hash !=
	    lines_hash(ex, ex->in_force.upstream_id);
}

void
archive_fill(struct execute *ex, struct files *files, uint32_t upstream_id)
{
	char restore[RESTORE_LINE_SIZE];
	const char *line;

	if (!ex->server->guarded)
		decide_start(ex);
	else if (ex->order.kind != ORDER_FOLLOW || upstream_id == 0)
		ex->archive->run.feeds = false;
	files->archives = archive_line(ex, &line);
	snprintf(files->archive_command, sizeof(files->archive_command), "%s",
	    line);
	if (archived_is_kept(&ex->local->state))
		memcpy(files->archive_gate, ex->server->archive_program,
		    sizeof(files->archive_gate));
	files->archive_mode = repository_is_set(&ex->local->state, 0);
	snprintf(files->restore_command, sizeof(files->restore_command), "%s",
	    restore_line(ex, upstream_id, restore));
	files->lines_hash = lines_hash(ex, upstream_id);
}

/* ---- slots that were lost ---- */

static bool
has_member(const uint32_t *ids, uint32_t count, uint32_t id)
{
	uint32_t i;

	for (i = 0; i < count; i++)
		if (ids[i] == id)
			return true;
	return false;
}

static bool
streams(const struct report *report, uint32_t id)
{
	return report_stream_to(report, id, ANY_INCARNATION) != NULL;
}

/* That a member lacks WAL is said until it streams again. */
static void
remember_lost(struct archive_run *run, const struct report *report)
{
	uint32_t i, kept = 0;

	for (i = 0; i < run->lost_count; i++)
		if (!streams(report, run->lost[i]))
			run->lost[kept++] = run->lost[i];
	run->lost_count = kept;
	for (i = 0; i < report->lost_slot_count; i++)
		if (run->lost_count < LOST_SLOTS_MAX && !has_member(run->lost,
		    run->lost_count, report->lost_slots[i]) &&
		    !streams(report, report->lost_slots[i]))
			run->lost[run->lost_count++] = report->lost_slots[i];
}

/*
 * A lost slot is made anew at once, so that it holds back what comes from now
 * on, where the archive may have the rest or a copy is to be made anyway.
 */
bool
archive_slots_due(struct execute *ex)
{
	const struct state *state = &ex->local->state;
	const bool archived = state->settings.restore_command[0] != '\0';
	struct archive_run *run = &ex->archive->run;
	struct report report;
	bool wanted = archived, due = false;
	uint32_t i;

	for (i = 0; i < state->member_count; i++)
		wanted |= state->members[i].reclone != 0;
	if (!archived)
		run->lost_count = 0;
	if (!wanted)
		return false;
	memset(&report, 0, sizeof(report));
	probe_fill_report(ex->server->probe, ex->local->now, &report);
	if (archived)
		remember_lost(run, &report);
	for (i = 0; i < state->member_count; i++)
		due |= (archived || state->members[i].reclone != 0) &&
		    has_member(report.lost_slots, report.lost_slot_count,
		    state->members[i].id);
	return due && (monotime_is_never(run->slots_made) ||
	    monotime_diff_ms(ex->local->now, run->slots_made) >=
	    SLOTS_EVERY_MS);
}

void
archive_fill_report(const struct execute *ex, struct report *report)
{
	const struct archive_run *run = &ex->archive->run;
	const struct server *server = ex->server;
	uint32_t i;

	report->more.archive = ex->archive->archiver.report;
	/* A copy that is not consistent yet answers nobody; a primary replays
	 * nothing, and has a hundred children to look at in vain. */
	if (server->guarded && report->pg_role != PG_ROLE_PRIMARY &&
	    !lsn_is_known(report->replay_lsn)) {
		struct postmaster_look ask = {
		    .segment_bytes = server->control.segment_bytes };

		(void)execute_ask_postmaster(ex, TASK_READ_REPLAYED, &ask);
		report->replay_lsn = ask.replayed;
	}
	if (report->pg_role != PG_ROLE_PRIMARY)
		return;
	for (i = 0; i < run->lost_count; i++)
		if (report->lost_slot_count < LOST_SLOTS_MAX &&
		    !has_member(report->lost_slots, report->lost_slot_count,
		    run->lost[i]))
			report->lost_slots[report->lost_slot_count++] =
			    run->lost[i];
}
