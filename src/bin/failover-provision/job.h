/*
 * job.h - a request of the worker as the target understands it.
 */
#ifndef FAILOVERD_PROVISION_JOB_H
#define FAILOVERD_PROVISION_JOB_H

#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>

#include "clone/clone_job.h"
#include "lib/conf.h"
#include "lib/findings.h"
#include "marker.h"
#include "message.h"

struct job {
	struct marker_owner owner;
	char host[ADDRESS_MAX_LEN + 1];	/* as typed by the operator */
	const char *ca;		/* PEM, inside the request */
	struct conf conf;
	bool inherits_http;
	bool keeps_conf;	/* the operator's own file, left as it is */
	int pg_major;		/* 0 = unknown or witness */
	uint64_t system_identifier;	/* of the cluster; 0 = unknown */
	const json_t *facts;		/* inside the request, may be NULL */
	struct clone_copy copy;		/* likewise */
	int64_t now_us;			/* the coordinator's clock; 0 = ? */
	bool replace;
	bool by_person;		/* no worker is at the other end */
	bool by_agent;		/* the node's agent runs, and has asked */
	bool with_data;		/* ... and its data directory stays */
	bool unused;		/* the data directory is a cluster that nobody
				 * has used, see default_cluster.h */
	bool adopt;		/* the data directory is a standby's, and stays */
	bool observe;		/* ... and is only watched */
	bool external_ca;		/* the operator has put a certificate
					 * of his own CA here */
	struct marker marker;
	bool resumed;		/* the marker is this job's */
};

/*
 * Fills job from a request (op check, request, install, start, undo), the
 * existing configuration file and the marker.  What is wrong with them is a
 * finding.  The caller frees the job's marker in any case, and the request must
 * live as long.
 */
void	job_load(struct job *job, const json_t *request,
	    struct findings *findings);

/*
 * Is what an earlier job has put here another member of the cluster?  Its agent
 * may be down for a moment.
 */
bool	job_is_of_member(const struct job *job, int agent);

/* STATE_DIR/tls/NAME */
void	job_tls_path(const struct job *job, const char *name,
	    char path[CONF_PATH_MAX]);

/*
 * Where this tablespace ({"location",...}) goes: mapped, else as on the
 * source.  -1: it has no usable place.
 */
int	job_tablespace(const struct job *job, const json_t *tablespace,
	    char path[CONF_PATH_MAX]);

/* Directory of postgres for this major version, or -1. */
int	job_find_bin_dir(const struct job *job, char dir[CONF_PATH_MAX]);

/* Every check that changes nothing. */
void	job_check(struct job *job, struct findings *findings);
/*
 * The same for TLS between members.  Of a standby to be adopted it returns
 * {"cluster", "in_use"}, which the caller owns; otherwise NULL.
 */
json_t	*check_replication_tls(const struct job *job, struct findings *findings);

/* The pid behind RUN_DIR/control.sock by its peer credentials; 0 = none. */
int	agent_find(const char *run_dir);
/* Is this process failoverd, started with this file? */
bool	agent_is_ours(int pid, const char *conf_file);

#endif
