/*
 * agent_parts.h - the parts of a running agent, as commands, checks, status and
 * HTTP see them.
 */
#ifndef FAILOVERD_AGENT_PARTS_H
#define FAILOVERD_AGENT_PARTS_H

#include <stdbool.h>

#include "core/monotime.h"

struct json_t;
struct report;

/* Gets the result line of a request, which it only borrows. */
typedef void control_answer_fn(void *arg, struct json_t *line);

/* What commands, checks and HTTP need of the program around them. */
struct control_calls {
	void *arg;
	/* What this node would tell the coordinator now. */
	void (*report)(void *arg, struct report *report);
	/* Has a whole turn ended lately, by the caller's clock? */
	bool (*is_turning)(void *arg, monotime_t now);
	/* Begins to become the installed binary; false: still starting. */
	bool (*replace)(void *arg);
	/* Why that came to nothing the last time; "" = it did not. */
	const char *(*replace_failure)(void *arg);
	/* Ends the agent at that time, with status 0. */
	void (*stop_at)(void *arg, monotime_t when);
	/* Calls control_ask() for the agent's control server. */
	void (*ask)(void *arg, const char *cmd, struct json_t *args,
	    control_answer_fn *answer, void *answer_arg);
};

/* What the commands look at and act on; all of it outlives the server. */
struct control_parts {
	struct local *local;
	struct server *server;
	struct coordinator *coordinator;
	struct membership *membership;
	struct checker *checker;
	struct virtual_ip *virtual_ip;
	struct backups *backups;
	struct http *const *http;	/* points at NULL while HTTP is off */
	struct curve_keeper *curves;
	struct configuration_keeper *configuration;
	struct drift_watch *drift;
	const struct control_calls *calls;
};

#endif
