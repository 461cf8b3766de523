/*
 * admit_rule.c - admits machines that know the join secret, and has them cloned.
 *
 * No machine may take the place of a member that still runs.  Only the operator
 * may let one replace a member that could have the last copy of a commit.
 */
#include "core/admit_rule.h"

#include <stdlib.h>
#include <string.h>

#include "core/forecast_change.h"
#include "core/mutant.h"
#include "core/shorten.h"
#include "core/sites.h"
#include "decide_internal.h"

#define RENAME_HINT "If this is another machine, set \"node\" to a new name."
#define STATUS_HINT "Run failoverctl status on a member to see what to do."

enum join_secret_status
admit_judge_secret(const struct state *state, const char *hash)
{
	enum join_secret_status status = JOIN_SECRET_FIRST;
	struct section_row row;
	bool is_known = false;
	size_t at = 0;

	while (section_next(&state->sections, SECTION_JOIN_SECRETS, &at,
	    &row)) {
		const bool is_same = strcmp(row.key, hash) == 0;

		is_known = is_known || is_same;
		status = is_known ? JOIN_SECRET_REVOKED : JOIN_SECRET_UNKNOWN;
		if (is_same && strcmp(row.value, JOIN_SECRET_VALID) == 0)
			status = JOIN_SECRET_CURRENT;
	}
	return status;
}

/* Returns true.  With a command, the hint follows "Run failoverctl COMMAND NAME". */
__attribute__((format(printf, 4, 5))) static bool
object(struct admit_ruling *ruling, const char *hint, const char *command,
    const char *format, ...)
{
	SHORTEN_ARGUMENTS(ruling->text, sizeof(ruling->text), format);
	if (command == NULL)
		shorten_copy(ruling->hint, sizeof(ruling->hint), hint);
	else
		shorten_format(ruling->hint, sizeof(ruling->hint),
		    "Run failoverctl %s %s %s", command,
		    ruling->command.u.member.name, hint);
	return true;
}

/* A machine whose file names no site keeps that of its predecessor. */
static bool
changes_site(const struct member *old, const struct member *new)
{
	return old != NULL && new->site[0] != '\0' &&
	    !site_has(new->site, old) && !RULE_OFF("machine-names-site");
}

static bool
is_refused(const struct state *state, const struct applicant *applicant,
    const struct member *old, struct admit_ruling *ruling)
{
	const struct member *new = &ruling->command.u.member;
	char errmsg[ERRMSG_MAX];

	if (old != NULL ? old->leaving : state_was_removed(state, new->name))
		return object(ruling,
		    "on a member. This machine then joins without the token.",
		    "invite", "%s was removed from the cluster", new->name);
	if (new->has_data && !applicant->is_empty && !new->unverified)
		return object(ruling,
		    "Move the directory's contents away, or set "
		    "postgresql.data_dir to another directory.",
		    NULL, "the data directory holds %s, and is left alone",
		    applicant->system_identifier != 0 ?
			"another database system" :
			"files that are not a complete database");
	if (new->has_data &&
	    (state->watch.on || (old != NULL && old->phase == MEMBER_WATCHED)))
		return object(ruling, "See failoverctl adopt.", NULL,
		    "%s is only observed, so failoverd makes no changes to it",
		    state->watch.on ? "the cluster" : new->name);
	if (old != NULL && old->kept)
		return object(ruling,
		    "If its data is lost, run failoverctl "
		    "upgrade --finish on a member.",
		    NULL, "%s is kept for the rollback of an upgrade",
		    new->name);
	if (old != NULL && old->has_data != new->has_data)
		return object(ruling,
		    "Only a witness has no \"postgresql\" "
		    "group in failoverd.conf. " RENAME_HINT,
		    NULL, "member %s is a %s, but this machine is not",
		    new->name, old->has_data ? "data node" : "witness");
	if (changes_site(old, new) &&
	    sites_check_move(state, old, new->site, errmsg) != 0)
		return object(ruling,
		    "Start the machine in another site, or run failoverctl "
		    "config set sync_site=any on a member.",
		    NULL, "%s cannot move from site %s to %s: %s", new->name,
		    old->site, new->site, errmsg);
	if (old == NULL && state->member_count == MEMBERS_MAX)
		return object(ruling, "Remove a member first.", NULL,
		    "a cluster can have at most %d members", MEMBERS_MAX);
	return old == NULL && new->site[0] == '\0' && sites_in_effect(state) &&
	    object(ruling, "Set \"site\" in failoverd.conf.", NULL,
		"every member has a site, so %s needs one too", new->name);
}

