/*
 * notify.h - what the service manager is told, in sd_notify(3)'s datagrams.
 *
 * Everything here does nothing where the environment names no NOTIFY_SOCKET.
 */
#ifndef FAILOVERD_NOTIFY_H
#define FAILOVERD_NOTIFY_H

#include <uv.h>

/* The agent answers. */
void	notify_ready(void);

/*
 * From now on, three times in WATCHDOG_USEC, that the loop still turns: an agent
 * that stands still is ended and started again.  Without that variable, or with
 * a WATCHDOG_PID of somebody else, nobody wants to know.
 */
void	notify_alive(uv_loop_t *loop);

#endif
