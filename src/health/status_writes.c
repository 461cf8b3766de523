/*
 * status_writes.c - answers whether an application can write to the cluster
 * now.
 *
 * The answer takes the side of a client that connects and commits, so it can be
 * "no" while the primary is healthy.  It is for display only, and affects
 * neither the health of the cluster nor any decision.
 */
#include "status/status_internal.h"

#include <stdarg.h>

#include "core/liveness.h"
#include "core/primary_health.h"
#include "core/reach.h"
#include "core/shorten.h"
#include "lib/json_text.h"

/* A standby that confirms no WAL for this long makes commits wait. */
#define STALLED_MS 1000

enum writes {
	WRITES_NO,
	WRITES_YES,
	WRITES_UNKNOWN
};

__attribute__((format(printf, 2, 3))) static json_t *
writes_json(enum writes writes, const char *format, ...)
{
	char text[2 * TEXT_MAX_LEN];
	va_list ap;

	va_start(ap, format);
	shorten_vformat(text, sizeof(text), format, ap);
	va_end(ap);
	return json_pack("{s:o,s:o}", "possible",
	    writes == WRITES_UNKNOWN ? json_null() :
				       json_boolean(writes == WRITES_YES),
	    "text", control_text(text));
}

/* The PostgreSQL of a silent agent can commit until its lease has run out. */
static json_t *
judge_silent_primary(const struct status *s)
{
	const struct hearing *primary = view_of(s->view, s->reign->primary_id);
	struct primary_evidence evidence;

	liveness_primary(s->state, s->view, s->local->now, &evidence);
	if (!s->state->watch.on && evidence.majority_silent &&
	    monotime_diff_ms(s->local->now,
		primary != NULL ? primary->at : s->view->since) >
		s->state->settings.lease_ms)
		return writes_json(WRITES_NO,
		    "The primary %s is lost, and no standby has taken over.",
		    s->reign->name);
	return writes_json(WRITES_UNKNOWN,
	    "The agent of the primary %s is not reporting.", s->reign->name);
}

/*
 * The next three functions return the answer if they find an obstacle, and
 * otherwise NULL.
 */
static json_t *
judge_primary(const struct status *s)
{
	const char *name = s->reign->name;
	const struct report *report;

	if (state_open_outage(s->state) != NULL)
		return writes_json(WRITES_NO, "There is no primary.");
	switch (primary_health(s->state, s->view, s->local->now)) {
	case PRIMARY_NONE:
		return writes_json(WRITES_NO, "There is no primary.");
	case PRIMARY_PROMOTING:
		return writes_json(WRITES_NO, "%s is still being promoted.",
		    name);
	case PRIMARY_NOT_REPORTING:
		return judge_silent_primary(s);
	case PRIMARY_NOT_WRITING:
		report = &view_of(s->view, s->reign->primary_id)->report;
		if (report->pg_state == PG_UNKNOWN)
			return writes_json(WRITES_UNKNOWN,
			    "The agent of %s has not probed PostgreSQL yet.",
			    name);
		return writes_json(WRITES_NO,
		    "PostgreSQL on %s does not accept writes (%s).", name,
		    report->pg_state == PG_RUNNING ?
			"read-only" :
			pg_state_name(report->pg_state));
	case PRIMARY_NO_LEASE:
		/* An observed primary needs no lease. */
		if (s->state->watch.on)
			return NULL;
		return writes_json(WRITES_UNKNOWN,
		    "%s does not hold the lease, and will be stopped unless it "
		    "gets the lease back.",
		    name);
	case PRIMARY_GATED:
		return writes_json(WRITES_NO,
		    "%s was restarted after a crash, and refuses clients until "
		    "enough standbys have its WAL.",
		    name);
	case PRIMARY_BARRED:
	case PRIMARY_HEALTHY:
		break;
	}
	return NULL;
}

