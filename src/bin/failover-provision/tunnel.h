/*
 * tunnel.h - a port of the new host that leads, through SSH, to the PostgreSQL
 * it copies from.
 *
 * Carried by ssh(1), not by libssh2, which encrypts sixteen bytes a call and
 * cannot keep up with a copy.
 */
#ifndef FAILOVERD_PROVISION_TUNNEL_H
#define FAILOVERD_PROVISION_TUNNEL_H

#include "ssh.h"

struct way {
	int port;			/* of 127.0.0.1 on the new host, the
					 * first that is tried */
	char host[ADDRESS_MAX_LEN + 1];	/* the source, as seen from here */
	char host_port[16];
};

/*
 * Logs in once more, and returns when the new host listens.  host_line is the
 * key that it has to show, as a known_hosts line.  NULL with problem.
 */
struct tunnel *tunnel_open(const struct ssh_destination *to,
	    const char *host_line, const struct way *way,
	    struct problem *problem);

/*
 * Carries connections until stop_fd can be read (or is at its end): 0.  -1
 * with problem when the SSH connection is lost.  Frees the tunnel.
 */
int	tunnel_run(struct tunnel *tunnel, int stop_fd,
	    struct problem *problem);

#endif
