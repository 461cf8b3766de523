/*
 * reach.h - determines whether clients can reach a node's PostgreSQL.
 *
 * The local agent cannot tell, because it connects from the same host.  Every
 * agent therefore periodically probes the PostgreSQL of another node at the
 * address that clients use, and the coordinator combines the results.  Unknown
 * results are ignored, as are those of an agent that reaches no node at all.
 *
 * An answer always counts.  A failed probe counts only while there is a primary
 * that reports.  Under a seal, or while a failover is due, failed probes
 * therefore change nothing.
 */
#ifndef FAILOVERD_REACH_H
#define FAILOVERD_REACH_H

#include "core/state.h"
#include "core/view.h"

/*
 * Intervals between an agent's probes.  Each probe goes to one other node, so
 * every PostgreSQL is probed at about this interval in a cluster of any size.
 * Each probe costs the server a process.
 */
#define REACH_CALM_MS  6000 /* while all nodes answer */
#define REACH_PROBE_MS 2000 /* until every node has been probed once */
#define REACH_DOUBT_MS 500  /* just after a node has failed to answer */
/*
 * An answer expires after this time; in a large cluster other agents have newer
 * answers by then.
 */
#define REACH_FADES_MS 40000
/* consecutive failed probes that make a node unreachable */
#define REACH_FAILURES 2

/* ---- on each agent ---- */

struct reach_probe {
	uint32_t member_id; /* the probed member; 0 = unused entry */
	uint8_t reach;	    /* enum reach, as reported */
	uint8_t vain;	    /* consecutive probes without an answer */
	/*
	 * other agents doubt that the member is reachable, so it is probed next
	 */
	bool suspect;
	monotime_t vain_since;
	monotime_t at; /* time of the last probe */
};

struct reach_log {
	monotime_t answered;	      /* last time that any node answered */
	uint32_t primary_id, last_id; /* last_id: what reach_next() returned */
	struct reach_probe looks[MEMBERS_MAX];
};

/*
 * Finds a member that the coordinator's agent should probe at once: one that
 * another agent cannot reach, one that has started since its last probe failed,
 * or the primary if all streams from it have stopped.  Schedules that member next
 * and returns its id, or returns 0.
 */
uint32_t reach_suspect(struct reach_log *log, const struct state *state,
    const struct view *view, monotime_t now);
/*
 * Must be called on every heartbeat.  A standby that lacks its replication stream
 * probes the primary next, without waiting for its turn.
 */
void reach_note_primary(struct reach_log *log, uint32_t primary_id,
    bool lacks_stream, monotime_t now);
/* Returns the time from the last probe until the next probe is due. */
int64_t reach_pause_ms(const struct reach_log *log);
/*
 * Returns the member to probe next, or 0 if there is none.  A member that has
 * just failed to answer is probed again as soon as another member has answered.
 * Also forgets nodes that are no longer members.
 */
uint32_t reach_next(struct reach_log *log, const struct state *state,
    uint32_t self);
/*
 * Records the result of a probe (enum port_answer).  calm is true if there is a
 * primary and it reports.  Returns true if the agent's report changes.
 */
bool reach_note(struct reach_log *log, uint32_t member_id, uint8_t answer,
    bool calm, monotime_t now);
void reach_fill_report(const struct reach_log *log, monotime_t now,
    struct report_more *more);

/* Returns how the member looks to the reporting node, as an enum reach. */
uint8_t reach_from(const struct report *report, uint32_t member_id);

/* ---- on the coordinator ---- */

/*
 * Returns true if clients can reach the member's PostgreSQL.  Returns false
 * only if the server refuses clients, or if no reporting agent gets an answer
 * from it while at least one of those that tried reaches other nodes.
 */
bool reach_is_given(const struct state *state, const struct view *view,
    uint32_t member_id, monotime_t now);
/*
 * Like reach_is_given(), but considers only the port, which suffices for WAL.
 */
bool reach_port_answers(const struct state *state, const struct view *view,
    uint32_t member_id, monotime_t now);
/*
 * Returns true if one node cannot reach the PostgreSQL of another, which has
 * been running for long enough to have been probed.
 */
bool reach_is_cut(const struct view *view, uint32_t from_id, uint32_t to_id);
/* Returns true if the member refuses clients while the primary does not. */
bool reach_refuses_unlike_primary(const struct state *state,
    const struct view *view, uint32_t member_id);
/*
 * Like reach_is_given(), for planned operations.  A PostgreSQL that has just
 * started counts as reachable, because it may not have been probed since.
 */
bool reach_is_settled(const struct state *state, const struct view *view,
    uint32_t member_id, monotime_t now);
/*
 * Returns true if a server has been answering its own agent for a while, but its
 * port is unreachable from everywhere else.  At least two nodes must agree.  One is an agent
 * whose probes failed and that reaches other nodes.  The other is a second
 * agent whose probes failed or, for the primary's port, a standby whose stream
 * has stopped.  No reporting agent may have an answer.
 */
bool reach_is_shut(const struct state *state, const struct view *view,
    uint32_t member_id, monotime_t now);
/*
 * Returns true if all streams from the primary have just stopped, although the
 * standbys are healthy and their agents are in contact with the primary's
 * agent.  The primary's port may be blocked.  Until that is known, commits
 * should keep waiting for the standbys, because no standby could take over
 * commits that the primary acknowledged alone.
 */
bool reach_is_in_doubt(const struct state *state, const struct view *view,
    monotime_t now);
/* Returns true if an agent that cannot reach lost_id can reach member_id. */
bool reach_is_seen_instead(const struct state *state, const struct view *view,
    uint32_t lost_id, uint32_t member_id, monotime_t now);
/* Returns the reason why clients cannot reach the member, or "" if they can. */
const char *reach_problem(const struct state *state, const struct view *view,
    uint32_t member_id, monotime_t now, char text[TEXT_MAX_LEN + 1]);

/*
 * Returns the kind of the disk that would fail the member's writes, or -1.  While
 * the primary's disk is full, a nearly full one counts too, because the same
 * writes would fill it.  Such a member is treated as unreachable for clients.
 */
int reach_full_disk(const struct state *state, const struct view *view,
    uint32_t member_id);

#endif
