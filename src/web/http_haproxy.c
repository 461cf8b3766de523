/*
 * http_haproxy.c - handles health checks that carry "?haproxy=n1,n2,n3".
 *
 * These functions do no I/O.  They must never turn another status code into
 * 200.
 */
#include "http_haproxy.h"

#include <string.h>

#include "core/shorten.h"

#define GRACE_MIN_MS 2000
/*
 * how long a node missing from an HAProxy configuration is remembered; HAProxy
 * checks several times a second
 */
#define FORGET_MS 3000

static bool
is_within(monotime_t now, monotime_t then, int64_t limit_ms)
{
	return !monotime_is_never(then) &&
	    monotime_diff_ms(now, then) < limit_ms;
}

int
http_haproxy_code(struct http_haproxy *haproxy, enum http_path path, int code,
    int64_t detect_ms, monotime_t now)
{
	int64_t grace_ms = detect_ms * 4 / 3;

	if (grace_ms < GRACE_MIN_MS)
		grace_ms = GRACE_MIN_MS;
	if (code == 200)
		haproxy->passed[path] = now;
	if (code == 503 &&
	    (is_within(now, haproxy->passed[path], grace_ms) ||
		is_within(now, haproxy->started, grace_ms)))
		return 404;
	return code;
}

bool
http_haproxy_knows(const char *list, const char *name)
{
	for (;;) {
		const size_t len = strcspn(list, ",");

		if (len == strlen(name) && strncmp(list, name, len) == 0)
			return true;
		if (list[len] == '\0')
			return false;
		list += len + 1;
	}
}

/*
 * Records that a member is missing from the configuration of the HAProxy at
 * address.  If the table is full, the new entry is dropped, so that this node's
 * report does not keep changing.
 */
static void
note_gap(struct http_haproxy *haproxy, const char *address, uint32_t member_id,
    monotime_t now)
{
	int i, slot = -1;

	for (i = 0; i < HAPROXY_GAPS_MAX; i++)
		if ((haproxy->gaps[i].member_id == member_id &&
			strcmp(haproxy->gaps[i].address, address) == 0) ||
		    (slot < 0 && !is_within(now, haproxy->seen[i], FORGET_MS)))
			slot = i;
	if (slot < 0)
		return;
	haproxy->gaps[slot] = (struct haproxy_gap){ .member_id = member_id };
	shorten_copy(haproxy->gaps[slot].address,
	    sizeof(haproxy->gaps[slot].address), address);
	haproxy->seen[slot] = now;
}

void
http_haproxy_note_gaps(struct http_haproxy *haproxy, const struct state *state,
    const char *address, const char *list, monotime_t now)
{
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (member->has_data && member->phase == MEMBER_READY &&
		    !http_haproxy_knows(list, member->name))
			note_gap(haproxy, address, member->id, now);
	}
}

void
http_haproxy_report(const struct http_haproxy *haproxy, monotime_t now,
    struct report_haproxy *report)
{
	unsigned i;

	memset(report, 0, sizeof(*report));
	for (i = 0; i < HAPROXY_GAPS_MAX; i++)
		if (is_within(now, haproxy->seen[i], FORGET_MS))
			report->gaps[report->gap_count++] = haproxy->gaps[i];
}
