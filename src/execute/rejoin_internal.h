/*
 * rejoin_internal.h - the private state and functions of this folder.
 */
#ifndef FAILOVERD_REJOIN_INTERNAL_H
#define FAILOVERD_REJOIN_INTERNAL_H

#include "clone/clone_options.h"
#include "core/late_commits.h"
#include "core/rejoin.h"
#include "core/rejoin_phase.h"
#include "execute/work_copy.h"
#include "execute_rejoin.h"

enum clone_step {
	CLONE_BEGIN,
	CLONE_COPY,
	CLONE_COPYING,
	CLONE_VERIFY,
	CLONE_VERIFYING,
	CLONE_FINISH,
	CLONE_DONE
};

struct clone_run {
	enum clone_step step;
	unsigned tries; /* failed reclones, for the backoff */
	/* The order's index for a new node, or the incarnation of a reclone. */
	uint64_t index;
	monotime_t begun, retry_at;
	struct child *child;
	uint64_t done_bytes, total_bytes;
	uint32_t source_id;
	monotime_t heard; /* time of the child's last output */
	bool syncing;	  /* the child is not using the source */
	/* The child has begun a backup, for which the source switches WAL files. */
	bool cost_wal;
	unsigned attempt; /* copies that were interrupted */
	unsigned refused; /* copies that could not start */
	bool from_backup; /* clone_command or failover-backup makes the copy */
	/* failover-backup makes this attempt, or has failed at an earlier one */
	bool from_repository, repository_failed;
	bool delta; /* only differences are transferred */
	/* directory to reuse data from, or "" */
	char like[CONF_PATH_MAX];
	bool whole;		      /* do not try a delta copy again */
	char error[TEXT_MAX_LEN + 1]; /* the child's first error message */
	struct clone_options options;
};

/* The running rewind, and the outcome of the last one. */
struct rewind_run {
	bool running;	 /* clone.child is the rewind */
	bool copying;	 /* the rewind has started to fetch data */
	bool judged;	 /* the existing rewind marker was examined */
	bool changed;	 /* an interrupted rewind has modified data */
	unsigned errors; /* failures although the source was reachable */
	/* end of the last attempt that changed nothing */
	monotime_t ended;
	bool source_is_early; /* It was still on its former timeline. */
	char error[TEXT_MAX_LEN + 1];
	struct rejoin_wal kept; /* the diverged WAL that was last saved */
	unsigned short_of_room; /* attempts in a row that lacked disk space */
	uint64_t free_bytes;	/* free disk space after the last attempt */
	/*
	 * Statistics on diverged WAL, from which the coordinator makes events.
	 */
	uint32_t count;
	int64_t diverged_us; /* wall clock time of the last divergence */
	uint64_t bytes, commits;
	bool counted; /* the number of commits is known */
};

/* The contents of the marker files; valid while ex->markers_known is true. */
struct marker_cache {
	uint64_t run; /* value of ex->run when the marker files were read */
	bool clone, rewind, adopt;
	bool clone_half;	/* the clone is incomplete */
	uint32_t cloned;	/* incarnation of the completed clone */
	uint32_t restored;	/* timeline of the last restored copy */
	char error[ERRMSG_MAX]; /* why the markers are unreadable, or "" */
};

struct rejoin_progress {
	enum rejoin_phase phase;
	monotime_t since;
	uint64_t done_bytes, total_bytes;
	uint64_t replay_start; /* the first LSN that the server was seen at */
	bool caught_up;	       /* the server has caught up since its start */
};

/* The search for late commits, which is made once for each incarnation. */
struct late_run {
	struct late_search search;
	uint32_t incarnation; /* for which ex->late holds; 0 = none */
	/* a later timeline that is to be searched next; 0 = none */
	uint32_t next_timeline;
};

/* The search for commits that comes before this node asks for a clone. */
struct clone_search {
	bool is_listed;		  /* pg_wal has been listed, and ... */
	struct rejoin_wal newest; /* ... this is its newest timeline */
	/* The end of an unknown timeline when it was searched, and the verdict. */
	lsn_t end;
	struct report_site verdict;
};

