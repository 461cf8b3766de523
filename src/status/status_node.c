/*
 * status_node.c - one member in `status`: its role, state, WAL positions and
 * disks.
 *
 * An unknown value is null, never 0.
 */
#include "status_internal.h"

#include <stdlib.h>
#include <string.h>

#include "core/corruption.h"
#include "core/lag.h"
#include "core/late_commits.h"
#include "core/proof.h"
#include "core/rejoin_phase.h"
#include "core/tags.h"
#include "guard/guard.h"
#include "lib/json_text.h"
#include "lib/progress.h"

/* Returns the tags that the member has, such as {"priority":5}. */
static json_t *
control_tags_json(const struct state *state, const struct member *member)
{
	json_t *object = json_object();
	char text[TAG_TEXT_MAX];
	int64_t value;
	unsigned tag;

	for (tag = 0; tag < TAG_COUNT; tag++) {
		value = tag_value(member, tag);
		if (value == 0)
			continue;
		json_object_set_new(object, tag_name(tag),
		    tag == TAG_PRIORITY ?
			json_integer((json_int_t)value) :
			tag == TAG_NO_FAILOVER || tag == TAG_NO_SYNC ?
			json_true() :
			json_string(tag_format(state, tag, value, text)));
	}
	return object;
}

static const char *
role_word(const struct assessment *s, const struct member *member)
{
	if (!member->has_data)
		return member->kept ? "kept" : "witness";
	return member->id == s->reign->primary_id &&
		state_phase(s->state) >= REIGN_OPEN ?
	    "primary" :
	    "standby";
}

static json_t *
sync_word(const struct assessment *s, const struct member *member)
{
	if (!member->has_data || member->id == s->reign->primary_id ||
	    member->phase == MEMBER_WATCHED)
		return json_null();
	if (sync_list_has(&s->state->sync, member->id, member->incarnation))
		return json_string(s->state->sync_settled ? "sync" : "joining");
	return json_string("async");
}

static json_t *
lag_json(const struct lag_part *part)
{
	return json_pack("{s:I,s:o}", "bytes", (json_int_t)part->bytes, "ms",
	    json_known(part->ms, MS_UNKNOWN));
}

/*
 * Adds the lag fields.  They are null for a node that is not reporting, because
 * its last known lag is out of date.
 */
static void
add_lag(const struct assessment *s, json_t *node, const struct member *member,
    bool reachable)
{
	json_t *all = json_null(), *bytes = json_null(), *ms = json_null();
	struct lag lag;

	lag_of(s->state, s->view, member->id, &lag);
	if (lag.known && reachable) {
		all = json_pack("{s:o,s:o,s:o}", "write", lag_json(&lag.write),
		    "flush", lag_json(&lag.flush), "replay",
		    lag_json(&lag.replay));
		bytes = json_integer((json_int_t)lag.replay.bytes);
		ms = json_known(lag.replay.ms, MS_UNKNOWN);
	}
	json_object_set_new(node, "lag", all);
	json_object_set_new(node, "lag_bytes", bytes);
	json_object_set_new(node, "lag_ms", ms);
}

/* An agent that was built from git reports "VERSION+COMMIT". */
static void
add_agent_version(json_t *node, const char *reported)
{
	const char *plus = strchr(reported, '+');
	char version[VERSION_MAX_LEN + 1];

	snprintf(version, sizeof(version), "%.*s", (int)strcspn(reported, "+"),
	    reported);
	json_object_set_new(node, "agent_version", control_text(version));
	json_object_set_new(node, "agent_commit",
	    plus != NULL ? control_text(plus + 1) : json_null());
}

static void
add_unheard(json_t *node, bool reachable)
{
	static const char *const keys[] = { "timeline", "lsn", "receive_lsn",
		"replay_lsn", "lag", "lag_bytes", "lag_ms", "upstream",
		"server_version", "agent_version", "age_ms", "applied_index",
		"message", "pending_restart", "pending", "guard", "disks",
		"copy", "connections", "write_transactions_per_s",
		"agent_commit", "rejoin", "proofs" };
	size_t i;

	for (i = 0; i < sizeof(keys) / sizeof(keys[0]); i++)
		json_object_set_new(node, keys[i], json_null());
	json_object_set_new(node, "state", json_string("unknown"));
	json_object_set_new(node, "reachable", json_boolean(reachable));
}

/*
 * Returns the operating system features that the guard was able to obtain.  The
 * guard still runs, as well as it can, without the missing features.
 */
