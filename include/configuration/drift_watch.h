/*
 * drift_watch.h - a standby compares its configuration with the primary's.
 *
 * The standby keeps the result and reports it, so that the result is still known
 * when the primary and the coordinator are lost.
 */
#ifndef FAILOVERD_DRIFT_WATCH_H
#define FAILOVERD_DRIFT_WATCH_H

#include "configuration/configuration_keeper.h"

/* To be zeroed, and then given the keeper, which must outlive it. */
struct drift_watch {
	const struct configuration_keeper *keeper;
	/* Rounds are numbered.  One makes the summary, and then compares it. */
	uint64_t wanted, begun, summarized, ended;
	bool scan_wanted;
	monotime_t due, scanned_at;
	json_t *scanned;		/* see drift_scan_databases() */
	char *summary;			/* of this node, as text; may be NULL */
	pid_t replaced;			/* this postmaster's program is gone */
	struct report_differences found;	/* holds only for ... */
	uint64_t epoch, version;	/* ... this primary and configuration */
};

void	drift_watch_turn(struct drift_watch *watch);
/* Asks for a round that begins after this call, and returns its number. */
uint64_t drift_watch_ask(struct drift_watch *watch, bool scan);
void	drift_watch_fill_report(const struct drift_watch *watch,
	    struct report *report);

#endif
