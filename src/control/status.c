/*
 * status.c - status as JSON (operations.md section 5).
 *
 * Only the coordinator sees the whole; another node shows what it knows of
 * itself and whom it can reach, marked stale.  null means unknown, never 0.
 */
#include "status.h"

#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "certificate.h"
#include "check_round.h"
#include "control.h"
#include "control_internal.h"
#include "copies.h"
#include "execute.h"
#include "guard.h"
#include "lag.h"
#include "launch.h"
#include "liveness.h"
#include "reach.h"
#include "rejoin.h"
#include "tags.h"

struct status {
	const struct control_parts *parts;
	const struct local *local;
	const struct state *state;
	const struct reign *reign;
	const struct view *view;
	bool stale;
	bool degraded;
	json_t *warnings;
};

__attribute__((format(printf, 4, 5)))
static void
warn(struct status *s, bool degrades, const char *command,
    const char *format, ...)
{
	char text[TEXT_MAX_LEN + CHECK_FIX_MAX + NAME_MAX_LEN + 8];
	va_list ap;

	va_start(ap, format);
	vsnprintf(text, sizeof(text) - 1, format, ap);
	va_end(ap);
	/* A sentence: a command may stand behind it. */
	if (text[0] != '\0' && strchr(".;", text[strlen(text) - 1]) == NULL)
		strcat(text, ".");
	if (degrades)
		s->degraded = true;
	json_array_append_new(s->warnings, json_pack("{s:o,s:o}", "text",
	    control_text(text), "command", command != NULL ?
	    json_string(command) : json_null()));
}

static json_t *
json_lsn(lsn_t lsn)
{
	char text[LSN_TEXT_MAX];

	return lsn_is_known(lsn) ? json_string(lsn_format(lsn, text)) :
	    json_null();
}

static json_t *
json_known(uint64_t value)
{
	return value != 0 ? json_integer((json_int_t)value) : json_null();
}

static const char *
state_word(const struct status *s, const struct member *member,
    const struct report *r)
{
	bool is_primary = member->id == s->reign->primary_id;

	if (!member->has_data)
		return "running";
	if (r->order_result == ORDER_FAILED)
		return "failed";
	switch (r->pg_state) {
	case PG_STARTING:
		return "starting";
	case PG_STOPPING:
		return "stopping";
	case PG_CLONING:
		return "cloning";
	case PG_REWINDING:
		return "rewinding";
	case PG_STOPPED:
	case PG_ABSENT:
		return r->released ? "fenced" : "stopped";
	case PG_HUNG:
	case PG_FAILED:
		return "failed";
	case PG_RUNNING:
		break;
	default:
		return "unknown";
	}
	if (r->pg_role == PG_ROLE_PRIMARY)
		return is_primary ? "running" : "failed";
	if (is_primary)
		return state_phase(s->state) == REIGN_PROMOTING ?
		    "starting" : "read-only";
	if (r->receiver_streaming)
		return "streaming";
	return r->in_archive_recovery ? "archive-recovery" : "catching-up";
}

static const char *
role_word(const struct status *s, const struct member *member)
{
	if (!member->has_data)
		return "witness";
	return member->id == s->reign->primary_id &&
	    state_phase(s->state) != REIGN_SEALING ? "primary" : "standby";
}

static json_t *
sync_word(const struct status *s, const struct member *member)
{
	uint8_t i;

	if (!member->has_data || member->id == s->reign->primary_id)
		return json_null();
	for (i = 0; i < s->state->sync.count; i++)
		if (s->state->sync.names[i].member_id == member->id &&
		    s->state->sync.names[i].incarnation ==
		    member->incarnation)
			return json_string(s->state->sync_settled ? "sync" :
			    "joining");
	return json_string("async");
}

static json_t *
lag_json(const struct lag_part *part)
{
	return json_pack("{s:I,s:o}", "bytes", (json_int_t)part->bytes, "ms",
	    part->ms == MS_UNKNOWN ? json_null() :
	    json_integer((json_int_t)part->ms));
}

/* What was the lag of a node that is silent now is no lag. */
static void
add_lag(const struct status *s, json_t *node, const struct member *member,
    bool reachable)
{
	json_t *all = json_null(), *bytes = json_null(), *ms = json_null();
	struct lag lag;

	lag_of(s->state, s->view, member->id, &lag);
	if (lag.known && reachable) {
		all = json_pack("{s:o,s:o,s:o}", "write",
		    lag_json(&lag.write), "flush", lag_json(&lag.flush),
		    "replay", lag_json(&lag.replay));
		bytes = json_integer((json_int_t)lag.replay.bytes);
		if (lag.replay.ms != MS_UNKNOWN)
			ms = json_integer((json_int_t)lag.replay.ms);
	}
	json_object_set_new(node, "lag", all);
	json_object_set_new(node, "lag_bytes", bytes);
	json_object_set_new(node, "lag_ms", ms);
}

