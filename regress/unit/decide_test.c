/*
 * decide_test.c - when a primary is deposed and who follows it.
 *
 * The trace is the test: the main roads are compared word by word.  Then
 * every rule that protects data, one by one.
 */
#include "cluster.h"

#define DIED "PostgreSQL on primary n1 has exited, no process is left, and " \
	"its lease is released\n"
#define CANDIDATE(n, name) "candidate " #n ": " name " at epoch 1, " \
	"0/3000000, 0 bytes to replay\n"
#define RULE_1 "eligible"
#define RULE_2 "clients can reach it, as far as is known"
#define RULE_5 "greatest position"
#define RULE_6 "requested by the operator"
#define RULE_7 "least WAL still to replay"
#define RULE_8 "higher priority"
#define RULE_11 "lower member id"
#define BEFORE(rule) "  ranks above the next by rule "			\
	    #rule ": " RULE_##rule "\n"
#define ALONE "no standby had to acknowledge"

/* ---- the main roads, word by word ---- */

static void
test_failover(void)
{
	const struct command *c = &w.decision.command;

	cluster_start(3);
	is_int(decides(), DECIDE_NOTHING, "all is well: nothing is wanted");
	is_trace("", "and nothing said");
	primary_dies();
	is_int(wanted(), CMD_SEAL, "the primary died: seal");
	is_trace(DIED
	    CANDIDATE(1, "n2") BEFORE(11)
	    CANDIDATE(2, "n3") BEFORE(1)
	    "candidate 3: n1 at epoch 1, 0/0, 0 bytes to replay, not "
	    "eligible: PostgreSQL is not running\n"
	    "cover of epoch 1: any 1 of {n2,n3}; sealed {n2,n3}, 2 of 2 "
	    "needed -> met: its stopped primary is sealed\n"
	    "-> seal epoch 2\n", "failover: why it seals");
	is_int((long long)c->u.seal.epoch, 2, "for epoch 2");
	is_int((long long)c->based_on, (long long)w.state.version,
	    "upon the present version");
	ok(strstr(c->u.seal.trace, "-> seal epoch 2") != NULL,
	    "with its trace");
	ok(apply(c), "sealed");
	new_phase();
	is_int(wanted(), CMD_NONE, "nobody has sealed: nobody is promoted");
	is_trace("epoch 2 is sealed: failover started: " DIED "voters sealed 0 "
	    "of 3 -> not yet\n", "failover: why it waits");
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE + 0x100);
	is_int(wanted(), CMD_PROMOTE, "a majority has: promote");
	is_trace("epoch 2 is sealed: failover started: " DIED "voters sealed 2 "
	    "of 3 -> majority\n"
	    "candidate 1: n3 at epoch 1, 0/3000100, 0 bytes to replay\n"
	    BEFORE(5) CANDIDATE(2, "n2")
	    "cover of epoch 1: any 1 of {n2,n3}; sealed {n2,n3}, 2 of 2 "
	    "needed -> met: enough\n"
	    "-> promote n3, epoch 2\n", "failover: why it promotes n3");
	is_int(c->u.promote.primary_id, 3, "n3");
	is_int(c->u.promote.primary_incarnation, 3, "as it is");
	is_int(c->u.promote.timeline, 2, "to timeline 2");
	ok(!c->u.promote.lossy, "without loss");
	ok(c->u.promote.sync.k == 1 && c->u.promote.sync.count == 1 &&
	    c->u.promote.sync.names[0].member_id == 2,
	    "with ANY 1 (n2): the sealed and reachable without itself");
	ok(apply(c), "promoted");
	new_phase();
	is_int(wanted(), CMD_NONE, "not read-write yet: wait");
	report_of(3)->opened_epoch = 2;
	report_of(3)->opened_timeline = 2;
	report_of(3)->opened_lsn = LSN(HERE + 0x100);
	say(3);
	is_int(wanted(), CMD_OPENED, "read-write: open");
	is_trace("n3 is read-write on timeline 2 -> epoch 2 open\n",
	    "failover: why it is open");
	ok(apply(c) && state_phase(&w.state) == REIGN_OPEN, "open");
	is_int((long long)state_reign(&w.state)->begin_lsn.value,
	    HERE + 0x100, "from where it began");
}

/* `preferred` and degraded: nobody but the old primary will do. */
static void
test_refusal(void)
{
	cluster_start(3);
	sync_begin(0, 0, 0);
	sync_done();
	primary_vanishes(2000, PORT_SILENT);
	is_int(wanted(), CMD_NONE, "degraded: no failover by itself");
	is_trace("primary n1: 2 of 2 agents have had no contact for 1500 ms; 0 "
	    "can reach its PostgreSQL port and 2 cannot\n"
	    "a majority has lost contact with primary n1, and its PostgreSQL "
	    "does not answer\n"
	    CANDIDATE(1, "n2") BEFORE(11) CANDIDATE(2, "n3")
	    "cover of epoch 1: " ALONE ", so commits may exist only on n1 -> "
	    "not met: that node is not sealed with its WAL\n"
	    "no standby could be promoted if a failover started now "
	    "-> epoch 1 is not "
	    "sealed and stays open\n"
	    "this coordinator cannot reach all nodes -> transfer its role to "
	    "n3, which may reach more\n", "refusal: why not");
	be_well_all();
	primary_dies();
	ok(carry_out(CMD_SEAL), "its own death is another matter");
	new_phase();
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE);
	is_int(wanted(), CMD_NONE, "degraded: but nobody else is promoted");
	w.state.members[0].incarnation += 9;
	report_of(1)->incarnation += 9;
	keep_seal(1, 1, HERE + 8);
	is_int(wanted(), CMD_NONE, "nor the old primary's node in another "
	    "life");
	w.state.members[0].incarnation -= 9;
	report_of(1)->incarnation -= 9;
	keep_seal(1, 1, HERE + 8);
	is_int(wanted(), CMD_PROMOTE, "until the old primary is back");
	is_int(w.decision.command.u.promote.primary_id, 1, "and is it again");
}

static void
test_silent(void)
{
	cluster_start(3);
	primary_vanishes(2000, PORT_SILENT);
	is_int(wanted(), CMD_SEAL, "the primary vanished: seal");
	is_trace("primary n1: 2 of 2 agents have had no contact for 1500 ms; 0 "
	    "can reach its PostgreSQL port and 2 cannot\n"
	    "a majority has lost contact with primary n1, and its PostgreSQL "
	    "does not answer\n"
	    CANDIDATE(1, "n2") BEFORE(11) CANDIDATE(2, "n3")
	    "cover of epoch 1: any 1 of {n2,n3}; sealed {n2,n3}, 2 of 2 "
	    "needed -> met: enough\n"
	    "-> seal epoch 2\n", "silence: why it seals");

	cluster_start(3);
	primary_vanishes(2000, PORT_SILENT);
	report_of(3)->primary_port = PORT_ANSWERS;
	say(3);
	is_int(wanted(), CMD_NONE, "its port answers one agent: wait");
	is_trace("primary n1: 2 of 2 agents have had no contact for 1500 ms; 1 "
	    "can reach its PostgreSQL port and 1 cannot\n"
	    "-> waiting: its PostgreSQL still answers\n",
	    "an answering port: why");
	report_of(2)->clear = report_of(3)->clear = true;
	say(2);
	is_int(wanted(), CMD_NONE, "clear at one voter: wait");
	say(3);
	is_int(wanted(), CMD_SEAL, "clear at a majority: an answering port "
	    "postpones no longer");

	cluster_start(3);
	primary_vanishes(2000, PORT_NOT_TRIED);
	is_int(wanted(), CMD_NONE, "nobody has tried its port: wait");
	is_trace("primary n1: 2 of 2 agents have had no contact for 1500 ms; 0 "
	    "can reach its PostgreSQL port and 0 cannot\n"
	    "-> waiting for a probe of its port\n",
	    "a port not tried: why");

	cluster_start(3);
	primary_vanishes(2000, PORT_SILENT);
	say(1);
	is_int(wanted(), CMD_NONE, "heard by the coordinator itself: not "
	    "silent");
	cluster_start(3);
	report_of(2)->primary_silence_ms = 9000;
	report_of(2)->primary_port = PORT_SILENT;
	fall_silent(1, 2000);
	is_int(wanted(), CMD_NONE, "one of three misses it: no majority");
}

