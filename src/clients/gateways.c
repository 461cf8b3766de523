/*
 * gateways.c - admits gateways, tells them the news, and keeps their reports.
 *
 * Only a gateway that has proved the second secret gets verifiers, or can make a
 * planned stop wait.
 */
#include "clients/gateways.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "checks/check.h"
#include "clients/gateway_message.h"
#include "consensus/coordinator.h"
#include "consensus/local.h"
#include "core/primary_health.h"
#include "core/report.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "gateway_facts.h"
#include "health/status_warn.h"
#include "lib/allocate.h"
#include "lib/clock.h"
#include "lib/ip_address.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "lib/path.h"
#include "lib/secret.h"
#include "membership/forming.h"

#define TELL_EVERY_MS 400
/* A planned stop does not wait for a gateway that has not begun to pause by then. */
#define RESPONSE_MS 1000
/* Status names a gateway that has been gone for a time between these two. */
#define LOST_FROM_MS  10000
#define LOST_UNTIL_MS 3600000
/* A gateway gets this long to reach a working primary, or to say why it cannot. */
#define PATH_WITHIN_MS 20000
/* The rest of a status must fit into CONTROL_LINE_MAX as well. */
#define LIST_BYTES_MAX 150000
#define CAST_OUT_TEXT  "that machine was removed from the cluster, or is a copy"

/* The address is left out, because a container may return with another one. */
#define LOST_KEY(report) PATH_FORMAT("%s:%u", (report).name, (report).port)

enum secret_choice {
	CHOICE_CURRENT,
	CHOICE_PREVIOUS,
	CHOICE_GIVEN
};

struct gateway_caller {
	uint64_t id;
	struct link *link;
	char host[PEER_HOST_SIZE];
	struct ip_address source;
	unsigned purpose;
	monotime_t astray_since; /* away from a working primary */
	monotime_t supplied;	 /* with the facts for its pool */
	struct gateway_report report;
};

struct gateways {
	const struct control_parts *parts;
	struct local *local;
	gateway_offer_fn *offers_writes, *offers_reads, *is_unreadable;
	struct peers *port;
	struct gateway_seeds seeds;
	char secrets[2][SECRET_CHOICES]
		    [SECRET_TEXT_MAX]; /* without and with pool */
	char secret_error[ERRMSG_MAX];
	struct gateway_facts facts;
	struct gateway_news told;
	monotime_t told_at, pause_began, seeds_changed;
	uint64_t paused_step;
	json_t *lost; /* for each LOST_KEY, when its last call ended */
	unsigned count;
	struct gateway_caller callers[2 * GATEWAY_PLACES];
};

/* ---- secrets ---- */

struct gateway_seeds
gateway_seeds(const struct state *state)
{
	struct gateway_seeds seeds = { 0 };
	struct section_row row;

	if (section_find(&state->sections, SECTION_SECRETS, GATEWAY_SEEDS_ROW,
		&row))
		(void)sscanf(row.value, "%43s %43s", seeds.current,
		    seeds.previous);
	return seeds;
}

static void
close_calls(const struct gateways *g, const char *reason)
{
	for (unsigned i = 0; i < g->count; i++)
		secret_link_close(g->callers[i].link, reason);
}

/* After a change, every gateway must prove its secret again. */
static void
follow_seeds(struct gateways *g)
{
	const struct gateway_seeds seeds = gateway_seeds(&g->local->state);

	if (memcmp(&seeds, &g->seeds, sizeof(seeds)) == 0)
		return;
	g->seeds = seeds;
	g->seeds_changed = g->local->now;
	for (unsigned i = 0; i < 2; i++) {
		gateway_secret(seeds.current, SECRET_FOR_GATEWAY + i,
		    g->secrets[i][CHOICE_CURRENT]);
		gateway_secret(seeds.previous, SECRET_FOR_GATEWAY + i,
		    g->secrets[i][CHOICE_PREVIOUS]);
	}
	close_calls(g, "the secrets have changed");
}

