/*
 * report_events.c - the table of events that are derived from reports.
 *
 * An event arises from a difference to the member's previous report.  A new
 * coordinator has no previous report.  It must not repeat events that are
 * already recorded, but must add what happened while there was no coordinator.
 */
#include "core/report_events.h"

#include <stdio.h>
#include <string.h>

/* length of an event's text after the node name */
#define WHAT_MAX 200

#define STRAY_KILLED                                                           \
	"a PostgreSQL without a guard, started outside "                       \
	"failoverd or left over, was killed"
#define TAKEN_BACK                                                             \
	"what was set by ALTER SYSTEM, where failoverd's own "                 \
	"settings stand, was taken back"
#define WAL_WENT_BACK                                                          \
	"its data directory is older than it was, as after the "               \
	"return to a snapshot or a backup"
#define WAL_CONFLICTS                                                          \
	"its WAL conflicts with the cluster's and may hold "                   \
	"acknowledged commits; its data directory is left as it is"

struct report_context {
	const struct state *state;
	const struct view *view;
	const struct report *report;
	/* the member's previous report; NULL if there is none */
	const struct report *before;
	int64_t wall_us;
};

static void
name_node(const struct report_context *h, const char *what, char *text,
    size_t size)
{
	snprintf(text, size, "%s: %.*s",
	    state_name(h->report->member_id, h->state), WHAT_MAX, what);
}

static bool
is_recorded(const struct report_context *h, const char *what, int64_t since_us)
{
	char text[TEXT_MAX_LEN + 1];
	uint32_t i;

	name_node(h, what, text, sizeof(text));
	for (i = 0; i < EVENTS_MAX; i++)
		if (strcmp(h->state->events[i].text, text) == 0 &&
		    h->state->events[i].time_us > since_us)
			return true;
	return false;
}

/*
 * Returns true if the event history has no event for what happened on the
 * member at time at_us.  Returns false if the history no longer goes back that
 * far.
 */
static bool
is_missing(const struct report_context *h, const char *what, int64_t at_us)
{
	const struct state *state = h->state;
	const int64_t since_us = at_us < INT64_MIN + EVENT_CLOCK_SKEW_US ?
	    INT64_MIN :
	    at_us - EVENT_CLOCK_SKEW_US;

	if (state->event_count == EVENTS_MAX &&
	    state->events[state->event_first].time_us > since_us)
		return false;
	return !is_recorded(h, what, since_us);
}

/*
 * Returns true if a counter in the report has changed.  A restarted agent
 * counts from 0, so its count is new even if it equals the previous one.
 */
static bool
has_risen(const struct report_context *h, uint32_t before, uint32_t now)
{
	return before != now ||
	    h->before->agent_start_ns != h->report->agent_start_ns;
}

/* ---- conditions; each writes its event's text to what[WHAT_MAX + 1] ---- */

static bool
set_text(char *what, const char *words)
{
	snprintf(what, WHAT_MAX + 1, "%.*s", WHAT_MAX, words);
	return true;
}

static bool
stray_killed(const struct report_context *h, char *what)
{
	const int64_t at_us = h->report->more.counted.strays_us;

	if (h->report->strays == 0)
		return false;
	set_text(what, STRAY_KILLED);
	if (h->before != NULL)
		return has_risen(h, h->before->strays, h->report->strays);
	return is_missing(h, what, at_us);
}

/*
 * A setting can be reverted before PostgreSQL starts, and so before the agent's
 * first report.
 */
static bool
taken_back(const struct report_context *h, char *what)
{
	const int64_t at_us = h->report->more.counted.taken_back_us;

	if (h->report->taken_back == 0)
		return false;
	set_text(what, TAKEN_BACK);
	if (h->before != NULL)
		return has_risen(h, h->before->taken_back,
		    h->report->taken_back);
	return is_missing(h, what, at_us);
}

static bool
diverged(const struct report_context *h, char *what)
{
	const struct report *report = h->report;
	const int64_t at_us = report->more.counted.divergences_us;
	char commits[48] = "";

	if (report->divergences == 0)
		return false;
	if (report->divergent_commits != UINT64_MAX)
		snprintf(commits, sizeof(commits), "%llu transactions, ",
		    (unsigned long long)report->divergent_commits);
	snprintf(what, WHAT_MAX + 1,
	    "%s%llu bytes of WAL were never on the new primary and are rewound",
	    commits, (unsigned long long)report->divergent_bytes);
	if (h->before != NULL)
		return has_risen(h, h->before->divergences,
		    report->divergences);
	return is_missing(h, what, at_us);
}

static bool
consumers_may_be_ahead(const struct report_context *h, char *what)
{
	const struct reign *reign = state_reign(h->state);
	const struct hearing *primary = reign != NULL ?
	    view_of(h->view, reign->primary_id) :
	    NULL;

	return primary != NULL && primary->report.more.slots.took_over &&
	    h->report->divergent_commits != 0 && diverged(h, what) &&
	    set_text(what,
		"consumers of logical slots may have received the transactions "
		"that are rewound; compare their data with the primary's");
}

/* The text has the epoch, so an equal text is the same event. */
static bool
slots_harmed(const struct report_context *h, const struct slot_harm *harm,
    const struct slot_harm *before, const char *words, char *what)
{
	if (harm->epoch == 0 ||
	    (before != NULL && before->epoch == harm->epoch &&
		strcmp(before->names, harm->names) == 0))
		return false;
	snprintf(what, WHAT_MAX + 1, "%.40s in epoch %llu: %s", words,
	    (unsigned long long)harm->epoch, harm->names);
	return !is_recorded(h, what, INT64_MIN);
}

