/*
 * copies.c - decides which data directories may be overwritten now.
 *
 * Until a former primary is rewound, it has the commits that it acknowledged
 * and can prove so.  While too few standbys keep up with the current primary,
 * nodes are therefore rewound or cloned one at a time.  If the source is lost
 * meanwhile, a node remains that can take over.
 */
#include "core/copies.h"

#include <stdio.h>

#include "core/liveness.h"
#include "core/mutant.h"
#include "core/rejoin.h"

static const struct walsender *
walsender_of(const struct hearing *sender, const struct member *member)
{
	uint32_t i;

	for (i = 0; sender != NULL && i < sender->report.walsender_count; i++)
		if (sender->report.walsenders[i].member_id == member->id &&
		    sender->report.walsenders[i].incarnation ==
			member->incarnation)
			return &sender->report.walsenders[i];
	return NULL;
}

static bool
answers(const struct state *state, const struct view *view,
    const struct member *member, monotime_t now)
{
	return member->has_data && member->phase == MEMBER_READY &&
	    liveness_is_reporting(state, view, member->id, now);
}

bool
copies_is_current(const struct state *state, const struct view *view,
    const struct member *member, monotime_t now)
{
	const struct reign *reign = state_reign(state);
	const struct hearing *hearing = view_of(view, member->id);
	const struct walsender *ws;

	if (reign == NULL || member->id == reign->primary_id ||
	    !answers(state, view, member, now) ||
	    hearing->report.incarnation != member->incarnation ||
	    hearing->report.pg_state != PG_RUNNING ||
	    !hearing->report.receiver_streaming)
		return false;
	ws = walsender_of(view_of(view, reign->primary_id), member);
	if (ws != NULL)
		return ws->streaming &&
		    (monotime_is_never(hearing->stalled_since) ||
			monotime_diff_ms(now, hearing->stalled_since) <
			    state->settings.sync_leave_ms);
	/*
	 * The primary does not see cascading standbys, so ask their upstream.
	 */
	ws = walsender_of(view_of(view, hearing->report.upstream_id), member);
	return ws != NULL && ws->streaming;
}

int
copies_count(const struct state *state, const struct view *view, monotime_t now)
{
	const struct reign *reign = state_reign(state);
	const struct member *member = reign != NULL ?
	    state_member(state, reign->primary_id) :
	    NULL;
	uint32_t i;
	int count = 1;

	if (member == NULL || state_phase(state) != REIGN_OPEN ||
	    !answers(state, view, member, now) ||
	    view_of(view, member->id)->report.pg_role != PG_ROLE_PRIMARY)
		return -1;
	for (i = 0; i < state->member_count; i++)
		count += copies_is_current(state, view, &state->members[i],
		    now);
	return count;
}

/* Returns true if the node's data could still be started during a rewind. */
static bool
stays_usable(const struct report *report)
{
	return (report->more.copy == COPY_WHOLE ||
		   report->more.copy == COPY_KEPT) &&
	    !RULE_OFF("rewound-whole");
}

/*
 * Returns true if the member's data are being overwritten: from the log entry
 * that allows it until the rewound server runs or the new clone streams.  A
 * failure lets the next member proceed, as does a clone that never starts, for
 * example for lack of disk space.
 */
static bool
is_overwritten(const struct state *state, const struct member *member,
    const struct hearing *hearing, monotime_t now)
{
	const struct report *report = &hearing->report;

	if (member->reclone != 0)
		return report->cloned != member->reclone &&
		    report->more.copy != COPY_KEPT &&
		    report->order_result != ORDER_FAILED &&
		    (report->more.copy != COPY_WHOLE ||
			monotime_diff_ms(now, hearing->unhealthy_since) <
			    state->settings.clone_timeout_ms);
	return report->plan == REJOIN_REWIND &&
	    report->pg_state != PG_RUNNING && !stays_usable(report) &&
	    !state_counts_on(state, member->id, member->incarnation);
}

/*
 * Returns true if enough other standbys are up to date for the cluster to
 * survive the loss of the primary without this member.
 */
static bool
can_be_spared(const struct state *state, const struct view *view,
    const struct member *member, monotime_t now)
{
	uint32_t i, current = 0;

	for (i = 0; i < state->member_count; i++)
		current += state->members[i].id != member->id &&
		    copies_is_current(state, view, &state->members[i], now);
	return current >= (state->settings.durability == DURABILITY_ASYNC ?
				  1 :
				  state->settings.sync_standbys);
}

/*
 * Returns true if the member's WAL has diverged and its rewind has not been
 * allowed yet.  While the member stops for the rewind, it does not report on
 * its WAL.
 */
