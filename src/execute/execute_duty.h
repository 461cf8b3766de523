/*
 * execute_duty.h - what execute.c and execute_duty.c share.
 *
 * These two files choose the next step and call the folder that carries it out.
 */
#ifndef FAILOVERD_EXECUTE_DUTY_H
#define FAILOVERD_EXECUTE_DUTY_H

#include "core/duty.h"
#include "core/step.h"
#include "execute_internal.h"

struct dispatcher {
	enum step last_step;
	const struct duty_row *last_duty;
	/* The node had not finished joining when it was last a member. */
	bool newcomer;
	/* PostgreSQL rejected its whole configuration at the last check. */
	bool conf_refused;
};

/* Takes the next step on a running standby whose upstream is configured. */
void standby_turn(struct execute *ex);
/* Takes the next step on a running primary. */
void primary_turn(struct execute *ex);
/*
 * Probes PostgreSQL now, reports the result at once, and schedules another main
 * loop iteration soon.  Used while the coordinator is waiting for this node.
 */
void execute_look_often(struct execute *ex);
/* Configures a running standby to stream from the upstream in the order. */
void execute_configure(struct execute *ex);

#endif