/* Its agent has lost its state: nobody will renew that lease again. */
static void
test_renewed(void)
{
	struct command c;

	cluster_start(3);
	c = command_of(CMD_MEMBER_RENEW);
	c.u.member_id = 1;
	apply(&c);
	pause_until(w.input.time_us + 1);
	ok(wanted() != CMD_SEAL, "the primary is another member now: not "
	    "while paused");
	pause_until(0);
	is_int(wanted(), CMD_SEAL, "else seal at once, its lease may run on");
	ok(strstr(w.trace.text, "the agent on the primary of epoch 1 has lost "
	    "its state and now counts as a new member\n") == w.trace.text,
	    "and says so");
	cluster_start(3);
	c = command_of(CMD_MEMBER_RENEW);
	c.u.member_id = 1;
	apply(&c);
	fall_silent(3, 2000);
	ok(wanted() != CMD_SEAL, "not when a promotion could not follow");

	cluster_start(3);
	seal(2);
	promote(2, 2, 1, 3, 0);
	new_phase();
	be_well_all();
	ok(wanted() != CMD_SEAL, "a promotion");
	w.input.self = 3;
	c = command_of(CMD_MEMBER_RENEW);
	c.u.member_id = 2;
	apply(&c);
	be_well(1);
	be_well(3);
	say(1);
	say(3);
	keep_seal(1, 1, HERE);
	keep_seal(3, 1, HERE);
	is_int(wanted(), CMD_SEAL, "whose candidate has lost its state is "
	    "burnt");
}

static void
test_paused(void)
{
	cluster_start(3);
	pause_until(w.input.time_us + 1);
	primary_dies();
	is_int(wanted(), CMD_NONE, "paused: no failover");
	is_trace("n1 is down, but automatic failover is paused\n",
	    "paused: why");
	start_job(JOB_CLONE, JOB_STEP_SSH, 0, false);
	is_int(wanted(), CMD_NONE, "paused: a clone under way changes "
	    "nothing");
	start_job(JOB_FAILOVER, JOB_STEP_SEAL, 0, false);
	is_int(wanted(), CMD_SEAL, "paused: the operator's order is carried "
	    "out");
	cluster_start(3);
	pause_until(w.input.time_us + 1);
	primary_vanishes(2000, PORT_SILENT);
	is_int(wanted(), CMD_NONE, "paused: silence neither");
	is_trace("primary n1: 2 of 2 agents have had no contact for 1500 ms; 0 "
	    "can reach its PostgreSQL port and 2 cannot\n"
	    "-> no action: automatic failover is paused\n",
	    "paused and silent: why");
	w.input.time_us++;
	is_int(wanted(), CMD_SEAL, "a pause expires");
	cluster_start(3);
	primary_dies();
	carry_out(CMD_SEAL);
	new_phase();
	pause_until(w.input.time_us + 1);
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE);
	is_int(wanted(), CMD_PROMOTE, "paused: a seal is carried through");
}

/* What it has would stand behind what others have. */
static void
test_own_epoch(void)
{
	cluster_start(3);
	primary_dies();
	ok(carry_out(CMD_SEAL), "a primary dies, another node is away");
	new_phase();
	keep_seal(1, 0, HERE + 0x100);
	keep_seal(2, 1, HERE);
	is_int(wanted(), CMD_NONE, "a stopped primary that is not sure of its "
	    "own epoch proves nothing");
	keep_seal(1, 1, HERE + 0x100);
	is_int(wanted(), CMD_PROMOTE, "one that is does");
	is_int(w.decision.command.u.promote.primary_id, 1, "and has it all");
}

static void
test_single_node(void)
{
	cluster_start(1);
	is_int(decides(), DECIDE_NOTHING, "one node, all is well");
	primary_dies();
	ok(carry_out(CMD_SEAL), "one node: its death seals");
	is_trace(DIED
	    "candidate 1: n1 at epoch 1, 0/0, 0 bytes to replay, not "
	    "eligible: PostgreSQL is not running\n"
	    "cover of epoch 1: " ALONE " -> met: its stopped primary is "
	    "sealed\n"
	    "-> seal epoch 2\n", "one node: why");
	new_phase();
	keep_seal(1, 1, HERE);
	ok(carry_out(CMD_PROMOTE), "one node: it is promoted again");
	is_trace("epoch 2 is sealed: failover started: " DIED "voters sealed 1 "
	    "of 1 -> majority\n"
	    CANDIDATE(1, "n1")
	    "cover of epoch 1: " ALONE " -> met: its stopped primary is "
	    "sealed\n"
	    "-> promote n1, epoch 2\n", "one node: why it again");
	is_int(w.state.sync.k, 0, "one node: alone, K = 0");
	primary_vanishes(60000, PORT_SILENT);
	ok(wanted() != CMD_SEAL || w.decision.command.u.seal.epoch != 2,
	    "one node: its own silence deposes nobody");
}

/* Two data nodes: n1 alone votes. */
static void
test_two_nodes(void)
{
	cluster_start(2);
	primary_vanishes(60000, PORT_SILENT);
	is_int(wanted(), CMD_NONE, "two nodes: the other's silence is no "
	    "majority");
	is_trace("", "two nodes: nothing to say");
	cluster_start(2);
	primary_dies();
	ok(carry_out(CMD_SEAL), "two nodes: a death its own agent saw");
	is_trace(DIED
	    CANDIDATE(1, "n2") BEFORE(1)
	    "candidate 2: n1 at epoch 1, 0/0, 0 bytes to replay, not "
	    "eligible: PostgreSQL is not running\n"
	    "cover of epoch 1: any 1 of {n2}; sealed {n2}, 1 of 1 needed -> "
	    "met: its stopped primary is sealed\n"
	    "-> seal epoch 2\n", "two nodes: why");
	new_phase();
	keep_seal(2, 1, HERE);
	is_int(wanted(), CMD_NONE, "two nodes: without the voter's seal "
	    "nobody");
	report_of(1)->promise = 2;
	say(1);
	ok(carry_out(CMD_PROMOTE), "two nodes: with it n2 is promoted");
	is_trace("epoch 2 is sealed: failover started: " DIED "voters sealed 1 "
	    "of 1 -> majority\n"
	    CANDIDATE(1, "n2")
	    "cover of epoch 1: any 1 of {n2}; sealed {n2}, 1 of 1 needed -> "
	    "met: enough\n"
	    "-> promote n2, epoch 2\n", "two nodes: why n2");
	is_int(w.state.sync.k, 0, "two nodes: \"async since\" in that very "
	    "entry");

	cluster_make(3, true);
	primary_vanishes(2000, PORT_SILENT);
	ok(carry_out(CMD_SEAL), "with a witness, the primary's host gone: "
	    "seal");
	new_phase();
	keep_seal(2, 1, HERE);
	report_of(3)->promise = 2;
	say(3);
	is_int(wanted(), CMD_PROMOTE, "with a witness: n2 is promoted");

	is_int(w.decision.command.u.promote.primary_id, 2, "n2");
	is_int(w.decision.command.u.promote.sync.k, 0, "degraded");
}