/* The end of the WAL of a node in doubt, which the primary has not objected to. */
struct checked_wal {
	uint64_t run; /* of the order; 0 = there was no check */
	uint32_t doubt_id;
	struct rejoin_wal end;
	monotime_t again_at; /* after a check without a result */
};

struct rejoin_part {
	struct checked_wal checked;
	uint32_t lost_restore; /* timeline of an accepted copy that is gone */
	struct late_run late;
	struct clone_search clone_search;
	bool may_ask_clone; /* a clone would destroy no commits to be kept */
	bool had_conflict;  /* A copy makes the WAL check forget that. */
	bool was_attached;  /* the last plan that was known is "attach" */
	struct rejoin_progress progress;
	struct clone_run clone;
	struct rewind_run rewind;
	struct marker_cache markers;
	struct rejoin_wal end; /* end of this node's WAL */
	bool end_known;
	bool foreign; /* data of another database system */
	enum rejoin plan;
	struct rejoin_found found; /* fork point and reason for the plan */
	monotime_t plan_since;	   /* when the plan last changed */
};

/* ---- rejoin_progress.c ---- */
void rejoin_begin_phase(struct execute *ex, enum rejoin_phase phase);
/*
 * Takes the phase or the progress from a line of a child process.  Returns true
 * if the line holds nothing but figures.
 */
bool rejoin_note_line(struct execute *ex, const char *line);

/* ---- execute_plan.c ---- */
/* Decides how this node can get back to following the primary. */
void plan_make(struct execute *ex, struct step_facts *f);

/* ---- execute_late.c ---- */
/* Adds what follows from late commits to the facts, after all others. */
void late_gather(struct execute *ex, struct step_facts *f);

/* ---- execute_clone.c ---- */
/* Checks and configures the data directory after a copy or a rewind. */
void clone_finish(struct execute *ex, const char *name);
/* Fails the order with "what: detail", and calls clone_give_up(). */
void clone_fail(struct execute *ex, const char *what, const char *detail);
/*
 * Schedules a failed reclone for a retry.  A new node's clone is not retried.
 */
void clone_give_up(struct execute *ex);
/*
 * Returns true if the copy goes to a staging area, not to the data directory.
 */
bool clone_is_staged(const struct execute *ex);
/* Returns true if losing the source could make the old data the only copy. */
bool clone_may_be_last(const struct execute *ex);

/* ---- execute_copy.c ---- */
void clone_start_copy(struct execute *ex);
/* Stops a running copy or rewind if its source has been silent for too long. */
void clone_stop_if_silent(struct execute *ex, bool awaits_checkpoint);
/* Schedules another attempt at a failed copy, or fails the order. */
void copy_failed(struct execute *ex, const struct child_result *result);
void clone_start_verify(struct execute *ex);
/*
 * Finds the host and port of the order's source.  If there is no such address,
 * fails the order and returns false.
 */
bool clone_source(struct execute *ex, char *host, size_t host_size, char *port,
    size_t port_size);
/*
 * Fills in the common members of spawn and starts the child process.  Returns
 * 0, or -1 with errmsg.
 */
int clone_spawn(struct execute *ex, struct spawn *spawn, char *errmsg);
/* Stops the child process.  Its completion callback is still called. */
void clone_stop_child(struct execute *ex);
/* Releases the child process.  Every completion callback calls this first. */
void clone_child_ended(struct execute *ex);

/* ---- execute_backup.c ---- */
/* Returns true if this copy should come from a backup. */
bool backup_is_wanted(const struct execute *ex);
/*
 * Starts clone_command, and calls done when it exits.  Returns -1 on failure.
 */
int backup_begin(struct execute *ex, child_done_fn *done, char *errmsg);

/* ---- execute_adopt.c ---- */
/* Takes over an existing standby.  On failure the standby is left as it was. */
void adopt_begin(struct execute *ex);

/* ---- execute_rewind.c ---- */
/* Returns true if rewinding has failed so often that a new clone is needed. */
bool rewind_is_hopeless(const struct execute *ex);

#endif
