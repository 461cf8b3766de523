/*
 * versions.c - learns the release of each connected agent, and refuses those that
 * are too old.
 */
#include "membership/versions.h"

#include <string.h>

#include "core/shorten.h"
#include "lib/json_text.h"
#include "lib/version.h"

#define ASK_AGAIN_MS 5000

bool
versions_judge(const struct links *links, const struct peer_hello *hello,
    struct peer_refusal *refusal)
{
	bool is_too_old = hello->level < LEVEL_NEWEST;

	for (unsigned i = 0; i < MEMBERS_MAX; i++)
		is_too_old |= links->too_old[i] != 0 &&
		    links->too_old[i] == hello->agent_start;
	if (is_too_old)
		shorten_format(refusal->text, sizeof(refusal->text),
		    "failoverd on \"%s\" is too old to work with "
		    "version " FAILOVERD_VERSION " on \"%s\"; " VERSION_WAY_ON,
		    hello->node, links->local->conf.node);
	return !is_too_old;
}

static void
answered(void *arg, json_t *line)
{
	struct links *links = arg;
	struct local *local = links->local;
	const json_t *data = json_object_get(line, "data");
	struct agent_link *link = links_find(local, json_text(data, "node"));
	struct peer_refusal refusal;

	if (link == NULL ||
	    link->agent_start != (uint64_t)json_number_of(data, "start"))
		return;
	shorten_copy(link->version, sizeof(link->version),
	    json_text(data, "version"));
	if (!version_is_too_old(link->version))
		return;
	links->too_old[links->too_old_count++ % MEMBERS_MAX] =
	    link->agent_start;
	if (!versions_judge(links, &link->hello, &refusal))
		local->world->drop_link(local->world, link->node, REFUSED_OTHER,
		    refusal.text);
}

void
versions_turn(struct links *links, const struct node_asker *asker)
{
	struct local *local = links->local;

	for (unsigned i = 0; i < local->link_count; i++) {
		struct agent_link *link = &local->links[i];

		if (link->version[0] != '\0' ||
		    monotime_before(local->now, link->next_version_question))
			continue;
		link->next_version_question = monotime_add_ms(local->now,
		    ASK_AGAIN_MS);
		node_ask(asker, link->node, "ping", json_object(), answered,
		    links);
	}
}

const struct agent_link *
versions_find_other(const struct local *local)
{
	for (unsigned i = 0; i < local->link_count; i++)
		if (local->links[i].version[0] != '\0' &&
		    strcmp(local->links[i].version, FAILOVERD_VERSION) != 0)
			return &local->links[i];
	return NULL;
}
