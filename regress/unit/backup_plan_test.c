/*
 * backup_plan_test.c - tests that a restore to a time either gives the data
 * that clients saw at that time, or is refused.
 *
 * Each seed simulates the history of a database: commits, backups, failovers
 * that abandon WAL and backups, accepted restores, and a file lost from the
 * archive.  A restore is planned for every moment of that history, and carried
 * out by a model of recovery that shares no code with lineage.c.
 */
#define pgbackrest_read test_pgbackrest_read
#define wal_events_read test_wal_events_read
/* NOLINTBEGIN(bugprone-suspicious-include) */
#include "../../src/bin/failover-backup/plan.c"
#include "../../src/bin/failover-backup/plan_fallback.c"
#include "../../src/bin/failover-backup/timeline_branch.c"
#include "../../src/bin/failover-backup/wal_scan.c"
#include "../../src/postgres/wal/lineage.c"
/* NOLINTEND(bugprone-suspicious-include) */

#include "tap.h"

#define SEEDS	 300
#define STEPS	 40
#define SEGMENT	 UINT64_C(0x1000000)
#define STEP_US	 (10 * SECOND_US)
#define BEGIN_US (INT64_C(1700000000) * SECOND_US)
#define MOST	 (3 * STEPS)

const char *mutant;

struct timeline {
	uint32_t parent;
	uint64_t begin, archived; /* start, and end of the archived WAL */
	char history[4096];
};

struct commit {
	uint32_t timeline;
	uint64_t lsn;
	int64_t at_us;
};

static struct life {
	uint64_t random, lsn;
	int64_t now_us;
	uint32_t timeline;
	struct timeline timelines[MOST];
	struct commit commits[MOST];
	/* newest is the last commit that clients see */
	int commit_count, newest;
	/* the value of newest after each step */
	int seen[STEPS];
	struct backup backups[MOST];
	struct wal_range ranges[3 * MOST];
	/* segment missing on all timelines, or 0 */
	uint64_t lost;
} life;
static struct catalog repository;
static struct backup_run test_run;

static uint64_t
draw(uint64_t below)
{
	life.random = life.random * 6364136223846793005U + 1442695040888963407U;
	return (life.random >> 33) % below;
}

/*
 * Returns true if the history of timeline `line` includes the WAL that
 * `timeline` wrote before `end`.
 */
static bool
leads_to(uint32_t line, uint32_t timeline, uint64_t end)
{
	uint64_t fork = UINT64_MAX;

	for (; line > timeline; line = life.timelines[line].parent)
		if (life.timelines[line].begin < fork)
			fork = life.timelines[line].begin;
	return line == timeline && end <= fork;
}

/* ---- simulating a database's history ---- */

static void
write_wal(void)
{
	life.lsn += 8 + draw(SEGMENT);
	life.timelines[life.timeline].archived = (life.lsn / SEGMENT + 1) *
	    SEGMENT;
}

static void
commit(void)
{
	write_wal();
	life.newest = life.commit_count++;
	life.commits[life.newest] = (struct commit){ life.timeline, life.lsn,
		life.now_us };
	life.lsn += 8;
}

static void
back_up(void)
{
	struct backup *backup = &life.backups[repository.count];

	snprintf(backup->label, sizeof(backup->label), "%03zu",
	    repository.count++);
	backup->timeline = life.timeline;
	backup->start.value = life.lsn;
	write_wal();
	backup->stop.value = life.lsn;
	backup->ready_us = life.now_us + SECOND_US;
}

static void
fork_timeline(uint32_t parent, uint64_t fork, const char *mark)
{
	struct timeline *next = &life.timelines[++life.timeline];
	char lsn[LSN_TEXT_MAX], before[sizeof(next->history)];

	memcpy(before, life.timelines[parent].history, sizeof(before));
	snprintf(next->history, sizeof(next->history),
	    "%.3800s%" PRIu32 "\t%s\t\n%s", before, parent,
	    lsn_format((lsn_t){ fork }, lsn), mark);
	next->parent = parent;
	next->begin = life.lsn = fork;
	write_wal();
}

/* The old primary keeps writing after the fork, and may finish a backup. */
static void
fail_over(void)
{
	const uint64_t fork = life.lsn;

	if (draw(2) == 0)
		back_up();
	fork_timeline(life.timeline, fork, "");
}

