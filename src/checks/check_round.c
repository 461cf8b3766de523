/*
 * check_round.c - collects the check results of all members into one answer.
 *
 * Asks every agent, including the local one, to check its own host, then adds
 * the findings that require comparing nodes.  A member that does not answer
 * gets a finding that says so, and never prevents the other results from being
 * shown.
 */
#include "checks/check_round.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "checker.h"
#include "checks/check_backups.h"
#include "checks/check_tls.h"
#include "checks/other_slots.h"
#include "configuration/drift.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/json_text.h"

/* ---- this node's answer ---- */

static json_t *
finding_json(unsigned id, const struct check_finding *finding)
{
	json_t *object = json_pack("{s:s,s:s,s:o}", "check",
	    finding_rows[id].code, "level", check_level_name(finding->level),
	    "text", json_message(finding->text));

	if (finding->fix[0] != '\0')
		json_object_set_new(object, "fix", json_message(finding->fix));
	if (finding->topic[0] != '\0')
		json_object_set_new(object, "topic",
		    json_string(finding->topic));
	return object;
}

static json_t *
findings_json(const struct check_finding findings[CHECK_COUNT])
{
	json_t *array = json_array();
	unsigned id;

	for (id = 0; id < CHECK_COUNT; id++)
		if (findings[id].level != CHECK_NONE)
			json_array_append_new(array,
			    finding_json(id, &findings[id]));
	return array;
}

static json_t *
limits_json(const struct check_facts *facts)
{
	json_t *array = json_array();
	unsigned i;

	for (i = 0; i < CHECK_LIMIT_COUNT; i++)
		json_array_append_new(array,
		    json_integer((json_int_t)
			    strtol(facts->setting[CHECK_LIMIT_FIRST + i], NULL,
				10)));
	return array;
}

/*
 * Lists the members whose PostgreSQL port does not answer this node, and how
 * each probe failed.
 */
static json_t *
unreached_json(const struct check_facts *facts)
{
	json_t *array = json_array();
	unsigned i;

	for (i = 0; i < facts->port_count; i++)
		if (strcmp(facts->ports[i].what, "PostgreSQL") == 0 &&
		    facts->ports[i].answer != PORT_ANSWERS)
			json_array_append_new(array,
			    json_pack("{s:s,s:s}", "node", facts->ports[i].node,
				"answer",
				port_answer_name(facts->ports[i].answer)));
	return array;
}

/*
 * Lists the user's settings that failoverd overrides.  Overrides are
 * intentional, so they do not count as checks.
 */
static json_t *
overrides_json(const struct postgres_overrides *overrides)
{
	char text[POSTGRES_OVERRIDE_TEXT_MAX];
	json_t *array = json_array();
	unsigned i;

	for (i = 0; i < overrides->count; i++) {
		postgres_describe_override(&overrides->each[i], text);
		json_array_append_new(array,
		    json_pack("{s:o,s:o}", "setting",
			json_message(overrides->each[i].name), "text",
			json_message(text)));
	}
	return array;
}

static void
note_differences(struct checker *checker, const struct check_facts *facts,
    const struct report_more *more)
{
	char text[ERRMSG_MAX];
	bool found = drift_describe(&more->differences, facts->primary,
	    facts->node, 1, text);

	check_note(checker, CHECK_DIFFERENCES, found ? CHECK_WARN : CHECK_NONE,
	    "Run \"failoverctl config share\" with the name of the node whose "
	    "configuration is correct.",
	    "%s", text);
	found = drift_describe_missing(&more->differences, facts->node, text);
	check_note(checker, CHECK_EXTENSIONS, found ? CHECK_WARN : CHECK_NONE,
	    "", "%s", text);
}

/* The subject names no node, so that a silence outlasts a failover. */
static json_t *
restricted_json(const struct restricted_database *database)
{
	const bool is_full = database->limit[0] != '\0';
	struct check_finding finding = { .level = CHECK_WARN };
	char subject[FINDING_SUBJECT_MAX + 1];
	json_t *object;

	shorten_format(finding.text, sizeof(finding.text), "database %s %s%s",
	    database->name,
	    is_full ? "refuses new clients, because its connection limit is " :
		      "is read-only",
	    database->limit);
	shorten_format(finding.fix, sizeof(finding.fix),
	    "If this is not intended, run in another database: ALTER DATABASE "
	    "%s %s;",
	    database->name,
	    is_full ? "CONNECTION LIMIT -1" :
		      "RESET default_transaction_read_only");
	shorten_format(subject, sizeof(subject), "database/%s", database->name);
	object = finding_json(is_full ? FINDING_connections_full :
					FINDING_read_only,
	    &finding);
	json_object_set_new(object, "subject", json_message(subject));
	return object;
}

