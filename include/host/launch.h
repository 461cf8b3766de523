/*
 * launch.h - starting an agent where no service manager does it.
 *
 * On a systemd host failoverd.path starts the agent as soon as failoverd.conf
 * exists; elsewhere (containers, the sandbox) `failoverctl init` and
 * `failover-provision --target` start it themselves through this.
 */
#ifndef FAILOVERD_LAUNCH_H
#define FAILOVERD_LAUNCH_H

#include <stdbool.h>
#include <stddef.h>

#include "lib/conf.h"

/*
 * The unit of the agent with that configuration, without ".service":
 * "failoverd", or "failoverd@sales" for /etc/failoverd/sales.conf.
 */
#define UNIT_NAME_MAX	80
void	launch_unit(const char *conf_file, char unit[UNIT_NAME_MAX]);

/*
 * True when systemd runs here and starts the agent with that configuration:
 * /run/systemd/system exists, the file stands where units look, and the unit
 * is installed.
 */
bool	launch_is_service_managed(const char *conf_file);

/*
 * The absolute path of one of our programs: beside the running one, else in
 * the directories of the installation.  -1 with errmsg when it is in none.
 */
int	launch_find_program(const char *name, char *path, size_t size,
	    char *errmsg);

/*
 * Starts `failoverd -c conf->file`, found beside the calling program or in
 * the install directory, as a daemon of its own session (double fork, stdin
 * /dev/null, stdout and stderr appended to STATE_DIR/failoverd.log).  Waits
 * until RUN_DIR/control.sock accepts or the agent has ended, at most
 * timeout_ms.  0, or -1 with errmsg, which carries the agent's last line.
 */
int	launch_agent(const struct conf *conf, int timeout_ms, char *errmsg);

/* Waits for RUN_DIR/control.sock to accept; -1 with errmsg after timeout. */
int	launch_wait_socket(const struct conf *conf, int timeout_ms,
	    char *errmsg);

#endif
