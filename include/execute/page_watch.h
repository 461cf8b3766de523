/*
 * page_watch.h - watches PostgreSQL's checksum failures, and paces the reads of
 * page_record.h.  On the coordinator, it also asks the nodes to read in turn.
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
	bool is_routine, is_polling;
	pid_t postmaster; /* the one that "next" describes */
	monotime_t polled, rechecked, asked;
};

void page_watch_turn(struct page_watch *watch, const struct view *view);
/* Asks for a read.  at_us becomes the report's asked_us, if it is later. */
void page_watch_ask(struct page_watch *watch, enum page_read reason,
    int64_t at_us);
/* Leaves the fields about indexes alone, which drift_watch.h fills in first. */
void page_watch_fill_report(const struct page_watch *watch,
    struct report *report);

#endif