/* Whoever cannot write would be a burnt epoch. */
static void
test_no_room(void)
{
	struct space *wal;

	cluster_start(3);
	primary_dies();
	carry_out(CMD_SEAL);
	new_phase();
	report_of(3)->wal_needed = report_of(2)->wal_needed = 32;
	wal = &report_of(3)->space[SPACE_WAL];
	wal->total_bytes = 100;
	wal->free_bytes = 31;
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE + 8);
	is_int(wanted(), CMD_FETCH, "who has more WAL and no room gives it to "
	    "the other");
	ok(strstr(w.trace.text, "not eligible: its disk has no free space for "
	    "WAL")
	    != NULL, "no room: why not");
	report_of(2)->space[SPACE_WAL] = *wal;
	keep_seal(2, 1, HERE);
	is_int(wanted(), CMD_NONE, "nobody has room: nobody is promoted");
	wal->free_bytes++;
	keep_seal(3, 1, HERE + 8);
	is_int(wanted(), CMD_PROMOTE, "room again: promoted at once");
	is_int(w.decision.command.u.promote.primary_id, 3, "n3");
}

/* ---- a promotion that fails ---- */

static void
begin_promotion(uint32_t id)
{
	primary_dies();
	carry_out(CMD_SEAL);
	keep_seal(2, 1, HERE + (id == 2 ? 8 : 0));
	keep_seal(3, 1, HERE + (id == 3 ? 8 : 0));
	carry_out(CMD_PROMOTE);
	new_phase();
}

static void
test_burnt(void)
{
	struct report *r;

	cluster_start(3);
	begin_promotion(3);
	fall_silent(1, 100);
	r = report_of(3);
	r->order_index = w.state.promote_index;
	r->order_result = ORDER_FAILED;
	snprintf(r->message, sizeof(r->message), "pg_promote: no space");
	say(3);
	is_int(wanted(), CMD_SEAL, "a promotion that failed is burnt");
	is_trace("promotion of n3 failed: pg_promote: no space\n"
	    "candidate 1: n3 at epoch 1, 0/3000008, 0 bytes to replay\n"
	    BEFORE(5) CANDIDATE(2, "n2")
	    "cover of epoch 1: any 1 of {n2,n3}; sealed {n2,n3}, 2 of 2 needed "
	    "-> met: a sealed node has WAL of the following epoch\n"
	    "cover of epoch 2: any 1 of {n2}; sealed {n2}, 1 of 1 needed -> "
	    "met: its stopped primary is sealed\n"
	    "-> seal epoch 3\n", "burnt: why the next is sealed");
	ok(apply(&w.decision.command), "sealed for epoch 3");
	new_phase();
	keep_seal(2, 1, HERE);
	is_int(wanted(), CMD_NONE, "one of three has sealed: wait");
	keep_seal(3, 1, HERE + 8);
	is_int(wanted(), CMD_PROMOTE, "N is an ordinary candidate");
	is_int(w.decision.command.u.promote.primary_id, 3,
	    "the one with the greatest position");
	is_int(w.decision.command.u.promote.timeline, 3,
	    "to a timeline that no epoch was ever given");
}

/* The target of the promotion is lost; the old primary, stopped, is there. */
static void
test_burnt_and_gone(void)
{
	cluster_start(3);
	begin_promotion(3);
	keep_seal(1, 1, HERE + 8);
	primary_vanishes(2000, PORT_SILENT);
	ok(carry_out(CMD_SEAL), "N silent to a majority: burnt");
	new_phase();
	keep_seal(1, 1, HERE + 8);
	keep_seal(2, 1, HERE);
	ok(carry_out(CMD_PROMOTE), "the old primary, stopped and sealed, is "
	    "an ordinary candidate");
	is_trace("epoch 3 is sealed: failover started: promotion of n3 failed: "
	    "a majority has lost contact with it\n"
	    "voters sealed 2 of 3 -> majority\n"
	    "candidate 1: n1 at epoch 1, 0/3000008, 0 bytes to replay\n"
	    BEFORE(5) CANDIDATE(2, "n2")
	    "cover of epoch 1: any 1 of {n2,n3}; sealed {n2}, 1 of 2 needed "
	    "-> met: its stopped primary is sealed\n"
	    "cover of epoch 2: any 1 of {n2}; sealed {n2}, 1 of 1 needed -> "
	    "met: enough\n"
	    "-> promote n1, epoch 3\n", "burnt and gone: why n1");
	is_int(state_reign(&w.state)->primary_id, 1, "n1 is named");
}

static void
test_promotion_waits(void)
{
	unsigned i;

	cluster_start(3);
	begin_promotion(3);
	fall_silent(1, 100);
	report_of(3)->order_index = w.state.promote_index - 1;
	report_of(3)->order_result = ORDER_FAILED;
	say(3);
	is_int(wanted(), CMD_NONE, "an older order's failure is not the "
	    "promotion's");
	report_of(3)->order_result = ORDER_RUNNING;
	pass_ms(29900);
	say_all();
	is_int(wanted(), CMD_NONE, "within promote_timeout: wait");
	pass_ms(1);
	say_all();
	is_int(wanted(), CMD_SEAL, "behind it: burnt");
	ok(strstr(w.trace.text, "it took longer than promote_timeout") !=
	    NULL, "  and says so");

	cluster_start(3);
	begin_promotion(3);
	fall_silent(1, 100);
	for (i = 1; i <= 3; i++) {
		pass_ms(29000);
		report_of(3)->replay_lsn = LSN(HERE + i);
		say_all();
		is_int(wanted(), CMD_NONE, "its replay advances: wait");
	}
	pass_ms(30001);
	say_all();
	is_int(wanted(), CMD_SEAL, "not any more: burnt");

	cluster_start(3);
	begin_promotion(3);
	primary_vanishes(2000, PORT_ANSWERS);
	is_int(wanted(), CMD_NONE, "silent, but its port answers: wait");
	primary_dies();
	is_int(wanted(), CMD_SEAL, "its PostgreSQL ended: burnt");
}

/* ---- rules that protect data ---- */

/* Sealed after n1's death, nobody has answered yet. */
static void
sealed_cluster(uint32_t count)
{
	cluster_start(count);
	primary_dies();
	carry_out(CMD_SEAL);
	new_phase();
	fall_silent(1, 2000);
}

