/*
 * execute_damage.c - reacts to missing files in this node's data directory.
 *
 * This code must never stop a primary, because only the coordinator knows
 * whether a standby can take over.
 */
#include "core/damage.h"
#include "core/mutant.h"
#include "core/shorten.h"
#include "start_internal.h"

static const struct damage *
damage_of(const struct execute *ex)
{
	return &ex->server->disks.files.damage;
}

static bool
is_incomplete(const struct execute *ex)
{
	return !ex->server->guarded && ex->server->files.is_unreadable;
}

bool
damaged_stays_down(struct execute *ex)
{
	if (!is_incomplete(ex) &&
	    !damage_prevents_start(damage_of(ex),
		ex->order.kind == ORDER_FOLLOW))
		return doubt_stays_down(ex);
	execute_result(ex, ORDER_RUNNING, "not starting PostgreSQL: %.200s",
	    is_incomplete(ex) ? ex->server->files.reason :
				damage_of(ex)->certain.text);
	return true;
}

/*
 * If a standby's files were removed but it is still running, it is left running
 * until a new clone can be made.
 */
bool
damaged_standby_stops(struct execute *ex)
{
	if (!damage_prevents_start(damage_of(ex), false))
		return false;
	execute_result(ex, ORDER_RUNNING, "stopping PostgreSQL: %.200s",
	    damage_of(ex)->certain.text);
	guarded_stop(ex->server);
	return true;
}

bool
damaged_needs_clone(const struct execute *ex)
{
	return damage_of(ex)->certain.kind == DAMAGE_REMOVED;
}

/*
 * A rewind or a clone would fill the mount point of a missing disk, which would
 * later hide those files behind older ones.  So only an operator's order does.
 */
bool
damaged_awaits_person(const struct execute *ex, const struct step_facts *f)
{
	return is_incomplete(ex) && f->order.kind == ORDER_FOLLOW &&
	    !f->reclone_wanted && !f->restore_wanted &&
	    !RULE_OFF("disk-awaited");
}

void
damaged_fill_report(const struct execute *ex, struct report *report)
{
	struct report_health *health = &report->more.health;

	damage_fill_report(damage_of(ex), health);
	doubt_fill_report(ex, report);
	if (!is_incomplete(ex) || damage_is_reported(report))
		return;
	health->damage = DAMAGE_INACCESSIBLE;
	shorten_copy(health->damage_text, sizeof(health->damage_text),
	    ex->server->files.reason);
}
