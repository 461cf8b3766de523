/*
 * explain_forecast.c - the forecast in words and as JSON: what would follow a
 * crash of the primary's PostgreSQL, and what would follow the loss of its
 * host.
 */
#include "status/explain.h"

#include <stdio.h>
#include <string.h>

#include "core/forecast.h"
#include "core/forecast_run.h"
#include "core/quantity.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "lib/json_text.h"

#define PHRASE_MAX   80
#define SENTENCE_MAX (TEXT_MAX_LEN + 200)
#define NOT_MEASURED                                                           \
	"; the time is unknown because no failover has been measured yet"

/* ---- one case in words ---- */

/* Returns "about 0.6 s". */
static const char *
time_text(uint32_t ms, char text[PHRASE_MAX])
{
	snprintf(text, PHRASE_MAX, "about %u.%u s", (ms + 50) / 1000,
	    (ms + 50) % 1000 / 100);
	return text;
}

static const char *
risk_text(const struct state *state, const struct forecast *forecast,
    char text[PHRASE_MAX])
{
	if (forecast->risks_unawaited)
		return UNAWAITED_COMMITS " at risk";
	if (forecast->lost_bytes == BYTES_UNKNOWN)
		return "an unknown number of bytes at risk";
	snprintf(text, PHRASE_MAX, "%llu bytes at risk%s",
	    (unsigned long long)forecast->lost_bytes,
	    state->settings.durability == DURABILITY_ASYNC ?
		" as of the last reports" :
		"");
	return text;
}

static bool
fails_over(const struct forecast *forecast)
{
	return forecast->outcome == FORECAST_FAILOVER;
}

/*
 * Returns true if a standby may still be promoted once the restarted primary
 * has shown that the standby has all its WAL.
 */
static bool
may_be_overtaken(const struct forecast *forecast)
{
	return forecast->obstacle == OBSTACLE_UNPROVEN ||
	    forecast->obstacle == OBSTACLE_LAG;
}

static void
describe_failover(const struct state *state, const struct forecast *forecast,
    char text[SENTENCE_MAX])
{
	const char *name = state_name(forecast->member_id, state);
	char phrase[PHRASE_MAX], time[PHRASE_MAX];
	const char *risk = risk_text(state, forecast, phrase);

	if (forecast->needs_recovery)
		shorten_format(text, SENTENCE_MAX,
		    "%s would take over after the crash recovery of %s, with "
		    "%s",
		    name, state_name(state_reign(state)->primary_id, state),
		    risk);
	else if (forecast->in_ms != MS_UNKNOWN)
		shorten_format(text, SENTENCE_MAX,
		    "%s would take over in %s, with %s", name,
		    time_text(forecast->in_ms, time), risk);
	else if (forecast->backlog_bytes > 0)
		shorten_format(text, SENTENCE_MAX,
		    "%s would take over after replaying %s of WAL, with %s",
		    name, text_bytes(time, (int64_t)forecast->backlog_bytes),
		    risk);
	else
		shorten_format(text, SENTENCE_MAX,
		    "%s would take over, with %s%s", name, risk,
		    forecast->commits_wait ? "" : NOT_MEASURED);
}

/* Writes a sentence without a capital or a full stop, and returns text. */
static const char *
describe(const struct state *state, const struct forecast *forecast,
    bool with_reason, char text[SENTENCE_MAX])
{
	const char *because = with_reason ? ", because " : "";
	const char *reason = with_reason ? forecast->reason : "";

	if (fails_over(forecast))
		describe_failover(state, forecast, text);
	else if (forecast->incomplete)
		return "the outcome is not known until the new coordinator has "
		       "heard from every node";
	else if (forecast->outcome == FORECAST_RESTART)
		shorten_format(text, SENTENCE_MAX,
		    "%s would be restarted%s%s%s",
		    state_name(forecast->member_id, state),
		    may_be_overtaken(forecast) ?
			" before any node is promoted" :
			" in place",
		    because, reason);
	else
		shorten_format(text, SENTENCE_MAX,
		    "there would be no failover%s%s", because, reason);
	if (forecast->commits_wait)
		text_append(text, SENTENCE_MAX,
		    "; commits would then wait, because durability is required "
		    "and too few standbys would be left");
	return text;
}

/* ---- both cases: the object "next" ---- */

/* Returns true if the two cases differ in nothing but their time. */
static bool
is_same_failover(const struct forecast *crash, const struct forecast *host)
{
	return fails_over(crash) && fails_over(host) &&
	    crash->member_id == host->member_id &&
	    crash->lost_bytes == host->lost_bytes && !crash->needs_recovery &&
	    !crash->commits_wait && !host->commits_wait &&
	    crash->backlog_bytes + host->backlog_bytes == 0;
}

static json_t *
summary_json(const struct state *state, const struct forecast *crash,
    const struct forecast *host, bool with_reason)
{
	const char *name = state_name(crash->member_id, state);
	char one[SENTENCE_MAX], other[SENTENCE_MAX], risk[PHRASE_MAX];
	const char *after_crash, *after_loss;

	if (is_same_failover(crash, host) && crash->in_ms == MS_UNKNOWN)
		return json_sprintf("%s, %s" NOT_MEASURED, name,
		    risk_text(state, crash, risk));
	if (is_same_failover(crash, host))
		return json_sprintf(
		    "%s in %s, %s. The loss of the whole host "
		    "would take %s",
		    name, time_text(crash->in_ms, one),
		    risk_text(state, crash, risk),
		    time_text(host->in_ms, other));
	after_crash = describe(state, crash, with_reason, one);
	after_loss = describe(state, host, with_reason, other);
	if (strcmp(after_crash, after_loss) == 0)
		return json_string(after_crash);
	return json_sprintf(
	    "after the loss of its host, %s. After a crash of "
	    "PostgreSQL alone, %s",
	    after_loss, after_crash);
}