static void
test_cover_rule(void)
{
	sealed_cluster(3);
	keep_seal(2, 1, HERE);
	report_of(3)->promise = 2;
	say(3);
	is_int(wanted(), CMD_NONE, "one of ANY 1 of two: the other may have "
	    "an acknowledged commit: refused");
	ok(strstr(w.trace.text, "sealed {n2}, 1 of 2 needed -> not met") !=
	    NULL, "  and says so");
	keep_seal(3, 1, HERE);
	is_int(wanted(), CMD_PROMOTE, "both: promoted");

	sealed_cluster(3);
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE);
	report_of(3)->has_position = false;
	say(3);
	is_int(wanted(), CMD_NONE, "sealed without a position: not in Q");
	sealed_cluster(3);
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE);
	report_of(3)->sealed_epoch = 1;
	say(3);
	is_int(wanted(), CMD_NONE, "sealed for an older epoch: not in Q");
	report_of(3)->sealed_epoch = 2;
	report_of(3)->incarnation++;
	say(3);
	is_int(wanted(), CMD_NONE, "a stale incarnation never counts: a "
	    "report of another life");
	report_of(3)->incarnation--;
	say(3);
	is_int(wanted(), CMD_PROMOTE, "as it is: counts");
	set_phase(3, MEMBER_READY, true);
	is_int(wanted(), CMD_NONE, "a stale incarnation never counts: re-"
	    "cloned since");
	report_of(3)->incarnation = member_of(3)->incarnation;
	say(3);
	is_int(wanted(), CMD_NONE, "a new incarnation never counts in the "
	    "old U");
	cluster_start(3);
	set_phase(3, MEMBER_CLONING, false);
	primary_dies();
	carry_out(CMD_SEAL);
	fall_silent(1, 2000);
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE);
	is_int(wanted(), CMD_NONE, "a node still being copied: not in Q");
}

static void
test_old_cover(void)
{
	cluster_start(3);
	seal(2);
	promote(2, 3, 1, 2, 0);
	opened(2, HERE);
	new_phase();
	be_well_all();
	/* n3 dies before n2 has proven to hold the switch; n1, once primary
	 * of that epoch, has been led elsewhere since and proves nothing. */
	report_of(1)->timeline = 1;
	report_of(1)->receive_lsn = report_of(1)->replay_lsn = LSN(HERE - 1);
	primary_vanishes(2000, PORT_SILENT);
	report_of(2)->timeline = 1;
	report_of(2)->receive_lsn = report_of(2)->replay_lsn = LSN(HERE - 1);
	say(2);
	is_int(wanted(), CMD_NONE, "an older cover is still held: refused");
	ok(strstr(w.trace.text, "cover of epoch 1: any 1 of {n2,n3}; sealed "
	    "{n2}, 1 of 2 needed -> not met") != NULL, "  by that cover");
	report_of(2)->receive_lsn = report_of(2)->replay_lsn = LSN(HERE);
	say(2);
	is_int(wanted(), CMD_SEAL, "met by a member that reaches the begin "
	    "of the next epoch");
	ok(strstr(w.trace.text, "-> met: a sealed node has WAL of the "
	    "following epoch") != NULL, "  and says so");
}

static void
test_dummy_epoch(void)
{
	sealed_cluster(3);
	set_setting("sync_standbys", 2);
	set_setting("durability", DURABILITY_REQUIRED);
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE);
	ok(carry_out(CMD_PROMOTE), "`required` with too few: promoted");
	ok(w.state.sync.k == 2 && w.state.sync.count == 0, "with the dummy "
	    "alone: commits wait");
	new_phase();
	primary_vanishes(2000, PORT_SILENT);
	keep_seal(1, 1, HERE);
	report_of(1)->primary_silence_ms = 9000;
	report_of(1)->primary_port = PORT_SILENT;
	say(1);
	ok(carry_out(CMD_SEAL), "burnt");
	new_phase();
	keep_seal(1, 1, HERE);
	keep_seal(3, 1, HERE);
	is_int(wanted(), CMD_PROMOTE, "an epoch of dummies alone hinders "
	    "nobody");
	ok(strstr(w.trace.text, "cover of epoch 2: too few standbys were "
	    "listed to acknowledge any commit, so commits waited -> met")
	    != NULL, "  and says so");
}

static void
test_greatest_position(void)
{
	sealed_cluster(3);
	member_of(3)->no_failover = true;
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE + 1);
	report_of(3)->pg_state = PG_STOPPED;
	say(3);
	is_int(wanted(), CMD_NONE, "never one that holds less than another "
	    "of Q");
	ok(strstr(w.trace.text, "n3 has more WAL than n2 but cannot be "
	    "promoted, and the missing WAL cannot be fetched -> refused") !=
	    NULL, "  and says who");
	keep_seal(2, 1, HERE + 1);
	is_int(wanted(), CMD_PROMOTE, "as much as the other: promoted");
	is_int(w.decision.command.u.promote.primary_id, 2, "n2");
	ok(strstr(w.trace.text, "not eligible: tagged no_failover") != NULL,
	    "not the one tagged no_failover");
	member_of(2)->no_failover = true;
	is_int(wanted(), CMD_NONE, "all tagged: nobody");
	ok(strstr(w.trace.text, "no eligible candidate") != NULL,
	    "  and says so");
	sealed_cluster(3);
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE);
	report_of(2)->order_result = ORDER_FAILED;
	say(2);
	is_int(wanted(), CMD_PROMOTE, "one whose seal failed is passed over");
	is_int(w.decision.command.u.promote.primary_id, 3, "n3 it is");
}

static bool
fetches(uint64_t epoch, uint32_t target_id, uint32_t source_id)
{
	struct command c = command_of(CMD_FETCH);

	c.u.fetch.epoch = epoch;
	c.u.fetch.target_id = target_id;
	c.u.fetch.source_id = source_id;
	return apply(&c);
}

static void
test_fetch(void)
{
	const struct command *c = &w.decision.command;
	uint64_t before;

	sealed_cluster(3);
	member_of(3)->no_failover = true;
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE + 0x100);
	is_int(wanted(), CMD_FETCH, "another one has more: it is fetched");
	ok(strstr(w.trace.text, "n3 has more WAL but cannot be promoted -> n2 "
	    "fetches the rest from it first\n"
	    "-> n2 fetches WAL from n3") !=
	    NULL, "  and says so");
	ok(c->u.fetch.epoch == 2 && c->u.fetch.target_id == 2 &&
	    c->u.fetch.source_id == 3 && c->u.fetch.position.epoch == 1 &&
	    c->u.fetch.position.lsn.value == HERE + 0x100,
	    "by n2 from n3, all of it");
	ok(c->why[0] != '\0', "an event");
	before = w.state.version;
	ok(apply(c), "agreed");
	ok(w.state.fetch.index == w.state.applied &&
	    w.state.version == before + 1, "what was decided before is over");
	is_int(wanted(), CMD_NONE, "not heard of yet: wait");
	ok(strstr(w.trace.text, "waiting: n2 is fetching WAL from n3") != NULL,
	    "  and says so");
	report_of(2)->order_index = w.state.fetch.index;
	report_of(2)->order_result = ORDER_RUNNING;
	report_of(2)->sealed_epoch = 0;
	report_of(2)->has_position = false;
	say(2);
	is_int(wanted(), CMD_NONE, "at it, its answer withdrawn: wait");
	report_of(2)->order_result = ORDER_DONE;
	keep_seal(2, 1, HERE + 0x80);
	is_int(wanted(), CMD_FETCH, "not all of it came: once more");
	ok(c->why[0] == '\0', "without another event");
	keep_seal(2, 1, HERE + 0x100);
	is_int(wanted(), CMD_PROMOTE, "all of it: promoted");
	is_int(c->u.promote.primary_id, 2, "n2");
	ok(apply(c) && w.state.fetch.target_id == 0, "nothing is to be "
	    "fetched any more");

	sealed_cluster(3);
	member_of(3)->no_failover = true;
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE + 0x100);
	ok(carry_out(CMD_FETCH), "to fetch, once more");
	report_of(3)->promise = 3;
	member_of(3)->no_failover = false;
	is_int(wanted(), CMD_PROMOTE, "somebody who has it all need not wait");
	is_int(c->u.promote.primary_id, 3, "n3");

	sealed_cluster(3);
	member_of(3)->no_failover = true;
	w.state.reigns[0].epoch = 1;
	keep_seal(2, 1, HERE);
	keep_seal(3, 9, HERE + 0x100);
	is_int(wanted(), CMD_NONE, "not from where its WAL does not lead");
	sealed_cluster(3);
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE);
	ok(!fetches(2, 2, 2), "nobody fetches from itself");
	ok(!fetches(2, 2, 9), "nor from nobody");
	ok(!fetches(3, 2, 3), "nor under another seal");
	ok(fetches(2, 2, 3), "one member from another it is");
	ok(promote(2, 2, 1, 3, 0) && opened(2, HERE) && !fetches(2, 2, 3),
	    "nor once somebody is primary");
}

