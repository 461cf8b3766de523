/*
 * admission_test.c - tests that no certificate is issued before its key is
 * committed.
 *
 * The test mocks the CA and the Raft log.  The key of a
 * request is its first letter, and a proposal stays pending until the test
 * completes it.
 */
#include "clone/admission.h"

#include <string.h>

#include "net/token.h"
#include "tap.h"

static struct local local;
static const struct certificate signer = { .local = &local };

static struct command proposed;
static raftio_done_fn *proposal_done;
static void *proposal_arg;

static int answers;
static enum admission_result result;
static char text[PEM_MAX];

int
certificate_sign(const struct certificate *own, const char *name,
    const char *csr, char cert[PEM_MAX], uint8_t key_hash[KEY_HASH_LEN],
    char *errmsg)
{
	(void)own;
	snprintf(errmsg, ERRMSG_MAX, "no request");
	snprintf(cert, PEM_MAX, "%s of %s", csr, name);
	memset(key_hash, csr[0], KEY_HASH_LEN);
	return csr[0] != '\0' ? 0 : -1;
}

void
raftio_propose(struct raftio *raftio, const struct command *command,
    raftio_done_fn *done, void *arg)
{
	(void)raftio;
	proposed = *command;
	proposal_done = done;
	proposal_arg = arg;
}

static void
invite(const char *secret)
{
	local.state.invitations[0] = (struct invitation){ .name = "n2",
		.until_us = 2 };
	token_hash(secret, local.state.invitations[0].key_hash);
}

int64_t
local_wall_us(const struct local *of)
{
	(void)of;
	return 1;
}

static void
answered(void *arg, enum admission_result how, const char *said)
{
	(void)arg;
	answers++;
	result = how;
	snprintf(text, sizeof(text), "%s", said);
}

static void
ask(uint32_t job_id, const char *csr, const char *address)
{
	const struct job job = { .id = job_id, .name = "n2" };
	json_t *request = json_pack("{s:s,s:s,s:s,s:s}", "secret", "word",
	    "csr", csr, "advertise", address, "pg_advertise", "n2:5432");

	answers = 0;
	proposal_done = NULL;
	admission_ask(&signer, &job, request, answered, NULL);
	json_decref(request);
}

static void
conclude(bool effect)
{
	raftio_done_fn *done = proposal_done;

	proposal_done = NULL;
	if (effect && proposed.type == CMD_MEMBER_ADD)
		local.state.members[local.state.member_count++] =
		    proposed.u.member;
	if (done != NULL)
		done(proposal_arg, effect ? PROPOSAL_APPLIED : PROPOSAL_UNKNOWN,
		    "outcome unknown");
}

static bool
waits_for(uint8_t type)
{
	return answers == 0 && proposal_done != NULL && proposed.type == type;
}

static bool
ended(enum admission_result how)
{
	return answers == 1 && result == how && proposal_done == NULL;
}

static void
test_job(void)
{
	ask(7, "", "n2:7432");
	ok(ended(ADMISSION_REFUSED), "nothing is proposed without a request");
	ask(7, "A", "n2:port");
	ok(ended(ADMISSION_REFUSED), "nor for what is no address");
	ask(7, "A", "n2:7432");
	ok(waits_for(CMD_MEMBER_ADD), "the member is agreed first");
	conclude(false);
	ok(ended(ADMISSION_UNKNOWN), "an unknown outcome is no refusal");
	ask(7, "A", "n2:7432");
	conclude(true);
	ok(ended(ADMISSION_GRANTED), "a member is admitted");
	is_text(text, "A of n2", "with its certificate");
	is_text(local.state.members[0].address, "n2:7432", "and its address");
	ask(7, "A", "n2:7432");
	ok(ended(ADMISSION_GRANTED), "the same key gets one again");
	ask(7, "B", "n2:7432");
	ok(ended(ADMISSION_REFUSED), "another key gets none");
}

static void
test_token(void)
{
	local.state.member_count = 0;
	invite("word");
	ask(0, "A", "n2:7432");
	ok(waits_for(CMD_JOB_START), "with a token, the job is begun first");
	conclude(false);
	ok(ended(ADMISSION_REFUSED), "no member without it");
	ask(0, "A", "n2:7432");
	invite("another");
	conclude(true);
	ok(ended(ADMISSION_REFUSED), "nor when the token was replaced since");
	invite("word");
	ask(0, "A", "n2:7432");
	conclude(true);
	ok(waits_for(CMD_MEMBER_ADD), "else the member follows");
	conclude(true);
	ok(ended(ADMISSION_GRANTED), "and is admitted");
}

int
main(void)
{
	test_job();
	test_token();
	return done_testing();
}
