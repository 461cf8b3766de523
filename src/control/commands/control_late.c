/*
 * control_late.c - "rejoin" for a node that ran on after force-quorum had given
 * it up: the operator lets the node discard its late commits.
 */
#include "control_sites.h"

#include <stdio.h>

#include "core/late_commits.h"
#include "core/shorten.h"
#include "status/status.h"

static void
discard_agreed(struct request *r)
{
	request_set_data(r,
	    json_pack("{s:s}", "plan", rejoin_name(REJOIN_REWIND)));
	request_done(r, NULL,
	    "%.64s discards the commits that the primary lacks, and rejoins",
	    request_text_arg(r, "node"));
}

static void
answer_dry_run(struct request *r, const struct member *member,
    const struct report *report)
{
	char text[ERRMSG_MAX], held[TEXT_MAX_LEN + 1];

	snprintf(text, sizeof(text), "plan for %s: %s", member->name,
	    rejoin_name(REJOIN_REFUSE));
	request_result(r, EXIT_DONE, text, NULL,
	    json_pack("{s:s,s:b,s:[s,s]}", "plan", rejoin_name(REJOIN_REFUSE),
		"holds_commits", 1, "trace",
		status_describe_late_commits(member, report, held),
		"without --dry-run, this command discards those commits"));
}

bool
control_rejoin_late(struct request *r, const struct member *member,
    const struct report *report)
{
	struct command command;

	if (!late_commits_are_held(member, report))
		return false;
	if (request_flag_arg(r, "dry_run")) {
		answer_dry_run(r, member, report);
		return true;
	}
	request_new_command(&command, CMD_DISCARD_COMMITS);
	command.u.member_id = member->id;
	shorten_format(command.why, sizeof(command.why),
	    "the operator lets %s discard the commits that the primary lacks",
	    member->name);
	request_propose(r, &command, discard_agreed);
	return true;
}