/* The ruling before a seal counts what could be fetched. */
static void
test_fetch_likely(void)
{
	cluster_start(3);
	member_of(3)->no_failover = true;
	report_of(3)->receive_lsn = LSN(HERE + 0x100);
	say(3);
	primary_vanishes(2000, PORT_SILENT);
	is_int(wanted(), CMD_SEAL, "a seal that a fetch can follow");
}

static void
test_voters_sealed(void)
{
	sealed_cluster(5);
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE);
	is_int(wanted(), CMD_NONE, "two of five voters sealed: no majority");
	ok(strstr(w.trace.text, "voters sealed 2 of 5 -> not yet") != NULL,
	    "  and says so");
	report_of(4)->promise = 2;
	say(4);
	is_int(wanted(), CMD_PROMOTE, "three of five: promoted");

	/* Removed from the members, still voting: it may still grant. */
	sealed_cluster(5);
	remove_member(4);
	remove_member(5);
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE);
	is_int(wanted(), CMD_NONE, "members removed meanwhile still count as "
	    "the voters they are");
	sealed_cluster(4);	/* n4 is a learner */
	keep_seal(4, 1, HERE);
	keep_seal(2, 1, HERE);
	report_of(3)->promise = 0;
	say(3);
	is_int(wanted(), CMD_NONE, "a learner's seal is no vote");
}

static void
test_clear(void)
{
	int mode;

	for (mode = 0; mode < 2; mode++) {
		uint32_t id;

		sealed_cluster(5);
		if (mode == 0)
			set_setting("failover_wait", FAILOVER_WAIT_LEASE);
		else
			set_setting("durability", DURABILITY_ASYNC);
		for (id = 2; id <= 4; id++) {
			report_of(id)->primary_heard.epoch = 1;
			report_of(id)->primary_heard.lsn = LSN(HERE);
		}
		for (id = 2; id <= 4; id++)
			keep_seal(id, 1, HERE);
		is_int(wanted(), CMD_NONE, mode == 0 ? "wait for the lease: "
		    "sealed is not enough" : "async: sealed is not enough");
		ok(strstr(w.trace.text, "voters sealed 3 of 5, old lease has "
		    "expired on too few -> not yet") != NULL, "  and says so");
		report_of(3)->clear = report_of(4)->clear = true;
		report_of(5)->clear = true;	/* but has not promised */
		for (id = 3; id <= 5; id++)
			say(id);
		is_int(wanted(), CMD_NONE, "clear counts only of who has "
		    "promised: before, it may grant again");
		report_of(2)->clear = true;
		say(2);
		is_int(wanted(), CMD_PROMOTE, "sealed and clear at a "
		    "majority: promoted");
		ok(strstr(w.trace.text, "old lease has expired on a majority")
		    != NULL,
		    "  and says so");
	}
	sealed_cluster(3);
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE);
	is_int(wanted(), CMD_PROMOTE, "by default the seal is enough");
}

static void
async_cluster(uint64_t heard_epoch, uint64_t heard)
{
	uint32_t id;

	cluster_start(3);
	set_setting("durability", DURABILITY_ASYNC);
	set_setting("max_lag_bytes", 100);
	sync_begin(0, 0, 0);
	sync_done();
	for (id = 2; id <= 3; id++) {
		report_of(id)->primary_heard.epoch = heard_epoch;
		report_of(id)->primary_heard.lsn = LSN(id == 3 ? heard : 1);
		report_of(id)->clear = true;
	}
	primary_vanishes(2000, PORT_SILENT);
}

static void
test_async(void)
{
	async_cluster(1, HERE + 100);
	is_int(wanted(), CMD_SEAL, "async: within max_lag_bytes");
	ok(strstr(w.trace.text, "async: 100 bytes behind the primary's last "
	    "known position, and max_lag_bytes is 100 -> allowed")
	    != NULL, "  and says so");
	async_cluster(1, HERE + 101);
	is_int(wanted(), CMD_NONE, "async: one byte more: refused");
	ok(strstr(w.trace.text, "-> too far") != NULL, "  and says so");
	async_cluster(0, 0);
	is_int(wanted(), CMD_NONE, "async: a position nobody heard is "
	    "unknown, not zero");
	ok(strstr(w.trace.text, "async: only 0 of 3 voters know the last "
	    "WAL position of epoch 1 -> assumed to be too far behind")
	    != NULL, "  and says so");
	async_cluster(1, HERE);
	report_of(3)->primary_heard.epoch = 0;
	report_of(3)->primary_heard.lsn = LSN(0);
	say(3);
	is_int(wanted(), CMD_NONE, "async: what one of three heard may be "
	    "old");
	async_cluster(2, HERE);
	is_int(wanted(), CMD_NONE, "async: a newer epoch was heard: refused");

	async_cluster(1, HERE + 5000);
	seal(2);
	new_phase();
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE);
	is_int(wanted(), CMD_NONE, "async: sealed, but too far behind");
	keep_seal(1, 1, HERE + 5000);
	report_of(1)->clear = true;
	say(1);
	is_int(wanted(), CMD_PROMOTE, "async: the old primary is back");
	is_int(w.decision.command.u.promote.primary_id, 1, "and has it all");
	is_int(w.decision.command.u.promote.sync.k, 0, "async: no list");
}

