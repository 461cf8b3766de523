/*
 * decide_damage.c - replaces a running primary that is missing files, has a
 * full disk or corrupt pages, or refuses new sessions because of a local fault.
 *
 * The primary must never be stopped unless a standby without that fault can
 * take over, and never for a cause that is replicated to the standbys.
 */
#include "core/corruption.h"
#include "core/damage.h"
#include "core/mutant.h"
#include "core/reach.h"
#include "core/remedy.h"
#include "core/shorten.h"
#include "decide_internal.h"

/*
 * Returns the member's report if it is a running, reporting standby, or NULL.
 */
static const struct report *
standby_report(const struct facts *f, uint32_t member_id)
{
	const struct hearing *hearing = view_of(f->in->view, member_id);

	if (!decide_is_reporting(f, member_id) ||
	    member_id == f->reign->primary_id ||
	    hearing->report.pg_state != PG_RUNNING ||
	    hearing->report.pg_role != PG_ROLE_STANDBY)
		return NULL;
	return &hearing->report;
}

/* The end is unknown if the server refuses its agent too. */
static bool
is_amid_refusals(const struct report *primary, lsn_t lsn)
{
	const lsn_t until = primary->more.logins.refused_until_lsn;

	return lsn.value >= primary->more.health.refused_lsn.value &&
	    (lsn.value <= until.value || !lsn_is_known(until) ||
		RULE_OFF("refusal-is-recent"));
}

/*
 * Returns true if the primary refuses sessions for a reason that is not
 * replicated, which is proven by a standby that accepted clients at an LSN in the
 * midst of those refusals.  A replicated reason would be ALTER DATABASE ... SET
 * naming a missing library, and a later LSN may be past its RESET.  A standby's
 * newest check may always be heard before the primary's, so its last two count.
 */
static bool
refusal_is_local(const struct facts *f)
{
	const struct report *primary = &f->primary->report;

	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const uint32_t id = f->state->members[i].id;
		const struct report *report = standby_report(f, id);

		if (report != NULL &&
		    lsn_is_known(report->more.health.admitted_lsn) &&
		    (is_amid_refusals(primary,
			 report->more.health.admitted_lsn) ||
			is_amid_refusals(primary,
			    view_of(f->in->view, id)->admitted_before)))
			return true;
	}
	return RULE_OFF("refusal-is-local");
}

/*
 * Returns true if files may be missing on a standby too: the command that
 * removed the primary's files may have run on every host.
 */
static bool
standby_is_suspected(const struct facts *f)
{
	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const struct report *report = standby_report(f,
		    f->state->members[i].id);

		if (report != NULL && report->probe == PROBE_OK &&
		    report->more.health.damage == DAMAGE_SUSPECTED)
			return !RULE_OFF("suspicion-awaited");
	}
	return false;
}

static bool
has_bad_storage(const struct facts *f)
{
	return damage_is_reported(&f->primary->report) ||
	    (reach_full_disk(f->state, f->in->view, f->reign->primary_id) >=
		    0 &&
		!RULE_OFF("full-hands-over"));
}

/* Writes fail already, and the checkpoint of a switchover may never end. */
static bool
prepares_in_vain(const struct facts *f)
{
	return f->job != NULL && f->job->kind == JOB_SWITCHOVER &&
	    f->job->step == JOB_STEP_PREPARE &&
	    f->state->settings.durability != DURABILITY_ASYNC &&
	    reach_full_disk(f->state, f->in->view, f->reign->primary_id) ==
	    SPACE_DATA;
}

/* Returns the reason to wait, or NULL if the primary may be replaced now. */
static const char *
why_wait(const struct facts *f, bool damaged)
{
	if (f->paused)
		return "no action: automatic failover is paused";
	if (decide_primary_is_going(f) && !prepares_in_vain(f))
		return "waiting for the running job";
	if (decide_has_just_begun(f))
		return "waiting: the primary or the coordinator has only just "
		       "taken over";
	if (decide_fault_follows_primary(f) &&
	    !damage_is_reported(&f->primary->report))
		return "no action: replacing the last primary has not helped";
	if (standby_is_suspected(f))
		return "waiting: files may be missing on a standby too";
	if (reach_full_disk(f->state, f->in->view, f->reign->primary_id) ==
		SPACE_TABLESPACE &&
	    !damage_is_reported(&f->primary->report) &&
	    decide_slot_is_at_risk(f))
		return "no action: only a tablespace is full, and a failover "
		       "could lose a logical slot";
	if (!damaged && !refusal_is_local(f))
		return "waiting for a standby that has replayed the same WAL "
		       "and still accepts clients";
	return NULL;
}

