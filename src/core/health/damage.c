/*
 * damage.c - decides whether files that PostgreSQL needs are missing.
 *
 * A database or tablespace that is being dropped or moved must never be
 * mistaken for damage.
 */
#include "core/damage.h"

#include <string.h>

#include "core/mutant.h"

static bool
is_same(const struct damage_finding *a, const struct damage_finding *b)
{
	return a->kind == b->kind && strcmp(a->text, b->text) == 0;
}

/*
 * Returns true if the finding is certain.  A catalog that was read before the
 * file disappeared proves nothing, because it may list a dropped database.
 */
static bool
is_confirmed(const struct damage *damage, const struct damage_check *look,
    monotime_t now)
{
	if (monotime_diff_ms(now, damage->suspected_since) < DAMAGE_CERTAIN_MS)
		return false;
	return !look->finding.from_catalog || RULE_OFF("dropped-not-damaged") ||
	    monotime_before(damage->suspected_since, look->catalog_read);
}

static void
note_running(struct damage *damage, const struct damage_check *look,
    monotime_t now)
{
	if (!is_same(&damage->suspected, &look->finding)) {
		damage->suspected = look->finding;
		damage->suspected_since = now;
	} else if (is_confirmed(damage, look, now))
		damage->certain = look->finding;
}

/*
 * Records a check of a stopped server, whose catalog cannot confirm new damage.
 */
static void
note_stopped(struct damage *damage, const struct damage_check *look)
{
	memset(&damage->suspected, 0, sizeof(damage->suspected));
	if (damage->certain.kind == DAMAGE_NONE ||
	    is_same(&damage->certain, &look->finding))
		return;
	if (look->finding.from_catalog && look->finding.kind == DAMAGE_REMOVED)
		memset(&damage->certain, 0, sizeof(damage->certain));
	else
		damage->certain = look->finding;
}

bool
damage_note(struct damage *damage, const struct damage_check *look,
    monotime_t now)
{
	const struct damage_finding before = damage->certain;

	if (look->finding.kind == DAMAGE_NONE)
		memset(damage, 0, sizeof(*damage));
	else if (look->running)
		note_running(damage, look, now);
	else
		note_stopped(damage, look);
	return !is_same(&before, &damage->certain);
}

void
damage_fill_report(const struct damage *damage, struct report_health *health)
{
	health->damage = damage->certain.kind;
	if (health->damage == DAMAGE_NONE &&
	    damage->suspected.kind != DAMAGE_NONE)
		health->damage = DAMAGE_SUSPECTED;
	health->barred = health->barred || damage->certain.bars_sessions;
	memcpy(health->damage_text, damage->certain.text,
	    sizeof(health->damage_text));
}

bool
damage_is_reported(const struct report *report)
{
	return report->more.health.damage > DAMAGE_SUSPECTED;
}

const char *
damage_in_short(const struct report *report)
{
	return report->more.doubt.kind != DOUBT_NONE ?
	    "its files were changed while PostgreSQL was stopped" :
	    "files are missing from its data directory";
}

bool
damage_prevents_start(const struct damage *damage, bool follows)
{
	if (RULE_OFF("damaged-stays-down"))
		return false;
	return damage->certain.kind == DAMAGE_INACCESSIBLE ||
	    (damage->certain.kind == DAMAGE_REMOVED && follows);
}
