/*
 * raftio_propose.c - requests, and the one answer that each gets.
 *
 * Owns the proposals that are in the log but not applied.  Must never call
 * one failed whose outcome is not known, and never leave one unanswered: not
 * when the leadership is lost, not when the agent stops.
 */
#include "consensus/raftio.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/log.h"
#include "raftio_internal.h"

#define REQUESTS_QUEUED_MAX	128

void
raftio_item_finish(struct item *item, enum proposal_result result,
    const char *why)
{
	if (item->done != NULL)
		item->done(item->arg, result, why);
	free(item);
}

void
raftio_resolve_pending(struct raftio *raftio, uint64_t index, uint64_t term,
    bool effect, const char *why)
{
	struct item **at, *item;

	for (at = &raftio->pending; (item = *at) != NULL; at = &item->next) {
		if (item->index != index)
			continue;
		*at = item->next;
		if (item->term == term)
			raftio_item_finish(item,
			    effect ? PROPOSAL_APPLIED : PROPOSAL_REFUSED, why);
		else
			raftio_item_finish(item, PROPOSAL_REFUSED,
			    "the change was not carried out: another "
			    "coordinator overwrote it in the replicated log");
		return;
	}
}

void
raftio_give_up(struct raftio *raftio, const char *why)
{
	struct item *item;

	while ((item = raftio->pending) != NULL) {
		raftio->pending = item->next;
		raftio_item_finish(item, PROPOSAL_UNKNOWN, why);
	}
}

void
raftio_settle_request(struct raftio *raftio, struct item *item)
{
	int result = raftio->effects.result;

	if (item->kind == ITEM_PROPOSE && result == 0 && item->done != NULL) {
		item->index = raftio->effects.proposed_index;
		item->term = raftio->raft.term;
		item->next = raftio->pending;
		raftio->pending = item;
		return;
	}
	if (result != 0 && item->kind == ITEM_TRANSFER)
		log_info("raft", "could not transfer the coordinator role to "
		    "%s: %s",
		    state_name(item->member_id, raftio->state),
		    raft_strerror(result));
	if (result != 0 && item->kind == ITEM_CHANGE)
		log_debug("raft", "could not change membership of %s: %s",
		    state_name(item->member_id, raftio->state),
		    raft_strerror(result));
	raftio_item_finish(item, PROPOSAL_REFUSED, raft_strerror(result));
}

void
raftio_propose_founding(struct raftio *raftio)
{
	struct item *item;

	if (raftio->founding_len == 0 || raftio->state->reign_count > 0)
		return;
	item = raftio_item_new(ITEM_PROPOSE, raftio->founding,
	    raftio->founding_len);
	if (item == NULL) {
		log_error("raft", "out of memory");
		return;
	}
	raftio_enqueue(raftio, item);
}

/* A proposal may be refused, and one too many is ignored. */
void
raftio_propose_level(struct raftio *raftio)
{
	const monotime_t now = raftio_now(raftio);

	if (!state_awaits_level(raftio->state) || raftio->state->reign_count == 0 ||
	    !raft_may_decide(&raftio->raft, now) ||
	    monotime_before(now, raftio->next_level_proposal))
		return;
	raftio->next_level_proposal = monotime_add_ms(now,
	    raftio->state->settings.election_ms);
	raftio_propose(raftio, LEVEL_COMMAND, NULL, NULL);
}

void
raftio_tell_refused(struct raftio *raftio)
{
	struct item *item, *list = raftio->refused;

	raftio->refused = NULL;	/* a callback may propose again */
	while ((item = list) != NULL) {
		char why[ERRMSG_MAX];

		list = item->next;
		snprintf(why, sizeof(why), "%s", (const char *)item->data);
		raftio_item_finish(item,
		    item->index != 0 ? PROPOSAL_UNKNOWN : PROPOSAL_REFUSED, why);
	}
}

/* Why this node takes no request; NULL if it does. */
static const char *
request_obstacle(const struct raftio *raftio)
{
	if (raftio->closed)
		return "this agent is stopping";
	if (!raftio->is_member)
		return "this node is not a member of a cluster yet";
	if (raftio->halted[0] != '\0')
		return raftio->halted;
	if (raftio->requests >= REQUESTS_QUEUED_MAX)
		return raft_strerror(RAFT_E_BUSY);
	return NULL;
}

void
raftio_propose(struct raftio *raftio, const struct command *command,
    raftio_done_fn *done, void *arg)
{
	const char *why = request_obstacle(raftio);
	uint8_t data[ENTRY_DATA_MAX];
	struct item *item;
	struct buf buf;

	buf_init(&buf, data, sizeof(data));
	command_encode(command, &buf);
	if (why == NULL && buf.failed)
		why = raft_strerror(RAFT_E_TOO_LARGE);
	item = why == NULL ? raftio_item_new(ITEM_PROPOSE, data, buf.len) :
	    raftio_item_new(ITEM_REFUSED, why, strlen(why) + 1);
	if (item == NULL) {
		log_error("raft", "out of memory");
		abort();	/* an answer that never comes would be worse */
	}
	item->done = done;
	item->arg = arg;
	if (why != NULL) {
		item->next = raftio->refused;
		raftio->refused = item;
	} else {
		raftio_enqueue(raftio, item);
	}
	raftio_wake(raftio);
}

static void
request(struct raftio *raftio, enum item_kind kind, uint8_t change,
    uint32_t member_id)
{
	struct item *item;

	if (request_obstacle(raftio) != NULL ||
	    (item = raftio_item_new(kind, NULL, 0)) == NULL)
		return;
	item->change = change;
	item->seal = raftio->state->seal;
	item->member_id = member_id;
	raftio_enqueue(raftio, item);
	raftio_wake(raftio);
}

void
raftio_change(struct raftio *raftio, enum raft_change change,
    uint32_t member_id)
{
	request(raftio, ITEM_CHANGE, (uint8_t)change, member_id);
}

void
raftio_transfer(struct raftio *raftio, uint32_t member_id)
{
	request(raftio, ITEM_TRANSFER, 0, member_id);
}
