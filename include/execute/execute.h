/*
 * execute.h - carrying out the order of this node, step by step.
 *
 * Looks at the order and at the facts, never at a remembered program counter:
 * each turn the first row of the order's table whose condition holds says
 * the next step.  At most one step is under way; an order to seal or to stop
 * being primary does not wait for it, because the guard's kill needs nobody.
 */
#ifndef FAILOVERD_EXECUTE_H
#define FAILOVERD_EXECUTE_H

#include "core/order.h"
#include "core/report.h"

struct execute;
struct server;

struct execute *execute_new(struct server *server);
void	execute_free(struct execute *execute);

/* Looks again; called every turn. */
void	execute_turn(struct execute *execute);

/* Was a synchronous list in force that is not ours, and none since? */
bool	execute_list_is_lost(const struct execute *execute);

/* The order is carried out, and there is nothing to do but to look on. */
bool	execute_is_at_rest(const struct execute *execute);

/* Whether the last attempt to start PostgreSQL has failed. */
bool	execute_cannot_start(const struct execute *execute);
/* The order taken up and how it goes, for the report. */
void	execute_fill_report(const struct execute *execute,
	    struct report *report);
/* Adds to an otherwise complete report whether PostgreSQL does its job. */
void	execute_watch_trouble(struct execute *execute, struct report *own);
/*
 * The files of PostgreSQL are to be written anew, with what the user's say
 * now, and read again.
 */
void	execute_reload(struct execute *execute);
/* The same for the user's rule files alone, and only if they have changed. */
void	execute_take_rules(struct execute *execute);
/* Have they been, since? */
bool	execute_is_reloaded(const struct execute *execute);
/*
 * Does PostgreSQL refuse its whole configuration?  As soon as it does not any
 * more, it reads it again.
 */
void	execute_conf_seen(struct execute *execute, bool refused);

/* Sets the replication role's password again, or writes a standby's passfile. */
void	execute_restore_password(struct execute *execute);
/* Reads the result of PROBE_SQL_PLACE. */
struct run_seal_place;
void	execute_parse_place(struct run_seal_place *place, int row_count,
	    int column_count, const char *const *rows);

const struct order *execute_order(const struct execute *execute);

/* The postmaster is another one, or none: forget what was in force. */
void	execute_forget(struct execute *execute);

/*
 * Stop everything for good (SIGTERM).  True when PostgreSQL is down and no
 * step that could start it is under way.
 */
bool	execute_shut_down(struct execute *execute);

/*
 * NULL, or what is under way that a restart of the agent would break off: a
 * step, a clone.
 */
const char *execute_busy(const struct execute *execute);

/* Does the primary here still hold WAL for somebody who is no member? */
bool	execute_slots_pending(const struct execute *execute);
/*
 * Forgets the seals and promotions that this node carried out before a
 * force-quorum.  PostgreSQL must have stopped.
 */
void	execute_forget_epochs(struct execute *ex);

#endif
