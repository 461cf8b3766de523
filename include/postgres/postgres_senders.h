/*
 * postgres_senders.h - finds the walsenders that delay a shutdown, by their
 * process titles.
 */
#ifndef FAILOVERD_POSTGRES_SENDERS_H
#define FAILOVERD_POSTGRES_SENDERS_H

#include <sys/types.h>

#include "core/lsn.h"

/*
 * Returns true if the title belongs to a walsender that the postmaster waits
 * for before its shutdown checkpoint, once all other sessions have exited.
 * sent is the highest LSN that any walsender has sent.  *own is set to this
 * walsender's LSN, or to 0 if the title does not show it.
 */
bool postgres_sender_blocks_stop(const char *title, lsn_t sent, lsn_t *own);

/*
 * Sends SIGTERM to every walsender that delays the shutdown.  Returns their
 * number, or -1 on error.  [worker]
 */
int postgres_end_blocking_senders(pid_t postmaster);
/* Returns a number that changes while any walsender sends WAL or exits. */
uint64_t postgres_senders_progress(pid_t postmaster);

#endif
