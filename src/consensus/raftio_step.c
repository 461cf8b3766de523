/*
 * raftio_step.c - one event after the other into the core.
 *
 * Decides when the core may step: never inside another step, never while a
 * write is under way.  A snapshot that is due goes first, then a promise that
 * is not kept yet, then what waits in the queue.
 */

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "core/mutant.h"
#include "lib/log.h"
#include "raftio_internal.h"

/* In one turn of the loop: callbacks may go on asking for ever. */
#define STEPS_MAX		64
#define TIMER_MAX_MS		60000

static void
log_trace(const struct trace *trace)
{
	const char *line = trace->text;

	if (trace->len == 0 || !log_is_enabled(LOG_LEVEL_DEBUG))
		return;
	while (*line != '\0') {
		size_t len = strcspn(line, "\n");

		log_debug("raft", "%.*s", (int)len, line);
		line += len;
		if (*line == '\n')
			line++;
	}
}

static void
step(struct raftio *raftio, const struct raft_event *event,
    struct item *request, bool must_store)
{
	raftio->stepping = true;
	raft_step(&raftio->raft, event, raftio_now(raftio), &raftio->effects);
	log_trace(&raftio->raft.trace);
	if (request != NULL)
		raftio_settle_request(raftio, request);
	raftio_send(raftio, true);
	if ((raftio->effects.persist && !RULE_OFF("stored-first") &&
	    !raftio_defers_store(raftio)) || must_store)
		raftio_start_write(raftio);
	else
		raftio_carry_out(raftio);
	raftio->stepping = false;
}

static void
step_message(struct raftio *raftio, struct item *item)
{
	struct raft_event event = { .type = RAFT_EVENT_MESSAGE };
	struct raft_message message;
	struct reader reader;

	reader_init(&reader, item->data, item->len);
	if (wire_get_raft(&reader, &message, raftio->entries,
	    &raftio->config) != 0) {
		log_warning("raft", "could not decode a Raft message of %zu "
		    "bytes from %s", item->len, state_name(item->member_id,
		    raftio->state));
	} else if (message.from != item->member_id ||
	    message.to != raftio->raft.self) {
		log_warning("raft", "a Raft message that claims to be from "
		    "member %u to member %u was actually sent by member %u to "
		    "member %u",
		    message.from, message.to,
		    item->member_id, raftio->raft.self);
	} else {
		event.message = &message;
		step(raftio, &event, NULL, false);
	}
	free(item);
}

/*
 * Returns true if an entry that seals an epoch has overtaken a change of the
 * voters.  Unlike a command, the change could not be ignored when it is applied.
 */
static bool
is_overtaken_by_seal(struct raftio *raftio, const struct item *item)
{
	const struct raft *raft = &raftio->raft;
	struct state *state = raftio->scratch;
	char why[TEXT_MAX_LEN + 1];
	bool unknown = false;

	if (raft->role != RAFT_LEADER || item->change == RAFT_ADD_LEARNER ||
	    RULE_OFF("voters-stay-sealed"))
		return false;
	*state = *raftio->state;
	for (uint64_t index = raft->applied + 1;
	    index <= raft_last_index(raft) && !unknown; index++)
		state_apply_at(state, raft_entry_at(raft, index), index,
		    raftio->world->level, why, &unknown);
	return state->seal != item->seal;
}

static void
step_item(struct raftio *raftio, struct item *item)
{
	struct raft_event event = { 0 };

	switch (item->kind) {
	case ITEM_TICK:
		event.type = RAFT_EVENT_TICK;
		step(raftio, &event, NULL, false);
		return;
	case ITEM_MESSAGE:
		step_message(raftio, item);
		return;
	case ITEM_PROPOSE:
		event.type = RAFT_EVENT_PROPOSE;
		event.data = item->data;
		event.len = item->len;
		break;
	case ITEM_CHANGE:
		if (is_overtaken_by_seal(raftio, item)) {
			raftio_item_finish(item, PROPOSAL_REFUSED,
			    "a change of primary has begun");
			return;
		}
		event.type = RAFT_EVENT_CHANGE;
		event.change = item->change;
		event.server_id = item->member_id;
		break;
	default:
		assert(item->kind == ITEM_TRANSFER);
		event.type = RAFT_EVENT_TRANSFER;
		event.server_id = item->member_id;
		break;
	}
	step(raftio, &event, item, false);
}