static const struct job *
clone_named(const struct state *state, const char *name)
{
	for (uint32_t i = 0; i < state->job_count; i++)
		if (state->jobs[i].kind == JOB_CLONE &&
		    state->jobs[i].status == JOB_RUNNING &&
		    strcmp(state->jobs[i].name, name) == 0)
			return &state->jobs[i];
	return NULL;
}

/* A new coordinator knows nothing of the time before, and a new member is yet to call. */
static bool
is_silent(const struct facts *f, const struct member *member)
{
	const struct hearing *hearing = view_of(f->in->view, member->id);

	if (member->id == f->reign->primary_id && f->phase == REIGN_OPEN &&
	    !f->evidence.majority_silent)
		return false;
	return monotime_diff_ms(f->in->now,
		   hearing != NULL ? hearing->at : f->in->leader_since) >=
	    ADMIT_SILENCE_MS &&
	    (hearing != NULL || member->admitted_us == 0 ||
		llabs(f->in->time_us - member->admitted_us) / 1000 >=
		    ADMIT_SILENCE_MS);
}

/* No rule asks for a majority, because the entry is not committed without one. */
static bool
must_wait(const struct facts *f, const struct applicant *applicant,
    const struct member *old, struct admit_ruling *ruling)
{
	const struct member *new = &ruling->command.u.member;
	const struct job *job = clone_named(f->state, new->name);

	if (job == NULL ||
	    (old != NULL && old->admitted_us != 0 &&
		job->step != JOB_STEP_UNDO))
		job = state_replacing_job(f->state);
	if (job != NULL)
		return object(ruling, "Run failoverctl jobs on a member.", NULL,
		    "job %u (%s) must end first", job->id, job_kind_name(job));
	if (old != NULL && old->maintenance_us != 0)
		return object(ruling, "off on a member to have it replaced.",
		    "maintenance", "member %s is in maintenance", new->name);
	if (old != NULL && (applicant->name_is_linked || !is_silent(f, old)) &&
	    !RULE_OFF("replaced-is-silent"))
		return object(ruling, RENAME_HINT, NULL,
		    "member %s at %s is replaced only after it has been silent "
		    "for %d s",
		    new->name, old->address, ADMIT_SILENCE_MS / 1000);
	/* That member may be a primary by force-quorum, and needs its key to say so. */
	if (old != NULL && f->in->site_waits &&
	    !site_has(old->site, state_member(f->state, f->in->self)) &&
	    !RULE_OFF("awaited-not-replaced"))
		return object(ruling, STATUS_HINT, NULL,
		    "the cluster is waiting for site %s, which may have taken "
		    "over",
		    old->site);
	return !new->unverified && !RULE_OFF("replaced-with-primary") &&
	    ((f->phase != REIGN_OPEN && f->phase != REIGN_WATCHED) ||
		!decide_primary_can_be_copied(f)) &&
	    object(ruling, STATUS_HINT, NULL,
		"the cluster has no working primary");
}

void
admit_force(const struct state *state, const char *name, int64_t until_us,
    struct section_row *row)
{
	const struct member *old = state_member_named(state, name);

	*row = (struct section_row){ .tag = SECTION_FORCED_NAMES,
		.until_us = until_us };
	shorten_format(row->key, sizeof(row->key), "%s %u", name,
	    old != NULL ? old->id : 0);
}