json_t *
check_answer(struct checker *checker, const struct check_facts *facts,
    int64_t received_us)
{
	struct check_finding findings[CHECK_COUNT] = { 0 };
	struct check_finding *server = &findings[CHECK_SERVER];
	const struct state *state = &checker->local->state;
	const struct member *self = state_member(state,
	    local_self(checker->local));
	struct report report;
	json_t *data, *virtual_ip;

	checker->calls->report(checker->calls->arg, &report);
	check_judge(facts, findings);
	if (server->level == CHECK_FAIL && report.message[0] != '\0')
		shorten_format(server->text, sizeof(server->text),
		    "PostgreSQL does not answer (%.80s): %s",
		    facts->server_error, report.message);
	if (self != NULL)
		check_judge_report(state, self, &report, findings);
	note_differences(checker, facts, &report.more);
	check_sites_note(checker, facts);
	virtual_ip = check_tls_note_presented(checker,
	    report.more.virtual_ip.address);
	check_put_notes(checker, findings);
	data = json_pack("{s:o,s:I,s:I,s:s,s:I,s:o,s:o}", "checks",
	    findings_json(findings), "received_us", (json_int_t)received_us,
	    "sent_us", (json_int_t)clock_wall_us(), "agent_version",
	    FAILOVERD_VERSION, "server_version",
	    (json_int_t)report.server_version, "unreached",
	    unreached_json(facts), "slots",
	    facts->server_answered ? other_slots_answer(facts) : json_null());
	if (virtual_ip != NULL)
		json_object_set_new(data, "virtual_ip", virtual_ip);
	json_object_set_new(data, "overrides",
	    overrides_json(&facts->overrides));
	for (unsigned i = 0; facts->is_primary && i < checker->restricted_count;
	     i++)
		json_array_append_new(json_object_get(data, "checks"),
		    restricted_json(&checker->restricted[i]));
	if (strcmp(facts->pending.name, "archive_mode") == 0)
		json_object_set_new(data, "archive_pending", json_true());
	if (facts->untuned && facts->is_primary && facts->has_our_file)
		json_object_set_new(data, "notes",
		    json_pack("[{s:s,s:s}]", "code", "untuned", "text",
			"shared_buffers is still PostgreSQL's default of "
			"128MB. For settings that fit the nodes, run: "
			"failoverctl config tune"));
	if (checker->lacks_backups)
		json_object_set_new(data, "lacks_backups", json_true());
	if (checker->backups_declined)
		json_object_set_new(data, "no_backups", json_true());
	if (facts->server_answered) {
		json_object_set_new(data, "limits", limits_json(facts));
		json_object_set_new(data, "archives",
		    json_boolean(strcmp(facts->setting[SETTING_archive_mode],
				     "off") != 0 &&
			!(facts->is_primary &&
			    strcmp(facts->setting[SETTING_archive_command],
				NO_ARCHIVE) == 0)));
	}
	return data;
}

/* ---- collecting the answers of all members ---- */

struct member_check {
	struct round *round;
	struct check_member member;
	bool kept;    /* The member has stayed behind in a major upgrade. */
	json_t *data; /* its answer, or NULL */
	int64_t sent_us;
};

struct round {
	struct checker *checker;
	check_round_fn *done;
	void *arg;
	unsigned count, waiting;
	bool names_ip;	    /* some certificate has the virtual IP */
	bool lacks_backups; /* a member has said so; see check_backups.h */
	struct member_check asked[MEMBERS_MAX];
};

static void
take_limits(struct check_member *member, const json_t *limits)
{
	unsigned i;

	if (json_array_size(limits) != CHECK_LIMIT_COUNT)
		return;
	for (i = 0; i < CHECK_LIMIT_COUNT; i++)
		member->limits[i] = (uint32_t)
		    json_integer_value(json_array_get(limits, i));
	member->limits_known = true;
}

