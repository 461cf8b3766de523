/*
 * sync_steps.h - how a synchronous list is taken into force and confirmed.
 *
 * Never by sleeping: every walsender shows in sync_priority which copy of the
 * list it has; a rise of k, which no priority shows, goes by way of FIRST,
 * where priorities begin at 2; and a list that is not empty counts only once
 * a commit of our own was seen waiting under this postmaster, because the
 * checkpointer raises the flag that makes backends wait, and is deaf to
 * reloads during a checkpoint.
 *
 * Others may set a list of their own: what a session shows is looked at all
 * the time, and what is not ours is taken back.  From then on, and until ours
 * is confirmed anew, nobody knows who has acknowledged what.
 */
#ifndef FAILOVERD_SYNC_STEPS_H
#define FAILOVERD_SYNC_STEPS_H

#include "core/lsn.h"
#include "core/quorum.h"
#include "core/run.h"
#include "core/sync_names.h"

#define LIST_STEP_LIST(X)						\
	X(LIST_NONE, "not started")					\
	X(LIST_REPAIR, "revert the external change and reload")		\
	X(LIST_DUMMY, "set a dummy synchronous standby and reload")	\
	X(LIST_WAITER, "test whether a commit waits")			\
	X(LIST_RISE, "list a dummy and the real standbys in FIRST syntax, " \
	    "then reload")						\
	X(LIST_RISEN, "check that the walsenders have applied the FIRST " \
	    "syntax")							\
	X(LIST_WRITE, "write synchronous_standby_names and reload")	\
	X(LIST_CONFIRM, "check that the walsenders have applied the setting") \
	X(LIST_IN_FORCE, "in effect")

enum list_step {
#define X(name, text) name,
	LIST_STEP_LIST(X)
#undef X
	LIST_STEP_COUNT
};

#define LIST_EVENT_LIST(X)						\
	X(LIST_FOREIGN, "the standby names were changed outside failoverd") \
	X(LIST_UNSEEN, "no commit has been seen waiting for a standby")	\
	X(LIST_RISES, "more standbys must acknowledge than before")	\
	X(LIST_DIFFERS, "synchronous_standby_names has a different value") \
	X(LIST_STANDS, "synchronous_standby_names already has the wanted " \
	    "value")							\
	X(LIST_WRITTEN, "written")					\
	X(LIST_ERROR, "error")						\
	X(LIST_NOT_TAKEN, "not all walsenders have applied the setting") \
	X(LIST_TAKEN, "all walsenders have applied the setting")	\
	X(LIST_BEHIND, "too few synchronous standbys have caught up")	\
	X(LIST_DONE, "enough synchronous standbys have caught up")

enum list_event {
#define X(name, text) name,
	LIST_EVENT_LIST(X)
#undef X
	LIST_EVENT_COUNT
};

struct run_sync {
	/* of this postmaster */
	bool known;		/* files is what they say */
	bool doubt;		/* a write was cut short: anything may have
				 * been in force meanwhile */
	bool waits;		/* commits have been seen to wait since the
				 * list was empty last */
	uint8_t k;		/* every walsender's copy has at least that;
				 * 0 = nobody knows */
	struct ssn files;
	struct ssn before;	/* what they said before, while changing;
				 * SSN_OTHER = nothing */
	uint8_t strange;	/* looks in a row that showed neither */
	bool repair;		/* what others set is to be taken back */
	bool lost;		/* it was in force, and ours is not confirmed
				 * since: for the report */
	uint64_t confirmed;	/* version, for the report; 0 = none */

	/* the run */
	uint8_t step;		/* enum list_step */
	uint64_t version;
	struct ssn want;
	lsn_t wanted;		/* k of the list are to have flushed it */
	const char *why;	/* of the way that run_sync_next() has just
				 * chosen; else "" or NULL */
};

extern const struct run_table run_sync_table;

/* ---- what is in force ---- */

/* The postmaster has ended. */
void	run_sync_forget(struct run_sync *run);
/* It was started with this list. */
void	run_sync_started(struct run_sync *run, const struct ssn *ssn);
/* The files were written and a reload was sent. */
void	run_sync_wrote(struct run_sync *run, const struct ssn *ssn);
/* The files may have been written or not. */
void	run_sync_lost(struct run_sync *run);
/*
 * Nobody remembers the files; this is what a session shows.  cover: of the
 * own epoch as applied, or NULL; a list that it does not allow is not ours.
 */
void	run_sync_learn(struct run_sync *run, const struct ssn *ssn,
	    const struct cover *cover);
/*
 * What a session of the primary showed in a look, each of them asked for
 * after the one before was taken; SSN_OTHER = none of ours.  True when the
 * list has just been found not to be ours.
 */
bool	run_sync_take_look(struct run_sync *run, const struct ssn *shown);
/* A promotion was opened under this version of the list; see
 * ssn_of_promotion(). */
void	run_sync_opened(struct run_sync *run, uint64_t version,
	    const struct sync_list *list);

/* ---- taking a list into force ---- */

/* Another order: begin with the list anew. */
void	run_sync_begin(struct run_sync *run);

/*
 * The step to be done now for this version of the list.  Only with run->known,
 * and only by an agent that has applied its own log.
 */
enum list_step run_sync_next(struct run_sync *run, uint64_t version,
	    const struct sync_list *list);

/* LIST_REPAIR: how it went. */
const struct run_row *run_sync_take_repaired(struct run_sync *run, bool ok);

/* LIST_DUMMY, LIST_RISE, LIST_WRITE: what is to be written. */
void	run_sync_setting(const struct run_sync *run, struct ssn *ssn);
/* ... and how it went: calls run_sync_wrote(). */
const struct run_row *run_sync_take_written(struct run_sync *run, bool ok);

/* LIST_WAITER: a commit of our own was seen in wait_event SyncRep. */
const struct run_row *run_sync_take_waiter(struct run_sync *run, bool seen);

struct run_sync_sender {	/* one walsender */
	uint8_t place;		/* of its name in run->want, 0 = not in it */
	uint8_t priority;	/* sync_priority */
	bool streaming;
	lsn_t flush;		/* 0 = none yet: its priority is not shown */
	bool member;		/* a standby of the cluster, no copy */
};
struct run_sync_senders {
	bool answered;
	bool shown;		/* a session shows the list that was written */
	lsn_t flush;		/* of the primary */
	const struct run_sync_sender *senders;
	uint32_t count;
};
/*
 * LIST_RISEN, LIST_CONFIRM.  With LIST_IN_FORCE as the next step,
 * run->confirmed is the version.
 */
const struct run_row *run_sync_take_senders(struct run_sync *run,
	    const struct run_sync_senders *senders);

#endif
