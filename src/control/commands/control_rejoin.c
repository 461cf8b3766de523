/*
 * control_rejoin.c - how a node gets back, and the order to copy it anew.
 *
 * Tells what that node's own agent has found out; the plan is rejoin.c's, and
 * what an order changes is agreed like anything else.
 */
#include <stdio.h>
#include <string.h>

#include "../control_forecast.h"
#include "control_sites.h"
#include "core/node_commands.h"
#include "core/rejoin.h"
#include "clone/clone_options.h"

/* The node reads the row of --source again if its agent restarts. */
#define SOURCE_KEPT_US	(INT64_C(30) * 86400 * 1000000)

static const struct member *
member_asked(struct request *r)
{
	const struct member *member = state_member_named(&r->local->state,
	    request_text_arg(r, "node"));

	if (member != NULL && member->has_data)
		return member;
	request_refuse(r, "Run failoverctl status to list the members.",
	    "\"%.64s\" is not a data node of this cluster",
	    request_text_arg(r, "node"));
	return NULL;
}

static const struct report *
fresh_report(struct request *r, const struct member *member)
{
	const struct report *report = request_report(r, member->id);

	if (report == NULL)
		request_answer(r, EXIT_CANNOT_TELL,
		    "Start failoverd on that node.",
		    "the agent of %s is not responding", member->name);
	return report;
}

/* ---- the plan ---- */

static void
say_wal(const struct report *report, struct trace *trace)
{
	char end[LSN_TEXT_MAX], begin[LSN_TEXT_MAX];

	if (report->end_timeline == 0) {
		trace_add(trace, "the end of the node's WAL is not known yet");
		return;
	}
	trace_add(trace, "the node's WAL ends at %s on timeline %u",
	    lsn_format(report->end_lsn, end), report->end_timeline);
	if (lsn_is_known(report->end_begin))
		trace_add(trace, "according to the node's own timeline "
		    "history, that timeline began at %s",
		    lsn_format(report->end_begin, begin));
}

static void
say_ledger(const struct state *state, const struct report *report,
    struct trace *trace)
{
	uint64_t epoch = state_epoch_of_timeline(state,
	    report->end_timeline);
	const struct reign *reign = state_reign_of(state, epoch);
	char begin[LSN_TEXT_MAX];

	if (report->end_timeline == 0)
		return;
	if (reign == NULL)
		trace_add(trace, "the epoch history has no timeline %u",
		    report->end_timeline);
	else if (lsn_is_known(reign->begin_lsn))
		trace_add(trace, "in the epoch history, timeline %u belongs to "
		    "epoch %llu and began at %s", report->end_timeline,
		    (unsigned long long)epoch,
		    lsn_format(reign->begin_lsn, begin));
	if (lsn_is_known(report->fork_lsn))
		trace_add(trace, "the cluster's timeline history branches off "
		    "the node's timeline at %s",
		    lsn_format(report->fork_lsn, begin));
}

/* Where nobody has its WAL, following leads nowhere. */
static uint8_t
plan_of(const struct report *report, const char *lacks)
{
	return lacks != NULL && report->plan == REJOIN_ATTACH ?
	    REJOIN_RECLONE : report->plan;
}

/* What nothing else has to be done for. */
static const char *
verdict_text(const struct report *report, uint8_t plan)
{
	switch (plan) {
	case REJOIN_ATTACH:
		return report->receiver_streaming ? "the node is following the "
		    "primary" :
		    "the node will follow the primary automatically";
	case REJOIN_REWIND:
		return "the node will be rewound automatically";
	case REJOIN_WAIT:
		return "the node does not have enough information yet to "
		    "decide how to rejoin the cluster";
	default:
		return "";
	}
}

static json_t *
plan_json(const struct request *r, const struct report *report,
    const char *lacks)
{
	struct trace trace;
	json_t *data;

	trace_reset(&trace);
	say_wal(report, &trace);
	say_ledger(&r->local->state, report, &trace);
	if (lacks != NULL)
		trace_add(&trace, "%s", lacks);
	if (report->message[0] != '\0')
		trace_add(&trace, "%s", report->message);
	data = control_trace(&trace);
	json_object_set_new(data, "plan",
	    json_string(rejoin_name(plan_of(report, lacks))));
	return data;
}

