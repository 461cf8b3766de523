/*
 * when_zone.c - resolves time zone names and abbreviations.
 *
 * An unchecked name must never be passed to the C library, which silently
 * treats any unknown zone as UTC.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "core/texts.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "when_internal.h"

#define ZONE_DIRECTORY "/usr/share/zoneinfo"
#define ZONE_PATH_MAX  1024

static const struct {
	const char *name;
	int minutes;
} abbreviations[] = {
	{ "Z", 0 },
	{ "UT", 0 },
	{ "UTC", 0 },
	{ "GMT", 0 },
	{ "WET", 0 },
	{ "WEST", 60 },
	{ "BST", 60 },
	{ "CET", 60 },
	{ "CEST", 120 },
	{ "MET", 60 },
	{ "MEST", 120 },
	{ "MEZ", 60 },
	{ "MESZ", 120 },
	{ "EET", 120 },
	{ "EEST", 180 },
	{ "MSK", 180 },
	{ "IDT", 180 },
	{ "WAT", 60 },
	{ "CAT", 120 },
	{ "SAST", 120 },
	{ "EAT", 180 },
	{ "PKT", 300 },
	{ "WIB", 420 },
	{ "WITA", 480 },
	{ "WIT", 540 },
	{ "HKT", 480 },
	{ "SGT", 480 },
	{ "JST", 540 },
	{ "KST", 540 },
	{ "AWST", 480 },
	{ "ACST", 570 },
	{ "ACDT", 630 },
	{ "AEST", 600 },
	{ "AEDT", 660 },
	{ "NZST", 720 },
	{ "NZDT", 780 },
	{ "BRT", -180 },
	{ "NST", -210 },
	{ "NDT", -150 },
	{ "ADT", -180 },
	{ "EST", -300 },
	{ "EDT", -240 },
	{ "CDT", -300 },
	{ "MST", -420 },
	{ "MDT", -360 },
	{ "PST", -480 },
	{ "PDT", -420 },
	{ "AKST", -540 },
	{ "AKDT", -480 },
	{ "HST", -600 },
};

static const struct {
	const char *name, *readings;
} ambiguous[] = {
	{ "CST", "-06:00 for North America or +08:00 for China" },
	{ "IST", "+05:30 for India, +02:00 for Israel or +01:00 for Ireland" },
	{ "AST", "-04:00 for Atlantic time or +03:00 for Arabia" },
};

const char *
when_offset_text(long offset_s, char text[16])
{
	const long minutes = labs(offset_s) / 60;

	snprintf(text, 16, "%c%02ld:%02ld", offset_s < 0 ? '-' : '+',
	    minutes / 60 % 100, minutes % 60);
	return text;
}

/*
 * Looks up the UTC offset of a time zone abbreviation.  The abbreviations of
 * this host's own zone, in summer or winter, take precedence over the built-in
 * table.
 */
static bool
find_abbreviation(const char *name, time_t now, int *offset_s)
{
	struct tm tm;

	for (time_t at = now; at > now - 366L * DAY_S; at -= 30L * DAY_S)
		if (localtime_r(&at, &tm) != NULL &&
		    strcasecmp(name, tm.tm_zone) == 0) {
			*offset_s = (int)tm.tm_gmtoff;
			return true;
		}
	for (size_t i = 0; i < sizeof(abbreviations) / sizeof(abbreviations[0]);
	     i++)
		if (strcasecmp(name, abbreviations[i].name) == 0) {
			*offset_s = abbreviations[i].minutes * 60;
			return true;
		}
	return false;
}

/*
 * Changes the letter case of the first len characters of name to match a file
 * in the directory.
 */
static void
correct_case(const char *directory, char *name, size_t len)
{
	struct walk walk = directory_walk(directory, "*", NULL);

	while (walk_next(&walk))
		if (strlen(walk.name) == len &&
		    strncasecmp(walk.name, name, len) == 0)
			memcpy(name, walk.name, len);
}

static bool
find_name(char *name)
{
	const char *root = getenv("TZDIR");
	char path[ZONE_PATH_MAX], magic[sizeof("TZif")];

	snprintf(path, sizeof(path), "%s",
	    root != NULL && root[0] != '\0' ? root : ZONE_DIRECTORY);
	while (*name != '\0') {
		const size_t len = strcspn(name, "/");

		correct_case(path, name, len);
		text_append(path, sizeof(path), "/%.*s", (int)len, name);
		name += len + (name[len] == '/');
		if (*name == '\0' && name[-1] == '/')
			return false;
	}
	file_read_head(path, magic, sizeof(magic));
	return strcmp(magic, "TZif") == 0;
}

int
when_find_zone(struct parsed_time *w, time_t now, char *errmsg)
{
	const char *readings = NULL;
	int offset_s;

	if (w->zone[0] == '\0')
		return 0;
	for (size_t i = 0; i < sizeof(ambiguous) / sizeof(ambiguous[0]); i++)
		if (strcasecmp(w->zone, ambiguous[i].name) == 0)
			readings = ambiguous[i].readings;
	if (find_abbreviation(w->zone, now, &offset_s)) {
		/*
		 * If both an offset and an abbreviation are given, as in "+0100
		 * CET", the offset takes precedence.
		 */
		w->offset_s = w->has_offset ? w->offset_s : offset_s;
		w->has_offset = true;
	} else if (readings != NULL && !w->has_offset)
		return fail(errmsg, "time zone \"%s\" is ambiguous; write %s",
		    w->zone, readings);
	else if (readings == NULL && !find_name(w->zone))
		return fail(errmsg,
		    "time zone \"%.40s\" is not known on this host; use an "
		    "offset such as +01:00 or a name such as Europe/Berlin, or "
		    "omit it for local time",
		    w->zone);
	if (w->has_offset)
		w->zone[0] = '\0';
	return 0;
}
