/*
 * status_warn_corruption.c - warns of corrupt pages and of damaged indexes, and
 * names the repair.
 */
#include "checks/check.h"
#include "consensus/coordinator.h"
#include "core/corruption.h"
#include "core/primary_health.h"
#include "health/status_warn.h"
#include "lib/agent_parts.h"

static const struct report unheard;

static const char *
sound_successor(const struct assessment *s, const struct report *primary)
{
	struct decide_input input;
	uint32_t id;

	coordinator_input(s->parts->coordinator, &input);
	id = decide_successor(&input);
	return id != 0 && corruption_has_better(primary, id) &&
		!corruption_is_reported(&view_of(s->view, id)->report) ?
	    state_name(id, s->state) :
	    NULL;
}

static void
advise_restore(struct assessment *s, const char *text)
{
	if (s->state->restore.step == RESTORE_NONE)
		status_warn_run(s, CHECK_PAGES,
		    FAILOVERCTL("restore --to latest"),
		    "%s: %s. No node is known to be sound, so take the data "
		    "from a backup",
		    s->subject->name, text);
	else
		status_warn_run(s, CHECK_PAGES, FAILOVERCTL("restore"),
		    "%s: %s. Take the table from the restored copy once that "
		    "is "
		    "ready, or discard all later commits with failoverctl "
		    "restore --accept",
		    s->subject->name, text);
}

static void
warn_of_pages(struct assessment *s, const struct member *member,
    const struct report *report)
{
	const struct hearing *primary = view_of(s->view, s->reign->primary_id);
	const bool can_act = !s->stale &&
	    primary_is_healthy(s->state, s->view, s->local->now) &&
	    report->more.integrity.pages != PAGES_SUSPECTED;
	struct check_finding finding = { 0 };
	const struct member *sound;
	const char *target;

	if (report->more.integrity.pages == PAGES_SOUND &&
	    report->more.integrity.text[0] != '\0')
		status_warn_run(s, FINDING_proof_missing,
		    FAILOVERCTL("verify %s", member->name), "%s: %s",
		    member->name, report->more.integrity.text);
	if (report->more.comparison.overwritten[0] != '\0')
		status_warn(s, FINDING_page_overwritten,
		    "%s has written to a corrupt page, so all nodes may have "
		    "lost rows of %s. Get them back as "
		    "\"Rows of an overwritten page\" in failover-backup(7) "
		    "says, and then run failoverctl verify --accept-pages %s",
		    member->name, report->more.comparison.overwritten,
		    member->name);
	check_judge_pages(s->state, member->name, report, &finding);
	if (finding.level < CHECK_WARN)
		return;
	if (report->more.comparison.is_disputed)
		status_warn(s, CHECK_PAGES,
		    "%s: %s. Either version may be the right one, so query the "
		    "table on both nodes, and clone the wrong ones again. %s",
		    member->name, finding.text, finding.fix);
	else if (can_act && member->id == s->reign->primary_id &&
	    (target = sound_successor(s, report)) != NULL)
		status_warn_run(s, CHECK_PAGES,
		    FAILOVERCTL("switchover %s", target),
		    "%s: %s. Switch over to %s, then clone %s again",
		    member->name, finding.text, target, member->name);
	else if (can_act && member->id != s->reign->primary_id &&
	    member->reclone == 0 &&
	    corruption_may_overwrite(&primary->report, report))
		status_warn_run(s, CHECK_PAGES,
		    FAILOVERCTL("reclone %s", member->name), "%s: %s",
		    member->name, finding.text);
	else if (can_act && member->id != s->reign->primary_id &&
	    member->reclone == 0 &&
	    report->more.integrity.pages == PAGES_CORRUPT &&
	    !corruption_is_reported(&primary->report))
		status_warn(s, CHECK_PAGES,
		    "%s: %s. It can be cloned again once the primary has "
		    "verified its own pages%s%s",
		    member->name, finding.text,
		    primary->report.more.comparison.gap[0] != '\0' ?
			", which was " :
			"",
		    primary->report.more.comparison.gap);
	else if (can_act && member->id == s->reign->primary_id &&
	    !report->more.integrity.only_indexes &&
	    s->state->repositories[0].backup.good_us != 0 &&
	    !s->state->settings.copy_corrupt_pages &&
	    !corruption_refuses_copy(s->state, s->view, s->local->now,
		member->id, &sound))
		advise_restore(s, finding.text);
	else
		status_warn(s, CHECK_PAGES, "%s: %s. %s%s", member->name,
		    finding.text,
		    member->id == s->reign->primary_id &&
			    !s->state->settings.copy_corrupt_pages ?
			"Clones and rewinds do not take them unless "
			"copy_corrupt_pages is on. " :
			"",
		    finding.fix);
}

/* While the primary sorts otherwise, the finding "collation" says so. */
static void
warn_of_indexes(struct assessment *s)
{
	const struct hearing *primary = view_of(s->view, s->reign->primary_id);
	const struct report_integrity *part = primary != NULL ?
	    &primary->report.more.integrity :
	    &unheard.more.integrity;
	struct collation_damage damage;

	if (collation_damage_find(s->state, &damage) && !part->sorts_otherwise)
		status_warn(s, FINDING_indexes_suspect,
		    "indexes on text may be damaged on all nodes, because %s "
		    "was the primary with another collation version. Run "
		    "REINDEX DATABASE in each database%s%s, or failoverctl "
		    "verify --accept-indexes if pg_amcheck finds them sound",
		    damage.node,
		    part->index_database[0] != '\0' ? ", next in " : "",
		    part->index_database);
}

void
status_warn_of_corruption(struct assessment *s)
{
	warn_of_indexes(s);
	for (uint32_t i = 0; i < s->state->member_count; i++) {
		const struct member *member = &s->state->members[i];
		const struct hearing *hearing = view_of(s->view, member->id);

		s->subject = member;
		warn_of_pages(s, member,
		    hearing != NULL ? &hearing->report : &unheard);
	}
	s->subject = NULL;
}
