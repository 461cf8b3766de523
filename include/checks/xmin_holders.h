/*
 * xmin_holders.h - the slots and walsenders that keep VACUUM from removing
 * rows.
 *
 * Does no I/O.  Tracks each holder of an xmin from one check of the server to
 * the next, and decides which slots failoverd clears and which holder deserves
 * a warning.
 */
#ifndef FAILOVERD_XMIN_HOLDERS_H
#define FAILOVERD_XMIN_HOLDERS_H

#include <stdint.h>

#include "core/limits.h"

#define XMIN_HOLDERS_MAX (2 * MEMBERS_MAX)

/*
 * How long a slot must be inactive before failoverd clears its xmin:
 * XMIN_MOVED_MS if the slot's standby now streams from another node, and
 * XMIN_AWAY_MS if the standby may only be restarting.
 */
#define XMIN_MOVED_MS 3000
#define XMIN_AWAY_MS  30000
/*
 * How long a slot or walsender may hold back the same rows before failoverd
 * warns about it.
 */
#define XMIN_INACTIVE_WARN_MS 60000
#define XMIN_ACTIVE_WARN_MS   300000
/* A healthy logical slot stays a few transactions behind on an idle server. */
#define XMIN_CATALOG_SLACK 1000

enum xmin_kind {
	XMIN_PHYSICAL = 'p',
	XMIN_LOGICAL = 'l',
	XMIN_WALSENDER = 'w' /* walsender of a standby without a slot */
};

struct xmin_holder {
	/* Values reported by PostgreSQL. */
	char name[64]; /* slot name, or pid of the walsender */
	enum xmin_kind kind;
	bool active;
	uint32_t xmin, catalog_xmin; /* transaction IDs; 0 if not set */
	uint32_t horizon;	     /* ID of the oldest running transaction */

	/* Set by the caller of xmin_holders_follow(). */
	char member[NAME_MAX_LEN + 1]; /* member that uses the slot, or "" */
	bool kept;		       /* failoverd manages this slot */
	/* the slot's standby should stream from this node */
	bool awaited;

	/* Set by xmin_holders_follow(). */
	/*
	 * ID of the oldest transaction that was running held_ms ago; the
	 * holder's xmin has not passed this ID yet
	 */
	uint32_t mark;
	int64_t held_ms, inactive_ms;
};

struct xmin_holders {
	unsigned count;
	struct xmin_holder each[XMIN_HOLDERS_MAX];
};

/*
 * Adds a holder from text of the form "KIND ACTIVE XMIN CATALOG_XMIN HORIZON",
 * such as "p f 731 0 740".  Other text is ignored.
 */
void xmin_holders_add(struct xmin_holders *holders, const char *name,
    const char *text);

/*
 * Carries each holder's held_ms and inactive_ms forward from the previous
 * sample ("before"), which was taken elapsed_ms earlier.
 */
void xmin_holders_follow(struct xmin_holders *holders,
    const struct xmin_holders *before, int64_t elapsed_ms);

/*
 * Returns true if the slot has been inactive long enough for its xmin and
 * catalog_xmin to be cleared.
 */
bool xmin_holder_is_stale(const struct xmin_holder *holder);

/*
 * Returns how many transactions the holder's xmin is behind the oldest running
 * transaction.
 */
uint32_t xmin_holder_age(const struct xmin_holder *holder);

/*
 * Returns the holder to name in a warning, or NULL if none has held back VACUUM
 * for long.  Slots take precedence over hot standby feedback; after that, the
 * oldest xmin wins.
 */
const struct xmin_holder *xmin_holders_worst(const struct xmin_holders
	*holders);

#endif
