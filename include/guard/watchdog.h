/*
 * watchdog.h - the watchdog device that resets the host.
 *
 * The guard has it open from the moment PostgreSQL may be read-write until no
 * process of it is left, and feeds it only while the lease is valid.  So a
 * host on which guard and agent are both stopped, or in which the killed
 * backends hang in the kernel, is reset before others may call the lease
 * clear.  Anything that can be opened for writing will do: a device is also
 * asked for its timeout.
 */
#ifndef FAILOVERD_WATCHDOG_H
#define FAILOVERD_WATCHDOG_H

#include <stdbool.h>
#include <stdint.h>

#include "guard/guard.h"

struct watchdog {
	int fd;			/* -1 = not open, so not running */
	uint32_t timeout_ms;	/* of the device, else what was asked for */
	int64_t fed_ns;		/* CLOCK_BOOTTIME */
};

/*
 * The timeout to ask for: half of the lease, in whole seconds, as devices
 * know no others, and at least one.
 */
uint32_t watchdog_timeout_ms(uint32_t lease_ms);

/*
 * May it be fed now?  Voters may call the lease clear a fifth of it after
 * its deadline; a host that was fed last at this moment must be reset by
 * then.  Never once the guard's own margin has begun.
 */
bool	watchdog_may_feed(const struct guard_page_agent *half,
	    uint32_t timeout_ms, int64_t now_ns);

/*
 * Opens and so starts it.  0, or -1 with errno: ERANGE when the device keeps
 * a timeout of its own with which it could never be fed under this lease.
 */
int	watchdog_open(struct watchdog *watchdog, const char *path,
	    uint32_t lease_ms);
void	watchdog_feed(struct watchdog *watchdog, int64_t now_ns);
/* The magic close; harmless when it is not open. */
void	watchdog_disarm(struct watchdog *watchdog);
/*
 * For whoever has only the path, because the guard that had it open died:
 * opens and disarms it.  0, or -1 with errno.  [may block: not in a loop]
 */
int	watchdog_disarm_path(const char *path);

#endif