/*
 * The primary switches and archives its WAL file before its last checkpoint.
 * The new timeline's parent is the recovery target timeline, not the timeline
 * on which recovery stopped.
 */
static void
accept_restore(void)
{
	const struct lineage_restore turn = { life.now_us, life.timeline,
		{ life.timelines[life.timeline].archived + 160 } };
	char mark[LINEAGE_MARK_MAX];
	const struct commit *last;
	uint32_t parent = life.timeline;

	life.newest = (int)draw((uint64_t)life.commit_count);
	last = &life.commits[life.newest];
	while (!leads_to(parent, last->timeline, last->lsn + 8))
		parent--;
	fork_timeline(parent, last->lsn + 8, lineage_mark(&turn, mark));
}

static void
segments(uint32_t timeline, uint64_t from, uint64_t to)
{
	if (from < to)
		life.ranges[repository.segments.count++] = (struct wal_range){
			timeline, { from }, { to }
		};
}

static void
fill_archive(void)
{
	for (uint32_t i = 1; i <= life.timeline; i++) {
		const uint64_t from = life.timelines[i].begin / SEGMENT *
		    SEGMENT;
		const uint64_t to = life.timelines[i].archived;

		if (i > 1)
			life.ranges[repository.segments.count++] =
			    wal_history(i);
		segments(i, from, to < life.lost ? to : life.lost);
		segments(i, from > life.lost ? from : life.lost + SEGMENT, to);
	}
	repository.newest = life.timeline;
}

static void
live(uint64_t seed)
{
	life = (struct life){ .random = seed,
		.lsn = SEGMENT,
		.timeline = 1,
		.now_us = BEGIN_US - STEP_US };
	repository = (struct catalog){ .repo.run = &test_run,
		.backups = life.backups,
		.segments = { SEGMENT, 0, life.ranges } };
	commit();
	back_up();
	for (int step = 0; step < STEPS; step++) {
		const uint64_t event = step < STEPS - 1 ? draw(16) : 15;

		life.now_us += STEP_US;
		if (event < 2)
			fail_over();
		else if (event < 5)
			back_up();
		else if (event == 5 && seed % 3 == 0)
			accept_restore();
		else
			commit();
		life.seen[step] = life.newest;
	}
	if (seed % 2 == 0)
		life.lost = (1 + draw(life.lsn / SEGMENT)) * SEGMENT;
	fill_archive();
}

/* ---- a model of pgBackRest and of recovery ---- */

/*
 * Returns the last commit in a timeline's history that is not after the given
 * time and LSN, or -1.
 */
static int
last_commit(uint32_t line, int64_t at_us, uint64_t lsn)
{
	int i = life.commit_count;

	while (--i >= 0 &&
	    (life.commits[i].at_us > at_us || life.commits[i].lsn > lsn ||
		!leads_to(line, life.commits[i].timeline,
		    life.commits[i].lsn + 8)))
		continue;
	return i;
}

char *
test_pgbackrest_read(struct pgbackrest *repo, const char *directory,
    const char *name)
{
	(void)repo;
	(void)directory;
	return strdup(life.timelines[strtoul(name, NULL, 16)].history);
}

/*
 * If script is set, it replaces the simulated commits as the contents of the
 * WAL.
 */
static const struct wal_event *script;
static size_t script_len;
static int segments_read;

int
test_wal_events_read(const struct wal_span *span, struct wal_events *events)
{
	const size_t count = script != NULL ? script_len :
					      (size_t)life.commit_count;
	struct wal_event event;

	segments_read++;
	events->count = 0;
	if (events->list == NULL)
		events->list = calloc((size_t)MOST, sizeof(event));
	for (size_t i = 0; i < count && events->list != NULL; i++) {
		event = script != NULL ?
		    script[i] :
		    (struct wal_event){ .lsn = { life.commits[i].lsn },
			    .at_us = life.commits[i].at_us };
		if (event.lsn.value >= span->from.value &&
		    event.lsn.value < span->to.value &&
		    (script != NULL ||
			leads_to(span->branch->timeline,
			    life.commits[i].timeline, event.lsn.value + 8)))
			events->list[events->count++] = event;
	}
	return 0;
}

