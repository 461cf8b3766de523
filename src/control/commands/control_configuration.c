/*
 * control_configuration.c - the requests by which failoverctl changes the
 * cluster's PostgreSQL configuration.
 *
 * failoverctl reads the cluster-wide configuration document and the nodes'
 * files, stores a new document on each node, has each node check it, and
 * commits its digest.  Only the commit changes anything, and it is a single log
 * entry.
 */
#include <string.h>

#include "../control_internal.h"
#include "configuration/configuration_messages.h"
#include "configuration/configuration_node.h"
#include "configuration/configuration_store.h"
#include "configuration/tuning.h"
#include "core/shorten.h"
#include "execute/configuration_keeper.h"
#include "execute/execute.h"
#include "execute/rule_sharing.h"
#include "execute/text_fetch.h"
#include "lib/allocate.h"
#include "lib/fail.h"
#include "lib/stop_point.h"

#define INSTALL_MS 30000
/* long enough for three trial starts of PostgreSQL that all time out */
#define WORKER_MS 65000

/* ---- config-state ---- */

static json_t *
member_json(const struct request *r, const struct member *member)
{
	const struct report *report = request_report(r, member->id);
	const bool reporting = report != NULL;

	return MESSAGE_JSON_OF(config_member, .name = member->name,
	    .has_data = member->has_data, .is_reachable = reporting,
	    .is_observed = member->phase == MEMBER_WATCHED,
	    .is_running = reporting && report->pg_state == PG_RUNNING);
}

void
control_config_state(struct request *r)
{
	const struct state *state = &r->local->state;
	const struct config_state answer = {
		.id = configuration_id_json(&state->configuration),
		.cluster = state->cluster,
		.primary = state_reign(state)->name,
		.next_member = state->next_member_id,
		.has_repository = repository_is_set(state, 0),
		.archives = state->settings.archive_command[0] != '\0',
		.nodes = json_array()
	};

	for (uint32_t i = 0; i < state->member_count; i++)
		json_array_append_new(answer.nodes,
		    member_json(r, &state->members[i]));
	request_data(r, config_state_json(&answer));
	json_decref(answer.id);
	json_decref(answer.nodes);
}

/* ---- requests that are answered in a worker thread ---- */

struct file_request {
	/* builds the answer; returns NULL with errmsg on failure */
	json_t *(*answer)(struct file_request *f);
	const json_t *args; /* those of the request, which no longer change */
	json_t *data;
	struct configuration_id id;
	struct postgres pg;
	char state_dir[CONF_PATH_MAX], node[NAME_MAX_LEN + 1];
	char errmsg[ERRMSG_MAX];
};

static void
worker_run(void *memory)
{
	struct file_request *f = memory;

	f->data = f->answer(f);
}

static void
worker_done(struct request *r)
{
	struct file_request *f = r->memory;
	const json_t *first =
	    json_array_get(config_objections_read(f->data).texts, 0);

	if (first != NULL)
		request_result(r, EXIT_REFUSED, json_string_value(first), NULL,
		    f->data);
	else if (f->data != NULL)
		request_data(r, f->data);
	else
		request_refuse(r, NULL, "%s", f->errmsg);
}

static void
await_worker(struct request *r)
{
	if (request_has_waited(r, WORKER_MS))
		request_answer(r, EXIT_CANNOT_TELL, NULL,
		    "timed out waiting for disk access to the configuration "
		    "files");
}

static void
answer_in_worker(struct request *r, const json_t *id,
    json_t *(*answer)(struct file_request *))
{
	struct file_request *f = request_memory(r, sizeof(*f));

	f->answer = answer;
	f->args = r->args;
	f->pg = r->server->pg;
	(void)configuration_id_parse(id, &f->id);
	memcpy(f->state_dir, r->local->conf.state_dir, sizeof(f->state_dir));
	memcpy(f->node, r->local->conf.node, sizeof(f->node));
	fail(f->errmsg, "out of memory");
	request_wait(r, await_worker);
	request_in_worker(r, WORKERS_INSPECT, worker_run, worker_done);
}

static char *
facts_text(struct file_request *f)
{
	const struct config_fetch args = config_fetch_read(f->args);
	json_auto_t *facts = NULL;

	if (f->pg.major == 0)
		fail(f->errmsg, "this node has no data directory");
	else if (args.tuning)
		facts = tuning_facts(&f->pg);
	else
		facts = configuration_node_facts(&f->pg, args.rules.value,
		    f->errmsg);
	/* Each piece is made anew, and the texts can fill many. */
	for (int ident = 0; args.digests && ident < 2; ident++) {
		json_t *file = json_object_get(facts, RULES_FILE(ident));

		json_object_del(file, "text");
		json_object_del(file, "own");
	}
	return facts != NULL ? configuration_dump(facts) : NULL;
}

