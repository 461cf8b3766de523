/*
 * alarm_send.c - has the alarm hook run, on this node or else on another one.
 *
 * An attempt goes on to the next node as long as some program fails, and leaves
 * out the programs that have succeeded.  If no program has succeeded anywhere,
 * the attempt is repeated later.
 */
#include "alarm_internal.h"

#include <stdio.h>

#include "core/shorten.h"
#include "execute/hooks.h"
#include "execute/server.h"
#include "lib/json_text.h"
#include "lib/log.h"

/* The wait before another attempt doubles from the first value to the last. */
#define RETRY_FIRST_MS 10000
#define RETRY_LAST_MS  300000

static void try_next_node(struct alarms *alarms);

static void
finish(struct alarms *alarms)
{
	struct alarm_attempt *attempt = &alarms->attempt;

	if (json_object_size(attempt->succeeded) > 0) {
		alarms->failure[0] = '\0';
		alarm_record_sent(alarms, attempt->time_us);
	} else {
		alarms->retry_ms = alarms->retry_ms == 0 ? RETRY_FIRST_MS :
							   2 * alarms->retry_ms;
		if (alarms->retry_ms > RETRY_LAST_MS)
			alarms->retry_ms = RETRY_LAST_MS;
		alarms->retry_at = monotime_add_ms(local_clock(alarms->local),
		    alarms->retry_ms);
		shorten_copy(alarms->failure, sizeof(alarms->failure),
		    attempt->error[0] != '\0' ?
			attempt->error :
			"no reachable node has an alarm hook");
		log_warning("hook",
		    "could not send the alarm, trying again in %lld s: %s",
		    (long long)(alarms->retry_ms / 1000), alarms->failure);
	}
	json_decref(attempt->input);
	json_decref(attempt->nodes);
	json_decref(attempt->succeeded);
	*attempt = (struct alarm_attempt){ 0 };
	alarms->changes++;
	alarm_peers_tell(alarms);
}

static void
take_outcome(void *arg, json_t *programs, const char *problem)
{
	struct alarms *alarms = arg;
	struct alarm_attempt *attempt = &alarms->attempt;
	bool complete = json_array_size(programs) > 0;
	const json_t *program;
	size_t i;

	if (problem[0] != '\0')
		shorten_format(attempt->error, sizeof(attempt->error), "%s: %s",
		    attempt->node, problem);
	json_array_foreach(programs, i, program) {
		const char *name = json_text(program, "name");

		if (json_flag(program, "ok")) {
			json_object_set_new(attempt->succeeded, name,
			    json_true());
			continue;
		}
		complete = false;
		shorten_format(attempt->error, sizeof(attempt->error), "%s: %s",
		    attempt->node, json_text(program, "error"));
	}
	if (complete)
		finish(alarms);
	else
		try_next_node(alarms);
}

static void
answered(void *arg, json_t *line)
{
	const json_t *data = json_object_get(line, "data");

	take_outcome(arg, json_object_get(data, "programs"),
	    line == NULL ? "the agent is not responding" :
			   json_text(data, "problem"));
}

static void
try_next_node(struct alarms *alarms)
{
	struct alarm_attempt *attempt = &alarms->attempt;
	const char *node = json_string_value(json_array_get(attempt->nodes, 0));

	if (node == NULL) {
		finish(alarms);
		return;
	}
	snprintf(attempt->node, sizeof(attempt->node), "%s", node);
	json_array_remove(attempt->nodes, 0);
	node_ask(alarms->asker, attempt->node, "alarm-send",
	    json_pack("{s:O,s:O}", "input", attempt->input, "skip",
		attempt->succeeded),
	    answered, alarms);
}

void
alarm_send_if_due(struct alarms *alarms)
{
	const struct local *local = alarms->local;
	struct alarm_attempt *attempt = &alarms->attempt;

	if (attempt->input != NULL || !alarm_record_has_unsent(alarms) ||
	    monotime_before(local->now, alarms->retry_at))
		return;
	for (unsigned i = 0; i < MEMBERS_MAX; i++)
		if (alarm_peer_is_available(&alarms->peers[i]) &&
		    monotime_before(local->now, alarms->peers[i].sending_until))
			return;
	attempt->input = alarm_input(local->conf.cluster, alarms->record);
	if (attempt->input == NULL)
		return;
	attempt->time_us = json_number_of(json_object_get(alarms->record,
					      "last"),
	    "time_us");
	attempt->succeeded = json_object();
	attempt->nodes = json_array();
	for (unsigned i = 0; i < MEMBERS_MAX; i++)
		if (alarms->peers[i].has_hook &&
		    alarm_peer_is_available(&alarms->peers[i]))
			json_array_append_new(attempt->nodes,
			    json_string(alarms->peers[i].name));
	alarms->changes++;
	alarm_peers_tell(alarms);
	if (!alarms->has_hook) {
		try_next_node(alarms);
		return;
	}
	snprintf(attempt->node, sizeof(attempt->node), "%s", local->conf.node);
	hooks_run_alarm(alarms->parts->server->hooks,
	    json_incref(attempt->input), NULL, take_outcome, alarms);
}
