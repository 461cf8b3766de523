/*
 * check_round.h - collects the check results of all members into one answer.
 *
 * Used by the `check` command and by the coordinator, which shows the
 * findings in `status`.
 */
#ifndef FAILOVERD_CHECK_ROUND_H
#define FAILOVERD_CHECK_ROUND_H

#include <jansson.h>

#include "checks/check.h"

/* ---- check_round.c ---- */

/*
 * Asks every member to run its checks, then calls done once, from the loop.
 * nodes has one object per member: {name, role, level, checks: [{check, level,
 * text, fix}], overrides: [{setting, text}]}.  A member that does not answer
 * gets a finding that says so.  The callback borrows nodes.  For the "often"
 * parameter, see check_begin().
 */
typedef void check_round_fn(void *arg, json_t *nodes);
void check_round(struct checker *checker, bool often, check_round_fn *done,
    void *arg);
/* Builds this node's answer to a check request.  The caller owns the result. */
json_t *check_answer(struct checker *checker, const struct check_facts *facts,
    int64_t received_us);
/* Returns the entry of an array of findings, or NULL, whose level is CHECK_NONE. */
json_t *check_find(const json_t *checks, enum check_id id);
enum check_level check_level_of(const json_t *check);
/* Counts an array of findings by level, and adds the numbers to counts. */
void check_count(const json_t *checks, int counts[CHECK_FAIL + 1]);

/* ---- check_watch.c: the coordinator's periodic checks ---- */

/* A warning or failure of the last round. */
struct round_finding {
	char node[NAME_MAX_LEN + 1];
	unsigned id;			       /* index into finding_rows */
	bool is_shown;			       /* by status */
	char subject[FINDING_SUBJECT_MAX + 1]; /* "" = the node */
	struct check_finding finding;
};

void check_watch_turn(struct checker *checker, const struct view *view);
/* Stores the results of a finished round of checks until the next round. */
void check_watch_take(struct checker *checker, const json_t *nodes);
/*
 * Records what the members reported about replication slots that do not belong
 * to failoverd; see other_slots.h.
 */
void check_watch_slots(struct checker *checker, const json_t *primary,
    json_t *left);
/*
 * Returns the orders for a member about slots that do not belong to failoverd,
 * or JSON null if this node is not the coordinator.  The caller owns the
 * result.
 */
json_t *check_watch_orders(const struct checker *checker, bool primary);
/* Fills in the findings of the last round that status shows for a member. */
void check_watch_recall(const struct checker *checker, const char *node,
    struct check_finding findings[CHECK_COUNT]);
/*
 * Returns the member's next finding with this ID, or NULL.  "after" is NULL for the
 * first.  Only the coordinator has any.
 */
struct round_finding *check_watch_next(const struct checker *checker,
    const char *node, unsigned id, const struct round_finding *after);
bool check_watch_has_round(const struct checker *checker);
/*
 * Gives a new coordinator the warnings of the last alarm.  Those whose checks still
 * fail are shown at once, or they would seem to end and to begin again.
 */
void check_watch_resume(struct checker *checker, const struct view *view,
    const json_t *warnings);

#endif
