/*
 * control_pause.c - the commands `pause` and `resume`, which turn automatic
 * failover off and on.
 */
#include <stdio.h>
#include <time.h>

#include "../control_internal.h"
#include "net/control.h"

#define PAUSE_MAX_S (30LL * 24 * 3600)

/* Formats "until 2026-03-01 02:30" in the time zone of this node. */
static void
until_text(int64_t until_us, char *text, size_t size)
{
	time_t seconds = (time_t)(until_us / 1000000);
	struct tm tm;

	if (localtime_r(&seconds, &tm) == NULL ||
	    strftime(text, size, "until %Y-%m-%d %H:%M", &tm) == 0)
		text[0] = '\0';
}

static void
pause_changed(void *arg, bool effect, const char *why)
{
	struct request *r = arg;
	int64_t until_us = r->local->state.paused_until_us;
	char until[64], text[128];

	if (request_release(r))
		return;
	if (!effect) {
		request_not_agreed(r, why);
		return;
	}
	until_text(until_us, until, sizeof(until));
	if (until_us != 0)
		snprintf(text, sizeof(text),
		    "automatic failover is paused %s, or until \"failoverctl "
		    "resume\"",
		    until);
	else
		snprintf(text, sizeof(text),
		    "automatic failover is enabled again");
	request_result(r, EXIT_DONE, text, NULL, NULL);
}

static void
set_pause(struct request *r, int64_t until_us, const char *why)
{
	struct command command;

	request_new_command(&command, CMD_PAUSE);
	command.u.paused_until_us = until_us;
	snprintf(command.why, sizeof(command.why), "%s", why);
	r->pending++;
	raftio_propose(r->local->raftio, &command, pause_changed, r);
}

void
control_pause(struct request *r)
{
	json_int_t seconds = json_integer_value(json_object_get(r->args,
	    "for"));

	if (seconds <= 0)
		seconds = 2LL * 3600;
	if (seconds > PAUSE_MAX_S) {
		request_result(r, EXIT_REFUSED,
		    "a pause must not be longer than 30 days", NULL, NULL);
		return;
	}
	set_pause(r, clock_wall_us() + seconds * 1000000,
	    "automatic failover paused");
}

void
control_resume(struct request *r)
{
	set_pause(r, 0, "automatic failover resumed");
}
