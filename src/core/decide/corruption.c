/*
 * corruption.c - keeps corrupt pages from spreading, and remembers indexes that
 * another collation version may have damaged.
 */
#include "core/corruption.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/backup_outcome.h"
#include "core/damage.h"
#include "core/mutant.h"
#include "core/schedule.h"
#include "core/shorten.h"
#include "decide_internal.h"

/* This is twice what an agent allows the first scan of a new postmaster. */
#define SCAN_WAIT_MS 10000

bool
corruption_is_reported(const struct report *report)
{
	return report->more.integrity.pages > PAGES_SOUND;
}

const char *
corruption_why_unreadable(const struct state *state, uint32_t member_id,
    const struct report *report)
{
	if (damage_is_reported(report))
		return damage_in_short(report);
	if (corruption_is_reported(report))
		return "it has corrupt pages";
	if (collation_differs(state, member_id, report))
		return COLLATION_DIFFERS;
	return NULL;
}

int64_t
corruption_in_backup(const struct state *state, const char *node,
    const char **text)
{
	for (unsigned i = 0; repository_is_set(state, i); i++) {
		const struct repository *repository = &state->repositories[i];
		const char *found = outcome_corruption(repository);

		if (found == NULL || !outcome_finds_corrupt(state, found, node))
			continue;
		if (text != NULL)
			*text = found;
		return found == repository->walk.text ?
		    repository->walk.ended_us :
		    repository->backup.ended_us;
	}
	return 0;
}

static const struct report *
present_report(const struct state *state, const struct view *view,
    monotime_t now, const struct member *member)
{
	return member->has_data && member->phase == MEMBER_READY &&
		liveness_is_reporting(state, view, member->id, now) ?
	    &view_of(view, member->id)->report :
	    NULL;
}

static struct peer_pages
peer_of(const struct report *report, uint32_t member_id)
{
	const struct report_comparison *part = &report->more.comparison;

	for (uint32_t i = 0; i < part->count; i++)
		if (part->peers[i].member_id == member_id)
			return part->peers[i];
	return (struct peer_pages){ 0 };
}

bool
corruption_has_better(const struct report *report, uint32_t other_id)
{
	return peer_of(report, other_id).has_better;
}

/* A node whose clock is behind would never seem to have ended a read in time. */
static bool
has_read_since(const struct report *report, int64_t at_us)
{
	return report->more.integrity.verified_us >= at_us ||
	    report->more.integrity.asked_us >= at_us;
}

static bool
has_list(const struct report *report)
{
	return report != NULL && report->pg_state == PG_RUNNING &&
	    report->more.comparison.list_us != 0;
}

static bool
is_compared_with(const struct report *report, const struct report *other)
{
	return peer_of(report, other->member_id).list_us ==
	    other->more.comparison.list_us;
}

bool
corruption_may_overwrite(const struct report *primary,
    const struct report *standby)
{
	return primary->more.integrity.pages == PAGES_SOUND &&
	    (!standby->more.comparison.is_disputed ||
		RULE_OFF("disputed-standby-kept")) &&
	    (RULE_OFF("primary-proved-first") ||
		(!primary->more.integrity.is_reading &&
		    has_read_since(primary, standby->more.integrity.found_us) &&
		    has_list(standby) && is_compared_with(primary, standby)));
}

bool
corruption_is_to_compare(const struct state *state, const struct view *view,
    monotime_t now, const struct member *member)
{
	const struct report *own = present_report(state, view, now, member);

	if (!has_list(own) || own->more.integrity.is_reading ||
	    state_phase(state) != REIGN_OPEN)
		return false;
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct report *other = present_report(state, view, now,
		    &state->members[i]);

		if (other != own && has_list(other) &&
		    !is_compared_with(own, other))
			return true;
	}
	return false;
}

bool
corruption_refuses_copy(const struct state *state, const struct view *view,
    monotime_t now, uint32_t source_id, const struct member **sound)
{
	const struct hearing *source = view_of(view, source_id);

	*sound = NULL;
	if (source == NULL || !corruption_is_reported(&source->report) ||
	    state->settings.copy_corrupt_pages ||
	    RULE_OFF("corrupt-not-copied"))
		return false;
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];
		const struct report *report = present_report(state, view, now,
		    member);

		if (report != NULL &&
		    ((!corruption_is_reported(report) &&
			 !damage_is_reported(report)) ||
			(corruption_has_better(&source->report, member->id) &&
			    !RULE_OFF("last-good-page-kept"))) &&
		    report->pg_state != PG_ABSENT &&
		    report->more.copy != COPY_BROKEN &&
		    (*sound == NULL || report->receiver_streaming))
			*sound = member;
	}
	return *sound != NULL;
}

bool
corruption_read_must_wait(const struct state *state)
{
	bool is_busy = state_phase(state) != REIGN_OPEN ||
	    state->restore.step == RESTORE_MAKING ||
	    state_running_job(state, 0) != NULL;

	for (uint32_t i = 0; i < state->member_count; i++)
		is_busy |= state->members[i].reclone != 0;
	for (unsigned i = 0; repository_is_set(state, i); i++)
		is_busy |= state->repositories[i].run.backup_job !=
		    BACKUP_JOB_NONE;
	return is_busy;
}