static bool
slots_lost(const struct report_context *h, char *what)
{
	return slots_harmed(h, &h->report->more.slots.lost,
	    h->before != NULL ? &h->before->more.slots.lost : NULL,
	    "logical replication slots were lost", what);
}

static bool
consumers_ahead(const struct report_context *h, char *what)
{
	return slots_harmed(h, &h->report->more.slots.ahead,
	    h->before != NULL ? &h->before->more.slots.ahead : NULL,
	    "consumers of logical slots were ahead", what);
}

static bool
slots_invalidated(const struct report_context *h, char *what)
{
	const char *names = h->report->more.slots.invalid;

	if (strlen(names) <=
	    (h->before != NULL ? strlen(h->before->more.slots.invalid) : 0))
		return false;
	snprintf(what, WHAT_MAX + 1,
	    "PostgreSQL has invalidated logical replication slots: %s", names);
	return !is_recorded(h, what,
	    h->before != NULL ? h->wall_us - EVENT_REPEAT_US : INT64_MIN);
}

static bool
wal_fault_found(const struct report_context *h, char *what)
{
	const uint8_t fault = h->report->more.wal_state.fault;
	const char *words = fault == WAL_FAULT_CONFLICT ? WAL_CONFLICTS :
							  WAL_WENT_BACK;

	if (fault == WAL_FAULT_NONE ||
	    (h->before == NULL ?
		    is_recorded(h, words, h->wall_us - EVENT_REPEAT_US) :
		    h->before->more.wal_state.fault == fault))
		return false;
	return set_text(what, words);
}

static bool
files_changed(const struct report_context *h, char *what)
{
	const struct report_more *more = &h->report->more;

	if (more->doubt.kind == DOUBT_NONE)
		return false;
	set_text(what, more->health.damage_text);
	return h->before != NULL ?
	    h->before->more.doubt.kind == DOUBT_NONE ||
		h->before->more.doubt.id != more->doubt.id :
	    !is_recorded(h, what, h->wall_us - EVENT_REPEAT_US);
}

static bool
cut_short(const struct report_context *h, char *what)
{
	const struct report_cut_short *part = &h->report->more.cut_short;

	if (part->at_us == 0)
		return false;
	set_text(what, part->text);
	return h->before != NULL ?
	    h->before->more.cut_short.at_us != part->at_us :
	    is_missing(h, what, part->at_us);
}

static bool
hba_changed(const struct report_context *h, char *what)
{
	const char *error = h->report->hba_error;

	if (h->before == NULL || strcmp(error, h->before->hba_error) == 0)
		return false;
	return set_text(what,
	    error[0] != '\0' ? error :
			       "pg_hba.conf is valid again and in effect");
}

/*
 * Yields an event whenever a disk's space level gets worse, and when it is back
 * to normal.  Directories on the same disk share one event.
 */
static bool
disk_changed(const struct report_context *h, enum space_kind kind, char *what)
{
	const struct space *space = &h->report->space[kind];
	uint8_t was;

	if (h->before == NULL)
		return false;
	was = h->before->space[kind].level;
	if (space->level == was ||
	    (space->level < was && space->level != SPACE_ENOUGH) ||
	    space_is_repeated(h->report->space, kind))
		return false;
	space_sentence(kind, space, what, WHAT_MAX + 1);
	return true;
}

#define X(symbol, name, words)                                                 \
	static bool disk_##symbol(const struct report_context *h, char *what)  \
	{                                                                      \
		return disk_changed(h, symbol, what);                          \
	}
SPACE_LIST(X)
#undef X

/* ---- the table ---- */

static const struct {
	bool (*holds)(const struct report_context *h, char *what);
	const char *fact;
} rows[] = {
	{ stray_killed, "the member killed a PostgreSQL that had no guard" },
	{ taken_back, "the member reverted an ALTER SYSTEM setting" },
	{ diverged,
	    "the member is discarding WAL that the new primary never "
	    "received" },
	{ consumers_may_be_ahead,
	    "that WAL has commits, and the primary has taken over logical "
	    "slots" },
	{ slots_lost, "the member was promoted without a logical slot" },
	{ consumers_ahead,
	    "a slot's consumer had more WAL than the promoted member" },
	{ slots_invalidated, "a logical slot of the member was invalidated" },
	{ wal_fault_found,
	    "the member's data directory was reverted, or its WAL conflicts" },
	{ files_changed,
	    "the files of the member's stopped server were changed" },
	{ cut_short, "the member ended something that clients waited for" },
	{ hba_changed,
	    "the member's pg_hba.conf has a new error, or is valid "
	    "again" },
#define X(symbol, name, words)                                                 \
	{ disk_##symbol,                                                       \
		"the disk for its " words                                      \
		" is filling up, or has recovered" },
	SPACE_LIST(X)
#undef X
};
#define ROW_COUNT (sizeof(rows) / sizeof(rows[0]))
static_assert(ROW_COUNT <= REPORT_EVENTS_MAX,
    "the event array must have room for one event per table row");

void
report_events_find(const struct state *state, const struct view *view,
    const struct report *report, int64_t wall_us, struct report_events *news)
{
	const struct hearing *hearing = view_of(view, report->member_id);
	const struct report_context context = { .state = state,
		.view = view,
		.report = report,
		.before = hearing != NULL ? &hearing->report : NULL,
		.wall_us = wall_us };
	char what[WHAT_MAX + 1];
	uint32_t i;

	news->count = 0;
	for (i = 0; i < ROW_COUNT; i++)
		if (rows[i].holds(&context, what))
			name_node(&context, what, news->texts[news->count++],
			    sizeof(news->texts[0]));
}

const char *
report_events_row(uint32_t number)
{
	return number < ROW_COUNT ? rows[number].fact : NULL;
}
