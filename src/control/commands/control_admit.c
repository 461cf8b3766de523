/*
 * control_admit.c - the requests "admit" and "rotate join-secret".
 *
 * A certificate must never be handed out before its key is committed as a member's.
 */
#include <stdlib.h>
#include <string.h>

#include "../control_internal.h"
#include "clone/admission.h"
#include "clone/clone_facts.h"
#include "clone/clones.h"
#include "core/admit_rule.h"
#include "core/shorten.h"
#include "core/sites.h"
#include "lib/secret.h"
#include "membership/links.h"

#define NEW_SECRET_HINT                                                        \
	"Put a new secret into join_secret_file on every machine, and run "    \
	"failoverctl rotate join-secret."

/* ---- the secret ---- */

static enum join_secret_status
secret_status(const struct request *r)
{
	return admit_judge_secret(&r->local->state,
	    request_text_arg(r, "hash"));
}

/* Any new row revokes all earlier secrets. */
static void
propose_secret(struct request *r, bool is_valid, request_fn *then)
{
	struct command command;
	struct section_row *row = &command.u.row;

	request_new_command(&command, CMD_SECTION);
	row->tag = SECTION_JOIN_SECRETS;
	shorten_copy(row->key, sizeof(row->key),
	    is_valid ? request_text_arg(r, "hash") : "");
	shorten_copy(row->value, sizeof(row->value),
	    is_valid ? JOIN_SECRET_VALID : "none");
	shorten_copy(command.why, sizeof(command.why),
	    is_valid ?
		"a new join secret is in effect, and no other is accepted" :
		"the join secret is revoked, and no machine can join by "
		"itself");
	if (certificate_is_external(r->local->conf.state_dir))
		request_refuse(r,
		    "Remove join_secret_file, and add nodes with "
		    "failoverctl clone-standby or invite.",
		    "a join secret cannot be used with an external CA");
	else
		request_propose(r, &command, then);
}

/* If this returns false, the request is refused or will be run again. */
static bool
accepts_secret(struct request *r)
{
	const enum join_secret_status status = secret_status(r);

	if (status == JOIN_SECRET_FIRST)
		propose_secret(r, true, request_run);
	else if (status == JOIN_SECRET_REVOKED)
		request_refuse(r, NEW_SECRET_HINT,
		    "this join secret has been revoked");
	else if (status == JOIN_SECRET_UNKNOWN)
		request_refuse(r,
		    "Run failoverctl rotate join-secret on a member "
		    "that has the new secret.",
		    "this join secret is not in effect yet");
	return status == JOIN_SECRET_CURRENT;
}

struct secret_reading {
	struct conf conf;
	int result;
	char secret[SECRET_TEXT_MAX], errmsg[ERRMSG_MAX];
};

static void
read_secret(void *memory)
{
	struct secret_reading *reading = memory;

	reading->result = conf_join_secret(&reading->conf, reading->secret,
	    reading->errmsg);
}

static void
secret_was_read(struct request *r)
{
	const struct secret_reading *reading = r->memory;

	if (reading->result != 0) {
		request_refuse(r, NULL, "%s", reading->errmsg);
		return;
	}
	json_object_set_new(r->args, "hash", joining_hash(reading->secret));
	if (request_flag_arg(r, "if_first") &&
	    secret_status(r) == JOIN_SECRET_CURRENT)
		request_data(r, NULL);
	else
		request_run(r);
}

static void
rotated(struct request *r)
{
	r->membership->joining.problem[0] = '\0';
	request_done(r, NULL, "%s", r->proposal.command.why);
}

bool
control_reads_join_secret(const struct request *r)
{
	return strcmp(request_text_arg(r, "what"), "join-secret") == 0 &&
	    json_object_get(r->args, "hash") == NULL &&
	    !request_flag_arg(r, "revoke");
}

void
control_rotate_join_secret(struct request *r)
{
	struct secret_reading *reading;

	if (request_text_arg(r, "node")[0] != '\0')
		request_refuse(r, "Omit the node name.",
		    "the join secret is the same on every node");
	else if (request_flag_arg(r, "revoke"))
		propose_secret(r, false, rotated);
	else if (control_reads_join_secret(r) &&
	    !r->local->conf.has_join_secret)
		request_refuse(r,
		    "Set join_secret_file in failoverd.conf, and "
		    "run failoverctl agent-restart.",
		    "this node has no join secret");
	else if (control_reads_join_secret(r)) {
		reading = request_memory(r, sizeof(*reading));
		reading->conf = r->local->conf;
		request_in_worker(r, WORKERS_CONFIG, read_secret,
		    secret_was_read);
	} else if (request_flag_arg(r, "if_first") ||
	    secret_status(r) == JOIN_SECRET_REVOKED) {
		if (accepts_secret(r))
			request_data(r, NULL);
	} else if (secret_status(r) == JOIN_SECRET_CURRENT)
		request_refuse(r,
		    NEW_SECRET_HINT
		    " To accept no secret at all, add --revoke.",
		    "the join secret of this node is already in effect, so "
		    "nothing was changed");
	else
		propose_secret(r, true, rotated);
}