/*
 * Estimates a member's clock offset.  The estimate is uncertain by half the
 * round-trip time.
 */
static void
take_clock(struct member_check *asked, const json_t *data, int64_t now_us)
{
	int64_t received = json_number_of(data, "received_us");
	int64_t sent = json_number_of(data, "sent_us");

	asked->member.offset_us = (received - asked->sent_us) / 2 +
	    (sent - now_us) / 2;
	asked->member.error_us = ((now_us - asked->sent_us) -
				     (sent - received)) /
	    2;
}

enum check_level
check_level_of(const json_t *check)
{
	enum check_level level = CHECK_FAIL;

	while (level > CHECK_NONE &&
	    strcmp(json_text(check, "level"), check_level_name(level)) != 0)
		level--;
	return level;
}

json_t *
check_find(const json_t *checks, enum check_id id)
{
	return json_find(checks, "check", check_name(id));
}

static void
take_answer(struct member_check *asked, json_t *line)
{
	json_t *data = json_object_get(line, "data");
	const json_t *checks = json_object_get(data, "checks");
	const char *version = json_text(data, "agent_version");

	if (!json_is_array(checks) || version[0] == '\0')
		return;
	asked->data = json_incref(data);
	asked->member.heard = true;
	if (json_flag(data, "lacks_backups"))
		asked->round->lacks_backups = true;
	/* This node may have been down when the user declined backups. */
	if (json_flag(data, "no_backups"))
		check_backups_decline(asked->round->checker);
	if (json_flag(json_object_get(data, "virtual_ip"), "named"))
		asked->round->names_ip = true;
	asked->member.answers = check_level_of(check_find(checks,
				    CHECK_SERVER)) == CHECK_PASS;
	snprintf(asked->member.agent_version,
	    sizeof(asked->member.agent_version), "%s", version);
	asked->member.server_version = (uint32_t)json_number_of(data,
	    "server_version");
	asked->member.archives = !json_is_false(json_object_get(data,
	    "archives"));
	take_limits(&asked->member, json_object_get(data, "limits"));
	take_clock(asked, data, clock_wall_us());
}

/*
 * Adds the member "from" to the unreached_from list of every member whose
 * PostgreSQL it could not reach.
 */
static void
spread_unreached(struct round *round, const struct member_check *from)
{
	struct check_member *m;
	const json_t *one;
	size_t i;

	json_array_foreach(json_object_get(from->data, "unreached"), i, one) {
		for (unsigned j = 0; j < round->count; j++) {
			m = &round->asked[j].member;
			if (strcmp(m->name, json_text(one, "node")) != 0)
				continue;
			text_join(m->unreached_from, sizeof(m->unreached_from),
			    ", ", "%s", from->member.name);
			snprintf(m->port_answer, sizeof(m->port_answer), "%s",
			    json_text(one, "answer"));
		}
	}
}

static void
compare(struct round *round)
{
	const struct check_member *primary = NULL;
	unsigned i;

	for (i = 0; i < round->count; i++) {
		spread_unreached(round, &round->asked[i]);
		if (round->asked[i].member.is_primary)
			primary = &round->asked[i].member;
	}
	for (i = 0; i < round->count && primary != NULL; i++) {
		struct check_member *member = &round->asked[i].member;

		member->primary_version = primary->server_version;
		member->primary_known = primary->limits_known;
		member->primary_archives = primary->archives;
		memcpy(member->primary_limits, primary->limits,
		    sizeof(member->primary_limits));
	}
}

void
check_count(const json_t *checks, int counts[CHECK_FAIL + 1])
{
	for (size_t i = 0; i < json_array_size(checks); i++)
		counts[check_level_of(json_array_get(checks, i))]++;
}