static void
test_died(void)
{
	cluster_start(3);
	primary_dies();
	report_of(1)->incarnation++;
	say(1);
	is_int(wanted(), CMD_NONE, "the death of another incarnation is not "
	    "this primary's");
	report_of(1)->incarnation--;
	report_of(1)->died_epoch = 0;
	say(1);
	is_int(wanted(), CMD_NONE, "nor that of another epoch");
	report_of(1)->died_epoch = 1;
	report_of(1)->released = false;
	say(1);
	is_int(wanted(), CMD_NONE, "not released: not certain");
	report_of(1)->released = true;
	report_of(1)->lease_epoch = 1;
	say(1);
	is_int(wanted(), CMD_NONE, "started again in place, under a new "
	    "lease: it lives");
	report_of(1)->lease_epoch = 0;
	say(1);
	is_int(wanted(), CMD_SEAL, "released and gone: certain");
	fall_silent(1, 60000);
	is_int(wanted(), CMD_SEAL, "and stays certain, however old");
	cluster_start(3);
	primary_dies();
	report_of(2)->pg_state = report_of(3)->pg_state = PG_STOPPED;
	fall_silent(1, 2000);
	is_int(wanted(), CMD_NONE, "nobody who could follow: not sealed");
}

/* The postmaster of n1 is dead, but some of its backends are left. */
static void
primary_is_dying(void)
{
	report_of(1)->pg_state = PG_STOPPING;
	report_of(1)->postmaster_died = true;
	report_of(1)->ended_ms = 3;
	say(1);
}

static void
test_dying(void)
{
	cluster_start(3);
	primary_is_dying();
	is_int(wanted(), CMD_SEAL, "dying: the standbys are sealed at once");
	ok(w.decision.command.u.seal.cause == CAUSE_CRASH &&
	    w.decision.command.u.seal.detect_ms == 3,
	    "dying: the record shows a crash and its time");
	report_of(1)->postmaster_died = false;
	say(1);
	ok(wanted() != CMD_SEAL, "dying: a requested stop is no crash");
	primary_is_dying();
	report_of(1)->lease_epoch = 0;
	say(1);
	ok(wanted() != CMD_SEAL, "dying: the report must be of this epoch");

	cluster_start(3);
	sync_begin(0, 0, 0);
	sync_done();
	primary_is_dying();
	ok(wanted() != CMD_SEAL, "dying: the primary's own WAL does not count");

	cluster_start(3);
	set_setting("on_crash", ON_CRASH_RESTART);
	primary_is_dying();
	ok(wanted() != CMD_SEAL, "dying: a restart waits for the last process");

	cluster_start(3);
	set_setting("failover_wait", FAILOVER_WAIT_LEASE);
	primary_is_dying();
	ok(wanted() != CMD_SEAL, "dying: so does a wait for the lease");
}

static void
test_role_stays_for_seal(void)
{
	cluster_start(3);
	primary_vanishes(60000, PORT_SILENT);
	ok(carry_out(CMD_SEAL), "a lost primary is sealed off");
	new_phase();
	is_int(decides(), DECIDE_NOTHING,
	    "the coordinator waits for the standbys' answers");
	fall_silent(1, w.state.settings.detect_ms);
	is_int(decides(), DECIDE_TRANSFER,
	    "the coordinator transfers its role if no answer comes");
}

/* The standbys count the first part of a record that was never completed. */
static void
test_crash_within_record(void)
{
	cluster_start(3);
	report_of(2)->more.slots.lacking = report_of(3)->more.slots.lacking = 1;
	say(2);
	say(3);
	primary_dies();
	ok(carry_out(CMD_SEAL), "a primary with a logical slot crashes");
	new_phase();
	pass_ms(10000);
	keep_seal(2, 1, HERE + 32);
	keep_seal(3, 1, HERE + 32);
	report_of(1)->pg_state = PG_UNKNOWN;
	say(1);
	is_int(wanted(), CMD_NONE, "it is waited for while it reads pg_control");
	report_of(1)->postmaster_died = false;
	keep_seal(1, 1, HERE);
	ok(carry_out(CMD_FETCH), "after a long recovery it fetches the rest");
	is_int(wanted(), CMD_NONE, "... and is waited for");
	keep_seal(1, 1, HERE);
	ok(wanted() == CMD_PROMOTE && w.decision.command.u.promote.primary_id == 2,
	    "if that fails, a standby is promoted");
	keep_seal(1, 1, HERE + 32);
	ok(wanted() == CMD_PROMOTE && w.decision.command.u.promote.primary_id == 1,
	    "otherwise it stays primary");
}

static void
test_on_crash(void)
{
	cluster_start(3);
	set_setting("on_crash", ON_CRASH_RESTART);
	primary_dies();
	ok(carry_out(CMD_SEAL), "restart: it is sealed as well");
	new_phase();
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE);
	is_int(wanted(), CMD_NONE, "but the others are held back");
	report_of(1)->pg_state = PG_RUNNING;
	report_of(1)->pg_role = PG_ROLE_STANDBY;
	report_of(1)->postmaster_died = false;
	keep_seal(1, 1, HERE);
	is_int(wanted(), CMD_PROMOTE, "until it is back");
	is_int(w.decision.command.u.promote.primary_id, 1, "it goes on");
	cluster_start(3);
	set_setting("on_crash", ON_CRASH_RESTART);
	primary_dies();
	ok(carry_out(CMD_SEAL), "restart: once more");
	new_phase();
	pass_ms(30000);
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE);
	is_int(wanted(), CMD_PROMOTE, "it does not come back");
	is_int(w.decision.command.u.promote.primary_id, 2, "another does it");
	cluster_start(3);
	primary_dies();
	report_of(2)->pg_state = report_of(3)->pg_state = PG_STOPPED;
	say(2);
	say(3);
	is_int(wanted(), CMD_SEAL, "auto: nobody else, it is restarted");
	set_setting("on_crash", ON_CRASH_FAILOVER);
	is_int(wanted(), CMD_NONE, "failover: not sealed for itself alone");
}

/* Whoever answers in a primary's place once its lease is over is none, also
 * soon after the last failover: nobody could write meanwhile. */
static void
test_answer_without_lease(void)
{
	cluster_start(3);
	primary_vanishes(60000, PORT_ANSWERS);
	report_of(2)->clear = report_of(3)->clear = true;
	say(2);
	say(3);
	is_int(wanted(), CMD_SEAL, "it answers, its lease is over: replaced");
	w.input.phase_since = w.now;
	is_int(wanted(), CMD_SEAL, "however late the last failover was");
	report_of(2)->primary_port = report_of(3)->primary_port = PORT_SILENT;
	say(2);
	say(3);
	is_int(wanted(), CMD_SEAL, "a real loss is not delayed");
}

static void
test_lease_ran_out(void)
{
	cluster_start(3);
	primary_dies();
	report_of(1)->postmaster_died = true;
	say(1);
	is_int(wanted(), CMD_SEAL, "a PostgreSQL has ended by itself");
	is_int(w.decision.command.u.seal.cause, CAUSE_CRASH, "that is a crash");
	report_of(1)->more.stall.lease_ran_out = true;
	say(1);
	is_int(wanted(), CMD_SEAL, "a guard has killed it for lack of a lease");
	is_int(w.decision.command.u.seal.cause, CAUSE_SILENCE, "that is no crash");
}

/* Killed for hanging, and the disk does not let it die. */
static void
test_stuck(void)
{
	cluster_start(3);
	primary_vanishes(60000, PORT_SILENT);
	report_of(1)->pg_state = PG_STOPPING;
	say(1);
	is_int(wanted(), CMD_NONE, "the primary's agent answers");
	report_of(1)->ended_hung = true;
	say(1);
	is_int(wanted(), CMD_SEAL, "but only to say that what it kills for "
	    "hanging does not die");
	report_of(1)->incarnation++;
	say(1);
	is_int(wanted(), CMD_NONE, "not that of another incarnation");
	report_of(1)->incarnation--;
	report_of(2)->primary_port = PORT_ANSWERS;
	say(1);
	say(2);
	is_int(wanted(), CMD_NONE, "nor one whose port answers");
}

