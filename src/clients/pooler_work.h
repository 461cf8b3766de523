/*
 * pooler_work.h - pauses, redirects, resumes and inspects the PgBouncers, in a
 * libuv worker.
 */
#ifndef FAILOVERD_POOLER_WORK_H
#define FAILOVERD_POOLER_WORK_H

#include <stdint.h>

#include "core/limits.h"
#include "lib/conf.h"
#include "lib/path.h"

#define POOLER_CONNECT_MS 2000

enum pooler_task {
	POOLER_PAUSE,
	POOLER_POINT, /* point at the primary, and resume if paused */
	POOLER_RESUME,
	/* read-only; may run concurrently with the other tasks */
	POOLER_INSPECT
};

struct pooler_work {
	uint8_t task;	/* enum pooler_task */
	bool take_back; /* resume again if a PAUSE times out */
	/* timeout for commands other than PAUSE */
	int64_t look_ms;
	/*
	 * timeout for PAUSE, and for waiting until the primary accepts
	 * connections
	 */
	int64_t timeout_ms;
	int64_t detect_ms; /* the cluster's "detect" setting */
	/* Settings from failoverd.conf. */
	char admin[CONF_ADMIN_MAX], databases[CONF_LIST_MAX],
	    ini[CONF_PATH_MAX];
	char node[NAME_MAX_LEN + 1]; /* name of this node */
	/* path of the file that lists the databases paused by failoverd */
	char marker[PATH_BUFFER_SIZE];
	/* address of the primary */
	char host[ADDRESS_MAX_LEN + 1], port[16];

	/* Results of the task. */
	bool resumed; /* RESUME commands were sent */
	/* no database paused by failoverd is still paused */
	bool over;
	/* PgBouncers that answered, and PgBouncers configured */
	unsigned reached, count;
	/* databases paused, and databases to be paused */
	unsigned paused, wanted;
	/* the transaction that caused a PAUSE to be undone, or "" */
	char blocked_by[TEXT_MAX_LEN + 1];
	/*
	 * Each message below describes the first PgBouncer with that problem,
	 * or is "".
	 */
	/* PgBouncer does not point at the primary */
	char misdirected[TEXT_MAX_LEN + 1];
	/* PgBouncer would be slow to notice a lost host */
	char slow[TEXT_MAX_LEN + 1];
	/* settings that would fix the problem in "slow" */
	char settings[TEXT_MAX_LEN + 1];
	char errmsg[ERRMSG_MAX]; /* first error that occurred */
};

/*
 * Runs a PgBouncer task.  Blocks for at most timeout_ms plus a few times
 * POOLER_CONNECT_MS or look_ms.
 */
void pooler_work_run(struct pooler_work *work);

#endif
