/*
 * decide_level_test.c - which format levels are activated automatically.
 */
#include "cluster.h"

static void
all_understand(uint32_t level)
{
	uint32_t id;

	for (id = 1; id <= 3; id++)
		report_of(id)->level = level;
	say_all();
}

static void
test_understood(uint32_t level)
{
	cluster_start(3);
	all_understand(level);
	ok(wanted() == CMD_NONE, "all understand level %u: nothing rises",
	    level);
	set_line("archive_command", "push %p");
	say_all();
	ok(carry_out(CMD_LEVEL), "with an archive_command the level rises");
	is_int(w.state.level, LEVEL_ARCHIVE, "... to that of the archive");
	say_all();
	ok(wanted() != CMD_LEVEL, "... and no further");
}

static void
test_older_member(void)
{
	cluster_start(3);
	set_line("archive_command", "push %p");
	all_understand(LEVEL_NEWEST);
	report_of(3)->level = LEVEL_ARCHIVE - 1;
	say_all();
	ok(wanted() != CMD_LEVEL, "one older member keeps the level down");
}

int
main(void)
{
	uint32_t level;

	for (level = LEVEL_ARCHIVE; level <= LEVEL_NEWEST + 1; level++)
		test_understood(level);
	test_older_member();
	return done_testing();
}
