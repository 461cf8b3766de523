/*
 * wal_scan.c - searches the archive for a time, a transaction, a restore point
 * and the commit at which a recovery should stop.
 *
 * Each segment has to be fetched, so times and transactions are found by
 * bisection.  Segments are numbered by their LSN, whatever their timeline.
 */
#include "wal_scan.h"

#include <stdlib.h>
#include <string.h>

#include "core/mutant.h"

/*
 * This much WAL is searched backwards to see whether an open transaction is a
 * DROP DATABASE.
 */
#define LOOK_BACK_BYTES (UINT64_C(256) * 1024 * 1024)

enum verdict {
	GO_ON,
	FOUND,
	ABSENT
};

struct wal_search {
	const struct wal_span *span;
	/* segment size; range of segment numbers */
	uint64_t bytes, first, end;
	struct wal_events events; /* events of the last segment read */
	/* target time, or 0 to search for xid */
	int64_t time_us;
	uint32_t xid;
	struct wal_event found;
};

static struct wal_search
scan_begin(const struct wal_span *span)
{
	const uint64_t bytes = span->branch->catalog->segments.segment_bytes;
	const uint64_t first = span->from.value / bytes;

	return (struct wal_search){ .span = span,
		.bytes = bytes,
		.first = first,
		.end = span->from.value >= span->to.value ?
		    first :
		    (span->to.value + bytes - 1) / bytes };
}

static int
scan_end(struct wal_search *scan, int verdict, struct wal_event *found)
{
	free(scan->events.list);
	*found = verdict == FOUND ? scan->found : (struct wal_event){ 0 };
	return verdict < 0 ? -1 : verdict == FOUND;
}

static struct wal_span
segment_span(const struct wal_search *scan, uint64_t segment)
{
	struct wal_span part = *scan->span;

	if (segment > scan->first)
		part.from.value = segment * scan->bytes;
	if (segment + 1 < scan->end)
		part.to.value = (segment + 1) * scan->bytes;
	return part;
}

static int
read_events(struct wal_search *scan, uint64_t segment)
{
	const struct wal_span part = segment_span(scan, segment);

	return wal_events_read(&part, &scan->events);
}

/*
 * Calls judge for each event, going forward or backward from the start of a
 * segment, until it reaches a verdict.
 */
static int
walk(struct wal_search *scan, uint64_t segment, bool forward,
    enum verdict (*judge)(const struct wal_search *, const struct wal_event *))
{
	const struct wal_events *events = &scan->events;
	const struct wal_event *event;
	enum verdict verdict = GO_ON;

	while (verdict == GO_ON &&
	    segment != (forward ? scan->end : scan->first)) {
		const bool whole = read_events(scan,
				       forward ? segment++ : --segment) == 0;

		for (size_t i = 0; i < events->count && verdict == GO_ON; i++) {
			event =
			    &events->list[forward ? i : events->count - 1 - i];
			verdict = judge(scan, event);
			scan->found = *event;
		}
		if (!whole && (!forward || verdict == GO_ON))
			return -1;
	}
	return (int)verdict;
}

/* ---- times and transactions ---- */

static bool
is_late(const struct wal_search *scan, const struct wal_event *event)
{
	return scan->time_us != 0 ?
	    event->at_us > scan->time_us :
	    event->xid != 0 && (int32_t)(event->xid - scan->xid) >= 0;
}

/*
 * Advances *segment to the first segment before end that shows whether it is
 * before (ABSENT) or after (FOUND) the target.  An unreadable segment counts as
 * after the target, so that it does not block a restore to an earlier point.
 */
static enum verdict
probe(struct wal_search *scan, uint64_t *segment, uint64_t end)
{
	bool early = false;

	for (; *segment < end; ++*segment) {
		if (read_events(scan, *segment) != 0)
			return FOUND;
		for (size_t i = 0; i < scan->events.count; i++) {
			const struct wal_event *event = &scan->events.list[i];

			if (is_late(scan, event))
				return FOUND;
			early = early || event->at_us != 0;
		}
		if (early)
			return ABSENT;
	}
	return GO_ON;
}

/*
 * Finds the first segment with an event after the target.  The search starts at
 * the end with growing steps, because most targets are recent and because
 * transaction IDs wrap around.
 */
static uint64_t
bisect(struct wal_search *scan)
{
	uint64_t low = scan->first, high = scan->end, step = 1, middle, segment;
	uint64_t late = scan->end;
	enum verdict verdict;

	while (low < high) {
		middle = low + (high - low) / 2;
		if (low == scan->first && step < high - middle) {
			middle = high - step;
			step *= 4;
		}
		segment = middle;
		verdict = probe(scan, &segment, high);
		if (verdict == FOUND)
			late = segment;
		if (verdict == ABSENT)
			low = segment + 1;
		else
			high = middle;
	}
	return late;
}

