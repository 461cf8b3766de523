/*
 * other_slots.h - physical replication slots that are not failoverd's.
 *
 * A backup tool or a standby from outside of the cluster streams from the
 * primary by a slot of its own.  Where that is safe, standbys have a copy of
 * it, which is moved on with the primary's, so that its user finds it on
 * whoever is primary, and none is left behind to hold back WAL.
 *
 * They travel with `check`: the answer of a node says which it has, and the
 * next question of the coordinator says which there are to be.
 */
#ifndef FAILOVERD_OTHER_SLOTS_H
#define FAILOVERD_OTHER_SLOTS_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

struct check_facts;
struct server;

/* ---- of the coordinator ---- */

struct other_slots {
	uint64_t epoch;		/* of the primary that has these: */
	json_t *there;		/* {name: LSN} */
	json_t *gone;		/* {name: true}: it has dropped them */
	json_t *wanted;		/* {name: LSN}: the one before had them */
};

/*
 * What the members have answered.  primary: its slots, NULL = it did not
 * answer; left: those that others have from when they were the primary; fresh:
 * the primary is a new one.
 */
void	other_slots_heard(struct other_slots *slots, uint64_t epoch,
	    const json_t *primary, const json_t *left, bool fresh);
/* What to tell a member with its next question; the caller owns it. */
json_t	*other_slots_orders(const struct other_slots *slots, bool primary);

/* ---- of every node ---- */

/* Is name a line of record, the slot_record of check_facts? */
bool	other_slots_is_recorded(const char *record, const char *name);
/* {name: LSN}; the caller owns it. */
json_t	*other_slots_answer(const struct check_facts *facts);
/* Does what it was told; orders may be NULL. */
void	other_slots_follow(struct server *server,
	    const struct check_facts *facts, const json_t *orders);

#endif
