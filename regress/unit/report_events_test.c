/*
 * report_events_test.c - which reports become events, and the events' texts.
 */
#include "core/report_events.h"

#include "tap.h"

#define NOW_US 1700000000000000

#define KILLED                                                                 \
	"n2: a PostgreSQL without a guard, started outside failoverd "         \
	"or left over, was killed"
#define TAKEN                                                                  \
	"n2: what was set by ALTER SYSTEM, where failoverd's own "             \
	"settings stand, was taken back"

static struct state state;
static struct view view;
static struct report report;
static struct report_events news;

/* Sets up a coordinator that has received no report yet. */
static void
begin(void)
{
	memset(&state, 0, sizeof(state));
	memset(&view, 0, sizeof(view));
	memset(&report, 0, sizeof(report));
	state.member_count = 1;
	state.members[0].id = report.member_id = 2;
	snprintf(state.members[0].name, sizeof(state.members[0].name), "n2");
	report.agent_start_ns = 1;
}

static void
hear(void)
{
	report_events_find(&state, &view, &report, NOW_US, &news);
	state_hear(&view, &report, (monotime_t){ 1 });
}

/* Expects the report to yield only the event `want`, or no event for "". */
static void
expect(const char *want, const char *name)
{
	hear();
	is_text(news.count == 0 ? "" :
		news.count == 1 ? news.texts[0] :
				  "several",
	    want, name);
}

static void
told(const char *text, int64_t ago_us)
{
	snprintf(state.events[7].text, sizeof(state.events[7].text), "%s",
	    text);
	state.events[7].time_us = NOW_US - ago_us;
}

static void
test_strays(void)
{
	begin();
	expect("", "a first report with nothing in it");
	report.strays = 1;
	expect(KILLED, "a server was killed");
	expect("", "... is told once");
	report.strays = 2;
	expect(KILLED, "another one");
	report.strays = 0;
	expect("", "a new agent counts from 0");
}

static void
test_taken_back(void)
{
	begin();
	report.taken_back = 1;
	expect(TAKEN, "taken back before the first report");
	expect("", "... is told once");
	report.agent_start_ns++;
	expect(TAKEN, "the same count of another agent is news");
	report.taken_back++;
	expect(TAKEN, "and so is a higher one");

	begin();
	report.taken_back = 1;
	told(TAKEN, 1000 * (int64_t)EVENT_REPEAT_US);
	expect("", "a new coordinator never repeats it for an older agent");
}

/* Makes the member report an incident that happened five seconds ago. */
static void
begin_counted(int which)
{
	struct report_counted *counted = &report.more.counted;
	uint32_t *counts[] = { &report.strays, &report.taken_back,
		&report.divergences };
	int64_t *times[] = { &counted->strays_us, &counted->taken_back_us,
		&counted->divergences_us };

	begin();
	report.divergent_bytes = 320;
	report.divergent_commits = 2;
	*counts[which] = 1;
	*times[which] = NOW_US - 5000000;
}

static void
test_without_coordinator(int which, const char *text)
{
	int i;

	begin_counted(which);
	told(text, 9000000);
	expect(text, "an earlier event does not stand for a later cause");
	expect("", "... which is recorded once");
	report.agent_start_ns++;
	expect(text, "... and again if it happens to the next agent");

	begin_counted(which);
	told(text, 4000000);
	expect("", "a new coordinator does not repeat an event");
	begin_counted(which);
	told(text, 5000000 + EVENT_CLOCK_SKEW_US - 1);
	expect("", "... even if the node's clock is ahead");

	begin_counted(which);
	state.event_count = EVENTS_MAX;
	for (i = 0; i < EVENTS_MAX; i++)
		state.events[i].time_us = NOW_US - 1000000;
	expect("", "... or if the event has left the ring");
}

static void
test_divergence_and_hba(void)
{
	begin();
	report.divergences = 1;
	report.divergent_bytes = 4096;
	report.divergent_commits = 3;
	report.more.counted.divergences_us = NOW_US;
	told(
	    "n2: 3 transactions, 4096 bytes of WAL were never on the new "
	    "primary "
	    "and are rewound",
	    0);
	report.space[SPACE_WAL].level = SPACE_STUCK;
	snprintf(report.hba_error, sizeof(report.hba_error), "line 3");
	expect("", "without a report before, nothing has changed");
	report.divergences++;
	expect(
	    "n2: 3 transactions, 4096 bytes of WAL were never on the new "
	    "primary and are rewound",
	    "a rewind");
	report.divergences++;
	report.divergent_commits = UINT64_MAX;
	expect(
	    "n2: 4096 bytes of WAL were never on the new primary and are "
	    "rewound",
	    "one whose commits were not counted");
	report.divergences = 0;
	expect("", "a new agent counts from 0");
	snprintf(report.hba_error, sizeof(report.hba_error), "line 4");
	expect("n2: line 4", "another error in pg_hba.conf");
	report.hba_error[0] = '\0';
	expect("n2: pg_hba.conf is valid again and in effect", "none");
	memset(report.hba_error, 'x', TEXT_MAX_LEN);
	hear();
	is_int(strlen(news.texts[0]), strlen("n2: ") + 200,
	    "a long one is cut");
}

static void
test_disks(void)
{
	struct space *data = &report.space[SPACE_DATA];
	struct space *wal = &report.space[SPACE_WAL];

	begin();
	hear();
	wal->level = SPACE_STUCK;
	expect("n2: the disk for its WAL does not respond",
	    "a disk gets worse");
	wal->level = SPACE_LOW;
	expect("", "better, but not well");
	wal->level = SPACE_ENOUGH;
	hear();
	ok(news.count == 1 &&
		strstr(news.texts[0], "WAL has recovered") != NULL,
	    "well again");
	data->total_bytes = wal->total_bytes = 1000;
	data->level = wal->level = SPACE_STUCK;
	expect("n2: the disk for its data directory does not respond",
	    "one disk for both is told once");
}

static void
test_all_at_once(void)
{
	uint32_t i;

	begin();
	state.reign_count = 1;
	state.reigns[0].primary_id = report.member_id;
	report.more.slots.took_over = true;
	hear();
	report.strays = report.taken_back = report.divergences = 1;
	report.divergent_commits = 1;
	report.more.slots.lost.epoch = report.more.slots.ahead.epoch = 1;
	report.more.slots.invalid[0] = 'a';
	report.more.cut_short.at_us = 1;
	report.more.doubt.kind = DOUBT_CHANGED;
	report.more.wal_state.fault = WAL_FAULT_WENT_BACK;
	snprintf(report.hba_error, sizeof(report.hba_error), "line 3");
	for (i = 0; i < SPACE_COUNT; i++)
		report.space[i].level = SPACE_STUCK;
	hear();
	ok(news.count > 0 && report_events_row(news.count - 1) != NULL &&
		report_events_row(news.count) == NULL,
	    "every row may hold at once");
	is_text(news.texts[0], KILLED, "in the order of the table");
}

int
main(void)
{
	test_strays();
	test_taken_back();
	test_without_coordinator(0, KILLED);
	test_without_coordinator(1, TAKEN);
	test_without_coordinator(2,
	    "n2: 2 transactions, 320 bytes of WAL were never on the new "
	    "primary and are rewound");
	test_divergence_and_hba();
	test_disks();
	test_all_at_once();
	return done_testing();
}
