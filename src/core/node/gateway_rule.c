/*
 * gateway_rule.c - which agent a gateway believes, and where it sends clients.
 */
#include "core/gateway_rule.h"

#include <string.h>

#include "core/mutant.h"

bool
gateway_is_same_member(const char *name, long long id, const char *other_name,
    long long other_id)
{
	return strcmp(name, other_name) == 0 &&
	    (id == other_id || id == 0 || other_id == 0 ||
		RULE_OFF("gateway-knows-id"));
}

bool
gateway_is_same_side(const struct gateway_knowledge *known,
    const struct gateway_news *news)
{
	return news->generation == known->news.generation &&
	    (news->forced_by == known->news.forced_by || news->forced_by == 0 ||
		known->news.forced_by == 0);
}

bool
gateway_is_recent(const struct gateway_knowledge *known, int64_t then_ms,
    int64_t now_ms)
{
	return then_ms != 0 && now_ms - then_ms < known->news.lease_ms;
}

static bool
replaces(const struct gateway_knowledge *known, const struct gateway_news *news,
    int64_t now_ms)
{
	if (news->generation != known->news.generation &&
	    !RULE_OFF("gateway-generation"))
		return news->generation > known->news.generation;
	if (gateway_is_same_side(known, news) &&
	    news->index >= known->news.index)
		return true;
	/* The believed side has yielded, or the majority was reverted to snapshots. */
	return news->serves_writes &&
	    (RULE_OFF("gateway-stays") ||
		!gateway_is_recent(known, known->backed_ms, now_ms));
}

bool
gateway_learn(struct gateway_knowledge *known, const struct gateway_news *news,
    int64_t now_ms)
{
	if (!replaces(known, news, now_ms))
		return false;
	known->news = *news;
	if (news->is_backed)
		known->backed_ms = now_ms;
	return true;
}

bool
gateway_may_write(const struct gateway_knowledge *known,
    const struct gateway_news *news)
{
	return known->news.is_open && news->serves_writes &&
	    gateway_is_same_side(known, news) &&
	    news->epoch == known->news.epoch &&
	    gateway_is_same_member(news->node, news->node_id,
		known->news.primary, known->news.primary_id);
}

bool
gateway_has_place(const struct gateway_places *places)
{
	return places->of_source + places->of_kind < GATEWAY_PLACES &&
	    places->of_kind + places->of_all < places->files_max;
}