bool
gateways_may_return(const struct gateways *g)
{
	return g != NULL && !monotime_is_never(g->seeds_changed) &&
	    monotime_diff_ms(g->local->now, g->seeds_changed) <
	    GATEWAYS_RETURN_MS;
}

static const char *
secret_for(void *arg, unsigned purpose, unsigned choice)
{
	struct gateways *g = arg;
	const char *secret = g->secrets[purpose == SECRET_FOR_POOL][choice];

	follow_seeds(g);
	return (purpose == SECRET_FOR_GATEWAY || purpose == SECRET_FOR_POOL) &&
		secret[0] != '\0' ?
	    secret :
	    NULL;
}

static void
read_given_secret(struct gateways *g, bool pools, const char *variable,
    const char *file)
{
	char *secret = g->secrets[pools][CHOICE_GIVEN];

	if ((file[0] != '\0' || secret_variable(variable)[0] != '\0') &&
	    secret_read_shared(variable, file, secret, g->secret_error) != 0) {
		log_error("gateway", "%s", g->secret_error);
		secret[0] = '\0';
	}
}

/* Returns the job that is stopping the primary, or is about to; or NULL. */
static const struct job *
pausing_job(const struct state *state)
{
	for (uint32_t i = 0; i < state->job_count; i++)
		if (state->jobs[i].status == JOB_RUNNING &&
		    (state->jobs[i].step == JOB_STEP_PAUSE ||
			state->jobs[i].step == JOB_STEP_STOP))
			return &state->jobs[i];
	return NULL;
}

/* ---- news ---- */

static void
gather_news(const struct gateways *g, struct gateway_news *news)
{
	const struct local *local = g->local;
	const struct state *state = &local->state;
	const struct reign *reign = state_reign(state);
	const struct job *job = pausing_job(state);

	*news = (struct gateway_news){ .generation = state->generation,
		.forced_by = raftio_identity(local->raftio)->forced_by,
		.index = state->applied,
		.epoch = reign->epoch,
		.primary_id = reign->primary_id,
		.node_id = local_self(local),
		.lease_ms = (uint32_t)state->settings.lease_ms,
		.is_open = state_phase(state) == REIGN_OPEN &&
		    (job == NULL || job->step != JOB_STEP_STOP),
		.pause_step = job != NULL ? job->step_index : 0,
		.pause_max_ms = (uint32_t)(state->settings.pause_wait_ms +
		    GATEWAY_HOLD_MS),
		.serves_reads = g->offers_reads(g->parts),
		.is_unreadable = g->is_unreadable(g->parts),
		.has_read_hba = g->facts.found != NULL };
	if (state_running_job(state, JOB_UPGRADE) != NULL)
		news->pause_max_ms += (uint32_t)
					  state->upgrade.plan.max_pause_ms;
	news->serves_writes = news->is_open && g->offers_writes(g->parts);
	news->is_backed = news->serves_writes ||
	    (local_coordinator(local) != 0 && !local_is_behind(local));
	shorten_copy(news->primary, sizeof(news->primary),
	    state_name(reign->primary_id, state));
	shorten_copy(news->node, sizeof(news->node), local->conf.node);
	shorten_copy(news->trusting_rule, sizeof(news->trusting_rule),
	    json_text(g->facts.found, "trusting_rule"));
}

static char *
news_line(const struct gateway_news *news, const struct local *local)
{
	const struct state *state = &local->state;
	json_t *members = json_array();

	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		json_array_append_new(members,
		    json_pack("{s:s,s:I,s:s,s:s,s:b}", "name", member->name,
			"id", (json_int_t)member->id, "agent", member->address,
			"postgres", member->pg_address, "is_needed",
			member->has_data && member->phase == MEMBER_READY &&
			    (!member->no_failover ||
				member->id == state_reign(state)->primary_id) &&
			    (member->id == local_self(local) ||
				local_advertised(local, member) != NULL)));
	}
	return json_line(json_fields_write(gateway_news_fields, news, 0,
	    json_pack("{s:o}", "members", members)));
}

