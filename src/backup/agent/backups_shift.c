/*
 * backups_shift.c - runs the program for as long as the state asks for that work,
 * and repeats what came of it until the state has it.
 */
#include "backups_internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/json_text.h"
#include "lib/log.h"

#define TELL_AGAIN_MS	1000

static void
tell(struct shift *shift)
{
	shift->told = shift->backups->local->now;
	backups_tell(shift->backups, shift->news);
}

/* Only a restore has somebody who watches. */
static void
progress(void *arg, const char *text)
{
	struct shift *shift = arg;
	json_t *news;

	log_info("backup", "%s", text);
	if (shift != &shift->backups->restore)
		return;
	news = backup_report_json(&(struct backup_report){
	    .restore_change = RESTORE_SAY,
	    .timeline = { true, (json_int_t)strtoul(shift->key, NULL, 10) },
	    .text = text });
	backups_tell(shift->backups, news);
	json_decref(news);
}

static void
done(void *arg, const struct backup_reply *reply)
{
	struct shift *shift = arg;
	struct local *local = shift->backups->local;
	const json_t *warning;
	size_t i;

	local->now = local_clock(local);
	json_array_foreach(reply->warnings, i, warning)
		if (json_is_string(warning))
			(void)backups_announce(shift->backups,
			    json_string_value(warning));
	if (reply->error != NULL)
		log_warning("backup", "%s", reply->error);
	shift->errand = NULL;
	shift->ended = true;
	json_decref(shift->news);
	shift->news = shift->judge(shift, reply);
	if (shift->news != NULL)
		tell(shift);
	local_ask_turn(local, TURN_STEP);
}

/* That of the feed stays for an epoch: its news has arrived when it is there. */
static bool
is_known(const struct shift *shift)
{
	const struct backups *backups = shift->backups;
	const struct repository *second = &backups->local->state.repositories[1];

	return shift == &backups->feed &&
	    position_compare(second->fed, backups->fed) == 0;
}

bool
shift_is_due(struct shift *shift, const char *key)
{
	const monotime_t now = shift->backups->local->now;

	if (strcmp(shift->key, key) != 0) {
		errand_abandon(shift->errand);
		json_decref(shift->news);
		*shift = (struct shift){ .backups = shift->backups,
		    .number = shift->number };
		snprintf(shift->key, sizeof(shift->key), "%s", key);
	}
	if (shift->news != NULL && !is_known(shift) &&
	    monotime_diff_ms(now, shift->told) >= TELL_AGAIN_MS)
		tell(shift);
	return key[0] != '\0' && shift->errand == NULL && !shift->ended &&
	    !shift->backups->writing &&
	    !monotime_before(now, shift->not_before);
}

void
shift_begin(struct shift *shift, struct backup_request *request,
    json_t *(*judge)(struct shift *, const struct backup_reply *))
{
	static const struct errand_callbacks callbacks = { progress, done };
	char errmsg[ERRMSG_MAX];

	shift->judge = judge;
	shift->verb = request->verb;
	/* What needs them says so if they are not there. */
	request->repositories = backups_repositories(shift->backups->local,
	    errmsg);
	shift->errand = errand_start(shift->backups, request, &callbacks, shift,
	    errmsg);
	json_decref(request->repositories);
	if (shift->errand == NULL)
		done(shift, &(struct backup_reply){ .error = errmsg });
}

void
shift_again(struct shift *shift, int64_t in_ms)
{
	shift->ended = false;
	shift->not_before = monotime_add_ms(shift->backups->local->now, in_ms);
}
