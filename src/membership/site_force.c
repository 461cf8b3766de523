/*
 * site_force.c - begins a generation that keeps the members, and takes every
 * other member into that generation.
 *
 * A member never carries a vote, a promise or a running PostgreSQL from one
 * generation into the next.
 */
#include "membership/site_force.h"

#include <stdlib.h>
#include <string.h>

#include "core/mutant.h"
#include "core/sites.h"
#include "lib/log.h"
#include "membership/site_contact.h"

struct position
site_force_position(const struct state *state, const struct report *report)
{
	struct position position = { state_epoch_of_timeline(state,
					 report->timeline),
		lsn_max(lsn_max(report->receive_lsn, report->replay_lsn),
		    lsn_max(report->flush_lsn, report->shutdown_lsn)) };

	if (report->has_position)
		return report->position;
	return position_compare(report->more.copy_end, position) > 0 ?
	    report->more.copy_end :
	    position;
}

void
site_force_answer(const struct local *local, const struct report *report,
    struct force_answer *answer)
{
	const struct state *state = &local->state;
	const monotime_t now = local_clock(local);

	*answer = (struct force_answer){ .member_id = local_self(local),
		.has_copy = local->conf.has_postgresql &&
		    force_could_promote(state, report),
		.position = site_force_position(state, report),
		.hears_coordinator = site_contact_hears_coordinator(local),
		.primary_answers = report->primary_port == PORT_ANSWERS,
		.waits = local_waits_for_site(local),
		.has_rival = local_rival(local) != NULL,
		.primary_heard = report->primary_heard,
		.writing = report->more.writing,
		.replay_time_us = report->replay_time_us,
		.running_ms = monotime_diff_ms(now,
		    (monotime_t){ (int64_t)local->start_ns }) };
	for (uint32_t i = 0; i < state->member_count; i++) {
		const monotime_t last = standing_last_frame(local,
		    state->members[i].id);

		answer->silence_ms[i] = monotime_is_never(last) ?
		    -1 :
		    monotime_diff_ms(now, last);
	}
}

int
site_force_run(struct local *local, const struct command *command, char *errmsg)
{
	const int result = raftio_force(local->raftio, command, errmsg);

	if (result != 0)
		return result;
	log_warning("agree", "%s", command->why);
	site_wait_confirm(&local->site_wait, local_clock(local));
	local->rival.heard = monotime_never();
	local_ask_turn(local, TURN_CHANGE);
	return 0;
}

/* Returns the generation that this node is to enter, or 0. */
static uint64_t
next_generation(const struct standing *standing, bool is_stopped)
{
	const struct local *local = standing->local;
	const struct store_identity *identity = raftio_identity(local->raftio);
	const uint64_t own = identity->generation;

	/* A node may have its new member ID, but not the state yet. */
	if (local->lost_state ||
	    (local->state.member_count == 0 && identity->forced_by != 0))
		return own != 0 && standing->links->next_generation > own ?
		    standing->links->next_generation :
		    0;
	if (!is_stopped && !RULE_OFF("stopped-before-rejoining"))
		return 0;
	return (identity->forced_by != 0 || sites_in_effect(&local->state)) &&
		!RULE_OFF("given-up-rejoins") ?
	    raftio_superseded_by(local->raftio) :
	    0;
}

bool
site_force_follow(struct standing *standing, bool is_stopped)
{
	struct local *local = standing->local;
	const uint64_t generation = next_generation(standing, is_stopped);
	char errmsg[ERRMSG_MAX];

	/* The remembered positions may belong to epochs that were given up. */
	if (local->lost_state &&
	    raftio_identity(local->raftio)->generation != 0)
		memset(&local->wal_memory, 0, sizeof(local->wal_memory));
	if (generation == 0)
		return false;
	/* A write that fails is repeated; the agent stays halted meanwhile. */
	if (local_enter_generation(local, generation, errmsg) != 0) {
		if (local->raftio != NULL)
			return false;
		log_error("store", "%s", errmsg);
		abort();
	}
	log_info("join",
	    "this node has given up its agent state, and waits for a member ID "
	    "of generation %llu",
	    (unsigned long long)generation);
	local->site_wait = (struct site_wait){ 0 };
	local->rival.heard = monotime_never();
	standing_start_anew(standing);
	return true;
}
