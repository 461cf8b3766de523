/*
 * damage.h - whether files that PostgreSQL needs are missing on this node.
 *
 * A running server does not notice that files were removed or that a disk was
 * unmounted, so data_files.c looks at the data directory every few seconds.
 * This module decides when such findings are certain: DROP DATABASE removes
 * files too.  Damage is found only while PostgreSQL runs, and is remembered
 * while PostgreSQL is stopped until the files are back.
 */
#ifndef FAILOVERD_DAMAGE_H
#define FAILOVERD_DAMAGE_H

#include "core/monotime.h"
#include "core/report.h"

/* By this time every other node has looked at its own files as well. */
#define DAMAGE_CERTAIN_MS	3000

struct damage_finding {
	uint8_t kind;		/* enum damage_kind, never DAMAGE_SUSPECTED */
	bool bars_sessions;	/* new sessions need the file */
	bool from_catalog;	/* only the catalog says that it should exist */
	char text[TEXT_MAX_LEN + 1];
};

/* One look at the files. */
struct damage_look {
	bool running;		/* PostgreSQL ran when the look began */
	monotime_t catalog_read;	/* never = no catalog was known */
	struct damage_finding finding;
};

struct damage {			/* all zero: nothing is missing */
	struct damage_finding certain, suspected;
	monotime_t suspected_since;
};

/* Takes a look that has just ended.  True: damage->certain has changed. */
bool	damage_note(struct damage *damage, const struct damage_look *look,
	    monotime_t now);
void	damage_fill_report(const struct damage *damage,
	    struct report_health *health);

/* Is it certain that files are missing on the node that sent the report? */
bool	damage_is_reported(const struct report *report);

/*
 * Must PostgreSQL stay stopped?  Recovery would create the missing files anew,
 * on an empty mount point for example, and the real files would never get those
 * changes.  A server with removed files is still started for a failover, which
 * may need its WAL.  follows: the node is to be a standby of another node.
 */
bool	damage_prevents_start(const struct damage *damage, bool follows);

#endif
