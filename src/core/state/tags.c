/*
 * tags.c - the tags of members: one table, its texts and its rules.
 */
#include "core/tags.h"

#include <stdio.h>
#include <string.h>

#include "core/mutant.h"
#include "core/sites.h"
#include "core/state.h"
#include "core/typed.h"

static const struct {
	const char *name, *takes, *help;
} tags[] = {
#define X(name, text, takes, help) { text, takes, help },
	TAG_LIST(X)
#undef X
};

unsigned
tag_find(const char *name)
{
	unsigned tag;

	for (tag = 0; tag < TAG_COUNT; tag++)
		if (strcmp(tags[tag].name, name) == 0)
			break;
	return tag;
}

const char *
tag_name(unsigned tag)
{
	return tag < TAG_COUNT ? tags[tag].name : "unknown";
}

const char *
tag_help(unsigned tag)
{
	return tag < TAG_COUNT ? tags[tag].help : "";
}

/* ---- values ---- */

int64_t
tag_value(const struct member *member, unsigned tag)
{
	switch (tag) {
	case TAG_PRIORITY:
		return member->priority;
	case TAG_NO_FAILOVER:
		return member->no_failover;
	case TAG_NO_SYNC:
		return member->no_sync;
	case TAG_UPSTREAM:
		return member->upstream_id;
	case TAG_APPLY_DELAY:
		return member->apply_delay_ms;
	default:
		return 0;
	}
}

void
tag_set(struct member *member, unsigned tag, int64_t value)
{
	switch (tag) {
	case TAG_PRIORITY:
		member->priority = (int32_t)value;
		break;
	case TAG_NO_FAILOVER:
		member->no_failover = value != 0;
		break;
	case TAG_NO_SYNC:
		member->no_sync = value != 0;
		break;
	case TAG_UPSTREAM:
		member->upstream_id = (uint32_t)value;
		break;
	case TAG_APPLY_DELAY:
		member->apply_delay_ms = (uint32_t)value;
		break;
	default:
		break;
	}
}

int
tag_parse(const struct state *state, unsigned tag, const char *text,
    int64_t *value, char *errmsg)
{
	const struct member *upstream;
	char name[NAME_MAX_LEN + 1];
	bool good = false, on;

	*value = 0;
	switch (tag) {
	case TAG_PRIORITY:
		good = typed_number(text, value) == 0;
		break;
	case TAG_NO_FAILOVER:
	case TAG_NO_SYNC:
		good = typed_flag(text, &on) == 0;
		*value = on;
		break;
	case TAG_UPSTREAM:
		upstream = typed_name(text, name) == 0 ?
		    state_member_named(state, name) : NULL;
		if (upstream != NULL)
			*value = upstream->id;
		else if (!typed_is(text, "primary")) {
			snprintf(errmsg, ERRMSG_MAX, "the upstream \"%.64s\" "
			    "is not a member", text);
			return -1;
		}
		return 0;
	case TAG_APPLY_DELAY:
		good = typed_time(text, 0, value) == 0;
		break;
	default:
		break;
	}
	if (good)
		return 0;
	snprintf(errmsg, ERRMSG_MAX, "tag \"%s\" cannot be \"%.64s\"; expected "
	    "%s", tag_name(tag), text, tag == TAG_PRIORITY ?
	    "a whole number" : tag == TAG_APPLY_DELAY ?
	    "a time such as 30min or 1h, or 0" : "on or off");
	return -1;
}

const char *
tag_format(const struct state *state, unsigned tag, int64_t value,
    char text[TAG_TEXT_MAX])
{
	char time[SETTING_TEXT_MAX];

	switch (tag) {
	case TAG_NO_FAILOVER:
	case TAG_NO_SYNC:
		snprintf(text, TAG_TEXT_MAX, "%s", value != 0 ? "on" : "off");
		break;
	case TAG_UPSTREAM:
		snprintf(text, TAG_TEXT_MAX, "%s", value == 0 ? "primary" :
		    state_name((uint32_t)value, state));
		break;
	case TAG_APPLY_DELAY:
		if (value % 60000 != 0 || value == 0)
			snprintf(text, TAG_TEXT_MAX, "%s", value == 0 ? "0" :
			    settings_format_unit("ms", value, time));
		else
			snprintf(text, TAG_TEXT_MAX, "%lld%s", (long long)
			    value / (value % 3600000 == 0 ? 3600000 : 60000),
			    value % 3600000 == 0 ? "h" : "min");
		break;
	default:
		snprintf(text, TAG_TEXT_MAX, "%lld", (long long)value);
		break;
	}
	return text;
}

/* ---- what is allowed ---- */

static int
refuse(char *errmsg, const char *name, const char *what)
{
	snprintf(errmsg, ERRMSG_MAX, "%s %s", name, what);
	return -1;
}

