/*
 * control_pause.c - the commands `pause` and `resume`, which turn automatic
 * failover off and on.
 */
#include <stdio.h>

#include "../control_internal.h"
#include "lib/clock.h"

#define PAUSE_MAX_S (30LL * 24 * 3600)

static void
pause_changed(struct request *r)
{
	int64_t until_us = r->local->state.paused_until_us;
	char until[64];

	clock_local_text(until, sizeof(until), "until %Y-%m-%d %H:%M",
	    until_us / 1000000);
	if (until_us != 0)
		request_done(r, NULL,
		    "automatic failover is paused %s, or until \"failoverctl "
		    "resume\"",
		    until);
	else
		request_done(r, NULL, "automatic failover is enabled again");
}

static void
set_pause(struct request *r, int64_t until_us, const char *why)
{
	struct command command;

	request_new_command(&command, CMD_PAUSE);
	command.u.paused_until_us = until_us;
	snprintf(command.why, sizeof(command.why), "%s", why);
	request_propose(r, &command, pause_changed);
}

void
control_pause(struct request *r)
{
	json_int_t seconds = json_number_of(r->args, "for");

	if (seconds <= 0)
		seconds = 2LL * 3600;
	if (seconds > PAUSE_MAX_S) {
		request_refuse(r, NULL,
		    "a pause must not be longer than 30 days");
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
