/*
 * control_silence.c - the command `silence`, which keeps one finding from
 * raising alarms until a given time.
 */
#include <string.h>

#include "../control_internal.h"
#include "core/shorten.h"
#include "core/sites.h"
#include "health/assess.h"
#include "health/status_warn.h"
#include "lib/json_text.h"
#include "lib/spelling.h"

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

static bool
refuse_code(struct request *r, const char *code)
{
	char hint[ERRMSG_MAX] = "See failover-findings(7) for the codes.";

	for (unsigned id = 0, least = 3; id < FINDING_COUNT; id++)
		if (text_distance(code, finding_rows[id].code) < least) {
			least = text_distance(code, finding_rows[id].code);
			shorten_format(hint, sizeof(hint),
			    "Did you mean \"%s\"?", finding_rows[id].code);
		}
	return request_refuse(r, hint, "no finding has the code \"%s\"", code);
}

static bool
is_silenced(const struct state *state, const char *code, const char *subject)
{
	struct section_row row;
	const char *found;
	size_t at = 0;

	while ((found = silence_next(state, &at, &row)) != NULL)
		if (strcmp(row.key, code) == 0 && strcmp(found, subject) == 0)
			return true;
	return false;
}

/* Returns false if it has refused the request. */
static bool
may_silence(struct request *r, const char *code, const char *subject,
    int64_t until_us)
{
	const bool exists = is_silenced(&r->local->state, code, subject);
	struct assessment s;
	const bool is_found = assess_cluster(r->parts, &s) &&
	    status_silence(&s, code, subject, 0);

	assessment_free(&s);
	json_object_set_new(r->args, "found", json_boolean(is_found));
	if (!exists && finding_find(code) == FINDING_COUNT)
		return refuse_code(r, code);
	if (until_us == 0)
		return exists ||
		    request_refuse(r, "Run failoverctl silence for a list.",
			"\"%s\" of \"%s\" is not silenced", code, subject);
	if (subject[0] == '\0' || strlen(subject) > FINDING_SUBJECT_MAX ||
	    (!exists && !is_found &&
		!is_known_subject(&r->local->state, subject)))
		return request_refuse(r,
		    "Run failoverctl status --verbose for the subjects.",
		    "there is no subject \"%s\"", subject);
	if (until_us <= clock_wall_us() ||
	    until_us > clock_wall_us() + SILENCE_MAX_US)
		return request_refuse(r, NULL,
		    "a silence must end within the next 366 days");
	return strlen(request_text_arg(r, "reason")) <= 255 ||
	    request_refuse(r, NULL, "the reason must not exceed 255 bytes");
}

static void
silence_changed(struct request *r)
{
	request_done(r, NULL, "%s",
	    json_number_of(r->args, "until_us") == 0 ?
		"the silence has ended" :
		request_flag_arg(r, "found") ?
		"the finding is silenced; status still counts it" :
		"the silence has begun, but matches no present finding");
}

void
control_silence(struct request *r)
{
	const char *code = request_text_arg(r, "code");
	const char *subject = request_text_arg(r, "subject");
	const int64_t until_us = json_number_of(r->args, "until_us");
	struct command command;
	struct section_row *row = &command.u.row;

	if (!may_silence(r, code, subject, until_us))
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