/* Returns the last commit in the restored copy, or -1 if recovery fails. */
static int
recover(const json_t *plan)
{
	const struct backup *backup =
	    &life.backups[strtoul(json_text(plan, "label"), NULL, 10)];
	const uint32_t line = (uint32_t)json_number_of(plan, "timeline");
	lsn_t end = backup->stop;

	if (strcmp(json_text(plan, "kind"), "immediate") != 0 &&
	    lsn_parse(json_text(plan, "value"), &end) != 0)
		return -1;
	if (!leads_to(line, backup->timeline, backup->stop.value) ||
	    end.value < backup->stop.value ||
	    (life.lost + SEGMENT > backup->start.value &&
		life.lost <= end.value))
		return -1;
	return last_commit(line, INT64_MAX, end.value);
}

/* Tests the target "latest", which the weekly restore test uses. */
static void
test_latest(void)
{
	int wrong = 0;

	for (uint64_t seed = 1; seed <= SEEDS; seed += 2) {
		json_t *plan;

		live(seed);
		back_up();
		repository.segments.count = 0;
		fill_archive();
		plan = plan_restore(&repository, NULL, false);
		wrong += plan == NULL || recover(plan) != life.newest ||
		    strtoul(json_text(plan, "label"), NULL, 10) !=
			repository.count - 1;
		json_decref(plan);
	}
	is_int(wrong, 0,
	    "the latest is from the last backup, with no commit since");
}

/*
 * Histories that lose their very last WAL file are skipped, because that loss
 * cannot be detected.
 */
static void
test_latest_with_gap(void)
{
	int gaps = 0, wrong = 0;

	for (uint64_t seed = 2; seed <= SEEDS; seed += 2) {
		char name[WAL_NAME_MAX];
		bool stops_early;
		json_t *plan;

		live(seed);
		plan = plan_restore(&repository, NULL, false);
		if (plan == NULL || life.lost >= life.lsn / SEGMENT * SEGMENT ||
		    json_number_of(plan, "timeline") != life.timeline) {
			json_decref(plan);
			continue;
		}
		stops_early = recover(plan) != life.newest;
		gaps += stops_early;
		snprintf(name, sizeof(name), "%016" PRIX64,
		    life.lost / SEGMENT);
		wrong += stops_early !=
		    (strstr(json_text(plan, "missing_wal"), name) != NULL);
		json_decref(plan);
	}
	ok(gaps > 0, "some archives lack a file since their last backup");
	is_int(wrong, 0, "the plan names that file, and no other");
}

static void
test_damaged(void)
{
	int wrong = 0, unsaid = 0;

	for (uint64_t seed = 1; seed <= SEEDS; seed += 6) {
		json_t *plan;

		live(seed);
		for (size_t i = 1; i < repository.count; i++)
			life.backups[i].damaged = true;
		plan = plan_restore(&repository, NULL, false);
		wrong += strcmp(json_text(plan, "label"), "000") != 0 ||
		    recover(plan) != life.newest;
		json_decref(plan);
		life.backups[0].damaged = true;
		plan = plan_restore(&repository, NULL, false);
		unsaid += !json_is_true(json_object_get(plan, "damaged"));
		json_decref(plan);
	}
	is_int(wrong, 0, "an older sound backup is preferred to a damaged one");
	is_int(unsaid, 0, "without one, the plan says that it is damaged");
}

/* Judges by the simulated history, without lineage.c. */
static bool
suits_standby(const struct backup *backup)
{
	return !backup->damaged &&
	    leads_to(life.timeline, backup->timeline, backup->stop.value) &&
	    (life.lost == 0 ||
		life.lost < backup->start.value / SEGMENT * SEGMENT ||
		life.lost > life.lsn);
}

static void
test_standby(void)
{
	static struct timeline_branch branch = { .catalog = &repository };
	int wrong = 0, older = 0, none = 0, early = 0;

	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		const struct backup *best = NULL;
		lsn_t end;

		live(seed);
		end.value = life.timelines[life.timeline].archived;
		for (size_t i = 0; i < repository.count; i++) {
			life.backups[i].damaged = draw(3) == 0;
			if (suits_standby(&life.backups[i]))
				best = &life.backups[i];
		}
		(void)branch_read(&branch, life.timeline);
		wrong += branch_backup_for_standby(&branch, end) != best;
		none += best == NULL;
		older += best != NULL &&
		    best != &life.backups[repository.count - 1];
		end.value += SEGMENT;
		early += branch_backup_for_standby(&branch, end) != NULL;
	}
	is_int(wrong, 0,
	    "a standby gets the newest sound backup that leads to the primary");
	ok(older > 0 && none > 0,
	    "%d times that is an older one, %d times none", older, none);
	is_int(early, 0,
	    "none fits while the archive lacks the primary's file");
}

