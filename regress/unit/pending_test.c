/*
 * pending_test.c - which way changed settings go.
 */
#include "core/pending.h"

#include "tap.h"

static void
goes(const char *pending, bool raises, bool lowers)
{
	bool up, down;

	pending_direction(pending, &up, &down);
	ok(up == raises && down == lowers, "\"%s\"", pending);
}

int
main(void)
{
	goes("", false, false);
	goes("max_connections 100 -> 200", true, false);
	goes("max_connections 200 -> 100", false, true);
	goes("max_connections 200 -> 200", false, false);
	goes("shared_buffers 16384 -> 8", false, false);
	goes("huge_pages on -> off, max_wal_senders 10 -> 9", false, true);
	goes("max_prepared_transactions 0 -> 5, max_worker_processes 9 -> 8",
	    true, true);
	goes("max_connections 100 -", false, false);
	goes("max_connections", false, false);
	goes("my.max_connections 9 -> 1", false, false);
	goes(", ,max_locks_per_transaction 64 -> 128, ", true, false);
	goes("archive_command cp 1 -> max_connections 9 -> 1", false, false);
	return done_testing();
}
