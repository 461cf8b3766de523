/*
 * decide_logical.c - what logical replication means for a failover.
 *
 * These rules only choose among nodes that have every acknowledged commit.
 */
#include <string.h>

#include "core/damage.h"
#include "core/mutant.h"
#include "decide_internal.h"

/* Returns what a standby reports, or NULL if it would not be promoted. */
static const struct report_slots *
slots_of(const struct facts *f, const struct member *member)
{
	const struct hearing *hearing = view_of(f->in->view, member->id);

	if (hearing == NULL || hearing->report.pg_state != PG_RUNNING ||
	    hearing->report.pg_role != PG_ROLE_STANDBY ||
	    member->phase != MEMBER_READY || member->no_failover ||
	    member->apply_delay_ms != 0 || member->maintenance_us != 0 ||
	    !decide_is_reporting(f, member->id))
		return NULL;
	if (member->id == f->reign->primary_id &&
	    decide_why_not_promoted(f, member) != NULL)
		return NULL;
	return &hearing->report.more.slots;
}

bool
decide_slot_is_at_risk(const struct facts *f)
{
	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];
		const struct report_slots *slots = member->id !=
			f->reign->primary_id ?
		    slots_of(f, member) :
		    NULL;

		if (slots != NULL && slots->lacking > 0)
			return true;
	}
	return false;
}

/* A standby that has not heard of a slot could not even report its loss. */
static bool
is_better(const struct report_slots *a, const struct report_slots *b)
{
	return a->kept != b->kept ? a->kept > b->kept : a->lacking > b->lacking;
}

/* This runs for every candidate, so each report is looked up only once. */
bool
decide_lacks_more_slots(const struct facts *f, const struct member *member)
{
	const struct member *members = f->state->members;
	const uint32_t count = f->state->member_count;
	const struct report_slots *slots[MEMBERS_MAX];

	for (uint32_t i = 0; i < count; i++)
		slots[i] = slots_of(f, &members[i]);
	for (uint32_t i = 0; i < count; i++) {
		if (slots[i] == NULL ||
		    (member != NULL && member->id != members[i].id))
			continue;
		for (uint32_t j = 0; j < count; j++)
			if (slots[j] != NULL && is_better(slots[j], slots[i]) &&
			    strcmp(members[j].site, members[i].site) == 0)
				return !RULE_OFF("slots-first");
	}
	return false;
}

static bool
can_restart(const struct report *report)
{
	return space_takes_wal(&report->space[SPACE_WAL], report->wal_needed) &&
	    !damage_is_reported(report) &&
	    report->more.wal_state.fault == WAL_FAULT_NONE;
}

bool
decide_restarts_after_crash(const struct facts *f)
{
	const int64_t on_crash = f->state->settings.on_crash;

	if (on_crash != ON_CRASH_AUTO)
		return on_crash == ON_CRASH_RESTART;
	return decide_slot_is_at_risk(f) && f->primary != NULL &&
	    can_restart(&f->primary->report) && !RULE_OFF("crash-keeps-slots");
}

/* A standby reads the same catalogs, and still reports when the primary is lost. */
bool
decide_some_commits_do_not_wait(const struct decide_input *in)
{
	for (uint32_t i = 0; i < in->state->member_count; i++) {
		const uint32_t id = in->state->members[i].id;
		const struct hearing *hearing = view_of(in->view, id);

		if (hearing != NULL &&
		    hearing->report.more.commits.some_do_not_wait &&
		    (id == state_reign(in->state)->primary_id ||
			liveness_is_reporting(in->state, in->view, id,
			    in->now)))
			return !RULE_OFF("commits-do-not-wait");
	}
	return false;
}

bool
decide_risks_unawaited(const struct facts *f)
{
	struct sealed_node q[MEMBERS_MAX];
	const uint32_t count = decide_collect_sealed(f, false, q);

	/* A crash also loses what such a commit had not written yet. */
	return decide_some_commits_do_not_wait(f->in) &&
	    !cause_replaces_database(f->state->sealing.cause) &&
	    f->state->sealing.cause != CAUSE_SWITCHOVER &&
	    (f->crashed || !decide_has_last_open_primary(f, q, count));
}
