/*
 * site_loss.c - tells the operator what is given up by going on without a site.
 *
 * A primary that is cut off goes on committing for a while, and nobody else
 * knows how much.  These lines must never suggest that the known lag is all.
 */
#include "control_sites.h"

#include <stdio.h>
#include <time.h>

#include "core/generation.h"
#include "core/liveness.h"
#include "core/quantity.h"
#include "core/site_forecast.h"
#include "core/sites.h"
#include "core/texts.h"
#include "lib/clock.h"
#include "membership/site_force.h"

#define LIST_MAX ((size_t)2 * SITE_TEXT_MAX)

/* Appends "site east (n1, n2)", or "n1 of site east" if the site has survivors. */
static void
add_lost_site(const struct state *state, const bool *is_lost, const char *site,
    char text[LIST_MAX])
{
	char names[SITE_TEXT_MAX] = "";
	uint32_t count = 0;

	for (uint32_t i = 0; i < state->member_count; i++)
		if (is_lost[i] && site_has(site, &state->members[i])) {
			text_join(names, SITE_TEXT_MAX, ", ", "%s",
			    state->members[i].name);
			count++;
		}
	if (count == site_member_count(state, site))
		text_join(text, LIST_MAX, " and ", "site %s (%s)", site, names);
	else if (count > 0)
		text_join(text, LIST_MAX, " and ", "%s of site %s", names,
		    site);
}

static const char *
describe_last_heard(int64_t heard_us, char *text, size_t size)
{
	const int64_t ago_ms = (clock_wall_us() - heard_us) / 1000;
	char clock[16], ago[TEXT_NUMBER_MAX];

	if (heard_us == 0)
		return "last heard at an unknown time";
	snprintf(text, size, "last heard at %s, %s ago",
	    clock_local_text(clock, sizeof(clock), "%H:%M:%S",
		heard_us / 1000000),
	    text_duration(ago, ago_ms > 0 ? ago_ms : 0));
	return text;
}

static void
say_who_is_lost(const struct state *state, const struct force_plan *plan,
    struct trace *trace)
{
	char lost[LIST_MAX] = "", left[SITE_TEXT_MAX] = "", heard[80];
	const char *sites[MEMBERS_MAX];
	const uint32_t count = sites_list(state, sites);

	for (uint32_t i = 0; i < count; i++)
		add_lost_site(state, plan->is_lost, sites[i], lost);
	for (uint32_t i = 0; i < state->member_count; i++)
		if (!plan->is_lost[i])
			text_join(left, SITE_TEXT_MAX, ", ", "%s",
			    state->members[i].name);
	trace_add(trace, "Lost: %s, %s. Left: %s.",
	    lost[0] != '\0' ? lost : "no member",
	    describe_last_heard(plan->last_heard_us, heard, sizeof(heard)),
	    left);
}

static void
say_who_takes_over(const struct state *state, const struct force_plan *plan,
    struct trace *trace)
{
	const char *old = state_reign(state)->name;
	const struct position *heard = &plan->primary_heard;
	char bytes[TEXT_NUMBER_MAX], lacks[NAME_MAX_LEN + 80] = "";

	if (plan->primary_is_lost && heard->epoch != plan->greatest.epoch &&
	    force_plan_missing_epoch(state, plan) == NULL &&
	    !site_survivors_have_commits(state, plan->is_lost))
		snprintf(lacks, sizeof(lacks),
		    " How far it was behind %s is not known.", old);
	else if (plan->primary_is_lost &&
	    heard->epoch == plan->greatest.epoch &&
	    position_compare(*heard, plan->greatest) > 0)
		snprintf(lacks, sizeof(lacks), " It lacks %s that %s had then.",
		    text_bytes(bytes,
			(int64_t)(heard->lsn.value - plan->greatest.lsn.value)),
		    old);
	trace_add(trace, "%s %s the most WAL and becomes primary.%s",
	    state_name(plan->chosen->member_id, state),
	    position_compare(plan->chosen->position, plan->greatest) >= 0 ||
		    !plan->primary_is_lost ?
		"has" :
		"fetches from the node with",
	    lacks);
}

