/*
 * reach.h - can clients reach a PostgreSQL?
 *
 * Its own agent cannot know: it asks from within.  So every agent now and then
 * looks at the PostgreSQL of another node, at the address that clients use, and
 * the coordinator puts together what they say.  What nobody knows counts for
 * nothing, nor does what an agent says that reaches nobody at all.
 *
 * An answer counts at any time, silence only while there is a primary that is
 * heard.  So under a seal, and while a failover is due, everything is as it was
 * before.
 */
#ifndef FAILOVERD_REACH_H
#define FAILOVERD_REACH_H

#include "core/state.h"
#include "core/view.h"

/* An agent looks at one of the others each time: for all together, that is
 * about so often for each PostgreSQL, however many there are.  Each look costs
 * the server a process. */
#define REACH_CALM_MS	6000	/* while all answer */
#define REACH_LOOK_MS	2000	/* until each has been looked at */
#define REACH_DOUBT_MS	500	/* ... while one has just not answered */
#define REACH_FADES_MS	40000	/* an answer; where many are looked at others
				 * have had newer ones */
#define REACH_VAIN	2	/* looks in a row that one must not answer */

/* ---- of one agent ---- */

struct reach_look {
	uint32_t member_id;	/* 0 = free */
	uint8_t reach;		/* enum reach, as it is told */
	uint8_t vain;		/* looks in a row without an answer */
	bool suspect;		/* others have a doubt: it is next */
	monotime_t vain_since;
	monotime_t at;		/* the last one */
};

struct reach_log {
	monotime_t answered;	/* the last time that any did */
	struct reach_look looks[MEMBERS_MAX];
};

/*
 * Whose port had better be looked at now, by what the coordinator hears?  One
 * that another agent does not reach, or the primary when no stream from it goes
 * on.  0: nobody's.  Its turn is next then.
 */
uint32_t reach_suspect(struct reach_log *log, const struct state *state,
	    const struct view *view, monotime_t now);
/* How long after the last look is the next one due? */
int64_t	reach_pause_ms(const struct reach_log *log);
/*
 * Whose turn is it?  One that has just not answered is asked once more as soon
 * as another one has.  0: there is nobody.  Forgets who is no member.
 */
uint32_t reach_next(struct reach_log *log, const struct state *state,
	    uint32_t self);
/*
 * answer: enum port_answer.  calm: there is a primary, and it is heard.
 * True: that changes what is told.
 */
bool	reach_note(struct reach_log *log, uint32_t member_id, uint8_t answer,
	    bool calm, monotime_t now);
void	reach_tell(const struct reach_log *log, monotime_t now,
	    struct report_more *more);

/* ---- of the coordinator ---- */

/*
 * Do clients get to that member's PostgreSQL?  False only when it refuses them,
 * or when no agent that is heard has an answer from it and one has that reaches
 * others.
 */
bool	reach_is_given(const struct state *state, const struct view *view,
	    uint32_t member_id, monotime_t now);
/* Only the port: WAL can be sent from where it answers. */
bool	reach_port_answers(const struct state *state, const struct view *view,
	    uint32_t member_id, monotime_t now);
/*
 * The same as reach_is_given() for a plan in calm times: a PostgreSQL that has
 * just been started may not have been looked at since.
 */
bool	reach_is_settled(const struct state *state, const struct view *view,
	    uint32_t member_id, monotime_t now);
/*
 * Is that port shut for everybody, and has been open?  Two nodes at least must
 * find it so: an agent that looked in vain and reaches others, and another one
 * that did or, of the primary, whose stream from it has stopped.  None that is
 * heard may have an answer.
 */
bool	reach_is_shut(const struct state *state, const struct view *view,
	    uint32_t member_id, monotime_t now);
/*
 * Have all streams from the primary stopped a moment ago, to standbys that are
 * well themselves and whose agents hear it?  It may be its port; until that is
 * known, commits had better wait for them: what it would acknowledge alone nobody
 * could take over.
 */
bool	reach_is_in_doubt(const struct state *state, const struct view *view,
	    monotime_t now);
/* Does an agent that gets no answer from lost_id get one from member_id? */
bool	reach_is_seen_instead(const struct state *state,
	    const struct view *view, uint32_t lost_id, uint32_t member_id,
	    monotime_t now);
/* Why not; "" when it is given. */
const char *reach_problem(const struct state *state, const struct view *view,
	    uint32_t member_id, monotime_t now,
	    char text[TEXT_MAX_LEN + 1]);

#endif
