/*
 * decide.h - what the coordinator wants next, and why.
 *
 * Pure: agreed state, soft view and time in; at most one command or action
 * out, with the trace of facts and verdict.  Called every beat and whenever
 * something was heard; whatever it wants is proposed, never done.
 */
#ifndef FAILOVERD_DECIDE_H
#define FAILOVERD_DECIDE_H

#include "core/command.h"
#include "core/monotime.h"
#include "core/state.h"
#include "core/trace.h"
#include "core/view.h"

enum decision_action {
	DECIDE_NOTHING,
	DECIDE_PROPOSE,		/* command */
	DECIDE_ADD_LEARNER,	/* member_id */
	DECIDE_PROMOTE_VOTER,	/* member_id */
	DECIDE_DEMOTE_VOTER,	/* member_id */
	DECIDE_REMOVE_SERVER,	/* member_id */
	DECIDE_TRANSFER		/* member_id: coordinator moves there */
};

#define UNAWAITED_COMMITS "commits that do not wait for a standby " \
	"(synchronous_commit or cancelled_commits)"

/* What keeps a standby from taking over from a failed primary. */
enum obstacle {
	OBSTACLE_NONE,
	OBSTACLE_PAUSED,
	OBSTACLE_ON_CRASH,	/* the setting asks for a restart */
	OBSTACLE_NO_CANDIDATE,	/* no standby is eligible */
	OBSTACLE_UNPROVEN,	/* an acknowledged commit could be lost */
	OBSTACLE_LAG,		/* async: further behind than max_lag_bytes */
	OBSTACLE_NO_FETCH,	/* the best standby cannot get all the WAL */
	/* Only a forecast finds these two. */
	OBSTACLE_NO_MAJORITY,
	OBSTACLE_NO_STANDBY,
	OBSTACLE_COUNT
};

struct forecast_scratch;

struct decide_input {
	const struct state *state;
	const struct view *view;
	const struct raft_config *config;	/* of the consensus */
	uint32_t self;
	monotime_t now;
	monotime_t leader_since;
	uint64_t leader_index;	/* where its term begins in the log */
	monotime_t phase_since;	/* this coordinator has seen the present
				 * seal, promotion or opening since then */
	monotime_t phase_seen;	/* this node has applied its entry then; never
				 * = it was not there, or came late */
	monotime_t config_since;	/* the present voters are agreed on */
	bool late;		/* a turn came far too late just now ... */
	bool often_late;	/* ... and does time and again (scheduling_stall.h) */
	bool site_waits;	/* for another site; see site_wait.h */
	struct position acknowledged;	/* the next primary must have reached
					 * it; 0 = not known */
	int64_t time_us;	/* wall clock, for stamps and schedules */
	int32_t zone_s;		/* how far this host's is ahead of Greenwich */
	/* For forecast_run(), which decide() uses in an observed cluster. */
	struct forecast_scratch *scratch;
	const struct raft *raft;	/* NULL = whoever reports can vote */
};

struct decision {
	uint8_t action;
	uint8_t obstacle;	/* enum obstacle, if a failover is held up */
	uint32_t member_id;
	struct command command;
};

void	decide(const struct decide_input *input, struct decision *decision,
	    struct trace *trace);

/*
 * May a failover (named_id, or 0 for the best) succeed if the seal were
 * proposed now?  This previews an operator's order; forecast_run() says what
 * the cluster would do by itself.  Returns the best candidate's id or 0; the
 * trace says why, and its last line what is lost if only accept_data_loss
 * allows it.
 */
uint32_t decide_dry_run(const struct decide_input *input, uint32_t named_id,
	    bool accept_data_loss, struct trace *trace);

/*
 * The standby that a switchover goes to when none was named: of those that
 * stream and may lead, the one that has received most; one whose replay is
 * paused only where there is no other, and one that clients cannot reach last.
 * 0: there is none.
 */
uint32_t decide_successor(const struct decide_input *input);
/* The same, but 0 if that standby refuses clients while the primary does not. */
uint32_t decide_planned_successor(const struct decide_input *input);

/*
 * Who could take over at once from a primary that has stopped cleanly, because
 * it has all of its WAL, up to end.  0: nobody.
 */
uint32_t decide_heir(const struct decide_input *input, lsn_t end);

/* Are there too few others to acknowledge commits while a standby restarts? */
bool	decide_is_alone(const struct state *state);

/* Returns how many voters the cluster should have.  Sites must be in effect. */
uint32_t decide_voters_for_sites(const struct decide_input *input);

/* The table itself, for `failoverd -D rules` and the tests. */
struct decide_row {
	uint32_t phases;	/* 1 << enum reign_phase, or'ed */
	const char *what;	/* "fact -> what is then wanted" */
};
uint32_t decide_row_count(void);
struct decide_row decide_row(uint32_t number);

#endif
