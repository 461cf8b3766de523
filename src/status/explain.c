/*
 * explain.c - why the coordinator does what it does, as JSON.
 *
 * What it knows of a node and wants of it, the forecast (explain_forecast.c),
 * and the trace of its last decision.  Only the coordinator can say.
 */
#include "status/explain.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "core/copies.h"
#include "core/liveness.h"
#include "core/reach.h"
#include "core/sites.h"
#include "core/tags.h"
#include "lib/json_text.h"

static const char *
result_word(unsigned result)
{
	static const char *const words[] = {
		[ORDER_IDLE] = "not started", [ORDER_RUNNING] = "in progress",
		[ORDER_DONE] = "done", [ORDER_FAILED] = "failed"
	};

	return result < sizeof(words) / sizeof(words[0]) ? words[result] :
	    "unknown";
}

static void
explain_hearing(const struct coordinator *coordinator,
    const struct member *member,
    const struct hearing *hearing, struct trace *trace)
{
	const struct local *local = coordinator->local;
	const struct report *r = &hearing->report;
	bool heard = liveness_of(&local->state, &coordinator->view, member->id,
	    local->now) <= LIVENESS_LATE;
	long long age_ms = monotime_diff_ms(local->now, hearing->at);

	if (!member->has_data) {
		trace_add(trace, heard ? "  its agent reported %lld ms ago" :
		    "  its agent has been silent for %lld ms", age_ms);
		return;
	}
	trace_add(trace, heard ?
	    "  its agent reported %lld ms ago: PostgreSQL %s%s" :
	    "  its agent has been silent for %lld ms; at its last report, "
	    "PostgreSQL was %s%s", age_ms, pg_state_name(r->pg_state),
	    r->pg_state != PG_RUNNING ? "" :
	    r->pg_role == PG_ROLE_PRIMARY ? ", read-write" :
	    r->receiver_streaming ? ", streaming" : ", not streaming");
}

/* What would be left of the cluster if only that one came back. */
static void
explain_copy(const struct coordinator *coordinator, const struct member *member,
    const struct report_more *more, struct trace *trace)
{
	const struct local *local = coordinator->local;
	char lsn[LSN_TEXT_MAX];

	if (more->copy == COPY_BROKEN)
		trace_add(trace, "  its data directory is missing or is an "
		    "incomplete copy");
	else if (more->copy != COPY_UNKNOWN && more->copy_end.epoch != 0 &&
	    !copies_is_current(&local->state, &coordinator->view, member,
	    local->now) &&
	    member->id != state_reign(&local->state)->primary_id)
		trace_add(trace, "  if this node were started on its own, it "
		    "would have the data up to epoch %llu, %s",
		    (unsigned long long)more->copy_end.epoch,
		    lsn_format(more->copy_end.lsn, lsn));
}

/* Why no commit waits for it, and why it streams from where it does. */
static void
explain_tags(const struct local *local, const struct member *member,
    const struct report *r, struct trace *trace)
{
	const struct state *state = &local->state;
	const char *upstream = state_name(tag_wanted_upstream(member), state);
	char text[TAG_TEXT_MAX];
	int64_t value;
	unsigned tag;

	for (tag = 0; tag < TAG_COUNT; tag++) {
		value = tag_value(member, tag);
		if (value != 0)
			trace_add(trace, "  tag %s = %s: %s", tag_name(tag),
			    tag_format(state, tag, value, text),
			    tag_help(tag));
	}
	if (member->id == state_reign(state)->primary_id)
		return;
	if (member->site_upstream_id != 0)
		trace_add(trace, "  its upstream is %s, so that WAL is sent to "
		    "site %s only once", upstream, member->site);
	if (!tag_may_acknowledge(member))
		trace_add(trace, "  this node is never a synchronous standby, "
		    "because it is tagged %s",
		    member->no_sync ? "no_sync" : "apply_delay");
	else if (tag_upstream_of(state, member) !=
	    state_reign(state)->primary_id)
		trace_add(trace, "  this node is not a synchronous standby, "
		    "because it streams from %s instead of the primary",
		    upstream);
	else if (!sites_prefer_to_list(state, member))
		trace_add(trace, "  sync_site is remote, so commits wait for "
		    "this node only as a fallback");
	else if (r->replay_paused)
		trace_add(trace, "  replay is paused, so this node is a "
		    "synchronous standby only if there are too few others");
	if (tag_wanted_upstream(member) == 0 || member->direct == DIRECT_NOT)
		return;
	trace_add(trace, member->direct == DIRECT_NEEDED ?
	    "  this node streams from the primary, not from %s, because "
	    "commits need its acknowledgement"
	    : member->direct == DIRECT_FAILED ?
	    "  this node streams from the primary because streaming from %s "
	    "failed; the upstream is retried after ten minutes" :
	    "  this node streams directly from the primary until its upstream "
	    "%s has been healthy for a while and commits no longer wait for "
	    "this node", upstream);
}

