/*
 * work_handover.h - the tasks of a node that is watched, adopted or given back.
 */
#ifndef FAILOVERD_WORK_HANDOVER_H
#define FAILOVERD_WORK_HANDOVER_H

#include "core/monotime.h"
#include "core/state.h"
#include "execute/work.h"
#include "execute/work_start.h"
#include "takeover/former_slots.h"

/* In STATE_DIR/markers, as long as the server is not ours. */
#define MARKER_WATCHED	"observed"
#define WATCHED_TEXT	"this PostgreSQL is only observed\n"

/* TASK_READ_HANDOVER, a look: see handover_steps.h. */
struct handover_look {
	struct work_look look;
	/* found */
	bool watched, moving;
};

/* TASK_FIND_POSTMASTER */
struct postmaster_work {
	struct work work;
	/* found */
	pid_t pid;		/* 0 = none runs */
	bool crashed;		/* ... and it has left its pid file */
};

/* TASK_TAKE: fails with the server as it was, or with the marker `moving`. */
struct take_work {
	struct work work;
	struct state state;
	struct files files;
	uint32_t timeline;	/* of a primary, as agreed; 0: it is a standby */
	/* found */
	monotime_t stopped;	/* never: it was so already */
};

/* TASK_KEEP_TAKEN, TASK_GIVE_BACK */
struct give_work {
	struct work work;
	struct former_servers servers;
	bool leads;		/* else it is not started read-write */
};

#endif
