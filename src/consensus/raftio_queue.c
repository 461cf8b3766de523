/*
 * raftio_queue.c - what waits for its step.
 *
 * Owns the queue and what may stand in it while a write is under way.
 * Messages beyond the bound are lost, as the network may lose them; a request
 * is never lost without a word, so its bound is raftio_propose.c's.
 */
#include "consensus/raftio.h"

#include <stdlib.h>
#include <string.h>

#include "lib/log.h"
#include "raftio_internal.h"

#define MESSAGES_QUEUED_MAX	512
#define BYTES_QUEUED_MAX	(4u * 1024 * 1024)

void
raftio_enqueue(struct raftio *raftio, struct item *item)
{
	item->next = NULL;
	*raftio->end = item;
	raftio->end = &item->next;
	if (item->kind == ITEM_MESSAGE) {
		raftio->messages++;
		raftio->message_bytes += item->len;
	} else if (item->kind != ITEM_TICK) {
		raftio->requests++;
	}
}

struct item *
raftio_dequeue(struct raftio *raftio)
{
	struct item *item = raftio->first;

	if (item == NULL)
		return NULL;
	raftio->first = item->next;
	if (raftio->first == NULL)
		raftio->end = &raftio->first;
	if (item->kind == ITEM_MESSAGE) {
		raftio->messages--;
		raftio->message_bytes -= item->len;
	} else if (item->kind == ITEM_TICK) {
		raftio->tick_queued = false;
	} else {
		raftio->requests--;
	}
	return item;
}

void
raftio_enqueue_tick(struct raftio *raftio)
{
	if (raftio->tick_queued)
		return;
	raftio->tick_queued = true;
	raftio_enqueue(raftio, raftio->tick);
}

struct item *
raftio_item_new(enum item_kind kind, const void *data, size_t len)
{
	struct item *item = calloc(1, sizeof(*item) + len);

	if (item == NULL)
		return NULL;
	item->kind = (uint8_t)kind;
	item->len = len;
	if (len > 0)
		memcpy(item->data, data, len);
	return item;
}

void
raftio_receive(struct raftio *raftio, uint32_t from, const void *data,
    size_t len)
{
	struct item *item;

	if (!raftio->is_member || raftio->closed ||
	    raftio->halted[0] != '\0' || len > FRAME_MAX)
		return;
	if (raftio->messages >= MESSAGES_QUEUED_MAX ||
	    raftio->message_bytes + len > BYTES_QUEUED_MAX ||
	    (item = raftio_item_new(ITEM_MESSAGE, data, len)) == NULL) {
		if (raftio->dropped++ % 1000 == 0)
			log_warning("raft", "writes to the state directory are "
			    "too slow: %llu Raft messages have been dropped so "
			    "far",
			    raftio->dropped);
		return;
	}
	item->member_id = from;
	raftio_enqueue(raftio, item);
	raftio_wake(raftio);
}
