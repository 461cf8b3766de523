/*
 * decide_record.c - what the coordinator measures for the record of a
 * failover.
 *
 * Nothing is decided upon these numbers.  What was not seen is unknown:
 * an agent that has restarted since knows nothing of how long it lasted.
 */
#include "core/rejoin.h"
#include "decide_internal.h"

uint32_t
decide_phase_ms(const struct facts *f)
{
	return record_elapsed_ms(f->in->now, f->in->phase_seen);
}

/*
 * Clients miss a primary whose agent has died no sooner than its PostgreSQL is
 * gone, too: that showed life by its WAL and its port.
 */
static uint32_t
postgres_silence_ms(const struct facts *f, const struct hearing *hearing)
{
	uint32_t wal = MS_UNKNOWN, port = MS_UNKNOWN;

	if (hearing->wal_from == f->reign->primary_id)
		wal = record_elapsed_ms(f->in->now, hearing->wal_came);
	if (hearing->report.applied_index >= f->state->promote_index)
		port = record_elapsed_ms(f->in->now, hearing->port_answered);
	return wal < port ? wal : port;
}

uint32_t
decide_silence_ms(const struct facts *f)
{
	const struct hearing *hearing;
	uint32_t i, ms, least = MS_UNKNOWN;

	if (f->primary != NULL)
		least = record_elapsed_ms(f->in->now, f->primary->at);
	for (i = 0; i < MEMBERS_MAX; i++) {
		hearing = &f->in->view->hearings[i];
		if (hearing->member_id == 0 ||
		    hearing->member_id == f->reign->primary_id)
			continue;
		ms = postgres_silence_ms(f, hearing);
		if (ms < least)
			least = ms;
		/* Who never heard it counts from its own start. */
		if (hearing->report.primary_heard.epoch != f->reign->epoch)
			continue;
		ms = record_add_ms(hearing->report.primary_silence_ms,
		    record_elapsed_ms(f->in->now, hearing->at));
		if (ms < least)
			least = ms;
	}
	return least;
}

uint32_t
decide_ended_ms(const struct facts *f)
{
	return f->primary == NULL ? MS_UNKNOWN :
	    record_add_ms(f->primary->report.ended_ms,
	    record_elapsed_ms(f->in->now, f->primary->at));
}

uint32_t
decide_stopping_ms(const struct facts *f)
{
	monotime_t since = f->job != NULL ? view_step_since(f->in->view,
	    f->job) : monotime_never();

	/* Of an earlier coordinator: this one has only found it so. */
	if (monotime_is_never(since) ||
	    f->job->step_index < f->in->leader_index)
		return MS_UNKNOWN;
	return record_elapsed_ms(f->in->now, since);
}

uint8_t
decide_death_cause(const struct facts *f)
{
	if (f->primary->report.ended_hung)
		return CAUSE_HANG;
	if (f->primary->report.more.stall.lease_ran_out)
		return CAUSE_SILENCE;
	return f->primary->report.postmaster_died ? CAUSE_CRASH :
	    CAUSE_STOPPED;
}

uint64_t
decide_bytes_behind(const struct facts *f, struct position best)
{
	struct position known = f->in->acknowledged;
	uint32_t i;

	for (i = 0; i < MEMBERS_MAX; i++)
		if (position_compare(
		    f->in->view->hearings[i].report.primary_heard, known) > 0)
			known = f->in->view->hearings[i].report.primary_heard;
	return known.epoch == 0 ? BYTES_UNKNOWN :
	    rejoin_bytes_behind(f->state, best, known);
}

/* Does every other node that has the data stream from this primary? */
static bool
all_follow(const struct facts *f)
{
	const struct hearing *hearing;
	uint32_t i, count = 0;

	for (i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];

		if (!member->has_data || member->phase != MEMBER_READY ||
		    member->leaving || member->id == f->reign->primary_id)
			continue;
		hearing = view_of(f->in->view, member->id);
		if (!decide_is_fresh(f, member->id) ||
		    !hearing->report.receiver_streaming ||
		    hearing->report.timeline != f->reign->timeline)
			return false;
		count++;
	}
	return count > 0;
}

bool
decide_followed(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	uint32_t ms = decide_phase_ms(f);

	if (f->reign->record.cause == CAUSE_FOUNDED || ms == MS_UNKNOWN ||
	    f->reign->record.followers_ms != MS_UNKNOWN || !all_follow(f))
		return false;
	trace_add(trace, "all standbys are streaming in epoch %llu, %u ms "
	    "after it opened -> recorded",
	    (unsigned long long)f->reign->epoch, ms);
	decide_command(f, d, CMD_FOLLOWED, "%s", "");
	d->command.based_on = 0;
	d->command.u.followed.epoch = f->reign->epoch;
	d->command.u.followed.followers_ms = ms;
	return true;
}
