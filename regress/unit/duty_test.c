/*
 * duty_test.c - the duty tables of a running standby and of a running primary.
 *
 * To test priorities, all duties are made due at once and their causes are
 * removed one by one.  Safety rules are checked for every combination of a
 * role's facts.
 */
#include "core/duty.h"

#include "tap.h"

#define COUNT(a)  (sizeof(a) / sizeof((a)[0]))
#define ROWS_MAX  64
#define BIT(duty) (1u << (duty))

static struct duty_facts f;

/* The result of reading a table when no "tried" duty starts anything. */
struct duty_outcome {
	const struct duty_row *row;
	uint32_t tried; /* BIT() of each duty that was tried */
};

static bool reached[DUTY_ROLE_COUNT][ROWS_MAX];

static struct duty_outcome
turn(enum duty_role role)
{
	struct duty_outcome out = { NULL, 0 };

	for (;;) {
		out.row = duty_next(role, &f, out.row);
		reached[role][out.row - duty_row(role, 0)] = true;
		if (!duty_is_tried(out.row->duty))
			return out;
		out.tried |= BIT(out.row->duty);
	}
}

static void
expect(enum duty_role role, enum duty duty, uint32_t tried, const char *name)
{
	struct duty_outcome out = turn(role);

	if (!ok(out.row->duty == duty && out.tried == tried, "%s: %s",
		duty_role_name(role), name))
		fprintf(stderr, "# got \"%s\" after %#x\n",
		    duty_name(out.row->duty), out.tried);
}

static void
expect_why(const char *want)
{
	char text[200];

	duty_why(turn(DUTY_OF_STANDBY).row, "n1", text, sizeof(text));
	is_text(text, want, want);
}

#define WATCHES	     (BIT(DUTY_WATCH_ARCHIVE) | BIT(DUTY_WATCH_PAUSE))
#define OF_STREAMING (BIT(DUTY_TAKE_HBA) | BIT(DUTY_KEEP_WAL))
#define AT_REST	     (BIT(DUTY_KEEP_WAL) | BIT(DUTY_TRY_ARCHIVE))

static void
test_standby_ladder(void)
{
	const enum duty_role role = DUTY_OF_STANDBY;
	uint32_t tried = WATCHES;

	f = (struct duty_facts){ .streaming = true,
		.password_changed = true,
		.list_differs = true,
		.new_timeline = true,
		.gate_closed = true,
		.order_age_ms = DUTY_SETTLED_MS + 1,
		.commands_changed = true,
		.written_age_ms = DUTY_TAKEN_MS + 1,
		.gate_written = true,
		.slots_changed = true,
		.slots_behind = true,
		.halted = true,
		.paused = true,
		.fed = true };
	expect(role, DUTY_REWRITE, tried, "the password comes first");
	f.password_changed = false;
	tried |= BIT(DUTY_REPAIR);
	expect(role, DUTY_REWRITE, tried, "then files that do not count");
	f.written_age_ms = DUTY_TAKEN_MS;
	expect(role, DUTY_CONFIGURE, tried, "... once they have had time");
	f.list_differs = false;
	f.written_age_ms = DUTY_SETTLED_MS + 1;
	expect(role, DUTY_REWRITE, tried, "then the end of a change");
	f.order_age_ms = DUTY_SETTLED_MS;
	expect(role, DUTY_CONFIGURE, tried, "then the archive's commands");
	f.commands_changed = false;
	expect(role, DUTY_OPEN_GATE, tried, "then the gate");
	f.gate_closed = false;
	expect(role, DUTY_OPEN_GATE, tried, "... until that is written");
	f.gate_written = false;
	expect(role, DUTY_MAKE_SLOTS, tried, "then missing slots");
	f.slots_changed = false;
	expect(role, DUTY_ADVANCE_SLOTS, tried, "then slots that are behind");
	f.slots_behind = false;
	expect(role, DUTY_DONE_HALTED, tried | OF_STREAMING,
	    "one that streams is done, whatever its replay does");
	f.streaming = false;
	tried |= BIT(DUTY_TAKE_HBA);
	expect(role, DUTY_WAIT_HALTED, tried, "else it waits for a restart");
	f.halted = false;
	expect_why(
	    "replay is paused, and must be resumed to follow n1: run "
	    "SELECT pg_wal_replay_resume()");
	f.paused = false;
	expect_why(
	    "restoring WAL from the archive until it can stream from n1");
	f.fed = false;
	expect_why("waiting to stream from n1");
	f.streaming = true;
	expect(role, DUTY_DONE, tried | OF_STREAMING, "at rest");
}

