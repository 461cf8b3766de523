/*
 * archived_test.c - finding the files missing from the archive, from the
 * recorded files and the epoch history.
 */
#include "core/archived.h"

#include "archive_cluster.h"

/*
 * Formats the missing files as "1:5-8 2:h": timeline, then segments or history.
 */
static const char *
text_of(void (*find)(const struct state *, struct archive_gaps *))
{
	static char text[1024];
	struct archive_gaps lacks;
	struct wal_range wal;
	size_t len = 0;
	uint32_t i;

	find(&w.state, &lacks);
	text[0] = '\0';
	for (i = 0; i < lacks.count; i++) {
		wal = lacks.list[i].wal;
		len += (size_t)snprintf(text + len, sizeof(text) - len,
		    "%s%u:", i > 0 ? " " : "", wal.timeline);
		if (wal_is_history(wal))
			len += (size_t)snprintf(text + len, sizeof(text) - len,
			    "h");
		else
			len += (size_t)snprintf(text + len, sizeof(text) - len,
			    wal.to.value > AT(100000) ? "%u-" : "%u-%u",
			    (unsigned)(wal.from.value / SEGMENT),
			    (unsigned)(wal.to.value / SEGMENT));
	}
	return text;
}

#define OVERDUE(want, name) is_text(text_of(archived_overdue), want, name)

static void
test_one_timeline(void)
{
	cluster_start(3);
	w.state.level = 1;
	set_line("archive_command", "push %p");
	ok(!note(segments(1, 3, 4), false), "nothing is noted at level 1");
	archive_start();
	is_text(text_of(archived_missing), "", "nothing before the first file");
	ok(note(segments(1, 3, 3), false), "the archiver has come to one");
	is_text(text_of(archived_missing), "1:3-",
	    "from there on all is wanted");
	OVERDUE("", "... of the archiver");
	ok(note(segments(1, 3, 5), false) && note(segments(1, 5, 6), false) &&
		w.state.archived.count == 1,
	    "runs that touch are one");
	ok(!note(segments(1, 4, 5), false), "what is known has no effect");
	is_int(archived_due(&w.state).value, AT(6), "the next one is due");
	note(segments(1, 9, 10), false);
	OVERDUE("1:6-9", "what it has passed is overdue");
	note(segments(1, 7, 8), true);
	OVERDUE("1:6-7 1:8-9", "what is given up is not");
	is_int(w.state.archived.lost_files, 1, "... and is counted");
	ok(!note((struct wal_range){ 1, { AT(20) + 1 }, { AT(21) } }, false) &&
		!note(segments(1, 21, 20), false) &&
		!note(segments(0, 20, 21), false),
	    "runs that are none are not taken");
	set_line("archive_command", "another %p");
	OVERDUE("1:6-7 1:8-9", "another command goes on");
	set_line("archive_command", "");
	ok(!lsn_is_known(w.state.archived.from) && w.state.archived.count == 0,
	    "without one all is forgotten");
}

static void
test_forks(void)
{
	archive_start();
	note(segments(1, 3, 5), false);
	fork_from(1, AT(8) + 100);
	OVERDUE("1:5-8", "the file of the fork is the new timeline's");
	is_text(text_of(archived_missing), "1:5-8 2:h 2:8-",
	    "as is its history");
	note(segments(2, 8, 9), false);
	OVERDUE("1:5-8 2:h", "which is overdue once the archiver is past it");
	fork_from(2, AT(9) + 50);
	fork_from(3, AT(9) + 90);
	OVERDUE("1:5-8 2:h 3:h", "a timeline without a file has a history");
	fork_from(4, AT(11));
	OVERDUE("1:5-8 2:h 3:h 4:h 4:9-11", "a fork between two files");
	fork_from(1, AT(10) + 5);
	OVERDUE("1:5-10", "timelines that were stepped over are not asked for");
	ok(!archived_is_on_line(&w.state, segments(4, 9, 10)) &&
		!archived_is_on_line(&w.state, wal_history(4)) &&
		!archived_is_on_line(&w.state, segments(1, 10, 11)) &&
		!archived_is_on_line(&w.state, wal_history(7)),
	    "off the line");
	ok(archived_is_on_line(&w.state, segments(1, 1, 2)) &&
		!archived_is_tracked(&w.state, segments(1, 1, 2)) &&
		archived_is_tracked(&w.state, wal_history(6)),
	    "on it");
	seal(7);
	promote(7, 2, 1, 1, 3);
	OVERDUE("", "nothing while it is not known where the line goes");

	archive_start();
	note(segments(1, 3, 12), false);
	fork_from(1, AT(8) + 100);
	is_int(archived_due(&w.state).value, AT(8),
	    "files from beyond a fork do not stand for those of the new "
	    "timeline");
}

