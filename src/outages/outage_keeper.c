/*
 * outage_keeper.c - follows the primary's service from any node, and exchanges
 * the list of outages with the primary.
 *
 * Nothing here may influence a decision or delay a failover.
 */
#include "outage_internal.h"

#include <string.h>

#include "execute/server.h"
#include "net/wire.h"

/* An agent offers its list to the primary at most this often. */
#define EXCHANGE_MS 1000

/* The list and its encoding are too large for the stack. */
static struct outages_message outages;
static uint8_t encoded[FRAME_MAX];

int64_t
outage_now_ms(const struct outage_keeper *keeper)
{
	return keeper->parts->local->now.ns / 1000000;
}

int64_t
outage_wall_offset_ms(const struct outage_keeper *keeper)
{
	const struct local *local = keeper->parts->local;

	return local_wall_us(local) / 1000 - local_clock(local).ns / 1000000;
}

void
outage_send(struct outage_keeper *keeper, uint32_t member_id,
    enum service_message_type type)
{
	struct local *local = keeper->parts->local;
	struct service_message message = { (uint8_t)type, keeper->memory,
		outage_now_ms(keeper), keeper->log_digest };
	struct buf buf;

	service_memory_shift(&message.memory, -outage_now_ms(keeper));
	buf_init(&buf, encoded, sizeof(encoded));
	wire_put_service(&buf, &message);
	for (unsigned i = 0; i < local->link_count; i++)
		if (member_id == 0 || member_id == local->links[i].member_id)
			(void)local_send(local, local->links[i].member_id,
			    FRAME_SERVICE, buf.data, buf.len);
}

/* ---- the list ---- */

void
outage_log_changed(struct outage_keeper *keeper)
{
	keeper->log_digest = outage_log_digest(&keeper->log);
	keeper->log_file.changed = true;
}

static void
send_log(struct outage_keeper *keeper, uint32_t member_id, bool is_answer)
{
	struct buf buf;

	memcpy(outages.cluster_id, keeper->cluster_id,
	    sizeof(outages.cluster_id));
	outages.is_answer = is_answer;
	outages.log = keeper->log;
	buf_init(&buf, encoded, sizeof(encoded));
	wire_put_outages(&buf, &outages);
	if (!buf.failed)
		(void)local_send(keeper->parts->local, member_id, FRAME_OUTAGES,
		    buf.data, buf.len);
}

static void
hear_log(struct outage_keeper *keeper, uint32_t member_id,
    struct reader *reader)
{
	if (wire_get_outages(reader, &outages) != 0)
		return;
	if (outage_log_merge(&keeper->log, &outages.log))
		outage_log_changed(keeper);
	if (!outages.is_answer)
		send_log(keeper, member_id, true);
	else if (outage_log_digest(&outages.log) == keeper->log_digest)
		keeper->log_sent_ms = 0;
}

/* ---- another node is the primary ---- */

/* Returns true if the primary's agent has missed a heartbeat. */
static bool
is_overdue(const struct outage_keeper *keeper)
{
	return 2 * (outage_now_ms(keeper) - keeper->primary_heard_ms) >
	    3 * keeper->parts->local->state.settings.heartbeat_ms;
}

/*
 * A frame can wait in a socket for as long as a network is cut.  The quickest
 * frame so far shows how the two clocks differ, and so when each frame was
 * sent.  One millisecond for each frame allows for clocks that drift.
 */
static void
note_sending(struct outage_keeper *keeper,
    const struct service_message *message)
{
	const int64_t offset_ms = outage_now_ms(keeper) - message->sent_ms;

	if (keeper->primary_heard_ms == 0 ||
	    message->memory.last.period.agent_start !=
		keeper->memory.last.period.agent_start ||
	    offset_ms <= keeper->primary_offset_ms)
		keeper->primary_offset_ms = offset_ms;
	else
		keeper->primary_offset_ms++;
	keeper->primary_heard_ms = message->sent_ms + keeper->primary_offset_ms;
}

static void
hear_primary(struct outage_keeper *keeper, uint32_t member_id,
    struct service_message *message)
{
	struct last_service *told = &message->memory.last;
	struct last_service *last = &keeper->memory.last;
	const int64_t now_ms = outage_now_ms(keeper);

	if (told->period.epoch < last->period.epoch)
		return;
	note_sending(keeper, message);
	service_memory_shift(&message->memory,
	    keeper->primary_heard_ms - now_ms);
	if (told->end != SERVICE_STOPPED)
		told->end = SERVICE_UNHEARD;
	if (!service_period_equal(&told->period, &last->period)) {
		outage_send(keeper, member_id, SERVICE_MEMORY);
		keeper->stamp_file.changed = true;
	} else if (told->end == SERVICE_UNHEARD && is_overdue(keeper))
		return;
	else if (told->end == SERVICE_STOPPED && last->end != SERVICE_STOPPED)
		keeper->stamp_file.changed = true;
	*last = *told;
	keeper->primary.has_period = false;
	if (message->log_digest != keeper->log_digest &&
	    now_ms - keeper->log_sent_ms >= EXCHANGE_MS) {
		keeper->log_sent_ms = now_ms;
		send_log(keeper, member_id, false);
	}
}

/*
 * PostgreSQL outlives its agent, so its port and its WAL tell how long it has
 * served once the agent has fallen silent.
 */
