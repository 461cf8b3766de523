/*
 * zone_file.c - reads a time zone's file from the directory of tzdata.
 */
#include "lib/zone_file.h"

#include "lib/fail.h"
#include "lib/file.h"
#include "lib/path.h"

int
zone_file_load(const char *setting, struct window *window,
    struct time_zone *zone, char *errmsg)
{
	int32_t offset_s;
	ssize_t len;

	if (window_parse(setting, window, errmsg) != 0)
		return -1;
	*zone = (struct time_zone){ .fixed_s = window->zone_s };
	if (window->zone_name[0] == '\0')
		return 0;
	len = file_read_head(PATH_JOIN("/usr/share/zoneinfo",
				 window->zone_name),
	    (char *)zone->file, sizeof(zone->file));
	zone->len = len > 0 ? (size_t)len : 0;
	if (len > 0 && time_zone_offset(zone, 0, &offset_s) == 0)
		return 0;
	return fail(errmsg,
	    "time zone \"%s\" of maintenance_window is not known on this host; "
	    "check its spelling and capitals, or install the package tzdata",
	    window->zone_name);
}
