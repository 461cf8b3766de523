/*
 * warm_cache.c - warms the caches of the standbys before a switchover.
 *
 * A standby caches only what is written.  The primary lists what it has, and each
 * standby reads for a second and returns the rest of the list, until none is left.
 * No failure of this may refuse a command.
 */
#include "warm_cache.h"

#include <string.h>

#include "control_internal.h"
#include "core/shorten.h"
#include "lib/allocate.h"
#include "lib/json_fields.h"
#include "lib/log.h"
#include "lib/stop_point.h"
#include "postgres/cached_ranges.h"

/* This is the answer to both requests, and the arguments of the second. */
#define RANGES_FIELDS(X) X(TEXT, list, "ranges", ALWAYS)
MESSAGE_STRUCT(cache_message, RANGES_FIELDS)
MESSAGE_FUNCTIONS(cache_message, RANGES_FIELDS)
MESSAGE_DEFINE_TABLE(cache_message, RANGES_FIELDS)
MESSAGE_DEFINE_CONVERSIONS(cache_message, RANGES_FIELDS)

/* The number is the one under which the command was forwarded. */
#define STOP_FIELDS(X) X(NUMBER, forward_id, "id", ALWAYS)
MESSAGE_STRUCT(cache_stop, STOP_FIELDS)
MESSAGE_FUNCTIONS(cache_stop, STOP_FIELDS)
MESSAGE_DEFINE_TABLE(cache_stop, STOP_FIELDS)
MESSAGE_DEFINE_CONVERSIONS(cache_stop, STOP_FIELDS)

#define LIST "cache-list"
#define READ "cache-read"
/* The client is not told of work that takes less time. */
#define QUIET_MS 1000

/* ---- on a node ---- */

struct cache_call {
	struct postgres pg;
	int64_t bytes_per_s;
	const char *given; /* NULL if the list is asked for */
	char *list, errmsg[ERRMSG_MAX];
};

static void
call_run(void *memory)
{
	struct cache_call *call = memory;

	STOP_POINT(call->pg.data_dir, "cache-call");
	call->list = call->given == NULL ?
	    cached_ranges_list(&call->pg, call->errmsg) :
	    strdup(cached_ranges_read(call->pg.data_dir, call->given,
		call->bytes_per_s));
}

static void
call_done(struct request *r)
{
	const struct cache_call *call = r->memory;
	SCOPED_FREE char *list = call->list;

	if (list == NULL)
		request_fail(r, NULL, "%s", call->errmsg);
	else
		request_data(r, MESSAGE_JSON_OF(cache_message, .list = list));
}

void
control_cache(struct request *r)
{
	struct cache_call *call;

	/* A host that is shutting down has no time to spare. */
	if (!request_has_postgres(r) || r->local->leaving) {
		request_data(r, MESSAGE_JSON_OF(cache_message, .list = ""));
		return;
	}
	call = request_memory(r, sizeof(*call));
	call->pg = r->server->pg;
	call->bytes_per_s = r->local->state.settings.warm_rate_bytes;
	if (strcmp(r->cmd, READ) == 0)
		call->given = cache_message_read(r->args).list;
	request_in_worker(r, WORKERS_INSPECT, call_run, call_done);
}

void
request_stop_warming(const struct request *r)
{
	if (r->forward_id != 0)
		node_ask(&r->membership->asker, r->forwarded_to, "cache-stop",
		    MESSAGE_JSON_OF(cache_stop, .forward_id = r->forward_id),
		    NULL, NULL);
}

/* ---- on the coordinator ---- */

void
control_cache_stop(struct request *r)
{
	struct request *command = request_find_sibling(r,
	    cache_stop_read(r->args).forward_id);

	if (command != NULL)
		command->warming.is_interrupted = true;
	request_data(r, json_object());
}

static bool
is_awaited(const json_t *line)
{
	return strcmp(json_text(line, "type"), "awaited") == 0;
}

/* Gives a standby what is left for it.  Returns false if nothing is. */
static bool
keep_reading(struct request *r, const char *node, const json_t *listed)
{
	const json_t *line = json_object_get(request_answers(r, READ), node);
	json_t *rest = json_object_get(line != NULL ? line : listed, "data");

	if (is_awaited(line))
		return true;
	if (cache_message_read(rest).list[0] == '\0')
		return false;
	rest = json_deep_copy(rest);
	json_object_del(request_answers(r, READ), node);
	return request_ask(r, node, READ, rest);
}

static bool
goes_on(struct request *r, const json_t *listed)
{
	const struct state *state = &r->local->state;
	bool is_busy = is_awaited(listed);

	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (r->warming.target != 0 ? member->id == r->warming.target :
					     request_may_take_over(r, member))
			is_busy |= keep_reading(r, member->name, listed);
	}
	return is_busy;
}

static void
await_reads(struct request *r)
{
	const struct state *state = &r->local->state;
	const struct reign *reign = state_reign(state);
	const json_t *listed = json_object_get(request_answers(r, LIST),
	    reign->name);
	const bool is_late = request_has_waited(r,
	    state->settings.warm_timeout_ms);
	char text[TEXT_MAX_LEN + 1];

	if (r->warming.is_interrupted) {
		log_info("control",
		    "%s: the command was interrupted, and has changed nothing",
		    r->cmd);
		request_refuse(r, NULL, "the command was interrupted");
		return;
	}
	if (reign->epoch != r->warming.epoch) {
		request_refuse(r, NULL,
		    "%s has become the primary in the meantime", reign->name);
		return;
	}
	if (!is_late && raftio_may_decide(r->local->raftio) &&
	    request_primary_is_healthy(r) && goes_on(r, listed)) {
		if (request_has_waited(r, QUIET_MS))
			request_progress(r,
			    "reading the primary's cached pages on the "
			    "standbys");
		return;
	}
	shorten_format(text, sizeof(text),
	    "NOTICE: the next primary may begin with a cold cache: %s",
	    is_late ? "warm_timeout has passed" : json_text(listed, "text"));
	if (is_late || json_number_of(listed, "exit") == EXIT_BEGUN_FAILED)
		request_notice(r, text);
	/* What the change would lose may be different by now. */
	if (request_has_waited(r, QUIET_MS))
		request_forget_answers(r, "inventory");
	request_run(r);
}

bool
request_awaits_warm_cache(struct request *r, uint32_t target)
{
	const struct state *state = &r->local->state;

	if (state->settings.warm_timeout_ms == 0 || r->warming.epoch != 0 ||
	    request_flag_arg(r, "force"))
		return false;
	r->warming.epoch = state_reign(state)->epoch;
	r->warming.target = target;
	(void)request_ask(r, state_reign(state)->name, LIST, json_object());
	request_wait(r, await_reads);
	return true;
}