struct page_turn
corruption_next_reader(const struct state *state, const struct view *view,
    monotime_t now, int64_t now_us, int32_t zone_s)
{
	const struct report *reports[MEMBERS_MAX];
	struct schedule schedule = { 0 };
	char text[SETTING_TEXT_MAX];
	int64_t found_us = 0, due_us;
	bool is_reading = false, is_urgent = false;
	uint32_t count = 0;

	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct report *report = present_report(state, view, now,
		    &state->members[i]);

		if (report == NULL || report->pg_state != PG_RUNNING ||
		    report->more.integrity.pages == PAGES_UNKNOWN)
			continue;
		reports[count++] = report;
		is_reading |= report->more.integrity.is_reading;
		is_urgent |= corruption_is_reported(report);
		if (report->more.integrity.found_us > found_us)
			found_us = report->more.integrity.found_us;
	}
	for (uint32_t i = 0; i < count; i++)
		if (reports[i]->more.integrity.pages == PAGES_SOUND &&
		    !reports[i]->more.integrity.is_reading &&
		    !has_read_since(reports[i], found_us))
			return (struct page_turn){ reports[i]->member_id,
				found_us, is_urgent };
	(void)schedule_parse(setting_text(setting_named("verify_schedule"),
				 &state->settings, text),
	    &schedule);
	due_us = schedule_last_us(schedule, now_us, zone_s);
	for (uint32_t i = 0; i < count && !is_reading; i++)
		if (reports[i]->more.integrity.asked_us < due_us)
			return (struct page_turn){ reports[i]->member_id,
				due_us, false };
	return (struct page_turn){ 0 };
}

/* ---- collations ---- */

bool
collation_damage_find(const struct state *state,
    struct collation_damage *damage)
{
	struct section_row row;
	char *rest;
	const bool found = section_find(&state->sections, SECTION_COLLATIONS,
	    COLLATIONS_KEY, &row);

	damage->postmaster_us = strtoll(row.value, &rest, 10);
	damage->last_file = (uint32_t)strtoul(rest, &rest, 10);
	shorten_copy(damage->node, sizeof(damage->node), rest + (*rest == ' '));
	return found;
}

/* The row gets its file number from the first primary that sorts as recorded. */
static bool
primary_sorts_otherwise(const struct state *state)
{
	struct collation_damage damage;

	return collation_damage_find(state, &damage) && damage.last_file == 0;
}

bool
collation_differs(const struct state *state, uint32_t member_id,
    const struct report *report)
{
	const struct report_integrity *own = &report->more.integrity;
	const struct reign *open = state_last_opened(state);

	if (open == NULL || open->primary_id == member_id)
		return false;
	if (report->more.sorting.epoch >= open->epoch)
		return report->more.sorting.differs;
	/* Without the primary's word, both are compared with the catalog. */
	if (primary_sorts_otherwise(state))
		return !own->sorts_otherwise && own->index_epoch != 0;
	return own->sorts_otherwise;
}

bool
collation_bars_promotion(const struct state *state, uint32_t member_id,
    const struct report *report)
{
	return collation_differs(state, member_id, report) &&
	    (report->more.integrity.sorts_otherwise ||
		!primary_sorts_otherwise(state)) &&
	    !RULE_OFF("collation-not-promoted");
}

bool
decide_awaits_collations(const struct facts *f, const struct candidate *best,
    struct trace *trace)
{
	const uint32_t id = best->member_id;
	const struct hearing *hearing = view_of(f->in->view, id);

	/* A scan that cannot even begin must not keep the cluster without writes. */
	if (best->named || !hearing->report.more.sorting.is_unchecked ||
	    monotime_is_never(hearing->running_since) ||
	    monotime_diff_ms(f->in->now, hearing->running_since) >=
		SCAN_WAIT_MS ||
	    !decide_is_reporting(f, id) || RULE_OFF("collation-awaited"))
		return false;
	trace_add(trace,
	    "-> waiting briefly: %s has just started, and checks its "
	    "collations",
	    state_name(id, f->state));
	return true;
}

/* Proposes the row, or its removal if damage is NULL. */
static bool
store_damage(const struct facts *f, struct decision *d,
    const struct collation_damage *damage, const char *event)
{
	decide_command(f, d, CMD_SECTION, "%s", event);
	d->command.u.row = (struct section_row){ .tag = SECTION_COLLATIONS,
		.key = COLLATIONS_KEY };
	if (damage != NULL)
		snprintf(d->command.u.row.value, sizeof(d->command.u.row.value),
		    "%lld %u %s", (long long)damage->postmaster_us,
		    damage->last_file, damage->node);
	return true;
}

/*
 * A postmaster keeps its libraries, so if it stops sorting otherwise, an operator
 * has refreshed the recorded versions.  A rebuilt index gets a higher file number.
 */
bool
decide_collations(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	const struct report_integrity *part;
	struct collation_damage damage;
	const bool is_known = collation_damage_find(f->state, &damage);
	bool is_same;

	(void)trace;
	if (f->primary == NULL || f->primary->report.postmaster_start_us == 0 ||
	    RULE_OFF("collation-remembered"))
		return false;
	part = &f->primary->report.more.integrity;
	is_same = damage.postmaster_us ==
	    f->primary->report.postmaster_start_us;
	if (part->sorts_otherwise) {
		damage = (struct collation_damage){
			.postmaster_us = f->primary->report.postmaster_start_us
		};
		shorten_copy(damage.node, sizeof(damage.node), f->reign->name);
		return !is_same &&
		    store_damage(f, d, &damage,
			"the primary sorts text by another collation version, "
			"which can damage indexes");
	}
	if (!is_known || part->index_epoch != f->reign->epoch)
		return false;
	if (is_same || part->last_index_file == 0 ||
	    (damage.last_file != 0 &&
		part->first_index_file > damage.last_file))
		return store_damage(f, d, NULL,
		    "the indexes on text were rebuilt, or their collation "
		    "versions refreshed");
	if (damage.last_file != 0)
		return false;
	damage.last_file = part->last_index_file;
	return store_damage(f, d, &damage, "");
}