static void
follow_primary(struct outage_keeper *keeper, const struct reign *reign)
{
	const struct control_calls *calls = keeper->parts->calls;
	const struct local *local = keeper->parts->local;
	struct last_service *last = &keeper->memory.last;
	const lsn_t received = keeper->parts->server->looked.receive_lsn;
	const bool wal_came = received.value > keeper->received_lsn.value;
	struct report own;

	keeper->received_lsn = received;
	if (keeper->primary_heard_ms == 0 || !is_overdue(keeper) ||
	    last->period.epoch != reign->epoch)
		return;
	calls->report(calls->arg, &own);
	last_service_note_port(last, &local->state.settings, own.primary_port,
	    wal_came || report_port_shows_service(&own), outage_now_ms(keeper));
}

/* ---- the keeper ---- */

/* Drops what was loaded if the node now belongs to another cluster. */
static void
follow_cluster(struct outage_keeper *keeper)
{
	const struct state *state = &keeper->parts->local->state;
	const size_t size = sizeof(keeper->cluster_id);

	if (memcmp(keeper->cluster_id, state->cluster_id, size) == 0)
		return;
	memcpy(keeper->cluster_id, state->cluster_id, size);
	memset(&keeper->log, 0, sizeof(keeper->log));
	memset(&keeper->memory, 0, sizeof(keeper->memory));
	memset(&keeper->majority, 0, sizeof(keeper->majority));
	outage_log_changed(keeper);
}

static bool
is_member(const struct outage_keeper *keeper)
{
	const struct local *local = keeper->parts->local;

	return state_reign(&local->state) != NULL && local_self(local) != 0 &&
	    !local->removed;
}

void
outage_keeper_turn(struct outage_keeper *keeper, bool beat)
{
	const struct local *local = keeper->parts->local;
	const struct reign *reign = state_reign(&local->state);

	if (!is_member(keeper))
		return;
	follow_cluster(keeper);
	outage_events_turn(keeper, beat);
	/* The outages of an observed cluster are in the replicated state. */
	if (local->state.watch.on)
		memset(&keeper->memory.last, 0, sizeof(keeper->memory.last));
	else if (reign->primary_id == local_self(local))
		outage_primary_turn(keeper, beat);
	else
		follow_primary(keeper, reign);
	outage_primary_collect(keeper);
	outage_files_turn(keeper);
}

void
outage_keeper_frame(struct outage_keeper *keeper, const char *node,
    uint8_t type, const uint8_t *data, size_t len)
{
	const struct member *member =
	    state_member_named(&keeper->parts->local->state, node);
	struct service_message message;
	struct reader reader;

	if (!is_member(keeper) || member == NULL)
		return;
	follow_cluster(keeper);
	reader_init(&reader, data, len);
	if (type == FRAME_OUTAGES) {
		hear_log(keeper, member->id, &reader);
		return;
	}
	if (wire_get_service(&reader, &message) != 0)
		return;
	service_memory_shift(&message.memory, outage_now_ms(keeper));
	if (message.type == SERVICE_STATE)
		hear_primary(keeper, member->id, &message);
	else if (message.type == SERVICE_GAP)
		outage_events_hear_gap(keeper, member->id, &message.memory);
	else if (message.type == SERVICE_UNREACHABLE)
		keeper->primary.unreachable_ms = outage_now_ms(keeper);
	else if (keeper->primary.collecting)
		service_evidence_add(&keeper->primary.evidence, member->id,
		    &message.memory);
}

/* Returns true if this node sees for itself that no primary serves now. */
static bool
is_certain(const struct outage_keeper *keeper)
{
	const struct local *local = keeper->parts->local;

	if (local_coordinator(local) != 0 &&
	    state_phase(&local->state) < REIGN_OPEN)
		return true;
	if (state_reign(&local->state)->primary_id == local_self(local))
		return local_coordinator(local) != 0 &&
		    !keeper->primary.watch.accepts &&
		    keeper->memory.last.end == SERVICE_STOPPED;
	return keeper->memory.last.end == SERVICE_STOPPED &&
	    !is_overdue(keeper);
}

bool
outage_keeper_ongoing(const struct outage_keeper *keeper,
    struct outage_entry *entry)
{
	const struct local *local = keeper->parts->local;
	const struct last_service *last = &keeper->memory.last;
	const int64_t now_ms = outage_now_ms(keeper);
	const struct reign *from;

	memset(entry, 0, sizeof(*entry));
	if (!is_member(keeper) || last->period.agent_start == 0 ||
	    (last->end < SERVICE_PORT_SILENT && !is_certain(keeper) &&
		now_ms < last->until.latest))
		return false;
	entry->length_ms = entry->most_ms = now_ms - last->until.likely;
	entry->least_ms = is_certain(keeper) ? entry->length_ms : 0;
	entry->begun_us = 1000 *
	    (last->until.likely + outage_wall_offset_ms(keeper));
	entry->cause = last->end == SERVICE_STOPPED ? last->cause :
						      OUTAGE_SILENCE;
	entry->from_epoch = entry->to_epoch = last->period.epoch;
	from = state_reign_of(&local->state, last->period.epoch);
	if (from != NULL)
		memcpy(entry->from, from->name, sizeof(entry->from));
	return entry->length_ms > 0;
}
