/*
 * channel.h - a connection between the programs of two members, through the port
 * of the agents and with their certificates.
 *
 * It begins with lines of JSON; after those it may carry the engine's bytes.
 */
#ifndef FAILOVER_BACKUP_CHANNEL_H
#define FAILOVER_BACKUP_CHANNEL_H

#include "backup_run.h"

struct channel *channel_dial(struct backup_run *run, const char *node);
/* On stdin, from an agent that has checked the caller and does the TLS. */
struct channel *channel_from_agent(struct backup_run *run);
/*
 * On stdin, from an older agent, which runs on after its package was upgraded and
 * passes the bare socket.  NULL with an empty errmsg: the caller is a stranger.
 */
struct channel *channel_accept(struct backup_run *run);
void	channel_close(struct channel *channel);

/* Takes value. */
int	channel_send(struct channel *channel, json_t *value);
/* NULL: it has ended. */
json_t	*channel_receive(struct channel *channel);
/* Both ways, until either side ends. */
void	channel_relay(struct channel *channel, int in, int out);

#endif
