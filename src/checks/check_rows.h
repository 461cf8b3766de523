/*
 * check_rows.h - queries PostgreSQL for the facts that the checks need.
 *
 * Used by check.c.  Each result row has three columns: kind, name and value.
 * The facts that change only through a file edit or an ALTER command take ten
 * times as long to query as the rest, so periodic checks cache them for a
 * while.
 */
#ifndef FAILOVERD_CHECK_ROWS_H
#define FAILOVERD_CHECK_ROWS_H

#include <stddef.h>

#include "checks/check.h"

/*
 * Query for all facts.  Its two parameters are the paths of owned.conf and
 * kept.conf.
 */
extern const char check_rows_all[];
/* Query for the frequently changing facts only.  It has no parameters. */
extern const char check_rows_often[];

void check_rows_take(struct check_facts *facts, const char *kind,
    const char *name, const char *value);

struct check_kept { /* cached rows; all zero when empty */
	char *text;
	size_t size;
};

/*
 * Caches the rows that the check_rows_often query does not return.  Leaves the
 * cache empty if out of memory.
 */
void check_rows_keep(struct check_kept *kept, int row_count,
    const char *const *rows);
/* Fills facts from the cached rows, of which there must be some. */
void check_rows_recall(const struct check_kept *kept,
    struct check_facts *facts);

#endif