/* Without a coordinator: is there a link to that agent? */
static bool
has_link(const struct local *local, const struct member *member)
{
	unsigned i;

	for (i = 0; i < local->link_count; i++)
		if (strcmp(local->links[i].node, member->name) == 0)
			return true;
	return false;
}

static void
add_unheard(json_t *node, bool reachable)
{
	static const char *const keys[] = {
		"timeline", "lsn", "receive_lsn", "replay_lsn", "lag",
		"lag_bytes", "lag_ms", "upstream", "server_version",
		"agent_version",
		"age_ms", "message", "pending_restart", "pending", "guard",
		"disks", "copy"
	};
	size_t i;

	for (i = 0; i < sizeof(keys) / sizeof(keys[0]); i++)
		json_object_set_new(node, keys[i], json_null());
	json_object_set_new(node, "state", json_string("unknown"));
	json_object_set_new(node, "reachable", json_boolean(reachable));
}

/* What the host let the guard have: without it, it does what it can. */
static json_t *
guard_json(const struct report *r)
{
	static const struct { unsigned bit; const char *name; } features[] = {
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

/* What is not known has no entry. */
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
		    space_full_in_s(space) == SPACE_NEVER ? json_null() :
		    json_integer(space_full_in_s(space)));
		json_object_set_new(disks, space_name(i), disk);
	}
	return disks;
}

/* Of what use is its data directory, if no other comes back? */
static json_t *
copy_json(const struct report *r)
{
	const struct position *end = &r->more.copy_end;

	if (r->more.copy == COPY_UNKNOWN)
		return json_null();
	return json_pack("{s:s,s:o,s:o}", "state", r->more.copy ==
	    COPY_BROKEN ? "broken" : "whole", "epoch", json_known(end->epoch),
	    "lsn", json_lsn(end->lsn));
}

static void
add_heard(struct status *s, json_t *node, const struct member *member,
    const struct hearing *hearing)
{
	const struct report *r = &hearing->report;
	int64_t age = monotime_diff_ms(s->local->now, hearing->at);
	bool reachable = liveness_of(s->state, s->view, member->id,
	    s->local->now) <= LIVENESS_LATE;
	bool standby = r->pg_role == PG_ROLE_STANDBY;

	json_object_set_new(node, "state", json_string(reachable ?
	    state_word(s, member, r) : "unknown"));
	json_object_set_new(node, "timeline", json_known(r->timeline));
	json_object_set_new(node, "lsn", json_lsn(standby ? r->replay_lsn :
	    r->flush_lsn));
	json_object_set_new(node, "receive_lsn", json_lsn(standby ?
	    r->receive_lsn : (lsn_t){ 0 }));
	json_object_set_new(node, "replay_lsn", json_lsn(standby ?
	    r->replay_lsn : (lsn_t){ 0 }));
	add_lag(s, node, member, reachable);
	json_object_set_new(node, "upstream", r->receiver_streaming ?
	    json_string(state_name(r->upstream_id != 0 ? r->upstream_id :
	    s->reign->primary_id, s->state)) : json_null());
	json_object_set_new(node, "server_version",
	    json_known(r->server_version));
	json_object_set_new(node, "agent_version",
	    control_text(r->agent_version));
	/* Of the sample, where there is one; else of the report. */
	if (r->sample_age_ms != UINT32_MAX)
		age += r->sample_age_ms;
	json_object_set_new(node, "age_ms", json_integer(age));
	json_object_set_new(node, "reachable", json_boolean(reachable));
	json_object_set_new(node, "pending_restart",
	    json_boolean(r->pending_restart));
	json_object_set_new(node, "pending", r->pending[0] != '\0' ?
	    control_text(r->pending) : json_null());
	json_object_set_new(node, "guard", guard_json(r));
	json_object_set_new(node, "disks", disks_json(r));
	json_object_set_new(node, "copy", copy_json(r));
	json_object_set_new(node, "message", r->message[0] != '\0' ?
	    control_text(r->message) : json_null());
}

/* Of its settings: what makes the promise void comes in words. */
static void
warn_of_dangers(struct status *s, const struct member *member,
    const struct report *report)
{
	char command[NAME_MAX_LEN + 32];
	unsigned id;

	snprintf(command, sizeof(command), "failoverctl check %s",
	    member->name);
	for (id = 0; id < 32; id++)
		if ((report->dangers >> id & 1) != 0 &&
		    check_danger(id) != NULL)
			warn(s, true, command, "%s: %s", member->name,
			    check_danger(id));
}

/*
 * What the coordinator's own look at that node found.  What is to be done is a
 * command, or a sentence.
 */
