/*
 * state_job.h - work of many steps that outlives a coordinator: clone,
 * switchover, failover, restart.
 *
 * Finding a job in the state is in state.h.
 */
#ifndef FAILOVERD_STATE_JOB_H
#define FAILOVERD_STATE_JOB_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"

#define JOB_ARGS_MAX	1535
#define JOB_TEXT_MAX	799

enum job_kind { JOB_CLONE = 1, JOB_SWITCHOVER, JOB_FAILOVER, JOB_RESTART };
enum job_status { JOB_RUNNING = 1, JOB_DONE, JOB_FAILED };

/* Steps of jobs, in order. */
enum job_step {
	JOB_STEP_SSH = 1,	/* CLONE: worker brings the agent there */
	JOB_STEP_JOIN,		/*	  its agent connects */
	JOB_STEP_COPY,		/*	  base backup */
	JOB_STEP_STREAM,	/*	  streams within the deadline */
	JOB_STEP_UNDO,		/*	  taking back what was done */
	JOB_STEP_AT,		/* SWITCHOVER: waits for its time */
	JOB_STEP_PREPARE,	/* SWITCHOVER: checkpoints, target in S */
	JOB_STEP_PAUSE,		/*	  poolers hold their clients back */
	JOB_STEP_STOP,		/*	  primary stops under its lease */
	JOB_STEP_SEAL,		/* from here on it is carried through */
	JOB_STEP_PROMOTE,
	JOB_STEP_NEXT,		/* RESTART: who is the next one? */
	JOB_STEP_LEAVE,		/*	  a standby leaves the list */
	JOB_STEP_DOWN,		/*	  and stops */
	JOB_STEP_BACK,		/*	  it starts, streams, is in the list */
	JOB_STEP_HAND_OVER,	/*	  a switchover from the primary; or, in
				 *	  place, PREPARE, PAUSE and STOP */
	JOB_STEP_END
};

/*
 * What a restart may do to the primary.  STUCK: nothing; and it is of a standby
 * that cannot replay, as long as that is so, and by nobody's order.
 */
enum restart_primary { RESTART_NONE, RESTART_HAND_OVER, RESTART_IN_PLACE,
	RESTART_IN_PLACE_FIRST, RESTART_STUCK };

struct job {
	uint32_t id;
	uint8_t kind, status, step;
	uint32_t member_id;	/* CLONE: the new member, 0 until named;
				 * SWITCHOVER, FAILOVER: target, 0 = best;
				 * RESTART: the one under way */
	uint64_t epoch;		/* it was begun in */
	bool accept_data_loss;
	bool witness;		/* CLONE: it gets an agent and no data */
	uint64_t step_index;	/* entry of the last step */
	int64_t at_us;		/* unix time to begin at; 0 = at once */
	uint8_t primary;	/* RESTART: enum restart_primary */
	bool alone;		/*	    also where too few others would
				 *	    acknowledge: commits wait;
				 * SWITCHOVER: also where clients do not reach
				 * the target */
	uint8_t left_count;	/*	    who is yet to be restarted, the one
				 *	    under way included */
	uint32_t left[MEMBERS_MAX];
	char name[NAME_MAX_LEN + 1];	/* CLONE: wanted node name; RESTART:
					 * the only one, SWITCHOVER: the target
					 * that was asked for, or "" */
	char text[JOB_TEXT_MAX + 1];	/* one sentence: where it stands; a
				 * hint may follow in a second line */
	char args[JOB_ARGS_MAX + 1];	/* CLONE: request, JSON */
};

/* Ends the args of a clone whose new member is only to be watched. */
#define JOB_OBSERVES	"\"observe\":true}"
bool	job_observes(const struct job *job);

#endif
