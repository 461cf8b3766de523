/*
 * sight.c - how the PostgreSQL of the other nodes looks from here.
 *
 * One connection at a time, that asks for one byte: an idle agent and an idle
 * server must not notice.  reach.c says whose turn it is and what an answer
 * means.
 */
#include "sight.h"

#include "lib/log.h"

#define PATIENCE_MS	(REACH_LOOK_MS * 3 / 4)

/* Is there a primary, and is all well with it as far as can be seen? */
static bool
is_calm(const struct sights *watch)
{
	if (state_phase(&watch->local->state) != REIGN_OPEN)
		return false;
	/* Who has no vote hears of no lease. */
	if (!raft_is_voter(&raftio_raft(watch->local->raftio)->config,
	    local_self(watch->local)))
		return local_coordinator(watch->local) != 0;
	return watch->primary->port == PORT_ANSWERS ||
	    monotime_diff_ms(
		watch->local->now, watch->primary->lease->primary_heard) <
	    watch->local->state.settings.detect_ms / 2;
}

static void
answered(void *arg, int answer)
{
	struct sights *watch = arg;
	uint32_t asked_id = watch->asked_id;

	watch->asked_id = 0;
	watch->local->now = local_clock(watch->local);
	if (!reach_note(watch->log, asked_id, (uint8_t)answer,
	    is_calm(watch), watch->local->now))
		return;
	log_info("look", "PostgreSQL of %s %s", state_name(asked_id,
	    &watch->local->state), port_answer_name((unsigned)answer));
	local_ask_turn(watch->local, TURN_REPORT);
}

void
sight_beat(struct sights *watch)
{
	const struct member *member;

	if (raftio_is_leader(watch->local->raftio))
		(void)reach_suspect(watch->log, &watch->local->state,
		    &watch->coordinator->view, watch->local->now);
	if (watch->asked_id != 0 || local_self(watch->local) == 0 ||
	    monotime_diff_ms(watch->local->now, watch->looked) <
	    reach_pause_ms(watch->log))
		return;
	watch->looked = watch->local->now;
	member = state_member(&watch->local->state, reach_next(watch->log,
	    &watch->local->state, local_self(watch->local)));
	if (member != NULL &&
	    watch->local->world->knock(watch->local->world, member->pg_address,
		PATIENCE_MS, answered, watch) == 0)
		watch->asked_id = member->id;
}
