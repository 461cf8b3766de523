/*
 * pooler_work.h - what is done at the PgBouncers, for a libuv worker.
 */
#ifndef FAILOVERD_POOLER_WORK_H
#define FAILOVERD_POOLER_WORK_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"
#include "lib/conf.h"

#define POOLER_CONNECT_MS	2000

enum pooler_task {
	POOLER_PAUSE,
	POOLER_POINT,		/* and resume if they are paused */
	POOLER_RESUME,
	POOLER_INSPECT		/* changes nothing; may run beside the others */
};

struct pooler_work {
	uint8_t task;			/* enum pooler_task */
	bool take_back;			/* a PAUSE that does not succeed */
	int64_t look_ms;		/* for any statement but PAUSE, ... */
	int64_t timeout_ms;		/* ... and for that */
	int64_t detect_ms;		/* the cluster's setting */
	/* of failoverd.conf */
	char admin[1024], databases[1024], ini[CONF_PATH_MAX];
	char node[NAME_MAX_LEN + 1];	/* whose agent it is */
	char marker[CONF_PATH_MAX + 64];	/* says what we have paused */
	char host[ADDRESS_MAX_LEN + 1], port[16];	/* of the primary */

	/* what became of it */
	bool resumed;			/* something, and ... */
	bool over;			/* ... nothing of ours is paused */
	unsigned reached, count;	/* PgBouncers */
	unsigned paused, wanted;	/* databases behind them */
	char blocked_by[TEXT_MAX_LEN + 1];	/* the transaction that a PAUSE
					 * was taken back for; or "" */
	/* Each of these is about the first such PgBouncer, or is "". */
	char misdirected[TEXT_MAX_LEN + 1];	/* it points elsewhere */
	char slow[TEXT_MAX_LEN + 1];	/* it would not notice a lost host ... */
	char settings[TEXT_MAX_LEN + 1];	/* ... without these settings */
	char errmsg[ERRMSG_MAX];	/* the first that went wrong */
};

/* Blocks, at the most for timeout_ms and a few times the above. */
void	pooler_work_run(struct pooler_work *work);

/*
 * The ini file for these databases ("app, reports pool_size=20") and this
 * primary; to be freed.  NULL: out of memory.
 */
char	*pooler_ini(const char *databases, const char *host,
	    const char *port);

#endif
