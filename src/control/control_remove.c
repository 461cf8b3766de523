/*
 * control_remove.c - the command `remove`: a member leaves, and keeps its data.
 */
#include <stdio.h>

#include "control.h"
#include "control_internal.h"
#include "liveness.h"

/* Voters change a lease apart, and the others must have answered. */
#define REMOVAL_GRACE_MS	60000

/*
 * Until it is no member any more.  The agent of that very node may never hear
 * of it, but is told so by the others.
 */
static void
watch_removal(struct request *r)
{
	const struct member *member = state_member(&r->local->state, r->job_id);
	const char *stage;
	char text[ERRMSG_MAX];

	if (member == NULL || r->local->removed) {
		r->waiting = NULL;
		request_result(r, EXIT_DONE, "removed; its data are kept",
		    NULL, NULL);
		return;
	}
	stage = member->voter ? "it has a vote still, which is taken when "
	    "enough of the others answer" : state_counts_on(&r->local->state,
	    member->id, member->incarnation) ? "what it has acknowledged is "
	    "counted on still" : "it is taken out now";
	snprintf(text, sizeof(text), "%s is leaving: %s", member->name,
	    stage);
	request_progress(r, text);
	if (monotime_diff_ms(r->local->now, r->waiting_since) <
	    REMOVAL_GRACE_MS + 3 * r->local->state.settings.lease_ms)
		return;
	r->waiting = NULL;
	request_result(r, EXIT_BEGUN_FAILED, text, "It goes as soon as that "
	    "is over; run failoverctl status to see whether it has.", NULL);
}

void
control_await_removal(struct request *r, uint32_t member_id)
{
	r->job_id = member_id;
	r->waiting = watch_removal;
	r->waiting_since = r->local->now;
}

static void
removal_begun(void *arg, bool effect, const char *why)
{
	struct request *r = arg;

	if (request_release(r))
		return;
	if (!effect)
		request_result(r, EXIT_REFUSED, why, NULL, NULL);
	else if (!request_awaits_end(r))
		request_result(r, EXIT_DONE, "it is leaving; \"failoverctl "
		    "status\" shows when it has gone", NULL,
		    json_pack("{s:i}", "leaving", (int)r->job_id));
	else
		control_await_removal(r, r->job_id);
}

/* The first overdue file that it has, if it answers; else timeline 0. */
static struct wal_range
offer_of(const struct request *r, const struct member *member)
{
	const struct view *view = &r->coordinator->view;

	if (liveness_of(&r->local->state, view, member->id, r->local->now) !=
	    LIVENESS_FRESH)
		return (struct wal_range){ 0 };
	return view_of(view, member->id)->report.more.archive.offer;
}

/* A node that is gone already is beyond that. */
static bool
refuse_for_archive(struct request *r, const struct member *member)
{
	const struct state *state = &r->local->state;
	const struct wal_range offer = offer_of(r, member);
	char text[ERRMSG_MAX], name[WAL_NAME_MAX];
	struct wal_range other;
	uint32_t i;

	if (offer.timeline == 0)
		return false;
	for (i = 0; i < state->member_count; i++) {
		other = offer_of(r, &state->members[i]);
		if (&state->members[i] != member && other.timeline != 0 &&
		    !state->members[i].leaving && !wal_is_before(offer, other))
			return false;
	}
	snprintf(text, sizeof(text), "the archive lacks %s, and only %s has it",
	    wal_name(offer, state->archived.segment_bytes, name), member->name);
	request_result(r, EXIT_REFUSED, text, "Run this again when failoverctl "
	    "status no longer says that the archive lacks WAL. To accept the "
	    "hole, stop failoverd on that node first.", NULL);
	return true;
}

void
control_remove(struct request *r)
{
	const struct state *state = &r->local->state;
	const struct reign *reign = state_reign(state);
	const struct member *member = state_member_named(state,
	    request_text_arg(r, "node"));
	struct command command;
	char text[ERRMSG_MAX];

	if (member == NULL) {
		snprintf(text, sizeof(text), "\"%.64s\" is not a member",
		    request_text_arg(r, "node"));
		request_result(r, EXIT_REFUSED, text,
		    "Run failoverctl status to see the names.", NULL);
		return;
	}
	if (reign != NULL && reign->primary_id == member->id) {
		snprintf(text, sizeof(text), "%s is the primary",
		    member->name);
		request_result(r, EXIT_REFUSED, text, "Run failoverctl "
		    "switchover first.", NULL);
		return;
	}
	if (refuse_for_archive(r, member))
		return;
	request_new_command(&command, CMD_MEMBER_REMOVE);
	command.u.member_id = member->id;
	snprintf(command.why, sizeof(command.why), "%s is to be removed, by "
	    "order of the operator", member->name);
	r->job_id = member->id;
	r->pending++;
	raftio_propose(r->local->raftio, &command, removal_begun, r);
}
