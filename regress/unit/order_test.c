/*
 * order_test.c - what each node must do, from the agreed state alone.
 */
#include "cluster.h"

static struct order order;

static void
get(uint32_t id)
{
	state_order(&w.state, id, &order);
}

static void
is_ordered(uint32_t id, uint8_t want, const char *name)
{
	get(id);
	if (!ok(order.kind == want, "%s", name))
		printf("# got %s\n", order_name(order.kind));
}

static bool
step(uint8_t to)
{
	struct command c = command_of(CMD_JOB_STEP);

	c.based_on = 0;
	c.u.job_step.id = w.state.jobs[w.state.job_count - 1].id;
	c.u.job_step.step = to;
	return apply(&c);
}

static bool
end_job(uint8_t status)
{
	struct command c = command_of(CMD_JOB_END);

	c.based_on = 0;
	c.u.job_step.id = state_running_job(&w.state, 0)->id;
	c.u.job_step.status = status;
	return apply(&c);
}

static void
test_open(void)
{
	uint32_t id;

	state_init(&w.state);
	is_ordered(1, ORDER_NOTHING, "no cluster yet: nothing");
	cluster_make(3, true);
	is_ordered(1, ORDER_PRIMARY, "the primary");
	is_int(order.epoch, 1, "  of epoch 1");
	is_int(order.index, (long long)w.state.opened_index,
	    "  by the entry that opened it");
	is_int(order.sync.k, 1, "  with its synchronous list");
	is_int(order.sync_version, (long long)w.state.sync_version,
	    "  of that version");
	is_int(order.target_incarnation, 1, "  in this incarnation");
	is_ordered(2, ORDER_FOLLOW, "a standby follows");
	is_int(order.upstream_id, 1, "  the primary");
	is_ordered(3, ORDER_WITNESS, "a witness votes");
	is_ordered(9, ORDER_NOTHING, "an id nobody ever had: nothing");
	is_ordered(0, ORDER_NOTHING, "no id: nothing");
	sync_begin(0, 0, 0);
	id = add_member("n7", true);
	is_ordered(id, ORDER_NOTHING, "a newcomer without a job: nothing");
	remove_member(id);
	is_ordered(id, ORDER_LEAVE, "a removed member leaves");
}

static bool
fetch(uint32_t target_id, uint32_t source_id)
{
	struct command c = command_of(CMD_FETCH);

	c.u.fetch.epoch = w.state.seal;
	c.u.fetch.target_id = target_id;
	c.u.fetch.source_id = source_id;
	c.u.fetch.position.epoch = 1;
	c.u.fetch.position.lsn = LSN(HERE);
	return apply(&c);
}

static void
test_seal(void)
{
	uint32_t newcomer, id;

	cluster_make(3, true);
	newcomer = add_member("n7", true);
	seal(2);
	for (id = 1; id <= 2; id++) {
		is_ordered(id, ORDER_SEAL, "sealed: every data node, the old "
		    "primary too");
		is_int(order.seal_epoch, 2, "  promises epoch 2");
		is_int(order.index, (long long)w.state.seal_index,
		    "  by the seal's own entry");
	}
	get(2);
	is_int(order.fetch_from, 0, "  with nothing to fetch");
	ok(fetch(2, 1), "one is to fetch from the other");
	is_ordered(2, ORDER_SEAL, "it is sealed as before");
	ok(order.fetch_from == 1 && order.fetch_to.lsn.value == HERE &&
	    order.index == w.state.fetch.index,
	    "  and fetches, by that entry");
	get(1);
	ok(order.fetch_from == 0 && order.index == w.state.seal_index,
	    "which is nothing to the other");
	is_ordered(3, ORDER_WITNESS, "sealed: the witness");
	is_int(order.seal_epoch, 2, "  promises too");
	is_ordered(newcomer, ORDER_NOTHING, "sealed: a newcomer has nothing "
	    "to promise");
	promote(2, 2, 1, 0, 0);
	is_ordered(2, ORDER_PROMOTE, "the named node becomes primary");
	is_int(order.fetch_from, 0, "  and fetches no more");
	is_int(order.epoch, 2, "  of epoch 2");
	is_int(order.timeline, 2, "  on the expected timeline");
	is_int(order.sync.k, 1, "  with the list of the entry");
	is_int(order.index, (long long)w.state.promote_index,
	    "  by the promotion's own entry");
	is_ordered(1, ORDER_SEAL, "the others stay sealed until it is open");
	opened(2, HERE);
	is_ordered(2, ORDER_PRIMARY, "open: primary");
	is_ordered(1, ORDER_FOLLOW, "open: the old primary follows");
	is_int(order.upstream_id, 2, "  the new one");
	is_int((long long)order.begin_lsn.value, HERE,
	    "  and learns where the timeline begins");
	seal(3);
	is_ordered(2, ORDER_SEAL, "sealed again: the primary has to go");
}

