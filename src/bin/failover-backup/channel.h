/*
 * channel.h - a connection between the failover-backup processes of two
 * members, using the agents' port and certificates.
 *
 * A connection starts with lines of JSON, and may then carry pgBackRest's own
 * protocol.
 */
#ifndef FAILOVER_BACKUP_CHANNEL_H
#define FAILOVER_BACKUP_CHANNEL_H

#include "net/tls.h"

#include "backup_run.h"

/* Returns true if the cluster has pinned this key for that member. */
bool channel_is_member_key(const struct backup_run *run, const char *node,
    const uint8_t hash[KEY_HASH_LEN]);
struct channel *channel_dial(struct backup_run *run, const char *node);
/*
 * Returns the channel on stdin, which is never closed.  The agent has verified the
 * caller and handles TLS.
 */
struct channel *channel_from_agent(void);
void channel_close(struct channel *channel);

/* Sends value as one line, and releases it. */
int channel_send(struct channel *channel, json_t *value);
/* Returns the next line's value, or NULL if the connection is closed. */
json_t *channel_receive(struct channel *channel);
/* Copies data in both directions until either side closes. */
void channel_relay(struct channel *channel, int in, int out);

#endif
