/*
 * run.h - the machines that carry an order out in several steps.
 *
 * A machine (run_seal, run_promote, run_sync) is a small struct and a table:
 * its step says what is to be done now; whoever does it brings the facts; the
 * machine judges them into an event; and the one row {step, event} says what
 * follows, after which wait, and why.  The agent and the simulator only carry
 * steps out.  An event that a step does not list is an error.
 *
 * All of it is lost with the process or the postmaster: nothing here is a
 * promise to others until it was reported.
 */
#ifndef FAILOVERD_RUN_H
#define FAILOVERD_RUN_H

#include <stdbool.h>
#include <stdint.h>

struct run_row {
	uint8_t step, event, next;
	uint16_t wait_ms;		/* before the next step, 0 = at once */
	const char *why;		/* the line for the log, or "" */
};

struct run_table {
	const char *name;
	const struct run_row *rows;
	uint32_t row_count;
	unsigned step_count, event_count;
	const char *(*step_name)(unsigned step);
	const char *(*event_name)(unsigned event);
};

/* What a machine answers to facts of a step that is over: nothing follows
 * from them. */
extern const struct run_row run_over;

/* The row of the pair; it must be there. */
const struct run_row *run_find(const struct run_table *table, unsigned step,
	    unsigned event);

/* The machines from 0 on, NULL behind the last: for `failoverd -D rules`. */
const struct run_table *run_table(uint32_t number);

#endif
