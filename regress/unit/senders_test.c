/*
 * senders_test.c - tests which process titles identify walsenders that delay a
 * shutdown.
 */
#include "postgres/postgres_senders.h"

#include "tap.h"

static void
is_holder(const char *title, bool holds, uint64_t at, const char *what)
{
	lsn_t own;

	ok(postgres_sender_blocks_stop(title, (lsn_t){ 0x3000100 }, &own) ==
		holds,
	    "%s", what);
	is_int((long long)own.value, (long long)at, "... how far it has got");
}

int
main(void)
{
	is_holder(
	    "postgres: walsender failoverd_replication 10.0.0.2(40112) "
	    "streaming 0/3000100",
	    false, 0x3000100, "a standby that has all");
	is_holder(
	    "postgres: 15/main: walsender failoverd_replication "
	    "10.0.0.2(40112) streaming 0/3000100",
	    false, 0x3000100, "... of a server with a name");
	is_holder(
	    "postgres: walsender failoverd_replication 10.0.0.3(40113) "
	    "streaming 0/3000000",
	    true, 0x3000000, "one that takes no more");
	is_holder("postgres: walsender failoverd_replication 10.0.0.3(40113) ",
	    false, 0, "one that says nothing may have all");
	is_holder(
	    "postgres: walsender debezium shop 10.0.0.9(5123) "
	    "START_REPLICATION",
	    true, 0, "a consumer of logical replication");
	is_holder("postgres: 15/main: walsender debezium shop [local] idle",
	    true, 0, "... of a server with a name");
	is_holder(
	    "postgres: walsender x streaming FF/0 10.0.0.9(5123) "
	    "authentication",
	    true, 0, "a client's name is not taken for a position");
	is_holder("postgres: bob shop [local] idle", false, 0, "a session");
	is_holder("postgres: checkpointer", false, 0, "another process");
	is_holder("vi walsender", false, 0, "another program");
	return done_testing();
}