static void
test_primary_ladder(void)
{
	const enum duty_role role = DUTY_OF_PRIMARY;
	uint32_t tried = 0;

	f = (struct duty_facts){ .gate_closed = true,
		.roles_stale = true,
		.addresses_changed = true,
		.slots_changed = true,
		.slots_behind = true,
		.commands_changed = true };
	expect(role, DUTY_LEARN_LIST, 0, "the list in force comes first");
	f.list_known = true;
	expect(role, DUTY_REWRITE, BIT(DUTY_WATCH_GATE), "then who is let in");
	f.addresses_changed = false;
	expect(role, DUTY_REWRITE, BIT(DUTY_WATCH_GATE), "a gate that closes");
	f.gate_closed = false;
	f.gate_written = true;
	expect(role, DUTY_REWRITE, 0, "a gate that opens");
	f.gate_written = false;
	expect(role, DUTY_MAKE_ROLES, 0, "then the roles");
	f.roles_resting = true;
	expect(role, DUTY_MAKE_SLOTS, 0, "whose failure holds nothing up");
	f.slots_changed = false;
	tried = BIT(DUTY_RENEW_SLOTS) | BIT(DUTY_REPAIR);
	expect(role, DUTY_CHANGE_LIST, tried, "then the list of the order");
	f.list_confirmed = true;
	tried |= BIT(DUTY_TAKE_HBA);
	expect(role, DUTY_ADVANCE_SLOTS, tried, "then slots that are behind");
	f.slots_behind = false;
	expect(role, DUTY_REWRITE, tried, "then the archive's commands");
	f.commands_changed = false;
	expect(role, DUTY_DONE, tried | AT_REST, "at rest");
}

static void
test_promoted(void)
{
	const enum duty_role role = DUTY_OF_PRIMARY;
	const uint32_t tried = BIT(DUTY_RENEW_SLOTS) | BIT(DUTY_REPAIR) |
	    BIT(DUTY_TAKE_HBA),
		       aside = BIT(DUTY_CHECKPOINT_ASIDE);

	f = (struct duty_facts){ .list_known = true,
		.list_confirmed = true,
		.promoted = true,
		.roles_stale = true,
		.password_agreed = true,
		.order_age_ms = DUTY_FIRST_COMMIT_MS - 1 };
	expect(role, DUTY_DONE_WATCHING, tried,
	    "the first commit has the disk");
	f.order_age_ms++;
	expect(role, DUTY_MAKE_ROLES, 0, "... but not for ever");
	f.order_age_ms = 0;
	f.committed = true;
	expect(role, DUTY_MAKE_ROLES, 0, "after it the password is set");
	f.password_agreed = false;
	expect(role, DUTY_DONE, tried | aside | AT_REST,
	    "... if it was ever changed");
	f.checkpoint_resting = true;
	expect(role, DUTY_DONE, tried | AT_REST, "a failed checkpoint rests");
	f.checkpoint_resting = false;
	f.checkpointed = true;
	expect(role, DUTY_DONE, tried | AT_REST, "one checkpoint is enough");
}

