/*
 * archive.c - an archive of WAL, and the standby that takes from it.
 *
 * It holds whatever its last primary wrote, also what no standby ever had.
 * The startup process takes all of it at once, as restore_command would bring
 * it file by file.
 */
#include "archive.h"

#include "sim.h"

/* As execute_archive.c has them. */
static void
fill_facts(const struct node *node, struct archive_facts *f)
{
	const struct cover *cover = state_cover(node->state);
	const struct member *self = state_member(node->state, node->id);

	f->is_set = node->state->settings.restore_command[0] != '\0';
	f->follows = node->act.order.kind == ORDER_FOLLOW &&
	    node->disk.identity.promise <= node->act.order.epoch;
	f->streams = node->sample.streaming;
	f->counted = cover != NULL && self != NULL && cover_has(cover,
	    self->id, self->incarnation);
	f->on_timeline = node->sample.timeline == node->act.order.timeline;
	f->still_ms = (sim.now - node->act.moved) / MS;
	f->detect_ms = node->state->settings.detect_ms;
}

void
archive_fetch(struct node *node)
{
	struct archive_facts facts = { 0 };
	struct pg *pg = &node->pg;

	if (node->sample.streaming || pg->written != node->act.moved_to) {
		node->act.moved = sim.now;
		node->act.moved_to = pg->written;
	}
	fill_facts(node, &facts);
	if (!archive_feeds(&facts) || sim.archive == 0 ||
	    !pg_is_parked(node) || pg->receiver != RECEIVER_NONE ||
	    pg->written == sim.archive ||
	    !wal_contains(sim.archive, pg->written))
		return;
	sim_say(node, "takes WAL from the archive, up to %llu",
	    (unsigned long long)wal_lsn(sim.archive));
	check_archived(node, sim.archive);
	pg->written = sim.archive;
	pg_take_flushed(node, sim.archive);
}
