/*
 * gate_test.c - when clients may come back after a crash.
 *
 * As `obj/mutants/gate_test` it is what notices a rule that is switched off.
 */
#include "core/gate.h"

#include <stdlib.h>
#include <string.h>

#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

static struct sync_list list;
static struct walsender ws[4];
static uint32_t count;

static void
begin(uint8_t k)
{
	memset(&list, 0, sizeof(list));
	memset(ws, 0, sizeof(ws));
	count = 0;
	list.k = k;
	list.count = 2;
	list.names[0].member_id = 2;
	list.names[1].member_id = 3;
	list.names[0].incarnation = list.names[1].incarnation = 1;
}

static void
sender(uint32_t id, uint32_t incarnation, bool streaming, uint64_t flush)
{
	ws[count].member_id = id;
	ws[count].incarnation = incarnation;
	ws[count].streaming = streaming;
	ws[count++].flush.value = flush;
}

static bool
may_open(uint64_t recovered)
{
	return gate_may_open(&list, ws, count, (lsn_t){ recovered });
}

static void
test_needed(void)
{
	struct gate_end end = { .waited = true };

	ok(gate_is_needed(&end), "after a crash");
	end.clean = true;
	ok(!gate_is_needed(&end), "not after a clean shutdown");
	end.closed = true;
	ok(gate_is_needed(&end),
	    "a clean shutdown behind the gate leaves it closed");
	end.waited = false;
	ok(gate_is_needed(&end), "whatever list it ran with meanwhile");
	end.closed = end.clean = false;
	ok(!gate_is_needed(&end),
	    "nobody was waited for: nothing was unacknowledged");
	end.clean = end.went_back = true;
	ok(gate_is_needed(&end), "a snapshot may be from behind the gate");
}

static void
test_shared(void)
{
	struct gate_end end = { .closed = true, .fork = { 100 } };

	ok(!gate_is_needed(&end), "the next primary went on from all of it");
	end.beyond = true;
	ok(gate_is_needed(&end), "it goes on beyond that");
	end.beyond = false;
	end.fork.value = 0;
	ok(gate_is_needed(&end), "where another primary went on is not known");
	end.copied = true;
	ok(!gate_is_needed(&end), "a rewind has left nothing of its own");
}

static void
test_port(void)
{
	struct order order = { .kind = ORDER_FOLLOW, .epoch = 5 };

	ok(gate_shuts_port(&order, 5), "another one leads: no port");
	ok(!gate_shuts_port(&order, 6), "unless its epoch is sealed here");
	order.kind = ORDER_PRIMARY;
	ok(gate_shuts_port(&order, 5), "another one may lead, unheard of");
	order.kind = ORDER_SEAL;
	ok(!gate_shuts_port(&order, 5), "who may be promoted keeps it");
}

static void
test_opens(void)
{
	begin(1);
	ok(!may_open(100), "no standby has come");
	sender(2, 1, true, 99);
	ok(!may_open(100), "it lacks the end of the recovery");
	sender(3, 1, true, 100);
	ok(may_open(100), "one has it all");
	ok(!may_open(0), "unknown what was recovered: closed");
	begin(2);
	sender(2, 1, true, 100);
	ok(!may_open(100), "one of two");
	sender(2, 1, true, 101);
	ok(!may_open(100), "twice the same is one");
	sender(3, 1, true, 101);
	ok(may_open(100), "both");
	begin(1);
	sender(4, 1, true, 200);
	ok(!may_open(100), "whoever is not in the list does not count");
	sender(2, 2, true, 200);
	ok(!may_open(100), "nor another incarnation");
	sender(3, 1, false, 200);
	ok(!may_open(100), "nor one that does not stream");
	begin(0);
	ok(may_open(100) && may_open(0), "k = 0 asks for nobody");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_needed();
	test_shared();
	test_port();
	test_opens();
	return done_testing();
}
