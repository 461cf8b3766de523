/*
 * primary_watch.c - how the primary looks from this node: how long its agent
 * has been silent, and whether its PostgreSQL still answers.
 */
#include "primary_watch.h"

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

/* Silence after which the primary is suspected from here. */
static int64_t
detect_ms(const struct primary_watch *watch)
{
	return pace_detect_ms(&watch->lease->pace,
	    &watch->local->state.settings, watch->local->now);
}

/* A port that says nothing is known to be silent when its agent is. */
static uint32_t
port_patience_ms(int64_t silence_ms, int64_t most_ms)
{
	int64_t left_ms = most_ms - silence_ms;

	return (uint32_t)(left_ms > most_ms / 4 ? left_ms : most_ms / 2);
}

/*
 * Leases are asked of voters: who has no vote hears no primary, and would ask
 * its port without end.  Whether it is gone the voters say; but who has lost its
 * stream has something to add.
 */
static bool
has_no_reason_to_look(const struct primary_watch *watch)
{
	return !raft_is_voter(&raftio_raft(watch->local->raftio)->config,
	    local_self(watch->local)) && (watch->lease->server->probe == NULL ||
	    watch->lease->server->looked.receiver_streaming);
}

static void
look_at_port(struct primary_watch *watch, int64_t silence_ms)
{
	const struct reign *reign = state_reign(&watch->local->state);
	const struct member *primary;

	if (reign == NULL || reign->epoch != watch->epoch)
		return;
	if (silence_ms < detect_ms(watch) / 2 ||
	    has_no_reason_to_look(watch)) {
		watch->port = PORT_NOT_TRIED;
		return;
	}
	primary = state_member(&watch->local->state, reign->primary_id);
	if (watch->asking || primary == NULL ||
	    primary->id == local_self(watch->local))
		return;
	if (watch->local->world->knock(watch->local->world, primary->pg_address,
		port_patience_ms(silence_ms, detect_ms(watch)), port_answered,
		watch) == 0)
		watch->asking = true;
}

bool
primary_watch_turn(struct primary_watch *watch)
{
	int64_t silence_ms = monotime_diff_ms(watch->local->now,
	    watch->lease->primary_heard);
	bool silent = silence_ms >= detect_ms(watch);
	bool is_news = silent && !watch->silence_said;

	/* Not with the next beat: by then it may have to be known. */
	if (!silent)
		look_at_port(watch, silence_ms);
	watch->silence_said = silent;
	return is_news;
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
	look_at_port(watch, monotime_diff_ms(watch->local->now,
	    watch->lease->primary_heard));
}
