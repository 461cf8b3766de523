/*
 * decide_remedy.c - orders the next remedy for a server that does not do its job.
 *
 * A remedy must never make commits wait that now succeed, nor be repeated while
 * the previous one has not helped.  A clone is only asked for here; whether the
 * data may be overwritten is judged as for every other clone.
 */
#include "core/decide_remedy.h"

#include <stdio.h>

#include "core/mutant.h"
#include "core/primary_health.h"
#include "core/rejoin.h"
#include "core/tags.h"
#include "decide_internal.h"

static struct remedy_order
last_order(const struct facts *f, uint32_t member_id,
    char key[SECTION_KEY_MAX + 1])
{
	const struct remedy_order order = remedy_recall(f->state, member_id,
	    key);

	return order.until_us > f->in->time_us ? order :
						 (struct remedy_order){ 0 };
}

static const struct report *
fresh_report(const struct facts *f, uint32_t member_id)
{
	return decide_is_fresh(f, member_id) ?
	    &view_of(f->in->view, member_id)->report :
	    NULL;
}

/*
 * A standby whose replay stands still may go on acknowledging commits.  It would not
 * even reconnect, because only its replay starts a walreceiver.
 */
bool
decide_commits_need(const struct facts *f, const struct member *member)
{
	const struct hearing *hearing = view_of(f->in->view, member->id);

	return sync_list_names(&f->state->sync, member->id) &&
	    hearing->report.receiver_streaming &&
	    (monotime_is_never(hearing->stalled_since) ||
		monotime_diff_ms(f->in->now, hearing->stalled_since) <
		    f->state->settings.sync_leave_ms) &&
	    decide_others_there(f, member->id) <
	    durability_fewest_standbys(f->state) &&
	    !RULE_OFF("remedy-keeps-writes");
}

/* A standby needs time to reconnect, and a new coordinator to hear everybody. */
static bool
has_run_for(const struct facts *f, uint32_t member_id, int64_t ms)
{
	const struct hearing *hearing = view_of(f->in->view, member_id);

	return fresh_report(f, member_id) != NULL &&
	    !monotime_is_never(hearing->running_since) &&
	    monotime_diff_ms(f->in->now, hearing->running_since) >= ms;
}

/*
 * Readers need another standby while one restarts.  And whether the others go on
 * acknowledging after their remedies shows only a while later.
 */
static bool
is_turn_of_another(const struct facts *f, const struct member *member,
    enum remedy next)
{
	const bool is_listed = sync_list_names(&f->state->sync, member->id);
	const int64_t apart_us = 1000 * remedy_wait_ms(f->state, 0, 1);
	char key[SECTION_KEY_MAX + 1];

	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const uint32_t id = f->state->members[i].id;
		const struct remedy_order order = last_order(f, id, key);

		if (id != member->id &&
		    (is_listed ||
			(next == REMEDY_RESTART && order.remedy == next)) &&
		    order.until_us - f->in->time_us >
			REMEDY_KEPT_US - apart_us &&
		    order.until_us - f->in->time_us < REMEDY_KEPT_US + apart_us)
			return !RULE_OFF("remedy-in-turn");
	}
	return false;
}

static enum remedy_hold
hold_standby(const struct facts *f, const struct member *member,
    enum remedy next, int64_t wait_ms)
{
	if (!primary_is_healthy(f->state, f->in->view, f->in->now) ||
	    !has_run_for(f, f->reign->primary_id, wait_ms) ||
	    !has_run_for(f, tag_upstream_of(f->state, member), wait_ms))
		return RULE_OFF("remedy-needs-primary") ? HOLD_NONE : HOLD_TURN;
	/* A known cause has led to the last remedy already. */
	if (fresh_report(f, member->id)->plan == REJOIN_RECLONE ||
	    rejoin_lacks_wal(f->state, f->in->view, member, f->in->now,
		f->in->time_us) != NULL)
		return HOLD_EARLY;
	if (decide_commits_need(f, member))
		return HOLD_WRITES;
	if (is_turn_of_another(f, member, next))
		return HOLD_TURN;
	return next == REMEDY_CLONE &&
		f->state->settings.reclone != RECLONE_AUTOMATIC ?
	    HOLD_ASK :
	    HOLD_NONE;
}

/* What a standby suffers from too may have been replicated. */
static bool
is_standby_barred(const struct facts *f)
{
	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const uint32_t id = f->state->members[i].id;
		const struct report *report = fresh_report(f, id);

		if (id != f->reign->primary_id && report != NULL &&
		    report->more.clients == CLIENTS_REFUSED)
			return !RULE_OFF("remedy-not-replicated");
	}
	return false;
}

