/*
 * rejoin_progress.c - tracks the phase and the progress of a rejoin for the
 * report.  Nothing is decided by it.
 */
#include <string.h>

#include "rejoin_internal.h"

/* A standby that lacks no more than this has caught up. */
#define CAUGHT_UP_BYTES ((uint64_t)16 * 1024 * 1024)

void
rejoin_begin_phase(struct execute *ex, enum rejoin_phase phase)
{
	ex->rejoin->progress = (struct rejoin_progress){ .phase = phase,
		.since = local_clock(ex->local) };
	local_ask_turn(ex->local, TURN_REPORT);
}

bool
rejoin_note_line(struct execute *ex, const char *line)
{
	struct rejoin_progress *progress = &ex->rejoin->progress;
	const enum rejoin_phase phase = rejoin_phase_of_line(line);
	uint64_t done, total;

	if (phase != REJOINING_NONE)
		rejoin_begin_phase(ex, phase);
	if (!postgres_parse_progress(line, &done, &total))
		return false;
	progress->done_bytes = done;
	progress->total_bytes = total;
	return true;
}

/* Returns the LSN up to which the server has to replay. */
static lsn_t
replay_target(const struct execute *ex)
{
	const struct wal_check *wal = &ex->server->wal;

	return ex->in_force.upstream_id != 0 ?
	    lsn_max(wal->end.lsn, wal->primary_flush.lsn) :
	    wal->end.lsn;
}

static bool
has_caught_up(const struct execute *ex, const struct report *report)
{
	return report->pg_state == PG_RUNNING &&
	    (report->pg_role == PG_ROLE_PRIMARY || report->replay_paused ||
		ex->in_force.apply_delay_ms != 0 ||
		report->replay_lsn.value + CAUGHT_UP_BYTES >=
		    replay_target(ex).value);
}

/* Follows a server from its start until it has caught up for the first time. */
static void
follow_replay(const struct execute *ex, const struct report *report)
{
	const struct postgres_control *control = &ex->server->control;
	struct rejoin_progress *progress = &ex->rejoin->progress;
	const uint64_t at = report->replay_lsn.value;
	const uint64_t target = replay_target(ex).value;

	if (progress->caught_up || has_caught_up(ex, report)) {
		*progress = (struct rejoin_progress){ .caught_up = true };
		return;
	}
	if (control->exists && !control->shut_down && !control->backup_label &&
	    at < ex->server->wal.end.lsn.value)
		progress->phase = REJOINING_CRASH_RECOVERY;
	else if (control->backup_label ||
	    (at != 0 && at + CAUGHT_UP_BYTES < target))
		progress->phase = REJOINING_REPLAY;
	if (progress->replay_start == 0 &&
	    (at != 0 || monotime_is_never(progress->since))) {
		progress->replay_start = at;
		progress->since = ex->local->now;
	}
	progress->done_bytes = progress->total_bytes = 0;
	if (progress->replay_start == 0 || at < progress->replay_start ||
	    target < at)
		return;
	progress->done_bytes = at - progress->replay_start;
	progress->total_bytes = target - progress->replay_start;
}

void
rejoin_fill_progress(const struct execute *ex, struct report *report)
{
	struct rejoin_progress *progress = &ex->rejoin->progress;
	const bool replays = progress->caught_up ||
	    progress->phase >= REJOINING_CRASH_RECOVERY;

	/* A phase is over when its server, child process or task has ended. */
	if (ex->server->guarded ?
		!replays && progress->phase != REJOINING_NONE :
		replays || (ex->busy == NULL && !rejoin_has_child(ex)))
		memset(progress, 0, sizeof(*progress));
	if (ex->server->guarded)
		follow_replay(ex, report);
	if (progress->phase != REJOINING_NONE)
		report->more.rejoin = (struct report_rejoin){
			(uint8_t)progress->phase, progress->done_bytes,
			progress->total_bytes,
			record_elapsed_ms(ex->local->now, progress->since)
		};
}
