/*
 * event_log.c - keeps the cluster's events in STATE_DIR/events.
 *
 * The file has the cluster's id, and then a line for each event with its id,
 * time and text.  No decision may depend on it.
 */
#include "status/event_log.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/texts.h"
#include "lib/background.h"
#include "lib/json_text.h"
#include "lib/text_buffer.h"

/* The file may lag so far, because the state keeps the newest events. */
#define SAVE_EVERY (EVENTS_MAX / 4)

static void
append(struct event_log *log, const struct event *event)
{
	struct event *events = log->count % EVENTS_MAX != 0 ?
	    log->events :
	    reallocarray(log->events, log->count + EVENTS_MAX, sizeof(*event));

	if (events == NULL)
		return;
	log->events = events;
	events[log->count++] = *event;
}

static void
save(struct event_log *log, const struct local *local)
{
	struct text_buffer out = { 0 };

	text_add(&out, "%s\n", log->cluster);
	for (size_t i = 0; i < log->count; i++)
		text_add(&out, "%" PRIu64 " %" PRId64 " %.*s\n",
		    log->events[i].id, log->events[i].time_us,
		    (int)strcspn(log->events[i].text, "\n"),
		    log->events[i].text);
	log->saved_id = local->state.last_event_id;
	background_write(local->loop, &log->saving, "agree",
	    PATH_JOIN(local->conf.state_dir, "events"),
	    text_finish(&out, NULL));
}

/* The state is right where the two differ, as they do after force-quorum. */
static void
take_events(struct event_log *log, const struct state *state)
{
	const size_t kept = (size_t)state->settings.events_kept;
	char cluster[sizeof(log->cluster)];

	text_hex(cluster, state->cluster_id, sizeof(state->cluster_id));
	if (strcmp(cluster, log->cluster) != 0)
		log->count = 0;
	memcpy(log->cluster, cluster, sizeof(cluster));
	while (log->count > 0 &&
	    log->events[log->count - 1].id >= state_event(state, 0)->id)
		log->count--;
	for (uint32_t i = 0; i < state->event_count; i++)
		append(log, state_event(state, i));
	if (log->count > kept) {
		memmove(log->events, log->events + log->count - kept,
		    kept * sizeof(*log->events));
		log->count = kept;
	}
}

void
event_log_follow(struct event_log *log, const struct local *local)
{
	const struct state *state = &local->state;

	if (state->event_count == 0)
		return;
	if (log->count == 0 ||
	    log->events[log->count - 1].id != state->last_event_id ||
	    log->events[log->count - 1].time_us !=
		state_event(state, state->event_count - 1)->time_us)
		take_events(log, state);
	/* A failover must not have to share the disk with this file. */
	if (!log->saving.busy && state_phase(state) >= REIGN_OPEN &&
	    state->last_event_id - log->saved_id >= SAVE_EVERY)
		save(log, local);
}

void
event_log_load(struct event_log *log, const struct local *local)
{
	char line[2 * EVENT_TEXT_MAX], *rest;
	struct event event;
	FILE *in;

	in = fopen(PATH_JOIN(local->conf.state_dir, "events"), "re");
	if (in != NULL &&
	    fgets(log->cluster, sizeof(log->cluster), in) == log->cluster)
		while (fgets(line, sizeof(line), in) != NULL) {
			event.id = strtoull(line, &rest, 10);
			event.time_us = strtoll(rest, &rest, 10);
			if (event.id <= log->saved_id || *rest++ != ' ')
				continue;
			snprintf(event.text, sizeof(event.text), "%.*s",
			    (int)strcspn(rest, "\n"), rest);
			append(log, &event);
			log->saved_id = event.id;
		}
	if (in != NULL)
		(void)fclose(in);
	event_log_follow(log, local);
}

json_t *
event_log_json(const struct event_log *log, uint64_t first, uint64_t end,
    size_t most)
{
	json_t *list = json_array();

	for (size_t i = 0; i < log->count && json_array_size(list) < most;
	     i++) {
		const struct event *event = &log->events[i];

		if (event->id >= first && event->id < end)
			json_array_append_new(list,
			    json_pack("{s:I,s:f,s:o}", "id",
				(json_int_t)event->id, "time",
				(double)event->time_us / 1e6, "text",
				json_message(event->text)));
	}
	return list;
}
