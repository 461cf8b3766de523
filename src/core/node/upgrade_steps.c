/*
 * upgrade_steps.c - the table of a node's steps in a major upgrade.
 *
 * No node decides alone.  It switches only once the state has its new cluster,
 * and undoes the upgrade only once the state shows that this can never happen.
 * Until then, the old cluster is not started, and a server of the version that
 * the cluster has left is never started at all.
 */
#include "core/upgrade_steps.h"

#include <stddef.h>

#include "core/mutant.h"

typedef const struct upgrade_facts F;

static bool
is_undoable(F *f)
{
	return f->phase >= UPGRADING_PREPARING && f->phase <= UPGRADING_READY;
}

/* ---- conditions ---- */

static bool
works_in_vain(F *f)
{
	return f->working >= UPGRADE_WORK_PREPARE &&
	    f->working <= UPGRADE_WORK_FETCH && f->job_over;
}

static bool
to_switch(F *f)
{
	return (f->phase == UPGRADING_READY && f->committed) ||
	    (f->phase >= UPGRADING_DATA && f->phase <= UPGRADING_PATHS);
}

static bool
is_outdated(F *f)
{
	return to_switch(f) ||
	    ((f->other_version || f->kept) &&
		!RULE_OFF("upgrade-old-version-stops"));
}

static bool
outdated_writes(F *f)
{
	return is_outdated(f) && f->guarded && f->armed;
}

static bool
outdated_runs(F *f)
{
	return is_outdated(f) && f->guarded;
}

static bool
outdated_has_lease(F *f)
{
	return is_outdated(f) && f->armed;
}

static bool
is_working(F *f)
{
	return f->working != UPGRADE_WORK_NONE;
}

static bool
to_undo(F *f)
{
	return is_undoable(f) &&
	    (f->job_over ||
		(f->phase == UPGRADING_READY && f->is_primary &&
		    RULE_OFF("upgrade-no-undo-alone")));
}

static bool
to_clean(F *f)
{
	return f->phase == UPGRADING_SWITCHED &&
	    (f->has_primary || f->needs_copy || f->other_version);
}

static bool
to_keep(F *f)
{
	return (f->other_version || f->kept) && !f->checked &&
	    f->phase == UPGRADING_NOT;
}

static bool
to_adapt(F *f)
{
	return is_outdated(f) && f->phase == UPGRADING_NOT && f->copy_wanted &&
	    f->state_current;
}

static bool
was_interrupted(F *f)
{
	return f->takes_part && f->job_open &&
	    (f->phase == UPGRADING_PREPARING ||
		f->phase == UPGRADING_CONVERTING);
}

static bool
to_prepare(F *f)
{
	return f->takes_part && f->phase == UPGRADING_NOT && f->state_current;
}

static bool
goes_on_from(F *f, enum upgrade_phase phase)
{
	return f->takes_part && f->job_open && f->phase == phase &&
	    f->primary_stopped;
}

static bool
to_convert(F *f)
{
	return goes_on_from(f, UPGRADING_PREPARED) && f->is_primary &&
	    !f->guarded;
}

static bool
to_fetch(F *f)
{
	return (goes_on_from(f, UPGRADING_SETTLED) ||
		   (goes_on_from(f, UPGRADING_PREPARED) && !f->is_primary &&
		       RULE_OFF("upgrade-settles-first"))) &&
	    f->primary_converted && !f->stays_behind;
}

static bool
to_settle(F *f)
{
	return goes_on_from(f, UPGRADING_PREPARED) && !f->is_primary &&
	    (f->stays_behind || !RULE_OFF("upgrade-settles-first"));
}

static bool
to_analyze(F *f)
{
	return f->analysis_due;
}

static bool
to_discard(F *f)
{
	return f->dry_run_left;
}

/* ---- the table ---- */

#define DO(action) UPGRADE_DO_##action, UPGRADE_WORK_NONE
#define WORK(work) UPGRADE_DO_WORK, UPGRADE_WORK_##work

static const struct {
	bool (*holds)(F *f);
	enum upgrade_action action;
	enum upgrade_work work;
	const char *why;
} rows[] = {
	{ outdated_writes, DO(KILL), "the cluster has left this version" },
	{ outdated_runs, DO(STOP), "the cluster has left this version" },
	{ outdated_has_lease, DO(RELEASE), "" },
	{ works_in_vain, DO(CANCEL), "" },
	{ is_working, DO(NOTHING), "" },
	{ to_switch, WORK(SWITCH), "switching to the other version" },
	{ to_undo, WORK(UNDO), "removing the new cluster" },
	{ to_clean, WORK(CLEAN), "removing the previous version's files" },
	{ to_keep, WORK(KEEP), "" },
	{ to_adapt, WORK(ADAPT), "switching to the other version" },
	{ was_interrupted, DO(FAIL), "its agent was restarted" },
	{ to_prepare, WORK(PREPARE), "preparing the upgrade" },
	{ to_convert, WORK(CONVERT), "running pg_upgrade" },
	{ to_fetch, WORK(FETCH), "fetching the new catalogs" },
	{ to_settle, WORK(SETTLE), "writing the primary's last WAL to disk" },
	{ to_analyze, WORK(ANALYZE), "collecting statistics" },
	{ to_discard, WORK(DISCARD), "removing the copy of a dry run" },
};

/*
 * While pg_upgrade may have touched a stopped node's data directory, nothing
 * else may read or start it.  A running standby goes on with its order.
 */
static bool
holds_order(F *f, enum upgrade_work next)
{
	return is_outdated(f) || f->working == UPGRADE_WORK_CONVERT ||
	    next == UPGRADE_WORK_CONVERT || f->working == UPGRADE_WORK_SWITCH ||
	    f->working == UPGRADE_WORK_ADAPT ||
	    f->working == UPGRADE_WORK_KEEP ||
	    (f->phase == UPGRADING_SWITCHED && f->needs_copy) ||
	    (is_undoable(f) && f->phase >= UPGRADING_CONVERTING && !f->guarded);
}

struct upgrade_step
upgrade_next(const struct upgrade_facts *facts)
{
	struct upgrade_step step = { .why = "" };

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		if (rows[i].holds(facts)) {
			step.action = rows[i].action;
			step.work = rows[i].work;
			step.why = rows[i].why;
			break;
		}
	step.holds_order = holds_order(facts, step.work);
	return step;
}
