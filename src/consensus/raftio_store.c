/*
 * raftio_store.c - the write, and what may follow only behind it.
 *
 * Owns the task that stores identity, promise and consensus state in one
 * file.  While it writes, the core is frozen.  A write that fails costs the
 * leadership: the core goes back to what the disk holds, nothing of that step
 * leaves this node, and the disk is asked again until it takes it.
 */
#include "consensus/raftio.h"

#include <assert.h>
#include <stdlib.h>

#include "lib/fail.h"
#include "lib/log.h"
#include "raftio_internal.h"

/* A disk that refuses is asked again no sooner. */
#define DISK_RETRY_MS		250
/* Said, because nothing is sent meanwhile: it may cost the leadership. */
#define SLOW_WRITE_MS		500

static int
save(struct task *task)
{
	const struct store_save_task *write = (struct store_save_task *)task;

	return store_save(write->state_dir, &write->identity, write->generation,
	    write->body, write->len, task->errmsg);
}

struct task *
raftio_prepare_write(struct raftio *raftio, const struct store_identity *identity,
    const struct raft *raft)
{
	struct store_save_task *write = &raftio->write;
	struct buf buf;

	assert(!raftio->writing);
	buf_init(&buf, raftio->image, sizeof(raftio->image));
	if (raft != NULL)
		raft_encode(raft, &buf);
	assert(!buf.failed);
	write->task.kind = TASK_SAVE_STORE;
	write->task.run = save;
	write->state_dir = raftio->state_dir;
	write->identity = *identity;
	write->generation = raftio->store_generation + 1;
	write->body = buf.data;
	write->len = buf.len;
	return &write->task;
}

static void
on_written(struct raftio *raftio)
{
	bool kept = raftio->write.identity.promise >
	    raftio->identity.promise;
	int64_t took_ms = monotime_diff_ms(raftio_now(raftio),
	    raftio->write_began);

	raftio->write_ms = took_ms;
	if (took_ms >= SLOW_WRITE_MS)
		log_warning("store", "slow write of the cluster state: it took "
		    "%lld ms to store %zu bytes in \"%s\"",
		    (long long)took_ms, raftio->write.len,
		    raftio->state_dir);
	raftio->store_generation++;
	raftio->identity = raftio->write.identity;
	if (raftio->disk_failing) {
		raftio->disk_failing = false;
		log_info("store", "the cluster state can be written to \"%s\" "
		    "again",
		    raftio->state_dir);
	}
	raftio_carry_out(raftio);
	if (kept)
		raftio->callbacks.promise_kept(raftio->arg,
		    raftio->identity.promise);
}

static void
on_write_failed(struct raftio *raftio)
{
	struct raft_event event = { .type = RAFT_EVENT_DISK_FAILED };
	bool first = !raftio->disk_failing;

	raftio->disk_failing = true;
	(void)fail(raftio->disk_error, "%s", raftio->write.task.errmsg);
	raftio->retry_due = monotime_add_ms(raftio_now(raftio), DISK_RETRY_MS);
	raft_step(&raftio->raft, &event, raftio_now(raftio), &raftio->effects);
	if (first)
		log_error("store", "%s", raftio->write.task.errmsg);
	raftio_notify(raftio);
	if (first)
		raftio->callbacks.disk_failed(raftio->arg,
		    raftio->write.task.errmsg);
}

static void
after_write(struct task *task)
{
	struct raftio *raftio = (struct raftio *)(void *)((char *)task -
	    offsetof(struct raftio, write));

	raftio->writing = false;
	raftio->stepping = true;
	if (task->result == 0)
		on_written(raftio);
	else
		on_write_failed(raftio);
	raftio->stepping = false;
	raftio_pump(raftio);
}

void
raftio_start_write(struct raftio *raftio)
{
	struct task *task = raftio_prepare_write(raftio, &raftio->identity,
	    &raftio->raft);

	raftio->write.identity.promise = raftio->promise_wanted;
	task->done = after_write;
	raftio->write_began = raftio_now(raftio);
	raftio->writing = true;
	raftio->rewrite_wanted = false;
	if (raftio->world->begin(raftio->world, task) != 0) {
		log_error("store", "out of memory");
		abort();	/* the core is ahead of the disk */
	}
}

const char *
raftio_disk_error(const struct raftio *raftio)
{
	return raftio->disk_failing ? raftio->disk_error : NULL;
}

int64_t
raftio_write_ms(const struct raftio *raftio)
{
	int64_t ms = !raftio->writing ? 0 :
	    monotime_diff_ms(raftio_now(raftio), raftio->write_began);

	return ms > raftio->write_ms ? ms : raftio->write_ms;
}

int
raftio_store(struct raftio *raftio, const struct store_identity *identity,
    const struct raft *raft, char *errmsg)
{
	struct task *task = raftio_prepare_write(raftio, identity, raft);

	if (raftio_defers_store(raftio)) {
		raftio->identity = *identity;
		return 0;
	}
	if (raftio->world->perform(raftio->world, task) != 0)
		return fail(errmsg, "%s", task->errmsg);
	raftio->store_generation++;
	raftio->identity = *identity;
	return 0;
}

int
raftio_store_now(struct raftio *raftio, const struct store_identity *identity,
    char *errmsg)
{
	struct store_identity mine = *identity;

	if (mine.promise < raftio->promise_wanted)
		mine.promise = raftio->promise_wanted;
	if (raftio_store(raftio, &mine, &raftio->raft, errmsg) != 0) {
		raft_init(&raftio->raft, RAFT_NOBODY);
		return -1;
	}
	raftio->promise_wanted = mine.promise;
	return 0;
}

void
raftio_promise(struct raftio *raftio, uint64_t epoch)
{
	if (raftio->closed)
		return;
	if (epoch <= raftio->identity.promise)
		raftio->kept_due = true;
	else if (epoch > raftio->promise_wanted)
		raftio->promise_wanted = epoch;
	raftio_wake(raftio);
}

bool
raftio_store_again(struct raftio *raftio, uint64_t store_generation)
{
	if (raftio->writing || raftio->store_generation != store_generation ||
	    raftio->closed || raftio_defers_store(raftio))
		return false;
	raftio->rewrite_wanted = true;
	raftio_wake(raftio);
	return true;
}
