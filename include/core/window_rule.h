/*
 * window_rule.h - what the coordinator does next in a maintenance window, and
 * whose turn it is to be worked on.  Pure.
 *
 * What is due follows from the reports.  The rest is one row of SECTION_WINDOW, so
 * that any coordinator goes on with a round.
 */
#ifndef FAILOVERD_WINDOW_RULE_H
#define FAILOVERD_WINDOW_RULE_H

#include "core/decide.h"
#include "core/window.h"

/* A new agent or coordinator hears of every request for a turn in this time. */
#define WINDOW_SETTLE_MS 5000

enum window_step_kind {
	WINDOW_AGENT,	 /* agent-restart */
	WINDOW_TURN,	 /* The host may put its node into maintenance. */
	WINDOW_RESTART,	 /* of PostgreSQL on one node */
	WINDOW_SETTINGS, /* restart --rolling --pending */
	WINDOW_DRILL,	 /* a switchover */
	WINDOW_CHECKSUMS /* is no part of the round; see checksum_rule.h */
};

struct window_step {
	uint8_t kind;	    /* enum window_step_kind */
	bool is_now;	    /* a turn that does not wait for the window */
	bool is_skipped;    /* a turn that is not asked for, or not allowed */
	uint32_t member_id; /* For settings and a drill, it is the primary. */
};

/* A row of SECTION_WINDOW stores this; window_rule.c has its format. */
struct window_record {
	/* The last round: its window, and the state when it began. */
	int64_t opens_s, epoch, first_job_id;
	/* The turn that has not ended; member_id 0 = there is none. */
	struct window_turn {
		int64_t member_id, ticket, boot, until_s;
		int64_t is_now, ends_with_boot, is_taken, is_done;
	} turn;
	struct window_node {
		int64_t windows; /* that have opened while a patch was due */
		int64_t tries;	 /* in this round: two bits for each kind */
	} nodes[MEMBERS_MAX];	 /* as in state->members */
	/* The last turn whose work has failed. */
	int64_t failed_member_id, failed_ticket;
	struct {
		int64_t of_all;	       /* see checksum_state_of_all() */
		int64_t announced_s;   /* when the switchover was announced */
		int64_t step, begun_s; /* the last step */
	} checksums;
	char stopped[TEXT_MAX_LEN + 1]; /* why the round has stopped, or "" */
};

struct window_facts {
	struct window_times times;
	bool primary_is_refused; /* Its turn has just failed the dry run. */
};

#define WINDOW_STEPS_MAX (3 * MEMBERS_MAX + 2)

struct window_move {
	/*
	 * The entry to propose, unless its type is CMD_NONE.  With a step, the
	 * cluster must be healthy and the step's dry run must succeed first, and
	 * the step follows the entry.
	 */
	struct command command;
	bool has_step;
	struct window_step step;
	/* Why the next step does not begin, or "". */
	char held[TEXT_MAX_LEN + 1];
};

void window_read_record(const struct state *state,
    struct window_record *record);

/* Returns a part that is all zero for a member that has not reported. */
const struct report_window *window_report(const struct view *view,
    uint32_t member_id);
/* Returns true if the member reports an old program, or the need to reboot. */
bool window_patch_is_due(const struct view *view, uint32_t member_id);
/* Lists the steps that are left for the open or next window, in their order. */
unsigned window_plan(const struct decide_input *input,
    const struct window_facts *facts,
    struct window_step steps[WINDOW_STEPS_MAX]);
/* Writes a step as in "restart the agent of n2", and returns text. */
char *window_step_text(const struct decide_input *input,
    struct window_step step, char text[TEXT_MAX_LEN + 1]);
/* Returns true, with the reason, if the step must not begin now. */
bool window_holds(const struct decide_input *input, struct window_step step,
    char why[TEXT_MAX_LEN + 1]);
/* All entries of the log must have been applied.  Needs input->scratch. */
void window_decide(const struct decide_input *input,
    const struct window_facts *facts, struct window_move *move);

#endif