static enum verdict
judge_time(const struct wal_search *scan, const struct wal_event *event)
{
	return is_late(scan, event) ? FOUND : GO_ON;
}

int
wal_find_time(const struct wal_span *span, int64_t time_us,
    struct wal_event *found)
{
	struct wal_search scan = scan_begin(span);

	scan.time_us = time_us;
	return scan_end(&scan, walk(&scan, bisect(&scan), true, judge_time),
	    found);
}

static bool
is_running(const struct wal_event *snapshot, uint32_t xid)
{
	for (uint64_t i = 1; i <= snapshot->detail; i++)
		if ((snapshot - i)->xid == xid)
			return true;
	return false;
}

static enum verdict
judge_until_ended(const struct wal_search *scan, const struct wal_event *event)
{
	if (event->kind == WAL_COMMIT && event->xid == scan->xid)
		return FOUND;
	return event->kind == WAL_SNAPSHOT && is_late(scan, event) &&
		!is_running(event, scan->xid) ?
	    ABSENT :
	    GO_ON;
}

static enum verdict
judge_until_begun(const struct wal_search *scan, const struct wal_event *event)
{
	if (event->kind == WAL_COMMIT && event->xid == scan->xid)
		return FOUND;
	return event->kind == WAL_SNAPSHOT && !is_late(scan, event) ? ABSENT :
								      GO_ON;
}

/*
 * Transactions commit out of order, so bisection only finds where to start
 * searching.
 */
int
wal_find_commit(const struct wal_span *span, uint32_t xid,
    struct wal_event *found)
{
	struct wal_search scan = scan_begin(span);
	uint64_t late;
	int verdict;

	scan.xid = xid;
	late = bisect(&scan);
	verdict = walk(&scan, late, true, judge_until_ended);
	if (verdict == GO_ON || verdict == ABSENT)
		verdict = walk(&scan, late, false, judge_until_begun);
	return scan_end(&scan, verdict, found);
}

/* ---- the last record of a kind ---- */

static enum verdict
judge_end(const struct wal_search *scan, const struct wal_event *event)
{
	(void)scan;
	return event->at_us != 0 ? FOUND : GO_ON;
}

int
wal_find_last(const struct wal_span *span, struct wal_record *found)
{
	struct wal_search scan = scan_begin(span);
	int result = walk(&scan, scan.end, false, judge_end);
	struct wal_event last;

	for (size_t i = 0; i < scan.events.count; i++)
		if (scan.events.list[i].at_us > scan.found.at_us)
			scan.found.at_us = scan.events.list[i].at_us;
	result = scan_end(&scan, result, &last);
	*found = (struct wal_record){ last.lsn, last.at_us };
	return result;
}

static enum verdict
judge_checkpoint(const struct wal_search *scan, const struct wal_event *event)
{
	(void)scan;
	return event->kind == WAL_CHECKPOINT ? FOUND : GO_ON;
}

int
wal_find_checkpoint(const struct wal_span *span, struct wal_event *found)
{
	struct wal_search scan = scan_begin(span);

	return scan_end(&scan, walk(&scan, scan.end, false, judge_checkpoint),
	    found);
}

/* Copies the string at an offset in the record's main data. */
static const char *
string_of(const struct decoded_record *record, size_t offset,
    char text[PATH_BUFFER_SIZE])
{
	struct slice rest = record->main;

	(void)slice_take(&rest, offset);
	return path_format(text, "%.*s", (int)rest.len,
	    rest.len > 0 ? (const char *)rest.data : "");
}

struct named_point {
	const char *name;
	struct wal_record found;
};

static bool
note_restore_point(void *arg, const struct decoded_record *record)
{
	struct named_point *point = arg;
	char name[PATH_BUFFER_SIZE];

	if (record->type == RECORD_RESTORE_POINT &&
	    strcmp(string_of(record, sizeof(int64_t), name), point->name) == 0)
		point->found = (struct wal_record){ record->lsn,
			wal_decode_time(record->main, 0) };
	return true;
}

int
wal_find_name(const struct wal_span *span, const char *name,
    struct wal_record *found)
{
	const struct wal_search scan = scan_begin(span);
	struct named_point point = { .name = name };
	struct wal_span part;

	for (uint64_t segment = scan.end;
	     segment > scan.first && !lsn_is_known(point.found.lsn);
	     segment--) {
		part = segment_span(&scan, segment - 1);
		if (wal_archive_read(&part, note_restore_point, &point) != 0)
			return -1;
	}
	*found = point.found;
	return lsn_is_known(found->lsn);
}

/* A tablespace inside the data directory has no location. */
static bool
note_tablespace(void *locations, const struct decoded_record *record)
{
	char path[PATH_BUFFER_SIZE];

	return record->type != RECORD_CREATE_TABLESPACE ||
	    string_of(record, sizeof(uint32_t), path)[0] == '\0' ||
	    json_object_set_new_nocheck(locations, path, json_true()) == 0;
}