/* It has the lease, but no data directory, or no place for a file. */
static void
test_idle(void)
{
	cluster_start(3);
	report_of(1)->guard_present = false;
	report_of(1)->pg_state = PG_ABSENT;
	snprintf(report_of(1)->message, sizeof(report_of(1)->message),
	    "the data directory of the primary is gone");
	say_all();
	pass_ms(w.state.settings.hang_ms - 1);
	say_all();
	is_int(wanted(), CMD_NONE, "a primary that is about to be started");
	pass_ms(1);
	say_all();
	is_int(wanted(), CMD_SEAL, "or is not, for as long as one may hang");
	ok(strstr(w.trace.text, "primary n1 holds its lease, but PostgreSQL is "
	    "not running: the data directory of the primary is gone\n") != NULL,
	    "  and why");
	report_of(1)->order_index++;
	say_all();
	is_int(wanted(), CMD_NONE, "a new order: it has time again");
	pass_ms(w.state.settings.hang_ms);
	report_of(3)->pg_state = PG_STOPPED;
	say_all();
	is_int(wanted(), CMD_NONE, "never when too few others have the data");
	report_of(3)->pg_state = PG_RUNNING;
	pause_until(w.input.time_us + 1);
	say_all();
	is_int(wanted(), CMD_NONE, "nor in a pause");
	pause_until(0);
	start_job(JOB_SWITCHOVER, JOB_STEP_STOP, 2, false);
	is_int(wanted(), CMD_NONE, "nor when it was told to stop");
}

static void
test_unknown(void)
{
	cluster_start(3);
	primary_vanishes(60000, PORT_SILENT);
	view_reset(&w.view, w.now);
	is_int(decides(), DECIDE_NOTHING, "nothing heard after an election: "
	    "unknown, nothing is decided");
	say(2);
	is_int(decides(), DECIDE_NOTHING, "one voter heard: not yet");
	say(3);
	is_int(wanted(), CMD_SEAL, "a majority that misses it, and a dead "
	    "port, are evidence");
}

/* ---- the operator ---- */

static void
test_ordered(void)
{
	const struct command *c = &w.decision.command;

	cluster_start(3);
	start_job(JOB_FAILOVER, JOB_STEP_SEAL, 3, false);
	ok(carry_out(CMD_SEAL), "a failover that was ordered: seal");
	ok(strncmp(w.trace.text, "failover ordered by the operator\n", 33) ==
	    0, "  because of that");
	new_phase();
	keep_seal(2, 1, HERE);
	keep_seal(3, 1, HERE);
	is_int(wanted(), CMD_PROMOTE, "promoted");
	is_int(c->u.promote.primary_id, 3, "the one named, among equals");
	keep_seal(2, 1, HERE + 1);
	is_int(wanted(), CMD_NONE, "another holds more: a moment's wait");
	ok(strstr(w.trace.text, "-> waiting for n3, requested by the operator")
	    !=
	    NULL, "  for the one named");
	pass_ms(1500);
	say_all();
	is_int(wanted(), CMD_PROMOTE, "and then");
	is_int(c->u.promote.primary_id, 2, "the one that holds more");

	cluster_start(5);
	start_job(JOB_FAILOVER, JOB_STEP_SEAL, 2, false);
	fall_silent(1, 2000);
	w.view.hearings[2].at = monotime_never();	/* n3 */
	is_int(wanted(), CMD_JOB_END, "a failover that could lose a commit is "
	    "refused");
	is_int(c->u.job_step.status, JOB_FAILED, "  failed");
	is_int((long long)c->based_on, 0, "  and the cluster unchanged");
}

/* Commits may be lost; but two primaries may not acknowledge any. */
static void
wait_for_lease(void)
{
	is_int(wanted(), CMD_NONE, "the old primary may go on alone: wait");
	ok(strstr(w.trace.text, "old lease has expired on too few -> not yet")
	    != NULL, "  for its lease, whatever the settings");
	report_of(2)->clear = report_of(4)->clear = report_of(5)->clear = true;
	say(2);
	say(4);
	say(5);
}

/* It is that of what there was then, not of what the next one has. */
static void
test_accept_loss_once(void)
{
	uint32_t id;

	cluster_start(5);
	start_job(JOB_FAILOVER, JOB_STEP_SEAL, 2, true);
	carry_out(CMD_SEAL);
	promote(2, 2, 0, 0, 0);
	ok(seal(3), "the promotion came to nothing");
	new_phase();
	fall_silent(1, 2000);
	w.view.hearings[1].at = monotime_never();
	for (id = 3; id <= 5; id++) {
		report_of(id)->clear = true;
		keep_seal(id, 1, HERE);
	}
	is_int(wanted(), CMD_NONE, "what it may have acknowledged is kept");
	ok(start_job(JOB_FAILOVER, JOB_STEP_SEAL, 3, true), "ordered again");
	is_int(wanted(), CMD_PROMOTE, "it is given up, too");
}

static void
test_accepted_loss_does_not_grow(void)
{
	struct command c;
	uint32_t id;

	cluster_start(5);
	seal(2);
	c = promotion(2, 2, 1, 3, 0);
	c.u.promote.lossy = true;
	c.u.promote.position = (struct position){ 1, LSN(HERE + 0x100) };
	ok(apply(&c) && seal(3), "a loss is accepted, and that primary fails");
	new_phase();
	fall_silent(1, 2000);
	w.view.hearings[1].at = monotime_never();
	for (id = 3; id <= 5; id++)
		keep_seal(id, 1, HERE);
	is_int(wanted(), CMD_NONE, "its standby has less, and is not promoted");
	keep_seal(3, 1, HERE + 0x100);
	is_int(wanted(), CMD_PROMOTE, "with as much WAL it is");
}

static void
test_unknown_timeline(void)
{
	uint32_t id;

	cluster_start(3);
	seal(2);
	new_phase();
	fall_silent(1, 2000);
	for (id = 2; id <= 3; id++) {
		keep_seal(id, 0, HERE);
		report_of(id)->has_position = false;
		report_of(id)->clear = true;
		say(id);
	}
	ok(wanted() != CMD_PROMOTE, "an unknown timeline is not promoted");
	start_job(JOB_FAILOVER, JOB_STEP_SEAL, 2, true);
	ok(wanted() == CMD_PROMOTE && w.decision.command.u.promote.lossy,
	    "unless a loss is accepted, which is then on record");
}

static void
test_accept_loss(void)
{
	int loss;

	for (loss = 0; loss < 2; loss++) {
		cluster_start(5);
		start_job(JOB_FAILOVER, JOB_STEP_SEAL, 2, true);
		ok(carry_out(CMD_SEAL), "a loss is accepted: seal");
		new_phase();
		fall_silent(1, 2000);
		if (loss)
			w.view.hearings[2].at = monotime_never();
		else
			keep_seal(3, 1, HERE);
		report_of(4)->promise = report_of(5)->promise = 2;
		say(4);
		say(5);
		keep_seal(2, 1, HERE);
		if (loss)
			wait_for_lease();
		is_int(wanted(), CMD_PROMOTE, loss ? "promoted with a loss" :
		    "promoted, as it turns out without");
		is_int(w.decision.command.u.promote.lossy, loss, loss ?
		    "the entry says so" :
		    "then no cover is given up either");
		ok((strstr(w.trace.text, "overridden by --accept-data-loss")
		    != NULL) == loss, "  and so does the trace");
	}
}

