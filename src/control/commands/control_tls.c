/*
 * control_tls.c - the checks that precede a change to the TLS settings for
 * replication between members.
 *
 * Stricter settings are committed only after every data node has tested them.
 * Weaker settings are never delayed, because they are the way to recover when a
 * certificate has expired and a node is down.
 */
#include <stdlib.h>
#include <string.h>

#include "../control_internal.h"
#include "core/shorten.h"
#include "health/check_tls.h"
#include "lib/json_text.h"
#include "net/control.h"
#include "postgres/postgres_tls.h"

/* ---- on each node ---- */

static void
answer_verdict(void *arg, const struct tls_verdict *verdict)
{
	struct request *r = arg;

	if (request_release(r))
		return;
	request_result(r, EXIT_DONE, "", NULL,
	    json_pack("{s:o,s:b,s:o,s:O?}", "problem",
		control_text(verdict->level == CHECK_FAIL ? verdict->text : ""),
		"own_files", verdict->own_files, "cluster",
		replication_tls_json(&r->local->state.settings.tls), "in_use",
		verdict->in_use));
}

static void
try_here(struct request *r, const struct replication_tls *tls,
    enum tls_purpose purpose)
{
	if (request_is_for_another(r))
		return;
	if (!r->local->conf.has_postgresql)
		request_result(r, EXIT_REFUSED,
		    "this node is a witness and runs no PostgreSQL", NULL,
		    NULL);
	else if (check_tls(r->server, tls, purpose,
		     request_text_arg(r, "certificate"), answer_verdict,
		     r) != 0)
		request_result(r, EXIT_CANNOT_TELL, "out of memory", NULL,
		    NULL);
	else
		r->pending++;
}

void
control_tls_check(struct request *r)
{
	const struct replication_tls wanted =
	    replication_tls_from_json(r->args);

	if (json_object_get(r->args, "certificate") != NULL)
		try_here(r, &r->local->state.settings.tls, TLS_CERTIFICATE);
	else
		try_here(r, &wanted, TLS_CHANGE);
}

void
control_tls_look(struct request *r)
{
	try_here(r, &r->local->state.settings.tls,
	    r->server->watched.on ? TLS_ADOPTION : TLS_WATCH);
}

/* ---- on the coordinator ---- */

struct tls_answer {
	struct tls_round *round;
	char node[NAME_MAX_LEN + 1];
	bool own_files;
	char problem[ERRMSG_MAX];
};

struct tls_round {
	struct request *request;
	unsigned mode, count, waiting;
	struct tls_answer answers[MEMBERS_MAX];
};

/*
 * Writes the failures of the TLS test into text, and returns true if there are
 * any.  own_files selects either the failures caused by a node's own TLS files
 * or all other failures.  Bad files on one node also make the test fail on
 * other nodes, so the caller reports the first kind alone if there are any.
 */
static bool
describe_problems(const struct tls_round *round, bool own_files, char *text,
    size_t size)
{
	const struct tls_answer *answer;
	size_t len = 0;
	unsigned i;

	for (i = 0; i < round->count; i++) {
		answer = &round->answers[i];
		if (answer->problem[0] == '\0' ||
		    answer->own_files != own_files)
			continue;
		len += (size_t)snprintf(text + len, size - len, "%son %s, %s",
		    len > 0 ? "; " : "", answer->node, answer->problem);
	}
	return len > 0;
}

static void
finish_round(const struct tls_round *round)
{
	char problems[MEMBERS_MAX * (ERRMSG_MAX + NAME_MAX_LEN + 8)];
	struct request *r = round->request;
	char text[ERRMSG_MAX];

	if (request_release(r))
		return;
	if (describe_problems(round, true, problems, sizeof(problems)) ||
	    describe_problems(round, false, problems, sizeof(problems))) {
		shorten_format(text, sizeof(text),
		    SETTING_SSLMODE "=%s would not work: %s",
		    sslmode_name(round->mode), problems);
		request_result(r, EXIT_REFUSED, text, TLS_HINT_PAGE, NULL);
		return;
	}
	r->tls_checked = true;
	if (!request_starts_over(r))
		control_config_set(r);
}

static void
release_round(struct tls_round *round)
{
	if (--round->waiting > 0)
		return;
	finish_round(round);
	free(round);
}

static void
take_answer(struct tls_answer *answer, const char *problem, bool own_files)
{
	shorten_copy(answer->problem, sizeof(answer->problem), problem);
	answer->own_files = own_files;
	release_round(answer->round);
}

static void
self_answered(void *arg, const struct tls_verdict *verdict)
{
	take_answer(arg, verdict->level == CHECK_FAIL ? verdict->text : "",
	    verdict->own_files);
}

static void
node_answered(void *arg, json_t *line)
{
	const json_t *data = json_object_get(line, "data");

	if (json_object_get(data, "problem") == NULL)
		take_answer(arg,
		    line == NULL ? "the agent is not responding" :
				   "the agent is too old for this setting",
		    true);
	else
		take_answer(arg, json_text(data, "problem"),
		    json_is_true(json_object_get(data, "own_files")));
}

static void
ask_member(struct tls_round *round, const struct member *member,
    const struct replication_tls *wanted)
{
	struct tls_answer *answer = &round->answers[round->count++];
	struct request *r = round->request;

	answer->round = round;
	memcpy(answer->node, member->name, sizeof(answer->node));
	if (member->id != local_self(r->local)) {
		round->waiting++;
		node_ask(&r->membership->asker, member->name, "tls-check",
		    replication_tls_json(wanted), node_answered, answer);
	} else if (check_tls(r->server, wanted, TLS_CHANGE, "", self_answered,
		       answer) == 0)
		round->waiting++;
	else
		snprintf(answer->problem, sizeof(answer->problem),
		    "the agent is out of memory");
}

bool
request_awaits_tls(struct request *r, const struct replication_tls *wanted)
{
	const struct state *state = &r->local->state;
	struct tls_round *round;
	uint32_t i;

	if (r->tls_checked ||
	    !replication_tls_asks_more(&state->settings.tls, wanted))
		return false;
	round = calloc(1, sizeof(*round));
	if (round == NULL) {
		request_result(r, EXIT_REFUSED, "out of memory", NULL, NULL);
		return true;
	}
	round->request = r;
	round->mode = wanted->mode;
	/*
	 * Count this loop as one outstanding answer, so that an early answer
	 * cannot end the check before all nodes have been asked.
	 */
	round->waiting = 1;
	r->pending++;
	for (i = 0; i < state->member_count; i++)
		if (state->members[i].has_data)
			ask_member(round, &state->members[i], wanted);
	release_round(round);
	return true;
}
