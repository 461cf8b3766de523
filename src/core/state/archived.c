/*
 * archived.c - derives from the epoch history which WAL leads to the current
 * primary, and which of its files are missing from the archive.
 *
 * A timeline's files beyond the point where the next timeline branched must
 * never be requested: recovery does not read them, and they may hold discarded
 * WAL.
 */
#include "core/archived.h"

#include <stdio.h>
#include <string.h>

#include "core/archive_command.h"
#include "core/mutant.h"
#include "core/state.h"
#include "core/texts.h"

/* The part of one timeline that leads to the current primary. */
struct timeline_span {
	uint32_t timeline;
	bool exact;
	lsn_t begin, end; /* begin is 0 for the first timeline */
};

struct wal_line {
	uint32_t count;
	struct timeline_span spans[LEDGER_MAX]; /* newest first */
};

/*
 * Lists the timelines that lead to the primary, back to the one containing
 * from.
 */
static void
find_line(const struct state *state, lsn_t from, struct wal_line *line)
{
	const struct reign *reign = state_reign(state), *parent;
	lsn_t begin, end = { UINT64_MAX };

	line->count = 0;
	if (reign == NULL || !reign->opened)
		return;
	for (; reign != NULL; reign = parent) {
		parent = reign->parent < reign->epoch ?
		    state_reign_of(state, reign->parent) :
		    NULL;
		if (parent != NULL && parent->timeline == reign->timeline)
			continue;
		begin = reign->begin_lsn;
		/*
		 * Skip a timeline that began after the point to which a restore
		 * went back, although it is in the restore's history.
		 */
		if (parent != NULL && reign->opened && !reign->begin_moved &&
		    begin.value > end.value)
			continue;
		if (parent == NULL)
			begin.value = 0;
		else if (!lsn_is_known(begin) || begin.value > end.value)
			begin = end;
		line->spans[line->count++] = (struct timeline_span){
			reign->timeline, reign->opened && !reign->begin_moved,
			begin, end
		};
		if (begin.value < from.value)
			return;
		end = begin;
	}
}

static struct wal_range
segments_of(const struct timeline_span *span, uint32_t segment_bytes)
{
	struct wal_range wal = { span->timeline,
		wal_segment_begin(span->begin, segment_bytes),
		wal_segment_begin(span->end, segment_bytes) };

	if (RULE_OFF("archive-line-ends") && span->end.value != UINT64_MAX)
		wal.to.value += segment_bytes;
	return wal;
}

static bool
has_history(const struct timeline_span *span, lsn_t from)
{
	return lsn_is_known(span->begin) && span->begin.value >= from.value;
}

bool
archived_is_kept(const struct state *state)
{
	return state->level >= LEVEL_ARCHIVE &&
	    state->settings.archive_command[0] != '\0';
}

uint64_t
archived_text_mark(const char *text)
{
	uint64_t mark = 0;

	for (; *text != '\0'; text++)
		mark = (mark + (uint8_t)*text) * FNV_PRIME;
	return mark != 0 ? mark : 1;
}

uint64_t
archived_command_mark(const struct state *state)
{
	return archived_text_mark(state->settings.archive_command);
}

bool
archived_command_is_current(const struct state *state, const char *run_dir,
    const char *name, uint64_t mark)
{
	char path[64], here[2048], line[8192];

	if (mark == 0 || RULE_OFF("trial-of-current-command"))
		return true;
	snprintf(path, sizeof(path), "pg_wal/%s", name);
	return archive_with_run_dir(state->settings.archive_command, run_dir,
		   here, sizeof(here)) &&
	    archive_fill_in(here, path, name, line, sizeof(line)) &&
	    archived_text_mark(line) == mark;
}

/*
 * Returns the first unrecorded part of wal, or an empty range if there is none.
 */
static struct wal_range
first_gap(const struct archived *archived, struct wal_range wal)
{
	const struct wal_range *range;
	uint32_t i;

	for (i = 0; i < archived->count; i++) {
		range = &archived->ranges[i].wal;
		if (range->timeline != wal.timeline ||
		    range->from.value > wal.from.value ||
		    range->to.value <= wal.from.value)
			continue;
		wal.from = range->to;
	}
	if (wal.from.value > wal.to.value)
		wal.from = wal.to;
	for (i = 0; i < archived->count; i++) {
		range = &archived->ranges[i].wal;
		if (range->timeline == wal.timeline &&
		    range->from.value > wal.from.value &&
		    range->from.value < wal.to.value)
			wal.to = range->from;
	}
	return wal;
}

bool
archived_knows(const struct archived *archived, struct wal_range wal)
{
	if (!wal_is_history(wal) && !lsn_is_known(archived->from))
		return false;
	wal = first_gap(archived, wal);
	return wal.from.value == wal.to.value;
}

bool
archived_is_noted(const struct archive_notes *notes, struct wal_range file)
{
	uint32_t i;

	for (i = 0; i < notes->count; i++)
		if (wal_range_has(notes->list[i].wal, file))
			return true;
	return false;
}

/* Returns the end of the timeline's newest pushed segment, or 0. */
static lsn_t
pushed_up_to(const struct archived *archived, uint32_t timeline)
{
	const struct wal_range *range;
	lsn_t end = { 0 };
	uint32_t i;

	for (i = 0; i < archived->count; i++) {
		range = &archived->ranges[i].wal;
		if (range->timeline == timeline && !wal_is_history(*range))
			end = lsn_max(end, range->to);
	}
	return end;
}