/* Asks the forecast that judges the operator's commands. */
static bool
does_harm(const struct facts *f, const struct member *old,
    const struct command *command, struct admit_ruling *ruling)
{
	struct consequence consequence = { HARM_NO_PRIMARY, false, "" };
	struct section_row wanted, row;

	admit_force(f->state, ruling->command.u.member.name, 0, &wanted);
	(void)section_find(&f->state->sections, wanted.tag, wanted.key, &row);
	if (row.until_us > f->in->time_us || RULE_OFF("admission-forecast"))
		return false;
	/* The forecast expects no node to return, but a primary may. */
	if (old != NULL && old->id == f->reign->primary_id)
		shorten_format(consequence.text, sizeof(consequence.text),
		    "no node has taken over from the primary %s, which may "
		    "have the last copy of acknowledged commits",
		    old->name);
	else
		forecast_change(f->in, &(struct change){ .command = command },
		    &consequence);
	ruling->needs_force = consequence.harm != HARM_NONE;
	return ruling->needs_force &&
	    object(ruling,
		"--force on a member to admit this machine regardless. Any "
		"earlier machine of that name is then shut out.",
		"invite", "%s", consequence.text);
}

/* The site changes first, so that the machine never counts for the wrong one. */
static bool
may_change_site(const struct facts *f, const struct member *old,
    struct admit_ruling *ruling)
{
	const struct member *new = &ruling->command.u.member;
	struct decision move = { 0 };

	decide_command(f, &move, CMD_MEMBER_SITE,
	    "site of %s is now %s, as the file of its replacement says",
	    new->name, new->site);
	move.command.u.site.id = old->id;
	memcpy(move.command.u.site.name, new->site, sizeof(new->site));
	if (does_harm(f, old, &move.command, ruling))
		return false;
	ruling->command = move.command;
	return true;
}

enum admit_verdict
admit_judge(const struct decide_input *in, const struct applicant *applicant,
    struct admit_ruling *ruling)
{
	const struct state *state = in->state;
	const struct member *old = state_member_named(state,
	    applicant->member.name);
	struct command *command = &ruling->command;
	struct member *new = &command->u.member;
	enum admit_verdict verdict = old != NULL ? ADMIT_REPLACE : ADMIT_ADD;
	struct facts f;

	*ruling = (struct admit_ruling){ .command = { .type = CMD_MEMBER_ADMIT,
					     .based_on = state->version,
					     .time_us = in->time_us,
					     .u.member = applicant->member } };
	new->id = old != NULL ? old->id : 0;
	new->renewed_for = applicant->agent_start;
	/* Machines from one image share the identifier of its unused cluster. */
	new->unverified = new->has_data && !applicant->is_empty &&
	    applicant->system_identifier == state->system_identifier;
	if (is_refused(state, applicant, old, ruling))
		return ADMIT_REFUSE;
	decide_gather_facts(in, &f);
	if (must_wait(&f, applicant, old, ruling) ||
	    does_harm(&f, old, command, ruling))
		return ADMIT_WAIT;
	shorten_format(command->why, sizeof(command->why), "%s was %s %s at %s",
	    new->name, old != NULL ? "replaced by" : "added:",
	    new->unverified ? "a machine with data but no state" :
			      "an empty machine",
	    new->address);
	if (new->unverified)
		verdict = ADMIT_WITH_DATA;
	if (changes_site(old, new) && !may_change_site(&f, old, ruling))
		return ADMIT_WAIT;
	return verdict;
}

bool
decide_first_clone(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];
		struct job job;

		if (member->admitted_us == 0 || member->phase >= MEMBER_READY ||
		    !decide_is_fresh(f, member->id) ||
		    !decide_reclone_is_due(f, member))
			continue;
		/* As with a token, nothing is done over SSH. */
		job = (struct job){ .kind = JOB_CLONE,
			.step = JOB_STEP_JOIN,
			.member_id = member->id,
			.witness = !member->has_data,
			.text = "sending the cluster's secrets to the new node",
			.args = "{\"token\":true}" };
		memcpy(job.name, member->name, sizeof(job.name));
		if (!state_may_start_job(f->state, &job))
			continue;
		decide_command(f, d, CMD_JOB_START, "%s is joining the cluster",
		    member->name);
		trace_add(trace, "-> %s", d->command.why);
		d->command.u.job = job;
		return true;
	}
	return false;
}
