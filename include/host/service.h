/*
 * service.h - knows what runs the agent, and the commands that hints give for it.
 */
#ifndef FAILOVERD_SERVICE_H
#define FAILOVERD_SERVICE_H

#define SERVICE_COMMAND_MAX 160

enum service_action {
	SERVICE_START,
	SERVICE_LOG,
	SERVICE_RESTART_AGENT, /* leaves PostgreSQL running */
	SERVICE_VIRTUAL_IP     /* The caller appends the address. */
};

bool service_has_systemd(void);
/* Goes by the variable "container".  One that runs systemd counts as a host. */
bool service_is_container(void);

/*
 * Returns the command for a host like this one.  The unit comes from
 * launch_unit().  What cannot be known is written in capitals, such as CONTAINER.
 */
const char *service_command(enum service_action action, const char *unit,
    char command[SERVICE_COMMAND_MAX]);

#endif