static void
warn_of_findings(struct status *s, const struct member *member)
{
	const json_t *checks = check_watch_of(s->parts->checker, member->name),
	    *check;
	const char *name, *level, *text, *fix;
	char command[CHECK_FIX_MAX + 1];
	size_t i;

	json_array_foreach(checks, i, check) {
		name = json_string_value(json_object_get(check, "check"));
		level = json_string_value(json_object_get(check, "level"));
		text = json_string_value(json_object_get(check, "text"));
		fix = json_string_value(json_object_get(check, "fix"));
		if (name == NULL || level == NULL || text == NULL ||
		    !check_is_shown(name, level))
			continue;
		snprintf(command, sizeof(command), "%s", fix != NULL ? fix :
		    "");
		command[strcspn(command, ";")] = '\0';
		if (strncmp(command, "failoverctl ", 12) == 0)
			warn(s, strcmp(level, "fail") == 0, command,
			    "%s: %s", member->name, text);
		else
			warn(s, strcmp(level, "fail") == 0, NULL,
			    "%s: %s. %s", member->name, text, fix != NULL ?
			    fix : "");
	}
}

/* Who has a session already goes on, and sees nothing of it. */
static void
warn_of_clients(struct status *s, const struct member *member,
    const struct report *report)
{
	char command[NAME_MAX_LEN + 32], problem[TEXT_MAX_LEN + 1];

	snprintf(command, sizeof(command), "failoverctl restart %s",
	    member->name);
	if (member->id == s->reign->primary_id && reach_is_shut(s->state,
	    s->view, member->id, s->local->now))
		warn(s, true, "failoverctl explain", "%s: clients cannot reach "
		    "the primary: %s; open its port, or another node takes over "
		    "where one can", member->name, reach_problem(s->state,
		    s->view, member->id, s->local->now, problem));
	if (report->more.clients == CLIENTS_REFUSED)
		warn(s, true, NULL, "%s: PostgreSQL lets no client in: %s",
		    member->name, report->more.clients_error);
	else if (report->more.clients == CLIENTS_NO_SOCKET)
		warn(s, false, command, "%s: the socket files of PostgreSQL "
		    "were removed; clients get in by TCP alone",
		    member->name);
}

#define DAY_S		86400
#define CERTIFICATE_WARN_DAYS	60

/* By then it should have been renewed long ago. */
static void
warn_of_certificate(struct status *s, const struct member *member,
    int64_t ends_s)
{
	int64_t left_s = ends_s - clock_wall_us() / 1000000;
	bool external = certificate_is_external(s->local->conf.state_dir);
	time_t when = (time_t)ends_s;
	char command[NAME_MAX_LEN + 64], date[32];

	if (ends_s == 0 || left_s >= CERTIFICATE_WARN_DAYS * DAY_S)
		return;
	snprintf(command, sizeof(command), external ? "failoverctl rotate "
	    "certificate %s" : "failoverctl check %s", member->name);
	if (left_s <= 0)
		warn(s, false, command, "%s: its certificate has expired; it "
		    "stays connected, new nodes are refused", member->name);
	else {
		strftime(date, sizeof(date), "%Y-%m-%d", gmtime(&when));
		warn(s, false, command, "%s: its certificate "
		    "expires in %lld days, on %s, and %s", member->name,
		    (long long)(left_s / DAY_S), date,
		    external ? "your CA has to sign another one" :
		    "has not been renewed");
	}
}

/* Of a standby that answers: what keeps it from following the primary. */
static void
warn_of_standby(struct status *s, const struct member *member,
    const struct report *report, const char *state)
{
	char command[NAME_MAX_LEN + 64], delay[TAG_TEXT_MAX];
	bool says = report->message[0] != '\0';
	const char *lacks;

	snprintf(command, sizeof(command), "failoverctl restart %s",
	    member->name);
	if (report->replay_paused == REPLAY_NEEDS_RESTART) {
		warn(s, true, command, "%s: %s; that follows by itself%s",
		    member->name, report->message, s->state->paused_until_us >
		    clock_wall_us() ? ", but not while failover is paused" :
		    " as soon as commits can do without it");
		return;
	}
	if (report->replay_paused) {
		warn(s, true, command, "%s: its replay is paused, and readers "
		    "are sent elsewhere; a restart resumes it", member->name);
		return;
	}
	if (report->receiver_streaming && report->timeline <
	    s->reign->timeline && state_phase(s->state) == REIGN_OPEN) {
		warn(s, true, NULL, "%s is still on timeline %u, the cluster "
		    "is on %u", member->name, report->timeline,
		    s->reign->timeline);
		return;
	}
	if (report->receiver_streaming && !says)
		return;
	if (!report->receiver_streaming && member->apply_delay_ms != 0 &&
	    report->pg_state == PG_RUNNING) {
		warn(s, false, NULL, "%s does not stream yet: first it "
		    "replays what it has, %s late as its tag apply_delay says",
		    member->name, tag_format(s->state, TAG_APPLY_DELAY,
		    member->apply_delay_ms, delay));
		return;
	}
	lacks = rejoin_lacks_wal(s->state, s->view, member, s->local->now,
	    clock_wall_us());
	if (lacks != NULL) {
		snprintf(command, sizeof(command), "failoverctl reclone %s",
		    member->name);
		warn(s, true, s->state->settings.reclone == RECLONE_ASK ?
		    command : NULL, "%s cannot follow: %s", member->name,
		    lacks);
		return;
	}
	snprintf(command, sizeof(command), "failoverctl rejoin %s --dry-run",
	    member->name);
	if (says)
		warn(s, true, report->receiver_streaming || strstr(
		    report->message, "failoverctl") != NULL ? NULL : command,
		    "%s: %s", member->name, report->message);
	else
		warn(s, true, command, "%s does not stream (%s)",
		    member->name, state);
}