/* Returns "node", "in_ms" and "lost_bytes", which are null unless promised. */
static json_t *
figures_json(const struct state *state, const struct forecast *forecast,
    bool promised)
{
	return json_pack("{s:s?,s:o,s:o}", "node",
	    promised ? state_name(forecast->member_id, state) : NULL, "in_ms",
	    promised ? json_known(forecast->in_ms, MS_UNKNOWN) : json_null(),
	    "lost_bytes",
	    promised ? json_known(forecast->lost_bytes, BYTES_UNKNOWN) :
		       json_null());
}

static json_t *
case_json(const struct state *state, const struct forecast *forecast)
{
	json_t *object = figures_json(state, forecast, fails_over(forecast));
	char text[SENTENCE_MAX];

	json_object_set_new(object, "fails_over",
	    json_boolean(fails_over(forecast)));
	json_object_set_new(object, "text",
	    json_string(describe(state, forecast, true, text)));
	return object;
}

json_t *
explain_next(struct coordinator *coordinator, bool reasons_follow)
{
	const struct state *state = &coordinator->local->state;
	struct forecast crash, host;
	struct decide_input input;
	json_t *next;

	if (state_reign(state) == NULL)
		return json_null();
	coordinator_input(coordinator, &input);
	forecast_crash(&input, &crash, NULL);
	forecast_host_lost(&input, &host, NULL);
	next = figures_json(state, &crash,
	    fails_over(&crash) && fails_over(&host));
	json_object_set_new(next, "text",
	    summary_json(state, &crash, &host, !reasons_follow));
	json_object_set_new(next, "crash", case_json(state, &crash));
	json_object_set_new(next, "host_lost", case_json(state, &host));
	return next;
}

/* ---- the lines of explain ---- */

/* Says what an operator could order where the cluster does nothing itself. */
static void
trace_override(const struct decide_input *input,
    const struct forecast *forecast, struct trace *trace)
{
	char loss[TEXT_MAX_LEN + 1];
	uint32_t best;

	if (forecast->outcome != FORECAST_NO_FAILOVER ||
	    !may_be_overtaken(forecast))
		return;
	best = explain_loss(input, 0, loss);
	if (best != 0)
		trace_add(trace,
		    "   \"failoverctl failover --accept-data-loss\" would "
		    "promote %s: %s",
		    state_name(best, input->state), loss);
}

static void
trace_time(const struct state *state, const struct forecast *forecast,
    struct trace *trace)
{
	struct forecast_times times;
	char waited[PHRASE_MAX] = "";
	const char *after = "";

	if (!fails_over(forecast) || forecast->in_ms == MS_UNKNOWN)
		return;
	forecast_measure(state, &times);
	if (forecast->waited_ms > 0) {
		after = ", after timeouts of ";
		time_text(forecast->waited_ms, waited);
	}
	if (forecast->backlog_bytes > 0)
		after = ", after replay and timeouts of ";
	trace_add(trace, "   (median of %u %s%s%s%s)", times.count,
	    times.failovers != 0 ? "failover" : "switchover",
	    times.count > 1 ? "s" : "", after, waited);
}

static void
add_indented(json_t *lines, const struct trace *trace)
{
	json_t *plain = control_lines(trace->text), *line;
	size_t i;

	json_array_foreach(plain, i, line)
		json_array_append_new(lines,
		    json_sprintf("    %s", json_string_value(line)));
	json_decref(plain);
}

/* The conclusion has a trace of its own, because the reasoning may fill one. */
static void
add_case(const struct decide_input *input, const char *heading,
    void (*run)(const struct decide_input *, struct forecast *, struct trace *),
    json_t *lines)
{
	char text[SENTENCE_MAX];
	struct forecast forecast;
	struct trace trace;

	json_array_append_new(lines, json_string(heading));
	trace_reset(&trace);
	run(input, &forecast, &trace);
	add_indented(lines, &trace);
	trace_reset(&trace);
	trace_add(&trace, "-> %s",
	    describe(input->state, &forecast, true, text));
	trace_time(input->state, &forecast, &trace);
	trace_override(input, &forecast, &trace);
	add_indented(lines, &trace);
}

void
explain_add_forecast(struct coordinator *coordinator, json_t *lines)
{
	struct decide_input input;

	coordinator_input(coordinator, &input);
	/* After a seal, there is no primary that could crash. */
	if (state_phase(input.state) == REIGN_SEALING) {
		add_case(&input,
		    "the failover that is in progress:", forecast_crash, lines);
		return;
	}
	if (input.state->watch.on)
		json_array_append_new(lines,
		    json_string("if all nodes were managed by failoverd, and"));
	json_array_append_new(lines, json_string("if the primary died now:"));
	add_case(&input, "  by a crash of its PostgreSQL:", forecast_crash,
	    lines);
	add_case(&input, "  by the loss of its host:", forecast_host_lost,
	    lines);
}
