/*
 * ui_source.c - briefly caches an answer for the web UI, and refreshes it from
 * the coordinator.
 *
 * An expired answer must never be served as current; the client waits for the
 * refresh instead.
 */
#include "ui_source.h"

#include <stdlib.h>

#include "lib/allocate.h"
#include "web/http.h"

#define PATIENCE_MS 2500 /* how long to wait for the coordinator */

/*
 * A request to the coordinator.  Only the answer to the latest request is used.
 */
struct ui_query {
	struct ui_source *source;
	uint64_t number;
};

void
ui_source_release(struct ui_source *source)
{
	while (source->waiting_count > 0)
		http_resume(source->waiting[--source->waiting_count]);
}

static void
make(struct ui_source *source, json_t *reply)
{
	json_t *json = source->make(source->arg, reply);

	free(source->text);
	source->text = json != NULL ? json_dumps(json, JSON_COMPACT) : NULL;
	json_decref(json);
	source->made = local_clock(source->local);
	source->asked = monotime_never();
	source->question++;
	ui_source_release(source);
}

static void
answered(void *arg, json_t *line)
{
	struct ui_query *question = arg;

	if (question->number == question->source->question)
		make(question->source, json_object_get(line, "data"));
	free(question);
}

static void
renew(struct ui_source *source)
{
	struct local *local = source->local;
	struct ui_query *question;

	source->applied = local->state.applied;
	source->coordinator = local_coordinator(local);
	if (source->command == NULL) {
		make(source, NULL);
		return;
	}
	question = allocate(sizeof(*question));
	*question = (struct ui_query){ source, ++source->question };
	source->asked = local_clock(local);
	source->calls->ask(source->calls->arg, source->command,
	    json_pack("{s:b}", "verbose", 1), answered, question);
}

static bool
is_current(const struct ui_source *source)
{
	const struct local *local = source->local;

	return source->text != NULL &&
	    source->applied == local->state.applied &&
	    source->coordinator == local_coordinator(local) &&
	    monotime_diff_ms(local_clock(local), source->made) <
	    source->cache_ms;
}

bool
ui_source_await(struct ui_source *source, struct MHD_Connection *connection)
{
	if (monotime_is_never(source->asked) && !is_current(source))
		renew(source);
	if (monotime_is_never(source->asked))
		return false;
	if (source->waiting_count == UI_WAITING_MAX) {
		free(source->text);
		source->text = NULL;
		return false;
	}
	source->waiting[source->waiting_count++] = connection;
	MHD_suspend_connection(connection);
	return true;
}

void
ui_source_turn(struct ui_source *source)
{
	if (monotime_is_never(source->asked))
		return;
	if (source->coordinator != local_coordinator(source->local))
		renew(source);
	else if (monotime_diff_ms(source->local->now, source->asked) >
	    PATIENCE_MS)
		make(source, NULL);
}
