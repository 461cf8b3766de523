/*
 * candidate.c - who becomes primary.  The rules are numbered in candidate.h.
 */
#include "core/candidate.h"

#include <assert.h>
#include <stddef.h>

#include "core/mutant.h"

const char *
candidate_rule(int number)
{
	switch (number) {
#define X(rule, text) case rule: return text;
	CANDIDATE_RULE_LIST(X)
#undef X
	default:
		return NULL;
	}
}

int
candidate_compare(const struct candidate *a, const struct candidate *b,
    int *rule)
{
	int order;

	/* 1. may be promoted */
	*rule = 1;
	if (a->eligible && !b->eligible)
		return -1;
	if (!a->eligible && b->eligible)
		return 1;

	/* 2. clients can reach it */
	*rule = 2;
	if (a->reached && !b->reached && !RULE_OFF("reached-first"))
		return -1;
	if (!a->reached && b->reached && !RULE_OFF("reached-first"))
		return 1;

	/* 3. no corrupt pages, and no other collation version */
	*rule = 3;
	if (a->corrupt != b->corrupt && !RULE_OFF("corrupt-last"))
		return a->corrupt ? 1 : -1;

	/* 4. in the last primary's site */
	*rule = 4;
	if (a->local != b->local && !RULE_OFF("site-first"))
		return a->local ? -1 : 1;

	/* 5. greatest position */
	*rule = 5;
	order = RULE_OFF("greatest-position") ? 0 :
	    position_compare(b->position, a->position);
	if (order != 0)
		return order;

	/* 6. named by the operator */
	*rule = 6;
	if (a->named && !b->named)
		return -1;
	if (!a->named && b->named)
		return 1;

	/* 7. shortest replay backlog */
	*rule = 7;
	if (a->backlog_bytes < b->backlog_bytes)
		return -1;
	if (a->backlog_bytes > b->backlog_bytes)
		return 1;

	/* 8. higher priority */
	*rule = 8;
	if (a->priority > b->priority)
		return -1;
	if (a->priority < b->priority)
		return 1;

	/* 9. configured like the last primary */
	*rule = 9;
	if (a->differs != b->differs && !RULE_OFF("configured-alike"))
		return a->differs ? 1 : -1;

	/* 10. not streaming from the upstream of its site */
	*rule = 10;
	if (a->cascaded != b->cascaded)
		return a->cascaded ? 1 : -1;

	/* 11. smaller member id */
	*rule = 11;
	assert(a->member_id != b->member_id);
	return a->member_id < b->member_id ? -1 : 1;
}

void
candidate_rank(struct candidate *candidates, uint32_t count)
{
	struct candidate held;
	uint32_t i, j;
	int rule;

	for (i = 1; i < count; i++) {
		held = candidates[i];
		for (j = i; j > 0 && candidate_compare(&held,
		    &candidates[j - 1], &rule) < 0; j--)
			candidates[j] = candidates[j - 1];
		candidates[j] = held;
	}
}