/* What the coordinator knows of one node, and what it wants of it. */
static void
explain_member(const struct coordinator *coordinator,
    const struct member *member, struct trace *trace)
{
	const struct local *local = coordinator->local;
	const struct hearing *hearing = view_of(&coordinator->view, member->id);
	const struct report *r = hearing != NULL ? &hearing->report : NULL;
	char problem[TEXT_MAX_LEN + 1];
	struct order order;

	state_order(&local->state, member->id, &order);
	trace_add(trace, "%s: member %u, incarnation %u, %s%s", member->name,
	    member->id, member->incarnation, member->has_data ? "" :
	    member->kept ? "kept, " : "witness, ", member->voter ? "voter" : "learner");
	if (r == NULL) {
		trace_add(trace, "  its agent has not reported to this "
		    "coordinator");
		trace_add(trace, "  order: %s", order_name(order.kind));
		return;
	}
	explain_hearing(coordinator, member, hearing, trace);
	if (reach_problem(&local->state, &coordinator->view, member->id,
	    local->now, problem)[0] != '\0')
		trace_add(trace, "  %s", problem);
	trace_add(trace, "  order: %s: %s%s%s", order_name(order.kind),
	    result_word(r->order_result), r->message[0] != '\0' ? ", " : "",
	    r->message);
	if (member->has_data)
		explain_copy(coordinator, member, &r->more, trace);
	explain_tags(local, member, r, trace);
	if (r->lease_epoch != 0)
		trace_add(trace, "  this node holds the lease of epoch %llu, "
		    "with %u ms left", (unsigned long long)r->lease_epoch,
		    r->lease_left_ms);
	if (local_reported_generation(local, member->id) != 0)
		trace_add(trace, "  its agent last reported version %llu of "
		    "its state file, which stores the cluster state",
		    (unsigned long long)local_reported_generation(local,
		    member->id));
	if (r->promise != 0)
		trace_add(trace, "  this node has promised not to participate "
		    "in any epoch before %llu",
		    (unsigned long long)r->promise);
}

/* When the last decision was made; its event may have been overwritten. */
static json_t *
decision_time(const struct state *state)
{
	const struct event *event;
	uint32_t i;

	for (i = state->event_count; i > 0; i--) {
		event = state_event(state, i - 1);
		if (strncmp(event->text, state->seal_why,
		    sizeof(event->text) - 1) == 0)
			return json_real((double)event->time_us / 1e6);
	}
	return json_null();
}

uint32_t
explain_loss(const struct decide_input *input, uint32_t target,
    char text[TEXT_MAX_LEN + 1])
{
	struct trace trace;
	uint32_t best;
	size_t last;

	trace_reset(&trace);
	text[0] = '\0';
	best = decide_dry_run(input, target, true, &trace);
	if (best == 0 || trace.len == 0)
		return best;
	for (last = trace.len - 1; last > 0 && trace.text[last - 1] != '\n';
	    last--)
		;
	snprintf(text, TEXT_MAX_LEN + 1, "%.*s", (int)(trace.len - 1 - last),
	    trace.text + last);
	return best;
}

json_t *
explain_json(struct coordinator *coordinator, uint32_t member_id)
{
	const struct local *local = coordinator->local;
	const struct state *state = &local->state;
	const struct member *member = state_member(state, member_id);
	const struct reign *reign = state_reign(state);
	struct trace trace;
	json_t *lines;

	if (reign == NULL)
		return NULL;
	trace_reset(&trace);
	trace_add(&trace, "epoch %llu, primary %s, timeline %u",
	    (unsigned long long)reign->epoch,
	    state_name(reign->primary_id, state), reign->timeline);
	if (member != NULL)
		explain_member(coordinator, member, &trace);
	lines = control_lines(trace.text);
	explain_add_forecast(coordinator, lines);
	if (coordinator->trace.len > 0) {
		json_t *latest = control_lines(coordinator->trace.text);

		json_array_append_new(lines,
		    json_string("the coordinator's latest evaluation:"));
		json_array_extend(lines, latest);
		json_decref(latest);
	}
	return json_pack("{s:o,s:o}", "trace", lines,
	    "last", state->last_decision[0] != '\0' ? json_pack("{s:o,s:o,s:o}",
	    "what", json_message(state->seal_why), "time", decision_time(state),
	    "trace", control_lines(state->last_decision)) : json_null());
}