static int
check_upstream(const struct state *state, const struct member *member,
    uint32_t upstream_id, char *errmsg)
{
	const struct member *upstream = state_member(state, upstream_id);
	const struct member *above = upstream;
	uint32_t i;

	if (upstream_id == 0)
		return 0;
	if (upstream == NULL)
		return refuse(errmsg, state_name(upstream_id, state),
		    "is not a member");
	if (upstream == member)
		return refuse(errmsg, member->name,
		    "cannot stream from itself");
	if (!upstream->has_data)
		return refuse(errmsg, upstream->name, upstream->kept ?
		    member_why_no_data(upstream) :
		    "is a witness: it has no data to stream");
	if (upstream->phase != MEMBER_READY || upstream->leaving)
		return refuse(errmsg, upstream->name, upstream->leaving ?
		    "is leaving the cluster" : upstream->phase == MEMBER_WATCHED ?
		    "is only observed (monitored but not managed)"
		    : "is still being cloned");
	/* An older program may have made a circle further up: bounded. */
	for (i = 0; above != NULL && i < MEMBERS_MAX; i++) {
		if (above == member) {
			snprintf(errmsg, ERRMSG_MAX, "%s already streams from "
			    "%s, directly or indirectly, so this would create "
			    "a cycle", upstream->name, member->name);
			return -1;
		}
		above = state_member(state, above->upstream_id);
	}
	return 0;
}

/*
 * Where commits have to wait for standbys, there must be enough that may
 * acknowledge: or they wait for ever.
 */
static int
check_enough(const struct state *state, const struct member *member,
    char *errmsg)
{
	const struct reign *reign = state_reign(state);
	int64_t left = 0;
	uint32_t i;

	if (state->settings.durability != DURABILITY_REQUIRED ||
	    member->phase == MEMBER_WATCHED || !tag_may_acknowledge(member) ||
	    !sites_prefer_to_list(state, member))
		return 0;
	for (i = 0; i < state->member_count; i++) {
		const struct member *other = &state->members[i];

		left += other != member && other->has_data &&
		    other->phase == MEMBER_READY && !other->leaving &&
		    (reign == NULL || other->id != reign->primary_id) &&
		    tag_may_acknowledge(other) &&
		    sites_prefer_to_list(state, other);
	}
	if (left >= state->settings.sync_standbys || (reign != NULL &&
	    member->id == reign->primary_id))
		return 0;
	snprintf(errmsg, ERRMSG_MAX, "durability is required, and without %s "
	    "only %lld of %lld standbys could acknowledge: every commit would "
	    "wait", member->name, (long long)left,
	    (long long)state->settings.sync_standbys);
	return -1;
}

int
tag_check(const struct state *state, uint32_t member_id, unsigned tag,
    int64_t value, char *errmsg)
{
	const struct member *member = state_member(state, member_id);

	if (member == NULL)
		return refuse(errmsg, state_name(member_id, state),
		    "is not a member");
	if (!member_has_postgresql(member))
		return refuse(errmsg, member->name, "is a witness, and "
		    "witnesses have no tags");
	switch (tag) {
	case TAG_PRIORITY:
		if (value >= -TAG_PRIORITY_MAX && value <= TAG_PRIORITY_MAX)
			return 0;
		snprintf(errmsg, ERRMSG_MAX, "priority must be between %d and "
		    "%d", -TAG_PRIORITY_MAX, TAG_PRIORITY_MAX);
		return -1;
	case TAG_NO_FAILOVER:
		return 0;
	case TAG_NO_SYNC:
		return value != 0 ? check_enough(state, member, errmsg) : 0;
	case TAG_UPSTREAM:
		return value < 0 || value > UINT32_MAX ? refuse(errmsg,
		    member->name, "has no such upstream") :
		    check_upstream(state, member, (uint32_t)value, errmsg);
	case TAG_APPLY_DELAY:
		if (value < 0 || value > TAG_DELAY_MAX_MS) {
			snprintf(errmsg, ERRMSG_MAX, "apply_delay must not be "
			    "longer than 24 days (576h)");
			return -1;
		}
		return value != 0 ? check_enough(state, member, errmsg) : 0;
	default:
		snprintf(errmsg, ERRMSG_MAX, "unrecognized tag number %u", tag);
		return -1;
	}
}

/* ---- what follows from them ---- */

/*
 * One that is delayed receives nothing from a new primary before it has
 * replayed all that it has: nobody can wait for that.
 */
bool
tag_may_acknowledge(const struct member *member)
{
	return (!member->no_sync && member->apply_delay_ms == 0) ||
	    RULE_OFF("tags-obeyed");
}

uint32_t
tag_wanted_upstream(const struct member *member)
{
	return member->upstream_id != 0 ? member->upstream_id :
	    member->site_upstream_id;
}

uint32_t
tag_upstream_of(const struct state *state, const struct member *member)
{
	const struct member *upstream = state_member(state,
	    tag_wanted_upstream(member));
	const struct reign *reign = state_reign(state);

	if (reign == NULL || member->id == reign->primary_id)
		return 0;
	if (upstream == NULL || member->direct != DIRECT_NOT)
		return reign->primary_id;
	return upstream->id;
}