/* It follows, but not as it is told or not closely. */
static void
warn_of_following(struct status *s, const struct member *member)
{
	char command[NAME_MAX_LEN + 32];

	snprintf(command, sizeof(command), "failoverctl explain %s",
	    member->name);
	if (member->upstream_id != 0 && member->direct != DIRECT_NOT &&
	    member->upstream_id != s->reign->primary_id)
		warn(s, false, command, "%s streams from the "
		    "primary for now, not from its upstream %s", member->name,
		    state_name(member->upstream_id, s->state));
	if (member->lagging)
		warn(s, true, "failoverctl status --verbose", "%s lags "
		    "behind the primary by more than "
		    "lag_warn or lag_warn_time", member->name);
}

#define IF_UP		"; if its host is up, start it there"

static bool
is_restarted(const struct state *state, const struct member *member)
{
	const struct job *job = state_running_job(state, JOB_RESTART);

	return job != NULL && job->member_id == member->id &&
	    job->step != JOB_STEP_LEAVE;
}

static void
warn_of_space(struct status *s, const struct member *member,
    const struct report *report)
{
	char command[NAME_MAX_LEN + 32], text[TEXT_MAX_LEN + 1];
	unsigned i;

	snprintf(command, sizeof(command), "failoverctl check %s",
	    member->name);
	for (i = 0; i < SPACE_COUNT; i++) {
		const struct space *space = &report->space[i];

		if (space->level == SPACE_ENOUGH ||
		    space_is_repeated(report->space, i))
			continue;
		space_sentence(i, space, text, sizeof(text));
		/* It could not be primary. */
		warn(s, i == SPACE_WAL && !space_takes_wal(space,
		    report->wal_needed), command, "%s: %s", member->name,
		    text);
	}
}

static void
warn_of_node(struct status *s, const struct member *member,
    const struct hearing *hearing, json_t *node)
{
	const char *state = json_string_value(json_object_get(node,
	    "state"));
	char start[UNIT_NAME_MAX + 32], unit[UNIT_NAME_MAX];

	/* Whoever works on it knows, and so does the job that restarts it. */
	if (member->id != s->reign->primary_id &&
	    (member->maintenance_us != 0 || is_restarted(s->state, member)))
		return;
	/* Called there as it is here. */
	launch_unit(s->local->conf.file, unit);
	snprintf(start, sizeof(start), "systemctl start %s", unit);
	if (hearing == NULL) {
		warn(s, true, start, "%s: its agent has not been heard "
		    "by this coordinator" IF_UP, member->name);
		return;
	}
	if (json_is_false(json_object_get(node, "reachable"))) {
		warn(s, true, start, "%s: its agent has not been heard "
		    "for %lld s" IF_UP, member->name,
		    (long long)(monotime_diff_ms(
		    s->local->now, hearing->at) / 1000));
		return;
	}
	if (hearing->report.watchdog_missing)
		warn(s, true, NULL, "%s: its watchdog device could not be "
		    "opened, so a host that hangs is not reset; the agent's "
		    "user needs write permission on it, and its timeout must "
		    "fit into a lease", member->name);
	if (hearing->report.secrets_missing && member->phase == MEMBER_READY)
		warn(s, true, NULL, "%s lacks secrets of the cluster; its "
		    "coordinator sends them unless it lacks them too",
		    member->name);
	warn_of_certificate(s, member, hearing->report.certificate_ends_s);
	warn_of_dangers(s, member, &hearing->report);
	warn_of_space(s, member, &hearing->report);
	warn_of_findings(s, member);
	warn_of_clients(s, member, &hearing->report);
	if (hearing->report.logical[0] != '\0' &&
	    member->id != s->reign->primary_id)
		warn(s, false, NULL, "%s: logical replication slots that have "
		    "yet to be copied there would not survive a failover to "
		    "it: %s", member->name, hearing->report.logical);
	else if (hearing->report.logical[0] != '\0' &&
	    state_data_members(s->state) > 1)
		warn(s, false, NULL, "%s: logical replication slots do not "
		    "survive a failover%s: %s", member->name,
		    hearing->report.server_version >= 170000 ?
		    " unless they are made with failover = true" : " before "
		    "PostgreSQL 17", hearing->report.logical);
	if (hearing->report.hba_error[0] != '\0')
		warn(s, false, NULL, "%s: %s; correct it, and it is taken "
		    "over", member->name, hearing->report.hba_error);
	if (hearing->report.leaving)
		warn(s, true, NULL, "%s is leaving: its agent was asked to "
		    "stop", member->name);
	if (hearing->report.sync_lost)
		warn(s, true, NULL, "%s: synchronous_standby_names was set by "
		    "somebody else, clients are sent elsewhere and no failover "
		    "is safe until failoverd's is in force again",
		    member->name);
	if (hearing->report.gated && member->id != s->reign->primary_id)
		warn(s, true, NULL, "%s crashed as a primary: readers stay "
		    "out until it streams", member->name);
	else if (hearing->report.gated)
		warn(s, true, "failoverctl explain", "%s was restarted after "
		    "a crash: clients stay out until enough standbys have "
		    "what it recovered", member->name);
	if (member->has_data && member->id != s->reign->primary_id) {
		warn_of_standby(s, member, &hearing->report, state);
		warn_of_following(s, member);
	} else if (hearing->report.message[0] != '\0')
		warn(s, true, NULL, "%s: %s", member->name,
		    hearing->report.message);
}