/* Only two agents hurry with a change of the state, to keep a failover short. */
static bool
is_urgent(const struct gateways *g, const struct gateway_news *news)
{
	const struct gateway_news *told = &g->told;

	/* Writers are held already, and each round of messages delays the promotion. */
	if (state_phase(&g->local->state) != REIGN_OPEN && !told->is_open)
		return false;
	if (news->serves_writes != told->serves_writes ||
	    (news->is_open && news->serves_reads != told->serves_reads) ||
	    news->has_read_hba != told->has_read_hba)
		return true;
	return (news->serves_writes ||
		   local_coordinator(g->local) == local_self(g->local)) &&
	    (news->epoch != told->epoch || news->is_open != told->is_open ||
		news->pause_step != told->pause_step);
}

/* ---- calls ---- */

static struct gateway_caller *
find_caller(struct gateways *g, uint64_t id)
{
	for (unsigned i = 0; i < g->count; i++)
		if (g->callers[i].id == id)
			return &g->callers[i];
	return NULL;
}

static void
send_line(struct link *link, char *line)
{
	secret_link_send(link, line);
	free(line);
}

static void
seed_was_made(void *arg, json_t *line)
{
	(void)arg;
	log_info("gateway", "%s", json_text(line, "text"));
}

/* A gateway that is refused looks the node's name up again. */
static bool
is_cast_out(const struct local *local)
{
	return local_was_removed(local) || local->shut_out.is_copy;
}

/* A host with IPv6 has a whole /64, but ::/8 holds the mapped addresses of IPv4. */
static bool
has_place(const struct gateways *g, unsigned purpose, const char *host)
{
	struct rlimit files = { .rlim_cur = RLIM_INFINITY };
	struct gateway_places places = { .of_all = g->count };
	struct ip_address source = { 0 };

	(void)getrlimit(RLIMIT_NOFILE, &files);
	places.files_max = files.rlim_cur;
	(void)ip_address_parse(host, &source);
	for (const struct gateway_caller *c = g->callers;
	     c < g->callers + g->count; c++) {
		places.of_kind += c->purpose == purpose;
		places.of_source += c->purpose == purpose &&
		    c->source.family == source.family &&
		    memcmp(c->source.bytes, source.bytes,
			source.bytes[0] == 0 ? 16 : 8) == 0;
	}
	return gateway_has_place(&places);
}

static const char *
refusal(const struct gateways *g, unsigned purpose, const char *host)
{
	const struct control_calls *calls = g->parts->calls;

	if (local_self(g->local) == 0 || state_reign(&g->local->state) == NULL)
		return "the node is not a member of a cluster yet";
	if (is_cast_out(g->local))
		return CAST_OUT_TEXT;
	/* Forming may begin again, with another key. */
	if (forming_obstacle(g->parts->forming) != NULL)
		return "the cluster is still forming";
	if (!has_place(g, purpose, host))
		return "the agent serves as many gateways with this secret and "
		       "address as it can; see failover-limits(7)";
	if (g->seeds.current[0] != '\0')
		return NULL;
	calls->ask(calls->arg, "gateway", json_object(), seed_was_made, NULL);
	return "the cluster has yet to make its key, for which all members "
	       "must be up";
}

static struct gateway_caller *
admit(struct gateways *g, uint64_t id, unsigned purpose, const char *host)
{
	const struct state *state = &g->local->state;
	char cluster_id[2 * sizeof(state->cluster_id) + 1];
	struct gateway_caller *caller = &g->callers[g->count++];
	json_t *signatures = json_object();
	struct gateway_news news;

	*caller = (struct gateway_caller){ .id = id,
		.purpose = purpose,
		.link = peers_find_call(g->port, id) };
	(void)ip_address_parse(host, &caller->source);
	shorten_copy(caller->host, sizeof(caller->host), host);
	gateway_sign(g->seeds.current, secret_link_proof(caller->link),
	    signatures);
	gateway_sign(g->seeds.previous, secret_link_proof(caller->link),
	    signatures);
	send_line(caller->link,
	    json_line(json_pack("{s:s,s:s,s:o}", "cluster", state->cluster,
		"cluster_id",
		text_hex(cluster_id, state->cluster_id,
		    sizeof(state->cluster_id)),
		"signatures", signatures)));
	gather_news(g, &news);
	send_line(caller->link, news_line(&news, g->local));
	local_ask_turn(g->local, TURN_STEP);
	return caller;
}

