/*
 * alarm_peers.c - the "alarm-state" messages, with which agents tell each other
 * what was last announced and which of them have an alarm hook.
 *
 * A request and its answer have the same form.  An agent sends a request when a
 * link comes up and when something has changed, so an idle cluster sends none.
 */
#include "alarm_internal.h"

#include <stdio.h>
#include <string.h>

#include "execute/hooks.h"
#include "lib/json_text.h"
#include "membership/link_ping.h"

static bool
is_member(const struct alarm_peer *peer)
{
	return peer->name[0] != '\0' &&
	    state_member_named(&peer->alarms->local->state, peer->name) != NULL;
}

/* Returns the slot of another member, or NULL if node is not a member. */
static struct alarm_peer *
peer_named(struct alarms *alarms, const char *node)
{
	struct alarm_peer *unused = NULL;

	if (state_member_named(&alarms->local->state, node) == NULL)
		return NULL;
	for (unsigned i = 0; i < MEMBERS_MAX; i++) {
		struct alarm_peer *peer = &alarms->peers[i];

		if (strcmp(peer->name, node) == 0)
			return peer;
		if (unused == NULL && peer->telling == 0 && !is_member(peer))
			unused = peer;
	}
	if (unused != NULL) {
		*unused = (struct alarm_peer){ .alarms = alarms };
		snprintf(unused->name, sizeof(unused->name), "%s", node);
	}
	return unused;
}

static json_t *
own_message(const struct alarms *alarms)
{
	return json_pack("{s:b,s:b,s:b,s:O?}", "has_hook", alarms->has_hook,
	    "has_coordinator", alarms->has_coordinator, "sending",
	    alarms->attempt.input != NULL, "record", alarms->record);
}

static void
take_message(struct alarm_peer *peer, const json_t *message)
{
	const monotime_t now = peer->alarms->local->now;

	peer->has_answered = true;
	peer->has_hook = json_flag(message, "has_hook");
	peer->has_coordinator = json_flag(message, "has_coordinator");
	peer->sending_until = json_flag(message, "sending") ?
	    monotime_add_ms(now, 2 * (int64_t)hook_deadline_ms(HOOK_ALARM)) :
	    monotime_never();
	(void)alarm_record_merge(peer->alarms,
	    json_object_get(message, "record"));
}

json_t *
alarms_exchange(struct alarms *alarms, const char *node, const json_t *message)
{
	struct alarm_peer *peer = peer_named(alarms, node);

	if (peer != NULL)
		take_message(peer, message);
	return own_message(alarms);
}

static void
answered(void *arg, json_t *line)
{
	struct alarm_peer *peer = arg;

	if (line != NULL) {
		peer->told = peer->telling;
		take_message(peer, json_object_get(line, "data"));
	}
	peer->telling = 0;
}

void
alarm_peers_tell(struct alarms *alarms)
{
	const struct local *local = alarms->local;

	for (unsigned i = 0; i < local->link_count; i++) {
		const struct agent_link *link = &local->links[i];
		struct alarm_peer *peer = peer_named(alarms, link->node);

		if (peer == NULL || peer->telling != 0)
			continue;
		if (peer->link_since.ns != link->up_since.ns) {
			peer->link_since = link->up_since;
			peer->told = 0;
		}
		if (peer->told >= alarms->changes)
			continue;
		peer->telling = alarms->changes;
		node_ask(alarms->asker, peer->name, "alarm-state",
		    own_message(alarms), answered, peer);
	}
}

bool
alarm_hook_exists(const struct alarms *alarms)
{
	for (unsigned i = 0; i < MEMBERS_MAX; i++)
		if (alarms->peers[i].has_hook && is_member(&alarms->peers[i]))
			return true;
	return alarms->has_hook;
}

bool
alarm_peer_is_available(const struct alarm_peer *peer)
{
	return peer->has_answered && is_member(peer) &&
	    link_ping_reaches(peer->alarms->local, peer->name);
}
