/*
 * shutdown.h - an agent that was asked to stop, or to become its new version.
 *
 * Leaving (SIGTERM): a primary hands over by switchover if somebody is
 * eligible, a standby leaves the synchronous set, and only then is PostgreSQL
 * stopped fast, the lease released and the loop ended with status 0.
 *
 * Replacing (SIGUSR2): the installed binary is executed in this very process.
 * Guard and PostgreSQL notice nothing; the new program attaches to the guard
 * as after any start.
 */
#ifndef FAILOVERD_SHUTDOWN_H
#define FAILOVERD_SHUTDOWN_H

struct agent;
struct leave;
struct services;

/* argv is main()'s and must stay. */
struct leave *leave_new(struct services *services, struct agent *agent,
	    char **argv);

/* Begins; a second call, and one after leave_replace(), changes nothing
 * (replacing is given up for it). */
void	leave_begin(struct leave *leave, const char *why);

/*
 * Checks that the installed binary accepts the configuration, waits until no
 * step is under way, hands the coordinator over, and executes it.  What stands
 * in the way is logged, and this program goes on.
 */
void	leave_replace(struct leave *leave);
/* Returns the path of the installed binary. */
const char *leave_program(const struct leave *leave);
/* Why the last leave_replace() came to nothing; "" = it did not. */
const char *leave_failure(const struct leave *leave);
/*
 * After the loop has ended and the store is closed: executes the new binary
 * if that was why, and then does not return, unless it cannot be executed.
 */
void	leave_execute(struct leave *leave);

#endif