static bool
is_to_be_rewound(const struct state *state, const struct member *member,
    const struct hearing *hearing, monotime_t now)
{
	bool is_stopping = !monotime_is_never(hearing->diverged.at) &&
	    monotime_diff_ms(now, hearing->diverged.at) <
		state->settings.detect_ms &&
	    !RULE_OFF("stopping-keeps-turn");

	return (hearing->report.plan == REJOIN_REWIND || is_stopping) &&
	    member->reclone == 0 &&
	    hearing->report.incarnation == member->incarnation &&
	    state_counts_on(state, member->id, member->incarnation);
}

/* Returns the end of a diverged member's WAL as an epoch and an LSN. */
static struct position
end_of(const struct state *state, const struct hearing *hearing)
{
	struct position end;

	end.epoch = rejoin_epoch(state, hearing->diverged.timeline,
	    hearing->diverged.begin);
	end.lsn = hearing->diverged.end;
	return end;
}

/*
 * Returns true if `other` is to be rewound first.  The node with less WAL goes
 * first, because the node with more could take over meanwhile.
 */
static bool
comes_first(const struct state *state, const struct hearing *other,
    const struct hearing *hearing)
{
	int order = position_compare(end_of(state, other),
	    end_of(state, hearing));

	return (order < 0 ||
		   (order == 0 && other->member_id < hearing->member_id)) &&
	    !RULE_OFF("least-rewound-first");
}

/*
 * Returns true if a new coordinator may still get the member's first report.
 * Every running member reports within `detect` of an election.  One that is
 * stopping does not report on its WAL for a moment.
 */
static bool
may_still_report(const struct state *state, const struct view *view,
    const struct member *member, monotime_t now)
{
	const struct hearing *hearing = view_of(view, member->id);

	return member->has_data && member->phase == MEMBER_READY &&
	    (hearing == NULL ||
		(hearing->report.plan == REJOIN_WAIT &&
		    hearing->report.pg_state != PG_RUNNING &&
		    !RULE_OFF("stopping-keeps-turn"))) &&
	    monotime_diff_ms(now, view->since) < state->settings.detect_ms;
}

/* Returns true, with the reason in text, if member has to wait for other. */
static bool
waits_for(const struct state *state, const struct view *view,
    const struct member *member, const struct member *other, monotime_t now,
    char text[COPIES_TEXT_MAX])
{
	const struct hearing *hearing = view_of(view, member->id);
	const struct hearing *others = view_of(view, other->id);

	if (may_still_report(state, view, other, now)) {
		snprintf(text, COPIES_TEXT_MAX, "%s has not reported yet",
		    other->name);
		return true;
	}
	if (!answers(state, view, other, now))
		return false;
	if (is_overwritten(state, other, others, now))
		snprintf(text, COPIES_TEXT_MAX,
		    "%s is being %s, and too few other standbys are up to date",
		    other->name,
		    other->reclone != 0 ? "cloned again" : "rewound");
	else if (hearing != NULL &&
	    is_to_be_rewound(state, member, hearing, now) &&
	    is_to_be_rewound(state, other, others, now) &&
	    comes_first(state, others, hearing))
		snprintf(text, COPIES_TEXT_MAX,
		    "%s has less WAL and will be rewound first", other->name);
	else
		return false;
	return true;
}

static const char *
hold(const struct state *state, const struct view *view,
    const struct member *member, monotime_t now, char text[COPIES_TEXT_MAX])
{
	const struct reign *reign = state_reign(state);
	uint32_t i;

	text[0] = '\0';
	if (RULE_OFF("copies-spared") || reign == NULL ||
	    can_be_spared(state, view, member, now))
		return text;
	for (i = 0; i < state->member_count; i++) {
		const struct member *other = &state->members[i];

		if (other->id != member->id && other->id != reign->primary_id &&
		    waits_for(state, view, member, other, now, text))
			break;
	}
	return text;
}

const char *
copies_hold_rewind(const struct state *state, const struct view *view,
    const struct member *member, monotime_t now, char text[COPIES_TEXT_MAX])
{
	const struct hearing *hearing = view_of(view, member->id);

	text[0] = '\0';
	return hearing != NULL && stays_usable(&hearing->report) ?
	    text :
	    hold(state, view, member, now, text);
}

const char *
copies_hold_copy(const struct state *state, const struct view *view,
    const struct member *member, monotime_t now, char text[COPIES_TEXT_MAX])
{
	const struct hearing *hearing = view_of(view, member->id);

	text[0] = '\0';
	/* A node without usable data has nothing to lose, and need not wait. */
	return hearing != NULL &&
		(hearing->report.system_identifier == 0 ||
		    hearing->report.more.copy == COPY_BROKEN) ?
	    text :
	    hold(state, view, member, now, text);
}
