/*
 * generation_test.c - what keeps lives of a cluster and versions of the
 * program apart: new generations, levels, stores.
 */
#include "cluster.h"

#include <string.h>

static struct command
generation_command(uint64_t generation, uint32_t survivor_id)
{
	struct command c = command_of(CMD_GENERATION);

	snprintf(c.why, sizeof(c.why), "force-quorum");
	c.u.generation.generation = generation;
	c.u.generation.survivor_id = survivor_id;
	return c;
}

/* The consensus as force-quorum leaves it: the survivor alone. */
static void
alone(uint32_t id)
{
	memset(&w.config, 0, sizeof(w.config));
	w.config.index = w.state.applied;
	w.config.count = 1;
	w.config.servers[0].id = id;
	w.config.servers[0].voter = true;
	view_reset(&w.view, w.now);
	w.input.self = id;
}

static void
refused(struct command c, const char *why, const char *name)
{
	struct state before = w.state;
	bool effect = apply(&c);

	before.applied++;
	ok(!effect && memcmp(&before, &w.state, sizeof(before)) == 0,
	    "%s: no effect", name);
	is_text(w.why, why, "  because");
}

static void
test_refusals(void)
{
	cluster_start(3);
	refused(generation_command(1, 2), "the cluster is at generation 1",
	    "the same generation");
	refused(generation_command(3, 2), "the cluster is at generation 1",
	    "one further than the next");
	refused(generation_command(2, 9), "this node is no longer a member",
	    "a stranger");
	w.state.members[2].has_data = false;
	refused(generation_command(2, 3),
	    "n3 is a witness and holds no data", "a witness");
	w.state.members[1].phase = MEMBER_CLONING;
	refused(generation_command(2, 2), "n2 is still being cloned",
	    "half a copy");
}

/* A standby survives: the old epoch is sealed, and it is promoted. */
static void
test_standby_survives(void)
{
	struct command c, clone = command_of(CMD_JOB_START);
	const struct job *job;
	struct order order;
	struct report *r;

	cluster_start(3);
	clone.u.job.kind = JOB_CLONE;
	snprintf(clone.u.job.name, sizeof(clone.u.job.name), "n4");
	apply(&clone);
	c = generation_command(2, 3);
	ok(apply(&c), "n3 goes on alone");
	is_int(w.state.generation, 2, "generation 2");
	is_int(w.state.member_count, 1, "nobody else is a member");
	is_text(w.state.members[0].name, "n3", "  but itself");
	is_int(state_phase(&w.state), REIGN_SEALING, "epoch 1 is over");
	is_int(w.state.seal, 1 + FORCED_STEP, "  by a seal for one that "
	    "those who are gone have not used");
	is_int(w.state.jobs[0].status, JOB_FAILED, "a clone is given up");
	job = state_running_job(&w.state, JOB_FAILOVER);
	ok(job != NULL && job->accept_data_loss && job->member_id == 3,
	    "its promotion stands as ordered, with the loss accepted");
	state_order(&w.state, 1, &order);
	is_int(order.kind, ORDER_LEAVE, "the old primary is no member");

	alone(3);
	be_well(3);
	r = report_of(3);
	r->sealed_epoch = r->promise = w.state.seal;
	r->has_position = true;
	r->position = (struct position){ 1, LSN(HERE) };
	r->receiver_streaming = false;
	say(3);
	trace_reset(&w.trace);
	decide(&w.input, &w.decision, &w.trace);
	ok(w.decision.action == DECIDE_PROPOSE &&
	    w.decision.command.type == CMD_PROMOTE, "it is promoted");
	is_int(w.decision.command.u.promote.primary_id, 3, "  itself");
	is_int(w.decision.command.u.promote.epoch, 1 + FORCED_STEP,
	    "  in that epoch");
	is_int(w.decision.command.u.promote.timeline, 1 + FORCED_STEP + 2 * 3,
	    "  on a timeline that neither of them uses if it is forced too");
}

/* Commits that only the dead could have: the promotion says so. */
static void
test_lossy(void)
{
	struct command c;
	struct report *r;

	cluster_start(3);
	sync_begin(2, 2, 3);
	c = generation_command(2, 2);
	/* n2 is outside of the list that is in force now. */
	w.state.covers[w.state.cover_count - 1].count = 1;
	w.state.covers[w.state.cover_count - 1].names[0].member_id = 3;
	ok(apply(&c), "n2 goes on alone");
	alone(2);
	be_well(2);
	r = report_of(2);
	r->sealed_epoch = r->promise = w.state.seal;
	r->has_position = true;
	r->position = (struct position){ 1, LSN(HERE) };
	say(2);
	trace_reset(&w.trace);
	decide(&w.input, &w.decision, &w.trace);
	ok(w.decision.command.type == CMD_PROMOTE &&
	    w.decision.command.u.promote.lossy,
	    "a cover that it does not meet: marked lossy");
	ok(strstr(w.decision.command.why, "data loss accepted") != NULL,
	    "  and the event says so");
	ok(apply(&w.decision.command) && w.state.cover_count == 1,
	    "and what cannot be met hinders no later epoch");
	ok(state_reign(&w.state)->lossy, "the ledger keeps it");
}