static void
say_what_is_unknown(const struct state *state, const struct force_plan *plan,
    struct trace *trace)
{
	char bytes[TEXT_NUMBER_MAX], rate[TEXT_NUMBER_MAX + 32];

	if (plan->writing.during_ms == 0)
		snprintf(rate, sizeof(rate), "its write rate is unknown");
	else if (plan->writing.bytes == 0)
		snprintf(rate, sizeof(rate), "it was idle until then");
	else
		snprintf(rate, sizeof(rate), "it wrote %s a minute",
		    text_bytes(bytes,
			(int64_t)((double)plan->writing.bytes * 60000 /
			    plan->writing.during_ms)));
	if (site_survivors_have_commits(state, plan->is_lost) &&
	    plan->superseded_by == 0 && !plan->chosen->has_unknown_timeline &&
	    force_plan_missing_epoch(state, plan) == NULL)
		trace_add(trace,
		    "As far as these nodes know, commits waited for them, so "
		    "they have every commit that was acknowledged until then.");
	trace_add(trace, "What %s committed later cannot be known; %s.",
	    sites_of_primary(state), rate);
}

static void
say_side_effects(const struct state *state, const struct force_plan *plan,
    struct trace *trace)
{
	const struct member *chosen = state_member(state,
	    plan->chosen->member_id);

	if (chosen->no_failover)
		trace_add(trace, "%s loses its tag no_failover.", chosen->name);
	if (chosen->upstream_id != 0)
		trace_add(trace, "%s loses its tag upstream.", chosen->name);
	if (chosen->maintenance_us != 0)
		trace_add(trace, "The maintenance of %s ends.", chosen->name);
	if (chosen->leaving)
		trace_add(trace, "The removal of %s is cancelled.",
		    chosen->name);
	for (uint32_t i = 0; i < state->job_count; i++)
		if (state->jobs[i].status == JOB_RUNNING)
			trace_add(trace, "Job %u is cancelled.",
			    state->jobs[i].id);
	for (uint32_t i = 0; i < state->member_count; i++)
		if (state->members[i].phase < MEMBER_READY)
			trace_add(trace,
			    "%s was still being added, and has to be added "
			    "again.",
			    state->members[i].name);
}

void
site_loss_of_history(const struct state *state, const struct force_plan *plan,
    struct trace *trace)
{
	const struct reign *missing = force_plan_missing_epoch(state, plan);
	const char *chosen = state_name(plan->chosen->member_id, state);

	if (missing != NULL)
		trace_add(trace,
		    "%s lacks all that was committed since %s became primary "
		    "in epoch %llu.",
		    chosen, missing->name, (unsigned long long)missing->epoch);
	if (plan->superseded_by != 0)
		trace_add(trace,
		    "%s lacks all that was committed in generation %llu, which "
		    "an earlier force-quorum began.",
		    chosen, (unsigned long long)plan->superseded_by);
	if (plan->has_rival)
		trace_add(trace,
		    "The other side was forced as well, and %s lacks all that "
		    "it has committed since. Its primary will stop, and its "
		    "nodes keep their commits until you %s.",
		    chosen,
		    plan->drops_others ?
			"clone them again" :
			"run failoverctl rejoin for each of them");
	if (generation_needs_timeline(state, plan->chosen->member_id))
		trace_add(trace,
		    "%s restarts on a new timeline, so that restores follow "
		    "this side. Its unlogged tables are emptied.",
		    chosen);
	if (plan->chosen->has_unknown_timeline)
		trace_add(trace,
		    "%s is on a timeline that its agent does not know, so it "
		    "cannot tell which commits it lacks. The other nodes will "
		    "have to be cloned again.",
		    chosen);
	for (uint32_t i = 0; i < state->member_count; i++)
		if (plan->has_unknown_timeline[i] &&
		    state->members[i].id != plan->chosen->member_id)
			trace_add(trace,
			    "%s is on a timeline that its agent does not "
			    "know. It keeps the commits that %s lacks until "
			    "you run failoverctl rejoin.",
			    state->members[i].name, chosen);
}

