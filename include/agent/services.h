/*
 * services.h - assembles the agent on a real host: the host's struct world, and
 * all the services that the simulator does not model.
 */
#ifndef FAILOVERD_SERVICES_H
#define FAILOVERD_SERVICES_H

#include "agent/agent.h"
#include "agent/host_world.h"
#include "clone/clones.h"
#include "control/control_server.h"
#include "control/virtual_ip.h"
#include "execute/configuration_keeper.h"
#include "execute/drift_watch.h"
#include "execute/page_watch.h"
#include "execute/rule_sharing.h"
#include "execute/sequence_watch.h"
#include "execute/subscription_watch.h"
#include "execute/timeline_watch.h"
#include "membership/membership.h"
#include "outages/outage_keeper.h"
#include "status/event_log.h"
#include "window/window_keeper.h"

struct services {
	/* must be first: callbacks cast it to struct services */
	struct agent_services table;
	struct host_world host;
	struct agent agent;

	struct membership membership;
	struct configuration_keeper configuration;
	struct rule_sharing rules;
	struct drift_watch drift;
	struct subscription_watch subscriptions;
	struct page_watch pages;
	struct timeline_watch timelines;
	struct sequence_watch sequences;
	struct outage_keeper outages;
	struct event_log events;
	struct window_keeper window;
	struct control *control;
	struct control_calls calls;
	struct control_parts parts;
	struct checker *checker;
	struct virtual_ip virtual_ip;
	struct backups *backups;
	char failoverctl[CONF_PATH_MAX];
	/* This becomes local.peers once the node has a certificate. */
	struct peers *port;
	struct http *http;
	struct ui *ui;
	struct clones clones;
	char version[VERSION_MAX_LEN + 1]; /* as the reports name it */
	/* shutdown state; NULL until startup is complete */
	struct leave *leave;
	/* when the agent is to exit, as after `detach`; or "never" */
	monotime_t stop_at;
	int exit_status;
};

/* Reads failoverd.conf as a start does.  note may be NULL.  [blocking] */
int services_load_conf(struct conf *conf, const char *path,
    void (*note)(const char *), char *errmsg);
/*
 * Starts the agent and its services on the given loop.  services must be
 * zeroed.  Returns -1 with errmsg set on failure.
 */
int services_start(struct services *services, const struct conf *conf,
    uv_loop_t *loop, char *errmsg);
/*
 * Stops the main loop.  If called more than once, the first exit status is
 * kept.
 */
void services_end(struct services *services, int exit_status);
/*
 * Called after the loop has stopped.  Sends any queued frames and closes the
 * store.
 */
void services_stop(struct services *services);

#endif
