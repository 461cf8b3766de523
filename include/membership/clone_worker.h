/*
 * clone_worker.h - the provision workers of clone jobs, on the coordinator.
 */
#ifndef FAILOVERD_CLONE_WORKER_H
#define FAILOVERD_CLONE_WORKER_H

#include "consensus/coordinator.h"
#include "consensus/node_asker.h"

struct certificate;
struct clone_worker;
struct clones;
struct server;

/* A clone job, as its coordinator follows it. */
struct clone_watch {
	struct clones *clones;
	uint32_t job_id;		/* 0 = free */
	struct clone_worker *worker;	/* runs failover-provision */
	monotime_t worker_ended;
	bool undo_failed;		/* its host could not be reached */
	monotime_t progress_said;	/* of the copy, as an entry ... */
	uint64_t progress_bytes, progress_index;
	int progress_next;		/* ... and the next as an event, % */
};

struct clones {
	struct local *local;
	const struct coordinator *coordinator;
	struct server *server;		/* is asked what its data need */
	const struct certificate *certificate;
	const struct node_asker *asker;
	const char *program;		/* failover-provision */
	struct clone_watch watches[CLONES_MAX];
	struct clone_watch look;	/* at a host, before there is a job */
};

/* Every turn of a coordinator that may decide. */
void	clone_worker_turn(struct clones *clones);
/*
 * What a new host is told of the cluster: {"ca","conf","facts"} of provision.h,
 * the caller's, or NULL with errmsg.  args (of the job) and known
 * (clone_facts.h) may be NULL.
 */
json_t	*clone_worker_describe(const struct clones *clones,
	    const struct job *job, const json_t *args, const json_t *known,
	    char *errmsg);
/* Not the coordinator any more: the next one starts its own. */
void	clone_worker_retire(struct clones *clones);
/*
 * Looks whether that job could be done, and changes nothing.  say gets a line
 * for each finding, done the verdict.  -1: another host is being looked at.
 * Without say, the verdict has the findings that failed.
 * data is borrowed, and NULL unless a standby is to be adopted: "tls" tells what
 * it requires, and "not_kept" has lines about the keys of its old manager.
 */
typedef void clone_say_fn(void *arg, const char *text);
typedef void clone_done_fn(void *arg, bool good, const char *text,
	    const char *hint, json_t *data);
int	clone_worker_check(struct clones *clones, const struct job *job,
	    clone_say_fn *say, clone_done_fn *done, void *arg);

#endif
