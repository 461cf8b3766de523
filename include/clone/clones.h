/*
 * clones.h - the coordinator's part in adding a node; see clone_job.h.
 */
#ifndef FAILOVERD_CLONES_H
#define FAILOVERD_CLONES_H

#include "clone/clone_job.h"
#include "consensus/coordinator.h"
#include "membership/membership.h"

/* ---- clone_worker.c ---- */

/* provision.h describes these. */
enum clone_operation {
	CLONE_CHECK,
	CLONE_PROVISION,
	CLONE_TUNNEL,
	CLONE_UNDO
};

/* One run of "failover-provision --worker".  The caller fills in the first part. */
struct clone_worker {
	struct clones *clones;
	enum clone_operation operation;
	struct job job;
	uint32_t source_id; /* where the SSH tunnel leads; 0 = there is none */
	/* Receives the lines "progress", "finding" and "tunnel".  May be NULL. */
	void (*tell)(struct clone_worker *worker, const json_t *line);
	/* Is called once with the result, unless the worker is stopped. */
	void (*ended)(struct clone_worker *worker);
	void *arg;

	bool has_failed, has_changed_host;
	char text[JOB_TEXT_MAX + 1], hint[JOB_TEXT_MAX + 1];
	/*
	 * Of a standby that is to be adopted, "tls" has the requirements, and
	 * "not_kept" the settings of its former manager that would be lost.
	 */
	json_t *adoption;

	enum {
		WORKER_IDLE,
		WORKER_AWAITS_FACTS,
		WORKER_RUNS,
		WORKER_AWAITS_ADMISSION,
		WORKER_HAS_RESULT
	} phase;
	struct child *child;
	char failed_checks[JOB_TEXT_MAX + 1];
};

/* "ended" may be called before this function returns. */
void clone_worker_start(struct clone_worker *worker);
void clone_worker_stop(struct clone_worker *worker);
/*
 * Describes the cluster to a new host as {"ca", "conf", "facts"}; see provision.h.
 * known comes from clone_facts.h, or is NULL.  Returns NULL with errmsg on failure.
 */
json_t *clone_describe(const struct local *local, const struct job *job,
    const json_t *known, char *errmsg);

/* ---- clones.c ---- */

struct followed_clone {
	uint32_t job_id; /* 0 = this element is unused */
	struct clone_worker worker;
	bool has_tunnel;
	monotime_t resting_until;
	/* These describe the last entry about the progress of the copy. */
	monotime_t progress_said;
	uint64_t progress_bytes, progress_index;
	int next_event_percent;
};

/* The agent sets the first three members. */
struct clones {
	struct server *server;
	const struct coordinator *coordinator;
	const struct membership *membership;
	struct followed_clone runs[CLONES_MAX];
	struct clone_worker check; /* of a host, before there is a job */
	json_t *refused_keys;	   /* {node: refused_key} */
};

/* Is called in every turn of a coordinator that may decide. */
void clones_turn(struct clones *clones);
/* Stops the workers of jobs.  The next coordinator starts its own. */
void clones_retire(struct clones *clones);

#endif
