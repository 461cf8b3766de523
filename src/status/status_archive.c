/*
 * status_archive.c - the WAL archive in `status`: how far it is complete, which
 * files are overdue, and where it has gaps.
 *
 * A stalled PostgreSQL archiver is detected by `check`, not here.
 */
#include <stdio.h>

#include "core/liveness.h"
#include "execute/archiver.h"
#include "execute/server.h"
#include "lib/clock.h"
#include "status_internal.h"

/*
 * Delay before warning: some WAL files are briefly overdue after every
 * failover.
 */
#define OVERDUE_MS   20000
#define HOLE_WARN_US INT64_C(86400000000)

/* Returns a data node that is not reporting, or NULL if all are. */
static const struct member *
absent_member(const struct status *s)
{
	const struct member *member;
	uint32_t i;

	for (i = 0; i < s->state->member_count; i++) {
		member = &s->state->members[i];
		if (member->has_data && member->phase == MEMBER_READY &&
		    liveness_of(s->state, s->view, member->id, s->local->now) !=
			LIVENESS_FRESH)
			return member;
	}
	return NULL;
}

static void
warn_of_overdue(struct status *s, const struct archive_gaps *overdue)
{
	const uint32_t pusher_id = s->state->archived.pusher_id;
	const struct hearing *pusher = view_of(s->view, pusher_id);
	const struct member *absent = absent_member(s);
	const uint64_t count = archived_file_count(overdue);
	char name[WAL_NAME_MAX], what[96];

	wal_name(overdue->list[0].wal, overdue->segment_bytes, name);
	if (count == 1)
		snprintf(what, sizeof(what), "the WAL archive is missing %s",
		    name);
	else
		snprintf(what, sizeof(what),
		    "the WAL archive is missing %llu files, starting at %s",
		    (unsigned long long)count, name);
	if (pusher != NULL && pusher->report.more.archive.push_error[0] != '\0')
		status_warn(s, FINDING_archive_overdue,
		    "%s; archive_command fails on %s: %s", what,
		    state_name(pusher_id, s->state),
		    pusher->report.more.archive.push_error);
	else if (pusher != NULL &&
	    pusher->report.more.archive.offer.timeline != 0)
		status_warn(s, FINDING_archive_overdue,
		    "%s; archive_command is slow or hangs on %s", what,
		    state_name(pusher_id, s->state));
	else if (absent != NULL)
		status_warn(s, FINDING_archive_overdue,
		    "%s; only %s may have that WAL, and it is not reporting",
		    what, absent->name);
	else
		status_warn_run(s, FINDING_archive_overdue,
		    "failoverctl events", "%s", what);
}

static json_t *
holes_json(struct status *s)
{
	const struct archived *archived = &s->state->archived;
	const uint32_t bytes = archived->segment_bytes;
	char first[WAL_NAME_MAX], last[WAL_NAME_MAX];
	const struct archived_range *range;
	json_t *holes = json_array();
	uint32_t i;

	for (i = archived->count; i-- > 0;) {
		range = &archived->ranges[i];
		if (range->lost_us == 0)
			continue;
		wal_name(range->wal, bytes, first);
		wal_name(wal_last_file(range->wal, bytes), bytes, last);
		json_array_insert_new(holes, 0,
		    json_pack("{s:s,s:s,s:f}", "first", first, "last", last,
			"time", (double)range->lost_us / 1e6));
		if (clock_wall_us() - range->lost_us >= HOLE_WARN_US)
			continue;
		/* A gap that grows stays the same finding. */
		status_warn_about(s, FINDING_archive_gap, first,
		    "the WAL archive has a gap that ends with %s: older "
		    "backups cannot be recovered past it, so take a new backup",
		    last);
	}
	return holes;
}

/*
 * Returns the LSN up to which the archive is complete, which is the start of
 * the first missing segment.
 */
static json_t *
complete_json(const struct state *state)
{
	struct archive_gaps lacking;
	char lsn[LSN_TEXT_MAX];
	uint32_t i;

	archived_missing(state, &lacking);
	for (i = 0; i < lacking.count; i++)
		if (!wal_is_history(lacking.list[i].wal))
			return json_string(lsn_format(lacking.list[i].wal.from,
			    lsn));
	return json_null();
}

json_t *
status_archive_json(struct status *s)
{
	const struct archive_gaps *overdue;
	int64_t still_ms;

	if (s->state->settings.archive_command[0] == '\0')
		return json_null();
	if (!archived_is_kept(s->state)) {
		status_warn(s, FINDING_archive_untracked,
		    "a failover may leave a gap in the WAL archive until every "
		    "member is reachable and runs this version of failoverd");
		return json_null();
	}
	overdue = archiver_overdue(s->parts->server->execute, &still_ms);
	if (still_ms >= OVERDUE_MS && !s->stale)
		warn_of_overdue(s, overdue);
	return json_pack("{s:o,s:I,s:o}", "lsn", complete_json(s->state),
	    "overdue", (json_int_t)archived_file_count(overdue), "holes",
	    holes_json(s));
}