static void
say_what_stays_off(const struct state *state, const struct force_plan *plan,
    struct trace *trace)
{
	char lost[SITE_TEXT_MAX] = "";

	for (uint32_t i = 0; i < state->member_count; i++)
		if (plan->is_lost[i])
			text_join(lost, SITE_TEXT_MAX, ", ", "%s",
			    state->members[i].name);
	trace_add(trace,
	    "%s must stay off until the network to %s works again. What is "
	    "started earlier can form a majority and run a second primary.",
	    lost, state_name(plan->chosen->member_id, state));
}

void
site_loss_of_force(const struct state *state, const struct force_plan *plan,
    struct trace *trace)
{
	say_who_is_lost(state, plan, trace);
	say_who_takes_over(state, plan, trace);
	if (plan->primary_is_lost &&
	    position_compare(plan->chosen->position, plan->greatest) < 0)
		trace_add(trace,
		    "If that node fails first, the WAL that only it has is "
		    "lost.");
	site_loss_of_history(state, plan, trace);
	say_side_effects(state, plan, trace);
	if (plan->has_rival)
		return;
	if (plan->primary_is_lost) {
		say_what_is_unknown(state, plan, trace);
		trace_add(trace,
		    "If %s still runs, there will be two primaries. Switch it "
		    "off first.",
		    sites_of_primary(state));
	} else
		trace_add(trace,
		    "The lost nodes may have taken over. If they still run, "
		    "there will be two primaries. Switch them off first.");
	if (force_plan_lost_could_resume(state, plan))
		say_what_stays_off(state, plan, trace);
}

/* Adds a member's last report to the plan, as force_plan_make() would. */
static void
take_report(const struct state *state, const struct report *report,
    struct force_answer *answer, struct force_plan *plan)
{
	answer->position = site_force_position(state, report);
	if (position_compare(answer->position, plan->greatest) > 0)
		plan->greatest = answer->position;
	if (position_compare(report->primary_heard, plan->primary_heard) > 0) {
		plan->primary_heard = report->primary_heard;
		plan->writing = report->more.writing;
	}
}

void
site_loss_of_failover(const struct coordinator *coordinator, uint32_t member_id,
    struct trace *trace)
{
	const struct local *local = coordinator->local;
	const struct state *state = &local->state;
	struct force_answer chosen = { .member_id = member_id }, other;
	struct force_plan plan = { .chosen = &chosen };

	for (uint32_t i = 0; i < state->member_count; i++) {
		const uint32_t id = state->members[i].id;
		const struct hearing *hearing = view_of(&coordinator->view, id);
		const monotime_t last = standing_last_frame(local, id);

		plan.is_lost[i] = hearing == NULL ||
		    liveness_of(state, &coordinator->view, id, local->now) >
			LIVENESS_LATE;
		if (!plan.is_lost[i])
			take_report(state, &hearing->report,
			    id == member_id ? &chosen : &other, &plan);
		if (!plan.is_lost[i] || id != state_reign(state)->primary_id)
			continue;
		plan.primary_is_lost = true;
		if (!monotime_is_never(last))
			plan.last_heard_us = clock_wall_us() -
			    monotime_diff_ms(local->now, last) * 1000;
	}
	if (!sites_in_effect(state) || !plan.primary_is_lost)
		return;
	say_who_is_lost(state, &plan, trace);
	say_who_takes_over(state, &plan, trace);
	site_loss_of_history(state, &plan, trace);
	say_what_is_unknown(state, &plan, trace);
}

void
site_loss_announce(struct request *r, const struct trace *trace)
{
	json_auto_t *lines = control_lines(trace->text);
	json_t *line;
	size_t i;

	if (json_object_get(r->args, "shown") != NULL)
		return;
	json_array_foreach(lines, i, line)
		request_notice(r, json_string_value(line));
}
