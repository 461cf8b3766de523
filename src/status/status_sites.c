/*
 * status_sites.c - the sites in `status`, each with the forecast for its loss.
 */
#include "status_internal.h"

#include "core/sites.h"
#include "lib/json_text.h"
#include "status/explain.h"

static json_t *
number_or_null(uint64_t value, uint64_t unknown)
{
	return value != unknown ? json_integer((json_int_t)value) : json_null();
}

static json_t *
flag_or_null(const struct site_forecast *forecast, bool value)
{
	return forecast->outcome != SITE_UNKNOWN ? json_boolean(value) :
						   json_null();
}

static json_t *
forecast_json(const struct state *state, const struct site_forecast *forecast)
{
	char text[SITE_SENTENCE_MAX];

	return json_pack("{s:s,s:o,s:s?,s:s?,s:o,s:o,s:o,s:o,s:o}", "outcome",
	    site_outcome_name(forecast->outcome), "text",
	    control_text(explain_site_loss(state, forecast, text)), "command",
	    explain_site_command(forecast), "node",
	    forecast->member_id != 0 ? state_name(forecast->member_id, state) :
				       NULL,
	    "in_ms", number_or_null(forecast->in_ms, MS_UNKNOWN),
	    "stops_writes",
	    flag_or_null(forecast, forecast->in_ms == MS_UNKNOWN),
	    "loses_commits", flag_or_null(forecast, !forecast->loses_nothing),
	    "lag_bytes", number_or_null(forecast->lag_bytes, BYTES_UNKNOWN),
	    "lag_ms", number_or_null(forecast->lag_ms, MS_UNKNOWN));
}

/* A pause has its own warning, and so has a cluster without a standby. */
static void
warn_of_loss(struct status *s, const char *site,
    const struct site_forecast *forecast)
{
	const char *needed = explain_site_command(forecast);

	if (needed != NULL)
		status_warn_about(s, FINDING_site_needed, site,
		    "no automatic failover if site %s is lost: writes would "
		    "stop until you run \"%s\"",
		    site, needed);
	else if (forecast->outcome == SITE_COMMITS_STOP ||
	    forecast->commits_wait)
		status_warn_about(s, FINDING_site_needed, site,
		    "commits stop if site %s is lost, because durability is "
		    "required and too few standbys would be left",
		    site);
}

static json_t *
site_json(struct status *s, const struct decide_input *input, const char *site)
{
	struct site_forecast forecast = { .in_ms = MS_UNKNOWN,
		.lag_bytes = BYTES_UNKNOWN,
		.lag_ms = MS_UNKNOWN };
	json_t *nodes = json_array();
	int votes = 0;

	for (uint32_t i = 0; i < s->state->member_count; i++) {
		const struct member *member = &s->state->members[i];

		if (!site_has(site, member))
			continue;
		json_array_append_new(nodes, json_string(member->name));
		votes += member->voter;
	}
	if (!s->stale && !s->state->watch.on) {
		site_forecast_run(input, site, &forecast, NULL);
		if (!status_is_changing(s, input))
			warn_of_loss(s, site, &forecast);
	}
	return json_pack("{s:s,s:o,s:i,s:o}", "name", site, "nodes", nodes,
	    "votes", votes, "if_lost", forecast_json(s->state, &forecast));
}

json_t *
status_sites_json(struct status *s)
{
	const char *names[MEMBERS_MAX];
	const uint32_t count = sites_list(s->state, names);
	json_t *sites = json_array();
	struct decide_input input;

	if (!sites_in_effect(s->state))
		return sites;
	coordinator_input(s->parts->coordinator, &input);
	for (uint32_t i = 0; i < count; i++)
		json_array_append_new(sites, site_json(s, &input, names[i]));
	return sites;
}
