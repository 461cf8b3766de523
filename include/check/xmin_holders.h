/*
 * xmin_holders.h - the slots and walsenders that keep VACUUM from removing rows.
 *
 * Pure.  Follows each holder from one look at the server to the next, and
 * decides which slots failoverd clears and which holder is worth a warning.
 */
#ifndef FAILOVERD_XMIN_HOLDERS_H
#define FAILOVERD_XMIN_HOLDERS_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"

#define XMIN_HOLDERS_MAX	(2 * MEMBERS_MAX)

/* A slot is cleared when it has been inactive this long ... */
#define XMIN_MOVED_MS		3000	/* if its standby streams elsewhere */
#define XMIN_AWAY_MS		30000	/* if its standby may be restarting */
/* A holder is named when it has held back the same rows this long. */
#define XMIN_INACTIVE_WARN_MS	60000
#define XMIN_ACTIVE_WARN_MS	300000
/* A healthy logical slot stays a few transactions behind on an idle server. */
#define XMIN_CATALOG_SLACK	1000

enum xmin_kind {
	XMIN_PHYSICAL = 'p',
	XMIN_LOGICAL = 'l',
	XMIN_WALSENDER = 'w'	/* of a standby that uses no slot */
};

struct xmin_holder {
	/* As the server shows it. */
	char name[64];		/* of the slot; of a walsender, its pid */
	enum xmin_kind kind;
	bool active;
	uint32_t xmin, catalog_xmin;	/* 0 = none */
	uint32_t horizon;	/* the oldest transaction that is running */

	/* Set by the caller of xmin_holders_follow(). */
	char member[NAME_MAX_LEN + 1];	/* whose slot it is, or "" */
	bool kept;		/* failoverd keeps this slot */
	bool awaited;		/* its standby is meant to stream from here */

	/* Set by xmin_holders_follow(). */
	uint32_t mark;		/* the horizon of held_ms ago, not passed since */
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
void	xmin_holders_add(struct xmin_holders *holders, const char *name,
	    const char *text);

/* Continues the times of before, which was seen elapsed_ms earlier. */
void	xmin_holders_follow(struct xmin_holders *holders,
	    const struct xmin_holders *before, int64_t elapsed_ms);

/* Is it time to clear xmin and catalog_xmin of this slot? */
bool	xmin_holder_is_stale(const struct xmin_holder *holder);

/* By how many transactions the holder is behind those that are running. */
uint32_t xmin_holder_age(const struct xmin_holder *holder);

/*
 * Of the holders that have held back VACUUM for long, the one to name, or NULL.
 * Slots come before the feedback of standbys, then the oldest comes first.
 */
const struct xmin_holder *xmin_holders_worst(const struct xmin_holders *holders);

#endif