static enum remedy_hold
find_next(const struct facts *f, const struct member *member, enum remedy *next)
{
	const struct report *report = fresh_report(f, member->id);
	const bool leads = member->id == f->reign->primary_id;
	const struct report_remedy *found;
	const struct remedy_row *row;
	char key[SECTION_KEY_MAX + 1];
	struct remedy_order last;
	int64_t wait_ms;

	*next = REMEDY_NONE;
	if (report == NULL || report->more.remedy.trouble == TROUBLE_NONE ||
	    report->more.remedy.trouble == TROUBLE_SHUTDOWN ||
	    report->incarnation != member->incarnation)
		return HOLD_EARLY;
	found = &report->more.remedy;
	row = &trouble_rows[found->trouble];
	last = last_order(f, member->id, key);
	/* A replacement for another fault says nothing about this trouble. */
	if (last.fault != 0)
		last.remedy = REMEDY_NONE;
	if (last.remedy != REMEDY_NONE && found->taken_us != last.until_us)
		return HOLD_EARLY;
	if (last.remedy >= row->last && !RULE_OFF("remedy-has-top"))
		return HOLD_TOP;
	*next = last.remedy >= row->first && last.remedy < row->last ?
	    last.remedy + 1U :
	    row->first;
	wait_ms = remedy_wait_ms(f->state, found->trouble,
	    *next == row->first ? row->quarters : remedy_rows[*next].quarters);
	if (found->lasted_ms < wait_ms)
		return HOLD_EARLY;
	if (*next > excuse_rows[found->excuse].last)
		return HOLD_EXCUSE;
	if (f->phase != REIGN_OPEN || f->paused || f->job != NULL ||
	    f->restart != NULL)
		return HOLD_TURN;
	if (!leads)
		return hold_standby(f, member, *next, wait_ms);
	return found->trouble == TROUBLE_NO_LOGIN && is_standby_barred(f) ?
	    HOLD_TOP :
	    HOLD_NONE;
}

enum remedy_hold
remedy_next(const struct decide_input *input, const struct member *member,
    enum remedy *next)
{
	struct facts facts;

	decide_gather_facts(input, &facts);
	return find_next(&facts, member, next);
}

bool
decide_primary_is_given_up(const struct facts *f)
{
	const struct report_remedy *found = &f->primary->report.more.remedy;
	char key[SECTION_KEY_MAX + 1];
	struct remedy_order last;

	if (found->trouble != TROUBLE_NO_COMMIT || found->excuse != EXCUSE_NONE)
		return false;
	last = last_order(f, f->reign->primary_id, key);
	return last.remedy == REMEDY_REPLACE &&
	    last.incarnation == f->reign->primary_incarnation;
}

/* A former primary that still has its fault shows that the fault was its own. */
bool
decide_fault_follows_primary(const struct facts *f)
{
	char key[SECTION_KEY_MAX + 1];
	const struct remedy_order last = last_order(f, f->reign->primary_id,
	    key);

	return last.fault != 0 &&
	    last.incarnation != f->reign->primary_incarnation &&
	    last.fault ==
	    remedy_fault_of(fresh_report(f, f->reign->primary_id)) &&
	    last.fault !=
	    remedy_fault_of(fresh_report(f, f->reign->record.from_id)) &&
	    !RULE_OFF("replaced-once");
}

bool
remedy_fault_follows_primary(const struct decide_input *input)
{
	struct facts facts;

	decide_gather_facts(input, &facts);
	return decide_fault_follows_primary(&facts);
}

/* Completes a CMD_SECTION.  REMEDY_NONE removes the member's order. */
static bool
store_order(const struct facts *f, struct decision *d,
    const struct member *member, enum remedy remedy, unsigned fault)
{
	struct section_row *row = &d->command.u.row;

	row->tag = SECTION_REMEDIES;
	(void)remedy_recall(f->state, member->id, row->key);
	if (remedy != REMEDY_NONE) {
		row->until_us = f->in->time_us + REMEDY_KEPT_US;
		snprintf(row->value, sizeof(row->value), "%u %u %u", remedy,
		    member->incarnation, fault);
	}
	return true;
}

void
decide_record_replacement(const struct facts *f, struct decision *d)
{
	const struct member *primary = state_member(f->state,
	    f->reign->primary_id);
	char key[SECTION_KEY_MAX + 1];
	const struct remedy_order last = last_order(f, primary->id, key);
	const uint8_t fault = remedy_fault_of(fresh_report(f, primary->id));

	/* A record that cannot be stored must not hold up the replacement. */
	if (fault == 0 ||
	    (last.fault == fault && last.incarnation == primary->incarnation) ||
	    f->state->sections.len > SECTIONS_MAX - SECTION_KEY_MAX)
		return;
	decide_command(f, d, CMD_SECTION, "%s", "");
	(void)store_order(f, d, primary, REMEDY_REPLACE, fault);
}

static bool
order_remedy(const struct facts *f, struct decision *d,
    const struct member *member, struct trace *trace)
{
	const struct report *report = fresh_report(f, member->id);
	const struct report_remedy *found = &report->more.remedy;
	char key[SECTION_KEY_MAX + 1];
	enum remedy next;

	if (found->well_ms >= f->state->settings.clone_timeout_ms &&
	    found->taken_us != 0 && remedy_fault_of(report) == 0 &&
	    remedy_recall(f->state, member->id, key).until_us ==
		found->taken_us) {
		trace_add(trace, "%s is well again -> forget its remedies",
		    member->name);
		decide_command(f, d, CMD_SECTION, "%s", "");
		return store_order(f, d, member, REMEDY_NONE, 0);
	}
	if (find_next(f, member, &next) != HOLD_NONE)
		return false;
	decide_command(f, d, CMD_SECTION, "%s %s, and is to be %s%s%s",
	    member->name, trouble_rows[found->trouble].words,
	    remedy_rows[next].words, found->reason[0] != '\0' ? ": " : "",
	    found->reason);
	trace_add(trace, "-> %s", d->command.why);
	return store_order(f, d, member, next, 0);
}

bool
decide_remedy(const struct facts *f, struct decision *d, struct trace *trace)
{
	for (uint32_t i = 0; i < f->state->member_count; i++)
		if (fresh_report(f, f->state->members[i].id) != NULL &&
		    order_remedy(f, d, &f->state->members[i], trace))
			return true;
	return false;
}
