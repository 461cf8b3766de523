/*
 * target.h - failover-provision --target, the half on the new host.
 *
 * Worker to target, one object per line, the agent's first line (see
 * provision.h) with another op:
 *
 *   check     findings, then {"type":"checked","fails":N,"resumed":bool,
 *             "touched":bool,"advertise","pg_advertise","data_dir"}
 *   request   {"type":"request","csr":PEM}
 *   install   + "cert":PEM; {"type":"installed"}
 *   start     {"type":"started","pid":N}
 *   undo      {"type":"undone","text","left":[...]}
 *   hold      {"type":"held"}; the connection may then be silent for ever
 *
 * or {"type":"error","text","hint"}.  Every op can be repeated.  The first
 * line, unasked: {"type":"hello","program":"failover-provision","protocol":1,
 * "version","forced":bool}; forced says that the forced command is in force.
 */
#ifndef FAILOVERD_PROVISION_TARGET_H
#define FAILOVERD_PROVISION_TARGET_H

#include <stdbool.h>

#include "message.h"

#define TARGET_PROTOCOL		1
#define TARGET_START_MS		30000	/* for the agent to accept */
#define TARGET_STOP_MS		60000	/* for the agent to end */

/*
 * One op, for whoever is on this host: what is wrong with it is told in words
 * on stderr when plain, else as lines on stdout.  The answer, the caller's, or
 * NULL with problem.
 */
json_t	*target_serve(const json_t *request, bool plain,
	    struct problem *problem);

/* Serves stdin until it closes.  The exit status of the program. */
int	target_run(void);

#endif
