/*
 * timeline_watch.h - finds the timelines that others have taken in the user's archive.
 *
 * A test copy that runs with the cluster's archive_command leaves a history file
 * there.  A primary on a timeline of that number could archive nothing.
 */
#ifndef FAILOVERD_TIMELINE_WATCH_H
#define FAILOVERD_TIMELINE_WATCH_H

#include "execute/server.h"
#include "lib/background.h"

struct timeline_watch { /* all zero at first, except for server */
	struct server *server;
	struct background searches;
	uint64_t seal;	 /* during which the last search began */
	uint32_t newest; /* that the archive has beyond the cluster's, or 0 */
};

void timeline_watch_turn(struct timeline_watch *watch);
void timeline_watch_fill_report(const struct timeline_watch *watch,
    struct report *report);

#endif