/* ---- the order ---- */

static void
ordered(struct request *r)
{
	request_done(r, NULL,
	    "the node is being cloned again; \"failoverctl status\" shows the "
	    "progress");
}

static struct command
reclone_command(struct request *r, const struct member *member)
{
	struct command command;

	request_new_command(&command, CMD_MEMBER_RECLONE);
	command.based_on = r->local->state.version;
	command.u.reclone.id = member->id;
	snprintf(command.why, sizeof(command.why), "%s is cloned again at the "
	    "operator's request, and gets a new copy of the data directory",
	    member->name);
	return command;
}

/*
 * Has --source stored for the incarnation that the reclone is about to give the
 * member.  Returns true if the request has its answer, or is run again.
 */
static bool
awaits_source(struct request *r, const struct member *member,
    const struct command *reclone)
{
	const struct state *state = &r->local->state;
	const char *source = request_text_arg(r, "source");
	enum backup_choice choice = BACKUP_BY_SETTING;
	struct command command;

	if (source[0] != '\0')
		choice = strcmp(source, SOURCE_BACKUP) == 0 ? BACKUP_ASKED :
		    BACKUP_DECLINED;
	if (choice == BACKUP_ASKED && !request_checks_repository(r))
		return true;
	if (request_flag_arg(r, "dry_run") || choice ==
	    clone_choice_find(state, member, state->next_incarnation))
		return false;
	if (!request_may_propose(r, reclone))
		return true;
	request_new_command(&command, CMD_SECTION);
	clone_choice_row(member, choice != BACKUP_BY_SETTING ?
	    state->next_incarnation : 0, choice, &command.u.row);
	command.u.row.until_us = command.time_us + SOURCE_KEPT_US;
	request_propose(r, &command, request_run);
	return true;
}

static void
order_copy(struct request *r, const struct member *member)
{
	const struct command command = reclone_command(r, member);
	struct database_verdict verdict;
	struct decide_input input;

	coordinator_input(r->coordinator, &input);
	if (!node_judge_clone(&input, member, strcmp(r->cmd, "rejoin") != 0,
		&verdict))
		request_refuse_verdict(r, &verdict);
	else if (!awaits_source(r, member, &command))
		request_propose_checked(r, &command, ordered);
}

void
control_rejoin(struct request *r)
{
	const struct member *member = member_asked(r);
	const struct report *report;
	const char *lacks, *verdict;
	char text[160];
	uint8_t plan;

	if (member == NULL || (report = fresh_report(r, member)) == NULL)
		return;
	if (request_is_primary(r, member)) {
		request_done(r, NULL,
		    "%s is the primary and does not need to rejoin",
		    member->name);
		return;
	}
	if (control_rejoin_late(r, member, report))
		return;
	lacks = rejoin_lacks_wal(&r->local->state, &r->coordinator->view,
	    member, r->local->now, clock_wall_us());
	plan = plan_of(report, lacks);
	verdict = verdict_text(report, plan);
	if (request_flag_arg(r, "dry_run") && plan == REJOIN_RECLONE) {
		const struct command command = reclone_command(r, member);

		if (!request_may_propose(r, &command))
			return;
	}
	if (request_flag_arg(r, "dry_run") || verdict[0] != '\0') {
		snprintf(text, sizeof(text), "plan for %s: %s%s%s",
		    member->name, rejoin_name(plan),
		    request_flag_arg(r, "dry_run") ? "" : "; ",
		    request_flag_arg(r, "dry_run") ? "" : verdict);
		request_result(r, EXIT_DONE, text, NULL, plan_json(r, report,
		    lacks));
		return;
	}
	order_copy(r, member);
}

void
control_reclone(struct request *r)
{
	const struct member *member = member_asked(r);

	if (member != NULL &&
	    (request_is_primary(r, member) || fresh_report(r, member) != NULL))
		order_copy(r, member);
}
