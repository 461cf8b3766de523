/*
 * http_cluster.c - the status as tools made for Patroni read it.
 *
 * Pure.  What we know under another name is only said again.
 */
#include "web/http.h"

#include <jansson.h>
#include <string.h>
#include <time.h>

#include "core/report.h"
#include "core/state.h"
#include "lib/clock.h"
#include "lib/json_text.h"

/* As text has it; a value that is not known is "unknown". */
static void
set_known(json_t *member, const char *key, json_t *value)
{
	if (value == NULL || json_is_null(value))
		json_object_set_new(member, key, json_string("unknown"));
	else
		json_object_set(member, key, value);
}

/* How far that node has received less than the primary has. */
static void
set_receive_lag(json_t *member, const json_t *node, const char *end)
{
	lsn_t at, primary;

	if (lsn_parse(json_text(node, "receive_lsn"), &at) != 0 ||
	    lsn_parse(end, &primary) != 0) {
		set_known(member, "receive_lag", NULL);
		return;
	}
	json_object_set_new(member, "receive_lag", json_integer(
	    primary.value > at.value ? (json_int_t)(primary.value -
	    at.value) : 0));
}

static json_t *
member_json(const json_t *node, const char *end)
{
	bool primary = strcmp(json_text(node, "role"), "primary") == 0;
	json_t *lag = json_object_get(node, "lag_bytes");
	json_t *tags = json_object_get(node, "tags");
	json_t *member = json_pack("{s:s,s:s,s:s,s:O,s:O,s:O}", "name",
	    json_text(node, "name"), "role", primary ? "leader" :
	    strcmp(json_text(node, "sync"), "sync") == 0 ? "sync_standby" :
	    "replica", "state", json_text(node, "state"), "host",
	    json_object_get(node, "host"), "port", json_object_get(node,
	    "port"), "timeline", json_object_get(node, "timeline"));

	if (json_object_size(tags) > 0)
		json_object_set(member, "tags", tags);
	if (primary)
		return member;
	/* Patroni's clients know no other way to pass a standby over. */
	if (json_object_get(node, "unreadable") != NULL) {
		tags = json_is_object(tags) ? json_copy(tags) : json_object();
		json_object_set_new(tags, "noloadbalance", json_true());
		json_object_set_new(member, "tags", tags);
	}
	set_known(member, "lag", lag);
	set_known(member, "replay_lag", lag);
	set_receive_lag(member, node, end);
	set_known(member, "lsn", json_object_get(node, "lsn"));
	set_known(member, "replay_lsn", json_object_get(node, "replay_lsn"));
	set_known(member, "receive_lsn", json_object_get(node,
	    "receive_lsn"));
	return member;
}

void
http_add_members(json_t *status)
{
	json_t *nodes = json_object_get(status, "nodes"), *node;
	json_t *members = json_array();
	const char *end = "";
	size_t i;

	json_array_foreach(nodes, i, node)
		if (strcmp(json_text(node, "role"), "primary") == 0)
			end = json_text(node, "lsn");
	json_array_foreach(nodes, i, node)
		if (strcmp(json_text(node, "role"), "witness") != 0 &&
		    strcmp(json_text(node, "role"), "kept") != 0)
			json_array_append_new(members, member_json(node,
			    end));
	json_object_set_new(status, "members", members);
	json_object_set(status, "scope", json_object_get(status, "cluster"));
	if (json_flag(status, "paused"))
		json_object_set_new(status, "pause", json_true());
}

json_t *
http_history(const struct state *state)
{
	json_t *list = json_array();
	uint32_t i;

	for (i = 1; i < state->reign_count; i++) {
		const struct reign *reign = &state->reigns[i];
		time_t at = (time_t)(reign->record.begun_us / 1000000);
		char time[40] = "";

		if (!reign->opened || reign->begin_moved ||
		    reign->timeline == reign[-1].timeline)
			continue;
		clock_utc_text(time, sizeof(time), "%Y-%m-%dT%H:%M:%S+00:00",
		    at);
		json_array_append_new(list, json_pack("[i,I,s,s,s]",
		    (int)reign[-1].timeline, (json_int_t)
		    reign->begin_lsn.value, "no recovery target specified",
		    time, reign->name));
	}
	return list;
}

void
http_add_node(json_t *answer, const struct report *own,
    const struct http_facts *facts)
{
	json_object_set_new(answer, "state", json_string(facts->running ?
	    "running" : "stopped"));
	json_object_set_new(answer, "patroni", json_pack("{s:s,s:O,s:O}",
	    "version", FAILOVERD_VERSION, "scope", json_object_get(answer,
	    "cluster"), "name", json_object_get(answer, "node")));
	if (!facts->running)
		return;
	json_object_set_new(answer, "timeline", json_integer(own->timeline));
	json_object_set_new(answer, "server_version",
	    json_integer(own->server_version));
	json_object_set_new(answer, "xlog", facts->primary ?
	    json_pack("{s:o}", "location",
	    json_known(own->flush_lsn.value, 0)) :
	    json_pack("{s:o,s:o,s:b}", "received_location",
	    json_known(own->receive_lsn.value, 0), "replayed_location",
	    json_known(own->replay_lsn.value, 0), "paused", facts->paused));
	if (facts->standby && facts->streaming)
		json_object_set_new(answer, "replication_state",
		    json_string("streaming"));
}