/* The parent of a restored copy is the timeline that its recovery followed. */
static void
test_restored(void)
{
	archive_start();
	note(segments(1, 3, 5), false);
	fork_from(1, AT(8) + 100);
	fork_from(2, AT(9) + 50);
	fork_from(3, AT(6) + 7);
	is_text(text_of(archived_missing), "1:5-6 4:h 4:6-",
	    "timelines that begin after the point of a restore are not asked "
	    "for");
}

static void
test_forgetting(void)
{
	uint32_t timeline;
	bool whole = true;

	archive_start();
	note(segments(1, 2, 4), false);
	for (timeline = 2; timeline < 3 * ARCHIVED_MAX; timeline++) {
		fork_from(timeline - 1, AT(2 * timeline) + 7);
		note(wal_history(timeline), false);
		note(segments(timeline, 2ULL * timeline, 2ULL * timeline + 2),
		    false);
		whole = whole && text_of(archived_overdue)[0] == '\0';
	}
	ok(whole, "what is forgotten for room is not lacking");
	ok(w.state.archived.from.value > AT(ARCHIVED_MAX), "it is left behind");
}

/* Records files in any order, and compares the result with a simple list. */
static void
test_any_order(void)
{
	enum {
		FILES = 2 * ARCHIVE_GAPS_MAX - 2,
		ROUNDS = 200
	};
	uint32_t random = 18, round, i, from, wrong = 0;
	struct archive_gaps lacks;
	bool there[FILES + 4];
	uint64_t missing;

	for (round = 0; round < ROUNDS; round++) {
		archive_start();
		memset(there, 0, sizeof(there));
		note(segments(1, 1, 1), false);
		note(segments(1, FILES + 3, FILES + 4), false);
		for (i = 0; i < round % 24; i++) {
			random = random * 1103515245U + 12345U;
			from = 1 + (random >> 8U) % FILES;
			note(segments(1, from, from + 1 + (random >> 20U) % 2),
			    (random >> 24U) % 4 == 0);
			there[from] = true;
			there[from + (random >> 20U) % 2] = true;
		}
		for (missing = 0, i = 1; i < FILES + 3; i++) {
			missing += !there[i];
			wrong += there[i] !=
			    archived_knows(&w.state.archived,
				segments(1, i, i + 1));
		}
		archived_overdue(&w.state, &lacks);
		wrong += archived_file_count(&lacks) != missing;
	}
	is_int(wrong, 0, "notes in any order, and overlapping");
}

static void
test_current_command(void)
{
	static struct state changed;
	const uint64_t mark = archived_text_mark(
	    "FAILOVERD_BACKUP='/5%'/backup; cp pg_wal/F $FAILOVERD_BACKUP/F");

	snprintf(changed.settings.archive_command,
	    sizeof(changed.settings.archive_command), "%s",
	    "cp %p $FAILOVERD_BACKUP/%f");
	ok(archived_command_is_current(&changed, "/5%", "F", mark),
	    "the current command is known as PostgreSQL runs it");
	changed.settings.archive_command[0] = 'x';
	ok(!archived_command_is_current(&changed, "/5%", "F", mark),
	    "the previous command is not current");
	ok(archived_command_is_current(&changed, "/5%", "F", 0),
	    "a program that names no command is believed");
}

int
main(void)
{
	test_one_timeline();
	test_forks();
	test_restored();
	test_forgetting();
	test_any_order();
	test_current_command();
	return done_testing();
}
