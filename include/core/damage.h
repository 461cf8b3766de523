/*
 * damage.h - detects that files which PostgreSQL needs are missing on this
 * node.
 *
 * A running server does not notice that files were removed or that a disk was
 * unmounted, so data_files.c checks the data directory every few seconds.  This
 * module decides when a finding is certain, because DROP DATABASE removes files
 * too.  Damage is detected only while PostgreSQL runs.  While PostgreSQL is
 * stopped, known damage is remembered until the files are back.
 */
#ifndef FAILOVERD_DAMAGE_H
#define FAILOVERD_DAMAGE_H

#include "core/monotime.h"
#include "core/report.h"

/*
 * A file must stay missing for this long before it counts as damage, so that
 * all other nodes have time to check their files too.
 */
#define DAMAGE_CERTAIN_MS 3000

struct damage_finding {
	/* kind of damage (enum damage_kind); never DAMAGE_SUSPECTED */
	uint8_t kind;
	bool bars_sessions; /* new sessions fail without the missing file */
	/* the file is expected only because the catalog lists it */
	bool from_catalog;
	char text[TEXT_MAX_LEN + 1];
};

/* The result of one check of the data directory. */
struct damage_check {
	/* PostgreSQL was running when the check began */
	bool running;
	/* time the catalog was read; never = no catalog was available */
	monotime_t catalog_read;
	struct damage_finding finding;
};

struct damage { /* all zero: nothing is missing */
	struct damage_finding certain, suspected;
	monotime_t suspected_since;
};

/*
 * Records the result of a check.  Returns true if damage->certain has changed.
 */
bool damage_note(struct damage *damage, const struct damage_check *look,
    monotime_t now);
void damage_fill_report(const struct damage *damage,
    struct report_health *health);

/* Returns true if the reporting node certainly lacks files, or is in doubt. */
bool damage_is_reported(const struct report *report);
/* Says in a few words what is wrong with such a node. */
const char *damage_in_short(const struct report *report);

/*
 * Returns true if PostgreSQL must stay stopped because of damage.  Recovery
 * would create the missing files again, on an empty mount point for example,
 * and the real files would never get those changes.  A server with removed
 * files is still started for a failover, which may need its WAL.  follows is
 * true if the node is to be a standby of another node.
 */
bool damage_prevents_start(const struct damage *damage, bool follows);

#endif