static lsn_t
due_of(const struct archived *archived, const struct timeline_span *newest)
{
	return lsn_max(lsn_max(archived->from,
			   pushed_up_to(archived, newest->timeline)),
	    wal_segment_begin(newest->begin, archived->segment_bytes));
}

lsn_t
archived_due(const struct state *state)
{
	struct wal_line line;

	find_line(state, (lsn_t){ UINT64_MAX }, &line);
	if (line.count == 0 || !lsn_is_known(state->archived.from))
		return (lsn_t){ 0 };
	return due_of(&state->archived, &line.spans[0]);
}

/*
 * Returns the LSN from which on the WAL is left to the primary's archiver.  Any
 * earlier file that is not archived is overdue.  A primary that was stopped for
 * an upgrade archives nothing more, so its last files become overdue too.  They
 * do so only after pg_upgrade, when every file that it did archive is recorded.
 */
static lsn_t
left_to_archiver(const struct state *state, const struct timeline_span *newest)
{
	const struct upgrade_progress *progress = &state->upgrade.progress;
	const struct job *job = state_open_upgrade(state);
	const lsn_t due = due_of(&state->archived, newest);

	if (job == NULL || progress->job_id != job->id ||
	    progress->next.major == 0 || RULE_OFF("upgrade-last-wal-overdue"))
		return due;
	return lsn_max(due,
	    wal_segment_begin(progress->end, state->archived.segment_bytes));
}

static void
add_gaps(const struct archived *archived, const struct timeline_span *span,
    struct wal_range wal, struct archive_gaps *lacks)
{
	struct wal_range gap;

	while (wal.from.value < wal.to.value &&
	    lacks->count < ARCHIVE_GAPS_MAX) {
		gap = first_gap(archived, wal);
		if (gap.from.value < gap.to.value)
			lacks->list[lacks->count++] = (struct archive_gap){ gap,
				span->begin, span->exact };
		wal.from = gap.to;
	}
}

static void
find_lacks(const struct state *state, bool overdue, struct archive_gaps *lacks)
{
	const struct archived *archived = &state->archived;
	const struct timeline_span *span;
	struct wal_range wal;
	struct wal_line line;
	bool archivers;

	memset(lacks, 0, sizeof(*lacks));
	if (!lsn_is_known(archived->from))
		return;
	lacks->segment_bytes = archived->segment_bytes;
	find_line(state, archived->from, &line);
	while (line.count > 0) {
		span = &line.spans[--line.count];
		archivers = overdue && line.count == 0;
		wal = segments_of(span, archived->segment_bytes);
		wal.from = lsn_max(wal.from, archived->from);
		if (archivers)
			wal.to = left_to_archiver(state, span);
		if (has_history(span, archived->from) &&
		    (!archivers ||
			lsn_is_known(pushed_up_to(archived, wal.timeline))))
			add_gaps(archived, span, wal_history(wal.timeline),
			    lacks);
		add_gaps(archived, span, wal, lacks);
	}
}

void
archived_overdue(const struct state *state, struct archive_gaps *lacks)
{
	find_lacks(state, true, lacks);
}

void
archived_missing(const struct state *state, struct archive_gaps *lacks)
{
	find_lacks(state, false, lacks);
}

uint64_t
archived_mark(const struct archive_gaps *lacks)
{
	const struct wal_range *wal;
	uint64_t mark = 0;
	uint32_t i;

	for (i = 0; i < lacks->count; i++) {
		wal = &lacks->list[i].wal;
		mark = (mark + wal->timeline) * FNV_PRIME;
		mark = (mark + wal->from.value) * FNV_PRIME;
		mark = (mark + wal->to.value) * FNV_PRIME;
	}
	return mark != 0 ? mark : 1;
}

uint64_t
archived_file_count(const struct archive_gaps *lacks)
{
	uint64_t count = 0;
	uint32_t i;

	for (i = 0; i < lacks->count; i++)
		count += wal_file_count(lacks->list[i].wal,
		    lacks->segment_bytes);
	return count;
}

/*
 * Returns true if the file belongs to the listed timelines, at or after from.
 */
static bool
is_on(const struct wal_line *line, lsn_t from, struct wal_range file)
{
	const uint32_t bytes = (uint32_t)(file.to.value - file.from.value);
	const struct timeline_span *span;
	uint32_t i;

	for (i = 0; i < line->count; i++) {
		span = &line->spans[i];
		if (span->timeline != file.timeline)
			continue;
		if (wal_is_history(file))
			return !lsn_is_known(from) || has_history(span, from);
		return file.from.value >= from.value &&
		    wal_range_has(segments_of(span, bytes), file);
	}
	return false;
}

bool
archived_is_on_line(const struct state *state, struct wal_range file)
{
	const lsn_t all = { 0 };
	struct wal_line line;

	find_line(state, all, &line);
	return line.count > 0 &&
	    (is_on(&line, all, file) ||
		file.timeline < line.spans[line.count - 1].timeline);
}

bool
archived_is_tracked(const struct state *state, struct wal_range file)
{
	const lsn_t from = state->archived.from;
	struct wal_line line;

	if (!lsn_is_known(from))
		return false;
	find_line(state, from, &line);
	return is_on(&line, from, file);
}

lsn_t
archived_complete(const struct state *state)
{
	struct archive_gaps lacking;

	archived_missing(state, &lacking);
	for (uint32_t i = 0; i < lacking.count; i++)
		if (!wal_is_history(lacking.list[i].wal))
			return lacking.list[i].wal.from;
	return (lsn_t){ 0 };
}
