/*
 * http_haproxy.h - health checks that carry "?haproxy=n1,n2,n3".
 *
 * The file that `failoverctl haproxy` prints sends this query.  Anybody else can
 * send it too, so its text is only compared, and never kept or shown.
 */
#ifndef FAILOVERD_HTTP_HAPROXY_H
#define FAILOVERD_HTTP_HAPROXY_H

#include "core/monotime.h"
#include "core/report.h"
#include "core/state.h"
#include "web/http.h"

/* Begins as zeroes and started. */
struct http_haproxy {
	monotime_t started;			/* of this agent */
	monotime_t passed[HTTP_PATH_COUNT];	/* the last answer of 200 */
	struct haproxy_gap gaps[HAPROXY_GAPS_MAX];
	monotime_t seen[HAPROXY_GAPS_MAX];	/* each of the gaps */
};

/*
 * The status to send in place of code.  503 becomes 404 shortly after the last
 * 200 and after the agent's start: HAProxy then sends no new clients, but keeps
 * the open sessions.
 */
int	http_haproxy_code(struct http_haproxy *haproxy, enum http_path path,
	    int code, int64_t detect_ms, monotime_t now);

/* Whether name is in the list, which has commas between its names. */
bool	http_haproxy_knows(const char *list, const char *name);

/* Notes the data nodes that the HAProxy at address does not have in its list. */
void	http_haproxy_hear(struct http_haproxy *haproxy,
	    const struct state *state, const char *address, const char *list,
	    monotime_t now);

/* The gaps that were noted in the last few seconds. */
void	http_haproxy_report(const struct http_haproxy *haproxy, monotime_t now,
	    struct report_haproxy *report);

#endif
