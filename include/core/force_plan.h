/*
 * force_plan.h - whether force-quorum is allowed, on which node it runs, and what
 * it gives up.  Pure.
 */
#ifndef FAILOVERD_FORCE_PLAN_H
#define FAILOVERD_FORCE_PLAN_H

#include "core/command.h"
#include "core/report.h"
#include "core/state.h"

/* One surviving member's answer to force-quorum. */
struct force_answer {
	uint32_t member_id;
	/* the generation of its state, and the member that began that one */
	uint64_t generation;
	uint32_t forced_by;
	uint64_t superseded_by; /* a later generation; 0 = it knows of none */
	bool lacks_majority;	/* by its log, where a lost ID may still vote */
	bool hears_successor;	/* a member of that one can go on */
	int64_t unsure_ms;	/* such a member may yet connect for so long */
	bool has_unknown_timeline;
	bool has_copy; /* its data directory could be started */
	struct position position;
	bool hears_coordinator;
	bool primary_answers; /* at the primary's PostgreSQL port */
	bool waits;	      /* see site_wait.h */
	bool has_rival;	      /* another site was forced as well */
	/* the primary's position at the last contact, and its rate until then */
	struct position primary_heard;
	struct report_writing writing;
	int64_t replay_time_us; /* of the last replayed commit; 0 = not known */
	int64_t running_ms;	/* since its agent started */
	/* by the index of each member: time since its last message; -1 = none */
	int64_t silence_ms[MEMBERS_MAX];
};

enum force_verdict {
	FORCE_ALLOWED,
	FORCE_TOO_EARLY, /* allowed after wait_ms */
	FORCE_HAS_COORDINATOR,
	FORCE_HAS_MAJORITY,
	FORCE_PRIMARY_ANSWERS,
	FORCE_NO_DATA,
	FORCE_HAS_SUCCESSOR, /* it must be run in the later generation */
	FORCE_NO_STATE	     /* the node is not a member, or cannot tell */
};

struct force_plan {
	enum force_verdict verdict;
	/* the answer that forbids the command, or else that of the next primary */
	const struct force_answer *chosen;
	bool is_lost[MEMBERS_MAX]; /* by the index of each member */
	bool primary_is_lost;
	bool drops_others; /* the chosen node becomes the only member */
	/* members that have answered, but whose WAL is of no known epoch */
	bool has_unknown_timeline[MEMBERS_MAX];
	uint64_t superseded_by; /* the latest that any member has heard of */
	bool waits, has_rival;	/* true if any member says so */
	int64_t wait_ms;
	int64_t last_heard_us; /* Unix time; 0 = not known */
	/* the most WAL that is left, and the most that the primary was heard with */
	struct position greatest, primary_heard;
	struct report_writing writing;
};

/* Returns true if the node is on a timeline that is not in the state. */
bool force_timeline_is_unknown(const struct state *state,
    const struct report *report);
/* Returns true if the node that gave this report could become the primary. */
bool force_could_promote(const struct state *state,
    const struct report *report);
/* The plan points into the answers.  now_us is the Unix time. */
void force_plan_make(const struct state *state,
    const struct force_answer *answers, uint32_t count, int64_t now_us,
    struct force_plan *plan);
/*
 * The same for a node that goes on alone: one without a site, or the last way back
 * from a major upgrade.
 */
void force_plan_alone(const struct state *state, const struct force_answer *own,
    bool has_majority, struct force_plan *plan);
/* Returns the first epoch of which the survivors have nothing, or NULL. */
const struct reign *force_plan_missing_epoch(const struct state *state,
    const struct force_plan *plan);
/* Returns true if the lost nodes, once off, could start a primary on their own. */
bool force_plan_lost_could_resume(const struct state *state,
    const struct force_plan *plan);
/* Fills in the command of an allowed plan, except for its time and text. */
void force_plan_command(const struct state *state,
    const struct force_plan *plan, struct command *command);

#endif