static void
test_primary_survives(void)
{
	struct order before, after;
	struct command c;

	cluster_start(3);
	state_order(&w.state, 1, &before);
	c = generation_command(2, 1);
	ok(apply(&c), "the primary goes on alone");
	is_int(state_phase(&w.state), REIGN_OPEN, "it keeps its reign");
	is_int(state_reign(&w.state)->epoch, 1, "  of epoch 1");
	ok(state_running_job(&w.state, 0) == NULL, "  without a failover");
	state_order(&w.state, 1, &after);
	ok(after.kind == ORDER_PRIMARY && after.index > before.index,
	    "and may begin again what it gave up");

	cluster_start(3);
	seal(2);
	c = generation_command(2, 1);
	ok(apply(&c) && w.state.seal == 2 + FORCED_STEP &&
	    state_running_job(&w.state, JOB_FAILOVER) != NULL,
	    "once sealed, it is promoted like any other");
	cluster_start(3);
	seal(2);
	promote(2, 2, 1, 3, 0);
	c = generation_command(2, 3);
	ok(apply(&c) && w.state.seal == 2 + FORCED_STEP,
	    "a promotion that was never confirmed is burnt");
}

/* ---- levels ---- */

static bool
apply_known(const struct command *command, uint32_t level, uint32_t known)
{
	struct raft_entry entry = { .type = RAFT_ENTRY_COMMAND };
	struct buf buf;

	buf_init(&buf, entry.data, sizeof(entry.data));
	command_encode_at(command, level, &buf);
	entry.len = (uint16_t)buf.len;
	return state_apply_at(&w.state, &entry, w.state.applied + 1, known,
	    w.why, &w.unknown);
}

static void
test_level_entries(void)
{
	static uint8_t image[SNAPSHOT_MAX];
	static struct state back;
	struct command event = command_of(CMD_EVENT), rise;
	char errmsg[ERRMSG_MAX];
	struct reader reader;
	uint64_t applied;
	struct buf buf;

	cluster_start(3);
	w.state.level = 1;
	applied = w.state.applied;
	ok(!apply_known(&event, 2, 1) && w.unknown,
	    "an entry of level 2 is unknown to a program of level 1");
	ok(strstr(w.why, "needs a failoverd of format level 2") != NULL,
	    "  which says what is needed: %s", w.why);
	is_int((long long)w.state.applied, (long long)applied,
	    "  and does not go past it");
	rise = command_of(CMD_LEVEL);
	rise.u.level = 2;
	ok(!apply_known(&rise, 1, 1) && w.unknown &&
	    strstr(w.why, "level 2") != NULL && w.state.level == 1,
	    "nor past the rise itself, which it can read");
	ok(apply_known(&rise, 1, 2) && w.state.level == 2,
	    "a program of level 2 takes it");
	ok(!apply_known(&rise, 2, 2) && !w.unknown,
	    "a level that is reached already has no effect");
	rise.u.level = 1;
	ok(!apply_known(&rise, 2, 2) && w.state.level == 2,
	    "and it never falls");
	ok(apply_known(&event, 2, 2), "entries of level 2 are known to it");

	buf_init(&buf, image, sizeof(image));
	state_encode(&w.state, &buf);
	reader_init(&reader, buf.data, buf.len);
	ok(state_decode_at(&back, 1, &reader, errmsg) != 0 &&
	    strstr(errmsg, "has format level 2") != NULL,
	    "a snapshot of level 2 is refused by level 1: %s", errmsg);
	reader_init(&reader, buf.data, buf.len);
	ok(state_decode_at(&back, 2, &reader, errmsg) == 0 &&
	    back.level == 2, "and read by level 2");
}

/* ---- stores ---- */

static void
test_store_noted(void)
{
	struct command c = command_of(CMD_MEMBER_STORE);

	cluster_start(3);
	report_of(2)->store_generation = 511;
	say_all();
	trace_reset(&w.trace);
	decide(&w.input, &w.decision, &w.trace);
	is_int(w.decision.action, DECIDE_NOTHING,
	    "a store that has come a little further is not noted");
	report_of(2)->store_generation = 600;
	say_all();
	trace_reset(&w.trace);
	decide(&w.input, &w.decision, &w.trace);
	ok(w.decision.command.type == CMD_MEMBER_STORE &&
	    w.decision.command.u.member_store.id == 2 &&
	    w.decision.command.u.member_store.generation < 600,
	    "one that has come far is, with room for a late greeting");
	ok(apply(&w.decision.command) &&
	    w.state.members[1].store_generation > 0, "noted");
	c.u.member_store.id = 2;
	c.u.member_store.generation = 1;
	ok(!apply(&c) && w.state.members[1].store_generation > 1,
	    "it never falls");
	c = command_of(CMD_MEMBER_RENEW);
	c.u.renew.member_id = 2;
	ok(apply(&c) && w.state.members[1].store_generation == 0,
	    "a new identity begins anew");
}

int
main(void)
{
	test_refusals();
	test_standby_survives();
	test_lossy();
	test_primary_survives();
	test_level_entries();
	test_store_noted();
	return done_testing();
}
