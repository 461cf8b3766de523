/*
 * view.h - what the coordinator has heard lately.
 *
 * It is not replicated, and empty after an election: "not heard yet" is
 * unknown, never down.
 */
#ifndef FAILOVERD_VIEW_H
#define FAILOVERD_VIEW_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"
#include "core/lsn.h"
#include "core/monotime.h"
#include "core/report.h"

struct job;
struct state;

/* Of one member. */
struct hearing {
	uint32_t member_id;	/* 0 = free */
	monotime_t at;
	monotime_t healthy_since;	/* as a synchronous standby */
	monotime_t unhealthy_since;
	/* The primary sees it flush nothing of what there is, or does not see
	 * it; never = it flushes. */
	monotime_t stalled_since;
	lsn_t flushed;		/* as the primary saw it last */
	lsn_t end;		/* of its WAL, by its own report ... */
	monotime_t end_since;	/* ... since then */
	/* A standby lost its stream and has got no WAL since then: a moment of
	 * streaming at every attempt is none.  never = it has. */
	monotime_t parched_since;
	/* Replay went on then, or there was nothing to replay. */
	monotime_t replay_moved;
	lsn_t replayed;
	monotime_t advanced;	/* its replay was further than before */
	/* It has had a lease under the same order, and no PostgreSQL, since;
	 * never = it has one, or no lease. */
	monotime_t idle_since;
	/* What it has had of the primary, never = nothing: WAL by the stream,
	 * of that member; an answer of its port, while its agent is silent. */
	monotime_t wal_came, port_answered;
	uint32_t wal_from;
	monotime_t serving_since;	/* it runs read-write; never = not */
	monotime_t running_since;	/* it runs; never = not */
	/* It last said then that it is to be rewound, and where its WAL ends;
	 * never = it has not, or has had another plan since. */
	struct {
		monotime_t at;
		uint32_t timeline;
		lsn_t begin, end;
	} diverged;
	struct report report;
};

/* The step of a running job, and how long this coordinator has known it. */
struct step_seen {
	uint64_t index;		/* its entry; 0 = free */
	monotime_t since;
};

struct view {
	monotime_t since;	/* empty since then */
	monotime_t seen;	/* the primary's last look at its standbys */
	monotime_t judged;	/* ... and when it was last told of it */
	int64_t detect_ms;	/* silence after which a primary is suspected
				 * (pace.h); 0 = the setting */
	struct hearing hearings[MEMBERS_MAX];
	struct step_seen steps[JOBS_MAX];
};

void	view_reset(struct view *view, monotime_t now);
/* Forgets whoever is no member: their slots are for others. */
void	view_keep_members(struct view *view, const struct state *state);
void	state_hear(struct view *view, const struct report *report,
	    monotime_t now);
/* What follows a report; true: it tells something new. */
bool	state_hear_more(struct view *view, uint32_t member_id,
	    const struct report_more *more);
/* To be called after every entry: notes the steps that are new. */
void	view_see_steps(struct view *view, const struct state *state,
	    monotime_t now);
/* When this coordinator first saw the job's present step; never = not yet. */
monotime_t view_step_since(const struct view *view, const struct job *job);
const struct hearing *view_of(const struct view *view, uint32_t member_id);

#endif
