/*
 * log_mark.c - compares a peer's mark with this member's log and state.
 *
 * A member gives up its state for a difference, so each test here must be one that
 * Raft rules out under any timing.
 */
#include "core/log_mark.h"

#include "core/command.h"
#include "core/mutant.h"

/* Returns 0 if the log does not have that index, or no longer has it. */
static uint64_t
term_at(const struct raft *raft, uint64_t index)
{
	const struct raft_entry *entry = raft_entry_at(raft, index);

	if (entry != NULL)
		return entry->term;
	return index == raft->snapshot_index ? raft->snapshot_term : 0;
}

/* The time of a command tells it from any other.  Returns 0 if it is unknown. */
static int64_t
time_of(const struct raft_entry *entry)
{
	struct command command;
	struct reader reader;

	reader_init(&reader, entry->data, entry->len);
	return command_decode(&command, &reader) == 0 ? command.time_us : 0;
}

static uint64_t
epoch_of(const struct state *state)
{
	return state_reign(state) != NULL ? state_reign(state)->epoch : 0;
}

void
log_mark_of(const struct raft *raft, const struct state *state,
    struct log_mark *mark)
{
	*mark = (struct log_mark){ .generation = state->generation,
		.applied = state->applied,
		.applied_term = term_at(raft, state->applied),
		.epoch = epoch_of(state) };
	if (state->event_count > 0) {
		mark->event_id = state->last_event_id;
		mark->event_us =
		    state_event(state, state->event_count - 1)->time_us;
	}
	for (uint64_t i = raft_last_index(raft); i > raft->snapshot_index;
	     i--) {
		const struct raft_entry *entry = raft_entry_at(raft, i);

		if (entry->type != RAFT_ENTRY_COMMAND)
			continue;
		mark->command_index = i;
		mark->command_term = entry->term;
		mark->command_us = time_of(entry);
		return;
	}
}

/* Two entries with the same index and term are the same entry. */
static bool
has_other_command(const struct raft *raft, const struct log_mark *mark)
{
	const struct raft_entry *entry = raft_entry_at(raft,
	    mark->command_index);
	int64_t time_us;

	if (entry == NULL || entry->term != mark->command_term)
		return false;
	if (entry->type != RAFT_ENTRY_COMMAND)
		return true;
	time_us = time_of(entry);
	return time_us != 0 && mark->command_us != 0 &&
	    time_us != mark->command_us;
}

/*
 * A member has every committed entry up to the last one that it has applied.  A
 * leader also has all those of its own term and of earlier terms.
 */
static bool
lacks_entry(const struct raft *raft, const struct state *state,
    const struct log_mark *mark)
{
	if (mark->applied_term == 0)
		return false;
	if (mark->applied < raft->snapshot_index)
		return mark->applied_term > raft->snapshot_term;
	return (mark->applied <= state->applied ||
		   (raft->role == RAFT_LEADER &&
		       mark->applied_term <= raft->term)) &&
	    term_at(raft, mark->applied) != mark->applied_term;
}

/* The events outlast the compaction of the log. */
static bool
lacks_event(const struct state *state, const struct log_mark *mark)
{
	if (state->event_count == 0 ||
	    mark->event_id < state_event(state, 0)->id)
		return false;
	for (uint32_t i = state->event_count; i > 0; i--)
		if (state_event(state, i - 1)->time_us == mark->event_us)
			return false;
	return true;
}

bool
log_mark_differs(const struct raft *raft, const struct state *state,
    const struct log_mark *mark)
{
	if (mark->generation != state->generation || state->generation == 0 ||
	    RULE_OFF("history-compared"))
		return false;
	return has_other_command(raft, mark) ||
	    lacks_entry(raft, state, mark) ||
	    (mark->applied <= state->applied &&
		(mark->epoch > epoch_of(state) || lacks_event(state, mark)));
}

bool
log_mark_prevails(const struct raft *raft, const struct state *state,
    uint32_t sender_id, const struct log_news *news)
{
	if (!news->decides)
		return false;
	if (raft->leader == RAFT_NOBODY || raft->leader == sender_id)
		return true;
	return news->mark.epoch != epoch_of(state) ?
	    news->mark.epoch > epoch_of(state) :
	    sender_id < raft->leader;
}

bool
log_mark_is_forgotten(const struct raft *raft, const struct log_news *news)
{
	/* The leader of a later term may have truncated the log. */
	return raft->term <= news->term &&
	    raft_last_index(raft) < news->acknowledged &&
	    !RULE_OFF("history-forgotten");
}
