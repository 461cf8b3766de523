/*
 * control_remove.c - the command `remove`: takes a member out of the cluster
 * and keeps its data.
 */
#include <stdio.h>

#include "../control_forecast.h"
#include "../control_internal.h"
#include "core/liveness.h"
#include "net/control.h"

/*
 * Extra time allowed for removing a member.  The set of voters can change only
 * once per lease period, and only after the other members have responded.
 */
#define REMOVAL_GRACE_MS 60000
#define ARCHIVE_MS	 10000

/*
 * Waits until the node is no longer a member.  The removed node's own agent may
 * never receive that log entry, but the other members tell it that it was
 * removed.
 */
static void
watch_removal(struct request *r)
{
	const struct member *member = state_member(&r->local->state, r->job_id);
	const char *stage;
	char text[ERRMSG_MAX];

	if (member == NULL || r->local->removed) {
		r->waiting = NULL;
		request_result(r, EXIT_DONE, "node removed; its data is kept",
		    NULL, NULL);
		return;
	}
	stage = member->voter ?
	    "the node is still a voter, and will lose its vote once enough "
	    "other members respond" :
	    state_counts_on(&r->local->state, member->id, member->incarnation) ?
	    "the cluster still depends on commits that the node acknowledged" :
	    "the node is being removed now";
	snprintf(text, sizeof(text), "%s is leaving the cluster: %s",
	    member->name, stage);
	request_progress(r, text);
	if (monotime_diff_ms(r->local->now, r->waiting_since) <
	    REMOVAL_GRACE_MS + 3 * r->local->state.settings.lease_ms)
		return;
	r->waiting = NULL;
	request_result(r, EXIT_BEGUN_FAILED, text,
	    "The removal continues in the background. Run failoverctl status "
	    "to see whether it has finished.",
	    NULL);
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
		request_not_agreed(r, why);
	else if (!request_awaits_end(r))
		request_result(r, EXIT_DONE,
		    "the node is leaving the cluster; \"failoverctl status\" "
		    "shows when it has been removed",
		    NULL, json_pack("{s:i}", "leaving", (int)r->job_id));
	else
		control_await_removal(r, r->job_id);
}

/*
 * Returns the archive part of a member's report, or NULL if the member is not
 * reporting.
 */
static const struct report_archive *
archive_report_of(const struct request *r, const struct member *member)
{
	const struct view *view = &r->coordinator->view;

	if (liveness_of(&r->local->state, view, member->id, r->local->now) !=
	    LIVENESS_FRESH)
		return NULL;
	return &view_of(view, member->id)->report.more.archive;
}

/*
 * Returns true if the member may have the only copy of an overdue WAL file.
 * Sets *file to that file, or to the first overdue file if the member has not
 * searched its WAL yet.  Returns false for a member that is not reporting,
 * because its files are out of reach anyway.
 */
static bool
archive_may_need(const struct request *r, const struct member *member,
    struct wal_range *file)
{
	const struct state *state = &r->local->state;
	const struct report_archive *own = archive_report_of(r, member), *other;
	struct archive_gaps overdue;
	uint32_t i;

	archived_overdue(state, &overdue);
	if (overdue.count == 0 || own == NULL || !member->has_data ||
	    member->phase != MEMBER_READY)
		return false;
	*file = own->looked_for == archived_mark(&overdue) ?
	    own->offer :
	    overdue.list[0].wal;
	for (i = 0; i < state->member_count && file->timeline != 0; i++) {
		other = archive_report_of(r, &state->members[i]);
		if (other != NULL && other != own &&
		    !state->members[i].leaving &&
		    other->looked_for == archived_mark(&overdue) &&
		    other->offer.timeline != 0 &&
		    !wal_is_before(*file, other->offer))
			return false;
	}
	return file->timeline != 0;
}

static void
retry_removal(struct request *r)
{
	r->waiting = NULL;
	if (!request_starts_over(r))
		control_remove(r);
}

/*
 * Waits briefly for the archive before refusing the removal, because a WAL file
 * is overdue for a moment after every switchover.
 */
static void
wait_for_archive(struct request *r, const struct member *member,
    struct wal_range file)
{
	char text[ERRMSG_MAX], name[WAL_NAME_MAX];

	snprintf(text, sizeof(text),
	    "the WAL archive is missing %s, and only %s has that file",
	    wal_name(file, r->local->state.archived.segment_bytes, name),
	    member->name);
	if (monotime_is_never(r->waiting_since))
		r->waiting_since = r->local->now;
	if (monotime_diff_ms(r->local->now, r->waiting_since) < ARCHIVE_MS) {
		request_progress(r, "waiting for the last WAL to be archived");
		r->waiting = retry_removal;
		return;
	}
	request_result(r, EXIT_REFUSED, text,
	    "Run this command again when failoverctl status no longer reports "
	    "WAL missing from the archive. To accept the gap instead, first "
	    "stop failoverd on the node being removed.",
	    NULL);
}

static void
propose_removal(struct request *r, uint32_t id, const char *name)
{
	struct command command;

	request_new_command(&command, CMD_MEMBER_REMOVE);
	command.u.member_id = id;
	snprintf(command.why, sizeof(command.why),
	    "removal of %s requested by the operator", name);
	r->job_id = id;
	request_propose_checked(r, &command, removal_begun);
}

void
control_remove(struct request *r)
{
	const struct state *state = &r->local->state;
	const struct reign *reign = state_reign(state);
	const struct member *member = state_member_named(state,
	    request_text_arg(r, "node"));
	const struct dropped *dropped = state_dropped_named(state,
	    request_text_arg(r, "node"));
	struct wal_range file;
	char text[ERRMSG_MAX];

	if (member == NULL && dropped != NULL) {
		propose_removal(r, dropped->id, dropped->name);
		return;
	}
	if (member == NULL) {
		snprintf(text, sizeof(text), "\"%.64s\" is not a member",
		    request_text_arg(r, "node"));
		request_result(r, EXIT_REFUSED, text,
		    "Run failoverctl status to list the members.", NULL);
		return;
	}
	if (reign != NULL && reign->primary_id == member->id) {
		snprintf(text, sizeof(text), "%s is the primary", member->name);
		request_result(r, EXIT_REFUSED, text,
		    "Run failoverctl switchover first.", NULL);
		return;
	}
	if (member == repository_host(state, 0) ||
	    member == repository_host(state, 1)) {
		snprintf(text, sizeof(text), "%s stores the backups",
		    member->name);
		request_result(r, EXIT_REFUSED, text,
		    "First run failoverctl backup setup with another "
		    "repository, or failoverctl backup off.",
		    NULL);
		return;
	}
	if (archive_may_need(r, member, &file)) {
		wait_for_archive(r, member, file);
		return;
	}
	propose_removal(r, member->id, member->name);
}