static json_t *
read_piece(struct file_request *f)
{
	SCOPED_FREE char *text = f->id.version == 0 ?
	    facts_text(f) :
	    configuration_store_text(f->state_dir, &f->id, f->errmsg);

	return text != NULL ? text_fetch_piece(text, f->args) : NULL;
}

void
control_config_read(struct request *r)
{
	answer_in_worker(r, config_fetch_read(r->args).id, read_piece);
}

static json_t *
check_stored(struct file_request *f)
{
	json_auto_t *document = configuration_store_load(f->state_dir, &f->id,
	    f->errmsg);

	return document != NULL ?
	    configuration_node_check(&f->pg, f->node, document) :
	    NULL;
}

static json_t *
store_piece(struct file_request *f)
{
	const struct config_store args = config_store_read(f->args);
	const int result = configuration_store_piece(f->state_dir, &f->id,
	    (size_t)args.offset, (size_t)args.size, args.piece, f->errmsg);
	json_t *data;

	if (result <= 0)
		return result == 0 ? json_object() : NULL;
	STOP_POINT(f->state_dir, "configuration-stored");
	data = f->pg.major != 0 && args.check ? check_stored(f) : json_object();
	if (data == NULL || config_objections_read(data).texts != NULL ||
	    args.dry_run)
		configuration_store_discard(f->state_dir, &f->id);
	return data;
}

void
control_config_store(struct request *r)
{
	answer_in_worker(r, config_store_read(r->args).id, store_piece);
}

/* ---- config-commit ---- */

static bool
read_change(const struct request *r, struct configuration_change *change)
{
	const struct config_commit args = config_commit_read(r->args);
	const struct state *state = &r->local->state;
	uint32_t i;

	for (i = 0; i < state->member_count; i++)
		if (json_object_get(args.holders, state->members[i].name) !=
		    NULL)
			change->holders[change->holder_count++] =
			    state->members[i].id;
	for (i = 0; i < CONFIGURATION_EVENTS_MAX &&
	     json_is_string(json_array_get(args.events, i));
	     i++)
		shorten_copy(change->events[i], sizeof(change->events[i]),
		    json_string_value(json_array_get(args.events, i)));
	change->event_count = i;
	return configuration_id_parse(args.id, &change->id);
}

static void
committed(struct request *r)
{
	STOP_POINT(r->local->conf.state_dir, "configuration-committed");
	request_data(r, NULL);
}

void
control_config_commit(struct request *r)
{
	struct command command;

	request_new_command(&command, CMD_CONFIGURATION);
	if (!read_change(r, &command.u.configuration)) {
		request_answer(r, EXIT_USAGE_ERROR, NULL,
		    "the request does not specify a PostgreSQL configuration");
		return;
	}
	/* failoverctl repeats a request that the coordinator did not answer. */
	if (config_commit_read(r->args).dry_run ||
	    configuration_id_equals(&command.u.configuration.id,
		&r->local->state.configuration)) {
		request_data(r, NULL);
		return;
	}
	STOP_POINT(r->local->conf.state_dir, "configuration-accepted");
	request_propose(r, &command, committed);
}

/* ---- config-install ---- */

static void
await_install(struct request *r)
{
	const struct configuration_keeper *keeper = r->parts->configuration;

	if (r->local->state.configuration.version >=
		(uint64_t)config_install_read(r->args).version &&
	    configuration_keeper_is_done(keeper))
		request_result(r,
		    keeper->error[0] == '\0' ? EXIT_DONE : EXIT_BEGUN_FAILED,
		    keeper->error, NULL, NULL);
	else if (request_has_waited(r, INSTALL_MS))
		request_fail(r, NULL,
		    "timed out writing the configuration files");
}

void
control_config_install(struct request *r)
{
	configuration_keeper_recheck(r->parts->configuration);
	request_wait(r, await_install);
	local_ask_turn(r->local, TURN_CHANGE);
}

/* ---- config-rules ---- */

static void
await_sharing(struct request *r)
{
	if (!rule_sharing_is_behind(r->parts->rules) ||
	    request_has_waited(r, RULE_SHARING_WAIT_MS))
		request_data(r, NULL);
}

void
control_config_rules(struct request *r)
{
	if (!config_rules_read(r->args).awaits) {
		rule_sharing_hear(r->parts->rules, r->args);
		request_data(r, NULL);
		return;
	}
	execute_take_rules(r->server->execute);
	request_wait(r, await_sharing);
	local_ask_turn(r->local, TURN_CHANGE);
}
