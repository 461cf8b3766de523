/*
 * agent_parts.h - gives commands, checks, status and the HTTP server access to
 * the components of a running agent.
 */
#ifndef FAILOVERD_AGENT_PARTS_H
#define FAILOVERD_AGENT_PARTS_H

#include "core/monotime.h"

struct alarms;
struct json_t;
struct report;

/*
 * Callback that receives the result line of a request.  The line is borrowed.
 */
typedef void control_answer_fn(void *arg, struct json_t *line);

/* Callbacks into the agent's main program, for commands, checks and HTTP. */
struct control_calls {
	void *arg;
	/*
	 * Fills in the report that this node would send to the coordinator now.
	 */
	void (*report)(void *arg, struct report *report);
	/*
	 * Returns whether the main loop completed an iteration shortly before
	 * the time now, which the caller has read.
	 */
	bool (*is_turning)(void *arg, monotime_t now);
	/* Starts replacing the running agent with the installed binary. */
	void (*replace)(void *arg);
	/* Returns why the last attempt to replace the binary failed, or "". */
	const char *(*replace_failure)(void *arg);
	/* Returns why the last alarm could not be sent, or NULL. */
	const char *(*alarm_failure)(const struct alarms *alarms);
	/* Makes the agent exit with status 0 at the given time. */
	void (*stop_at)(void *arg, monotime_t when);
	/*
	 * Submits a request to the agent's own control server, through
	 * control_ask().
	 */
	void (*ask)(void *arg, const char *cmd, struct json_t *args,
	    control_answer_fn *answer, void *answer_arg);
};

/*
 * The agent components that commands inspect and act on.  All of them outlive
 * the control server.
 */
struct control_parts {
	struct local *local;
	struct server *server;
	struct coordinator *coordinator;
	struct membership *membership;
	struct clones *clones;
	struct forming *forming;
	struct checker *checker;
	struct virtual_ip *virtual_ip;
	struct gateways *gateways;
	struct backups *backups;
	struct http *const *http; /* *http is NULL while HTTP is off */
	struct alarms *alarms;
	struct curve_keeper *curves;
	struct outage_keeper *outages;
	struct event_log *events;
	struct configuration_keeper *configuration;
	struct rule_sharing *rules;
	struct drift_watch *drift;
	struct page_watch *pages;
	struct window_keeper *window;
	const struct control_calls *calls;
};

#endif