json_t *
wal_tablespaces(const struct timeline_branch *branch,
    const struct recovery_window *window)
{
	const struct wal_span span = { branch, window->first->start,
		window->reach, window->reach };
	json_t *locations = json_object();
	const int result = wal_archive_read(&span, note_tablespace, locations);

	wal_archive_release();
	if (result == 0)
		return locations;
	json_decref(locations);
	return NULL;
}

/* ---- where a recovery should stop; the WAL is read backwards ---- */

struct stop_search {
	struct wal_stop *stop;
	/*
	 * A possible DROP transaction; 0 once the search has passed its start.
	 */
	uint32_t dropper;
	/*
	 * The transactions that end by stop->commit, and the rows that they
	 * deleted.
	 */
	uint64_t *ended;
	size_t count;
	int64_t commits;
	bool certain; /* no open transaction started earlier */
};

static bool
has_ended(const struct stop_search *s, uint64_t identity)
{
	for (size_t i = s->count; i > 0; i--)
		if (s->ended[i - 1] == identity)
			return true;
	return false;
}

static bool
have_all_ended(const struct stop_search *s, const struct wal_event *snapshot)
{
	for (uint64_t i = 1; i <= snapshot->detail; i++)
		if (!has_ended(s, (snapshot - i)->xid))
			return false;
	return true;
}

/*
 * Processes one event, going backwards.  Returns false if no earlier event can
 * matter.
 */
static bool
step_back(struct stop_search *s, const struct wal_event *event)
{
	const bool chosen = lsn_is_known(s->stop->commit.lsn);

	if (!lsn_is_known(s->stop->last) &&
	    (event->kind == WAL_COMMIT || event->kind == WAL_TWO_PHASE ||
		event->kind == WAL_CLEANUP))
		s->stop->last = event->lsn;
	switch (event->kind) {
	case WAL_COMMIT:
	case WAL_TWO_PHASE:
		if (!chosen)
			s->stop->commit = (struct wal_record){ event->lsn,
				event->at_us };
		s->commits += event->kind == WAL_COMMIT;
		s->ended[s->count++] = event->xid;
		break;
	case WAL_ABORT:
		if (chosen)
			s->ended[s->count++] = event->xid;
		break;
	case WAL_SHARED_DELETE:
		if (has_ended(s, event->xid))
			s->ended[s->count++] = event->detail;
		break;
	case WAL_REMOVAL:
	case WAL_INVALIDATION:
		if (has_ended(s,
			event->kind == WAL_REMOVAL ? event->xid :
						     event->detail) ||
		    RULE_OFF("restore-before-drop"))
			break;
		*s->stop = (struct wal_stop){ .limit = event->lsn,
			.skipped = s->commits };
		s->dropper = event->kind == WAL_REMOVAL ? event->xid : 0;
		s->count = 0;
		s->certain = false;
		break;
	case WAL_SNAPSHOT:
		if (!is_running(event, s->dropper))
			s->dropper = 0;
		s->certain = s->certain || (chosen && have_all_ended(s, event));
		break;
	case WAL_RESTART:
		return !chosen;
	default:
		break;
	}
	return true;
}

/*
 * Returns 1 if the previous segment must be read too, 0 if not, or -1 on error.
 */
static int
search_segment(struct stop_search *s, struct wal_search *scan, uint64_t segment)
{
	uint64_t *larger;

	if (read_events(scan, segment) != 0)
		return -1;
	larger = realloc(s->ended,
	    (s->count + scan->events.count + 1) * sizeof(*larger));
	if (larger == NULL)
		return fail(scan->span->branch->catalog->repo.run->errmsg,
		    "out of memory");
	s->ended = larger;
	for (size_t i = scan->events.count; i > 0; i--)
		if (!step_back(s, &scan->events.list[i - 1]))
			return 0;
	/*
	 * Until a commit is chosen, commit.lsn is 0 and the search continues.
	 */
	return !s->certain &&
	    (s->dropper != 0 ||
		s->stop->commit.lsn.value <
		    segment * scan->bytes + LOOK_BACK_BYTES);
}

int
wal_find_stop(const struct wal_span *span, lsn_t floor, uint32_t dropper,
    struct wal_stop *stop)
{
	struct stop_search s = { .stop = stop, .dropper = dropper };
	struct wal_search scan = scan_begin(span);
	int more = 1;

	*stop = (struct wal_stop){ .limit = span->to };
	for (uint64_t segment = scan.end; more == 1 && segment > scan.first &&
	     (s.dropper != 0 || segment * scan.bytes > floor.value);)
		more = search_segment(&s, &scan, --segment);
	free(scan.events.list);
	free(s.ended);
	return more < 0 ? -1 : 0;
}
