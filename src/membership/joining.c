/*
 * joining.c - both agents' parts in joining a cluster with the join secret or
 * a token.
 *
 * Only the hash of the join secret may be sent to another agent.
 */
#include "membership/joining.h"

#include <openssl/hmac.h>
#include <stdlib.h>
#include <string.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "lib/allocate.h"
#include "lib/child.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "lib/path.h"
#include "net/control.h"
#include "net/secret_call.h"

#define COMPARE_MS 5000
#define ATTEMPT_MS 300000

json_t *
joining_hash(const char *secret)
{
	static const uint8_t label[] = "failoverd join secret";
	uint8_t hash[32];
	char text[2 * sizeof(hash) + 1];

	if (HMAC(EVP_sha256(), secret, (int)strlen(secret), label,
		sizeof(label) - 1, hash, NULL) == NULL)
		return json_null();
	text_hex(text, hash, sizeof(hash));
	return json_string(text);
}

/* ---- on a member ---- */

static void
compared(void *arg, json_t *line)
{
	struct joining *joining = arg;
	char problem[ERRMSG_MAX] = "";

	joining->is_comparing = false;
	if (json_number_of(line, "exit") == EXIT_REFUSED)
		shorten_format(problem, sizeof(problem), "%s. %s",
		    json_text(line, "text"), json_text(line, "hint"));
	if (problem[0] != '\0' && strcmp(problem, joining->problem) != 0)
		log_warning("join", "%s", problem);
	memcpy(joining->problem, problem, sizeof(problem));
}

void
joining_beat(struct joining *joining)
{
	struct local *local = joining->local;

	/* Nobody knows the secret of a single server, so the user's comes first. */
	if (!local->conf.has_join_secret || conf_is_single(&local->conf) ||
	    joining->is_comparing || local_coordinator(local) == RAFT_NOBODY ||
	    local_is_behind(local) ||
	    monotime_before(local->now, joining->compare_at))
		return;
	joining->is_comparing = true;
	joining->compare_at = monotime_add_ms(local->now, COMPARE_MS);
	node_ask(joining->asker, NULL, "rotate",
	    json_pack("{s:s,s:b}", "what", "join-secret", "if_first", 1),
	    compared, joining);
}

struct relayed_question {
	struct local *local;
	uint64_t id;
};

static void
relay_answer(void *arg, json_t *line)
{
	struct relayed_question *question = arg;
	const char *node = question->local->conf.node;

	if (line != NULL && json_number_of(line, "exit") != EXIT_CANNOT_TELL)
		line = json_incref(line);
	else
		line = json_pack("{s:i,s:s+,s:s++}", "exit", EXIT_CANNOT_TELL,
		    "text", node, " cannot reach a majority of the cluster",
		    "hint", "Run failoverctl status on ", node,
		    ". If the missing members have lost their state for good, "
		    "run "
		    "failoverctl force-quorum on a data node that has kept its "
		    "state.");
	peers_answer(question->local->peers, question->id, line);
	free(question);
}

void
joining_relay(struct joining *joining, uint64_t id, const char *cmd,
    json_t *question)
{
	struct relayed_question *relayed = allocate(sizeof(*relayed));

	*relayed = (struct relayed_question){ joining->local, id };
	node_ask(joining->asker, NULL, cmd, json_incref(question), relay_answer,
	    relayed);
}

const char *
joining_token_key(struct joining *joining, unsigned choice)
{
	const struct invitation *one =
	    &joining->local->state.invitations[choice];

	static_assert(SECRET_CHOICES == INVITATIONS_MAX);
	if (joining->local->peers == NULL ||
	    one->until_us <= local_wall_us(joining->local))
		return NULL;
	text_hex(joining->token_key, one->key_hash, KEY_HASH_LEN);
	return joining->token_key;
}

/* ---- on the machine that joins ---- */

/* The agent's keys may come from its environment, or be defaults that it chose. */
static json_t *
describe_conf(const struct conf *conf)
{
	const char *const keys[][2] = { { "cluster", conf->cluster },
		{ "node", conf->node }, { "site", conf->site },
		{ "listen", conf->listen }, { "advertise", conf->advertise },
		{ "state_dir", conf->state_dir }, { "run_dir", conf->run_dir },
		{ "postgresql.advertise", conf->pg_advertise },
		{ "postgresql.data_dir", conf->data_dir },
		{ "postgresql.config_file", conf->config_file },
		{ "postgresql.bin_dir", conf->bin_dir },
		{ "postgresql.listen_addresses", conf->listen_addresses },
		{ "postgresql.user", conf->pg_user } };
	json_t *object = json_object();

	for (size_t i = 0; i < COUNT_OF(keys); i++)
		if (keys[i][1][0] != '\0' &&
		    (conf->has_postgresql ||
			!text_starts(keys[i][0], "postgresql.")))
			json_object_set_new(object, keys[i][0],
			    json_string(keys[i][1]));
	return object;
}

int
joining_run(const struct conf *conf, uint64_t agent_start,
    const char *provision_program, const char *address, const char *secret,
    char *errmsg, char *hint)
{
	const char *const argv[] = { provision_program, "--join", NULL };
	const char *path = getenv("PATH");
	const char *const env[] = { "LC_ALL=C",
		PATH_FORMAT("PATH=%s", path != NULL ? path : ""), NULL };
	char output[CHILD_LINE_MAX] = "";
	char *request = json_line(json_pack("{s:o,s:I,s:s,s:s}", "conf",
	    describe_conf(conf), "agent_start", (json_int_t)agent_start,
	    "address", address, "secret", secret));
	json_t *answer, *note;
	size_t i;
	int result;

	hint[0] = '\0';
	if (request == NULL)
		return fail(errmsg, "the join secret is not valid UTF-8");
	result = child_run(argv, env, request, ATTEMPT_MS, output,
	    sizeof(output), errmsg);
	explicit_bzero(request, strlen(request));
	free(request);
	answer = json_loads(output, 0, NULL);
	if (result != 0 && answer != NULL) {
		shorten_copy(errmsg, ERRMSG_MAX, json_text(answer, "text"));
		shorten_copy(hint, ERRMSG_MAX, json_text(answer, "hint"));
	}
	json_array_foreach(json_object_get(answer, "notes"), i, note)
		log_info("join", "%s", json_string_value(note));
	json_decref(answer);
	return result == 0 ? 0 : -1;
}
