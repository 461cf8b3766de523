/*
 * forecast_internal.h - the imagined cluster that the files of the forecast
 * share.
 */
#ifndef FAILOVERD_FORECAST_INTERNAL_H
#define FAILOVERD_FORECAST_INTERNAL_H

#include "core/forecast_change.h"

/* An agent that is alive after the fault. */
struct survivor {
	uint32_t member_id;
	/* The agent can store a log entry, a vote and a seal. */
	bool stores;
};

struct imagined {
	/* The input of decide(), which points to the state and view below. */
	struct decide_input in;
	struct state *state;
	struct view *view;
	const struct decide_input *real; /* what the copy was made from */
	uint32_t primary_id;		 /* the primary before the fault */
	/* end of that primary's WAL, as far as any report shows it */
	struct position primary_end;
	uint32_t survivor_count;
	struct survivor survivors[MEMBERS_MAX];
	/* These agents live, but have no link to the node that needs them. */
	struct forecast_fault cut_off;
	monotime_t began;	 /* time of the fault */
	monotime_t silent_since; /* the primary's last request for a lease */
	monotime_t clear_at;	 /* no voter is bound by that lease any more */
	/* The primary's PostgreSQL is down, and its agent can start it. */
	bool crashed;
	bool recovered; /* that PostgreSQL runs again, as a standby */
	char why_ignored[TEXT_MAX_LEN + 1]; /* of the last forecast_commit() */
};

/* The cluster once it has come to rest after a planned change. */
struct outlook {
	uint32_t missing_voters;	 /* for a majority */
	char minority[TEXT_MAX_LEN + 1]; /* the same in words */
	bool has_majority_at_once;	 /* even before any vote has moved */
	bool has_primary;
	struct sync_list list;
	bool is_remote; /* commits wait for other sites */
};

/* ---- forecast_run.c ---- */
void forecast_copy_cluster(const struct decide_input *input,
    struct imagined *cluster);
/* Elects another coordinator, unless the present one survives. */
void forecast_elect_coordinator(struct imagined *cluster);
/* Applies a command as if it were committed.  Returns true if it had effect. */
bool forecast_commit(struct imagined *cluster, const struct command *command);
/* Runs a failover up to the promotion.  Returns the chosen node, or 0. */
uint32_t forecast_next_primary(struct imagined *cluster);

/* ---- forecast_outlook.c ---- */
/*
 * With maintenance_stops, the nodes in maintenance are switched off.  Returns
 * false if the command of the change would have no effect.
 */
bool forecast_outlook(const struct decide_input *input,
    const struct change *change, bool maintenance_stops,
    struct outlook *outlook);

/* ---- forecast_agents.c ---- */
bool forecast_is_lost(const struct forecast_fault *fault, uint32_t member_id);
void forecast_add_lost(struct forecast_fault *fault, uint32_t member_id);
/* Decides who survives the fault, and changes the reports accordingly. */
void forecast_inject(struct imagined *cluster,
    const struct forecast_fault *fault);
/* Every survivor carries out its order and reports, at the imagined time. */
void forecast_hear_survivors(struct imagined *cluster);
/* Makes every surviving node report its present state at the simulated time. */
void forecast_keep_survivors(struct imagined *cluster);
/* Returns true if the member survives the fault and can take part in it. */
bool forecast_takes_part(const struct imagined *cluster, uint32_t member_id);
/* Returns true if the member takes part now, before the fault. */
bool forecast_is_present(const struct imagined *cluster, uint32_t member_id);
/*
 * Counts the voters that can still take part in a decision, and have a link to
 * the member.  With a member_id of 0, links do not matter.
 */
uint32_t forecast_voters_left(const struct imagined *cluster,
    uint32_t member_id);
/*
 * Leaves only the survivors that have a link to the member.  No agent forwards
 * a vote, a report or a request for the lease.
 */
void forecast_keep_linked(struct imagined *cluster, uint32_t member_id);

/* ---- forecast_reason.c ---- */
/* Sets the obstacle of the forecast, and puts the obstacle into words. */
void forecast_give_reason(const struct imagined *cluster, uint8_t obstacle,
    struct forecast *forecast);
/* Says how many voters are left, and names the missing ones. */
void forecast_describe_minority(const struct imagined *cluster, char *text,
    size_t size);
/* Adds a line for each member that does not count in the promotion. */
void forecast_trace_absent(const struct imagined *cluster, struct trace *trace);

#endif
