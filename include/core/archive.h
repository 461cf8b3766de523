/*
 * archive.h - when a standby may take WAL from the archive.
 *
 * restore_command stands in its way whenever it could stream: it would be
 * asked first at every new connection, and blocks the startup process while
 * it runs.  So it is in force only where the upstream has no more of what a
 * standby needs.  Pure.
 */
#ifndef FAILOVERD_ARCHIVE_H
#define FAILOVERD_ARCHIVE_H

#include <stdbool.h>
#include <stdint.h>

/* So long it must have streamed without a break: one that asks for WAL which
 * is gone is connected for a moment at each attempt. */
#define ARCHIVE_STEADY_MS	1000

struct archive_facts {
	bool is_set;		/* the cluster has a restore_command */
	bool follows;		/* a primary, with nothing later sealed here */
	bool streams;		/* for ARCHIVE_STEADY_MS */
	bool feeds;		/* restore_command is in force */
	bool unfinished;	/* a copy that has never been consistent */
	bool counted;		/* the present cover names this standby */
	bool on_timeline;	/* its WAL ends on the primary's timeline */
	int64_t still_ms;	/* since it streamed, or got further */
	int64_t detect_ms;	/* setting */
};

/*
 * Is restore_command to be in force?  Never where the standby is counted on
 * and has yet to reach the primary's timeline: the archive may hold WAL of the
 * old primary from beyond the place where the new timeline began, and a
 * standby with that WAL reports as flushed what it has never seen.
 */
bool	archive_feeds(const struct archive_facts *facts);

#endif
