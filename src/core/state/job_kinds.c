/*
 * job_kinds.c - the kinds of job, and the steps that each of them can take.
 */
#include "core/state.h"

#define STEP(name)    (1U << JOB_STEP_##name)
#define STOPS_PRIMARY (STEP(PREPARE) | STEP(PAUSE) | STEP(STOP))

static const struct {
	const char *name;
	unsigned steps;
} kinds[] = {
	{ "", 0 },
	[JOB_CLONE] = { "clone",
	    STEP(SSH) | STEP(JOIN) | STEP(COPY) | STEP(STREAM) | STEP(UNDO) },
	[JOB_SWITCHOVER] = { "switchover", STEP(AT) | STOPS_PRIMARY },
	[JOB_FAILOVER] = { "failover", STEP(SEAL) },
	[JOB_RESTART] = { "restart",
	    STEP(NEXT) | STEP(LEAVE) | STEP(DOWN) | STEP(BACK) |
		STEP(HAND_OVER) | STOPS_PRIMARY },
	[JOB_RESTORE] = { "restore", STOPS_PRIMARY },
	[JOB_UPGRADE] = { "upgrade", STEP(AT) | STOPS_PRIMARY },
	[JOB_ROLLBACK] = { "upgrade", STEP(PREPARE) | STEP(STOP) },
};

/* The codec accepts kinds that this version does not know. */
static unsigned
row_of(const struct job *job)
{
	return job->kind < sizeof(kinds) / sizeof(kinds[0]) ? job->kind : 0;
}

const char *
job_kind_name(const struct job *job)
{
	return job->witness ? "witness" : kinds[row_of(job)].name;
}

const char *
job_step_name(const struct job *job)
{
	static const char *const names[] = { "", "ssh", "join", "copy",
		"stream", "undo", "at", "prepare", "pause", "stop", "seal",
		"promote", "next", "leave", "down", "back", "hand-over",
		"end" };

	return job->step <= JOB_STEP_END ? names[job->step] : "";
}

bool
job_has_step(const struct job *job, enum job_step step)
{
	return (kinds[row_of(job)].steps & (1U << step)) != 0;
}

bool
job_replaces_database(const struct job *job)
{
	return job->kind >= JOB_RESTORE && job->kind <= JOB_ROLLBACK;
}

bool
job_switches(const struct job *job)
{
	return job->kind == JOB_SWITCHOVER || job_replaces_database(job);
}

const struct job *
state_replacing_job(const struct state *state)
{
	const struct job *job = NULL;

	for (int kind = JOB_RESTORE; kind <= JOB_ROLLBACK && job == NULL;
	     kind++)
		job = state_running_job(state, kind);
	return job;
}

const struct job *
state_switching_job(const struct state *state)
{
	const struct job *job = state_running_job(state, JOB_SWITCHOVER);

	return job != NULL ? job : state_replacing_job(state);
}
