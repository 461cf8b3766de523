/*
 * sync_site.c - checks "config set" against the sites, and tells the operator
 * what remote commits will cost.
 */
#include "control_sites.h"

#include "core/durability.h"
#include "core/sites.h"
#include "core/tags.h"

/* keys in the request's args */
#define COST	"site_cost"
#define WARNING "site_warning"

/* Agents measure their round trip only once every member has a site. */
#define MEASURE_MS 2000

/* Returns 0 if the member cannot acknowledge commits or was not measured. */
static uint32_t
round_trip_us(const struct request *r, const struct member *member,
    const char *except_site)
{
	const struct hearing *hearing = view_of(&r->coordinator->view,
	    member->id);

	if (hearing == NULL || !member->has_data ||
	    !tag_may_acknowledge(member) || site_has(except_site, member) ||
	    member->id == state_reign(&r->local->state)->primary_id)
		return 0;
	return hearing->report.more.site.round_trip_us;
}

/*
 * Returns the round trip to the last of the "needed" nearest standbys, or 0.  A
 * cascading standby acknowledges only for a number that the operator has given.
 */
static uint32_t
commit_wait_us(const struct request *r, int64_t needed, int64_t given,
    const char *except_site, const char **site)
{
	const struct state *state = &r->local->state;
	uint32_t best = 0;

	for (uint32_t i = 0; i < state->member_count; i++) {
		const uint32_t us = round_trip_us(r, &state->members[i],
		    except_site);
		int64_t as_near = 0;

		for (uint32_t j = 0; j < state->member_count; j++) {
			const uint32_t other = round_trip_us(r,
			    &state->members[j], except_site);

			as_near += other != 0 && other <= us &&
			    (needed <= given ||
				tag_wanted_upstream(&state->members[j]) == 0);
		}
		if (as_near >= needed && (best == 0 || us < best)) {
			best = us;
			*site = state->members[i].site;
		}
	}
	return best;
}

static uint32_t
count_data_sites(const struct state *state)
{
	const char *names[MEMBERS_MAX];
	const uint32_t count = sites_list(state, names);
	uint32_t with_data = 0;

	for (uint32_t i = 0; i < count; i++)
		with_data += sites_standbys_outside(state, names[i], 0) <
		    sites_standbys_outside(state, "", 0);
	return with_data;
}

static json_t *
describe_cost(const struct request *r, const struct settings *wanted)
{
	const struct state *state = &r->local->state;
	const char *site = "";
	const int64_t needed =
	    setting_is_default(setting_named("sync_standbys"), wanted) ?
	    durability_standbys_awaited(state, count_data_sites(state) - 1) :
	    wanted->sync_standbys;
	const uint32_t now_us = state->sync.k == 0 ?
	    0 :
	    commit_wait_us(r, state->sync.k, state->settings.sync_standbys, "",
		&site);
	const uint32_t then_us = commit_wait_us(r, needed,
	    wanted->sync_standbys, sites_of_primary(state), &site);

	if (then_us == 0)
		return json_string(
		    "Commits will wait for another site. The "
		    "round trip has not been measured yet.");
	return json_sprintf(
	    "Commits will wait for site %s: about %u ms, now %u "
	    "ms.",
	    site, (then_us + 999) / 1000, (now_us + 999) / 1000);
}

static bool
awaits_measurement(struct request *r)
{
	const struct state *state = &r->local->state;
	bool is_complete = true;

	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (member->has_data && tag_may_acknowledge(member) &&
		    member->id != state_reign(state)->primary_id)
			is_complete = is_complete &&
			    round_trip_us(r, member, "") != 0;
	}
	return !is_complete && request_retries(r, MEASURE_MS);
}

static bool
requires_remote(const struct settings *settings)
{
	return settings->sync_site == SYNC_SITE_REMOTE &&
	    settings->durability == DURABILITY_REQUIRED;
}

bool
sync_site_allows(struct request *r, const struct settings *wanted)
{
	const struct state *state = &r->local->state;
	const struct settings *now = &state->settings;
	char errmsg[ERRMSG_MAX];

	if (wanted->sync_site != SYNC_SITE_REMOTE)
		return true;
	if ((now->sync_site != SYNC_SITE_REMOTE ||
		wanted->sync_standbys > now->sync_standbys) &&
	    sites_check_remote(state, wanted->sync_standbys, errmsg) != 0)
		return request_refuse(r,
		    sites_in_effect(state) ?
			"Add a standby in another site first." :
			"Run failoverctl set NODE site=NAME for each of them.",
		    "%s", errmsg);
	if (now->sync_site != SYNC_SITE_REMOTE && awaits_measurement(r))
		return false;
	if (now->sync_site != SYNC_SITE_REMOTE)
		json_object_set_new(r->args, COST, describe_cost(r, wanted));
	if (requires_remote(wanted) && !requires_remote(now) &&
	    count_data_sites(state) == 2)
		json_object_set_new(r->args, WARNING,
		    json_string("Durability is required and only two sites "
				"have data, so the loss of either site stops "
				"commits. With durability=auto, commits "
				"would go on in the remaining site."));
	return true;
}

const char *
sync_site_cost(const struct request *r)
{
	return request_text_arg(r, COST);
}

const char *
sync_site_warning(const struct request *r)
{
	return request_text_arg(r, WARNING);
}
