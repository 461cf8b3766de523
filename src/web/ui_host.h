/*
 * ui_host.h - by which names the page may be asked for.
 *
 * Any web site can have a name of its own point to this agent, and a browser then
 * lets it read the answers (DNS rebinding).  That name is in the Host header.
 */
#ifndef FAILOVERD_UI_HOST_H
#define FAILOVERD_UI_HOST_H

#include <stdbool.h>

#include "core/state.h"
#include "lib/conf.h"

/*
 * True of an IP address, of a name that the public DNS cannot have, of own_name,
 * of the hosts of the members, and of http_names.  header may be NULL.  Pure.
 */
bool	ui_host_is_ours(const char *header, const char *own_name,
	    const struct conf *conf, const struct state *state);

#endif
