/*
 * page_compare.h - compares this node's pages with those of the other nodes.
 *
 * A checkpoint or restartpoint writes every change up to its redo LSN.  So if
 * another node has a page from before this node's redo LSN, and the page here is
 * older, missing or zeroed, then this node has lost it.  A node accuses only
 * itself, and two nodes are enough.  [worker]
 */
#ifndef FAILOVERD_PAGE_COMPARE_H
#define FAILOVERD_PAGE_COMPARE_H

#include "postgres/page_record.h"

/*
 * Compares the node's complete list with each list of another node that is new
 * to it, and adds the pages that seem to be lost to the record.
 */
void page_compare_lists(struct page_record *record, const struct postgres *pg,
    const struct page_round *round);
/*
 * Looks at the pages of the record on the other nodes.  Sets their "verdict", and
 * notes which nodes have a better version of one.
 */
void page_compare_listed(struct page_record *record, const struct postgres *pg,
    const struct page_round *round);

#endif