static void
test_lost_wal(void)
{
	static struct timeline_branch branch = { .catalog = &repository };
	int gaps = 0, missed = 0, early = 0;

	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct recovery_window window = { 0 };

		live(seed);
		(void)branch_read(&branch, life.timeline);
		if (life.lost == 0 || !branch_next_window(&branch, &window) ||
		    window.reach.value != life.lost ||
		    life.lost + SEGMENT > life.lsn)
			continue;
		gaps++;
		missed += !branch_has_lost_wal(&branch, &window, (lsn_t){ 0 });
		missed += !branch_has_lost_wal(&branch, &window,
		    (lsn_t){ life.lost + SEGMENT });
		early += branch_has_lost_wal(&branch, &window, window.reach);
	}
	ok(gaps > 0, "%d archives have a gap after the last backup", gaps);
	is_int(missed, 0, "a file that has left the archive is noticed");
	is_int(early, 0, "one that is still to be pushed is not lost");
}

static bool
fall_back(json_t *plan)
{
	static struct timeline_branch branch = { .catalog = &repository };
	const struct backup *failed = catalog_find(&repository,
	    json_text(plan, "label"));

	return failed != NULL &&
	    branch_read(&branch, (uint32_t)json_number_of(plan, "timeline")) ==
	    1 &&
	    plan_fall_back(plan, failed, &branch, true);
}

/* For every moment of a history, makes one backup after another unreadable. */
static void
test_unreadable(void)
{
	int wrong = 0, tried = 0;

	for (uint64_t seed = 1; seed <= SEEDS / 5; seed++) {
		live(seed);
		for (int step = 0; step < STEPS - 1; step++) {
			json_t *to = json_pack("{s:I}", "time_us",
			    (json_int_t)BEGIN_US + step * STEP_US +
				STEP_US / 2);
			json_t *plan = plan_restore(&repository, to, false);

			for (; fall_back(plan); tried++)
				wrong += recover(plan) != life.seen[step];
			json_decref(plan);
			json_decref(to);
		}
	}
	ok(tried > 0, "%d older backups stand in for unreadable ones", tried);
	is_int(wrong, 0, "each of them restores the same commits");
}

/* ---- scripted WAL: segment n was written in second n ---- */

#define AT(n) (BEGIN_US + (int64_t)(n)*SECOND_US)
#define IN(n)                                                                  \
	{                                                                      \
		(n) * SEGMENT + 40                                             \
	}
#define COMMIT(n, xid)                                                         \
	{                                                                      \
		WAL_COMMIT, xid, IN(n), AT(n), 0                               \
	}
#define ROW (UINT64_C(1262) << 32)

static void
add_backup(uint64_t segment)
{
	life.backups[repository.count++] = (struct backup){ .timeline = 1,
		.start = { segment * SEGMENT },
		.stop = { segment * SEGMENT + 8 },
		.ready_us = AT(segment) };
}

static void
use_script(const struct wal_event *events, size_t count)
{
	script = events;
	script_len = count;
	repository.count = repository.segments.count = 0;
	repository.newest = 1;
	segments(1, SEGMENT,
	    (events[count - 1].lsn.value / SEGMENT + 1) * SEGMENT);
	add_backup(1);
}

/*
 * expected has the form "SEGMENT-SKIPPED": the segment where recovery stops,
 * and the number of commits left out.
 */
static void
stops(const char *xid, int second, const char *expected, const char *name)
{
	json_t *to = xid != NULL ?
	    json_pack("{s:s}", "xid", xid) :
	    json_pack("{s:I}", "time_us", (json_int_t)AT(second));
	json_t *plan = plan_restore(&repository, to, false);
	char got[64] = "refused";
	lsn_t lsn = { 0 };

	(void)lsn_parse(json_text(plan, "value"), &lsn);
	if (plan != NULL)
		snprintf(got, sizeof(got), "%" PRIu64 "-%lld",
		    lsn.value / SEGMENT, json_number_of(plan, "skipped"));
	is_text(got, expected, name);
	json_decref(plan);
	json_decref(to);
}

