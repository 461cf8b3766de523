/*
 * check_control.c - the command `check`, and what this node answers to it.
 */
#include "checks/check_backups.h"
#include "checks/check_round.h"

#include <stdio.h>
#include <string.h>

#include "../control_internal.h"
#include "checks/other_slots.h"
#include "health/status_warn.h"

/* ---- of this node, for whoever asks ---- */

static void
answer_local(struct request *r)
{
	struct check_question *question = r->memory;
	struct check_facts facts;

	if (!check_collect(r->parts->checker, question, &facts))
		return;
	other_slots_follow(r->server, &facts, json_object_get(r->args,
	    "orders"));
	request_data(r, check_answer(r->parts->checker, &facts,
	    question->asked_us));
}

static void
check_local(struct request *r)
{
	struct check_question *question = request_memory(r, sizeof(*question));

	if (request_flag_arg(r, "no_backups"))
		check_backups_decline(r->parts->checker);
	*question = check_begin(r->parts->checker, request_flag_arg(r, "often"));
	request_wait(r, answer_local);
}

/* ---- of every member ---- */

/*
 * Adds the findings that only status judges.  Whatever keeps applications from
 * writing is a failure of the primary.
 */
static void
add_from_status(const json_t *nodes, const json_t *status)
{
	json_t *one;
	size_t i;

	json_array_foreach(json_object_get(status, "warnings"), i, one) {
		const char *code = json_text(one, "code");
		const bool fails = strcmp(json_text(one, "severity"),
		    "critical") == 0;
		const unsigned id = finding_find(code);
		const char *level = fails || id == FINDING_proof_failed ? "fail" :
		    "warn";
		json_t *node = fails ? json_find(nodes, "role", "primary") :
		    json_find(nodes, "name", json_text(one, "node"));
		json_t *checks = json_object_get(node, "checks");

		if ((!fails && id != FINDING_pgbackrest_version &&
		    id != FINDING_proof_failed && id != FINDING_proof_missing) ||
		    json_object_get(one, "in_progress") != NULL ||
		    check_level_of(json_find(checks, "code", code)) == CHECK_FAIL)
			continue;
		json_array_append_new(checks, json_pack("{s:s,s:s,s:s,s:s,s:s}",
		    "check", code, "code", code, "level", level, "text",
		    json_text(one, "text"), "fix", json_text(one, "command")));
		if (check_level_of(node) != CHECK_FAIL)
			json_object_set_new(node, "level", json_string(level));
	}
}

/* The subject of a check is its node, with any topic, unless it names another. */
static void
mark_silenced(const struct state *state, const json_t *silence,
    const json_t *checks, const char *node)
{
	const char *subject = json_text(silence, "subject");
	const json_int_t until = json_number_of(silence, "until");
	json_t *one;
	size_t i;

	json_array_foreach(checks, i, one)
		if (strcmp(json_text(one, "code"),
		    json_text(silence, "code")) == 0 &&
		    (silence_covers_all(state, subject) ||
		    strcmp(subject, json_text_or(one, "subject", node)) == 0 ||
		    strcmp(subject, PATH_FORMAT("%s/%s", node,
		    json_text(one, "topic"))) == 0) &&
		    until > json_number_of(one, "silenced_until"))
			json_object_set_new(one, "silenced_until",
			    json_integer(until));
}

static void
status_answered(void *arg, json_t *line)
{
	struct request *r = arg;
	const char *wanted = request_text_arg(r, "node"), *name;
	int total[CHECK_FAIL + 1] = { 0 };
	const json_t *status = json_object_get(line, "data"), *one;
	json_t *nodes, *shown, *node;
	char text[128];
	size_t i, j;

	if (request_release(r))
		return;
	nodes = json_object_get(r->args, "round");
	add_from_status(nodes, status);
	shown = json_array();
	json_array_foreach(nodes, i, node) {
		name = json_text(node, "name");
		if (wanted[0] != '\0' && strcmp(wanted, name) != 0)
			continue;
		json_array_foreach(json_object_get(status, "silences"), j, one)
			mark_silenced(&r->local->state, one,
			    json_object_get(node, "checks"), name);
		check_count(json_object_get(node, "checks"), total);
		json_array_append(shown, node);
	}
	snprintf(text, sizeof(text), "%d failed, %d with a warning, %d passed",
	    total[CHECK_FAIL], total[CHECK_WARN],
	    total[CHECK_PASS]);
	request_result(r, total[CHECK_FAIL] > 0 ? 2 : total[CHECK_WARN] > 0 ?
	    1 : 0, text, check_backups_are_missing(r->parts->checker) ?
	    "Note that " NO_BACKUPS_TEXT ". To set up backups, run \""
	    NO_BACKUPS_COMMAND "\"." : NULL,
	    json_pack("{s:o,s:i,s:i,s:i}", "nodes", shown,
	    "passed", total[CHECK_PASS], "warnings", total[CHECK_WARN],
	    "failures", total[CHECK_FAIL]));
}

/* The status comes last, because the round has renewed the proofs. */
static void
round_done(void *arg, json_t *nodes)
{
	struct request *r = arg;

	if (request_release(r))
		return;
	json_object_set(r->args, "round", nodes);
	r->pending++;
	control_ask(r->control, "status", json_object(), status_answered, r);
}

void
control_check(struct request *r)
{
	if (local_self(r->local) == 0)
		request_not_member(r);
	else if (request_flag_arg(r, "local"))
		check_local(r);
	else if ((!json_is_string(json_object_get(r->args, "node")) ||
		     request_named_member(r) != NULL) &&
	    !request_awaits_comparison(r)) {
		r->pending++;
		check_round(r->parts->checker, false, round_done, r);
	}
}
