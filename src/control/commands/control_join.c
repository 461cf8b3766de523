/*
 * control_join.c - new members by a token, where SSH between hosts is
 * forbidden.
 *
 * The agreed state knows an invitation by the hash of the token's secret;
 * whoever proves it to an agent may ask for this and nothing else (joining.h).
 *  From the certificate on it is a member like any other, and
 * its copy a job like any other.
 */
#include <stdio.h>
#include <string.h>

#include "control_sites.h"
#include "core/admit_rule.h"
#include "core/shorten.h"
#include "clone/admission.h"
#include "clone/clone_facts.h"
#include "clone/clones.h"
#include "lib/path.h"
#include "net/tls.h"
#include "net/token.h"

/* ---- invite ---- */

static bool
is_taken(const struct state *state, const char *name)
{
	unsigned i;

	for (i = 0; i < INVITATIONS_MAX; i++)
		if (strcmp(state->invitations[i].name, name) == 0)
			return true;
	return state_member_named(state, name) != NULL;
}

/* "n4" where there are n1, n2 and n3. */
static void
free_name(const struct local *local, char name[NAME_MAX_LEN + 1])
{
	const char *own = local->conf.node;
	int len = (int)strcspn(own, "0123456789"), number = 1;

	do
		snprintf(name, NAME_MAX_LEN + 1, "%.*s%d", len < 24 ? len :
		    24, own, number++);
	while (is_taken(&local->state, name));
}

/* The coordinator first: it is the one that answers. */
static void
add_addresses(const struct local *local, struct token *token)
{
	const struct state *state = &local->state;
	uint32_t i;

	snprintf(token->addresses[token->address_count++],
	    sizeof(token->addresses[0]), "%s", local->conf.advertise);
	for (i = 0; i < state->member_count &&
	    token->address_count < TOKEN_ADDRESSES_MAX; i++)
		if (state->members[i].id != local_self(local))
			snprintf(token->addresses[token->address_count++],
			    sizeof(token->addresses[0]), "%s",
			    state->members[i].address);
}

static void
invited(struct request *r)
{
	const struct token *token = r->memory;
	char text[TOKEN_TEXT_MAX];

	if (token_format(token, text) != 0)
		request_refuse(r, NULL,
		    "the members' addresses are too long to fit into a join "
		    "token");
	else
		request_result(r, EXIT_DONE, PATH_FORMAT("%s can use this "
		    "token once, within an hour", token->node), NULL,
		    json_pack("{s:s,s:s,s:b}", "token", text, "node",
			token->node, "witness", token->witness));
	explicit_bzero(text, sizeof(text));
}

static int
fill_token(struct request *r, struct token *token, char *errmsg)
{
	if (request_text_arg(r, "name")[0] == '\0')
		free_name(r->local, token->node);
	else
		snprintf(token->node, sizeof(token->node), "%s",
		    request_text_arg(r, "name"));
	memcpy(
	    token->cluster, r->local->conf.cluster, sizeof(token->cluster));
	token->witness = request_flag_arg(r, "witness");
	token->until_s = clock_wall_us() / 1000000 + TOKEN_LIFE_S;
	add_addresses(r->local, token);
	return tls_random_secret(token->secret, errmsg);
}

static void
forced(struct request *r)
{
	request_done(r, NULL, "%s", r->proposal.command.why);
}

/* No token is made, because the machine has the join secret. */
static void
force_admission(struct request *r, const char *name)
{
	const struct state *state = &r->local->state;
	struct command command;

	request_new_command(&command, CMD_SECTION);
	admit_force(state, name,
	    clock_wall_us() + TOKEN_LIFE_S * INT64_C(1000000), &command.u.row);
	shorten_format(command.why, sizeof(command.why),
	    "for an hour, a machine with the join secret may join as %s "
	    "regardless of the forecast",
	    name);
	if (admit_judge_secret(state, "") == JOIN_SECRET_FIRST)
		request_refuse(r, "Omit --force.",
		    "--force is for machines with a join secret, but the "
		    "cluster has none");
	else if (state_was_removed(state, name))
		request_refuse(r, "Invite it without --force first.",
		    "%s was removed from the cluster", name);
	else if (request_checks_name(r, name))
		request_propose(r, &command, forced);
}

void
control_invite(struct request *r)
{
	const char *name = request_text_arg(r, "name");
	struct token *token;
	struct command command;
	char errmsg[ERRMSG_MAX];

	if (request_flag_arg(r, "force")) {
		force_admission(r, name);
		return;
	}
	request_new_command(&command, CMD_INVITE);
	if ((name[0] != '\0' && !request_checks_name(r, name)) ||
	    !request_new_site(r, command.u.invitation.site))
		return;
	token = request_memory(r, sizeof(*token));
	if (fill_token(r, token, errmsg) != 0) {
		request_refuse(r, NULL, "%s", errmsg);
		return;
	}
	token_hash(token->secret, command.u.invitation.key_hash);
	memcpy(command.u.invitation.name, token->node,
	    sizeof(command.u.invitation.name));
	command.u.invitation.until_us = token->until_s * 1000000;
	command.u.invitation.witness = token->witness;
	snprintf(command.why, sizeof(command.why),
	    "the operator created a "
	    "join token for %s",
	    token->node);
	request_propose(r, &command, invited);
}

/* ---- join ---- */

/* What the new host is compared with before anything is put there. */
static void
tell_facts(void *arg, const json_t *facts)
{
	struct request *r = arg;
	char errmsg[ERRMSG_MAX] = "";
	json_t *data;

	if (request_release(r))
		return;
	data = clone_describe(r->local, r->memory, facts, errmsg);
	request_result(r, data != NULL ? EXIT_DONE : EXIT_REFUSED, errmsg, NULL,
	    data);
}

static void
admitted(void *arg, enum admission_result result, const char *text)
{
	struct request *r = arg;

	if (request_release(r))
		return;
	if (result == ADMISSION_GRANTED)
		request_data(r, json_pack("{s:s}", "cert", text));
	else
		request_refuse(r, NULL, "%s", text);
}

/* The host asks twice: for the facts by which it checks itself, and with its key. */
void
control_join(struct request *r)
{
	const struct clone_job asked = clone_job_read(r->args);
	const struct invitation *invitation;
	uint8_t hash[KEY_HASH_LEN];
	struct job *job = request_memory(r, sizeof(*job));

	token_hash(request_text_arg(r, "secret"), hash);
	invitation = state_invitation(&r->local->state,
	    request_text_arg(r, "node"), hash, clock_wall_us());
	if (invitation == NULL) {
		request_refuse(r, "Run failoverctl invite on a member.",
		    TOKEN_UNKNOWN);
		return;
	}
	*job = (struct job){ .step = JOB_STEP_JOIN,
	    .witness = invitation->witness, .text = "certificate signed, "
	    "waiting for the new node's agent to connect" };
	memcpy(job->name, invitation->name, sizeof(job->name));
	json_object_set_new(r->args, "site", json_string(invitation->site));
	if (!request_plans_clone(r, (struct clone_job){ .has_token = true,
	    .copy = asked.copy, .replace = asked.replace, .adopt = asked.adopt,
	    .observe = asked.observe }, job))
		return;
	r->pending++;
	if (json_object_get(r->args, "csr") != NULL)
		admission_ask(&r->membership->certificate, job, r->args,
		    admitted, r);
	else if (job->witness)
		tell_facts(r, NULL);
	else
		clone_facts_ask(r->server, &r->membership->asker,
		    tell_facts, r);
}