static json_t *
guard_json(const struct report *r)
{
	static const struct {
		unsigned bit;
		const char *name;
	} features[] = {
#define X(bit, name) { bit, name },
		GUARD_FEATURES(X)
#undef X
	};
	json_t *has;
	size_t i;

	if (!r->guard_present)
		return json_null();
	has = json_array();
	for (i = 0; i < sizeof(features) / sizeof(features[0]); i++)
		if (r->guard_features & features[i].bit)
			json_array_append_new(has,
			    json_string(features[i].name));
	return json_pack("{s:o,s:i}", "has", has, "margin_ms",
	    (int)r->guard_margin_ms);
}

/* Returns the space on a node's disks, omitting disks of unknown size. */
static json_t *
disks_json(const struct report *r)
{
	json_t *disks = json_object(), *disk;
	unsigned i;

	for (i = 0; i < SPACE_COUNT; i++) {
		const struct space *space = &r->space[i];

		if (space->total_bytes == 0)
			continue;
		disk = json_pack("{s:s,s:I,s:I,s:I,s:o}", "level",
		    space_level_name(space->level), "free_bytes",
		    (json_int_t)space->free_bytes, "total_bytes",
		    (json_int_t)space->total_bytes, "fill_rate",
		    (json_int_t)space->fill_rate, "full_in_s",
		    json_known((uint64_t)space_full_in_s(space), SPACE_NEVER));
		json_object_set_new(disks, space_name(i), disk);
	}
	return disks;
}

/*
 * Describes whether a node's data directory is usable and how far its WAL goes,
 * which matters if all other nodes are lost.
 */
static json_t *
copy_json(const struct report *r)
{
	const struct position *end = &r->more.copy_end;

	if (r->more.copy == COPY_UNKNOWN)
		return json_null();
	return json_pack("{s:s,s:o,s:o}", "state",
	    r->more.copy == COPY_BROKEN ? "broken" : "whole", "epoch",
	    json_known(end->epoch, 0), "lsn", json_lsn(end->lsn));
}

/* Describes the phase that a rejoining node is in, and its progress. */
static json_t *
rejoin_json(const struct report_rejoin *rejoin)
{
	const int64_t left = progress_seconds_left(rejoin->done_bytes,
	    rejoin->total_bytes, rejoin->elapsed_ms);
	const bool measured = rejoin->total_bytes != 0;
	char figures[PROGRESS_TEXT_MAX];

	if (rejoin->phase == REJOINING_NONE)
		return json_null();
	if (measured)
		progress_format(rejoin->done_bytes, rejoin->total_bytes,
		    rejoin->elapsed_ms, figures);
	else
		snprintf(figures, sizeof(figures), "%u s so far",
		    rejoin->elapsed_ms / 1000);
	return json_pack("{s:s,s:s++,s:o,s:o,s:I,s:o}", "phase",
	    rejoin_phase_name(rejoin->phase), "text",
	    rejoin_phase_text(rejoin->phase), ": ", figures, "done_bytes",
	    measured ? json_integer((json_int_t)rejoin->done_bytes) :
		       json_null(),
	    "total_bytes", json_known(rejoin->total_bytes, 0), "elapsed_ms",
	    (json_int_t)rejoin->elapsed_ms, "seconds_left",
	    left >= 0 ? json_integer(left) : json_null());
}

/* Adds the load of a node.  "current" is false if the report is out of date. */
static void
add_activity(json_t *node, const struct report_activity *activity, bool current)
{
	json_t *connections = json_null(), *rate = json_null();

	if (current && activity->max_connections > 0)
		connections = json_pack("{s:I,s:I,s:I}", "used",
		    (json_int_t)activity->connections, "max",
		    (json_int_t)activity->max_connections, "reserved",
		    (json_int_t)activity->reserved_connections);
	if (current && activity->during_ms > 0)
		rate = json_real(activity->transactions * 1000.0 /
		    activity->during_ms);
	json_object_set_new(node, "connections", connections);
	json_object_set_new(node, "write_transactions_per_s", rate);
}

static json_t *
proofs_json(const struct report_proofs *proofs)
{
	json_t *all = json_object();

	for (enum proof_id id = 0; id < PROOF_COUNT; id++) {
		const struct proof *proof = &proofs->each[id];

		if (proof->state != PROOF_NOT_OWED)
			json_object_set_new(all, proof_rows[id].name,
			    json_pack("{s:s,s:I,s:o}", "state",
				proof_state_name(proof->state), "age_ms",
				(json_int_t)proof->age_ms, "reason",
				json_message_or_null(proof->reason)));
	}
	return all;
}

