/*
 * primary_watch.c - monitors the primary from this node: how long its agent has
 * been silent, and whether its PostgreSQL port still answers.
 */
#include "agent/primary_watch.h"

#include "execute/member_address.h"
#include "lib/log.h"

static void
port_answered(void *arg, int answer)
{
	struct primary_watch *watch = arg;

	watch->asking = false;
	if (watch->port != answer)
		log_info("look", "the primary's PostgreSQL port %s",
		    port_answer_name((unsigned)answer));
	watch->port = (uint8_t)answer;
	local_ask_turn(watch->local, TURN_REPORT);
}

/*
 * Returns how long the primary may be silent before this node suspects that it
 * has failed.
 */
static int64_t
detect_ms(const struct primary_watch *watch)
{
	return pace_detect_ms(&watch->lease->pace,
	    &watch->local->state.settings, watch->local->now);
}

/*
 * Returns the timeout for probing the primary's port.  Where possible the probe
 * times out just as the primary's agent is declared silent, so both results are
 * known together.
 */
static uint32_t
port_patience_ms(int64_t silence_ms, int64_t most_ms)
{
	int64_t left_ms = most_ms - silence_ms;

	return (uint32_t)(left_ms > most_ms / 4 ? left_ms : most_ms / 2);
}

/*
 * Returns true if this node should not probe the primary's port.  The primary
 * requests leases only from voters, so a learner never hears from it and would
 * probe forever.  The voters decide whether the primary is down; a learner adds
 * evidence only when it has lost its replication connection.
 */
static bool
skips_port_probe(const struct primary_watch *watch)
{
	return !raft_is_voter(&raftio_raft(watch->local->raftio)->config,
		   local_self(watch->local)) &&
	    (watch->lease->server->probe == NULL ||
		watch->lease->server->looked.receiver_streaming);
}

static void
look_at_port(struct primary_watch *watch, int64_t silence_ms)
{
	const struct reign *reign = state_reign(&watch->local->state);
	const struct member *primary;
	char text[ADDRESS_MAX_LEN + 1];

	if (reign == NULL || reign->epoch != watch->epoch)
		return;
	if (silence_ms < detect_ms(watch) / 2 || skips_port_probe(watch)) {
		watch->port = PORT_NOT_TRIED;
		return;
	}
	primary = state_member(&watch->local->state, reign->primary_id);
	if (watch->asking || primary == NULL ||
	    primary->id == local_self(watch->local))
		return;
	/* Another member's answer is no sign of life of the primary. */
	if (member_address_is_taken(watch->lease->server, primary))
		watch->port = PORT_SILENT;
	else if (watch->local->world->probe_port(watch->local->world,
		     member_address_numeric(watch->lease->server, primary,
			 primary->pg_address, text),
		     port_patience_ms(silence_ms, detect_ms(watch)),
		     port_answered, watch) == 0)
		watch->asking = true;
}

bool
primary_watch_turn(struct primary_watch *watch)
{
	int64_t silence_ms = monotime_diff_ms(watch->local->now,
	    watch->lease->primary_heard);
	bool silent = silence_ms >= detect_ms(watch);
	/* A promotion may be waiting for the end of this node's grant. */
	const bool may_answer = fence_left_ms(watch->lease) > 0;
	bool just_fell_silent = (silent && !watch->silence_said) ||
	    (watch->may_answer && !may_answer);

	/*
	 * Probe now rather than at the next heartbeat, because the result may
	 * be needed by then.
	 */
	if (!silent)
		look_at_port(watch, silence_ms);
	watch->silence_said = silent;
	watch->may_answer = may_answer;
	return just_fell_silent;
}

void
primary_watch_beat(struct primary_watch *watch)
{
	const struct reign *reign = state_reign(&watch->local->state);

	if (reign == NULL)
		return;
	if (reign->epoch != watch->epoch) {
		watch->epoch = reign->epoch;
		watch->lease->primary_heard = watch->local->now;
		watch->port = PORT_NOT_TRIED;
	}
	look_at_port(watch,
	    monotime_diff_ms(watch->local->now, watch->lease->primary_heard));
}
