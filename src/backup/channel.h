/*
 * channel.h - a connection between the programs of two members, through the port
 * of the agents and with their certificates.
 *
 * It begins with lines of JSON; after those it may carry the engine's bytes.
 */
#ifndef FAILOVER_BACKUP_CHANNEL_H
#define FAILOVER_BACKUP_CHANNEL_H

#include "backup_run.h"

struct channel *channel_dial(struct run *run, const char *node);
/* On stdin.  NULL with an empty errmsg: a stranger, who is not worth a line. */
struct channel *channel_accept(struct run *run);
void	channel_close(struct channel *channel);

/* Takes value. */
int	channel_send(struct channel *channel, json_t *value);
/* NULL: it has ended. */
json_t	*channel_receive(struct channel *channel);
/* Both ways, until either side ends. */
void	channel_relay(struct channel *channel, int in, int out);

#endif