static void
test_switchover(void)
{
	uint64_t before, stopped, i;
	struct command c;

	cluster_start(3);
	get(1);
	before = order.index;
	start_job(JOB_SWITCHOVER, JOB_STEP_PREPARE, 2, false);
	is_ordered(1, ORDER_PRIMARY, "prepare: still primary");
	ok(order.checkpoint && order.index > before, "  with a checkpoint, "
	    "by a newer entry");
	is_ordered(2, ORDER_FOLLOW, "prepare: the target follows");
	ok(order.checkpoint, "  with a checkpoint");
	ok(!order.awaited, "  and nobody waits for its WAL yet");
	get(3);
	ok(!order.checkpoint, "  nobody else");
	step(JOB_STEP_STOP);
	is_ordered(1, ORDER_STOP, "stop: the primary stops");
	stopped = order.index;
	is_ordered(2, ORDER_FOLLOW, "stop: the target streams on");
	ok(order.awaited, "  and is waited for");
	get(3);
	ok(!order.awaited, "  nobody else");
	end_job(JOB_FAILED);
	is_ordered(1, ORDER_PRIMARY, "given up: primary again");
	ok(order.index > stopped, "  by a newer entry than the stop");
	before = order.index;
	for (i = 0; i < 3 * JOBS_MAX; i++) {
		start_job(JOB_FAILOVER, JOB_STEP_SEAL, 0, false);
		end_job(JOB_FAILED);
	}
	get(1);
	ok(order.index >= before, "  and never by an older one, whatever "
	    "jobs come after");
	c = command_of(CMD_JOB_START);
	c.based_on = 0;
	c.u.job.kind = JOB_SWITCHOVER;
	c.u.job.member_id = 3;
	c.u.job.at_us = INT64_MAX;
	ok(apply(&c), "one is ordered for later");
	start_job(JOB_SWITCHOVER, JOB_STEP_PREPARE, 2, false);
	get(1);
	ok(order.checkpoint, "which keeps no other from the primary");
	step(JOB_STEP_STOP);
	is_ordered(1, ORDER_STOP, "  nor from its end");
	seal(2);
	promote(2, 2, 1, 1, 3);
	opened(2, HERE);
	start_job(JOB_SWITCHOVER, JOB_STEP_STOP, 1, false);
	seal(3);
	promote(3, 1, 1, 2, 3);
	opened(3, HERE + 100);
	is_ordered(1, ORDER_PRIMARY, "a switchover of an older epoch stops "
	    "nobody");
}

