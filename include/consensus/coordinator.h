/*
 * coordinator.h - what an agent knows as the coordinator: the reports that it
 * has heard, and since when things are as they are.
 *
 * Nothing of it is replicated: it is empty after an election.
 */
#ifndef FAILOVERD_COORDINATOR_H
#define FAILOVERD_COORDINATOR_H

#include "consensus/local.h"
#include "core/decide.h"
#include "core/scheduling_stall.h"

/* The parts of a report whose main frame is yet to come. */
struct early_parts {
	uint32_t member_id;		/* 0 = free */
	struct report_more more;
};

struct coordinator {
	struct local *local;
	struct view view;
	uint64_t view_term;
	struct trace trace;		/* of the last look at the table */
	struct late late;
	monotime_t leader_since, phase_since;
	uint64_t phase_index;
	monotime_t phase_seen;		/* coordinator or not; never = late */
	uint64_t seen_index;
	monotime_t current_at;		/* nothing of the log was missing */
	struct early_parts early[MEMBERS_MAX];	/* kept across elections */
};

/* Another term or role: nothing that was heard counts any more. */
void	coordinator_reset(struct coordinator *coordinator);
/* Every turn, on every agent: notes when a phase or a step has begun. */
void	coordinator_keep_time(struct coordinator *coordinator);
/* What decide() is given now; it borrows from the coordinator. */
void	coordinator_input(const struct coordinator *coordinator,
	    struct decide_input *input);

#endif