static void
test_drops(void)
{
	static const struct wal_event wal[] = {
		COMMIT(2, 100),
		{ WAL_INVALIDATION, 0, IN(4), 0, ROW },
		COMMIT(5, 101),
		{ WAL_SHARED_DELETE, 102, IN(6), 0, ROW },
		COMMIT(7, 103),
		COMMIT(50, 104),
		{ WAL_REMOVAL, 102, IN(51), 0, 0 },
		COMMIT(52, 105),
		{ WAL_COMMIT, 102, IN(53), AT(53), 1 },
		COMMIT(55, 106),
		{ WAL_REMOVAL, 107, IN(56), 0, 0 },
		COMMIT(57, 108),
		{ WAL_RESTART, 0, IN(58), 0, 0 },
		COMMIT(59, 109),
		COMMIT(61, 110),
		{ WAL_CLEANUP, 0, IN(62), 0, 0 },
		COMMIT(64, 111),
	};

	use_script(wal, sizeof(wal) / sizeof(wal[0]));
	stops(NULL, 3, "2-0", "a time before DROP DATABASE stops at a commit");
	stops(NULL, 5, "2-1", "a time within it stops before it began");
	stops(NULL, 8, "2-2", "... also after its row was deleted");
	stops("102", 0, "2-4",
	    "so does its transaction id, however long it took");
	stops(NULL, 54, "53-0", "a time after it includes it");
	stops(NULL, 57, "55-1", "a time within DROP TABLESPACE");
	stops(NULL, 60, "59-0", "a drop that a crash ended holds nothing back");
	stops(NULL, 63, "62-0",
	    "a database that was moved leaves no old files");
	stops("107", 0, "refused", "a transaction that never committed");
	add_backup(20);
	stops("102", 0, "2-4", "a backup taken during the drop is not used");
}

static void
test_order_of_attempts(void)
{
	static const char *const labels[] = { "1F", "1F_2I", "1F_3I", "4F",
		"4F_5I", "4F_6I" };
	static const struct wal_event wal[] = { COMMIT(9, 100) };
	char tried[64] = "";
	json_t *plan;

	use_script(wal, 1);
	repository.count = 0;
	for (size_t i = 0; i < sizeof(labels) / sizeof(labels[0]); i++) {
		add_backup(i + 1);
		snprintf(life.backups[i].label, LABEL_SIZE, "%s", labels[i]);
	}
	plan = plan_restore(&repository, NULL, false);
	while (fall_back(plan))
		snprintf(tried + strlen(tried), sizeof(tried) - strlen(tried),
		    "%s ", json_text(plan, "label"));
	is_text(tried, "4F 1F_3I 1F ", "each full backup costs two attempts");
	json_decref(plan);
}

static void
test_long_archive(void)
{
	enum {
		COUNT = 50000
	};
	static struct wal_event wal[COUNT];

	for (uint32_t i = 0; i < COUNT; i++)
		wal[i] = (struct wal_event)COMMIT(i + 2, i + 2 - 20000);
	use_script(wal, COUNT);
	segments_read = 0;
	stops(NULL, 12345, "12345-0", "a time among 50000 segments");
	stops("4294967290", 0, "19993-0", "a transaction before a wraparound");
	ok(segments_read < 100, "both together read %d", segments_read);
}

int
main(void)
{
	int wrong = 0, right = 0, refused = 0, in_vain = 0;

	mutant = getenv("MUTANT");
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		live(seed);
		for (int step = 0; step < STEPS - 1; step++) {
			const int64_t time_us = BEGIN_US + step * STEP_US +
			    STEP_US / 2;
			json_t *to = json_pack("{s:I}", "time_us",
			    (json_int_t)time_us);
			json_t *plan = plan_restore(&repository, to, false);

			if (plan == NULL) {
				refused++;
				in_vain += life.lost == 0 && seed % 3 != 0;
			} else if (recover(plan) == life.seen[step])
				right++;
			else if (wrong++ == 0)
				printf("# seed %" PRIu64
				       ", step %d: %s from backup %s\n",
				    seed, step, json_text(plan, "kind"),
				    json_text(plan, "label"));
			json_decref(plan);
			json_decref(to);
		}
	}
	is_int(wrong, 0, "a copy has exactly what clients saw at its time");
	is_int(in_vain, 0, "with a whole archive no time is refused");
	ok(right > refused && refused > 0, "%d times were restored, %d refused",
	    right, refused);
	test_damaged();
	test_standby();
	test_lost_wal();
	test_latest();
	test_latest_with_gap();
	test_unreadable();
	test_order_of_attempts();
	test_drops();
	test_long_archive();
	return done_testing();
}
