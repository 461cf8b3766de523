/*
 * model_restore.c - simulates a restored copy as a separate disk, which later
 * replaces the node's disk.
 */
#include "model_restore.h"

#include "lib/fail.h"
#include "model_archive.h"

#define CHECKPOINT_BYTES 120

void
model_restore_make(const struct node *node, uint32_t record, uint32_t timeline)
{
	const struct pg_disk *source =
	    &node_of(state_reign(sim.truth)->primary_id)->pgdisk;
	const uint32_t parent = wal_get(record)->timeline;
	struct pg_disk *copy = &model_host(node)->copy;
	const struct history *history;
	uint32_t i;

	pg_no_data(copy);
	for (i = 0; i < source->history_count; i++) {
		history = &source->histories[i];
		if (history->timeline <= parent && !history->reserved)
			copy->histories[copy->history_count++] = *history;
	}
	pg_add_history(copy, timeline, parent, wal_lsn(record));
	copy->flushed = wal_append(record, timeline, CHECKPOINT_BYTES, 0, 0);
	copy->shutdown_lsn = wal_lsn(copy->flushed);
	copy->timeline = timeline;
	copy->upgraded_in = source->upgraded_in;
	copy->exists = copy->shut_down = true;
}

uint32_t
model_restore_tip(const struct node *node)
{
	return model_host(node)->copy.flushed;
}

int
model_restore_take(struct node *node, struct restored_work *work, char *errmsg)
{
	struct model_host *host = model_host(node);

	work->gone = !host->copy.exists ||
	    host->copy.timeline != work->restore.timeline;
	if (work->gone)
		return fail(errmsg, "the copy is not on this node any more");
	if (model_check_stopped(node, errmsg) != 0)
		return -1;
	sim_say(node, "puts the restored copy in place");
	node->pgdisk = host->copy;
	node->rewound_at = sim.now;
	node->clone_marker = node->rewind_marker = false;
	host->restored = work->restore.timeline;
	model_archive_restored(node);
	return 0;
}
