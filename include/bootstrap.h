/*
 * bootstrap.h - what becomes of the founding of a cluster, and of its traces when
 * there is none any more.
 */
#ifndef FAILOVERD_BOOTSTRAP_H
#define FAILOVERD_BOOTSTRAP_H

#include <stdbool.h>

#include "conf.h"

struct agent;

/*
 * An adoption is over when its primary accepts writes.  Where it does not, the
 * server is started again as it ran, and the agent ends.  Called once the
 * cluster is founded; ended comes once.  text: NULL when it is kept, else why
 * it was taken back, and how PostgreSQL is now.  False: there is none.
 */
typedef void found_ended_fn(void *arg, const char *text);
bool	found_watch(struct agent *agent, found_ended_fn *ended, void *arg);
/* At the start of an agent: one that died in an adoption left it half done. */
void	found_resume(struct agent *agent);

/*
 * The cluster of this state directory is no more, here at least: found_forget()
 * takes away what the agent knew of it, logs aside, before the next one is
 * founded or joined.  0, or -1 with errmsg.  [worker]
 */
int	found_give_up(const struct conf *conf, char *errmsg);
void	found_forget(const struct conf *conf);

#endif
