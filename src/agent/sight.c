/*
 * sight.c - how the PostgreSQL of the other nodes looks from here, and what the
 * coordinator is told of that.
 *
 * One connection at a time, that asks for one byte: an idle agent and an idle
 * server must not notice.  reach.c says whose turn it is and what an answer
 * means.
 */
#include "sight.h"

#include <stdlib.h>

#include "agent.h"
#include "log.h"
#include "reach.h"

#define PATIENCE_MS	(REACH_LOOK_MS * 3 / 4)

struct sights {
	struct agent *agent;
	struct reach_log log;
	monotime_t looked;
	uint32_t asked_id;		/* 0 = nobody is asked now */
};

/* Is there a primary, and is all well with it as far as can be seen? */
static bool
is_calm(const struct agent *agent)
{
	if (state_phase(&agent->local.state) != REIGN_OPEN)
		return false;
	/* Who has no vote hears of no lease. */
	if (!raft_is_voter(&raftio_raft(agent->local.raftio)->config,
	    local_self(&agent->local)))
		return local_coordinator(&agent->local) != 0;
	return agent->primary_port == PORT_ANSWERS ||
	    monotime_diff_ms(agent->local.now, agent->lease.primary_heard) <
	    agent->local.state.settings.detect_ms / 2;
}

static void
answered(void *arg, int answer)
{
	struct sights *watch = arg;
	struct agent *agent = watch->agent;
	uint32_t asked_id = watch->asked_id;

	watch->asked_id = 0;
	agent->local.now = monotime_now();
	if (!reach_note(&watch->log, asked_id, (uint8_t)answer,
	    is_calm(agent), agent->local.now))
		return;
	log_info("look", "PostgreSQL of %s %s", state_name(asked_id,
	    &agent->local.state), port_answer_name((unsigned)answer));
	local_ask_turn(&agent->local, TURN_REPORT);
}

void
sight_beat(struct agent *agent)
{
	struct sights *watch = agent->sights;
	const struct member *member;

	if (watch == NULL) {
		watch = calloc(1, sizeof(*watch));
		if (watch == NULL)
			return;
		watch->agent = agent;
		agent->sights = watch;
	}
	if (raftio_is_leader(agent->local.raftio))
		(void)reach_suspect(&watch->log, &agent->local.state,
		    &agent->coordinator.view, agent->local.now);
	if (watch->asked_id != 0 || local_self(&agent->local) == 0 ||
	    monotime_diff_ms(agent->local.now, watch->looked) <
	    reach_pause_ms(&watch->log))
		return;
	watch->looked = agent->local.now;
	member = state_member(&agent->local.state, reach_next(&watch->log,
	    &agent->local.state, local_self(&agent->local)));
	if (member != NULL && probe_port(agent->local.loop, member->pg_address,
	    PATIENCE_MS, answered, watch) == 0)
		watch->asked_id = member->id;
}

void
sight_fill_report(const struct agent *agent, struct report_more *more)
{
	if (agent->sights != NULL)
		reach_tell(&agent->sights->log, agent->local.now, more);
}

void
sight_heard(struct agent *agent, const char *from, const uint8_t *data,
    size_t len)
{
	const struct member *member =
	    state_member_named(&agent->local.state, from);
	struct report_more more;
	struct reader reader;

	reader_init(&reader, data, len);
	if (member == NULL || !raftio_is_leader(agent->local.raftio) ||
	    wire_get_more(&reader, &more) != 0)
		return;
	if (state_hear_more(&agent->coordinator.view, member->id, &more))
		local_ask_turn(&agent->local, TURN_STEP);
}
