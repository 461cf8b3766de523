/*
 * sites.c - looks up sites in the replicated state.  Nothing here changes it.
 */
#include "core/sites.h"

#include <stdio.h>
#include <string.h>

#include "core/mutant.h"
#include "core/tags.h"
#include "core/texts.h"
#include "core/typed.h"

#define ALPHANUMERIC "abcdefghijklmnopqrstuvwxyz0123456789"

/* ---- one site ---- */

int
site_parse(const char *text, char site[NAME_MAX_LEN + 1], char *errmsg)
{
	char word[2 * NAME_MAX_LEN];
	size_t len;

	memset(site, 0, NAME_MAX_LEN + 1);
	len = strlen(typed_word(text, word, sizeof(word)));
	if (len <= NAME_MAX_LEN && strspn(word, ALPHANUMERIC "-_.") == len &&
	    (len == 0 || strchr(ALPHANUMERIC, word[0]) != NULL)) {
		memcpy(site, word, len);
		return 0;
	}
	snprintf(errmsg, ERRMSG_MAX,
	    "\"%.64s\" is not a valid site name: it must start with a letter "
	    "or digit and have at most %d letters, digits, \"-\", \"_\" and "
	    "\".\"",
	    text, NAME_MAX_LEN);
	return -1;
}

bool
site_has(const char *site, const struct member *member)
{
	return member != NULL && site[0] != '\0' &&
	    strcmp(site, member->site) == 0;
}

uint32_t
site_member_count(const struct state *state, const char *site)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < state->member_count; i++)
		count += site_has(site, &state->members[i]);
	return count;
}

const char *
site_member_names(const struct state *state, const char *site,
    char text[SITE_TEXT_MAX])
{
	memset(text, 0, SITE_TEXT_MAX);
	for (uint32_t i = 0; i < state->member_count; i++)
		if (site_has(site, &state->members[i]))
			text_join(text, SITE_TEXT_MAX, ", ", "%s",
			    state->members[i].name);
	return text;
}

/* ---- all sites ---- */

bool
sites_in_effect(const struct state *state)
{
	for (uint32_t i = 0; i < state->member_count; i++)
		if (state->members[i].site[0] == '\0')
			return false;
	return state->member_count > 0;
}

const char *
sites_missing(const struct state *state, char text[SITE_TEXT_MAX])
{
	memset(text, 0, SITE_TEXT_MAX);
	for (uint32_t i = 0; i < state->member_count; i++)
		if (state->members[i].site[0] == '\0')
			text_join(text, SITE_TEXT_MAX, ", ", "%s",
			    state->members[i].name);
	return text;
}

uint32_t
sites_list(const struct state *state, const char *names[MEMBERS_MAX])
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < state->member_count; i++) {
		const char *site = state->members[i].site;
		uint32_t known = 0;

		while (known < count && strcmp(names[known], site) != 0)
			known++;
		if (known == count && site[0] != '\0')
			names[count++] = site;
	}
	return count;
}

const char *
sites_of_primary(const struct state *state)
{
	const struct reign *open = state_last_opened(state);
	const struct member *primary;

	if (open == NULL || !sites_in_effect(state))
		return "";
	/* The name stays when a member gets a new id. */
	primary = state_member_named(state, open->name);
	return primary != NULL ? primary->site : "";
}

uint32_t
sites_timeline_offset(const struct state *state)
{
	const struct member *survivor = state_member(state,
	    state->forced.survivor_id);
	uint32_t rank = 0;

	if (RULE_OFF("survivor-timelines"))
		return 0;
	for (uint32_t i = 0; i < state->dropped_count; i++)
		rank += state->dropped[i].id < state->members[0].id;
	for (uint32_t i = 0; survivor != NULL && i < state->member_count; i++)
		rank += site_has(survivor->site, &state->members[i]) &&
		    strcmp(state->members[i].name, survivor->name) < 0;
	/* The step leaves room for promotions that fail. */
	return 3 * rank % FORCED_STEP;
}

bool
sites_awaits_identity(const struct state *state, const struct member *member)
{
	return member->id < state->forced.first_member_id &&
	    member->id != state->forced.survivor_id;
}

