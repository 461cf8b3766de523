/*
 * log_mark_test.c - how two histories of a cluster are told apart.
 */
#include "core/log_mark.h"

#include "core/command.h"
#include "core/wal_memory.h"
#include "tap.h"

static struct side {
	struct raft raft;
	struct state state;
} a, b;

static void
append(struct side *side, uint64_t term, int64_t time_us)
{
	const struct command command = {
		.type = CMD_EVENT, .time_us = time_us, .why = "an event"
	};
	struct raft_entry *entry = &side->raft.log[side->raft.log_count++];
	struct buf buf;

	buf_init(&buf, entry->data, sizeof(entry->data));
	command_encode(&command, &buf);
	entry->type = RAFT_ENTRY_COMMAND;
	entry->len = (uint16_t)buf.len;
	entry->term = side->raft.term = term;
}

static void
commit(struct side *side, uint64_t term, int64_t time_us)
{
	const uint64_t index = side->state.applied + 1;
	char why[TEXT_MAX_LEN + 1];
	bool unknown;

	append(side, term, time_us);
	(void)state_apply(&side->state, raft_entry_at(&side->raft, index),
	    index, why, &unknown);
}

static void
compact(struct side *side)
{
	side->raft.snapshot_index = side->state.applied;
	side->raft.snapshot_term = side->raft.term;
	side->raft.log_count = 0;
}

/* Both sides have entry 1, and side a has also committed entry 2 in term 2. */
static void
begin(void)
{
	raft_init(&a.raft, 1);
	state_init(&a.state);
	a.state.generation = 1;
	commit(&a, 1, 100);
	b = a;
	commit(&a, 2, 200);
}

static bool
notices(const struct side *side, const struct side *other)
{
	struct log_mark mark;

	log_mark_of(&other->raft, &other->state, &mark);
	return log_mark_differs(&side->raft, &side->state, &mark);
}

static void
test_one_history(void)
{
	begin();
	ok(!notices(&a, &b) && !notices(&b, &a), "a member may be behind");
	append(&b, 1, 150);
	b.raft.role = RAFT_LEADER;
	ok(!notices(&a, &b) && !notices(&b, &a),
	    "a deposed leader may have another uncommitted entry");
	for (int i = 0; i < EVENTS_MAX; i++)
		commit(&a, 2, 300 + i);
	compact(&a);
	ok(!notices(&a, &b) && !notices(&b, &a), "... and be far behind");
}

static void
test_two_histories(void)
{
	begin();
	append(&b, 2, 201);
	ok(notices(&a, &b), "another command with the same index and term");
	begin();
	commit(&b, 3, 200);
	ok(notices(&a, &b), "a committed entry of another term");
	commit(&a, 2, 300);
	compact(&a);
	ok(notices(&a, &b), "... also before a snapshot");
	begin();
	commit(&b, 2, 201);
	compact(&a);
	ok(notices(&a, &b), "another event, after a compaction");
	b.state.generation++;
	ok(!notices(&a, &b), "generations are not compared");
	begin();
	b.raft.role = RAFT_LEADER;
	b.raft.term = 2;
	ok(notices(&b, &a), "a leader that lacks a committed entry");
}

static void
test_who_prevails(void)
{
	struct log_news news = { .differs = true };

	begin();
	ok(!log_mark_prevails(&a.raft, &a.state, 2, &news),
	    "no minority prevails");
	news.decides = true;
	ok(log_mark_prevails(&a.raft, &a.state, 2, &news), "a majority does");
	a.raft.leader = 1;
	ok(!log_mark_prevails(&a.raft, &a.state, 2, &news),
	    "of two majorities in one epoch, the lower member ID prevails");
	news.mark.epoch = 2;
	ok(log_mark_prevails(&a.raft, &a.state, 2, &news),
	    "... and otherwise the later epoch");
}

static void
test_forgotten(void)
{
	const struct log_news news = { .term = 2, .acknowledged = 2 };

	begin();
	ok(!log_mark_is_forgotten(&a.raft, &news),
	    "an acknowledged entry is there");
	ok(log_mark_is_forgotten(&b.raft, &news), "... or has been forgotten");
	b.raft.term = 3;
	ok(!log_mark_is_forgotten(&b.raft, &news),
	    "... or a later leader removed it");
}

static void
test_wal_of_lost_history(void)
{
	const struct rejoin_wal wal = { 2, { 500 }, { 900 }, false };
	struct wal_memory memory = { .in_doubt = true };

	begin();
	a.state.reigns[a.state.reign_count++] = (struct reign){
		.epoch = 2, .timeline = 2, .begin_lsn = { 600 }, .opened = true
	};
	wal_memory_belongs_to(&memory, a.state.cluster_id, 7);
	ok(wal_memory_forbids_rewind(&memory, &a.state, &wal, wal.end),
	    "WAL in doubt is kept under a new incarnation");
	ok(!wal_memory_may_follow(&memory, &a.state,
	       (struct position){ 2, wal.end }, WAL_ANSWER_PENDING, 60000),
	    "... and is not continued");
	wal_memory_forget_own(&memory);
	ok(!wal_memory_forbids_rewind(&memory, &a.state, &wal, wal.end),
	    "a re-clone ends the doubt");
	memory.own = (struct acknowledged){ { 2, { 800 } }, true, 0 };
	ok(wal_memory_forbids_rewind(&memory, &a.state, &wal, wal.end),
	    "acknowledged WAL is kept if its epoch was used again");
}

int
main(void)
{
	test_one_history();
	test_two_histories();
	test_who_prevails();
	test_forgotten();
	test_wal_of_lost_history();
	return done_testing();
}
