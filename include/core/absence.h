/*
 * absence.h - the events for nodes and majorities that were lost and came back.
 *
 * These events are only recorded; no decision depends on them.
 */
#ifndef FAILOVERD_ABSENCE_H
#define FAILOVERD_ABSENCE_H

#include "core/command.h"
#include "core/last_service.h"
#include "core/view.h"

/* ---- nodes, as the coordinator sees them ---- */

/* What this coordinator has found so far; all zero after an election. */
struct node_absences {
	uint32_t member_ids[MEMBERS_MAX];
	bool absent[MEMBERS_MAX];
};

/*
 * Finds a node that has become unreachable or reachable again, and completes the
 * command, which has its time.  A row of SECTION_ABSENCES keeps the next coordinator
 * from repeating the event.  Returns false if there is nothing to record.
 */
bool absence_next_event(struct node_absences *known, const struct state *state,
    const struct view *view, monotime_t now, struct command *command);

/* ---- the majority, as each agent sees it ---- */

struct majority_watch {
	int64_t heard_ms; /* last contact with a coordinator; 0 = never */
	bool lacked;	  /* no majority was reachable at some time since */
	bool restarted;	  /* the agent was started since */
};

/*
 * Notes contact with a coordinator at heard_ms.  Returns true, and fills in
 * *gap, if that ends a time without a majority.
 */
bool majority_watch_hear(struct majority_watch *watch,
    const struct settings *settings, int64_t heard_ms,
    struct majority_gap *gap);

#endif