static void
test_switchover(void)
{
	const uint32_t asked = WATCHES | BIT(DUTY_ASK_HOOKS);
	const uint32_t archiver = BIT(DUTY_AWAIT_ARCHIVER);

	f = (struct duty_facts){ .checkpoint_ordered = true };
	expect(DUTY_OF_PRIMARY, DUTY_LEARN_LIST, 0,
	    "an agent that starts during a job reads the list");
	f.list_known = true;
	expect(DUTY_OF_PRIMARY, DUTY_CHANGE_LIST, 0,
	    "a standby that was lost just before the job leaves the list");
	f.order_age_ms = DUTY_OLDER_LIST_MS;
	expect(DUTY_OF_PRIMARY, DUTY_CHECKPOINT, archiver,
	    "a switchover goes ahead if that change does not succeed");
	f.list_is_newer = true;
	expect(DUTY_OF_PRIMARY, DUTY_CHANGE_LIST, 0,
	    "a standby that is lost meanwhile leaves the list");
	f.list_confirmed = true;
	f.commands_changed = true;
	expect(DUTY_OF_PRIMARY, DUTY_CHECKPOINT,
	    archiver | BIT(DUTY_EMPTY_ARCHIVE),
	    "its archiver is left without work, if that can be done");
	f.commands_changed = false;
	expect(DUTY_OF_STANDBY, DUTY_CHECKPOINT, asked, "after its hooks");
	f.checkpoint_broke = true;
	expect(DUTY_OF_PRIMARY, DUTY_FAIL, archiver,
	    "an error fails the order");
	expect_why("the checkpoint did not finish");
	f.checkpoint_made = true;
	expect(DUTY_OF_PRIMARY, DUTY_DONE, archiver | BIT(DUTY_ASK_SUCCESSOR),
	    "done only after the next primary was asked");
	f.behind = true;
	expect(DUTY_OF_STANDBY, DUTY_WAIT, asked,
	    "replay comes before the stop");
	f.behind = false;
	expect(DUTY_OF_STANDBY, DUTY_DONE, asked, "done with the checkpoint");
	f.copies_slots = true;
	f.order_age_ms = DUTY_COPIES_MS;
	expect(DUTY_OF_STANDBY, DUTY_AWAIT_COPIES, asked, "logical slots");
	f.done = true;
	expect(DUTY_OF_STANDBY, DUTY_NONE, asked, "... until they are there");
	f.done = false;
	f.order_age_ms++;
	expect(DUTY_OF_STANDBY, DUTY_DONE, asked, "... or time is up");
	f.failed = true;
	expect(DUTY_OF_PRIMARY, DUTY_NONE, 0, "a failure stands");
	expect(DUTY_OF_STANDBY, DUTY_NONE, asked, "a failure stands");
}

static bool
is_done(enum duty duty)
{
	return duty == DUTY_DONE || duty == DUTY_DONE_WATCHING ||
	    duty == DUTY_DONE_HALTED;
}

static bool
is_safe(enum duty_role role, struct duty_outcome out)
{
	enum duty duty = out.row->duty;

	if (f.checkpoint_ordered)
		return (!is_done(duty) || (f.checkpoint_made && !f.failed)) &&
		    duty != DUTY_REWRITE && duty != DUTY_CONFIGURE;
	if (role == DUTY_OF_STANDBY)
		return f.streaming ||
		    (!is_done(duty) && duty != DUTY_OPEN_GATE &&
			duty != DUTY_MAKE_SLOTS && duty != DUTY_ADVANCE_SLOTS);
	if (!f.list_known)
		return duty == DUTY_LEARN_LIST && out.tried == 0;
	return duty != DUTY_OPEN_GATE &&
	    (!is_done(duty) ||
		(f.list_confirmed && f.gate_closed == f.gate_written));
}

static void
walk(enum duty_role role, bool *const *facts, size_t count)
{
	static const int64_t ages[] = { 0, DUTY_SETTLED_MS + 1 };
	uint32_t bits, unsafe = 0, unreached = 0, i;

	memset(&f, 0, sizeof(f));
	memset(reached, 0, sizeof(reached));
	for (bits = 0; bits < 2u << count; bits++) {
		for (i = 0; i < count; i++)
			*facts[i] = (bits >> i & 1) != 0;
		f.order_age_ms = f.written_age_ms = ages[bits >> count];
		unsafe += !is_safe(role, turn(role));
	}
	for (i = 0; duty_row(role, i) != NULL; i++)
		unreached += !reached[role][i];
	ok(unsafe == 0, "%s: a safe duty in each of %u situations",
	    duty_role_name(role), bits);
	ok(unreached == 0, "%s: every row is reached", duty_role_name(role));
}

#define SHARED                                                                 \
	&f.failed, &f.checkpoint_ordered, &f.checkpoint_made,                  \
	    &f.checkpoint_broke, &f.commands_changed, &f.gate_closed,          \
	    &f.gate_written, &f.slots_changed, &f.slots_behind

int
main(void)
{
	bool *const standby[] = { SHARED, &f.done, &f.streaming, &f.paused,
		&f.behind, &f.halted, &f.fed, &f.password_changed,
		&f.list_differs, &f.new_timeline, &f.copies_slots };
	bool *const primary[] = { SHARED, &f.list_known, &f.list_confirmed,
		&f.addresses_changed, &f.roles_stale, &f.roles_resting,
		&f.password_agreed, &f.promoted, &f.committed, &f.checkpointed,
		&f.checkpoint_resting, &f.checkpoint_aged, &f.list_is_newer };

	test_standby_ladder();
	test_primary_ladder();
	test_promoted();
	test_switchover();
	walk(DUTY_OF_STANDBY, standby, COUNT(standby));
	walk(DUTY_OF_PRIMARY, primary, COUNT(primary));
	return done_testing();
}
