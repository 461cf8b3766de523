/*
 * gate.c - the restart gate: when clients may come back after a crash.
 *
 * It closes by the list that the server itself ran with, and opens by the one
 * that is in force and by what its members have flushed; must never count
 * anybody else, nor anybody twice.
 */
#include "core/gate.h"

#include "core/mutant.h"

bool
gate_is_needed(const struct gate_end *end)
{
	if (end->held || RULE_OFF("gate-needed"))
		return false;
	if (end->doubted && !RULE_OFF("gate-doubted"))
		return true;
	/* Nothing is here that the next primary has not. */
	if (end->copied || ((lsn_is_known(end->fork) ||
	    RULE_OFF("gate-shared")) && !end->beyond) ||
	    (lsn_is_known(end->fork) && RULE_OFF("gate-beyond")))
		return false;
	/* What was not acknowledged then is not acknowledged now. */
	if (end->closed && !RULE_OFF("gate-stays"))
		return true;
	/* A snapshot may hold commits that were never acknowledged. */
	if (end->went_back && !RULE_OFF("gate-went-back"))
		return true;
	return !end->clean && (end->waited || RULE_OFF("gate-waited"));
}

bool
gate_shuts_port(const struct order *order, uint64_t promise)
{
	return order->kind != ORDER_SEAL && promise <= order->epoch &&
	    !RULE_OFF("gate-port");
}

static bool
has_flushed(const struct walsender *walsenders, uint32_t count,
    uint32_t member_id, uint32_t incarnation, lsn_t recovered)
{
	uint32_t i;

	for (i = 0; i < count; i++) {
		const struct walsender *ws = &walsenders[i];

		if (ws->member_id == member_id &&
		    ws->incarnation == incarnation && ws->streaming &&
		    lsn_is_known(ws->flush) &&
		    (ws->flush.value >= recovered.value ||
		    RULE_OFF("gate-flushed")))
			return true;
	}
	return false;
}

bool
gate_may_open(const struct sync_list *list,
    const struct walsender *walsenders, uint32_t count, lsn_t recovered)
{
	uint32_t have = 0;
	uint8_t i;

	if (list->k == 0)
		return true;
	if (!lsn_is_known(recovered) && !RULE_OFF("gate-recovered"))
		return false;
	for (i = 0; i < list->count; i++)
		if (has_flushed(walsenders, count, list->names[i].member_id,
		    list->names[i].incarnation, recovered))
			have++;
	return have >= list->k || RULE_OFF("gate-k");
}
