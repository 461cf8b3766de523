/*
 * point.h - recovery targets as users type them.
 */
#ifndef FAILOVERCTL_POINT_H
#define FAILOVERCTL_POINT_H

#include <jansson.h>
#include <stdint.h>

/*
 * Parses a target into {"time_us"}, {"lsn"}, {"xid"}, {"name"} or {"label"}, or
 * {} for "latest".  Returns NULL and sets errmsg on failure.
 */
json_t *point_read(const char *text, int64_t now_us, char *errmsg);
/* Works like point_read(), and prints on stderr how the text was understood. */
json_t *point_read_aloud(const char *text, int64_t now_us, char *errmsg);

/*
 * Formats a time so that point_read() can parse it, for example "2026-03-01
 * 02:30:07.25+01:00".  Returns out.
 */
#define POINT_TEXT_MAX 48
char *point_text(int64_t at_us, char out[POINT_TEXT_MAX]);

#endif
