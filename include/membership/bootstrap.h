/*
 * bootstrap.h - the founding of a cluster, and what becomes of its traces when
 * there is none any more.
 */
#ifndef FAILOVERD_BOOTSTRAP_H
#define FAILOVERD_BOOTSTRAP_H

#include <stdbool.h>

#include "execute/server.h"

struct bootstrap {
	struct local *local;
	struct server *server;
	const char *provision_program;	/* makes the SSH key */
	/* The first entry of the log is there: links may be opened. */
	void (*founded)(void *arg);
	/* An adoption was taken back: the agent is to end then. */
	void (*end_at)(void *arg, monotime_t when);
	void *arg;
	monotime_t adopt_stopped;	/* by init --adopt; never = it was not */
	struct bootstrap_restore *restore;	/* the last one, or NULL */
};

typedef void found_done_fn(void *arg, int exit_status, const char *text,
	    const char *hint);
/* Where the data come from, if not from initdb. */
struct found_source {
	bool observe;		/* they are there, and are only watched */
	bool sslmode_given;	/* an adoption must not raise it */
	const char *until;	/* see bootstrap_backup.h; "" = not so */
	struct json_t *order;	/* for failover-backup, which ... */
	const char *argv[3];	/* ... restores from a repository; or NULL */
	struct bootstrap_restore *restore;	/* NULL in a dry run */
};
void found_cluster(struct bootstrap *bootstrap, const struct settings *settings,
    bool adopt, const struct found_source *source, bool external_ca,
    bool dry_run, found_done_fn *done, void *arg);

/*
 * An adoption is over when its primary accepts writes.  Where it does not, the
 * server is started again as it ran, and the agent ends.  Called once the
 * cluster is founded; ended comes once.  text: NULL when it is kept, else why
 * it was taken back, and how PostgreSQL is now.  False: there is none.
 */
typedef void found_ended_fn(void *arg, const char *text);
bool found_watch(struct bootstrap *bootstrap, found_ended_fn *ended, void *arg);
/* At the start of an agent: one that died in an adoption left it half done. */
void	found_resume(struct bootstrap *bootstrap);

/*
 * The cluster of this state directory is no more, here at least: found_forget()
 * takes away what the agent knew of it, logs aside, before the next one is
 * founded or joined.  0, or -1 with errmsg.  [worker]
 */
int	found_give_up(const struct conf *conf, char *errmsg);
void	found_forget(const struct conf *conf);

#endif
