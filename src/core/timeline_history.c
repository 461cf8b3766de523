/*
 * timeline_history.c - answers questions about a timeline's history file.
 *
 * Each line of the file names an ancestor and the LSN at which that ancestor
 * ends, oldest first; see timeline.c in PostgreSQL.
 */
#include "core/timeline_history.h"

#include <stdlib.h>
#include <string.h>

#include "core/mutant.h"

struct history_cursor {
	const char *rest;
	uint32_t timeline;
	uint64_t end; /* UINT64_MAX for the history's own timeline */
};

/* Moves to the next timeline, skipping comments and empty lines. */
static void
advance(const struct timeline_history *history, struct history_cursor *cursor)
{
	while (*cursor->rest != '\0') {
		const char *line = cursor->rest + strspn(cursor->rest, " \t\r");
		char *after;

		cursor->rest = line + strcspn(line, "\n");
		cursor->rest += *cursor->rest == '\n';
		if (*line < '0' || *line > '9')
			continue;
		cursor->timeline = (uint32_t)strtoul(line, &after, 10);
		cursor->end = (uint64_t)strtoul(after, &after, 16) << 32U;
		if (*after == '/')
			cursor->end += strtoul(after + 1, NULL, 16);
		return;
	}
	cursor->timeline = history->timeline;
	cursor->end = UINT64_MAX;
}

uint32_t
timeline_history_at(const struct timeline_history *history, lsn_t lsn)
{
	struct history_cursor cursor = { .rest = history->text };

	do
		advance(history, &cursor);
	while (cursor.end <= lsn.value && cursor.end != UINT64_MAX);
	return cursor.timeline;
}

struct wal_range
timeline_history_file(const struct timeline_history *history, lsn_t lsn,
    uint32_t segment_bytes)
{
	const lsn_t begin = wal_segment_begin(lsn, segment_bytes);
	const lsn_t last = { begin.value + segment_bytes - 1 };

	return (struct wal_range){ timeline_history_at(history, last), begin,
		{ last.value + 1 } };
}

bool
timeline_history_fork(const struct timeline_history *a,
    const struct timeline_history *b, lsn_t *fork)
{
	struct history_cursor x = { .rest = a->text }, y = { .rest = b->text };

	fork->value = 0;
	do {
		advance(a, &x);
		advance(b, &y);
		if (x.timeline != y.timeline)
			break;
		fork->value = x.end < y.end ? x.end : y.end;
	} while (fork->value != UINT64_MAX &&
	    (x.end == y.end || RULE_OFF("earliest-fork")));
	return fork->value != 0 && fork->value != UINT64_MAX;
}

bool
timeline_history_keeps(const struct timeline_history *source,
    struct wal_range file, lsn_t common_end)
{
	const lsn_t last = { file.to.value - 1 };

	return (file.to.value <= common_end.value ||
		   RULE_OFF("diverged-wal-removed")) &&
	    file.timeline == timeline_history_at(source, last);
}
