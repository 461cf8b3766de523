/*
 * clone_worker.h - runs failover-provision for clone jobs on the coordinator.
 */
#ifndef FAILOVERD_CLONE_WORKER_H
#define FAILOVERD_CLONE_WORKER_H

#include "consensus/coordinator.h"
#include "consensus/node_asker.h"

struct certificate;
struct clone_worker;
struct clones;
struct server;

/* The coordinator's local state for one clone job. */
struct clone_watch {
	struct clones *clones;
	uint32_t job_id;	     /* 0 if this slot is unused */
	struct clone_worker *worker; /* the failover-provision process */
	monotime_t worker_ended;
	/*
	 * cleanup on the new host has failed, e.g. because it was unreachable
	 */
	bool undo_failed;
	/*
	 * when the progress of the copy was last submitted to the replicated
	 * log
	 */
	monotime_t progress_said;
	uint64_t progress_bytes, progress_index;
	/* percentage at which the next progress event is recorded */
	int progress_next;
};

struct clones {
	struct local *local;
	const struct coordinator *coordinator;
	/*
	 * the local server, used to find out what the database requires of a
	 * new host
	 */
	struct server *server;
	const struct certificate *certificate;
	const struct node_asker *asker;
	const char *program; /* path of failover-provision */
	struct clone_watch watches[CLONES_MAX];
	/* check of a host before a clone job is started */
	struct clone_watch look;
};

/*
 * Advances the clone jobs.  Called in every main loop iteration of a
 * coordinator that may make decisions.
 */
void clone_worker_turn(struct clones *clones);
/*
 * Builds the description of the cluster that is sent to a new host:
 * {"ca","conf","facts"}, as defined in provision.h.  Returns an object that the
 * caller owns, or NULL with errmsg set.  args (the arguments of the job) and
 * known (see clone_facts.h) may be NULL.
 */
json_t *clone_worker_describe(const struct clones *clones,
    const struct job *job, const json_t *args, const json_t *known,
    char *errmsg);
/*
 * Stops the provision workers when this node is no longer the coordinator.  The
 * next coordinator starts its own workers.
 */
void clone_worker_retire(struct clones *clones);
/*
 * Checks whether a clone job could succeed, without changing anything.  say is
 * called with one line for each finding, and done with the verdict.  If say is
 * NULL, the verdict includes the failed findings.  Returns -1 if another host
 * is already being checked.
 *
 * The data passed to done is borrowed, and is NULL unless a standby is to be
 * adopted.  Its member "tls" holds the TLS requirements of the standby, and
 * "not_kept" has lines about the settings of the previous manager.
 */
typedef void clone_say_fn(void *arg, const char *text);
typedef void clone_done_fn(void *arg, bool good, const char *text,
    const char *hint, json_t *data);
int clone_worker_check(struct clones *clones, const struct job *job,
    clone_say_fn *say, clone_done_fn *done, void *arg);

#endif
