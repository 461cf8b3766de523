/*
 * xmin_holders.c - the slots and walsenders that keep VACUUM from removing
 * rows.
 *
 * A holder's xmin is compared with the oldest running transaction, so the
 * holder is blamed neither for a long transaction on the primary nor for an
 * idle server.  A slot that is active, or that failoverd does not manage, must
 * never be reported as stale.
 */
#include "checks/xmin_holders.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void
xmin_holders_add(struct xmin_holders *holders, const char *name,
    const char *text)
{
	struct xmin_holder holder = { 0 };
	char *end;

	if (holders->count == XMIN_HOLDERS_MAX || strlen(text) < 4 ||
	    strchr("plw", text[0]) == NULL)
		return;
	snprintf(holder.name, sizeof(holder.name), "%s", name);
	holder.kind = (enum xmin_kind)text[0];
	holder.active = text[2] == 't';
	holder.xmin = (uint32_t)strtoull(text + 3, &end, 10);
	holder.catalog_xmin = (uint32_t)strtoull(end, &end, 10);
	/*
	 * PostgreSQL reports the horizon as a 64-bit transaction ID; the cast
	 * removes the xid epoch.
	 */
	holder.horizon = (uint32_t)strtoull(end, &end, 10);
	if (*end == '\0' && holder.horizon != 0)
		holders->each[holders->count++] = holder;
}

/*
 * Returns how many transactions xid precedes "later" by, allowing for
 * wraparound.  Returns 0 if xid is 0 (invalid) or is not older.
 */
static uint32_t
distance(uint32_t xid, uint32_t later)
{
	return xid != 0 && later - xid <= INT32_MAX ? later - xid : 0;
}

static bool
is_behind(const struct xmin_holder *holder, uint32_t xid)
{
	return distance(holder->xmin, xid) > 0 ||
	    distance(holder->catalog_xmin, xid) >= XMIN_CATALOG_SLACK;
}

static const struct xmin_holder *
find_same(const struct xmin_holders *holders, const struct xmin_holder *holder)
{
	unsigned i;

	for (i = 0; i < holders->count; i++)
		if (holders->each[i].kind == holder->kind &&
		    strcmp(holders->each[i].name, holder->name) == 0)
			return &holders->each[i];
	return NULL;
}

void
xmin_holders_follow(struct xmin_holders *holders,
    const struct xmin_holders *before, int64_t elapsed_ms)
{
	unsigned i;

	for (i = 0; i < holders->count; i++) {
		struct xmin_holder *holder = &holders->each[i];
		const struct xmin_holder *last = find_same(before, holder);

		holder->mark = holder->horizon;
		holder->held_ms = holder->inactive_ms = 0;
		if (last == NULL)
			continue;
		if (is_behind(holder, last->mark)) {
			holder->mark = last->mark;
			holder->held_ms = last->held_ms + elapsed_ms;
		}
		/*
		 * If either xmin has changed, the slot was active between the
		 * two samples.
		 */
		if (!holder->active && !last->active &&
		    holder->xmin == last->xmin &&
		    holder->catalog_xmin == last->catalog_xmin)
			holder->inactive_ms = last->inactive_ms + elapsed_ms;
	}
}

bool
xmin_holder_is_stale(const struct xmin_holder *holder)
{
	return holder->kept && holder->kind == XMIN_PHYSICAL &&
	    holder->inactive_ms >=
	    (holder->awaited ? XMIN_AWAY_MS : XMIN_MOVED_MS);
}

uint32_t
xmin_holder_age(const struct xmin_holder *holder)
{
	uint32_t rows = distance(holder->xmin, holder->horizon);
	uint32_t catalog = distance(holder->catalog_xmin, holder->horizon);

	return rows > catalog ? rows : catalog;
}

static bool
holds_for_long(const struct xmin_holder *holder)
{
	return holder->held_ms >= XMIN_ACTIVE_WARN_MS ||
	    (holder->held_ms >= XMIN_INACTIVE_WARN_MS &&
		holder->inactive_ms >= XMIN_INACTIVE_WARN_MS);
}

/*
 * Ranks holders for the warning.  Hot standby feedback ranks lowest, because
 * the standby may only be echoing the xmin of a logical slot on this server.
 */
static uint64_t
rank(const struct xmin_holder *holder)
{
	bool is_feedback = holder->active && holder->kind != XMIN_LOGICAL;

	return (uint64_t)!is_feedback << 32 | xmin_holder_age(holder);
}

const struct xmin_holder *
xmin_holders_worst(const struct xmin_holders *holders)
{
	const struct xmin_holder *worst = NULL;
	unsigned i;

	for (i = 0; i < holders->count; i++)
		if (holds_for_long(&holders->each[i]) &&
		    (worst == NULL || rank(&holders->each[i]) > rank(worst)))
			worst = &holders->each[i];
	return worst;
}
