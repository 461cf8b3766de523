/*
 * check_control.c - the command `check`, and what this node answers to it.
 */
#include "health/check_backups.h"
#include "health/check_round.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../control_internal.h"
#include "health/other_slots.h"
#include "net/control.h"

/* ---- of this node, for whoever asks ---- */

struct asked {
	struct request *request;
	int64_t received_us;
};

static void
local_done(void *arg, const struct check_facts *facts)
{
	struct asked *asked = arg;
	struct request *r = asked->request;

	other_slots_follow(r->server, facts, json_object_get(r->args,
	    "orders"));
	if (!request_release(r))
		request_result(r, EXIT_DONE, "", NULL,
		    check_answer(r->parts->checker, facts, asked->received_us));
	free(asked);
}

static void
check_local(struct request *r)
{
	struct asked *asked = calloc(1, sizeof(*asked));

	if (asked == NULL) {
		request_result(r, EXIT_CANNOT_TELL, "out of memory", NULL,
		    NULL);
		return;
	}
	asked->request = r;
	asked->received_us = clock_wall_us();
	if (request_flag_arg(r, "no_backups"))
		check_backups_decline(r->parts->checker);
	r->pending++;
	check_node(r->parts->checker, request_flag_arg(r, "often"), local_done,
	    asked);
}

/* ---- of every member ---- */

static void
round_done(void *arg, json_t *nodes)
{
	struct request *r = arg;
	const char *wanted = request_text_arg(r, "node"), *name;
	int total[CHECK_FAIL + 1] = { 0 };
	json_t *shown;
	char text[128];
	size_t i;

	if (request_release(r)) {
		json_decref(nodes);
		return;
	}
	if (nodes == NULL) {
		request_result(r, EXIT_CANNOT_TELL, "out of memory", NULL,
		    NULL);
		return;
	}
	shown = json_array();
	for (i = 0; i < json_array_size(nodes); i++) {
		json_t *node = json_array_get(nodes, i);

		name = json_string_value(json_object_get(node, "name"));
		if (wanted[0] != '\0' && strcmp(wanted, name) != 0)
			continue;
		check_count(json_object_get(node, "checks"), total);
		json_array_append(shown, node);
	}
	json_decref(nodes);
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

static void
check_all(struct request *r)
{
	r->pending++;
	check_round(r->parts->checker, false, round_done, r);
}

void
control_check(struct request *r)
{
	const char *node = json_string_value(json_object_get(r->args,
	    "node"));
	char text[ERRMSG_MAX];

	if (local_self(r->local) == 0) {
		request_not_member(r);
		return;
	}
	if (json_is_true(json_object_get(r->args, "local"))) {
		check_local(r);
		return;
	}
	if (node != NULL && state_member_named(&r->local->state, node) ==
	    NULL) {
		snprintf(text, sizeof(text), "\"%.64s\" is not a member",
		    node);
		request_result(r, EXIT_REFUSED, text,
		    "Run failoverctl status to list the members.", NULL);
		return;
	}
	request_compare(r, check_all);
}