static bool
said(const char *text)
{
	return strstr(w.trace.text, text) != NULL;
}

/* Every node is a candidate, or it is said why it is none. */
static void
test_no_candidates(void)
{
	struct report *r;

	cluster_start(4);
	w.state.members[1].phase = MEMBER_JOINING;
	w.state.members[2].has_data = false;
	w.view.hearings[3].report.pg_state = PG_STOPPED;
	trace_reset(&w.trace);
	is_int(decide_dry_run(&w.input, 0, false, &w.trace), 0,
	    "dry run: no candidate");
	ok(said("not a candidate: n2: it is not a full member yet\n"),
	    "  a newcomer");
	ok(said("not a candidate: n3: a witness has no data\n"), "  a witness");
	ok(said("not a candidate: n4: PostgreSQL is not running\n"),
	    "  one that is down");

	cluster_start(3);
	w.state.seal = 2;
	for (uint32_t i = 0; i < 3; i++) {
		r = &w.view.hearings[i].report;
		r->sealed_epoch = i == 0 ? 1 : 2;
		r->has_position = i == 2;
		r->promise = 1;
	}
	trace_reset(&w.trace);
	is_int(decide_dry_run(&w.input, 0, false, &w.trace), 0,
	    "under a seal: no candidate");
	ok(said("not a candidate: n1: it has not sealed yet\n"),
	    "  not sealed");
	ok(said("not a candidate: n2: it has sealed, but does not yet know "
	    "where its WAL ends\n"), "  no position");
	ok(said("not a candidate: n3: its seal is not stored on its disk "
	    "yet\n"),
	    "  no promise");
	w.view.hearings[2].report.incarnation++;
	trace_reset(&w.trace);
	(void)decide_dry_run(&w.input, 0, false, &w.trace);
	ok(said("not a candidate: n3: it has not reported since it was "
	    "rewound or cloned\n"), "  another life");
}

static void
test_dry_run(void)
{
	cluster_start(3);
	trace_reset(&w.trace);
	is_int(decide_dry_run(&w.input, 0, false, &w.trace), 2,
	    "dry run: the best");
	ok(said("not a candidate: n1: it is the primary\n") &&
	    !said("no candidate: n2"), "  and why not the primary");
	trace_reset(&w.trace);
	is_int(decide_dry_run(&w.input, 3, false, &w.trace), 3,
	    "dry run: the one named");
	w.view.hearings[2].at = monotime_never();
	trace_reset(&w.trace);
	fall_silent(3, 600);
	is_int(decide_dry_run(&w.input, 0, false, &w.trace), 0,
	    "dry run: nobody");
	ok(said("-> not met"), "  and why");
	ok(said("not a candidate: n3: its agent is not reporting\n"),
	    "  and why not the silent one");
	trace_reset(&w.trace);
	is_int(decide_dry_run(&w.input, 0, true, &w.trace), 2,
	    "dry run: accepting a loss");
	is_int(w.state.seal, 0, "nothing was changed");
	memset(&w.state, 0, sizeof(w.state));
	trace_reset(&w.trace);
	is_int(decide_dry_run(&w.input, 0, false, &w.trace), 0,
	    "dry run without a cluster: nobody");
	is_int(decides(), DECIDE_NOTHING, "no cluster: nothing is wanted");
}

/* With n2 alone in the list, n3 could be the standby of the next epoch. */
static void
test_waits_for_standbys(void)
{
	cluster_start(3);
	sync_begin(1, 2, 0);
	sync_done();
	primary_dies();
	carry_out(CMD_SEAL);
	new_phase();
	fall_silent(1, 200);
	keep_seal(2, 1, HERE);
	report_of(3)->promise = 2;
	say(3);
	is_int(wanted(), CMD_NONE, "a standby about to be sealed: a moment's "
	    "wait");
	ok(strstr(w.trace.text, "-> waiting briefly: 0 of 1 synchronous "
	    "standbys are sealed, and 1 more are running")
	    != NULL, "  and says so");
	keep_seal(3, 1, HERE);
	is_int(wanted(), CMD_PROMOTE, "it is sealed: promoted");
	is_int(w.decision.command.u.promote.sync.k, 1, "with it in the list");
	report_of(3)->sealed_epoch = 1;
	say(3);
	is_int(wanted(), CMD_NONE, "still waiting");
	pass_ms(101);
	say(2);
	say(3);
	is_int(wanted(), CMD_PROMOTE, "a moment only");
	ok(w.decision.command.u.promote.sync.k == 1 &&
	    w.decision.command.u.promote.sync.count == 0, "commits wait for it");
	prefer_standbys();
	is_int(wanted(), CMD_PROMOTE, "where it is only preferred");
	is_int(w.decision.command.u.promote.sync.k, 0, "without it");
	new_phase();
	is_int(wanted(), CMD_NONE, "waiting again");
	fall_silent(3, 1500);
	keep_seal(2, 1, HERE);
	new_phase();
	is_int(wanted(), CMD_PROMOTE, "nobody waits for one that fell silent");
}

/* What is decided must fit the entry it is carried by, trace and all. */
static void
test_long_trace(void)
{
	struct raft_entry entry;
	uint32_t id;

	cluster_start(9);
	for (id = 10; id <= 40; id++) {
		char name[32];

		snprintf(name, sizeof(name), "a-node-with-a-long-name-%u",
		    id);
		set_phase(add_member(name, true), MEMBER_READY, false);
	}
	be_well_all();
	primary_dies();
	ok(carry_out(CMD_SEAL), "forty members: sealed");
	for (id = 2; id <= 40; id++)
		keep_seal(id, 1, HERE);
	is_int(wanted(), CMD_PROMOTE, "forty members: promoted");
	make_entry(&w.decision.command, &entry);
	ok(w.trace.full && strcmp(w.trace.text + w.trace.len - 4, "...\n") ==
	    0, "the trace ends with an ellipsis");
	is_int(w.decision.command.u.promote.sync.count, SYNC_MAX,
	    "as many standbys as a list takes");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_failover();
	test_refusal();
	test_silent();
	test_renewed();
	test_paused();
	test_own_epoch();
	test_single_node();
	test_two_nodes();
	test_no_room();
	test_burnt();
	test_burnt_and_gone();
	test_promotion_waits();
	test_cover_rule();
	test_old_cover();
	test_dummy_epoch();
	test_greatest_position();
	test_fetch();
	test_fetch_likely();
	test_voters_sealed();
	test_clear();
	test_async();
	test_died();
	test_lease_ran_out();
	test_stuck();
	test_idle();
	test_dying();
	test_role_stays_for_seal();
	test_on_crash();
	test_crash_within_record();
	test_answer_without_lease();
	test_unknown();
	test_ordered();
	test_accept_loss();
	test_accept_loss_once();
	test_unknown_timeline();
	test_accepted_loss_does_not_grow();
	test_dry_run();
	test_no_candidates();
	test_waits_for_standbys();
	test_long_trace();
	return done_testing();
}
