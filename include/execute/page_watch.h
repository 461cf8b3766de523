/*
 * page_watch.h - watches PostgreSQL's checksum failures, and paces the reads of
 * page_record.h.  On the coordinator, it also asks the nodes to read in turn,
 * and to compare their pages.
 */
#ifndef FAILOVERD_PAGE_WATCH_H
#define FAILOVERD_PAGE_WATCH_H

#include "consensus/node_asker.h"
#include "execute/server.h"
#include "postgres/page_record.h"

struct page_watch { /* all zero at first, but for these two */
	struct server *server;
	const struct node_asker *asker;
	struct background rounds;
	struct page_record record; /* belongs to a running round */
	struct page_round next;
	struct report_integrity found;
	struct report_comparison compared;
	bool is_routine, is_polling;
	bool is_beginning;  /* A read that was asked for has not begun yet. */
	uint64_t databases; /* the sum of their OIDs */
	pid_t postmaster;   /* the one that "next" describes */
	monotime_t polled, rechecked, asked, comparison_asked;
	monotime_t round_ended;
};

void page_watch_turn(struct page_watch *watch, const struct view *view);
/* Asks for a read.  at_us becomes the report's asked_us, if it is later. */
void page_watch_ask(struct page_watch *watch, enum page_read reason,
    int64_t at_us);
/* Asks for a comparison.  A routine one soon after a failure is left out. */
void page_watch_compare(struct page_watch *watch, bool is_routine);
/* Leaves the fields about indexes alone, which drift_watch.h fills in first. */
void page_watch_fill_report(const struct page_watch *watch,
    struct report *report);

#endif
