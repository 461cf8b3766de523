/*
 * force_plan.h - force-quorum in a cluster with sites: whether it is allowed, and
 * on which node it runs.  Pure.
 */
#ifndef FAILOVERD_FORCE_PLAN_H
#define FAILOVERD_FORCE_PLAN_H

#include "core/command.h"
#include "core/report.h"
#include "core/state.h"

/* One surviving member's answer to force-quorum. */
struct force_answer {
	uint32_t member_id;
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
	FORCE_NO_DATA
};

struct force_plan {
	enum force_verdict verdict;
	/* the answer that forbids the command, or else that of the next primary */
	const struct force_answer *chosen;
	bool is_lost[MEMBERS_MAX]; /* by the index of each member */
	bool primary_is_lost;
	bool waits, has_rival; /* true if any member says so */
	int64_t wait_ms;
	int64_t last_heard_us; /* Unix time; 0 = not known */
	/* the most WAL that is left, and the most that the primary was heard with */
	struct position greatest, primary_heard;
	struct report_writing writing;
};

/* Returns true if the node that gave this report could become the primary. */
bool force_could_promote(const struct state *state,
    const struct report *report);
/* The plan points into the answers.  now_us is the Unix time. */
void force_plan_make(const struct state *state,
    const struct force_answer *answers, uint32_t count, int64_t now_us,
    struct force_plan *plan);
/* Fills in the command of an allowed plan, except for its time and text. */
void force_plan_command(const struct state *state,
    const struct force_plan *plan, struct command *command);

#endif
