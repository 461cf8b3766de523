/*
 * wal_announce.c - tells the other agents how far commits are acknowledged.
 *
 * The primary announces each new position.  Every agent also greets a new link
 * with the position that it remembers, before it sends a report over that link,
 * so a coordinator knows the latest position that any reporting node knows.
 */
#include "execute/wal_check.h"

#include "core/mutant.h"
#include "execute/server.h"
#include "lib/log.h"

/* True if PostgreSQL runs here as the primary of the newest epoch. */
static bool
is_serving(const struct server *server)
{
	const struct reign *reign = state_reign(&server->local->state);

	return reign != NULL && guarded_is_running(server) && server->armed &&
	    server->armed_epoch == reign->epoch &&
	    reign->primary_id == local_self(server->local) &&
	    server->looked.probe == PROBE_OK &&
	    server->looked.pg_role == PG_ROLE_PRIMARY;
}

static struct position
flush_position(const struct server *server)
{
	if (!is_serving(server))
		return (struct position){ 0, { 0 } };
	return (struct position){ server->armed_epoch,
		server->looked.flush_lsn };
}

void
wal_announce_send(struct server *server, struct agent_link *link,
    struct wal_message *message)
{
	struct local *local = server->local;
	uint8_t memory[128];
	struct buf buf;

	message->acknowledged = local->wal_memory.cluster;
	message->flush = flush_position(server);
	link->wal.greeted = true;
	link->wal.told = message->acknowledged;
	link->wal.told_epoch = message->flush.epoch;
	buf_init(&buf, memory, sizeof(memory));
	wire_put_wal_check(&buf, message);
	if (!buf.failed)
		(void)local->world->send(local->world, link->node,
		    FRAME_WAL_CHECK, buf.data, buf.len);
}

static void
announce(struct server *server)
{
	struct local *local = server->local;
	const struct reign *reign = state_reign(&local->state);
	const bool leads = reign != NULL &&
	    reign->primary_id == local_self(local);
	unsigned i;

	for (i = 0; i < local->link_count; i++) {
		struct agent_link *link = &local->links[i];
		struct wal_message message = { .type = WAL_ANNOUNCEMENT };

		if (!link->wal.greeted ||
		    (leads && link->wal.peer_greeted &&
			(link->wal.told_epoch != flush_position(server).epoch ||
			    acknowledged_compare(link->wal.told,
				local->wal_memory.cluster) != 0)))
			wal_announce_send(server, link, &message);
	}
}

static void
look_at_primary(struct server *server)
{
	struct local *local = server->local;

	server->wal.end = flush_position(server);
	local->wal_memory.in_doubt = false;
	if (wal_memory_measure(&local->wal_memory, &local->state,
		&server->looked))
		log_error("look",
		    "according to another node, this primary is missing "
		    "commits that were acknowledged");
}

static void
look_at_standby(struct server *server)
{
	const struct report *looked = &server->looked;
	const struct position end = {
		state_epoch_of_timeline(&server->local->state,
		    looked->timeline),
		lsn_max(looked->receive_lsn, looked->replay_lsn)
	};

	if (looked->probe == PROBE_OK && looked->receiver_streaming &&
	    position_compare(end, server->wal.end) > 0)
		server->wal.end = end;
}

/*
 * The remembered position is up to a second old, so a standby that has lost WAL
 * may have acknowledged more than it remembers.  It cannot have acknowledged
 * more than the primary has now, so it must catch up to that position.
 */
static void
set_needed(struct server *server)
{
	struct wal_memory *memory = &server->local->wal_memory;
	struct wal_check *wal = &server->wal;

	if (!wal->went_back || wal->primary_flush.epoch == 0)
		return;
	if (position_compare(wal->primary_flush, memory->needed) > 0 &&
	    !RULE_OFF("caught-up-first"))
		memory->needed = wal->primary_flush;
	wal->went_back = false;
	wal->urgent = true;
}

/* Returns false if this agent is not a member, and so has no WAL position. */
static bool
refresh_owner(struct local *local)
{
	const struct member *self = state_member(&local->state,
	    local_self(local));

	if (local_self(local) == 0 || local->history_lost)
		return false;
	wal_memory_belongs_to(&local->wal_memory,
	    raftio_identity(local->raftio)->cluster_id,
	    self != NULL ? self->incarnation : 0);
	return true;
}

void
wal_announce_turn(struct server *server)
{
	static const struct report no_probe = { .probe = PROBE_NOT_TRIED };
	struct local *local = server->local;
	const bool runs = guarded_is_running(server) &&
	    !wal_check_has_conflict(server);

	if (!refresh_owner(local))
		return;
	if (runs && is_serving(server))
		look_at_primary(server);
	else if (runs)
		look_at_standby(server);
	wal_memory_note_own(&local->wal_memory, &local->state,
	    local_self(local), runs ? &server->looked : &no_probe);
	set_needed(server);
	announce(server);
	wal_compare_turn(server);
	if (local->wal_memory.cluster.position.epoch != 0 ||
	    server->wal.urgent || server->wal.written[0] != '\0')
		wal_memory_save(server);
}

void
wal_announce_frame(struct server *server, struct agent_link *link,
    const uint8_t *data, size_t len)
{
	struct local *local = server->local;
	struct wal_message message;
	struct reader reader;

	reader_init(&reader, data, len);
	link->wal.peer_greeted = true;
	if (wire_get_wal_check(&reader, &message) != 0 || !refresh_owner(local))
		return;
	if (!RULE_OFF("position-announced"))
		wal_memory_receive(&local->wal_memory, message.acknowledged);
	if (position_compare(message.flush, server->wal.primary_flush) > 0)
		server->wal.primary_flush = message.flush;
	if (message.type != WAL_ANNOUNCEMENT)
		wal_compare_message(server, link, &message);
}
