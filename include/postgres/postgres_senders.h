/*
 * postgres_senders.h - the walsenders that hold up a stop, by their titles.
 */
#ifndef FAILOVERD_POSTGRES_SENDERS_H
#define FAILOVERD_POSTGRES_SENDERS_H

#include <stdbool.h>
#include <sys/types.h>

#include "core/lsn.h"

/*
 * Is that the title of a walsender that a postmaster, whose other sessions have
 * ended, waits for before its shutdown checkpoint?  sent: as far as any other
 * has got.  *own gets how far it has got itself, 0 = it does not say.
 */
bool	postgres_sender_holds(const char *title, lsn_t sent, lsn_t *own);

/* SIGTERM to each of these.  How many there were, -1 on error.  [worker] */
int	postgres_end_holders(pid_t postmaster);

#endif
