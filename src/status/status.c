/*
 * status.c - renders an assessment as the JSON of status.
 *
 * Nothing is judged here.  null means unknown, never 0.
 */
#include "status/status.h"

#include <stdio.h>
#include <stdlib.h>

#include "clients/client_uri.h"
#include "clients/gateways.h"
#include "core/durability.h"
#include "core/end_of_life.h"
#include "lib/json_text.h"
#include "status_internal.h"

/* Who is in maintenance, and until when. */
static json_t *
maintenance_json(const struct state *state)
{
	json_t *until = json_object();
	uint32_t i;

	for (i = 0; i < state->member_count; i++)
		if (state->members[i].maintenance_us != 0)
			json_object_set_new(until, state->members[i].name,
			    json_time(state->members[i].maintenance_us));
	return until;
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

/* The date is no warning, because an alarm about it would last for months. */
static json_t *
end_of_life_json(uint32_t major)
{
	const time_t end = (time_t)end_of_life_s(major);
	char date[16];

	if (!end_of_life_is_near(major, clock_wall_us() / 1000000))
		return json_null();
	return json_pack("{s:s,s:b}", "date",
	    clock_utc_text(date, sizeof(date), "%Y-%m-%d", end), "passed",
	    clock_wall_us() / 1000000 > end);
}

static json_t *
version_json(const struct assessment *s)
{
	const struct member *kept = state_kept_member(s->state);

	return json_pack("{s:i,s:o,s:o}", "major", (int)s->state->pg_major,
	    "end_of_life", end_of_life_json(s->state->pg_major), "kept",
	    kept == NULL ? json_null() :
			   json_pack("{s:s,s:i}", "node", kept->name, "major",
			       (int)s->state->upgrade.previous.major));
}

static json_t *
silences_json(const struct state *state)
{
	json_t *list = json_array();
	struct section_row row;
	const char *subject;
	size_t at = 0;

	while ((subject = silence_next(state, &at, &row)) != NULL)
		json_array_append_new(list, json_pack("{s:s,s:s,s:I,s:s}",
		    "code", row.key, "subject", subject, "until",
		    (json_int_t)(row.until_us / 1000000), "reason", row.value));
	return list;
}

/* Adds the parts that only some clusters use. */
static void
add_features(const struct assessment *s, json_t *data)
{
	const struct state *state = s->state;
	const struct cluster_ip *ip = &s->ip;
	json_t *sites = json_array(), *backups = status_backups_json(state);

	for (uint32_t i = 0; i < s->site_count; i++)
		json_array_append_new(sites, status_site_json(s, &s->sites[i]));
	json_object_set_new(data, "sites", sites);
	json_object_set_new(data, "sync_site", json_string(
	    setting_named(SETTING_SYNC_SITE)->words[state->settings.sync_site]));
	json_object_set_new(data, "observed", !state->watch.on ? json_null() :
	    json_pack("{s:s?}", "manager", s->manager.runs ?
	    manager_name(s->manager.kind) : NULL));
	json_object_set_new(data, "archive", status_archive_json(s));
	json_object_set_new(data, "postgresql", version_json(s));
	json_object_del(backups, "applied");
	json_object_set_new(data, "backups", backups);
	if (ip->source != NULL)
		json_object_set_new(data, "virtual_ip",
		    json_pack("{s:s,s:i,s:s?}", "address", ip->address.text,
		    "port", virtual_ip_port(ip->source), "holder",
		    ip->holder != NULL ? ip->holder->name : NULL));
	json_object_set_new(data, "window", window_status_json(s));
	gateways_add_status(s->parts->gateways, data);
}

json_t *
status_render(const struct assessment *s)
{
	const struct state *state = s->state;
	const bool paused = state->paused_until_us > clock_wall_us();
	json_t *data = json_object(), *nodes = json_array();
	json_t *warnings = json_array();

	add_features(s, data);
	json_object_set_new(data, "cluster", json_string(state->cluster));
	json_object_set_new(data, "generation",
	    json_integer((json_int_t)state->generation));
	json_object_set_new(data, "writes", assessment_writes_json(s));
	json_object_set_new(data, "silences", silences_json(state));
	json_object_set_new(data, "health",
	    json_string(health_name(s->health)));
	json_object_set_new(data, "epoch",
	    json_integer((json_int_t)s->reign->epoch));
	json_object_set_new(data, "coordinator", json_message_or_null(
	    local_member_name(s->local, local_coordinator(s->local))));
	json_object_set_new(data, "primary", json_message_or_null(s->primary));
	json_object_set_new(data, "durability",
	    json_string(durability_name(durability_in_force(state))));
	json_object_set_new(data, "sync_needed", json_integer(state->sync.k));
	json_object_set_new(data, "sync_since",
	    json_time(state->sync_since_us));
	json_object_set_new(data, "quorum", json_pack("{s:i,s:i,s:i}", "voters",
	    (int)s->voters, "reachable", (int)s->reachable_voters, "needed",
	    (int)quorum_majority(s->voters)));
	json_object_set_new(data, "copies", s->copies >= 0 ?
	    json_integer(s->copies) : json_null());
	json_object_set_new(data, "paused", json_boolean(paused));
	json_object_set_new(data, "paused_until", paused ?
	    json_integer(state->paused_until_us / 1000000) : json_null());
	json_object_set_new(data, "maintenance", maintenance_json(state));
	json_object_set_new(data, "stale", json_boolean(s->stale));
	WARNING_EACH(s, one)
		json_array_append_new(warnings, assessment_warning_json(one));
	json_object_set_new(data, "warnings", warnings);
	for (uint32_t i = 0; i < state->member_count; i++)
		json_array_append_new(nodes, status_node_json(s, &s->nodes[i]));
	json_object_set_new(data, "nodes", nodes);
	json_object_set_new(data, "uri", uri_json(state, data));
	return data;
}

json_t *
status_json(const struct control_parts *parts)
{
	struct assessment s;
	json_t *status = assess_cluster(parts, &s) ? status_render(&s) : NULL;

	assessment_free(&s);
	return status;
}
