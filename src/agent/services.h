/*
 * services.h - the agent on a real host: its world, and all that the
 * simulator has no model of.
 */
#ifndef FAILOVERD_SERVICES_H
#define FAILOVERD_SERVICES_H

#include "agent.h"
#include "configuration/configuration_keeper.h"
#include "configuration/drift_watch.h"
#include "control/control_server.h"
#include "control/virtual_ip.h"
#include "host_world.h"
#include "membership/membership.h"
#include "pooler.h"

struct services {
	struct agent_services table;	/* first: its functions get this */
	struct host_world host;
	struct agent agent;

	struct membership membership;
	struct configuration_keeper configuration;
	struct drift_watch drift;
	struct control *control;
	struct control_calls calls;
	struct control_parts parts;
	struct checker *checker;
	struct virtual_ip virtual_ip;
	struct backups *backups;
	char backup_program[CONF_PATH_MAX];
	struct http *http;
	struct ui *ui;
	struct pooler pooler;
	struct leave *leave;		/* NULL until the start is over */
	monotime_t stop_at;		/* detached: the agent ends */
	int exit_status;
};

/* Starts a zeroed one in that loop.  -1 with errmsg. */
int	services_start(struct services *services, const struct conf *conf,
	    uv_loop_t *loop, char *errmsg);
/* Ends the loop; the first exit status counts. */
void	services_end(struct services *services, int exit_status);
/* The loop has ended: what is queued leaves, the store is closed. */
void	services_stop(struct services *services);

#endif