static json_t *
node_json(struct member_check *asked)
{
	struct check_finding findings[CHECK_COUNT] = { 0 };
	int counts[CHECK_FAIL + 1] = { 0 };
	const json_t *ip = json_object_get(asked->data, "virtual_ip");
	json_t *overrides = json_object_get(asked->data, "overrides");
	enum check_level worst;
	json_t *checks, *check;
	size_t i;

	check_judge_member(&asked->member, findings);
	if (json_flag(asked->data, "archive_pending") &&
	    findings[CHECK_ARCHIVES].level == CHECK_WARN)
		shorten_format(findings[CHECK_ARCHIVES].fix, CHECK_FIX_MAX,
		    "failoverctl restart %s", asked->member.name);
	if (asked->round->names_ip && !json_flag(ip, "named") &&
	    json_text(ip, "address")[0] != '\0')
		check_tls_lacks_name(&findings[CHECK_SERVER_NAME],
		    json_text(ip, "address"));
	checks = findings_json(findings);
	json_array_extend(checks, json_object_get(asked->data, "checks"));
	json_array_foreach(checks, i, check)
		json_object_set(check, "code", json_object_get(check, "check"));
	check_count(checks, counts);
	worst = counts[CHECK_FAIL] > 0 ? CHECK_FAIL :
	    counts[CHECK_WARN] > 0     ? CHECK_WARN :
					 CHECK_PASS;
	return json_pack("{s:s,s:s,s:s,s:o,s:O*,s:o}", "name",
	    asked->member.name, "role",
	    asked->kept			 ? "kept" :
		!asked->member.has_data	 ? "witness" :
		asked->member.is_primary ? "primary" :
					   "standby",
	    "level", check_level_name(worst), "checks", checks, "notes",
	    json_object_get(asked->data, "notes"), "overrides",
	    overrides != NULL ? json_incref(overrides) : json_array());
}

static void
collect_slots(struct round *round)
{
	json_auto_t *left = json_object();
	const json_t *primary = NULL;

	for (unsigned i = 0; i < round->count; i++) {
		json_t *slots = json_object_get(round->asked[i].data, "slots");

		if (round->asked[i].member.is_primary)
			primary = slots;
		else
			json_object_update(left, slots);
	}
	check_watch_slots(round->checker, primary, left);
}

static void
round_end(struct round *round)
{
	json_auto_t *nodes = json_array();
	unsigned i;

	compare(round);
	collect_slots(round);
	for (i = 0; i < round->count; i++) {
		json_array_append_new(nodes, node_json(&round->asked[i]));
		json_decref(round->asked[i].data);
	}
	round->checker->any_lacks_backups = round->lacks_backups;
	check_watch_take(round->checker, nodes);
	round->done(round->arg, nodes);
	free(round);
}

static void
round_answered(void *arg, json_t *line)
{
	struct member_check *asked = arg;
	struct round *round = asked->round;

	take_answer(asked, line);
	if (--round->waiting == 0)
		round_end(round);
}

static void
fill_member(struct member_check *asked, const struct local *local,
    const struct member *member)
{
	const struct reign *reign = state_reign(&local->state);
	struct check_member *m = &asked->member;

	memcpy(m->name, member->name, sizeof(m->name));
	memcpy(m->pg_address, member->pg_address, sizeof(m->pg_address));
	m->is_self = member->id == local_self(local);
	m->has_data = member->has_data;
	asked->kept = member->kept;
	m->is_primary = reign != NULL && reign->primary_id == member->id;
	snprintf(m->our_name, sizeof(m->our_name), "%s", local->conf.node);
	snprintf(m->our_version, sizeof(m->our_version), "%s",
	    FAILOVERD_VERSION);
}

void
check_round(struct checker *checker, bool often, check_round_fn *done,
    void *arg)
{
	const struct state *state = &checker->local->state;
	struct round *round = allocate(sizeof(*round));

	round->checker = checker;
	round->done = done;
	round->arg = arg;
	round->count = state->member_count;
	/* An answer may come at once, so this function counts as one that is awaited. */
	round->waiting = round->count + 1;
	for (unsigned i = 0; i < round->count; i++)
		fill_member(&round->asked[i], checker->local,
		    &state->members[i]);
	for (unsigned i = 0; i < round->count; i++) {
		struct member_check *asked = &round->asked[i];

		asked->round = round;
		asked->sent_us = clock_wall_us();
		node_ask(checker->asker,
		    asked->member.is_self ? NULL : asked->member.name, "check",
		    json_pack("{s:b,s:b,s:b,s:o}", "local", 1, "often",
			(int)often, "no_backups",
			(int)checker->backups_declined, "orders",
			check_watch_orders(checker, asked->member.is_primary)),
		    round_answered, asked);
	}
	if (--round->waiting == 0)
		round_end(round);
}
