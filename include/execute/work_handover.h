/*
 * work_handover.h - the tasks that observe, adopt or hand back a PostgreSQL.
 */
#ifndef FAILOVERD_WORK_HANDOVER_H
#define FAILOVERD_WORK_HANDOVER_H

#include "core/monotime.h"
#include "core/state.h"
#include "execute/work.h"
#include "execute/work_start.h"
#include "takeover/former_slots.h"

#define WATCHED_TEXT "this PostgreSQL is only observed\n"

/* TASK_READ_HANDOVER reads the markers that handover_steps.h describes. */
struct handover_look {
	struct work_look look;
	/* Results of the task. */
	bool watched, moving;
};

/* TASK_FIND_POSTMASTER checks postmaster.pid for a running server. */
struct postmaster_work {
	struct work work;
	/* Results of the task. */
	pid_t pid;    /* 0 if no postmaster is running */
	bool crashed; /* a stale postmaster.pid was left behind */
};

/*
 * TASK_TAKE puts an observed server under failoverd's control.  If it fails,
 * either the server is unchanged or MARKER_MOVING exists.
 */
struct take_work {
	struct work work;
	struct state state;
	struct files files;
	/* a primary's expected timeline; 0 for a standby */
	uint32_t timeline;
	/* Result of the task. */
	/* when the server was stopped; never if it was not running */
	monotime_t stopped;
};

/*
 * TASK_KEEP_TAKEN makes an adoption permanent, and TASK_GIVE_BACK hands the
 * server back.
 */
struct give_work {
	struct work work;
	struct former_servers servers;
	/* the server may be started read-write */
	bool leads;
	bool keeps_certificate; /* see postgres_plain.h */
	bool drops_checksums;	/* The primary has none. */
};

#endif