/* ---- the machine ---- */

static void
tell_facts(void *arg, const json_t *facts)
{
	struct request *r = arg;
	struct job job = { .witness = request_flag_arg(r, "witness") };
	const bool has_data = request_flag_arg(r, "with_data");
	char errmsg[ERRMSG_MAX] =
	    "the primary has not yet said what its database needs";
	json_t *data = NULL;

	if (request_release(r))
		return;
	if (facts != NULL || job.witness || has_data)
		data = clone_describe(r->local, &job, facts, errmsg);
	json_object_set_new(json_object_get(data, "facts"), "with_data",
	    json_boolean(has_data));
	request_result(r, data != NULL ? EXIT_DONE : EXIT_REFUSED,
	    data != NULL ? "" : errmsg, NULL, data);
}

static void
admitted(struct request *r)
{
	request_data(r, json_pack("{s:s}", "cert", (const char *)r->memory));
}

/* Leaves the certificate in r->memory, or returns false after refusing the request. */
static bool
read_applicant(struct request *r, struct applicant *applicant)
{
	const char *name = request_text_arg(r, "node");
	struct member *member = &applicant->member;
	char errmsg[ERRMSG_MAX];

	*applicant = (struct applicant){ .member.has_data = !request_flag_arg(r,
					     "witness"),
		.agent_start = (uint64_t)json_number_of(r->args, "agent_start"),
		.is_empty = request_flag_arg(r, "empty"),
		.system_identifier = strtoull(request_text_arg(r,
						  "system_identifier"),
		    NULL, 10),
		.name_is_linked = links_find(r->local, name) != NULL };
	if (strcmp(request_text_arg(r, "cluster"), r->local->state.cluster) !=
	    0)
		return request_refuse(r,
		    "Check \"cluster\" and \"peers\" in failoverd.conf.",
		    "the peers belong to cluster \"%s\"",
		    r->local->state.cluster);
	if (!request_checks_name(r, name))
		return false;
	request_memory(r, PEM_MAX);
	shorten_copy(member->name, sizeof(member->name), name);
	if (site_parse(request_text_arg(r, "site"), member->site, errmsg) !=
		0 ||
	    (json_object_get(r->args, "csr") != NULL &&
		admission_sign(&r->membership->certificate, r->args, member,
		    r->memory, errmsg) != 0))
		return request_refuse(r, NULL, "%s", errmsg);
	return true;
}

static void
note_held_machine(struct request *r, const char *name, const char *why)
{
	struct held_machine *held = &r->membership->joining.held;

	held->asked_at = r->local->now;
	held->version = r->local->state.version;
	shorten_copy(held->name, sizeof(held->name), name);
	shorten_copy(held->why, sizeof(held->why), why);
}

/* The machine asks twice: for the facts by which it checks itself, and with its key. */
void
control_admit(struct request *r)
{
	struct applicant applicant;
	struct admit_ruling ruling;
	struct decide_input in;
	enum admit_verdict verdict;

	if (!read_applicant(r, &applicant) || !accepts_secret(r))
		return;
	coordinator_input(r->coordinator, &in);
	verdict = admit_judge(&in, &applicant, &ruling);
	if (ruling.needs_force)
		note_held_machine(r, applicant.member.name, ruling.text);
	if (verdict == ADMIT_WAIT || verdict == ADMIT_REFUSE)
		request_refuse(r, ruling.hint, "%s", ruling.text);
	else if (json_object_get(r->args, "csr") != NULL)
		request_propose(r, &ruling.command,
		    ruling.command.type == CMD_MEMBER_SITE ? request_run :
							     admitted);
	else {
		json_object_set_new(r->args, "with_data",
		    json_boolean(verdict == ADMIT_WITH_DATA));
		r->pending++;
		if (applicant.member.has_data)
			clone_facts_ask(r->server, &r->membership->asker,
			    tell_facts, r);
		else
			tell_facts(r, NULL);
	}
}
