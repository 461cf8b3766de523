/*
 * control_silence.c - the command `silence`, which keeps one finding from
 * raising alarms until a given time.
 */
#include <string.h>

#include "../control_internal.h"
#include "core/shorten.h"
#include "core/sites.h"
#include "lib/json_text.h"
#include "net/control.h"
#include "status/status.h"

#define SILENCE_MAX_US (INT64_C(366) * 86400 * 1000000)

/* A silence may precede its finding, if it is about a part of the cluster. */
static bool
is_known_subject(const struct state *state, const char *subject)
{
	for (unsigned i = 0; repository_is_set(state, i); i++)
		if (strcmp(state->repositories[i].spec.place, subject) == 0)
			return true;
	return strcmp(state->cluster, subject) == 0 ||
	    state_member_named(state, subject) != NULL ||
	    (subject[0] != '\0' && site_member_count(state, subject) > 0);
}

/* Returns why the request cannot be granted, or NULL. */
static const char *
find_objection(struct request *r, const char *code, const char *subject,
    int64_t until_us)
{
	int exit_status;
	json_t *status = status_json(r->parts, &exit_status);
	const bool exists = status_find(json_object_get(status, "silences"),
				code, subject) != NULL;
	const bool is_found = status_find(json_object_get(status, "warnings"),
				  code, subject) != NULL;

	json_decref(status);
	if (until_us == 0)
		return exists ? NULL : "there is no such silence";
	if (finding_find(code) == FINDING_COUNT)
		return "failover-findings(7) has no such code";
	if (strlen(subject) > FINDING_SUBJECT_MAX ||
	    (!exists && !is_found &&
		!is_known_subject(&r->local->state, subject)))
		return "there is no such subject";
	if (until_us <= clock_wall_us() ||
	    until_us > clock_wall_us() + SILENCE_MAX_US)
		return "a silence must end within the next 366 days";
	if (strlen(request_text_arg(r, "reason")) > 255)
		return "the reason must not be longer than 255 bytes";
	return NULL;
}

static void
silence_changed(struct request *r)
{
	request_done(r, NULL, "%s",
	    json_number_of(r->args, "until_us") != 0 ?
		"the finding is silenced; status still counts it" :
		"the silence has ended");
}

void
control_silence(struct request *r)
{
	const char *code = request_text_arg(r, "code");
	const char *subject = request_text_arg(r, "subject");
	const int64_t until_us = json_number_of(r->args, "until_us");
	const char *objection = find_objection(r, code, subject, until_us);
	struct command command;
	struct section_row *row = &command.u.row;

	if (objection != NULL) {
		request_refuse(r,
		    "Run failoverctl status --verbose for the codes and "
		    "subjects, or failoverctl silence for the silences.",
		    "\"%s\" of \"%s\": %s", code, subject, objection);
		return;
	}
	if (request_awaits_level(r, LEVEL_RECOVERY))
		return;
	request_new_command(&command, CMD_SECTION);
	row->tag = SECTION_SILENCES;
	row->until_us = until_us;
	shorten_format(row->key, sizeof(row->key), "%s %s", code, subject);
	if (until_us != 0)
		shorten_copy(row->value, sizeof(row->value),
		    request_text_arg(r, "reason"));
	shorten_format(command.why, sizeof(command.why),
	    "finding %s of %s is %s", code, subject,
	    until_us != 0 ? "silenced" : "no longer silenced");
	request_propose(r, &command, silence_changed);
}