static bool
can_serve(const struct facts *f, uint32_t member_id)
{
	return member_id != 0 && member_id != f->reign->primary_id &&
	    reach_is_given(f->state, f->in->view, member_id, f->in->now);
}

/*
 * Replaces the primary.  The checkpoints of a switchover are likely to fail if
 * files are missing or a disk is full, so a switchover is then tried only if a
 * failover could lose commits.  A failed switchover is followed by a failover.
 */
static bool
hand_over(const struct facts *f, struct decision *d, const char *problem,
    struct trace *trace)
{
	const uint32_t target = decide_successor(f->in);
	struct ruling ruling;
	struct trace unsaid;
	bool may_seal, seals_first;

	trace_reset(&unsaid);
	may_seal = decide_rule(f, true, &ruling, &unsaid) != RULING_REFUSED &&
	    can_serve(f, ruling.best.member_id);
	seals_first = may_seal && has_bad_storage(f) &&
	    f->state->settings.durability != DURABILITY_ASYNC;
	if (!seals_first && can_serve(f, target) && decide_primary_serves(f) &&
	    decide_repair_by_switchover(f, d, target, problem, trace))
		return true;
	if (!may_seal) {
		trace_add(trace,
		    "-> no action: no healthy standby can take over");
		return false;
	}
	return decide_seal(f, d, trace, CAUSE_STOPPED, "primary %s: %.180s",
	    state_name(f->reign->primary_id, f->state), problem);
}

bool
decide_damaged(const struct facts *f, struct decision *d, struct trace *trace)
{
	const uint32_t id = f->reign->primary_id;
	char problem[TEXT_MAX_LEN + 1];
	const struct report *report;
	const char *wait;
	bool damaged;

	if (f->primary == NULL || f->primary_liveness != LIVENESS_FRESH ||
	    !f->primary->report.guard_present || RULE_OFF("damaged-hands-over"))
		return false;
	report = &f->primary->report;
	damaged = has_bad_storage(f) || decide_primary_is_given_up(f);
	if (!damaged && !lsn_is_known(report->more.health.refused_lsn))
		return false;
	if (reach_problem(f->state, f->in->view, id, f->in->now, problem)[0] ==
	    '\0')
		shorten_format(problem, sizeof(problem), "it %s",
		    trouble_rows[report->more.remedy.trouble].words);
	trace_add(trace, "primary %s cannot serve its clients: %s",
	    state_name(id, f->state), problem);
	wait = why_wait(f, damaged);
	if (wait != NULL)
		trace_add(trace, "-> %s", wait);
	if (wait != NULL || !hand_over(f, d, problem, trace))
		return false;
	decide_record_replacement(f, d);
	return true;
}

/* Returns the reason to wait, or NULL if the target may take over now. */
static const char *
why_keep_corrupt(const struct facts *f, uint32_t target)
{
	if (f->paused)
		return "no action: automatic failover is paused";
	if (f->primary->report.more.comparison.may_be_right)
		return "no action: another node has the primary's version too";
	if (f->job != NULL && f->job->step != JOB_STEP_AT)
		return "waiting for the running job";
	if (decide_has_just_begun(f))
		return "waiting: the primary or the coordinator has only just "
		       "taken over";
	if (!can_serve(f, target) ||
	    corruption_is_reported(&view_of(f->in->view, target)->report) ||
	    (!corruption_has_better(&f->primary->report, target) &&
		!RULE_OFF("successor-has-page")))
		return "no action: no standby that could take over is sound";
	if (decide_slot_is_at_risk(f))
		return "no action: a switchover could lose a logical slot";
	return NULL;
}

/*
 * A write to a page that is zeroed or outdated would replace the standbys' good
 * one, so the successor is not given the time to read all its pages.  The primary
 * still commits, which is why no failover follows a switchover that has failed.
 */
bool
decide_corrupt_primary(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	char problem[TEXT_MAX_LEN + 1];
	const char *wait;
	uint32_t target;

	if (!decide_primary_serves(f) ||
	    f->primary->report.more.integrity.pages != PAGES_CORRUPT ||
	    RULE_OFF("corrupt-hands-over"))
		return false;
	target = decide_successor(f->in);
	shorten_format(problem, sizeof(problem), "it has corrupt pages in %s",
	    f->primary->report.more.integrity.text);
	trace_add(trace, "primary %s has corrupt pages", f->reign->name);
	wait = why_keep_corrupt(f, target);
	if (wait == NULL)
		return decide_repair_by_switchover(f, d, target, problem,
		    trace);
	trace_add(trace, "-> %s", wait);
	return false;
}
