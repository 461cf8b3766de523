/*
 * agent_call.h - the client of an agent's control socket; see net/control.h.
 */
#ifndef FAILOVERD_AGENT_CALL_H
#define FAILOVERD_AGENT_CALL_H

#include <stdint.h>

#include "core/limits.h"

#define CONTROL_VERSION	 1
#define CONTROL_LINE_MAX 262144

struct json_t;

/* How far a call has come. */
enum call_stage {
	CALL_ENCODING,
	CALL_CONNECTING,
	CALL_SENDING,
	CALL_SENT
};

struct agent_call {
	const char *socket; /* its path, or NULL for the one in run_dir */
	const char *run_dir;
	int timeout_ms; /* for the whole call; 0 is none */
	/* Both may be NULL.  wait replaces poll(); -1 ends the call. */
	void (*progress)(void *context, const char *text);
	int (*wait)(void *context, int fd, short events, int wait_ms);
	void *context;

	/* These describe a failure. */
	enum call_stage stage;
	int error; /* an errno, which is EINTR if a wait was ended */
	char errmsg[ERRMSG_MAX];
};

/* Takes ownership of args.  Returns the result line, or NULL on failure. */
struct json_t *agent_call(struct agent_call *call, const char *cmd,
    struct json_t *args);
/* Returns the request as a JSON object.  Takes ownership of args. */
struct json_t *agent_request(const char *cmd, struct json_t *args);

/*
 * Returns the process that listens in run_dir, or -1 if none does.  It is 0 for a
 * process in another PID namespace.
 */
int agent_pid(const char *run_dir);

#endif
