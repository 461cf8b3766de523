/*
 * admission.c - makes a new host a member and issues its certificate.
 *
 * This code must never hand out a certificate before the key is committed as
 * the key of that member.
 */
#include "clone/admission.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "clone/clone_job.h"
#include "lib/allocate.h"
#include "lib/json_text.h"
#include "net/token.h"

struct admission {
	const struct certificate *signer;
	struct member member;
	char cert[PEM_MAX];
	uint8_t token_hash[KEY_HASH_LEN];
	admission_done_fn *done;
	void *arg;
};

static void
end(struct admission *a, enum admission_result result, const char *text)
{
	a->done(a->arg, result, text);
	free(a);
}

/*
 * Decides the result from the committed state, no matter which coordinator
 * proposed the new member.
 */
static void
member_added(void *arg, enum proposal_result result, const char *why)
{
	struct admission *a = arg;
	const struct state *state = &a->signer->local->state;
	const struct member *known = state_member_named(state, a->member.name);

	(void)result;
	if (known == NULL)
		end(a,
		    state->member_count == MEMBERS_MAX ? ADMISSION_REFUSED :
							 ADMISSION_UNKNOWN,
		    why);
	else if (memcmp(known->key_hash, a->member.key_hash, KEY_HASH_LEN) != 0)
		end(a, ADMISSION_REFUSED,
		    "a member with that name already exists and has a "
		    "different key");
	else
		end(a, ADMISSION_GRANTED, a->cert);
}

static void
add_member(struct admission *a)
{
	struct local *local = a->signer->local;
	struct command command = { .type = CMD_MEMBER_ADD,
		.time_us = local_wall_us(local) };

	/* An earlier attempt has already added the member. */
	if (state_member_named(&local->state, a->member.name) != NULL) {
		member_added(a, false, "");
		return;
	}
	command.u.member = a->member;
	snprintf(command.why, sizeof(command.why), "%s was added as a member",
	    a->member.name);
	raftio_propose(local->raftio, &command, member_added, a);
}

/*
 * If the member is never added, its clone job needs no cleanup here, because
 * clones.c ends such a job.
 */
static void
job_begun(void *arg, enum proposal_result result, const char *why)
{
	struct admission *a = arg;
	const struct local *local = a->signer->local;

	if (result != PROPOSAL_APPLIED)
		end(a, ADMISSION_REFUSED, why);
	else if (state_invitation(&local->state, a->member.name, a->token_hash,
		     local_wall_us(local)) == NULL)
		end(a, ADMISSION_REFUSED, "the join token has expired");
	else
		add_member(a);
}

static void
begin_job(struct admission *a, const struct job *job)
{
	struct local *local = a->signer->local;
	struct command command = { .type = CMD_JOB_START,
		.time_us = local_wall_us(local) };

	command.u.job = *job;
	snprintf(command.why, sizeof(command.why),
	    "%s is joining the cluster "
	    "with a join token",
	    job->name);
	raftio_propose(local->raftio, &command, job_begun, a);
}

static int
take_address(const json_t *request, const char *key,
    char address[ADDRESS_MAX_LEN + 1], char *errmsg)
{
	const char *text = json_text(request, key);
	char host[ADDRESS_MAX_LEN + 1], port[16];

	snprintf(address, ADDRESS_MAX_LEN + 1, "%s", text);
	return conf_split_address(text, "1", host, sizeof(host), port,
	    sizeof(port), errmsg);
}

int
admission_sign(const struct certificate *signer, const json_t *request,
    struct member *member, char cert[PEM_MAX], char *errmsg)
{
	if (take_address(request, "advertise", member->address, errmsg) != 0 ||
	    (member->has_data &&
		take_address(request, "pg_advertise", member->pg_address,
		    errmsg) != 0))
		return -1;
	return certificate_sign(signer, member->name, json_text(request, "csr"),
	    cert, member->key_hash, errmsg);
}

void
admission_ask(const struct certificate *signer, const struct job *job,
    const json_t *request, admission_done_fn *done, void *arg)
{
	json_auto_t *args = json_loads(job->args, 0, NULL);
	struct admission *a = allocate(sizeof(*a));
	char errmsg[ERRMSG_MAX];

	*a = (struct admission){ .signer = signer,
		.done = done,
		.arg = arg,
		.member.has_data = !job->witness };
	memcpy(a->member.name, job->name, sizeof(a->member.name));
	snprintf(a->member.site, sizeof(a->member.site), "%s",
	    clone_job_read(args).site);
	token_hash(json_text(request, "secret"), a->token_hash);
	if (admission_sign(signer, request, &a->member, a->cert, errmsg) != 0)
		end(a, ADMISSION_REFUSED, errmsg);
	else if (job->id == 0)
		begin_job(a, job);
	else
		add_member(a);
}
