/*
 * raftio_store.c - the write, and what may follow only behind it.
 *
 * Owns the worker that stores identity, promise and consensus state in one
 * file.  While it writes, the core is frozen.  A write that fails costs the
 * leadership: the core goes back to what the disk holds, nothing of that step
 * leaves this node, and the disk is asked again until it takes it.
 */
#include "raftio.h"

#include <assert.h>

#include "log.h"
#include "raftio_internal.h"

/* A disk that refuses is asked again no sooner. */
#define DISK_RETRY_MS		250
/* Said, because nothing is sent meanwhile: it may cost the leadership. */
#define SLOW_WRITE_MS		500

static void
write_in_worker(uv_work_t *work)
{
	struct raftio *raftio = work->data;

	raftio->write_rc = store_save(raftio->state_dir,
	    &raftio->writing_identity, raftio->store_generation + 1,
	    raftio->image, raftio->image_len, raftio->write_errmsg);
	uv_sem_post(&raftio->written);
}

static void
on_written(struct raftio *raftio)
{
	bool kept = raftio->writing_identity.promise >
	    raftio->identity.promise;
	int64_t took_ms = monotime_diff_ms(monotime_now(),
	    raftio->write_began);

	raftio->write_ms = took_ms;
	if (took_ms >= SLOW_WRITE_MS)
		log_warning("store", "it took %lld ms to store %zu bytes in "
		    "\"%s\"", (long long)took_ms, raftio->image_len,
		    raftio->state_dir);
	raftio->store_generation++;
	raftio->identity = raftio->writing_identity;
	if (raftio->disk_failing) {
		raftio->disk_failing = false;
		log_info("store", "state is stored in \"%s\" again",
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
	raftio->retry_due = monotime_add_ms(monotime_now(), DISK_RETRY_MS);
	raft_step(&raftio->raft, &event, monotime_now(), &raftio->effects);
	if (first)
		log_error("store", "%s", raftio->write_errmsg);
	raftio_notify(raftio);
	if (first)
		raftio->callbacks.disk_failed(raftio->arg,
		    raftio->write_errmsg);
}

static void
after_write(uv_work_t *work, int status)
{
	struct raftio *raftio = work->data;

	raftio->writing = false;
	if (raftio->closed) {
		raftio_release(raftio);
		return;
	}
	assert(status == 0);
	raftio->handles--;
	uv_sem_wait(&raftio->written);
	raftio->stepping = true;
	if (raftio->write_rc == 0)
		on_written(raftio);
	else
		on_write_failed(raftio);
	raftio->stepping = false;
	raftio_pump(raftio);
}

void
raftio_start_write(struct raftio *raftio)
{
	struct buf buf;
	int rc;

	buf_init(&buf, raftio->image, sizeof(raftio->image));
	raft_encode(&raftio->raft, &buf);
	assert(!buf.failed);
	raftio->image_len = buf.len;
	raftio->writing_identity = raftio->identity;
	raftio->writing_identity.promise = raftio->promise_wanted;
	raftio->work.data = raftio;
	raftio->write_began = monotime_now();
	raftio->writing = true;
	raftio->handles++;
	rc = uv_queue_work(raftio->loop, &raftio->work, write_in_worker,
	    after_write);
	assert(rc == 0);
	(void)rc;
}

int64_t
raftio_write_ms(const struct raftio *raftio)
{
	int64_t ms = !raftio->writing ? 0 :
	    monotime_diff_ms(monotime_now(), raftio->write_began);

	return ms > raftio->write_ms ? ms : raftio->write_ms;
}

int
raftio_store_now(struct raftio *raftio, const struct store_identity *identity,
    char *errmsg)
{
	struct store_identity mine = *identity;
	struct buf buf;

	if (mine.promise < raftio->promise_wanted)
		mine.promise = raftio->promise_wanted;
	buf_init(&buf, raftio->image, sizeof(raftio->image));
	raft_encode(&raftio->raft, &buf);
	assert(!buf.failed);
	if (store_save(raftio->state_dir, &mine, raftio->store_generation + 1,
	    buf.data, buf.len, errmsg) != 0) {
		raft_init(&raftio->raft, RAFT_NOBODY);
		return -1;
	}
	raftio->store_generation++;
	raftio->identity = mine;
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
