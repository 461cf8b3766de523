/*
 * control_tag.c - the tags of members, set and shown.
 *
 * What is allowed is tags.c's to say; here it is asked for, agreed upon, and
 * the operator told what follows from it.
 */
#include <stdio.h>
#include <string.h>

#include "../control_forecast.h"
#include "control_sites.h"
#include "core/sites.h"
#include "core/tags.h"

static const char *
consequence(unsigned tag, int64_t value)
{
	if (value != 0 && tag == TAG_UPSTREAM)
		return "The standby will switch to its new upstream server "
		    "once it is no longer a synchronous standby. Run "
		    "failoverctl status to follow the change.";
	return NULL;
}

static void
tagged(struct request *r)
{
	const struct state *state = &r->local->state;
	const struct member *member = state_member(state,
	    r->proposal.command.u.tag.id);
	char value[TAG_TEXT_MAX];
	unsigned tag = tag_find(request_text_arg(r, "tag"));

	request_done(r, consequence(tag, tag_value(member, tag)),
	    "%s: %s is now %s", member->name, tag_name(tag),
	    tag_format(state, tag, tag_value(member, tag), value));
}

static void
propose(struct request *r, const struct member *member, unsigned tag,
    int64_t value)
{
	struct command command;
	char text[TAG_TEXT_MAX];

	request_new_command(&command, CMD_MEMBER_TAG);
	command.u.tag.id = member->id;
	command.u.tag.tag = (uint8_t)tag;
	command.u.tag.value = value;
	snprintf(command.why, sizeof(command.why), "tag %s of %s is now %s",
	    tag_name(tag), member->name, tag_format(&r->local->state, tag,
	    value, text));
	request_propose_checked(r, &command, tagged);
}

void
control_tag(struct request *r)
{
	const struct state *state = &r->local->state;
	const struct member *member = request_member(r);
	unsigned tag = tag_find(request_text_arg(r, "tag"));
	char errmsg[ERRMSG_MAX];
	int64_t value;

	if (member == NULL)
		(void)request_named_member(r);
	else if (strcmp(request_text_arg(r, "tag"), SITE_TAG) == 0)
		control_site(r);
	else if (tag == TAG_COUNT)
		request_refuse(r,
		    "Run failoverctl set --help to list the tags.",
		    "there is no tag \"%.64s\"", request_text_arg(r, "tag"));
	else if (tag_parse(state, tag, request_text_arg(r, "value"), &value,
	    errmsg) != 0 || tag_check(state, member->id, tag, value,
	    errmsg) != 0)
		request_refuse(r, NULL, "%s", errmsg);
	else if (tag_value(member, tag) == value)
		request_done(r, NULL, "nothing to change");
	else
		propose(r, member, tag, value);
}
