/*
 * timeline_history.c - answers questions about a timeline's history file.
 *
 * Each line of the file names an ancestor and the LSN at which that ancestor
 * ends, oldest first; see timeline.c in PostgreSQL.  The LSNs need not rise: a
 * restore can stop before the timeline that it follows has begun.
 */
#include "core/timeline_history.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/mutant.h"

struct history_cursor {
	const char *rest;
	uint32_t timeline;
	uint64_t end; /* UINT64_MAX for the history's own timeline */
};

const char *
timeline_history_pair(const char *text, uint32_t *timeline, lsn_t *lsn)
{
	char word[LSN_TEXT_MAX], *rest;
	const uint32_t number = (uint32_t)strtoul(text, &rest, 10);
	size_t len;
	lsn_t value;

	rest += strspn(rest, " \t");
	len = strspn(rest, "0123456789ABCDEFabcdef/");
	snprintf(word, sizeof(word), "%.*s", (int)len, rest);
	if (*text < '0' || *text > '9' || lsn_parse(word, &value) != 0)
		return NULL;
	*timeline = number;
	*lsn = value;
	return rest + len;
}

bool
timeline_history_next(const char **text, uint32_t *timeline, lsn_t *end)
{
	while (**text != '\0') {
		const char *line = *text + strspn(*text, " \t\r\n");

		*text = line + strcspn(line, "\n");
		if (timeline_history_pair(line, timeline, end) != NULL)
			return true;
	}
	return false;
}

static void
advance(const struct timeline_history *history, struct history_cursor *cursor)
{
	lsn_t end = { UINT64_MAX };

	cursor->timeline = history->timeline;
	(void)timeline_history_next(&cursor->rest, &cursor->timeline, &end);
	cursor->end = end.value;
}

/* Lowers *fork to the earliest end that the rest of a history names. */
static void
lower_to_rest(const struct timeline_history *history,
    struct history_cursor cursor, lsn_t *fork)
{
	for (; cursor.end != UINT64_MAX; advance(history, &cursor))
		if (cursor.end < fork->value && !RULE_OFF("restored-fork"))
			fork->value = cursor.end;
}

/* As in tliOfPointInHistory(), the newest timeline that has begun counts. */
uint32_t
timeline_history_at(const struct timeline_history *history, lsn_t lsn)
{
	struct history_cursor cursor = { .rest = history->text };
	uint32_t found = 0;

	while (cursor.end != UINT64_MAX) {
		const uint64_t begin = cursor.end;

		advance(history, &cursor);
		if (begin <= lsn.value)
			found = cursor.timeline;
	}
	return found;
}

struct wal_range
timeline_history_file(const struct timeline_history *history, lsn_t lsn,
    uint32_t segment_bytes)
{
	struct wal_range file = wal_segment_at(0, lsn, segment_bytes);

	file.timeline = timeline_history_at(history,
	    (lsn_t){ file.to.value - 1 });
	return file;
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
	lower_to_rest(a, x, fork);
	lower_to_rest(b, y, fork);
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
