/*
 * bootstrap.h - creates a cluster, and cleans up the state directory when this
 * node's cluster no longer exists.
 */
#ifndef FAILOVERD_BOOTSTRAP_H
#define FAILOVERD_BOOTSTRAP_H

#include "execute/server.h"

struct bootstrap {
	struct local *local;
	struct server *server;
	const char *provision_program; /* program that generates the SSH key */
	/*
	 * Called once the new cluster has its first Raft log entry, so that
	 * links to other agents may be opened.
	 */
	void (*founded)(void *arg);
	/*
	 * Called after an adoption was undone, to make the agent exit at the
	 * given time.
	 */
	void (*end_at)(void *arg, monotime_t when);
	void *arg;
	/* time at which "init --adopt" stopped PostgreSQL, or "never" */
	monotime_t adopt_stopped;
	/* most recent restore from a repository, or NULL */
	struct bootstrap_restore *restore;
	/* what the last `init --from-backup` has turned off, or NULL */
	struct json_t *notes;
	unsigned running; /* calls of found_cluster() that have not ended */
	bool is_forming;  /* the peers have begun, so `init` is refused */
};

typedef void found_done_fn(void *arg, int exit_status, const char *text,
    const char *hint);
/* The source of a new cluster's data, if the data does not come from initdb. */
struct found_source {
	bool observe;		     /* the existing server is only observed */
	char site[NAME_MAX_LEN + 1]; /* of the first member; "" = none */
	/*
	 * the user has set replication_sslmode, so an adoption must not raise
	 * it
	 */
	bool sslmode_given;
	bool durability_given; /* likewise, for that or sync_standbys */
	/*
	 * recovery target (see bootstrap_backup.h); "" if not starting from a
	 * backup
	 */
	const char *until;
	/*
	 * request that makes failover-backup restore from a repository, or NULL
	 */
	struct json_t *order;
	/* command line of failover-backup for the restore */
	const char *argv[3];
	/* state of the restore; NULL in a dry run */
	struct bootstrap_restore *restore;
	/*
	 * These are set only if the peers form the cluster.  note_data is called
	 * in the worker: with 0 before initdb, and again before the first scripts.
	 */
	uint8_t cluster_id[16];
	int (*note_data)(void *arg, uint64_t system_identifier, char *errmsg);
	void *note_arg;
};
void found_cluster(struct bootstrap *bootstrap, const struct settings *settings,
    bool adopt, const struct found_source *source, bool external_ca,
    bool dry_run, found_done_fn *done, void *arg);

/*
 * Monitors an adoption after the cluster has been created.  The adoption
 * succeeds when the primary accepts writes.  If it fails, PostgreSQL is
 * restarted the way it ran before, and the agent exits.  ended is called once:
 * text is NULL on success, and otherwise explains why the adoption was undone
 * and what state PostgreSQL is in.  Returns false if no adoption is in
 * progress.
 */
typedef void bootstrap_ended_fn(void *arg, const char *text);
bool bootstrap_monitor(struct bootstrap *bootstrap, bootstrap_ended_fn *ended,
    void *arg);
/*
 * Called at agent startup.  Completes or undoes an adoption that was
 * interrupted when the previous agent died.
 */
void bootstrap_resume(struct bootstrap *bootstrap);

/*
 * Marks the state directory as belonging to a cluster that no longer exists, at
 * least for this node.  bootstrap_forget() later removes the agent's own
 * files, before a new cluster is created or joined.  Returns 0, or -1 with
 * errmsg set.  May block, so call it in a worker thread.
 */
int bootstrap_abandon(const struct conf *conf, char *errmsg);
void bootstrap_forget(const struct conf *conf);

#endif
