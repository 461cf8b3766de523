/*
 * other_slots.h - physical replication slots that do not belong to failoverd.
 *
 * A backup tool, or a standby outside the cluster, may stream from the primary
 * through its own slot.  Where it is safe, each standby keeps a copy of such a
 * slot and advances the copy along with the original.  The slot's consumer then
 * finds the slot on any new primary, and no stale copy is left to retain WAL.
 *
 * The slot lists are carried by `check` messages: a node's answer lists the
 * slots that the node has, and the coordinator's next request lists the slots
 * that the node should have.
 */
#ifndef FAILOVERD_OTHER_SLOTS_H
#define FAILOVERD_OTHER_SLOTS_H

#include <jansson.h>
#include <stdint.h>

struct check_facts;
struct server;

/* ---- on the coordinator ---- */

struct other_slots {
	uint64_t epoch; /* epoch to which the lists below apply */
	/* {name: LSN}: slots that exist on the primary */
	json_t *existing;
	/* {name: true}: slots that were dropped on the primary */
	json_t *gone;
	/*
	 * {name: LSN}: slots of the previous primary that the new primary is
	 * missing
	 */
	json_t *wanted;
};

/*
 * Records the slots that the members reported.  "primary" holds the primary's
 * slots, or is NULL if the primary did not answer.  "left" holds the slots that
 * other members still have from an earlier primary.  "fresh" is true if the
 * primary was promoted recently.
 */
void other_slots_update(struct other_slots *slots, uint64_t epoch,
    const json_t *primary, json_t *left, bool fresh);
/*
 * Returns the slot orders to send with the next check request to a member.  The
 * caller owns the result.
 */
json_t *other_slots_orders(const struct other_slots *slots, bool primary);

/* ---- on every node ---- */

/*
 * Returns true if a slot name is listed in record, which is the slot_record of
 * struct check_facts and has one name per line.
 */
bool other_slots_is_recorded(const char *record, const char *name);
/*
 * Returns the slots that this node reports to the coordinator, as {name: LSN}.
 * The caller owns the result.
 */
json_t *other_slots_answer(const struct check_facts *facts);
/*
 * Creates, advances and drops slot copies on this node as the coordinator
 * ordered.  orders may be NULL.
 */
void other_slots_follow(struct server *server, const struct check_facts *facts,
    const json_t *orders);

#endif
