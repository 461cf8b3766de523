/*
 * control_tls.c - the checks that precede a change to the TLS settings for
 * replication between members, and the requests about the server CA.
 *
 * Stricter settings are committed only after every data node has tested them.
 * Weaker settings are never delayed, because they are the way to recover when a
 * certificate has expired and a node is down.
 */

#include "../control_internal.h"
#include "checks/check_tls.h"
#include "core/texts.h"
#include "lib/json_text.h"
#include "net/server_ca.h"
#include "postgres/postgres_tls.h"
#include "postgres/tls_in_use.h"

#define CA_WAIT_MS 5000

/* ---- on each node ---- */

static void
answer_verdict(void *arg, const struct tls_verdict *verdict)
{
	struct request *r = arg;

	if (request_release(r))
		return;
	request_data(r,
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
	if (!r->local->conf.has_postgresql)
		request_refuse(r, NULL,
		    "this node is a witness and runs no PostgreSQL");
	else if (check_tls(r->server, tls, purpose,
		     request_text_arg(r, "certificate"), answer_verdict,
		     r) != 0)
		request_answer(r, EXIT_CANNOT_TELL, NULL, "out of memory");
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
		try_here(r, &wanted,
		    request_flag_arg(r, "not_issued") ? TLS_NOT_ISSUED :
							TLS_CHANGE);
}

void
control_tls_look(struct request *r)
{
	try_here(r, &r->local->state.settings.tls,
	    r->server->watched.on ? TLS_ADOPTION : TLS_WATCH);
}

/* ---- on the coordinator ---- */

/*
 * Writes the failures of the TLS test into text, and returns true if there are
 * any.  own_files selects either the failures caused by a node's own TLS files
 * or all other failures.  Bad files on one node also make the test fail on
 * other nodes, so the caller reports the first kind alone if there are any.
 */
static bool
describe_problems(const struct request *r, bool own_files, char *text,
    size_t size)
{
	const char *node;
	json_t *line;

	text[0] = '\0';
	json_object_foreach(request_answers(r, "tls-check"), node, line) {
		const json_t *data = json_object_get(line, "data");
		const char *problem = data != NULL ?
		    json_text(data, "problem") :
		    json_text(line, "text");

		if (problem[0] != '\0' &&
		    own_files !=
			json_is_false(json_object_get(data, "own_files")))
			text_join(text, size, "; ", "on %s, %s", node, problem);
	}
	return text[0] != '\0';
}

bool
request_awaits_tls(struct request *r, const struct settings *settings)
{
	const struct replication_tls *wanted = &settings->tls;
	const struct state *state = &r->local->state;
	const bool ends_issuing = state->settings.server_certificates &&
	    !settings->server_certificates && wanted->mode != SSLMODE_PREFER;
	json_auto_t *args = replication_tls_json(wanted);
	char problems[MEMBERS_MAX * ERRMSG_MAX];
	bool asked = false;

	json_object_set_new(args, "not_issued", json_boolean(ends_issuing));
	for (uint32_t i = 0; i < state->member_count; i++)
		if (state->members[i].has_data &&
		    (ends_issuing ||
			replication_tls_asks_more(&state->settings.tls,
			    wanted)))
			asked |= request_ask(r, state->members[i].name,
			    "tls-check", json_copy(args));
	if (asked)
		request_await_answers(r, "tls-check", INT64_MAX, request_run);
	else if (describe_problems(r, true, problems, sizeof(problems)) ||
	    describe_problems(r, false, problems, sizeof(problems)))
		request_refuse(r, TLS_HINT_PAGE,
		    SETTING_SSLMODE "=%s would not work: %s",
		    sslmode_name(wanted->mode), problems);
	else
		return false;
	return true;
}

/* ---- the server CA ---- */

void
control_server_ca(struct request *r)
{
	char pem[PEM_MAX];

	if (server_ca_certificate(&r->local->state, pem))
		request_data(r, json_pack("{s:s}", "certificate", pem));
	else if (!r->local->state.settings.server_certificates)
		request_refuse(r,
		    "Run failoverctl config set server_certificates=auto.",
		    "the cluster issues no server certificates");
	else if (r->waiting == NULL)
		request_wait(r, control_server_ca);
	else if (request_has_waited(r, CA_WAIT_MS))
		request_refuse(r, "See the log of the coordinator.",
		    "the server CA has not been created yet");
}

static void
ca_replaced(struct request *r)
{
	request_done(r,
	    "Give all applications the output of failoverctl server-ca.",
	    "the server CA was replaced");
}

void
control_rotate_server_ca(struct request *r)
{
	const struct state *state = &r->local->state;
	char errmsg[ERRMSG_MAX];
	struct command command;

	request_new_command(&command, CMD_SECTION);
	snprintf(command.why, sizeof(command.why),
	    "the server CA was replaced");
	if (request_text_arg(r, "node")[0] != '\0')
		request_refuse(r, "Omit the node name.",
		    "all nodes have the same server CA");
	else if (!state->settings.server_certificates)
		control_server_ca(r);
	else if (replication_tls_strength(&state->settings.tls) >=
		SSLMODE_VERIFY_CA &&
	    !replication_tls_uses_server_ca(&state->settings.tls))
		request_refuse(r,
		    "First run failoverctl config set " SETTING_SSLMODE
		    "=auto " SETTING_SSLROOTCERT "=",
		    "standbys would reject the certificates of a new CA");
	else if (server_ca_create(state->cluster, &command.u.row, errmsg) != 0)
		request_refuse(r, NULL, "%s", errmsg);
	else
		request_propose(r, &command, ca_replaced);
}
