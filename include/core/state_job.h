/*
 * state_job.h - jobs: operations of several steps that survive a change of
 * coordinator.
 *
 * The functions that look up a job are in state.h.
 */
#ifndef FAILOVERD_STATE_JOB_H
#define FAILOVERD_STATE_JOB_H

#include <stdint.h>

#include "core/limits.h"

#define JOB_TEXT_MAX 799

enum job_kind {
	JOB_CLONE = 1,
	JOB_SWITCHOVER,
	JOB_FAILOVER,
	JOB_RESTART,
	/* These replace the database; format_job() has their encoding. */
	JOB_RESTORE,
	JOB_UPGRADE,
	JOB_ROLLBACK
};
enum job_status {
	JOB_RUNNING = 1,
	JOB_DONE,
	JOB_FAILED
};

/* Steps of jobs, in order. */
enum job_step {
	/* clone: a worker installs the agent on the new host */
	JOB_STEP_SSH = 1,
	JOB_STEP_JOIN, /* the new node's agent connects */
	JOB_STEP_COPY, /* the new node takes a base backup */
	/* the new node must start streaming within clone_timeout */
	JOB_STEP_STREAM,
	JOB_STEP_UNDO, /* a failed clone is undone */
	JOB_STEP_AT,   /* switchover: waits for its scheduled time */
	/*
	 * switchover: run checkpoints, and make the target a synchronous
	 * standby
	 */
	JOB_STEP_PREPARE,
	JOB_STEP_PAUSE, /* connection poolers are paused */
	JOB_STEP_STOP,	/* the primary stops while it holds its lease */
	/*
	 * a failover is in progress; from this step on, the job cannot be
	 * cancelled
	 */
	JOB_STEP_SEAL,
	JOB_STEP_PROMOTE,
	JOB_STEP_NEXT, /* restart: choose the next node */
	/* the standby leaves the synchronous standbys */
	JOB_STEP_LEAVE,
	JOB_STEP_DOWN, /* the standby stops */
	/* the standby starts, streams and becomes synchronous again */
	JOB_STEP_BACK,
	/*
	 * The primary is restarted by a switchover.  A restart in place uses
	 * the steps PREPARE, PAUSE and STOP instead.
	 */
	JOB_STEP_HAND_OVER,
	JOB_STEP_END
};

/*
 * How a restart job treats the primary.  RESTART_STUCK leaves the primary
 * alone: the coordinator starts such a job by itself for a standby that cannot
 * replay, and ends it when the standby replays again.  So does RESTART_CHECKSUMS,
 * whose standby gets data checksums while it is stopped.
 */
enum restart_primary {
	RESTART_NONE,
	RESTART_HAND_OVER,
	RESTART_IN_PLACE,
	RESTART_IN_PLACE_FIRST,
	RESTART_STUCK,
	RESTART_CHECKSUMS
};

struct job {
	uint32_t id;
	uint8_t kind, status, step;
	/*
	 * clone: the new member, 0 until it is added; switchover and failover:
	 * the target, 0 = the best candidate; restart: the node being restarted
	 */
	uint32_t member_id;
	uint64_t epoch; /* epoch in which the job started */
	bool accept_data_loss;
	bool witness;	     /* clone: the new node is a witness */
	bool observes;	     /* clone: only the decoder sets it, from args */
	uint64_t step_index; /* log index of the job's last step */
	int64_t at_us;	     /* scheduled start, unix time; 0 = at once */
	uint8_t primary;     /* restart: enum restart_primary */
	/*
	 * restart: proceed even if too few other standbys acknowledge, so that
	 * commits wait; switchover: proceed even if clients cannot reach the
	 * target
	 */
	bool alone;
	/*
	 * restart: number of nodes in left[] still to be restarted, including
	 * the current node; switchover: 1 if it replaces a faulty primary, which
	 * is in left[0]
	 */
	uint8_t left_count;
	uint32_t left[MEMBERS_MAX];
	/*
	 * clone: the requested node name; restart: the only node to restart;
	 * switchover: the requested target; otherwise ""
	 */
	char name[NAME_MAX_LEN + 1];
	/*
	 * one sentence on the job's progress; a hint may follow on a second
	 * line
	 */
	char text[JOB_TEXT_MAX + 1];
	char args[JOB_ARGS_MAX + 1]; /* clone: the request, as JSON */
};

/* The names that "failoverctl jobs" shows. */
const char *job_kind_name(const struct job *job);
const char *job_step_name(const struct job *job);
/* Returns true if jobs of this kind can take the step. */
bool job_has_step(const struct job *job, enum job_step step);
bool job_replaces_database(const struct job *job);
/* Returns true if the job stops the primary in order to begin a new epoch. */
bool job_switches(const struct job *job);

struct state;

/* These return the running job for which the two above hold, or NULL. */
const struct job *state_replacing_job(const struct state *state);
const struct job *state_switching_job(const struct state *state);

#endif
