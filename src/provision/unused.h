/*
 * unused.h - the cluster that the packages of this host have made.
 *
 * Debian's make one as soon as they are installed, and start it.  Where nobody
 * has used it, it makes room for the copy: it is stopped and set aside, and
 * back as it was when the job comes to nothing.
 */
#ifndef FAILOVERD_PROVISION_UNUSED_H
#define FAILOVERD_PROVISION_UNUSED_H

#include "job.h"

/* In STATE_DIR/markers, for the agent: the job that has set it aside. */
#define UNUSED_MARKER	"unused"

/* Does this data directory hold nothing of anybody's?  why: what it holds. */
bool	unused_check(const struct job *job, const char *data_dir,
	    char why[ERRMSG_MAX]);

/*
 * Stops what runs in the job's data directory, if that is unused, sets it
 * aside, and leaves the marker.  said: what was done, "" = nothing.
 */
int	unused_set_aside(struct job *job, char *summary, size_t size,
	    struct problem *problem);

/* The directory that was set aside, or will be; "" = none.  True: its server
 * ran. */
bool	unused_directory(const struct marker *marker,
	    char data_dir[CONF_PATH_MAX]);
/* Of a job whose copy has never begun; else the agent has done it. */
void	unused_put_back(const struct marker *marker);
/* After what the job has written was removed. */
void	unused_put_config_back(const char *data_dir);

/*
 * Debian's files for it, as they were made: they go with the cluster, so that
 * the standby has those of its primary, and lets the same clients in.  False:
 * somebody has edited them, or the source does not say what it has.
 */
bool	unused_has_plain_config(const struct job *job);
/* After everything was taken back: starts it as the host does. */
void	unused_start(const struct job *job, const char *data_dir);

#endif