static bool
leads_to_primary(const struct gateways *g, const struct gateway_report *report)
{
	const struct reign *reign = state_reign(&g->local->state);

	return reign != NULL &&
	    (uint64_t)report->reached_epoch == reign->epoch &&
	    (report->reached_id == reign->primary_id ||
		report->reached_id == 0);
}

/* A gateway that follows another machine sees no problem, so the agent states it. */
static void
judge_path(const struct gateways *g, struct gateway_caller *caller)
{
	const struct local *local = g->local;
	struct gateway_report *report = &caller->report;
	const bool primary_works = g->told.is_open && g->told.pause_step == 0 &&
	    (g->told.serves_writes ||
		(raftio_may_decide(local->raftio) &&
		    primary_is_healthy(&local->state,
			&g->parts->coordinator->view, local->now)));

	if (!report->checks_ports || !primary_works ||
	    leads_to_primary(g, report))
		caller->astray_since = monotime_never();
	else if (monotime_is_never(caller->astray_since))
		caller->astray_since = local->now;
	else if (report->problem[0] == '\0' &&
	    monotime_diff_ms(local->now, caller->astray_since) >
		PATH_WITHIN_MS) {
		shorten_format(report->problem, sizeof(report->problem),
		    "its ports do not lead to primary %s; see its log",
		    g->told.primary);
		shorten_copy(report->warner, sizeof(report->warner),
		    local->conf.node);
		report->is_blocked = true;
	}
}

static void
take_report(void *arg, uint64_t id, unsigned purpose, const char *host,
    json_t *message)
{
	struct gateways *g = arg;
	struct gateway_caller *caller = find_caller(g, id);
	struct gateway_report report;
	char errmsg[ERRMSG_MAX];
	const char *reason = caller == NULL ? refusal(g, purpose, host) : NULL;

	if (gateway_report_read(message, &report, errmsg) != 0)
		reason = errmsg;
	if (reason != NULL) {
		peers_answer(g->port, id,
		    json_pack("{s:s}", "refusal", reason));
		return;
	}
	if (caller == NULL)
		caller = admit(g, id, purpose, host);
	if (purpose != SECRET_FOR_POOL)
		report.pool_size = 0;
	if (report.paused_step != caller->report.paused_step)
		local_ask_turn(g->local, TURN_STEP);
	caller->report = report;
	judge_path(g, caller);
	json_object_del(g->lost, LOST_KEY(report));
	if (report.pool_size > 0 && g->told.serves_writes &&
	    report.pool_mark != g->facts.pool_mark &&
	    (monotime_is_never(caller->supplied) ||
		monotime_diff_ms(g->local->now, caller->supplied) >
		    TELL_EVERY_MS)) {
		caller->supplied = g->local->now;
		send_line(caller->link,
		    json_line(gateway_facts_for_pool(&g->facts, caller->host)));
	}
}

static void
call_ended(void *arg, uint64_t id)
{
	struct gateways *g = arg;
	struct gateway_caller *caller = find_caller(g, id);

	if (caller == NULL)
		return;
	if (!caller->report.is_leaving)
		json_object_set_new(g->lost, LOST_KEY(caller->report),
		    json_integer(clock_now_ms()));
	if (json_object_size(g->lost) > GATEWAYS_MAX)
		json_object_del(g->lost,
		    json_object_iter_key(json_object_iter(g->lost)));
	*caller = g->callers[--g->count];
}

/* ---- pauses and findings ---- */

#define BLOCKED_TEXT "clients cannot write through gateway %s at %s: %s"

static void
follow_pause(struct gateways *g, uint64_t step)
{
	if (step == 0 || monotime_is_never(g->pause_began))
		g->pause_began = step != 0 ? g->local->now : monotime_never();
	if (step == 0 || step == g->paused_step)
		return;
	for (unsigned i = 0; i < g->count; i++) {
		const struct gateway_report *report = &g->callers[i].report;

		if (report->pool_size > 0 && report->paused_step < step &&
		    (report->pausing_step != 0 ||
			monotime_diff_ms(g->local->now, g->pause_began) <
			    RESPONSE_MS))
			return;
	}
	g->paused_step = step;
	local_ask_turn(g->local, TURN_REPORT);
}

