/*
 * upgrade_plan.c - reads the plan of an upgrade from a request, and describes it.
 */
#include <string.h>

#include "control_upgrade.h"
#include "core/shorten.h"

bool
upgrade_make_plan(struct request *r, struct database_verdict *verdict)
{
	const json_int_t most_ms = json_number_of(r->args, "max_pause_ms");
	struct upgrade_plan plan = { .major = (uint32_t)json_number_of(r->args,
					 "to"),
		.max_pause_ms = most_ms > 0 && most_ms < INT32_MAX ?
		    (uint32_t)most_ms :
		    INT32_MAX };
	struct decide_input in;

	coordinator_input(r->coordinator, &in);
	shorten_copy(plan.bin_dir, sizeof(plan.bin_dir),
	    request_text_arg(r, "bin_dir"));
	*verdict = (struct database_verdict){ .command.u.upgrade.plan = plan };
	if (strlen(request_text_arg(r, "bin_dir")) > UPGRADE_BIN_DIR_MAX)
		shorten_format(verdict->text, sizeof(verdict->text),
		    "--bin-dir is longer than %d bytes", UPGRADE_BIN_DIR_MAX);
	/* A rehearsal changes nothing, and needs only its own node. */
	else if (upgrade_judge_target(in.state, json_number_of(r->args, "to"),
		     verdict) &&
	    (strcmp(request_text_arg(r, "what"), "rehearse") == 0 ||
		upgrade_judge_start(&in, &plan, request_text_arg(r, "keep"),
		    verdict)))
		return true;
	return request_refuse(r, verdict->hint, "%s", verdict->text);
}

json_t *
upgrade_describe_plan(const struct request *r, const struct upgrade_plan *plan)
{
	const struct state *state = &r->local->state;
	const struct member *kept = state_member(state, plan->keep_id);
	json_t *upgraded = json_array(), *copied = json_array();
	bool has_poolers = false;

	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];
		const struct hearing *hearing = view_of(&r->coordinator->view,
		    member->id);

		has_poolers |= hearing != NULL && hearing->report.has_poolers;
		if (member->has_data && member != kept)
			json_array_append_new(upgrade_takes_part(member) ?
				upgraded :
				copied,
			    json_string(member->name));
	}
	return json_pack("{s:s,s:s,s:i,s:o,s:o,s:s?,s:b,s:b,s:b,s:b}",
	    "cluster", state->cluster, "primary",
	    state_name(state_reign(state)->primary_id, state), "major",
	    (int)state->pg_major, "upgraded", upgraded, "copied", copied,
	    "kept", kept != NULL ? kept->name : NULL, "kept_is_needed",
	    kept != NULL && !upgrade_can_spare(state, kept), "has_poolers",
	    has_poolers, "has_backup", upgrade_has_backup(state), "own_archive",
	    state->settings.archive_command[0] != '\0' &&
		!repository_is_set(state, 0));
}
