/*
 * state_site.c - applies and encodes the commands about sites.
 *
 * A standby that is the upstream of its site never has an upstream itself, so
 * the coordinator's choices cannot form a cycle with the operator's tags.
 */
#include "state_internal.h"

#include <string.h>

#include "core/mutant.h"
#include "core/sites.h"
#include "state_codec.h"

/* Two forced sides can give out this many member ids without a collision. */
#define FORCED_ID_STEP MEMBERS_MAX

/* Returns the member, or NULL with the reason why the command is ignored. */
static struct member *
member_of_command(struct state *state, uint32_t id, char *why)
{
	struct member *member = state_member_by_id(state, id);

	if (member == NULL)
		state_ignored(why, "no member has id %u", id);
	return member;
}

/* ---- upstreams ---- */

static void
clear_site_upstream(struct member *member)
{
	if (member->site_upstream_id != 0)
		member->direct = DIRECT_NOT;
	member->site_upstream_id = 0;
}

void
state_clear_site_upstreams(struct state *state, uint32_t member_id)
{
	for (uint32_t i = 0; i < state->member_count; i++) {
		struct member *member = &state->members[i];

		if (member_id == 0 || member->id == member_id ||
		    member->site_upstream_id == member_id)
			clear_site_upstream(member);
	}
}

bool
state_apply_site_upstream(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	struct member *member = member_of_command(state,
	    command->u.site_upstream.id, why);
	const struct member *upstream = state_member(state,
	    command->u.site_upstream.upstream_id);

	(void)index;
	if (member == NULL)
		return false;
	if (command->u.site_upstream.upstream_id == 0) {
		clear_site_upstream(member);
		state->version++;
		return true;
	}
	if (!site_has(member->site, upstream) || upstream == member ||
	    member->upstream_id != 0 || upstream->upstream_id != 0 ||
	    upstream->site_upstream_id != 0)
		return state_ignored(why,
		    "%s cannot stream from the standby that was chosen for it",
		    member->name);
	state_clear_site_upstreams(state, member->id);
	member->site_upstream_id = upstream->id;
	/* The member has to leave the synchronous standbys first. */
	member->direct = DIRECT_UPSTREAM;
	member->direct_us = command->time_us;
	state->version++;
	return true;
}

/* ---- the site of a member ---- */

bool
state_apply_member_site(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	struct member *member = member_of_command(state, command->u.site.id,
	    why);
	char site[NAME_MAX_LEN + 1], errmsg[ERRMSG_MAX];

	(void)index;
	if (member == NULL)
		return false;
	if (site_parse(command->u.site.name, site, errmsg) != 0 ||
	    sites_check_move(state, member, site, errmsg) != 0)
		return state_ignored(why, "%s", errmsg);
	memcpy(member->site, site, sizeof(member->site));
	state_clear_site_upstreams(state, site[0] != '\0' ? member->id : 0);
	state->version++;
	return true;
}

/* ---- force-quorum ---- */

/*
 * Returns the first number from "least" on that belongs to the site.  The sites
 * take turns at blocks of numbers, so two sites that are both forced never open
 * the same epoch or timeline.
 */
static uint64_t
first_of_site(const struct state *state, const char *site, uint64_t least,
    uint64_t block_size)
{
	const char *names[MEMBERS_MAX];
	const uint32_t count = sites_list(state, names);
	uint64_t block = (least + block_size - 1) / block_size, rank = 0;

	for (uint32_t i = 0; i < count; i++)
		rank += strcmp(names[i], site) < 0;
	while (count > 0 && block % count != rank && !RULE_OFF("site-numbers"))
		block++;
	return block * block_size;
}

static void
skip_numbers(struct state *state, const char *site)
{
	state->least_epoch = first_of_site(state, site, state->least_epoch,
	    FORCED_STEP);
	state->least_timeline = (uint32_t)first_of_site(state, site,
	    state->least_timeline, FORCED_STEP);
	state->next_member_id = (uint32_t)first_of_site(state, site,
	    state->next_member_id + FORCED_STEP, FORCED_ID_STEP);
	state->next_incarnation = (uint32_t)first_of_site(state, site,
	    state->next_incarnation + FORCED_STEP, FORCED_ID_STEP);
}

