/*
 * database_commands.c - builds the verdict on a command that replaces the database.
 */
#include "database_internal.h"

#include <string.h>

#include "core/shorten.h"

bool
verdict_refuse(struct database_verdict *verdict, const char *hint,
    const char *format, ...)
{
	SHORTEN_ARGUMENTS(verdict->text, sizeof(verdict->text), format);
	shorten_copy(verdict->hint, sizeof(verdict->hint), hint);
	return false;
}

struct command *
verdict_command(const struct decide_input *in, struct database_verdict *verdict,
    uint8_t type, const char *format, ...)
{
	struct command *command = &verdict->command;

	memset(command, 0, sizeof(*command));
	command->type = type;
	command->based_on = type == CMD_JOB_START ? 0 : in->state->version;
	command->time_us = in->time_us;
	SHORTEN_ARGUMENTS(command->why, sizeof(command->why), format);
	return command;
}

void
verdict_job(struct database_verdict *verdict, enum job_kind kind,
    uint32_t member_id)
{
	struct job *job = &verdict->command.u.job;

	job->kind = (uint8_t)kind;
	job->step = JOB_STEP_PREPARE;
	job->member_id = member_id;
	shorten_copy(job->text, sizeof(job->text), verdict->command.why);
}

bool
verdict_needs_agent(const struct decide_input *in, const struct member *member,
    struct database_verdict *verdict)
{
	return liveness_is_reporting(in->state, in->view, member->id,
		   in->now) ||
	    verdict_refuse(verdict, "Run failoverctl status.",
		"the agent of %s is not reporting", member->name);
}

bool
verdict_needs_candidate(const struct member *member,
    struct database_verdict *verdict)
{
	const struct {
		bool holds;
		const char *why, *command, *argument;
	} rows[] = {
		{ member->maintenance_us != 0, "in maintenance", "maintenance",
		    "off" },
		{ member->no_failover, "tagged no_failover", "set",
		    "no_failover=off" },
		{ member->apply_delay_ms != 0, "tagged apply_delay", "set",
		    "apply_delay=0" },
	};
	char hint[TEXT_MAX_LEN + 1];

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		if (!rows[i].holds)
			continue;
		shorten_format(hint, sizeof(hint),
		    "Run failoverctl %s %s %s, and then this command again.",
		    rows[i].command, member->name, rows[i].argument);
		return verdict_refuse(verdict, hint,
		    "%s may not become primary, because it is %s", member->name,
		    rows[i].why);
	}
	return true;
}

/* A copy is known only to be of this version or of the previous one. */
bool
verdict_needs_no_copy(const struct state *state,
    struct database_verdict *verdict)
{
	return state->restore.step == RESTORE_NONE ||
	    state->restore.step == RESTORE_TAKEN ||
	    verdict_refuse(verdict,
		"Run failoverctl restore --cancel, and then this command "
		"again.",
		"there is a restored copy on %s",
		state_name(state->restore.member_id, state));
}