static json_t *
node_json(struct status *s, const struct member *member)
{
	const struct hearing *hearing = view_of(s->view, member->id);
	char host[ADDRESS_MAX_LEN + 1] = "", port[16] = "";
	char errmsg[ERRMSG_MAX], slot[80];
	json_t *node = json_object();

	(void)conf_split_address(member->has_data ? member->pg_address :
	    member->address, "5432", host, sizeof(host), port, sizeof(port),
	    errmsg);
	postgres_slot_name(member->name, slot, sizeof(slot));
	json_object_set_new(node, "name", json_string(member->name));
	json_object_set_new(node, "host", json_string(host));
	json_object_set_new(node, "port", json_integer(
	    (json_int_t)strtol(port, NULL, 10)));
	json_object_set_new(node, "role", json_string(role_word(s, member)));
	json_object_set_new(node, "sync", sync_word(s, member));
	json_object_set_new(node, "slot", member->has_data &&
	    member->id != s->reign->primary_id ? json_string(slot) :
	    json_null());
	json_object_set_new(node, "tags", control_tags_json(s->state,
	    member));
	json_object_set_new(node, "incarnation",
	    json_integer(member->incarnation));
	json_object_set_new(node, "voter", json_boolean(member->voter));
	if (hearing == NULL)
		add_unheard(node, s->stale && has_link(s->local, member));
	else
		add_heard(s, node, member, hearing);
	if (!s->stale)
		warn_of_node(s, member, hearing, node);
	return node;
}

/* Voters are added one at a time, a lease apart. */
static void
warn_of_voters(struct status *s)
{
	uint32_t i, ready = 0, voters = 0, wanted;

	for (i = 0; i < s->state->member_count; i++) {
		if (s->state->members[i].phase == MEMBER_READY)
			ready++;
		if (s->state->members[i].voter)
			voters++;
	}
	wanted = ready > VOTERS_MAX ? VOTERS_MAX : ready;
	wanted -= wanted % 2 == 0 ? 1 : 0;
	if (voters < wanted)
		warn(s, true, NULL, "%u of %u voters so far: no automatic "
		    "failover until the others vote as well", voters, wanted);
}

int
status_linked_voters(const struct local *local)
{
	const struct raft_config *config =
	    &raftio_raft(local->raftio)->config;
	const struct member *member;
	uint32_t i;
	int count = 0;

	for (i = 0; i < config->count; i++) {
		member = state_member(&local->state, config->servers[i].id);
		if (config->servers[i].voter && member != NULL &&
		    (member->id == local_self(local) ||
		    has_link(local, member)))
			count++;
	}
	return count;
}

/* "n2, n3": the agents this node has no link to. */
static void
list_missing(const struct status *s, char *text, size_t size)
{
	size_t len = 0;
	uint32_t i;

	text[0] = '\0';
	for (i = 0; i < s->state->member_count; i++) {
		const struct member *member = &s->state->members[i];

		if (member->id != local_self(s->local) &&
		    !has_link(s->local, member) && len < size)
			len += (size_t)snprintf(text + len, size - len,
			    "%s%s", len > 0 ? ", " : "", member->name);
	}
}