/* The jobs that were adding these nodes have ended, and cannot be resumed. */
static void
remove_newcomers(struct state *state)
{
	for (uint32_t i = state->member_count; i > 0; i--) {
		struct member *member = &state->members[i - 1];

		if (member->phase >= MEMBER_READY)
			continue;
		state_revoke_keys(state, member);
		*member = state->members[--state->member_count];
		memset(&state->members[state->member_count], 0,
		    sizeof(*member));
	}
}

void
state_keep_members(struct state *state, const struct command *command)
{
	const uint32_t survivor_id = command->u.generation.survivor_id;
	int64_t last_heard_us = command->u.generation.last_heard_us;

	skip_numbers(state, state_member(state, survivor_id)->site);
	remove_newcomers(state);
	state_clear_site_upstreams(state, 0);
	for (uint32_t i = 0; i < state->member_count; i++) {
		struct member *member = &state->members[i];

		/* A second force-quorum must not make late commits look early. */
		if (member->given_up &&
		    state->forced.last_heard_us < last_heard_us &&
		    !RULE_OFF("earliest-last-heard"))
			last_heard_us = state->forced.last_heard_us;
		member->given_up = member->id != survivor_id &&
		    (member->given_up ||
			id_is_among(member->id, command->u.generation.lost,
			    command->u.generation.lost_count));
		member->discards_commits = false;
		member->voter = member->id == survivor_id;
		/* An agent may need a second identity within one run. */
		member->renewed_for = 0;
	}
	state->forced = (struct forced){ survivor_id, state->next_member_id,
		last_heard_us };
}

bool
state_apply_member_returned(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	struct member *member = member_of_command(state, command->u.member_id,
	    why);

	if (member == NULL)
		return false;
	member->given_up = member->discards_commits = false;
	if (member->unverified)
		member->ready_index = index;
	member->unverified = false;
	state->version++;
	return true;
}

bool
state_apply_discard_commits(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	struct member *member = member_of_command(state, command->u.member_id,
	    why);

	(void)index;
	if (member == NULL)
		return false;
	if (!member->given_up && !member->unverified)
		return state_ignored(why, "%s has already rejoined",
		    member->name);
	member->discards_commits = true;
	return true;
}

/* ---- encoding ---- */

void
format_site(struct codec *codec, char site[NAME_MAX_LEN + 1])
{
	codec_string(codec, site, NAME_MAX_LEN + 1);
}

void
format_sites(struct codec *codec, struct state *state)
{
	for (uint32_t i = 0; i < state->member_count && i < MEMBERS_MAX; i++) {
		struct member *member = &state->members[i];

		format_site(codec, member->site);
		codec_u32(codec, &member->site_upstream_id);
		codec_bool(codec, &member->given_up);
		codec_bool(codec, &member->discards_commits);
	}
	for (uint32_t i = 0; i < INVITATIONS_MAX; i++)
		format_site(codec, state->invitations[i].site);
	format_settings(codec, &state->settings, LEVEL_SITES);
	codec_u32(codec, &state->forced.survivor_id);
	codec_u32(codec, &state->forced.first_member_id);
	codec_i64(codec, &state->forced.last_heard_us);
}

static void
format_site_generation(struct codec *codec, struct command *command)
{
	uint32_t count;

	codec_u64(codec, &command->u.generation.generation);
	codec_u32(codec, &command->u.generation.survivor_id);
	codec_i64(codec, &command->u.generation.last_heard_us);
	count = codec_count(codec, &command->u.generation.lost_count, 1,
	    MEMBERS_MAX);
	for (uint32_t i = 0; i < count; i++)
		codec_u32(codec, &command->u.generation.lost[i]);
}

bool
format_about_site(struct codec *codec, struct command *command)
{
	switch (command->type) {
	case CMD_MEMBER_SITE:
		codec_u32(codec, &command->u.site.id);
		format_site(codec, command->u.site.name);
		return true;
	case CMD_SITE_UPSTREAM:
		codec_u32(codec, &command->u.site_upstream.id);
		codec_u32(codec, &command->u.site_upstream.upstream_id);
		return true;
	case CMD_SITE_GENERATION:
		format_site_generation(codec, command);
		return true;
	case CMD_MEMBER_RETURNED:
	case CMD_DISCARD_COMMITS:
		codec_u32(codec, &command->u.member_id);
		return true;
	default:
		return false;
	}
}
