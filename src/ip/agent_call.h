/*
 * agent_call.h - one request to the agent of this node; see control.h.
 */
#ifndef FAILOVERD_AGENT_CALL_H
#define FAILOVERD_AGENT_CALL_H

#include <jansson.h>

/* Takes args.  Returns the result line, which the caller owns, or NULL. */
json_t	*agent_call(const char *run_dir, const char *cmd, json_t *args,
	    char *errmsg);

#endif
