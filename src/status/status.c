/*
 * status.c - status as JSON: the cluster, and the verdict on its health.
 *
 * Only the coordinator sees the whole; another node shows what it knows of
 * itself and whom it can reach, marked stale.  null means unknown, never 0.
 */
#include "status/status.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clients/gateways.h"
#include "consensus/coordinator.h"
#include "core/copies.h"
#include "core/primary_health.h"
#include "clients/client_uri.h"
#include "lib/json_text.h"
#include "net/control.h"
#include "health/alarm.h"
#include "status_internal.h"

static json_t *
quorum_json(const struct status *s)
{
	const struct raft *raft = raftio_raft(s->local->raftio);
	uint32_t voters = raft_voters(&raft->config);

	return json_pack("{s:i,s:o,s:i}", "voters", (int)voters,
	    "reachable", json_integer(s->stale ?
	    status_linked_voters(s->local) :
	    (int)raft_fresh_voters(raft, s->local->now)),
	    "needed", (int)quorum_majority(voters));
}

/* Who is in maintenance, and until when. */
static json_t *
maintenance_json(const struct state *state)
{
	json_t *until = json_object();
	uint32_t i;

	for (i = 0; i < state->member_count; i++)
		if (state->members[i].maintenance_us != 0)
			json_object_set_new(until, state->members[i].name,
			    json_real((double)state->members[i].
			    maintenance_us / 1e6));
	return until;
}

static void
put_health(struct status *s, json_t *data, int *exit_status)
{
	const char *health = "healthy";

	*exit_status = EXIT_DONE;
	if (s->stale) {
		health = "unknown";
		*exit_status = EXIT_CANNOT_TELL;
	} else if (s->state->watch.on ? state_open_outage(s->state) != NULL :
	    !primary_is_healthy(s->state, s->view, s->local->now)) {
		health = "no-primary";
		*exit_status = EXIT_NO_PRIMARY;
	} else if (s->degraded) {
		health = "degraded";
		*exit_status = EXIT_DEGRADED;
	}
	json_object_set_new(data, "health", json_string(health));
}

/* Returns the string that `failoverctl uri` prints without options. */
static json_t *
uri_json(const struct state *state, const json_t *status)
{
	struct client_target target = { .dbname = CLIENT_DEFAULT_DBNAME };
	char *text = NULL;
	size_t len = 0;
	FILE *out = open_memstream(&text, &len);
	json_t *uri;

	if (out == NULL)
		return json_null();
	target.servers = json_array();
	client_choose_servers(&target, status, false);
	client_choose_times(&target, state->watch.on ? 0 :
	    state->settings.detect_ms, false);
	uri_put_libpq(out, &target);
	uri = fclose(out) == 0 && json_array_size(target.servers) > 0 ?
	    control_text(text) : json_null();
	json_decref(target.servers);
	free(text);
	return uri;
}

static void
add_sites(struct status *s, json_t *data)
{
	status_warn_of_sites(s);
	json_object_set_new(data, "sites", status_sites_json(s));
	json_object_set_new(data, "sync_site", json_string(
	    setting_named(SETTING_SYNC_SITE)->words[s->state->settings.sync_site]));
}

/* What this node can see without a coordinator: itself. */
static const struct view *
own_view(const struct control_parts *parts)
{
	static struct view view;
	struct report own;

	view_reset(&view, parts->local->now);
	parts->calls->report(parts->calls->arg, &own);
	state_hear(&view, &own, parts->local->now);
	return &view;
}

json_t *
status_json(const struct control_parts *parts, int *exit_status)
{
	const struct state *state = &parts->local->state;
	struct status s = { .parts = parts, .local = parts->local,
		.state = state, .view = &parts->coordinator->view };
	const char *coordinator = local_member_name(parts->local,
	    local_coordinator(parts->local));
	json_t *data, *nodes;
	uint32_t i;
	int copies;

	s.reign = state_reign(state);
	if (s.reign == NULL)
		return NULL;
	s.stale = !raftio_may_decide(parts->local->raftio);
	if (s.stale)
		s.view = own_view(parts);
	s.warnings = json_array();
	data = json_object();
	nodes = json_array();
	gateways_warn(parts->gateways, &s);
	for (i = 0; i < state->member_count; i++)
		json_array_append_new(nodes, status_node_json(&s,
		    &state->members[i]));
	if (!status_warn_if_shut_out(&s))
		status_warn_of_cluster(&s);
	status_advise_way_on(&s);
	add_sites(&s, data);
	json_object_set_new(data, "observed", status_watch_json(&s));
	json_object_set_new(data, "archive", state->watch.on ? json_null() :
	    status_archive_json(&s));
	json_object_set_new(data, "postgresql", status_version_json(&s));
	status_warn_of_backups(&s);
	status_warn_of_differences(&s);
	status_warn_of_identities(&s);
	if (alarms_failure(parts->alarms) != NULL)
		status_warn(&s, FINDING_alarm_unsent,
		    "an alarm could not be sent: %s",
		    alarms_failure(parts->alarms));
	json_object_set_new(data, "backups", status_backups_json(state));
	json_object_del(json_object_get(data, "backups"), "applied");
	status_add_virtual_ip(&s, data);
	gateways_add_status(parts->gateways, data);
	json_object_set_new(data, "cluster", json_string(state->cluster));
	json_object_set_new(data, "generation",
	    json_integer((json_int_t)state->generation));
	json_object_set_new(data, "writes", status_writes_json(&s));
	json_object_set_new(data, "silences", status_silences_json(&s));
	put_health(&s, data, exit_status);
	json_object_set_new(data, "epoch",
	    json_integer((json_int_t)s.reign->epoch));
	json_object_set_new(data, "coordinator", coordinator != NULL ?
	    json_string(coordinator) : json_null());
	json_object_set_new(data, "primary", state_phase(state) < REIGN_OPEN ||
	    state_open_outage(state) != NULL ? json_null() :
	    json_string(state_name(s.reign->primary_id, state)));
	json_object_set_new(data, "durability",
	    json_string(durability_name(state->settings.durability)));
	json_object_set_new(data, "sync_needed", json_integer(state->sync.k));
	json_object_set_new(data, "sync_since", state->sync_since_us != 0 ?
	    json_real((double)state->sync_since_us / 1e6) : json_null());
	json_object_set_new(data, "quorum", quorum_json(&s));
	copies = s.stale || state->watch.on ? -1 : copies_count(state, s.view, parts->local->now);
	json_object_set_new(data, "copies", copies >= 0 ?
	    json_integer(copies) : json_null());
	json_object_set_new(data, "paused",
	    json_boolean(state->paused_until_us > clock_wall_us()));
	json_object_set_new(data, "paused_until", state->paused_until_us >
	    clock_wall_us() ? json_integer((json_int_t)(
	    state->paused_until_us / 1000000)) : json_null());
	json_object_set_new(data, "maintenance", maintenance_json(state));
	json_object_set_new(data, "stale", json_boolean(s.stale));
	json_object_set_new(data, "warnings", s.warnings);
	json_object_set_new(data, "nodes", nodes);
	json_object_set_new(data, "uri", uri_json(state, data));
	return data;
}