/* ---- the standbys that commits wait for ---- */

static bool
is_standby_outside(const struct member *member, const char *site)
{
	return member->has_data && member->phase == MEMBER_READY &&
	    !member->leaving && !site_has(site, member);
}

bool
sites_are_far(const struct state *state)
{
	return sites_in_effect(state) && !state->settings.sites_are_near;
}

bool
sites_is_near_primary(const struct state *state, uint32_t member_id)
{
	const struct reign *reign = state_reign(state);
	const struct member *primary = reign != NULL ?
	    state_member(state, reign->primary_id) :
	    NULL;

	return sites_are_far(state) && primary != NULL &&
	    primary->id != member_id &&
	    site_has(primary->site, state_member(state, member_id));
}

bool
sites_commit_remotely(const struct state *state, const char *site)
{
	if (state->settings.sync_site != SYNC_SITE_REMOTE || site[0] == '\0' ||
	    RULE_OFF("remote-listed"))
		return false;
	for (uint32_t i = 0; i < state->member_count; i++)
		if (is_standby_outside(&state->members[i], site) &&
		    (!state->members[i].given_up ||
			RULE_OFF("given-up-not-remote")))
			return true;
	return false;
}

bool
sites_prefer_to_list(const struct state *state, const struct member *member)
{
	const char *site = sites_of_primary(state);

	return !site_has(site, member) || !sites_commit_remotely(state, site);
}

uint32_t
sites_listed_elsewhere(const struct state *state)
{
	const char *site = sites_of_primary(state);
	uint32_t count = 0;

	for (uint8_t i = 0; i < state->sync.count && site[0] != '\0'; i++) {
		/* A member that has got a new ID is still listed by the old one. */
		const struct member *member = state_member(state,
		    state->sync.names[i].member_id);

		count += member != NULL && !site_has(site, member);
	}
	return count;
}

bool
sites_list_is_remote(const struct state *state)
{
	return state->sync.k > 0 && state->sync.count > 0 &&
	    sites_listed_elsewhere(state) == state->sync.count;
}

uint32_t
sites_standbys_outside(const struct state *state, const char *site,
    uint32_t except_id)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		count += member->id != except_id &&
		    is_standby_outside(member, site) &&
		    tag_may_acknowledge(member);
	}
	return count;
}

/* ---- what is allowed ---- */

static int
refuse_too_few(int64_t needed, const char *site, uint32_t count, char *errmsg)
{
	snprintf(errmsg, ERRMSG_MAX,
	    "with sync_site = remote, commits wait for %lld standby%s outside "
	    "site %s, but %s%.0u could acknowledge there",
	    (long long)needed, needed == 1 ? "" : "s", site,
	    count == 0 ? "none" : "only ", count);
	return -1;
}

int
sites_check_remote(const struct state *state, int64_t needed, char *errmsg)
{
	const char *site = sites_of_primary(state);
	const uint32_t count = sites_standbys_outside(state, site, 0);
	char names[SITE_TEXT_MAX];

	if (site[0] != '\0')
		return count >= needed ?
		    0 :
		    refuse_too_few(needed, site, count, errmsg);
	snprintf(errmsg, ERRMSG_MAX,
	    "sync_site cannot be remote until every member has a site; "
	    "without one: %s",
	    sites_missing(state, names));
	return -1;
}

int
sites_check_move(const struct state *state, const struct member *member,
    const char *site, char *errmsg)
{
	const char *from = sites_of_primary(state), *to = from;
	uint32_t count;

	if (state->settings.sync_site != SYNC_SITE_REMOTE)
		return 0;
	if (site[0] == '\0') {
		snprintf(errmsg, ERRMSG_MAX,
		    "%s must have a site while sync_site is remote",
		    member->name);
		return -1;
	}
	if (member->id == state_reign(state)->primary_id)
		to = site;
	count = sites_standbys_outside(state, to, member->id) +
	    (member->has_data && tag_may_acknowledge(member) &&
		strcmp(site, to) != 0);
	if (count >= state->settings.sync_standbys ||
	    count >= sites_standbys_outside(state, from, 0))
		return 0;
	return refuse_too_few(state->settings.sync_standbys, to, count, errmsg);
}