/* A voter that writes does not answer: a coordinator takes that for silence. */
static void
warn_of_slow_disk(struct status *s)
{
	int64_t election_ms = s->state->settings.election_ms;
	int64_t write_ms = raftio_write_ms(s->local->raftio);

	if (write_ms > election_ms / 3)
		warn(s, true, NULL, "%s: the disk of \"%.150s\" takes %lld ms "
		    "to keep what is agreed upon: while a majority is that "
		    "slow, an \"election\" of %lld ms may be too short to "
		    "have a coordinator", s->local->conf.node,
		    s->local->conf.state_dir, (long long)write_ms,
		    (long long)election_ms);
}

static void
warn_of_missing(struct status *s)
{
	const struct hearing *own = view_of(s->view, local_self(s->local));
	uint32_t voters = raft_voters(&raftio_raft(s->local->raftio)->config);
	int linked = status_linked_voters(s->local);
	char missing[256];

	if (raftio_halted(s->local->raftio) != NULL) {
		warn(s, true, NULL, "%s: %s", s->local->conf.node,
		    raftio_halted(s->local->raftio));
		return;
	}
	if (linked >= (int)quorum_majority(voters)) {
		warn(s, true, NULL, "%s reaches %d of %u voters: they have "
		    "no coordinator at the moment, an election is under way",
		    s->local->conf.node, linked, voters);
		warn_of_slow_disk(s);
		return;
	}
	list_missing(s, missing, sizeof(missing));
	warn(s, true, NULL, "%sno majority: %s reaches %d of %u voters, %u "
	    "needed; start the agents that are missing, or their network: "
	    "%s", own != NULL &&
	    own->report.pg_state == PG_RUNNING && own->report.pg_role ==
	    PG_ROLE_STANDBY ? "read-only: " : "", s->local->conf.node,
	    linked, voters, quorum_majority(voters), missing);
}

/* The headline says that there is no primary: why, if it is known. */
static void
warn_of_primary(struct status *s)
{
	const struct hearing *primary = view_of(s->view,
	    s->reign->primary_id);
	const char *name = state_name(s->reign->primary_id, s->state);
	const struct report *r = primary != NULL ? &primary->report : NULL;

	if (state_phase(s->state) == REIGN_PROMOTING)
		warn(s, true, "failoverctl explain", "%s is being promoted "
		    "to primary of epoch %llu", name,
		    (unsigned long long)s->reign->epoch);
	else if (r == NULL || state_phase(s->state) != REIGN_OPEN)
		return;
	else if (r->pg_state != PG_RUNNING || r->pg_role != PG_ROLE_PRIMARY)
		warn(s, true, "failoverctl explain", "PostgreSQL on %s does "
		    "not take writes (%s)", name, r->pg_state == PG_RUNNING ?
		    "read-only" : pg_state_name(r->pg_state));
	else if (r->lease_epoch != s->reign->epoch)
		warn(s, true, "failoverctl explain", "%s does not hold the "
		    "lease of epoch %llu", name,
		    (unsigned long long)s->reign->epoch);
}

/* One voter is a majority of its own, as long as it is there. */
static void
warn_of_two(struct status *s)
{
	const struct raft_config *config =
	    &raftio_raft(s->local->raftio)->config;
	uint32_t i, voter = 0;

	for (i = 0; i < config->count && raft_voters(config) == 1; i++)
		if (config->servers[i].voter)
			voter = config->servers[i].id;
	if (voter != 0 && voter != s->reign->primary_id)
		warn(s, false, "failoverctl add-witness HOST", "writes stop if "
		    "the host of %s is lost, though %s is the primary: its "
		    "vote is needed; add a third node or a witness",
		    state_name(voter, s->state),
		    state_name(s->reign->primary_id, s->state));
	else
		warn(s, false, "failoverctl add-witness HOST", "no automatic "
		    "failover if the host of %s is lost: its vote is needed; "
		    "add a third node or a witness", voter != 0 ?
		    state_name(voter, s->state) : "either node");
}

/* Witnesses vote, but there is nobody to vote for. */
static void
warn_of_single_copy(struct status *s)
{
	warn(s, false, "failoverctl clone-standby HOST", "no automatic "
	    "failover: no other node has the data; add a standby");
}

