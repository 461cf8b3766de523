/*
 * rejoin_internal.h - how a data directory comes to follow the primary: plan,
 * rewind, clone, adoption.
 */
#ifndef FAILOVERD_REJOIN_INTERNAL_H
#define FAILOVERD_REJOIN_INTERNAL_H

#include "core/rejoin.h"
#include "core/step.h"
#include "execute/clone_options.h"
#include "execute/work_copy.h"

struct execute;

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
	unsigned tries;			/* of a member's own copy */
	uint64_t index;			/* entry of a job's, incarnation of a
					 * member's own copy */
	monotime_t begun, retry_at;
	struct child *child;
	uint64_t done_bytes, total_bytes;
	uint32_t source_id;
	monotime_t copying_since;
	monotime_t heard;		/* the copy last said something */
	bool syncing;			/* ... and needs the source no more */
	unsigned attempt;		/* copies that broke off */
	unsigned refused;		/* ... and those that never began */
	bool from_backup;		/* by clone_command */
	bool delta;			/* much of it may be here already ... */
	char like[CONF_PATH_MAX];	/* ... or there; "" = nowhere else */
	bool whole;			/* it does not help: all is sent */
	char error[TEXT_MAX_LEN + 1];	/* first that the child complained of */
	struct clone_options options;
};

/* pg_rewind, and what became of the last one. */
struct rewind_run {
	bool judged;		/* the marker that stands was looked into ... */
	bool changed;		/* ... and it had begun to write */
	unsigned errors;	/* that the source's absence does not explain */
	monotime_t ended;	/* the last one, nothing changed */
	char error[TEXT_MAX_LEN + 1];
	struct rejoin_wal kept;	/* the WAL that was kept last */
	struct rejoin_wal done;	/* the WAL that was rewound last, without error */
	/* for an event: what it was */
	uint32_t count;
	uint64_t bytes, commits;
	bool counted;
};

/* ---- execute_clone.c ---- */
void	clone_turn(struct execute *ex);
void	clone_forget(struct execute *ex);
/*
 * Another order has come, or the agent ends: a copy is given up.  So is a rewind,
 * which has changed nothing yet; one that has begun to fetch goes on as long as
 * its source is the same.
 */
void	clone_interrupt(struct execute *ex);
/* A copy whose marker goes: keep = it is a member's; else it goes too. */
void	clone_end(struct execute *ex, bool keep);
/* The last step of a copy, and of a rewind. */
void	clone_finish(struct execute *ex, const char *name);
/* The order has failed; a member's own copy is tried again later. */
void	clone_fail(struct execute *ex, const char *what, const char *detail);
/* The same, where the failure has been said. */
void	clone_give_up(struct execute *ex);
/* Does the copy under way leave the data directory alone? */
bool	clone_is_staged(const struct execute *ex);
/* May the old data be all that there is when the source is lost? */
bool	clone_may_be_last(const struct execute *ex);

/* ---- execute_copy.c ---- */
void	copy_begin(struct execute *ex);
/* While it runs: ends it when its source hangs. */
void	copy_watch(struct execute *ex);
/* It is begun again, or given up. */
void	copy_failed(struct execute *ex, const struct child_result *result);
void	copy_verify(struct execute *ex);
/* So long may a source that is waited for say nothing. */
int64_t	clone_silence_ms(const struct execute *ex);
/* Host and port of the order's source; false: failed. */
bool	clone_source(struct execute *ex, char *host, size_t host_size,
	    char *port, size_t port_size);
/* Fills in what all children have, and starts it.  -1 with errmsg. */
int	clone_spawn(struct execute *ex, struct spawn *spawn, char *errmsg);
/* Its done will come ... */
void	clone_stop_child(struct execute *ex);
/* ... and begins with this. */
void	clone_child_ended(struct execute *ex);

/* ---- execute_backup.c ---- */
/* Is this copy to be made by clone_command? */
bool	backup_is_wanted(const struct execute *ex);
/* Its end is done's.  -1: it could not be started. */
int	backup_begin(struct execute *ex, child_done_fn *done, char *errmsg);

/* ---- execute_adopt.c ---- */
/* Takes over the standby in the data directory, or leaves it as it is. */
void	adopt_begin(struct execute *ex);
/* keep = it is a member's now; else it is given back as it was. */
void	adopt_end(struct execute *ex, bool keep);

/* ---- execute_restored.c ---- */
/* The order's restored copy becomes the data directory. */
void	restored_take(struct execute *ex);

/* ---- execute_rewind.c ---- */
/* Rewinds a stopped standby to the fork that gather() found. */
void	rewind_begin(struct execute *ex);
/* A marker that stands from an earlier one: had it begun to write? */
void	rewind_judge(struct execute *ex);
/* While pg_rewind runs: ends it when its source hangs. */
void	rewind_watch(struct execute *ex);
bool	rewind_is_hopeless(const struct execute *ex);

/* ---- execute_plan.c ---- */
/* How does this node get back to the primary? */
void	plan_make(struct execute *ex, struct step_facts *f);
/*
 * Where the local history file says that this timeline began, 0 = it does
 * not; false: it is being read, ask again.
 */
bool	plan_history(struct execute *ex, uint32_t timeline, lsn_t *begin);
void	plan_fill_report(const struct execute *ex, struct report *report);

#endif
