/*
 * decide_archive_test.c - how the coordinator records archived files, chooses
 * the node that pushes, and declares files lost.
 */
#include "archive_cluster.h"

#define SECOND_US INT64_C(1000000)

static struct report_archive *
archive_of(uint32_t id)
{
	return &report_of(id)->more.archive;
}

/* Makes the node report the first overdue segment that it has; 0 = none. */
static void
has_from(uint32_t id, uint64_t first)
{
	struct archive_gaps overdue;

	archived_overdue(&w.state, &overdue);
	archive_of(id)->looked_for = archived_mark(&overdue);
	archive_of(id)->offer = first == 0 ? (struct wal_range){ 0 } :
					     segments(1, first, first + 1);
	say(id);
}

/* Sets up a cluster in which segments 5 to 8 are overdue. */
static void
begin(void)
{
	archive_start();
	note(segments(1, 3, 5), false);
	note(segments(1, 9, 10), false);
	w.input.time_us = w.state.archived.noted_us + 2 * SECOND_US;
	say_all();
}

static uint32_t
next_pusher(void)
{
	return wanted() == CMD_PUSHER && apply(&w.decision.command) ?
	    w.state.archived.pusher_id :
	    0;
}

static void
test_notes(void)
{
	begin();
	archive_of(1)->notes = (struct archive_notes){ SEGMENT, 2,
		{ { segments(1, 9, 10), false },
		    { segments(1, 10, 12), false } },
		TRIAL_REFUSED };
	say(1);
	ok(wanted() == CMD_ARCHIVED && w.decision.command.u.archived.count == 1,
	    "what is new is noted");
	is_int(w.decision.command.u.archived.trial, TRIAL_NOT_YET,
	    "not the trial of another command");
	ok(apply(&w.decision.command) && wanted() == CMD_NONE, "once");
	archive_of(1)->command = archived_command_mark(&w.state);
	say(1);
	is_int(wanted(), CMD_NONE, "not twice within a second");
	w.input.time_us += SECOND_US;
	ok(wanted() == CMD_ARCHIVED && apply(&w.decision.command) &&
		w.state.archived.trial == TRIAL_REFUSED,
	    "then the trial");
	set_line("archive_command", "another %p");
	is_int(w.state.archived.trial, TRIAL_NOT_YET, "another is tried anew");

	begin();
	archive_of(1)->notes = (struct archive_notes){ SEGMENT, 1,
		{ { segments(1, 10, 12), false } }, TRIAL_NOT_YET };
	archive_of(3)->notes = (struct archive_notes){ SEGMENT, 1,
		{ { segments(1, 5, 9), false } }, TRIAL_NOT_YET };
	say_all();
	ok(wanted() == CMD_ARCHIVED && w.decision.command.u.archived.count == 2,
	    "a busy primary keeps nobody from being heard");
}

static void
test_pusher(void)
{
	begin();
	is_int(wanted(), CMD_NONE, "nobody has looked yet");
	has_from(2, 6);
	has_from(3, 5);
	is_int(next_pusher(), 3, "who has the oldest pushes");
	has_from(1, 5);
	is_int(next_pusher(), 0, "and is left at it");
	strcpy(archive_of(3)->push_error, "no such directory");
	say(3);
	is_int(next_pusher(), 0, "also when it fails");
	w.input.time_us += 15 * SECOND_US;
	is_int(next_pusher(), 1, "for a while: then the next one tries");
	has_from(1, 0);
	is_int(next_pusher(), 3, "another when it has no more");
}

static bool
gives_up(uint64_t from, uint64_t to)
{
	const struct archive_note *lost = w.decision.command.u.archived.list;

	return wanted() == CMD_ARCHIVED && lost->lost &&
	    lost->wal.from.value == AT(from) && lost->wal.to.value == AT(to);
}

static void
test_lost(void)
{
	begin();
	has_from(1, 0);
	has_from(2, 0);
	is_int(wanted(), CMD_NONE, "one node has not looked: nothing is lost");
	has_from(3, 7);
	ok(gives_up(5, 7), "all have: up to the first that one of them has");
	ok(strstr(w.decision.command.why,
	       "000000010000000000000005 to "
	       "000000010000000000000006") != NULL,
	    "the event names them");
	archive_of(2)->notes = (struct archive_notes){ SEGMENT, 1,
		{ { segments(1, 5, 7), false } }, TRIAL_NOT_YET };
	say(2);
	w.input.time_us = w.state.archived.noted_us;
	is_int(wanted(), CMD_NONE, "not what has just been pushed");

	begin();
	has_from(1, 0);
	has_from(2, 0);
	has_from(3, 0);
	ok(gives_up(5, 9), "nobody has any");
	note(segments(1, 6, 7), false);
	is_int(wanted(), CMD_NONE, "answers to another question do not count");
}

int
main(void)
{
	test_notes();
	test_pusher();
	test_lost();
	return done_testing();
}
