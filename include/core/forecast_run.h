/*
 * forecast_run.h - what would happen if the primary failed now, and how soon.
 *
 * The forecast has no rules of its own.  It injects a fault into a copy of the
 * state and the view, and runs decide() and state_apply() on that copy.  Only
 * the answers of the agents are imitated.  Pure, and of no influence on a
 * failover.
 */
#ifndef FAILOVERD_FORECAST_RUN_H
#define FAILOVERD_FORECAST_RUN_H

#include <stdint.h>

#include "core/decide.h"

/* The copy that a forecast works on, which is too large for a stack. */
struct forecast_scratch {
	struct state state;
	struct view view;
	struct trace trace;
};

/* All zero: nothing fails that has not failed already. */
struct forecast_fault {
	/* PostgreSQL on the primary exits, and its agent lives on */
	bool crash;
	/* members whose hosts fall silent, all at the same moment */
	uint32_t lost_count;
	uint32_t lost[MEMBERS_MAX];
};

enum forecast_outcome {
	FORECAST_NO_FAILOVER,
	FORECAST_RESTART, /* the same node becomes the primary again */
	FORECAST_FAILOVER
};

struct forecast {
	uint8_t outcome;    /* enum forecast_outcome */
	uint32_t member_id; /* the next primary; 0 = there is none */
	/* The promotion has to wait for the crashed primary to recover. */
	bool needs_recovery;
	/* Too few standbys would be left to acknowledge a commit. */
	bool commits_wait;
	/* A new coordinator has not heard from every member yet. */
	bool incomplete;
	/* Why no standby takes over, or why not without that recovery. */
	uint8_t obstacle;	       /* enum obstacle */
	char reason[TEXT_MAX_LEN + 1]; /* the same, to follow "because" */
	uint64_t backlog_bytes; /* to be replayed first; 0 = hardly any */
	/* for timeouts and that replay; MS_UNKNOWN = its speed is not known */
	uint32_t waited_ms;
	uint32_t in_ms; /* to the first commit; MS_UNKNOWN = not measured */
	uint64_t lost_bytes;  /* as of the last reports, or BYTES_UNKNOWN */
	bool risks_unawaited; /* What is at risk are UNAWAITED_COMMITS. */
};

/*
 * Needs input->scratch.  An observed cluster is treated as if all its nodes
 * were adopted.  The trace, which may be NULL, receives the last evaluation.
 */
void forecast_run(const struct decide_input *input,
    const struct forecast_fault *fault, struct forecast *forecast,
    struct trace *trace);
/* forecast_run() for the two faults of the primary alone. */
void forecast_crash(const struct decide_input *input, struct forecast *forecast,
    struct trace *trace);
void forecast_host_lost(const struct decide_input *input,
    struct forecast *forecast, struct trace *trace);

/* The forecast for commits if some hosts are lost but the primary survives. */
struct forecast_commits {
	bool has_majority;     /* without one, the primary stops */
	uint32_t wait_ms;      /* how long commits wait for a new list */
	struct sync_list list; /* the synchronous standbys afterwards */
};

/* Needs input->scratch, and a healthy primary that is not among the lost. */
void forecast_others_lost(const struct decide_input *input,
    const struct forecast_fault *fault, struct forecast_commits *forecast);

#endif