static bool
is_compaction_due(const struct raftio *raftio)
{
	const struct raft *raft = &raftio->raft;

	return raft->log_count > RAFT_LOG_COMPACT &&
	    raft->applied > raft->snapshot_index &&
	    raft->applied == raftio->state->applied &&
	    raft->applied != raftio->compacted_at;
}

static void
step_compact(struct raftio *raftio)
{
	struct raft_event event = { .type = RAFT_EVENT_COMPACT };
	struct buf buf;

	raftio->compacted_at = raftio->raft.applied;
	buf_init(&buf, raftio->snapshot, sizeof(raftio->snapshot));
	state_encode(raftio->state, &buf);
	if (buf.failed) {
		log_error("raft", "the cluster state does not fit in a Raft "
		    "snapshot of %d bytes; the replicated log has %u entries, "
		    "and the limit is %d",
		    SNAPSHOT_MAX, raftio->raft.log_count, RAFT_LOG_MAX);
		return;
	}
	event.data = buf.data;
	event.len = buf.len;
	step(raftio, &event, NULL, false);
}

static bool
may_step(const struct raftio *raftio)
{
	return raftio->is_member && !raftio->closed && !raftio->writing &&
	    !raftio->stepping && raftio->halted[0] == '\0' &&
	    (!raftio->disk_failing ||
	    !monotime_before(raftio_now(raftio), raftio->retry_due));
}

void
raftio_on_timer(void *arg)
{
	struct raftio *raftio = arg;

	raftio_enqueue_tick(raftio);
	raftio_pump(raftio);
}

static void
arm_timer(struct raftio *raftio)
{
	monotime_t due;
	int64_t ms;

	/* A write that ends, or a step that is finished, comes here again. */
	if (!raftio->is_member || raftio->closed || raftio->writing ||
	    raftio->stepping || raftio->halted[0] != '\0') {
		raftio->world->drop_alarm(raftio->world, &raftio->timer);
		return;
	}
	due = raftio->disk_failing ? raftio->retry_due :
	    raft_next_deadline(&raftio->raft);
	ms = monotime_diff_ms(due, raftio_now(raftio)) + 1;
	if (ms < 1)
		ms = 1;
	if (ms > TIMER_MAX_MS)
		ms = TIMER_MAX_MS;
	raftio->world->set_alarm(raftio->world, &raftio->timer, ms);
}

void
raftio_pump(struct raftio *raftio)
{
	struct item *item;
	unsigned int steps;

	raftio_store_superseded(raftio);
	for (steps = 0; may_step(raftio); steps++) {
		if (steps == STEPS_MAX) {
			raftio_wake(raftio);
			break;
		}
		if (is_compaction_due(raftio)) {
			step_compact(raftio);
		} else if (raftio->promise_wanted > raftio->identity.promise ||
		    raftio->rewrite_wanted) {
			/*
			 * With a step of its own, so that a write that fails
			 * is undone like any other.
			 */
			struct raft_event event = { .type = RAFT_EVENT_TICK };

			step(raftio, &event, NULL, true);
		} else {
			item = raftio_dequeue(raftio);
			if (item == NULL)
				break;
			step_item(raftio, item);
		}
	}
	arm_timer(raftio);
}

void
raftio_on_wakeup(void *arg)
{
	struct raftio *raftio = arg;

	raftio->stepping = true;
	raftio_tell_refused(raftio);
	if (raftio->kept_due) {
		raftio->kept_due = false;
		raftio->callbacks.promise_kept(raftio->arg,
		    raftio->identity.promise);
	}
	raftio->stepping = false;
	raftio_pump(raftio);
}

void
raftio_wake(struct raftio *raftio)
{
	if (!raftio->closed)
		raftio->world->set_alarm(raftio->world, &raftio->wakeup,
		    ALARM_WHEN_IDLE);
}