static void
add_heard(const struct assessment *s, json_t *node,
    const struct node_assessment *judged)
{
	const struct report *r = &judged->hearing->report;
	int64_t age = monotime_diff_ms(s->local->now, judged->hearing->at);
	const bool reachable = judged->reachable;
	const uint32_t upstream_id = r->upstream_id != 0 ? r->upstream_id :
							   s->reign->primary_id;
	const char *unreadable = corruption_why_unreadable(s->state,
	    judged->member->id, r);
	bool standby = r->pg_role == PG_ROLE_STANDBY;

	if (standby && unreadable != NULL)
		json_object_set_new(node, "unreadable",
		    json_string(unreadable));
	json_object_set_new(node, "state", json_string(judged->state));
	json_object_set_new(node, "timeline", json_known(r->timeline, 0));
	json_object_set_new(node, "lsn",
	    json_lsn(standby ? r->replay_lsn : r->flush_lsn));
	json_object_set_new(node, "receive_lsn",
	    json_lsn(standby ? r->receive_lsn : (lsn_t){ 0 }));
	json_object_set_new(node, "replay_lsn",
	    json_lsn(standby ? r->replay_lsn : (lsn_t){ 0 }));
	add_lag(s, node, judged->member, reachable);
	json_object_set_new(node, "upstream",
	    r->receiver_streaming ?
		json_string(state_name(upstream_id, s->state)) :
		json_null());
	json_object_set_new(node, "server_version",
	    json_known(r->server_version, 0));
	add_agent_version(node, r->agent_version);
	/*
	 * age_ms is the age of the PostgreSQL sample if there is one, and
	 * otherwise the age of the report.
	 */
	if (r->sample_age_ms != UINT32_MAX)
		age += r->sample_age_ms;
	json_object_set_new(node, "age_ms", json_integer(age));
	json_object_set_new(node, "applied_index",
	    json_integer((json_int_t)r->applied_index));
	json_object_set_new(node, "reachable", json_boolean(reachable));
	json_object_set_new(node, "pending_restart",
	    json_boolean(r->pending_restart));
	json_object_set_new(node, "pending", json_message_or_null(r->pending));
	json_object_set_new(node, "guard", guard_json(r));
	json_object_set_new(node, "disks", disks_json(r));
	json_object_set_new(node, "copy", copy_json(r));
	json_object_set_new(node, "rejoin",
	    reachable ? rejoin_json(&r->more.rejoin) : json_null());
	json_object_set_new(node, "proofs",
	    reachable ? proofs_json(&r->more.proofs) : json_null());
	add_activity(node, &r->more.activity,
	    reachable && r->pg_state == PG_RUNNING);
	json_object_set_new(node, "message", json_message_or_null(r->message));
}

static void
add_site(json_t *node, const struct member *member,
    const struct hearing *hearing)
{
	const bool holds = hearing != NULL &&
	    late_commits_are_held(member, &hearing->report);
	const uint64_t count = holds ? hearing->report.more.site.late_commits :
				       0;
	const bool has_looked = hearing != NULL &&
	    hearing->report.more.site.late != LATE_COMMITS_UNKNOWN;

	json_object_set_new(node, "site", json_message_or_null(member->site));
	json_object_set_new(node, "given_up", json_boolean(member->given_up));
	json_object_set_new(node, "late_commits",
	    member->given_up && !has_looked ?
		json_null() :
		json_known(count, COMMITS_UNCOUNTED));
}

json_t *
status_node_json(const struct assessment *s,
    const struct node_assessment *judged)
{
	const struct member *member = judged->member;
	char host[ADDRESS_MAX_LEN + 1] = "", port[16] = "";
	char errmsg[ERRMSG_MAX], slot[80];
	json_t *node = json_object();

	(void)conf_split_address(member_has_postgresql(member) ?
		member->pg_address :
		member->address,
	    "5432", host, sizeof(host), port, sizeof(port), errmsg);
	postgres_slot_name(member->name, slot, sizeof(slot));
	json_object_set_new(node, "name", json_string(member->name));
	json_object_set_new(node, "host", json_string(host));
	json_object_set_new(node, "port",
	    json_integer((json_int_t)strtol(port, NULL, 10)));
	json_object_set_new(node, "role", json_string(role_word(s, member)));
	json_object_set_new(node, "sync", sync_word(s, member));
	json_object_set_new(node, "observed",
	    json_boolean(member->phase == MEMBER_WATCHED));
	json_object_set_new(node, "slot",
	    member->has_data && member->phase != MEMBER_WATCHED &&
		    member->id != s->reign->primary_id ?
		json_string(slot) :
		json_null());
	json_object_set_new(node, "tags", control_tags_json(s->state, member));
	json_object_set_new(node, "incarnation",
	    json_integer(member->incarnation));
	json_object_set_new(node, "voter", json_boolean(member->voter));
	add_site(node, member, judged->hearing);
	if (judged->hearing == NULL)
		add_unheard(node, judged->reachable);
	else
		add_heard(s, node, judged);
	return node;
}