static json_t *
judge_access(const struct status *s, const struct report *primary,
    const json_t *virtual_ip)
{
	const struct report_activity *activity = &primary->more.activity;
	const uint32_t id = s->reign->primary_id;
	const char *name = s->reign->name;
	char problem[TEXT_MAX_LEN + 1];

	if (!reach_is_settled(s->state, s->view, id, s->local->now) ||
	    reach_is_shut(s->state, s->view, id, s->local->now))
		return writes_json(WRITES_NO, "Clients cannot use %s: %s.",
		    name,
		    reach_problem(s->state, s->view, id, s->local->now,
			problem));
	if (primary->more.health.barred)
		return writes_json(WRITES_NO, "New sessions on %s fail.", name);
	if (virtual_ip != NULL &&
	    json_is_null(json_object_get(virtual_ip, "holder")))
		return writes_json(WRITES_NO,
		    "The primary %s does not have the virtual IP %s.", name,
		    json_text(virtual_ip, "address"));
	if (activity->read_only)
		return writes_json(WRITES_NO,
		    "Sessions on %s are read-only, because "
		    "default_transaction_read_only is on.",
		    name);
	if (activity->max_connections > 0 &&
	    activity->connections + activity->reserved_connections >=
		activity->max_connections)
		return writes_json(WRITES_NO,
		    "%s refuses new clients: %u of %u connections are in use, "
		    "and %u are reserved. Open sessions can still write.",
		    name, activity->connections, activity->max_connections,
		    activity->reserved_connections);
	return NULL;
}

/* Returns true if a listed standby streams and keeps confirming WAL. */
static bool
acknowledges(const struct status *s, const struct report *primary,
    uint32_t member_id, uint32_t incarnation)
{
	const struct hearing *standby = view_of(s->view, member_id);

	if (standby != NULL && standby->report.pg_role == PG_ROLE_STANDBY &&
	    !monotime_is_never(standby->stalled_since) &&
	    monotime_diff_ms(s->view->judged, standby->stalled_since) >=
		STALLED_MS)
		return false;
	for (uint32_t i = 0; i < primary->walsender_count; i++)
		if (primary->walsenders[i].member_id == member_id &&
		    primary->walsenders[i].incarnation == incarnation &&
		    primary->walsenders[i].streaming)
			return true;
	return false;
}

static json_t *
judge_commits(const struct status *s, const struct report *primary)
{
	const struct sync_list *sync = &s->state->sync;
	unsigned acknowledging = 0, reporting = 0;

	if (primary->sync_lost || (sync->k == 0 && !s->state->sync_settled))
		return writes_json(WRITES_UNKNOWN,
		    "Commits may wait, because %s does not use the cluster's "
		    "current synchronous_standby_names.",
		    s->reign->name);
	for (unsigned i = 0; i < sync->count; i++) {
		const uint32_t id = sync->names[i].member_id;

		if (!acknowledges(s, primary, id, sync->names[i].incarnation))
			continue;
		acknowledging++;
		reporting += liveness_of(s->state, s->view, id,
				 s->local->now) <= LIVENESS_LATE;
	}
	if (acknowledging < sync->k)
		return writes_json(WRITES_NO,
		    "Commits on %s wait for a synchronous standby: %u needed, "
		    "%u answering.",
		    s->reign->name, sync->k, acknowledging);
	/* An idle primary does not notice that a standby's host is lost. */
	if (reporting < sync->k && primary->more.activity.transactions == 0)
		return writes_json(WRITES_UNKNOWN,
		    "Commits on %s need a standby whose agent is not "
		    "reporting.",
		    s->reign->name);
	return NULL;
}

json_t *
status_writes_json(const struct status *s, const json_t *virtual_ip)
{
	const struct report *primary;
	json_t *answer;

	if (s->stale)
		return writes_json(WRITES_UNKNOWN,
		    "%s has no coordinator. A primary that is cut off from the "
		    "majority of the voters stops.",
		    s->local->conf.node);
	answer = judge_primary(s);
	if (answer != NULL)
		return answer;
	primary = &view_of(s->view, s->reign->primary_id)->report;
	answer = judge_access(s, primary, virtual_ip);
	if (answer != NULL)
		return answer;
	if (s->state->watch.on)
		return writes_json(WRITES_YES,
		    "%s is read-write. failoverd only observes the cluster, "
		    "and does not know whether commits wait for a standby.",
		    s->reign->name);
	answer = judge_commits(s, primary);
	if (answer != NULL)
		return answer;
	return writes_json(WRITES_YES, "%s accepts clients and commits.",
	    s->reign->name);
}