/* What everybody's commits rest on, as long as that is so. */
static void
warn_of_last_copy(struct status *s)
{
	char command[NAME_MAX_LEN + 32];
	uint32_t i;

	if (copies_count(s->state, s->view, s->local->now) != 1)
		return;
	for (i = 0; i < s->state->member_count; i++) {
		const struct member *member = &s->state->members[i];

		if (!member->has_data || member->phase != MEMBER_READY ||
		    member->id == s->reign->primary_id)
			continue;
		snprintf(command, sizeof(command), "failoverctl rejoin %s",
		    member->name);
		warn(s, false, command, "only %s has all that was committed: "
		    "what came last is lost with its disk, until %s follows",
		    state_name(s->reign->primary_id, s->state), member->name);
		return;
	}
}

static void
warn_of_degraded(struct status *s)
{
	const struct hearing *hearing;
	int64_t streaming = 0;
	uint32_t i, tagged = 0;

	if (!s->state->sync_settled) {
		warn(s, true, "failoverctl check", "commits may still wait for "
		    "a standby that is gone: the PostgreSQL of %s has yet to "
		    "take the list without it", state_name(s->reign->primary_id,
		    s->state));
		return;
	}
	for (i = 0; i < s->state->member_count; i++) {
		if (!tag_may_acknowledge(&s->state->members[i])) {
			tagged++;
			continue;
		}
		hearing = view_of(s->view, s->state->members[i].id);
		if (hearing != NULL && hearing->report.receiver_streaming &&
		    liveness_of(s->state, s->view, hearing->member_id,
		    s->local->now) <= LIVENESS_LATE)
			streaming++;
	}
	if (tagged > 0 && streaming < s->state->settings.sync_standbys)
		warn(s, true, "failoverctl status --verbose", "commits are "
		    "not replicated synchronously: %u standbys are tagged "
		    "no_sync or apply_delay, too few others stream", tagged);
	else if (streaming < s->state->settings.sync_standbys)
		warn(s, true, NULL, "commits are not replicated "
		    "synchronously: too few standbys stream");
	else
		warn(s, true, NULL, "commits are not replicated "
		    "synchronously yet: a standby counts once it has "
		    "streamed for %lld ms",
		    (long long)s->state->settings.sync_join_ms);
}

static void
warn_of_jobs(struct status *s)
{
	uint32_t i;

	for (i = 0; i < s->state->job_count; i++) {
		const struct job *job = &s->state->jobs[i];

		if (job->status == JOB_RUNNING)
			warn(s, false, "failoverctl jobs", "job %u is "
			    "running: %s", job->id, job->text);
	}
}

/* A coordinator that lacks a new secret asks everybody for it. */
static void
warn_of_secrets(struct status *s)
{
	const struct secret *secrets = s->local->state.secrets;
	char command[64];
	unsigned i;

	if (!s->parts->membership->secrets.next_missing)
		return;
	for (i = 0; i < SECRET_COUNT; i++) {
		if (secrets[i].next == 0)
			continue;
		snprintf(command, sizeof(command), "failoverctl rotate %s",
		    secret_name(i));
		warn(s, false, command, "a new %s was ordered, and no node "
		    "that answers has it; the old one stays in force until "
		    "the one that made it is back, or you order another",
		    secret_text(i));
	}
}

static void
warn_of_cluster(struct status *s)
{
	const struct state *state = s->state;

	if (s->stale && (s->local->removed ||
	    state_member(state, local_self(s->local)) == NULL)) {
		warn(s, true, NULL, "%s was removed from the cluster, its data "
		    "are kept; ask a node that is a member",
		    s->local->conf.node);
		return;
	}
	if (s->stale) {
		warn_of_missing(s);
		return;
	}
	warn_of_primary(s);
	if (state->member_count > 1 && state_data_members(state) == 1)
		warn_of_single_copy(s);
	else if (state->member_count == 2)
		warn_of_two(s);
	warn_of_voters(s);
	warn_of_last_copy(s);
	if (state->settings.durability == DURABILITY_PREFERRED &&
	    state_data_members(state) > 1 && state->sync.k == 0)
		warn_of_degraded(s);
	else if (!state->sync_settled)
		warn(s, true, NULL, "the synchronous standbys are changing");
	if (state->paused_until_us > clock_wall_us())
		warn(s, true, "failoverctl resume",
		    "automatic failover is paused");
	warn_of_jobs(s);
	warn_of_secrets(s);
	if (state_phase(state) == REIGN_SEALING)
		warn(s, true, "failoverctl explain", "no primary: epoch %llu "
		    "is sealed (%.150s)", (unsigned long long)state->seal,
		    state->seal_why);
}

static json_t *
quorum_json(const struct status *s)
{
	const struct raft *raft = raftio_raft(s->local->raftio);
	uint32_t voters = raft_voters(&raft->config);

	return json_pack("{s:i,s:o,s:i}", "voters", (int)voters,
	    "reachable", json_integer(s->stale ?
	    status_linked_voters(s->local) :
	    (int)raft_fresh_voters(raft, s->local->now)),
	    "needed", (int)quorum_majority(voters));
}