/* A clone job whose newcomer, the id, has an agent by now. */
/* n2, n3, then n1: as a rolling restart begins. */
static void
test_restart(void)
{
	struct command c;

	cluster_start(3);
	c = command_of(CMD_JOB_START);
	c.based_on = 0;
	c.u.job.kind = JOB_RESTART;
	c.u.job.step = JOB_STEP_LEAVE;
	c.u.job.member_id = 2;
	c.u.job.left_count = 1;
	c.u.job.left[0] = 2;
	apply(&c);
	is_ordered(2, ORDER_FOLLOW, "restart: it streams until others have "
	    "taken its place");
	step(JOB_STEP_DOWN);
	is_ordered(2, ORDER_RESTART, "  stops");
	is_int(order.index, (long long)w.state.jobs[0].step_index,
	    "  by this step's entry");
	is_ordered(3, ORDER_FOLLOW, "  the others do not");
	is_ordered(1, ORDER_PRIMARY, "  nor does the primary");
	seal(2);
	is_ordered(2, ORDER_SEAL, "  a seal does not wait for it");
	promote(2, 3, 1, 1, 2);
	opened(2, HERE);
	is_ordered(2, ORDER_FOLLOW, "  and it is started for another epoch");
	step(JOB_STEP_BACK);
	is_ordered(2, ORDER_FOLLOW, "  it starts");
	w.state.jobs[0].member_id = 3;
	step(JOB_STEP_PREPARE);
	is_ordered(3, ORDER_PRIMARY, "in place: a checkpoint");
	ok(order.checkpoint, "  is asked for");
	step(JOB_STEP_STOP);
	is_ordered(3, ORDER_STOP, "  it stops under its lease");
	step(JOB_STEP_BACK);
	is_ordered(3, ORDER_PRIMARY, "  and starts");
}

static uint32_t
begin_clone(void)
{
	struct command c;
	uint32_t id;

	cluster_start(3);
	start_job(JOB_CLONE, JOB_STEP_SSH, 0, false);
	id = add_member("n9", true);
	c = command_of(CMD_JOB_STEP);
	c.based_on = 0;
	c.u.job_step.id = w.state.jobs[0].id;
	c.u.job_step.step = JOB_STEP_JOIN;
	c.u.job_step.member_id = id;
	apply(&c);
	return id;
}

static void
test_clone(void)
{
	uint32_t id = begin_clone();

	is_ordered(id, ORDER_NOTHING, "not connected yet: nothing");
	step(JOB_STEP_COPY);
	is_ordered(id, ORDER_CLONE, "copy");
	is_int(order.upstream_id, 1, "  from the primary");
	is_int(state_member(&w.state, id)->phase, MEMBER_CLONING,
	    "  and so its phase says");
	step(JOB_STEP_STREAM);
	is_ordered(id, ORDER_FOLLOW, "stream");
	set_phase(id, MEMBER_READY, false);
	is_ordered(id, ORDER_FOLLOW, "ready: like any other");
	is_int(order.index, (long long)w.state.opened_index,
	    "  by the epoch's entry");
	step(JOB_STEP_UNDO);
	is_int(w.state.jobs[0].step, JOB_STEP_STREAM, "  called off too late");
}

/* What is being removed must not become somebody who is counted on. */
static void
test_clone_undone(void)
{
	uint32_t id = begin_clone();

	step(JOB_STEP_STREAM);
	step(JOB_STEP_UNDO);
	is_ordered(id, ORDER_NOTHING, "undo: nothing, what was copied goes");
	step(JOB_STEP_STREAM);
	is_int(w.state.jobs[0].step, JOB_STEP_UNDO, "  and there is no way "
	    "back");
	set_phase(id, MEMBER_READY, false);
	ok(state_member(&w.state, id)->phase != MEMBER_READY,
	    "  not even that it streams makes it a full member");
	is_ordered(id, ORDER_NOTHING, "  or gives it an order");
}

/* The failover beside it is no reason to throw away hours of copying. */
static void
test_clone_sealed(void)
{
	uint32_t id = begin_clone();

	seal(2);
	is_ordered(id, ORDER_NOTHING, "under a seal: nothing");
	is_int(order.job_id, 0, "  and no copy is wanted");
	id = begin_clone();
	step(JOB_STEP_COPY);
	seal(2);
	is_ordered(id, ORDER_NOTHING, "in the middle of it: nothing");
	is_int(order.job_id, w.state.jobs[0].id, "  but half a copy stays");
	id = begin_clone();
	step(JOB_STEP_STREAM);
	seal(2);
	is_ordered(id, ORDER_NOTHING, "at its end: nothing");
	is_int(order.job_id, w.state.jobs[0].id, "  but the copy stays");
}

int
main(void)
{
	test_open();
	test_seal();
	test_switchover();
	test_restart();
	test_clone();
	test_clone_undone();
	test_clone_sealed();
	return done_testing();
}