static json_int_t
sum_of_pools(const struct gateways *g)
{
	json_int_t sum = 0;

	for (unsigned i = 0; i < g->count; i++)
		sum += g->callers[i].report.pool_size;
	return sum;
}

void
gateways_fill_report(const struct gateways *g, struct report *report)
{
	report->has_poolers = sum_of_pools(g) != 0;
	if (report->has_poolers)
		report->paused_step = g->paused_step;
}

static void
note_findings(const struct gateways *g)
{
	struct checker *checker = g->parts->checker;
	const struct gateway_caller *troubled = NULL, *open = NULL;
	unsigned count = 0;

	for (const struct gateway_caller *c = g->callers;
	     c < g->callers + g->count; c++) {
		if (strcmp(c->report.warner, g->local->conf.node) != 0)
			continue;
		if (c->report.problem[0] != '\0' &&
		    (count++ == 0 || c->report.is_blocked))
			troubled = c;
		if (c->report.has_open_secret)
			open = c;
	}
	if (troubled != NULL && troubled->report.is_blocked)
		check_note(checker, CHECK_GATEWAYS, CHECK_FAIL,
		    "failoverctl gateway list", BLOCKED_TEXT,
		    troubled->report.name, troubled->host,
		    troubled->report.problem);
	else if (open != NULL)
		check_note(checker, CHECK_GATEWAYS, CHECK_FAIL,
		    "Close the file that its log names, and replace the secret "
		    "as in failover-gateway(8).",
		    "other users can read the secret of gateway %s at %s",
		    open->report.name, open->host);
	else if (g->secret_error[0] != '\0')
		check_note(checker, CHECK_GATEWAYS, CHECK_WARN,
		    "Correct the secret, and run \"failoverctl "
		    "agent-restart\".",
		    "%s", g->secret_error);
	else if (g->count > 0 && g->facts.failures > 3)
		check_note(checker, CHECK_GATEWAYS, CHECK_WARN,
		    "See PostgreSQL's log.", "%s", g->facts.error);
	else if (troubled != NULL)
		check_note(checker, CHECK_GATEWAYS, CHECK_WARN,
		    "failoverctl gateway list", "gateway %s at %s%s: %s",
		    troubled->report.name, troubled->host,
		    count > 1 ? ", among others" : "",
		    troubled->report.problem);
	else
		check_note(checker, CHECK_GATEWAYS,
		    g->count > 0 && g->told.serves_writes ? CHECK_PASS :
							    CHECK_NONE,
		    "", "the connected gateways report no problem");
	gateway_facts_judge(&g->facts,
	    g->told.serves_writes ? sum_of_pools(g) : 0);
}

static void
warn_of_lost(const struct gateways *g, struct assessment *s)
{
	char names[TEXT_MAX_LEN + 1] = "";
	const char *name;
	json_t *ended;

	json_object_foreach(g->lost, name, ended) {
		const int64_t gone_ms = clock_now_ms() -
		    json_integer_value(ended);

		if (gone_ms > LOST_FROM_MS && gone_ms < LOST_UNTIL_MS)
			text_join(names, sizeof(names), ", ", "%s", name);
	}
	if (names[0] != '\0')
		status_warn(s, FINDING_gateway_lost,
		    "gateways have vanished without being stopped, so their "
		    "clients may be unable to connect: %s",
		    names);
}

void
gateways_warn(const struct gateways *g, struct assessment *s)
{
	if (g == NULL || s->stale)
		return;
	warn_of_lost(g, s);
	/* The verdict must not wait for the next round of checks. */
	for (const struct gateway_caller *c = g->callers;
	     c < g->callers + g->count; c++)
		if (c->report.is_blocked) {
			s->subject = state_member_named(s->state,
			    c->report.warner);
			status_warn_run(s, CHECK_GATEWAYS,
			    "failoverctl gateway list", BLOCKED_TEXT,
			    c->report.name, c->host, c->report.problem);
		}
	s->subject = NULL;
}

