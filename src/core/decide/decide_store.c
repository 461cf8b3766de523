/*
 * decide_store.c - notes now and then how far the store of each member has come,
 * so that one that has gone back is recognized.
 */
#include "decide_internal.h"

#include "core/mutant.h"

/*
 * Every entry is itself a write at every member, so the note comes rarely;
 * and it stays behind what was heard, so that no greeting that was long on
 * its way looks like a store that has gone back.
 */
#define STORE_SLACK	256u

bool
decide_store(const struct facts *f, struct decision *d, struct trace *trace)
{
	const struct state *state = f->state;
	const struct hearing *hearing;
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		hearing = view_of(f->in->view, member->id);
		if (RULE_OFF("store-noted") || hearing == NULL ||
		    hearing->report.store_generation <
		    member->store_generation + 2 * STORE_SLACK)
			continue;
		decide_command(f, d, CMD_MEMBER_STORE, "%s", "");
		d->command.u.member_store.id = member->id;
		d->command.u.member_store.generation =
		    hearing->report.store_generation - STORE_SLACK;
		trace_add(trace, "%s has saved version %llu of its state files "
		    "-> recorded",
		    member->name, (unsigned long long)
		    hearing->report.store_generation);
		return true;
	}
	return false;
}
