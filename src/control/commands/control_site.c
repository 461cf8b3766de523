/*
 * control_site.c - gives a member its site, at its creation or later.
 */
#include "control_sites.h"

#include <stdio.h>
#include <string.h>

#include "../control_forecast.h"
#include "core/shorten.h"
#include "core/sites.h"
#include "core/texts.h"

/* Writes the names of all sites except one, and returns text. */
static const char *
other_sites(const struct state *state, const char *except,
    char text[SITE_TEXT_MAX])
{
	const char *names[MEMBERS_MAX];
	const uint32_t count = sites_list(state, names);

	memset(text, 0, SITE_TEXT_MAX);
	for (uint32_t i = 0; i < count; i++)
		if (strcmp(names[i], except) != 0)
			text_join(text, SITE_TEXT_MAX, ", ", "%s", names[i]);
	return text;
}

bool
request_new_site(struct request *r, char site[NAME_MAX_LEN + 1])
{
	const struct state *state = &r->local->state;
	char errmsg[ERRMSG_MAX], names[SITE_TEXT_MAX];

	if (site_parse(request_text_arg(r, "site"), site, errmsg) != 0)
		return request_refuse(r, NULL, "%s", errmsg);
	if (site[0] != '\0' || !sites_in_effect(state))
		return true;
	snprintf(errmsg, sizeof(errmsg),
	    "Add --site NAME%s. The cluster has these sites: %s.",
	    strcmp(r->cmd, "join") == 0 ? " to failoverctl invite" : "",
	    other_sites(state, "", names));
	return request_refuse(r, errmsg,
	    "every member of this cluster has a site, so the new node needs "
	    "one too");
}

static void
describe_result(const struct state *state, const struct member *member,
    char hint[ERRMSG_MAX])
{
	char names[SITE_TEXT_MAX];

	hint[0] = '\0';
	if (member->site[0] != '\0' && sites_missing(state, names)[0] != '\0')
		snprintf(hint, ERRMSG_MAX,
		    "Sites take effect when every member has one. Still "
		    "without a site: %s.",
		    names);
	else if (site_member_count(state, member->site) == 1 &&
	    other_sites(state, member->site, names)[0] != '\0')
		snprintf(hint, ERRMSG_MAX,
		    "%s is the only member of site %s. Other sites: %s.%s",
		    member->name, member->site, names,
		    sites_are_far(state) ?
			" A failover to another site waits for the lease, "
			"unless " SETTING_SITE_DISTANCE " is near." :
			"");
}

static void
site_agreed(struct request *r)
{
	char hint[ERRMSG_MAX];
	const struct member *member = state_member(&r->local->state,
	    r->proposal.command.u.site.id);

	describe_result(&r->local->state, member, hint);
	request_done(r, hint, "%s: site is now %s", member->name,
	    member->site[0] != '\0' ? member->site : "unset");
}

void
control_site(struct request *r)
{
	const struct member *member = request_member(r);
	char site[NAME_MAX_LEN + 1], errmsg[ERRMSG_MAX];
	struct command command;

	if (site_parse(request_text_arg(r, "value"), site, errmsg) != 0 ||
	    sites_check_move(&r->local->state, member, site, errmsg) != 0) {
		request_refuse(r, NULL, "%s", errmsg);
		return;
	}
	if (strcmp(member->site, site) == 0) {
		request_done(r, NULL, "nothing to change");
		return;
	}
	request_new_command(&command, CMD_MEMBER_SITE);
	command.u.site.id = member->id;
	memcpy(command.u.site.name, site, sizeof(site));
	shorten_format(command.why, sizeof(command.why), "site of %s is now %s",
	    member->name, site[0] != '\0' ? site : "unset");
	request_propose_checked(r, &command, site_agreed);
}