void
gateways_turn(struct gateways *g)
{
	const bool is_due = monotime_is_never(g->told_at) ||
	    monotime_diff_ms(g->local->now, g->told_at) >= TELL_EVERY_MS;
	struct gateway_news news;
	char *line;

	if (is_due) {
		g->told_at = g->local->now;
		note_findings(g);
	}
	if (g->count == 0)
		return;
	follow_seeds(g);
	if (is_cast_out(g->local)) {
		close_calls(g, CAST_OUT_TEXT);
		return;
	}
	if (state_reign(&g->local->state) == NULL)
		return;
	gateway_facts_turn(&g->facts);
	gather_news(g, &news);
	follow_pause(g, news.pause_step);
	if (!is_due && !is_urgent(g, &news))
		return;
	g->told = news;
	g->facts.pause_max_ms = news.pause_max_ms;
	line = news_line(&news, g->local);
	for (unsigned i = 0; i < g->count; i++)
		secret_link_send(g->callers[i].link, line);
	free(line);
}

static const char *
path_name(const struct gateways *g, const struct gateway_report *report)
{
	if (report->checks_ports && leads_to_primary(g, report))
		return "ok";
	if (report->problem[0] != '\0')
		return "failing";
	return report->checks_ports ? "waiting" : "unchecked";
}

json_t *
gateways_json(const struct gateways *g)
{
	json_t *list = json_array(), *seen = json_object();

	/* A gateway that has just called again may still have its former link. */
	for (unsigned i = 0; g != NULL && i < g->count; i++) {
		const struct gateway_caller *caller = &g->callers[i];
		const struct gateway_report *report = &caller->report;
		char key[TEXT_MAX_LEN + 1];

		shorten_format(key, sizeof(key), "%s %s %u", report->name,
		    caller->host, report->port);
		if (json_flag(seen, key))
			continue;
		json_object_set_new(seen, key, json_true());
		json_array_append_new(list,
		    json_pack("{s:s,s:s,s:i,s:i,s:b,s:s,s:s?}", "name",
			report->name, "address", caller->host, "port",
			(int)report->port, "pool_size", (int)report->pool_size,
			"old_secret",
			secret_link_choice(caller->link) == CHOICE_PREVIOUS,
			"path", path_name(g, report), "problem",
			report->problem[0] != '\0' ? report->problem : NULL));
	}
	json_decref(seen);
	return list;
}

void
gateways_add_status(const struct gateways *g, json_t *data)
{
	json_t *all = gateways_json(g), *list = json_array(), *one;
	size_t i, bytes = 0;

	json_array_foreach(all, i, one)
		if ((bytes += json_dumpb(one, NULL, 0, 0)) <= LIST_BYTES_MAX)
			json_array_append(list, one);
	json_object_set_new(data, "gateways_left_out",
	    json_integer((json_int_t)(i - json_array_size(list))));
	json_object_set_new(data, "gateways", list);
	json_decref(all);
}

void
gateways_listen(struct gateways *g, struct peers *port)
{
	static const struct secret_callbacks callbacks = { secret_for,
		take_report, call_ended };

	g->port = port;
	peers_take_calls(port, &callbacks, g);
}

struct gateways *
gateways_new(const struct control_parts *parts, gateway_offer_fn *offers_writes,
    gateway_offer_fn *offers_reads, gateway_offer_fn *is_unreadable)
{
	struct gateways *g = allocate(sizeof(*g));

	g->parts = g->facts.parts = parts;
	g->local = parts->local;
	g->lost = json_object();
	g->offers_writes = offers_writes;
	g->offers_reads = offers_reads;
	g->is_unreadable = is_unreadable;
	read_given_secret(g, false, GATEWAY_SECRET_VARIABLE,
	    g->local->conf.gateway_secret_file);
	read_given_secret(g, true, POOL_SECRET_VARIABLE,
	    g->local->conf.pool_secret_file);
	return g;
}
