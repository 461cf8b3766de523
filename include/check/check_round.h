/*
 * check_round.h - what all members find of themselves, in one answer.
 *
 * Shared by the command `check` and by the coordinator, which shows the worst
 * of it in `status`.
 */
#ifndef FAILOVERD_CHECK_ROUND_H
#define FAILOVERD_CHECK_ROUND_H

#include <jansson.h>

#include "check/check.h"

/* ---- check_round.c ---- */

/*
 * Asks every member and calls done once, from the loop: an object for each,
 * {name, role, level, checks: [{check, level, text, fix}], overrides: [{setting,
 * text}]}.  One that does not answer is a finding.  often: see check_node().
 * nodes is the caller's; NULL: out of memory.
 */
typedef void check_round_fn(void *arg, json_t *nodes);
void	check_round(struct checker *checker, bool often, check_round_fn *done,
	    void *arg);
/* What this node answers when it is asked; the caller owns it. */
json_t	*check_answer(struct checker *checker, const struct check_facts *facts,
	    int64_t received_us);
/* How many of each level are in an array of findings, added to counts. */
void	check_count(const json_t *checks, int counts[CHECK_FAIL + 1]);

/* ---- check_watch.c: the coordinator's own rounds ---- */

void	check_watch_turn(struct checker *checker);
/* A round is over: until the next one, this is how the members are. */
void	check_watch_take(struct checker *checker, const json_t *nodes);
/* The same of the replication slots of others, see other_slots.h. */
void	check_watch_slots(struct checker *checker, const json_t *primary,
	    const json_t *left);
/* What to tell a member of them, or null; the caller owns it. */
json_t	*check_watch_orders(const struct checker *checker, bool primary);
/* The findings of that member, or NULL; for the coordinator alone. */
const json_t *check_watch_of(const struct checker *checker, const char *node);

#endif
