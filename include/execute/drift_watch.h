/*
 * drift_watch.h - a standby compares its configuration with the primary's.
 *
 * The standby keeps the result and reports it, so that the result is still
 * known when the primary and the coordinator are lost.
 */
#ifndef FAILOVERD_DRIFT_WATCH_H
#define FAILOVERD_DRIFT_WATCH_H

#include "execute/configuration_keeper.h"

/*
 * Initialize a drift_watch by zeroing it and setting keeper, which must outlive
 * it.
 */
struct drift_watch {
	const struct configuration_keeper *keeper;
	/*
	 * Each round builds this node's configuration summary and then compares
	 * it with the primary's.  These members hold the number of the latest
	 * round that was requested, started, summarized and finished.
	 */
	uint64_t wanted, begun, summarized, ended;
	bool scan_wanted;
	monotime_t due, scanned_at;
	json_t *scanned; /* results of drift_scan_databases() */
	/*
	 * this node's configuration summary (see drift.h) as JSON text, or NULL
	 */
	char *summary;
	/* postmaster whose executable was replaced, or 0 */
	pid_t replaced;
	/* result of the last comparison */
	struct report_differences found;
	char collations[COLLATIONS_TEXT_MAX];
	pid_t scanned_postmaster;
	uint64_t scanned_epoch;
	struct report_integrity indexes; /* only its fields about indexes */
	uint64_t first_scan; /* the round that first scanned this postmaster */
	/* the "sorting" of the primary's last summary, and that primary's epoch */
	json_t *primary_sorting;
	uint64_t primary_epoch;
	uint64_t
	    archiving_epoch; /* the last in which the primary had a command */
	struct report_sorting sorting;
	uint64_t damage_epoch; /* this epoch while indexes are suspect, or 0 */
	/* epoch and configuration version for which "found" is valid */
	uint64_t epoch, version;
};

void drift_watch_turn(struct drift_watch *watch);
/*
 * Requests a new round of comparison that starts after this call, and returns
 * the round's number.
 */
uint64_t drift_watch_ask(struct drift_watch *watch, bool scan);
void drift_watch_fill_report(const struct drift_watch *watch,
    struct report *report);

#endif
