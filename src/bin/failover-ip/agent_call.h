/*
 * agent_call.h - one request to the agent of this node; see control.h.
 */
#ifndef FAILOVERD_AGENT_CALL_H
#define FAILOVERD_AGENT_CALL_H

#include <jansson.h>

/*
 * Sends a request to the agent, taking ownership of args.  Returns the result,
 * which the caller owns, or NULL with errmsg set.
 */
json_t *agent_call(const char *run_dir, const char *cmd, json_t *args,
    char *errmsg);

#endif
