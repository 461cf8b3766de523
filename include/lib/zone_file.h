/*
 * zone_file.h - loads the time zone of a maintenance window from this host.
 */
#ifndef FAILOVERD_ZONE_FILE_H
#define FAILOVERD_ZONE_FILE_H

#include "core/window.h"

/* Parses the setting, and loads its zone.  Returns -1 with errmsg if either fails. */
int zone_file_load(const char *setting, struct window *window,
    struct time_zone *zone, char *errmsg);

#endif
