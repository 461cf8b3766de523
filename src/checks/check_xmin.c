/*
 * check_xmin.c - makes sure that failoverd's inactive slots retain only WAL,
 * not dead rows.
 *
 * A slot keeps the last hot standby feedback of a standby that has
 * disconnected.  On the primary, that xmin holds back VACUUM; on a standby, it
 * is passed on to the primary.  After each check of the server, this file
 * clears the xmin of such slots.  It runs one worker at a time and must never
 * delay a check.
 */
#include "checks/check.h"

#include <string.h>

#include "checker.h"
#include "checks/other_slots.h"
#include "core/shorten.h"
#include "core/tags.h"
#include "lib/background.h"
#include "lib/fail.h"
#include "lib/log.h"
#include "postgres/postgres_feedback.h"

struct clearing {
	struct postgres pg;
	struct xmin_holders slots;
};

static int
clear_run(void *job, char *error)
{
	const struct clearing *clearing = job;
	char errmsg[ERRMSG_MAX];
	int result = 0;
	unsigned i;

	for (i = 0; i < clearing->slots.count; i++) {
		const char *slot = clearing->slots.each[i].name;

		if (postgres_clear_feedback(&clearing->pg, slot, errmsg) == 0)
			log_info("check",
			    "cleared the xmin of the inactive replication slot "
			    "%s, so that it holds back only WAL",
			    slot);
		else {
			log_warning("check",
			    "could not clear the xmin of replication slot %s: "
			    "%s",
			    slot, errmsg);
			result = fail(error, "%s", errmsg);
		}
	}
	return result;
}

/*
 * Determines whether failoverd manages a slot, and which member uses it.  On a
 * standby, the copies of the primary's third-party slots also count as managed.
 */
static void
find_owner(const struct local *local, const struct check_facts *facts,
    struct xmin_holder *holder)
{
	const struct state *state = &local->state;
	char slot[80];
	uint32_t i;

	holder->awaited = !facts->is_primary &&
	    other_slots_is_recorded(facts->slot_record, holder->name);
	holder->kept = holder->awaited ||
	    strncmp(holder->name, "failoverd_", 10) == 0;
	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		postgres_slot_name(member->name, slot, sizeof(slot));
		if (strcmp(slot, holder->name) != 0)
			continue;
		memcpy(holder->member, member->name, sizeof(holder->member));
		holder->awaited = tag_upstream_of(state, member) ==
		    local_self(local);
	}
}

void
check_xmin_take(struct checker *checker, struct check_facts *facts)
{
	struct xmin_holders *holders = &facts->xmin_holders;
	struct clearing stale = { .pg = checker->server->pg };
	monotime_t now = monotime_now();
	unsigned i;

	xmin_holders_follow(holders, &checker->xmin_holders,
	    checker->xmin_holders.count == 0 ?
		0 :
		monotime_diff_ms(now, checker->xmin_seen));
	for (i = 0; i < holders->count; i++) {
		find_owner(checker->local, facts, &holders->each[i]);
		if (xmin_holder_is_stale(&holders->each[i]))
			stale.slots.each[stale.slots.count++] =
			    holders->each[i];
	}
	checker->xmin_holders = *holders;
	checker->xmin_seen = now;
	shorten_copy(facts->xmin_error, sizeof(facts->xmin_error),
	    checker->clearing.error);
	if (stale.slots.count > 0 && facts->has_data)
		background_start(checker->local->loop, &checker->clearing,
		    WORKERS_NETWORK, clear_run, NULL, &stale, sizeof(stale));
}
