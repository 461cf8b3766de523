/*
 * ui_host.h - the host names under which the agent shows anything over HTTP.
 *
 * Any web site can point one of its own names at this agent, and a browser then
 * lets the site read the answers (DNS rebinding).  The Host header reveals that
 * name.
 */
#ifndef FAILOVERD_UI_HOST_H
#define FAILOVERD_UI_HOST_H

#include "core/state.h"
#include "lib/conf.h"

/*
 * Returns true if the Host header is an IP address, a name that cannot exist in
 * the public DNS, own_name, the host of a member, or listed in http_names.
 * header may be NULL.  Does no I/O.
 */
bool ui_host_is_allowed(const char *header, const char *own_name,
    const struct conf *conf, const struct state *state);

#endif