/* Who is in maintenance, and until when. */
static json_t *
maintenance_json(const struct state *state)
{
	json_t *until = json_object();
	uint32_t i;

	for (i = 0; i < state->member_count; i++)
		if (state->members[i].maintenance_us != 0)
			json_object_set_new(until, state->members[i].name,
			    json_real((double)state->members[i].
			    maintenance_us / 1e6));
	return until;
}

static bool
primary_is_well(const struct status *s)
{
	const struct hearing *primary = view_of(s->view,
	    s->reign->primary_id);

	return state_phase(s->state) == REIGN_OPEN && primary != NULL &&
	    liveness_of(s->state, s->view, s->reign->primary_id,
	    s->local->now) <= LIVENESS_LATE &&
	    primary->report.pg_state == PG_RUNNING &&
	    primary->report.pg_role == PG_ROLE_PRIMARY &&
	    /* The restart gate lets no client in. */
	    !primary->report.gated &&
	    primary->report.lease_epoch == s->reign->epoch;
}

static void
put_health(struct status *s, json_t *data, int *exit_status)
{
	const char *health = "healthy";

	*exit_status = EXIT_DONE;
	if (s->stale) {
		health = "unknown";
		*exit_status = EXIT_CANNOT_TELL;
	} else if (!primary_is_well(s)) {
		health = "no-primary";
		*exit_status = EXIT_NO_PRIMARY;
	} else if (s->degraded) {
		health = "degraded";
		*exit_status = EXIT_DEGRADED;
	}
	json_object_set_new(data, "health", json_string(health));
}

/* What this node can see without a coordinator: itself. */
static const struct view *
own_view(const struct control_parts *parts)
{
	static struct view view;
	struct report own;

	view_reset(&view, parts->local->now);
	parts->calls->report(parts->calls->arg, &own);
	state_hear(&view, &own, parts->local->now);
	return &view;
}

json_t *
status_json(const struct control_parts *parts, int *exit_status)
{
	const struct state *state = &parts->local->state;
	struct status s = { .parts = parts, .local = parts->local,
		.state = state, .view = &parts->coordinator->view };
	const char *coordinator = local_member_name(parts->local,
	    local_coordinator(parts->local));
	json_t *data, *nodes;
	uint32_t i;
	int copies;

	s.reign = state_reign(state);
	if (s.reign == NULL)
		return NULL;
	s.stale = !raftio_may_decide(parts->local->raftio);
	if (s.stale)
		s.view = own_view(parts);
	s.warnings = json_array();
	data = json_object();
	nodes = json_array();
	for (i = 0; i < state->member_count; i++)
		json_array_append_new(nodes, node_json(&s,
		    &state->members[i]));
	warn_of_cluster(&s);
	json_object_set_new(data, "cluster", json_string(state->cluster));
	json_object_set_new(data, "generation",
	    json_integer((json_int_t)state->generation));
	put_health(&s, data, exit_status);
	json_object_set_new(data, "epoch",
	    json_integer((json_int_t)s.reign->epoch));
	json_object_set_new(data, "coordinator", coordinator != NULL ?
	    json_string(coordinator) : json_null());
	json_object_set_new(data, "primary", state_phase(state) ==
	    REIGN_SEALING ? json_null() :
	    json_string(state_name(s.reign->primary_id, state)));
	json_object_set_new(data, "durability",
	    json_string(durability_name(state->settings.durability)));
	json_object_set_new(data, "sync_since", state->sync_since_us != 0 ?
	    json_real((double)state->sync_since_us / 1e6) : json_null());
	json_object_set_new(data, "quorum", quorum_json(&s));
	copies = s.stale ? -1 : copies_count(state, s.view, parts->local->now);
	json_object_set_new(data, "copies", copies >= 0 ?
	    json_integer(copies) : json_null());
	json_object_set_new(data, "paused",
	    json_boolean(state->paused_until_us > clock_wall_us()));
	json_object_set_new(data, "paused_until", state->paused_until_us >
	    clock_wall_us() ? json_integer((json_int_t)(
	    state->paused_until_us / 1000000)) : json_null());
	json_object_set_new(data, "maintenance", maintenance_json(state));
	json_object_set_new(data, "stale", json_boolean(s.stale));
	json_object_set_new(data, "warnings", s.warnings);
	json_object_set_new(data, "nodes", nodes);
	return data;
}

json_t *
control_lines(const char *text)
{
	json_t *array = json_array();
	const char *end;

	while (*text != '\0') {
		end = strchr(text, '\n');
		if (end == NULL)
			end = text + strlen(text);
		json_array_append_new(array, json_stringn(text,
		    (size_t)(end - text)));
		text = *end == '\n' ? end + 1 : end;
	}
	return array;
}
