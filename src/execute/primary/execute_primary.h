/*
 * execute_primary.h - what a running server owes the others: roles, the
 * synchronous list, slots, an answer of its successor.
 */
#ifndef FAILOVERD_EXECUTE_PRIMARY_H
#define FAILOVERD_EXECUTE_PRIMARY_H

#include "../execute_work.h"
#include "core/sync_names.h"

struct execute;

/* Whether the next primary takes WAL, see execute_successor.c. */
struct successor_run {
	uint64_t index;		/* entry of the order that it is asked for */
	monotime_t begun;
	lsn_t mark;		/* something was written after that; 0 = not
				 * yet */
	lsn_t flushed;		/* there; ... */
	monotime_t moved;	/* ... that was more than before */
};

/* ---- execute_duty.c ---- */
void	standby_turn(struct execute *ex);	/* it runs, and has its upstream */
void	primary_turn(struct execute *ex);	/* of a running primary */

/* ---- execute_primary.c ---- */
void	primary_make_roles(struct execute *ex);
void	primary_checkpoint(struct execute *ex);
/* The order is done once the copies of logical slots are complete. */
void	primary_await_copies(struct execute *ex);
/* Has it had a checkpoint since its epoch was opened? */
bool	primary_is_checkpointed(const struct execute *ex);

/* ---- execute_sync.c ---- */
void	sync_text(const struct execute *ex, const struct ssn *ssn,
	    char *text, size_t size);
/* Its names, as an array for SQL. */
void	sync_names(const struct execute *ex, const struct ssn *ssn,
	    char *text, size_t size);
/* The list of the order. */
struct ssn sync_of_order(const struct execute *ex);
/* Only once the list in force is known. */
void	sync_turn(struct execute *ex);
/* After a start of the agent: what a session of the primary shows. */
void	sync_learn(struct execute *ex);
/* What a look at a primary showed of its list. */
void	sync_look(struct execute *ex);

/* ---- execute_repair.c ---- */
/* ALTER SYSTEM RESET and a reload; done gets the error of either. */
void	repair_setting(struct execute *ex, const char *name,
	    execute_sql_fn *done);
/* Settings of ours in postgresql.auto.conf: true while they are taken back. */
bool	repair_turn(struct execute *ex);

/* ---- execute_refusal.c ---- */
/*
 * The list of the order is not in force yet: does PostgreSQL refuse it with all
 * its configuration?  True when a step has begun.
 */
bool	refusal_turn(struct execute *ex);

/* ---- execute_slots.c ---- */
/* Is a slot missing, or one there that is nobody's? */
bool	slots_due(const struct execute *ex);
void	slots_make(struct execute *ex, bool standby);
/* "failoverd_n2,failoverd_n3": of those in that list. */
void	slots_of_list(const struct execute *ex, const struct ssn *ssn,
	    char *text, size_t size);
/* Of a standby: has somebody's WAL gone on, and is it time to follow? */
bool	slots_advance_due(const struct execute *ex);
void	slots_advance(struct execute *ex);

/* ---- execute_successor.c ---- */
/*
 * Of a primary that is to stop for a switchover: does the next one confirm at
 * this moment what is written here?  false: it is being asked, or it does not
 * and the order has failed.  patient: as long as it gets on.
 */
bool	successor_answers(struct execute *ex, bool patient);

#endif
